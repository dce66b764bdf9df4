/** Computes the cells of both tables and the race of one load from samples.ndjson and trace.ndjson. It shares no code with kvctl. */

export interface SampleLine {
  readonly row: string;
  readonly quorum: number;
  readonly key: string;
  readonly version: string | null;
  readonly ok: boolean;
  readonly intendedMs: number;
  readonly endMs: number;
}

export interface TraceLine {
  readonly row: string;
  readonly version: string;
  readonly admittedAtMs: number;
  readonly acknowledgedMs: number | null;
  readonly followers: Readonly<
    Record<string, { readonly delayMs: number; readonly sentMs: number | null; readonly ackedMs: number | null }>
  >;
}

export interface Load {
  readonly samples: readonly SampleLine[];
  readonly trace: readonly TraceLine[];
  /** When followers were killed, in ms since the load began. */
  readonly kills: ReadonlyMap<string, number>;
}

/** Cells by their heading. A number is compared as far as it is printed. */
export type Cells = Readonly<Record<string, string | number>>;

/** A write reached a follower, or its acknowledgement the client. Times are whole ticks on the leader's clock. */
interface Arrival {
  readonly node: string;
  readonly key: string;
  readonly seq: number;
  readonly sentAt: number;
  readonly at: number;
}

const CLIENT = 'client';
const TICKS_PER_MS = 1e4;

function arrivalsOf({ samples, trace }: Load): Arrival[] {
  const keyOf = new Map(samples.filter(({ ok }) => ok).map(({ version, key }) => [version, key]));
  return trace.flatMap(({ version, admittedAtMs, acknowledgedMs, followers }) => {
    const key = keyOf.get(version);
    const ticks = (ms: number | null): number => Math.round((admittedAtMs + (ms ?? 0)) * TICKS_PER_MS);
    const times = [[CLIENT, { sentMs: 0, ackedMs: acknowledgedMs }] as const, ...Object.entries(followers)];
    return times.flatMap(([node, { sentMs, ackedMs }]) =>
      key === undefined || ackedMs === null
        ? []
        : [{ node, key, seq: Number(version.split('.')[1]), sentAt: ticks(sentMs), at: ticks(ackedMs) }],
    );
  });
}

function followersOf({ trace }: Load): string[] {
  return Object.keys(trace[0]?.followers ?? {});
}

/** Replays the load: each follower keeps the highest version of each key that it has acknowledged. */
function replay(load: Load): { readonly lacked: readonly number[]; readonly inSyncAfterMs: number } {
  const arrivals = arrivalsOf(load);
  const dataAt = (node: string, at: number): Map<string, number> => {
    const data = new Map<string, number>();
    for (const each of arrivals) if (each.node === node && each.at <= at) data.set(each.key, Math.max(data.get(each.key) ?? 0, each.seq));
    return data;
  };
  const lastAck = Math.max(...arrivals.filter(({ node }) => node === CLIENT).map(({ at }) => at));
  const acknowledged = dataAt(CLIENT, lastAck);
  // One tick covers the rounding of two sums for the same instant.
  const lackedAt = (at: number): number[] =>
    followersOf(load).map((node) => {
      const data = dataAt(node, at + 1);
      return [...acknowledged].filter(([key, seq]) => data.get(key) !== seq).length;
    });
  const later = [lastAck, ...arrivals.map(({ at }) => at).filter((at) => at > lastAck)].sort((a, b) => a - b);
  const isKilled = followersOf(load).map((node) => load.kills.has(node));
  const inSyncAt = later.find((at) => lackedAt(at).every((keys, index) => keys === 0 || isKilled[index])) ?? Number.NaN;
  return { lacked: lackedAt(lastAck), inSyncAfterMs: (inSyncAt - lastAck) / TICKS_PER_MS };
}

/** Returns the followers that were dead at the last acknowledgement. One that has every write was not. */
function deadAtLastAck(load: Load): string[] {
  const ends = load.samples.filter(({ ok }) => ok).map(({ endMs }) => endMs);
  if (ends.length === 0) return [...load.kills.keys()];
  const { lacked } = replay(load);
  return followersOf(load).filter((node, index) => (load.kills.get(node) ?? Number.NaN) <= Math.max(...ends) && lacked[index] !== 0);
}

export function latencyCells(load: Load): Cells {
  const { samples } = load;
  const quorum = samples[0]?.quorum ?? Number.NaN;
  const acknowledged = samples.filter(({ ok }) => ok);
  const latencies = acknowledged.map(({ endMs, intendedMs }) => endMs - intendedMs).sort((a, b) => a - b);
  const percentile = (p: number): number | string => latencies[Math.ceil((p * latencies.length) / 100) - 1] ?? '-';
  const lastResponse = Math.max(...samples.map(({ endMs }) => endMs));
  return {
    quorum: `${quorum}`,
    failed: `${samples.length - acknowledged.length}`,
    mean: latencies.length === 0 ? '-' : latencies.reduce((sum, ms) => sum + ms, 0) / latencies.length,
    median: percentile(50),
    p95: percentile(95),
    p99: percentile(99),
    'writes/s': (1000 * acknowledged.length) / lastResponse,
    copies: latencies.length === 0 ? '-' : `${quorum + 1}`,
    [load.kills.size === 0 ? 'followers that may be down' : 'more followers that may fail']:
      `${Math.max(0, followersOf(load).length - deadAtLastAck(load).length - quorum)}`,
  };
}

export function parityCells(load: Load): Cells {
  const [followers, dead] = [followersOf(load), deadAtLastAck(load)];
  const hasAck = load.samples.some(({ ok }) => ok);
  const { lacked, inSyncAfterMs } = hasAck ? replay(load) : { lacked: [], inSyncAfterMs: Number.NaN };
  const cellOf = (node: string, keys: number | undefined): string => {
    if (dead.includes(node)) return 'down';
    return `${keys === 0 ? '✓' : (keys ?? '-')}${load.kills.has(node) ? '→down' : ''}`;
  };
  return {
    quorum: `${load.samples[0]?.quorum}`,
    ...Object.fromEntries(followers.map((node, index) => [node, cellOf(node, lacked[index])])),
    'in sync': hasAck ? `${lacked.filter((keys) => keys === 0).length} of ${followers.length}` : '-',
    [load.kills.size === 0 ? 'all in sync after' : 'reachable nodes in sync after']: hasAck ? inSyncAfterMs : '-',
  };
}

export interface Race {
  readonly messages: number;
  readonly late: number;
  readonly values: number;
  readonly wrong: number;
}

/** Lets each follower that got every write apply them in the order of their arrival, without versions. */
export function raceOf(load: Load): Race {
  const byNode = Map.groupBy(arrivalsOf(load), ({ node }) => node);
  const race = { messages: 0, late: 0, values: 0, wrong: 0 };
  for (const node of followersOf(load)) {
    const arrivals = (byNode.get(node) ?? []).sort((a, b) => a.at - b.at || a.sentAt - b.sentAt || a.seq - b.seq);
    if (arrivals.length < load.samples.length) continue;
    const data = new Map(arrivals.map(({ key, seq }) => [key, seq]));
    const hasNewer = (key: string, seq: number, among: readonly Arrival[]): boolean =>
      among.some((each) => each.key === key && each.seq > seq);
    race.messages += arrivals.length;
    race.late += arrivals.filter(({ key, seq }, index) => hasNewer(key, seq, arrivals.slice(0, index))).length;
    race.values += data.size;
    race.wrong += [...data].filter(([key, seq]) => hasNewer(key, seq, arrivals)).length;
  }
  return race;
}
