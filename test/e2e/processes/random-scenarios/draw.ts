/** Draws a random scenario, and says which loads its file describes. It shares no code with kvctl. */
import * as fc from 'fast-check';
import { type KnownThreshold, SOME_FAIL, THRESHOLDS } from './thresholds.ts';

export type TimedEntry = { readonly at: string } & Readonly<Record<string, unknown>>;

/** One load as the file describes it. */
export interface WrittenLoad {
  readonly name: string;
  readonly step: string;
  /** The name of its table: the step, and the values of all swept parameters but the last. */
  readonly sweep: string;
  readonly quorum: number;
  readonly delay: string;
  /** Undefined for an open loop. */
  readonly concurrency: number | undefined;
  readonly duration: string;
  /** The nodes that earlier steps have killed. */
  readonly down: readonly string[];
  readonly during: readonly TimedEntry[];
  readonly keys: number;
  /** Undefined for a load without reads. Otherwise half of its requests are reads. */
  readonly readFrom: string | undefined;
}

export interface DrawnScenario {
  readonly file: object;
  readonly followers: number;
  readonly loads: readonly WrittenLoad[];
  readonly staleQuorums: readonly number[];
  readonly thresholds: readonly WrittenThreshold[];
  readonly acceptsInconclusive: boolean;
}

export interface WrittenThreshold extends KnownThreshold {
  /** Its key in `expect`. */
  readonly selector: string;
}

const READ_FROM = [undefined, undefined, undefined, 'followers', 'followers', 'n4', 'all', 'leader'];
const DELAYS = ['0-40', '60-120', '150-200'];
/** The delays of a file that names none. */
const DEFAULT_DELAY = '0-1000';

/** What happens during the last step. `fails` is true if some writes fail in every row. */
interface Story {
  readonly during: readonly TimedEntry[];
  readonly cluster?: { readonly followers?: number; readonly failover?: string; readonly delay?: string };
  readonly duration?: string;
  readonly fails?: true;
}

export async function drawScenario(seed: number): Promise<DrawnScenario> {
  const numbers = await fc.sample(fc.noBias(fc.nat(9_999)), { seed: Math.imul(seed, 0x9e3779b1), numRuns: 100 });
  const pick = <T>(...choices: readonly T[]): T => choices[(numbers.pop() as number) % choices.length] as T;
  const story = pick(followerStory, followerStory, leaderStory, leaderStory, noStory)(pick);
  const cluster = { followers: 3, ...pick<{ delay?: string }>({}, {}, ...DELAYS.map((delay) => ({ delay }))), ...story.cluster };
  const lastReadFrom = READ_FROM[(numbers.shift() as number) % READ_FROM.length];
  const steps: object[] = [];
  const loads: WrittenLoad[] = [];
  const state = { quorum: 3, delay: cluster.delay ?? DEFAULT_DELAY, down: [] as string[] };

  const addStep = (
    name: string,
    sweep: Readonly<Record<string, readonly (string | number)[]>>,
    { during, duration = '2s' }: Story,
  ): void => {
    const isTimed = during.length > 0;
    const readFrom = name === 'last' ? lastReadFrom : undefined;
    const writing = isTimed
      ? { duration, keys: 500, ...pick<object>({ rate: 20 }, { rate: 20 }, { concurrency: 2 }) }
      : { writes: 12, keys: 10, concurrency: 4 };
    // Reads are stale only if their keys are written often.
    const load = readFrom === undefined ? writing : { ...writing, keys: 2, read_share: 0.5, read_from: readFrom };
    const parameters = Object.entries(sweep);
    if (!('quorum' in sweep)) {
      state.quorum = pick(1, 2);
      steps.push({ quorum: state.quorum });
    }
    steps.push({ name, ...(parameters.length > 0 && { sweep }), load, ...(isTimed && { during }) });
    const rows = parameters.reduce<(readonly [string, string | number])[][]>(
      (known, [parameter, values]) => known.flatMap((row) => values.map((value) => [...row, [parameter, value] as const])),
      [[]],
    );
    for (const row of rows) {
      const words = [name, ...row.map((pair) => pair.join('='))];
      const { concurrency = (load as { concurrency?: number }).concurrency, ...settings } = Object.fromEntries(row);
      const table = words.slice(0, Math.max(1, row.length)).join(' ');
      loads.push({
        ...state,
        ...settings,
        name: words.join(' '),
        step: name,
        sweep: table,
        concurrency: concurrency as number | undefined,
        duration,
        during,
        keys: load.keys,
        readFrom,
      });
    }
  };

  const plainSweeps = [{ quorum: [1, 2, 3] }, { delay: DELAYS.slice(0, 2), quorum: [1, 3] }, { quorum: [1, 2], concurrency: [1, 6] }, {}];
  const isPlain = story.during.length === 0;
  if (story.cluster === undefined && (isPlain || pick(true, false, false))) addStep('first', pick(...plainSweeps), noStory());
  if (isPlain && pick(true, false)) {
    steps.push({ quorum: 1 }, { kill: 'n4' });
    state.down = ['n4'];
  }
  const staleQuorums = story.cluster === undefined && state.down.length === 0 && pick(true, false, false, false) ? [1, 2, 3] : [];
  if (staleQuorums.length > 0) steps.push({ 'stale-reads': { writes: 12, quorum: '1-3' } });
  const sweeps = [
    {},
    { quorum: [1, 2] },
    { quorum: [2, 1] },
    ...(story.cluster === undefined ? [{ quorum: [1, 3] }, { delay: DELAYS.slice(0, 2) }] : []),
  ];
  addStep('last', pick(...(isPlain ? plainSweeps : sweeps)), story);
  const thresholds = drawThresholds(pick, loads, story);
  const bySelector = [...Map.groupBy(thresholds, ({ selector }) => selector)];
  const expect = Object.fromEntries(bySelector.map(([selector, own]) => [selector, own.map(({ text }) => text)]));
  const acceptsInconclusive = pick(true, false, false, false);
  const file = { name: `random-${seed}`, seed, cluster, steps, expect, accept_inconclusive: acceptsInconclusive };
  return { file, followers: cluster.followers, loads, staleQuorums, thresholds, acceptsInconclusive };
}

