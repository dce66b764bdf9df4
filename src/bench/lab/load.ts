/** Sends a load to the user's own program, and compares its followers afterwards. */
import { randomBytes } from 'node:crypto';
import type { ParityRow } from '../../cluster/watch/parity-schema.ts';
import { askUntil } from '../../io/wait.ts';
import type { Lab } from '../../labs/lab.ts';
import { type Distribution, quantileOf } from '../../lib/distribution.ts';
import type { Ms } from '../../lib/units.ts';
import type { QuorumResult } from '../measure/result.ts';
import { connectionsOf, durationOf, isOpenLoop, type LoadOptions, totalWrites } from '../plan/load.ts';
import type { StepProgress } from '../run.ts';
import { type LoadOutcome, runLoad } from '../workload/runner.ts';
import { LabConnection } from './connection.ts';
import { type ComparedReplicas, compareFollowers, type LabWrite } from './replicas.ts';

/** Writes before each load that are not measured, because the leader has just been started. */
const WARM_UP_WRITES = 20;
/** A follower at which nothing changes for this long, and for the longest delay, gets nothing more. */
const QUIET_MS = 5_000;
/** How long it may take until nothing changes any more. A queue of a follower can hold hundreds of writes. */
const SETTLE_MS = 120_000;
const POLL_MS = 100;
const SLOW_POLL_MS = 1_000;
/** Estimated time that a request takes in addition to the delays. */
const COST_MS = 10;

export interface LabLoadOptions {
  readonly quorum: number;
  readonly load: LoadOptions;
  readonly seed: number;
  readonly signal: AbortSignal;
  readonly progress: (doing: StepProgress) => void;
}

export interface SentLoad extends LoadOutcome {
  /** All writes, including those of the warm-up, in the order of their responses. */
  readonly writes: readonly LabWrite[];
}

/** Warms the program up, and sends the load. Its keys have names that no other load uses. */
export async function sendLoad(lab: Lab, { quorum, load, seed, signal, progress }: LabLoadOptions): Promise<SentLoad> {
  const prefix = `bench${randomBytes(3).toString('hex')}`;
  const nameOf = (key: string) => `${prefix}${key}`;
  const writes: LabWrite[] = [];
  let stored = 0;
  const connect = () => {
    const connection = new LabConnection(lab.servers, nameOf);
    const put = async (key: string, valueText: string) => {
      const answer = await connection.put(key, valueText);
      if (answer.ok) stored += 1;
      // These servers have no versions that a client sees.
      const version = answer.ok ? `1.${stored}` : null;
      const { startMs: sentMs, endMs: answeredMs, ok } = answer;
      writes.push({ key: nameOf(key), value: String(JSON.parse(valueText)), version, sentMs, answeredMs, ok });
      return { ...answer, version };
    };
    return { open: () => connection.open(), put, get: (key: string) => connection.get(key), close: () => connection.close() };
  };
  const common = { quorum, keys: load.keys, valueBytes: load.valueBytes, seed };
  const warmUp = { ...common, phase: 'warmup', writes: WARM_UP_WRITES + load.warmup, connections: load.concurrency } as const;
  const early = await runLoad(warmUp, connect, { signal, onSample: (done) => progress({ phase: 'warmup', done }) });
  const spec = {
    ...common,
    phase: 'load',
    writes: totalWrites(load),
    durationMs: durationOf(load),
    rate: isOpenLoop(load) ? load.rate : null,
    readShare: load.readShare,
    connections: connectionsOf(load, COST_MS),
  } as const;
  const onSample = (done: number, dropped: number) => progress({ phase: 'load', done, dropped });
  const outcome = await runLoad(spec, connect, { signal, onSample });
  return { ...outcome, samples: [...early.samples, ...outcome.samples], writes };
}

export function delaysOf({ delay, servers }: Pick<Lab, 'delay' | 'servers'>): readonly Distribution[] {
  return delay === null ? [] : servers.followers.map(() => delay);
}

export interface SettledReplicas {
  readonly atLastAck: readonly ParityRow[];
  readonly settled: readonly ParityRow[];
  /** Time from the last acknowledgement to the end of the first reading that found all followers in sync; null if none did. */
  readonly settleMs: Ms | null;
  /** When the replicas were read; null if they were not. */
  readonly method: NonNullable<QuorumResult['parity_method']> | null;
  /** A key that still differs in the end; null if there is none. */
  readonly difference: ComparedReplicas['difference'];
}

const NOT_COMPARED: SettledReplicas = { atLastAck: [], settled: [], settleMs: null, method: null, difference: null };

/** Compares the followers at once, and again until they are equal or nothing more can arrive. After an interrupt it compares nothing. */
export async function settle(
  lab: Lab,
  writes: readonly LabWrite[],
  { signal, progress }: Pick<LabLoadOptions, 'signal' | 'progress'>,
): Promise<SettledReplicas> {
  const lastAckMs = lastAckOf(writes);
  const look = (isSettled: boolean) => compareFollowers(lab, writes, isSettled, signal);
  const first = await look(false).catch((error: unknown) => {
    if (!signal.aborted) throw error;
    return null;
  });
  if (first === null) return NOT_COMPARED;
  const readAfterMs = performance.now() - lastAckMs;
  progress({ phase: 'settling', text: 'waiting until the replicas are in sync' });
  const delays = delaysOf(lab);
  const longestMs = Math.max(0, ...delays.map((delay) => quantileOf(delay, 1)));
  const patience = { withinMs: SETTLE_MS, everyMs: POLL_MS, slowingToMs: SLOW_POLL_MS, signal };
  const quietMs = QUIET_MS + 2 * longestMs;
  let [state, changedMs] = ['', 0];
  const isStill = (replicas: ComparedReplicas): boolean => {
    const now = JSON.stringify(replicas.rows.map(({ reasons }) => reasons));
    if (now !== state) [state, changedMs] = [now, performance.now()];
    return performance.now() - changedMs > quietMs;
  };
  const isDone = (replicas: ComparedReplicas): boolean => areEqual(replicas) || isStill(replicas);
  const last = areEqual(first) ? first : await askUntil(() => look(false), isDone, patience).catch(() => first);
  const isEqual = areEqual(last);
  // What still changes is late, and not wrong.
  const isOver = isEqual || signal.aborted || !isStill(last);
  const { rows, difference } = isOver ? last : await look(true);
  const waitedMs = last === first && isOver ? readAfterMs : performance.now() - lastAckMs;
  return {
    atLastAck: first.rows,
    settled: rows,
    settleMs: isEqual ? waitedMs : null,
    method: { source: 'read', read_after_ms: readAfterMs, waited_ms: waitedMs },
    difference: isOver ? null : difference,
  };
}

/** Returns the time of the last acknowledgement, or of the last response if no write was acknowledged. */
function lastAckOf(writes: readonly LabWrite[]): Ms {
  const acknowledged = writes.filter(({ ok }) => ok);
  const last = (acknowledged.length > 0 ? acknowledged : writes).at(-1);
  return last?.answeredMs ?? performance.now();
}

function areEqual({ rows }: ComparedReplicas): boolean {
  return rows.every(({ status }) => status === 'match');
}
