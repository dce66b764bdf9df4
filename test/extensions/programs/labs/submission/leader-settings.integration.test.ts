/** kvctl chooses quorums and delays for programs that refuse some of them, or are slow after a start. */

import { describe, expect, test } from 'vitest';
import { settingsOf, type Variables } from '../../../../../src/extensions/programs/labs/compose/settings.ts';
import { leaderSettings, type SubmittedSettings } from '../../../../../src/extensions/programs/labs/submission/leader-settings.ts';
import type { Restartable } from '../../../../../src/extensions/programs/labs/submission/leader-starter.ts';
import { fail, ok } from '../../../../../src/lib/result.ts';
import { pass, type Store, startStore, stopClock, USUAL, usual } from '../small-store.ts';

interface Program {
  /** The leader's variables in the Compose file. */
  readonly file?: Variables;
  /** Returns true if the program ends at once with these variables. */
  readonly refuses?: (environment: Variables) => boolean;
  /** Returns how long a write takes. They are counted from 1 after each start. */
  readonly writeMs?: (count: number) => number;
  /** How many writes fail after each start. */
  readonly failedWrites?: number;
  readonly leaderReadMs?: number;
  readonly followerReadMs?: number;
}

interface Configured {
  readonly settings: SubmittedSettings;
  /** The leader's variables at each start so far. */
  readonly starts: readonly Variables[];
  readonly data: ReadonlyMap<string, unknown>;
}

const MILLISECONDS = { WRITE_QUORUM: '3', MIN_DELAY: '5', MAX_DELAY: '50' };
const UNKNOWN_UNIT = { WRITE_QUORUM: '3', MIN_DELAY: '0.5', MAX_DELAY: '10' };

/** Calls `leaderSettings` for a program with three followers. */
async function configure(program: Program): Promise<Configured> {
  const { file = MILLISECONDS, refuses, writeMs, failedWrites = 0, leaderReadMs = 0, followerReadMs = 0 } = program;
  stopClock();
  const data = new Map<string, unknown>();
  const starts: Variables[] = [];
  let writes = 0;
  const lead: Store = (request) => {
    const isWrite = request.call.startsWith('POST');
    if (isWrite) writes += 1;
    pass(isWrite ? (writeMs?.(writes) ?? 0) : leaderReadMs);
    return isWrite && writes <= failedWrites ? [500] : usual(request, data);
  };
  const follow: Store = (request) => {
    pass(followerReadMs);
    return usual(request, data);
  };
  const follower = await startStore(follow, { againMs: 0 });
  const submission: Restartable = {
    leader: await startStore(lead, { againMs: 0 }),
    control: { stop: async () => {}, start: async () => {} },
    settings: settingsOf({ environment: file }, []),
    restart: async (leaderOnly, shared) => {
      const environment = { ...file, ...leaderOnly, ...shared };
      starts.push(environment);
      writes = 0;
      return refuses?.(environment) ? fail('it ended') : ok(null);
    },
  };
  return {
    settings: await leaderSettings(submission, { followers: [follower, follower, follower], mapping: USUAL }, new AbortController().signal),
    starts,
    data,
  };
}

describe('delays without a known unit', () => {
  test('are milliseconds if only the first writes take a second', async () => {
    const { settings } = await configure({ file: UNKNOWN_UNIT, writeMs: (count) => (count <= 5 ? 1_100 : 0) });
    expect(settings).toMatchObject({ delayValues: { MAX_DELAY: '150' }, ownDelay: { max: 10 }, delayInOtherUnit: { max: 150_000 } });
  });

  test.each([
    ['the response', { writeMs: () => 990 }],
    ['the followers', { followerReadMs: 1_000 }],
  ])('are seconds if a delay of 1 holds up %s for a second', async (_, program) => {
    const { settings, starts } = await configure({ file: UNKNOWN_UNIT, ...program });
    expect(starts[0]).toMatchObject({ MIN_DELAY: '1', MAX_DELAY: '2' });
    expect(settings).toMatchObject({ delayValues: { MAX_DELAY: '0.15' }, ownDelay: { max: 10_000 }, delayInOtherUnit: { max: 0.15 } });
  });

  test('stay as they are if all writes fail', async () => {
    const { settings, starts } = await configure({ file: UNKNOWN_UNIT, failedWrites: Infinity, writeMs: () => 3_000 });
    expect(settings).toMatchObject({ delay: null, variables: ['WRITE_QUORUM'] });
    expect(starts.at(-1)).toMatchObject({ MIN_DELAY: '0.5', MAX_DELAY: '10' });
  });
});

