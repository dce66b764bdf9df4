/** Sends a measured load to the user's own program. */

import type { StepProgress } from '../../../bench/execute/execute-plan.ts';
import { connectionsOf, durationOf, isOpenLoop, type LoadOptions, totalWrites } from '../../../bench/plan/load.ts';
import type { RequestLimit } from '../../../bench/plan/request-limit.ts';
import { type LoadOutcome, runLoad } from '../../../bench/workload/load-generator.ts';
import type { Distribution } from '../../../lib/distribution.ts';
import type { Reply } from '../labs/api/client.ts';
import type { Lab } from '../labs/lab.ts';
import { LabConnection } from './connection.ts';
import { freshPrefix, type LabWrite } from './writes.ts';

/** Writes before each load that are not measured, because the leader has just been started. */
export const WARM_UP_WRITES = 20;
/** Estimated time that a request takes in addition to the delays. */
const COST_MS = 10;

interface LabLoadOptions {
  readonly quorum: number;
  readonly load: LoadOptions;
  readonly limit?: RequestLimit | null;
  readonly seed: number;
  readonly signal: AbortSignal;
  readonly progress: (doing: StepProgress) => void;
}

export interface SentLabLoad extends LoadOutcome {
  /** All writes, including those of the warm-up, in the order of their responses. */
  readonly writes: readonly LabWrite[];
  /** Null if no write failed. */
  readonly lastFailure: Reply | null;
}

/** Warms the program up, and sends the load. Its keys have names that no other load uses. */
export async function sendLoad(lab: Lab, { quorum, load, limit = null, seed, signal, progress }: LabLoadOptions): Promise<SentLabLoad> {
  const prefix = freshPrefix();
  const nameOf = (key: string) => `${prefix}${key}`;
  const writes: LabWrite[] = [];
  let acknowledged = 0;
  let lastFailure: Reply | null = null;
  const connect = () => {
    const connection = new LabConnection(lab.servers, nameOf);
    const put = async (key: string, valueText: string) => {
      const answer = await connection.put(key, valueText);
      if (answer.ok) acknowledged += 1;
      else lastFailure = connection.lastReply;
      // The program has no versions, but a comparison of the replicas names writes by them. So the acknowledged writes are numbered in
      // kvctl's form `epoch.seq`: 1.1, 1.2 and so on.
      const version = answer.ok ? `1.${acknowledged}` : null;
      const { startMs: sentMs, endMs: answeredMs, ok } = answer;
      writes.push({ key: nameOf(key), value: String(JSON.parse(valueText)), version, sentMs, answeredMs, ok });
      return { ...answer, version };
    };
    return { open: () => connection.open(), put, get: (key: string) => connection.get(key), close: () => connection.close() };
  };
  const common = { quorum, keys: load.keys, valueBytes: load.valueBytes, seed };
  const warmUp = { ...common, phase: 'warmup', writes: WARM_UP_WRITES + load.warmup, connections: load.concurrency } as const;
  const warmUpOutcome = await runLoad(warmUp, connect, { signal, onSample: (done) => progress({ phase: 'warmup', done }) });
  const spec = {
    ...common,
    phase: 'load',
    writes: totalWrites(load),
    durationMs: durationOf(load),
    limit,
    rate: isOpenLoop(load) ? load.rate : null,
    readShare: load.readShare,
    connections: connectionsOf(load, COST_MS),
  } as const;
  const onSample = (done: number, dropped: number, writeCount: number) => progress({ phase: 'load', done, dropped, writes: writeCount });
  const outcome = await runLoad(spec, connect, { signal, onSample });
  return { ...outcome, samples: [...warmUpOutcome.samples, ...outcome.samples], writes, lastFailure };
}

export function delaysOf({ delay, servers }: Pick<Lab, 'delay' | 'servers'>): readonly Distribution[] {
  return delay === null ? [] : servers.followers.map(() => delay);
}
