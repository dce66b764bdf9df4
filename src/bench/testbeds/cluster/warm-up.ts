/** Sends the initial warm-up of a cluster, as plan/warm-up.ts has planned it. */

import { isResponding } from '../../../cluster/inspect/leader-rules.ts';
import { tryCheckParity } from '../../../cluster/parity/check-parity.ts';
import type { Distribution } from '../../../lib/distribution.ts';
import type { Sample } from '../../../store/client/sample.ts';
import { waitsForReplay } from '../../../traits/database-settings.ts';
import { settleTimeoutMs } from '../../plan/follower-waits.ts';
import type { WarmUpPlan } from '../../plan/warm-up.ts';
import { type LoadSpec, runLoad } from '../../workload/load-generator.ts';
import { readRowSettings } from './row-settings.ts';
import type { StepContext } from './step-context.ts';

const SHORT_DELAY: Distribution = { kind: 'uniform', min: 0, max: 3 };
const NO_DELAY: Distribution = { kind: 'constant', value: 0 };
/**
 * V8 discards optimised code when it meets a new case. So the warm-up has all cases of a row: new connections, new settings, writes with
 * and without a delay, and writes that wait for all followers or for the cluster's quorum. The delays are short, so that this takes
 * little time.
 */
const ROUNDS = [
  { delay: SHORT_DELAY, waitsForAll: true },
  { delay: NO_DELAY, waitsForAll: false },
  { delay: SHORT_DELAY, waitsForAll: false },
  { delay: NO_DELAY, waitsForAll: false },
  { delay: NO_DELAY, waitsForAll: false },
];
/** V8 optimises a function after a number of calls, and a node handles all writes of a batch in one call. So few in flight are better. */
const CONNECTIONS = 10;
/**
 * A warm-up that keeps the delays of the cluster uses at least this many connections, and the refill of the keys before a row at most this
 * many.
 */
export const CONNECTIONS_WITH_DELAYS = 32;

type SendWrites = (load: Required<Pick<LoadSpec, 'writes' | 'connections' | 'requestQuorum'>>) => Promise<void>;

/** Sends the warm-up, waits until the followers have its writes, and restores the delays. Returns the requests that were made. */
export async function warmUpCluster(context: StepContext, warmUp: WarmUpPlan): Promise<readonly Sample[]> {
  const { cluster, control, plan, signal } = context;
  // `filledKeys` is the number of keys that are written in turn, so that later reads find values. `keepsDelays` is true if the delays must
  // not be shortened, because other clients use the cluster.
  const { writes, filledKeys, keepsDelays } = warmUp;
  if (writes === 0) return [];
  context.progress({ phase: 'warmup', done: 0 });
  const { concurrency, valueBytes } = warmUp.load;
  const { leader, keyPrefix } = cluster;
  const { delays, quorum, facts } = await readRowSettings(cluster);
  const hasDelayedCommits = waitsForReplay(facts.engine?.settings) && cluster.replayDelayMs > 0;
  const settingsBefore = control.settings.current;
  // A connection to a database uses `delays` only to predict the least latency of a write, which a warm-up does not need.
  const connect = await cluster.connector.toLeader(cluster.leader, { quorum, delays: [] });
  let samples: readonly Sample[] = [];
  const onSample = (done: number): void => context.progress({ phase: 'warmup', done: samples.length + done });
  const send: SendWrites = async (load) => {
    const keys = filledKeys === 0 ? { keys: warmUp.load.keys } : { keys: filledKeys, firstKey: samples.length };
    const spec = {
      phase: 'warmup',
      keyPrefix,
      ...keys,
      valueBytes,
      seed: plan.seed,
      quorum: load.requestQuorum ?? quorum,
      ...load,
    } as const;
    const sent = await runLoad(spec, connect, { signal, onSample });
    samples = samples.concat(sent.samples);
  };
  try {
    // With quorum 0, the writes do not wait for the delays that stay in force.
    if (keepsDelays || hasDelayedCommits)
      await send({ writes, connections: Math.max(concurrency, CONNECTIONS_WITH_DELAYS), requestQuorum: 0 });
    else await sendRounds(context, { writes, quorum }, send);
    await tryCheckParity(cluster, { withinMs: settleTimeoutMs(delays, cluster.replayDelayMs), signal });
  } finally {
    if (!keepsDelays) {
      await control.settings.restoreLinks(settingsBefore, [leader.id]);
      // The delays of the first step must not depend on how many the warm-up has drawn.
      await control.settings.restartSequence(plan.seed);
    }
  }
  return samples;
}

interface Rounds {
  /** Of all rounds together. */
  readonly writes: number;
  /** The quorum of the cluster. */
  readonly quorum: number;
}

/** Leaves the network with the delay of the last round. */
async function sendRounds({ cluster, control, signal }: StepContext, { writes, quorum }: Rounds, send: SendWrites): Promise<void> {
  const { client, leader } = cluster;
  const responding = (await client.replicaStatus(leader.url)).replicas.filter(isResponding).length;
  for (const [index, { delay, waitsForAll }] of ROUNDS.entries()) {
    // The first rounds take the remainder: 7 writes are divided into 2, 2, 1, 1 and 1.
    const extraWrite = index < writes % ROUNDS.length ? 1 : 0;
    const roundWrites = Math.floor(writes / ROUNDS.length) + extraWrite;
    if (roundWrites === 0 || signal.aborted) return;
    await control.settings.setNetwork({ nodes: 'followers', delay: { all: delay, perNode: new Map() }, loss: 0 });
    // No write may wait for a follower that does not respond. Null uses the quorum of the cluster.
    const requestQuorum = waitsForAll || responding < quorum ? responding : null;
    await send({ writes: roundWrites, connections: CONNECTIONS, requestQuorum });
  }
}
