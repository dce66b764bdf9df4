/**
 * Prepares a row, of a load or of stale reads, so that it measures neither what the previous row of its sweep has left nor kvctl's own
 * preparation. When `prepareRow` returns:
 * 1. the messages that were queued before the sweep lowered a delay have been delivered;
 * 2. the followers without a fault have the unmeasured writes of the row;
 * 3. each connection has made a request, unless a fault keeps its node from responding.
 *
 * A row without a lowered delay and without unmeasured writes waits for no follower, because a scenario may want to measure right after
 * its previous step.
 */
import { tryCheckParity } from '../../../cluster/parity/check-parity.ts';
import { sleep } from '../../../io/wait.ts';
import { type Distribution, quantileOf } from '../../../lib/distribution.ts';
import type { Ms } from '../../../lib/units.ts';
import type { Sample } from '../../../store/client/sample.ts';
import { traitsOf } from '../../../traits/traits.ts';
import type { OlderValues } from '../../analysis/schemas/sweep-schema.ts';
import { settleTimeoutMs } from '../../plan/follower-waits.ts';
import type { LoadOptions } from '../../plan/load.ts';
import type { Refill } from '../../plan/warm-up.ts';
import type { Connect } from '../../workload/connect.ts';
import { runLoad } from '../../workload/load-generator.ts';
import type { Delays, RowSettings } from './row-settings.ts';
import type { StepContext } from './step-context.ts';
import { CONNECTIONS_WITH_DELAYS } from './warm-up.ts';

/** How long to wait for a failover before the row. */
export const FAILOVER_TIMEOUT_MS: Ms = 10_000;

interface RowConnections {
  open(): Promise<unknown>;
  close(): Promise<unknown>;
}

interface RowNeeds {
  readonly settings: RowSettings;
  /** The delays before each change that the sweep has made since its previous row. */
  readonly earlierDelays?: readonly Delays[];
  readonly refill?: Refill | null;
  /** A load whose `warmup` is sent to the target. */
  readonly warmUp?: { readonly load: LoadOptions; readonly target: Connect };
  /** The connections of the row. The caller closes them. */
  readonly connections: RowConnections;
}

export interface PreparedRow {
  /** The requests of the load's `warmup`. */
  readonly samples: readonly Sample[];
  /** Why keys still have values of another size, although the row needed a refill. */
  readonly olderValues: OlderValues | undefined;
}

export async function prepareRow(context: StepContext, needs: RowNeeds): Promise<PreparedRow> {
  const { cluster, control } = context;
  const { settings, earlierDelays = [], refill = null, warmUp, connections } = needs;
  await waitForOlderMessages(context, settings, earlierDelays);
  const whyNotRefilled = refill === null ? undefined : await refillKeys(context, settings, refill);
  const samples = warmUp === undefined ? [] : await sendWarmUp(context, settings, warmUp.load, warmUp.target);
  if (cluster.mayChangeLeader) await control.leadership.refresh(FAILOVER_TIMEOUT_MS);
  // This comes last, because a node closes a connection that is idle for some seconds.
  await openUnlessAborted(connections, context.signal);
  // A refill that did not succeed leaves values of another size only if an earlier row on this cluster had another size.
  return { samples, olderValues: refill?.followsOtherSize ? whyNotRefilled : undefined };
}

async function waitForOlderMessages(context: StepContext, settings: RowSettings, earlierDelays: readonly Delays[]): Promise<void> {
  // A distribution may have no maximum, so the delay that only 1 message in 10,000 exceeds counts as the longest.
  const longestOf = (delay: Distribution): Ms => quantileOf(delay, 0.9999);
  const isLowered = ([id, earlier]: readonly [string, Distribution]): boolean => {
    // `up` has the present delay of each follower that the leader reaches. The other followers are not waited for.
    const present = settings.up.get(id);
    return present !== undefined && longestOf(present) < longestOf(earlier);
  };
  const lowered = earlierDelays.flatMap((delays) => [...delays]).filter(isLowered);
  if (lowered.length === 0) return;
  context.progress({ phase: 'settling', text: 'waiting for the messages that have the earlier delay' });
  // A database (`hasGateway`) replicates in order, so a message with the old delay holds up all later ones. Some of its messages have no
  // data, and a comparison of the replicas would not show them. So this waits for the longest old delay instead.
  if (traitsOf(context.cluster.store).hasGateway) {
    const longestMs = Math.max(...lowered.map(([, delay]) => longestOf(delay)));
    await sleep(longestMs, context.signal);
  } else {
    await letFollowersCatchUp(context, settings, new Map(lowered));
  }
}