describe('the delays', () => {
  test('are 0 to 150 ms at first, and can be made longer', async () => {
    const { settings } = await configure({});
    expect(settings).toMatchObject({ delay: { min: 0, max: 150 }, variables: ['WRITE_QUORUM', 'MIN_DELAY', 'MAX_DELAY'] });
    expect(await settings.withLongerDelays?.()).toMatchObject({ delay: { max: 375 } });
  });

  test('get a minimum within their range', async () => {
    const { settings, starts } = await configure({});
    await settings.control.setDelays?.(settings.raisedMinimum?.values ?? {}, 3);
    expect(starts.at(-1)).toEqual({ WRITE_QUORUM: '3', MIN_DELAY: '120', MAX_DELAY: '150' });
  });

  test('are longer for slow reads, and are not raised beyond a second', async () => {
    const { settings } = await configure({ leaderReadMs: 20 });
    expect(settings.delay).toMatchObject({ max: 500 });
    expect(await settings.withLongerDelays?.()).toMatchObject({ delay: { max: 1_000 }, withLongerDelays: null });
  });

  test('are whole seconds if the program refuses fractions', async () => {
    const file = { WRITE_QUORUM: '3', MIN_DELAY_S: '0', MAX_DELAY_S: '2' };
    const { settings } = await configure({ file, refuses: ({ MAX_DELAY_S }) => !Number.isInteger(Number(MAX_DELAY_S)) });
    expect(settings.delayValues).toEqual({ MIN_DELAY_S: '0', MAX_DELAY_S: '1' });
    expect(settings.raisedMinimum?.values).toEqual({ MIN_DELAY_S: '1', MAX_DELAY_S: '2' });
    expect(settings.refusals).toEqual(['It does not start with MIN_DELAY_S=0 and MAX_DELAY_S=0.15, which kvctl had set.']);
  });

  test('are those of the file if the program refuses others', async () => {
    const { settings } = await configure({ refuses: ({ MAX_DELAY }) => MAX_DELAY !== '50' });
    expect(settings).toMatchObject({ delay: { min: 5, max: 50 }, variables: ['WRITE_QUORUM'], withLongerDelays: null });
  });
});

describe('the quorum', () => {
  test('is set without variables for the delays, and needs no restart if it is in force', async () => {
    const { settings, starts } = await configure({ file: { WRITE_QUORUM: '3' } });
    for (const quorum of [1, 3, 3]) expect(await settings.control.setQuorum?.(quorum)).toBe(quorum);
    expect(starts).toEqual([{ WRITE_QUORUM: '1' }, { WRITE_QUORUM: '3' }]);
  });

  test('is the next higher one that the program takes', async () => {
    const { settings } = await configure({ refuses: ({ WRITE_QUORUM }) => WRITE_QUORUM === '1' });
    expect(await settings.control.setQuorum?.(1)).toBe(2);
    expect(settings.refusals).toEqual(['It does not start with WRITE_QUORUM=1, which kvctl had set.']);
  });

  test('is a lower one otherwise, and a refused one is not tried again', async () => {
    const { settings, starts } = await configure({ refuses: ({ WRITE_QUORUM }) => WRITE_QUORUM !== '1' });
    for (const quorum of [3, 2]) expect(await settings.control.setQuorum?.(quorum)).toBe(1);
    expect(starts.map(({ WRITE_QUORUM }) => WRITE_QUORUM)).toEqual(['1', '3', '2', '1']);
  });

  test('is that of the file if the program refuses all others', async () => {
    const file = { ...UNKNOWN_UNIT, WRITE_QUORUM: '6' };
    const { settings, starts } = await configure({ file, refuses: ({ WRITE_QUORUM }) => WRITE_QUORUM !== '6' });
    expect([settings.control.setQuorum, starts.at(-1)]).toEqual([undefined, file]);
  });

  test('cannot be set without a variable', async () => {
    const { settings, starts } = await configure({ file: {} });
    expect([settings.control.setQuorum, starts]).toEqual([undefined, []]);
  });
});

test('a start waits for a leader that fails writes until it has reached its followers', async () => {
  const { data } = await configure({ failedWrites: 2 });
  expect(data.size).toBe(1);
});

test('a program that no longer starts causes an error with the values that kvctl had set', async () => {
  let isBroken = false;
  const { settings } = await configure({ refuses: () => isBroken });
  isBroken = true;
  await expect(settings.control.setQuorum?.(3)).rejects.toThrow('it ended\nkvctl had set WRITE_QUORUM=3, MIN_DELAY=0, MAX_DELAY=150');
});

test('a program that does not even start with its own values causes an error', async () => {
  await expect(configure({ refuses: () => true })).rejects.toThrow('it ended');
});
