/** Recounts the stale reads of a load, and holds them against its recorded lag. It shares no code with kvctl. */
import type { Lag, RawLoad, RawRun, Write } from './raw-run.ts';

function partsOf({ version }: Write): [epoch: number, seq: number] {
  return (version ?? '0.0').split('.').map(Number) as [number, number];
}

/** Returns when the first write that a read has missed was acknowledged, since the read's load began; undefined if it is not stale. */
function staleSince(read: Write, load: RawLoad, run: RawRun): number | undefined {
  const past = load.events.filter(({ beganMs }) => beganMs <= read.endMs);
  // The raw data do not show which writes a forced promotion has kept, so only there, kvctl's own judgement decides.
  const loss = read.isStale ? undefined : past.find(({ kind, text }) => kind === 'promote' && text.includes('force'));
  // Undoing a fault of the leader begins a new epoch.
  const earlier = run.loads.slice(0, run.loads.indexOf(load));
  const sinceEpoch = earlier.slice(earlier.findLastIndex(({ events }) => events.some(endsEpoch)) + 1);
  const writes = [...sinceEpoch, load].flatMap((each) =>
    each.writes.map((write) => ({ ...write, endMs: write.endMs + each.beganMs - load.beganMs })),
  );
  const [epoch, seq] = partsOf(read);
  const missed = writes.filter((write) => {
    const isNewer = (partsOf(write)[0] - epoch || partsOf(write)[1] - seq) > 0;
    const hasSurvived = loss === undefined || write.node === loss.nodes[0];
    return write.ok && write.key === read.key && write.endMs <= read.startMs && isNewer && hasSurvived;
  });
  return read.ok && missed.length > 0 ? Math.min(...missed.map(({ endMs }) => endMs)) : undefined;
}

function endsEpoch({ kind, nodes }: RawLoad['events'][number]): boolean {
  return kind === 'kill' && nodes.includes('n1');
}

/** NaN without a successful read. */
export function staleAmong(reads: readonly Write[], load: RawLoad, run: RawRun): number {
  return reads.some(({ ok }) => ok) ? reads.filter((read) => staleSince(read, load, run) !== undefined).length : Number.NaN;
}

export function staleMark(reads: readonly Write[]): string {
  return reads.some(({ isUnjudged }) => isUnjudged) ? '≥' : '';
}

export function isLagBound(lag: readonly Lag[]): boolean {
  return lag.some(({ lagMs, isBound, pollMs }) => lagMs === null || isBound || pollMs !== undefined);
}

/** NaN without an observation. */
export function peakOf(lag: readonly Lag[]): number {
  const known = lag.flatMap(({ lagMs }) => lagMs ?? []);
  return known.length === 0 ? Number.NaN : Math.max(...known);
}

export function checkFollowers(run: RawRun): string[] {
  return run.loads.flatMap((load) => [...checkTurns(load, run), ...load.reads.flatMap((read) => checkExplained(read, load, run))]);
}

function checkTurns({ name, readFrom, reads, lag }: RawLoad, { followers }: RawRun): string[] {
  const all = Array.from({ length: followers + 1 }, (_, index) => `n${index + 1}`);
  const unobserved = all.slice(1).filter((id) => !lag.some(({ node }) => node === id));
  if (unobserved.length > 0) return [`${name} has no lag of ${unobserved}`];
  if (readFrom === undefined || readFrom === 'leader') return [];
  const nodes = { all, followers: all.slice(1) }[readFrom] ?? [readFrom];
  const isInTurn = reads.toSorted((a, b) => a.index - b.index).every(({ node }, turn) => node === nodes[turn % nodes.length]);
  return isInTurn ? [] : [`${name} did not read at ${nodes} in turn`];
}

/** A follower that returns a stale read lags at least since the write that it missed. */
function checkExplained(read: Write, load: RawLoad, run: RawRun): string[] {
  const sinceMs = staleSince(read, load, run);
  const own = load.lag.filter(({ node }) => node === read.node);
  const isForced = load.events.some(({ text }) => text.includes('force'));
  if (sinceMs === undefined || isForced || !own.some(({ atMs }) => atMs > read.startMs)) return [];
  const roundingMs = 2;
  const isExplained = peakOf(own) + roundingMs >= read.startMs - Math.max(0, sinceMs);
  return isExplained
    ? []
    : [`a lag of ${peakOf(own)} ms does not explain a read that was stale since ${sinceMs} ms: ${JSON.stringify(read)}`];
}