/** Draws up to three, for all loads, a step, one row of a sweep, or the first part of a load whose settings change. */
function drawThresholds(pick: Pick, loads: readonly WrittenLoad[], { fails, during }: Story): WrittenThreshold[] {
  const isSplit = loads.at(-1)?.name === 'last' && during.some((entry) => 'quorum' in entry || 'network' in entry);
  const drawn = Array.from({ length: pick(0, 1, 1, 2) }, () => {
    const selector = isSplit ? pick('last', 'last from=0s') : pick('all', 'last', pick(...loads).name);
    return { selector, ...pick(...THRESHOLDS) };
  });
  return fails && pick(true, false, false) ? [...drawn, { selector: 'last', ...SOME_FAIL }] : drawn;
}

type Pick = <T>(...choices: readonly T[]) => T;

function noStory(): Story {
  return { during: [] };
}

/** Two faults or settings, at the same time, within one latency or further apart, and sometimes the end of the first one. */
function followerStory(pick: Pick): Story {
  const faultOf = (node: string): readonly [begin: object, end: object] =>
    pick<readonly [object, object]>(
      [{ kill: node }, { restart: node }],
      [{ kill: node }, { quorum: 1 }],
      [{ pause: node }, { resume: node }],
      [{ partition: node }, { heal: 'all' }],
      [{ 'slow-disk': { nodes: node, by: '30ms' } }, { 'mend-disk': node }],
    );
  const [begin, end] = pick<readonly [object, object]>(faultOf('n4'), faultOf('n4'), [{ network: { delay: '300-400' } }, { quorum: 1 }]);
  const second = pick<object>(faultOf('n3')[0], { network: { delay: '220-260' } }, { kill: 'n3' });
  const [secondAt, endAt] = pick<[string, string]>(['500ms', '1500ms'], ['510ms', '540ms'], ['550ms', '1500ms'], ['1s', '1500ms']);
  const ending = pick(true, false) ? [{ at: endAt, ...end }] : [];
  return { during: [{ at: '500ms', ...begin }, { at: secondAt, ...second }, ...ending] };
}

function leaderStory(pick: Pick): Story {
  const at = '600ms';
  return pick<Story>(
    {
      during: [
        { at, kill: 'leader' },
        { at: '1s', promote: 'n2' },
      ],
      duration: '2500ms',
      cluster: {},
      fails: true,
    },
    { during: [{ at, kill: 'leader' }], cluster: {}, fails: true },
    {
      during: [
        { at, pause: 'n1' },
        { at: pick('620ms', '1600ms', '1600ms'), resume: 'n1' },
      ],
      cluster: {},
    },
    {
      during: [
        { at, kill: ['n1', 'n2'] },
        { at: '1s', promote: { node: 'n3', force: true } },
      ],
      duration: '3s',
      cluster: { followers: 4, delay: '400,n2=10' },
      fails: true,
    },
    {
      during: [
        { at, kill: 'leader' },
        { at: '6s', restart: 'all' },
      ],
      duration: '7s',
      cluster: { failover: '2s' },
      fails: true,
    },
  );
}
