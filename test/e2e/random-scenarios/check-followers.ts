/** Recounts the stale reads of a load, and holds them against its recorded lag. It shares no code with kvctl. */
import type { Lag, RawLoad, RawRun, Write } from './raw-run.ts';

function partsOf({ version }: Write): [epoch: number, seq: number] {
  return (version ?? '0.0').split('.').map(Number) as [number, number];
}

/** Returns when the first write that a read has missed was acknowledged, since the read's load began; undefined if it is not stale. */
function staleSince(read: Write, load: RawLoad, run: RawRun): number | undefined {
  const past = load.events.filter(({ beganMs }) => beganMs <= read.endMs);
  const succession = past.findLast(({ kind }) => ['promote', 'takeover'].includes(kind));
  const leader = succession?.nodes[0] ?? 'n1';
  const change = past.findLast((event) => event === succession || (event.kind === 'restart' && event.nodes.includes(leader)));
  // Undoing a fault of the leader begins a new epoch.
  const earlier = run.loads.slice(0, run.loads.indexOf(load));
  const sinceEpoch = earlier.slice(earlier.findLastIndex(({ events }) => events.some(endsEpoch)) + 1);
  const writes = [...sinceEpoch, load].flatMap((each) =>
    each.writes.map((write) => ({ ...write, endMs: write.endMs + each.beganMs - load.beganMs })),
  );
  const [epoch, seq] = partsOf(read);
  const missed = writes.filter((write) => {
    const isNewer = (partsOf(write)[0] - epoch || partsOf(write)[1] - seq) > 0;
    const isOfLeader = change === undefined || (write.endMs >= change.beganMs && write.node === leader);
    return write.ok && write.key === read.key && write.endMs <= read.startMs && isNewer && isOfLeader;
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

/** The leader made each report after it had sent the previous one. A write that was missing then has at least its age of that moment. */
function checkExplained(read: Write, load: RawLoad, run: RawRun): string[] {
  const sinceMs = staleSince(read, load, run);
  const [previous, last] = load.lag.filter(({ node, atMs }) => node === read.node && atMs < read.startMs).slice(-2);
  if (sinceMs === undefined || previous === undefined || last?.lagMs == null) return [];
  const roundingMs = 2;
  const isExplained = last.lagMs + roundingMs >= previous.atMs - sinceMs;
  return isExplained ? [] : [`${JSON.stringify(last)} does not explain a read that was stale since ${sinceMs} ms: ${JSON.stringify(read)}`];
}