/** Writes each key once in the size of the row. Returns why that was not possible; undefined if it was done. */
async function refillKeys(context: StepContext, settings: RowSettings, { keys, valueBytes }: Refill): Promise<OlderValues | undefined> {
  const { cluster, plan, signal, audit } = context;
  const { quorum } = settings;
  // The plan gives a refill no keys if the warm-up is off.
  if (keys === 0) return 'no_warmup';
  // The writes would change what the fault leaves for the row to measure, such as the lag of a follower that is cut off.
  if (isFaultInForce(context, settings)) return 'fault';
  const writes = { writes: keys, keys, valueBytes, keyPrefix: cluster.keyPrefix, firstKey: 0, seed: plan.seed };
  // Each write asks for quorum 0, whatever the row's quorum is, and its sample records that. The followers catch up once, at the end.
  const spec = { ...writes, phase: 'warmup', quorum: 0, requestQuorum: 0, connections: Math.min(keys, CONNECTIONS_WITH_DELAYS) } as const;
  const onSample = (done: number): void => context.progress({ phase: 'warmup', done });
  const { samples } = await runLoad(spec, await cluster.connector.toLeader(cluster.leader, { quorum, delays: [] }), { signal, onSample });
  audit.addUnmeasured(context, samples, 'fill');
  await letFollowersCatchUp(context, settings);
  return samples.every(({ ok }) => ok) ? undefined : 'failed_writes';
}

function isFaultInForce({ control }: StepContext, { up, delays, facts }: RowSettings): boolean {
  // `delays` has all followers, and `up` only those that the leader reaches.
  const isAnyFollowerUnreached = up.size < delays.size;
  const isAnyLinkCut = [...control.settings.current.cut.values()].includes(true);
  // The nodes also report the faults that another user of the cluster has caused.
  const doNodesReportFault = Boolean(facts.conditions?.faults);
  return isAnyFollowerUnreached || isAnyLinkCut || control.settings.isDiskSlow || doNodesReportFault;
}

async function sendWarmUp(context: StepContext, settings: RowSettings, load: LoadOptions, target: Connect): Promise<readonly Sample[]> {
  const { cluster, plan, signal, audit } = context;
  const { warmup: writes, concurrency: connections, keys, valueBytes } = load;
  if (writes === 0) return [];
  const { quorum } = settings;
  const spec = { quorum, phase: 'warmup', writes, connections, keyPrefix: cluster.keyPrefix, keys, valueBytes, seed: plan.seed } as const;
  const onSample = (done: number): void => context.progress({ phase: 'warmup', done });
  const { samples } = await runLoad(spec, target, { signal, onSample });
  audit.addUnmeasured(context, samples, 'warmup');
  await letFollowersCatchUp(context, settings);
  return samples;
}

/** Waits until the reachable followers are in sync. `delays` are those of the messages in transit, and set the timeout. */
export async function letFollowersCatchUp(context: StepContext, settings: RowSettings, delays: Delays = settings.delays): Promise<void> {
  const { cluster, control, signal } = context;
  const unreached = [...settings.delays.keys()].filter((id) => !settings.up.has(id));
  const gone = new Set([...control.faults.unableToFollow, ...unreached]);
  await tryCheckParity(cluster, { withinMs: settleTimeoutMs(delays, cluster.replayDelayMs), signal, gone });
}

async function openUnlessAborted(connections: RowConnections, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return;
  const closeConnections = (): void => void connections.close();
  signal.addEventListener('abort', closeConnections);
  await connections.open().finally(() => signal.removeEventListener('abort', closeConnections));
}
