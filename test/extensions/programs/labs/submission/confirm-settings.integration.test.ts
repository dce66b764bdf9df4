/** Of several variables that may set the quorum or the delays, kvctl takes only one whose effect it has seen. */
import { randomInt } from 'node:crypto';
import { expect, test } from 'vitest';
import { settingsOf, type Variables } from '../../../../../src/extensions/programs/labs/compose/settings.ts';
import { chooseDelays, confirmSettings, type Trial } from '../../../../../src/extensions/programs/labs/submission/confirm-settings.ts';
import type { SourceVariable } from '../../../../../src/extensions/programs/labs/submission/source-settings.ts';
import { fail, ok } from '../../../../../src/lib/result.ts';
import { pass, type Store, startStore, stopClock, USUAL, usual } from '../small-store.ts';

interface Program {
  readonly file: Variables;
  readonly sources?: readonly SourceVariable[];
  /** True if it acknowledges writes without their quorum, and sends them to no more followers than that. */
  readonly isCareless?: boolean;
  /** It does not start with a higher quorum. */
  readonly maxQuorum?: number;
}

/** Starts a leader with three followers. It reads QUORUM_SIZE and NET_DELAY_*, and fails all writes if QUORUM_BUDGET is below 2. */
async function start({
  file,
  sources = [],
  isCareless = false,
  maxQuorum = 3,
}: Program): Promise<Trial & { readonly environment: () => Variables }> {
  stopClock();
  let environment = file;
  const down = new Set<string>();
  const copies = new Map(['f1', 'f2', 'f3'].map((name) => [name, new Map<string, unknown>()]));
  const lead: Store = (request, data) => {
    if (request.call !== 'POST /write') return usual(request, data);
    const { QUORUM_SIZE = '1', QUORUM_BUDGET = '9', NET_DELAY_MIN = '0', NET_DELAY_MAX = '1' } = environment;
    // `randomInt` throws for an empty range, as its relatives in Go, Java and Python do.
    if (NET_DELAY_MIN === NET_DELAY_MAX) return [500];
    pass(randomInt(Number(NET_DELAY_MIN), Number(NET_DELAY_MAX)));
    const up = [...copies].filter(([name]) => !down.has(name));
    for (const [, copy] of isCareless ? up.slice(0, Number(QUORUM_SIZE)) : up) void usual(request, copy);
    const isMet = isCareless || up.length >= Number(QUORUM_SIZE);
    if (isMet && Number(QUORUM_BUDGET) >= 2) return usual(request, data);
    pass(5_000);
    return [503];
  };
  const leader = await startStore(lead, { againMs: 0 });
  const followers = await Promise.all(
    [...copies].map(([name, data]) => startStore(usual, { name, data, againMs: isCareless ? 2_000 : 0 })),
  );
  const submission: Trial['submission'] = {
    leader,
    control: { stop: async (nodes) => nodes.forEach(({ name }) => void down.add(name)), start: async () => {} },
    settings: settingsOf({ environment: file }, sources),
    restart: async (leaderOnly, shared) => {
      environment = { ...file, ...leaderOnly, ...shared };
      down.clear();
      return Number(environment['QUORUM_SIZE'] ?? 1) > maxQuorum ? fail('the quorum is too high') : ok(null);
    },
  };
  const servers = { leader, followers, mapping: USUAL, timeoutMs: 60_000 };
  return { submission, servers, signal: new AbortController().signal, environment: () => environment };
}

test.for([
  ['refuses writes without its quorum', false],
  ['never refuses a write', true],
] as const)('the quorum of a leader that %s is found behind a variable that breaks it', async ([, isCareless]) => {
  const file = { QUORUM_BUDGET: '3', QUORUM_SIZE: '2' };
  const trial = await start({ file, isCareless });
  const { settings, unconfirmed } = await confirmSettings(trial);
  expect(settings).toMatchObject({ quorum: { name: 'QUORUM_SIZE', value: 2 }, guessed: [] });
  expect([unconfirmed.quorum, trial.environment()]).toEqual([null, file]);
});

test('the quorum is tried at the highest value that the leader takes, which may be below the number of followers', async () => {
  const { settings } = await confirmSettings(await start({ file: { QUORUM_BUDGET: '3', QUORUM_SIZE: '2' }, maxQuorum: 2 }));
  expect(settings.quorum).toMatchObject({ name: 'QUORUM_SIZE' });
});

test('if no candidate has an effect, none is set, and the result names them and the line of the mapping file', async () => {
  const { settings, unconfirmed } = await confirmSettings(await start({ file: { QUORUM_BUDGET: '3', QUORUM_POOL: '2' } }));
  expect(settings.quorum).toBeNull();
  expect(unconfirmed.quorum).toMatch(/QUORUM_BUDGET and QUORUM_POOL.*`quorum: QUORUM_\w+` to kvctl-mapping.yaml/);
});

test('of two pairs of delays, the one that holds up writes is taken', async () => {
  const file = { DISK_DELAY_MIN: '0', DISK_DELAY_MAX: '90', NET_DELAY_MIN: '0', NET_DELAY_MAX: '50' };
  expect((await confirmSettings(await start({ file }))).settings.delay).toMatchObject({ max: 'NET_DELAY_MAX', unit: 'ms' });
});

test('delays that the sources only seem to read are unknown if they have no effect', async () => {
  const sources = ['MIN_DELAY_MS', 'MAX_DELAY_MS'].map((name) => ({ name, value: null, isCertain: false }));
  const choice = await chooseDelays(await start({ file: {}, sources }), true);
  expect(choice).toMatchObject({ setting: null, whyUnknown: expect.stringContaining('`delay: { min: MIN_DELAY_MS, max: MAX_DELAY_MS }`') });
});
