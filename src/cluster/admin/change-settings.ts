/**
 * Changes the write quorum, the simulated network and the leader of a running cluster, for the user's commands.
 *
 * Invariant: quorum and network belong to the cluster, not to the node that leads it. The nodes, or their gateway, store the quorum, and
 * update-network.ts keeps the network.
 *
 * Both are refused while a benchmark uses the cluster. After it was killed, they replace what its backup would restore (backup-store.ts).
 */

import { KvctlError, NOT_LEADING_ERRORS } from '../../lib/errors.ts';
import type { NetworkRequest, NetworkResponse, NodeStatus, PromoteRequest, PromoteResponse } from '../../store/api/api.ts';
import type { StoreName } from '../../store/api/store.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { traitsOf } from '../../traits/traits.ts';
import { accessTo, type Cluster, reloadCluster } from '../inspect/cluster-ref.ts';
import { rethrowWithHint } from '../inspect/liveness.ts';
import { tableOf, withTable } from '../spec/network-table.ts';
import { withLinks } from '../spec/runtime-settings.ts';
import { type ClusterState, NO_OVERRIDES, withLeader } from '../state/cluster-state.ts';
import { ownStateOf, refuseDuringBenchmark, updateBackup, withLockForChange } from './backup-store.ts';
import { changeState } from './change-state.ts';
import { forcedQuorumWarning, refuseReplacedLeader } from './promotion-checks.ts';
import { readRemoteTable, sendRemoteTable } from './remote-network.ts';
import { backupOfKilledRun } from './settings-backup.ts';
import { tryRestoreAfterKilled } from './settings-lease.ts';
import { sendMissedTable, updateNetwork } from './update-network.ts';

/** The cluster, the node that gets the request for the change, and a client. */
export interface ChangeTarget {
  readonly cluster: Cluster;
  readonly client: KvClient;
  readonly node: { readonly id: string; readonly url: string };
  readonly signal: AbortSignal;
}

interface ChangedQuorum {
  readonly write_quorum: number;
  readonly previous: number;
}

interface ConfirmedQuorum {
  readonly quorum: number;
  /** The quorum before the change, as the leader reported it. The state file lacks a change that was made over HTTP. */
  readonly previous: number;
  readonly isForced: boolean;
}

/**
 * Returns the state after a leader has confirmed a quorum.
 *
 * A forced change does not wait until a majority has stored it. If quorum 3 is forced down to 1 on n1, the other nodes may still assume
 * 3, and call a promotion safe that loses writes of quorum 1. So the field `forced` records the leader and the lowest quorum that was
 * forced on it, for the warning of promotion-checks.ts.
 */
export function stateAfterQuorumChange(state: ClusterState, leader: string, { quorum, previous, isForced }: ConfirmedQuorum): ClusterState {
  const { forced: earlier, ...otherFields } = state;
  const changed: ClusterState = { ...otherFields, spec: { ...state.spec, quorum } };
  // After an unforced change, a majority has stored the earlier quorums, too, so the record is dropped.
  if (!isForced) return changed;

  // A forced change that does not lower the quorum adds no risk, but it does not end an earlier one either.
  if (quorum >= previous) return earlier === undefined ? changed : { ...changed, forced: earlier };
  // The record has room for one leader. The writes of an earlier leader were already kept or lost when the present one took over.
  const lowest = earlier?.leader === leader ? Math.min(earlier.quorum, quorum) : quorum;
  return { ...changed, forced: { leader, quorum: lowest } };
}

/** Throws the node's error. If too few nodes respond, a hint is added to it. */
export async function changeQuorum(
  { cluster, client, node, signal }: ChangeTarget,
  quorum: number,
  isForced = false,
): Promise<ChangedQuorum> {
  const change = async (): Promise<ChangedQuorum> => {
    refuseDuringBenchmark(cluster, 'quorum');
    const answer = await client.setQuorum(node.url, quorum, isForced ? { force: true } : {});
    await updateBackup(cluster, { quorum, benchmark_quorums: [] });
    // A failure to write the state file gives no warning here, because the nodes store the quorum themselves.
    await changeState(cluster, { signal }, (state) =>
      stateAfterQuorumChange(state, node.id, { quorum, previous: answer.previous, isForced }),
    );
    return answer;
  };
  return withLockForChange(cluster, change, signal).catch((error: unknown) => rethrowWithHint(error, cluster, quorum));
}

/**
 * On a database, the timeout of a promotion limits only the catch-up. The gateway also waits for silent nodes before it, and afterwards
 * for the old primary to stop and for the replicas to follow. Each of these steps has a limit of a few seconds.
 */
const GATEWAY_OVERRUN_MS = 30_000;

export interface Promoted {
  readonly response: PromoteResponse;
  readonly wasLeader: boolean;
  readonly warnings: readonly string[];
}

/** Makes the node the leader, with the quorum and the network that are in force. */
export async function promote({ cluster, client, node, signal }: ChangeTarget, request: PromoteRequest): Promise<Promoted> {
  const before = await client.status(node.url);
  await refuseReplacedLeader(cluster, before);
  if (!request.dry_run) {
    if (request.quorum !== undefined) refuseDuringBenchmark(cluster, 'quorum');
    const state = ownStateOf(reloadCluster(cluster));
    if (state !== null) await sendMissedTable(state, { signal });
  }
  const overrunMs = isDatabase(before.store) ? GATEWAY_OVERRUN_MS : 0;
  const response = await client.promote(node.url, request, overrunMs).catch(async (error: unknown) => {
    if (!(error instanceof KvctlError)) throw error;
    const { refineNextSteps } = await import('../inspect/advice.ts');
    const refined = await refineNextSteps(error, cluster);
    if (refined.isDiagnosed || !NOT_LEADING_ERRORS.has(refined.code)) throw refined;
    // The node says why it cannot lead. The diagnosis would only say that there is no leader, which is why it was promoted.
    const { code, message, finding, next, detail, cause } = refined;
    throw new KvctlError(code, { message, finding, next, isDiagnosed: true }, detail, cause);
  });
  // Only a leader that accepts writes has the phase `open`.
  const wasLeader = before.phase === 'open';

  const promotion = { id: node.id, before, request, response };
  const recordingFailure = request.dry_run ? null : await recordPromotion(cluster, promotion, signal);
  const quorum = request.dry_run ? response.write_quorum : await quorumAfterRestore({ cluster, client, node, signal }, response);
  const warnings = [forcedQuorumWarning(cluster, response), notRecordedWarning(recordingFailure)];
  return { response: { ...response, write_quorum: quorum }, wasLeader, warnings: warnings.filter((warning) => warning !== null) };
}

/** Restores the settings that a benchmark has left, and returns the quorum that the new leader has then. */
async function quorumAfterRestore({ cluster, client, node }: ChangeTarget, promoted: PromoteResponse): Promise<number> {
  if (backupOfKilledRun(cluster) === null) return promoted.write_quorum;
  await tryRestoreAfterKilled(cluster);
  return (await client.quorum(node.url).catch(() => promoted)).write_quorum;
}

interface CompletedPromotion {
  readonly id: string;
  /** The status of the node before its promotion. */
  readonly before: NodeStatus;
  readonly request: PromoteRequest;
  readonly response: PromoteResponse;
}

/** Updates the backup and the state file. Returns why the state file was not written; otherwise null. */
async function recordPromotion(cluster: Cluster, promotion: CompletedPromotion, signal: AbortSignal): Promise<string | null> {
  const { quorum } = promotion.request;
  if (quorum !== undefined) await withLockForChange(cluster, () => updateBackup(cluster, { quorum, benchmark_quorums: [] }));
  // A remote cluster has no state file.
  if (cluster.target === 'remote') return null;
  return changeState(cluster, { signal }, (state) => stateAfterPromotion(state, promotion));
}

/** A promotion of the node that already leads can change only the quorum. */
function stateAfterPromotion(state: ClusterState, { id, before, request, response }: CompletedPromotion): ClusterState {
  const wasLeader = before.phase === 'open';
  const hasChangedNothing = wasLeader && response.write_quorum === before.write_quorum;
  if (hasChangedNothing) return withLeader(state, response.node);
  const confirmed = {
    quorum: request.quorum ?? state.spec.quorum,
    previous: before.write_quorum ?? state.spec.quorum,
    // At the node that already leads, `force` applies to the change of the quorum. At any other node, it permits an unsafe promotion.
    isForced: wasLeader && request.force === true,
  };
  return withLeader(stateAfterQuorumChange(state, id, confirmed), response.node);
}

export interface ChangedNetwork {
  /** Of the nodes that have the change now. */
  readonly responses: ReadonlyMap<string, NetworkResponse>;
  /** Null if the cluster has no state file. */
  readonly state: ClusterState | null;
}

/**
 * Changes delays, loss or seed, as `kvctl network` does.
 * @param findLeader called only for a cluster without a state file, which takes its table from the leader
 */
export async function changeNetwork(
  cluster: Cluster,
  { nodes: links = {}, seed }: NetworkRequest,
  findLeader: () => Promise<string>,
  signal: AbortSignal,
): Promise<ChangedNetwork> {
  const isRestarted = seed !== undefined;
  const own = ownStateOf(cluster);
  if (own !== null) {
    const change = (state: ClusterState): ClusterState => {
      refuseDuringBenchmark(state, 'network');
      const changed = withTable(state, withLinks(tableOf(state), links), seed ?? state.spec.seed);
      // Any overrides are those of a benchmark that was killed.
      return state.run === undefined ? changed : { ...changed, run: { ...state.run, overrides: NO_OVERRIDES } };
    };
    return updateNetwork(own, change, { signal, restartsSequence: isRestarted });
  }
  // The leader must not have the delays of a killed benchmark, because they would become the user's.
  await tryRestoreAfterKilled(cluster);
  const changeAtLeader = async (): Promise<ChangedNetwork> => {
    refuseDuringBenchmark(cluster, 'network');
    const leader = await findLeader();
    const table = await readRemoteTable(cluster, leader);
    const responses = await sendRemoteTable(cluster, leader, withLinks(table, links), { seed: seed ?? table.seed, isRestarted });
    return { responses, state: null };
  };
  return withLockForChange(cluster, changeAtLeader, signal);
}

function isDatabase(store: StoreName): boolean {
  return traitsOf(store).hasGateway;
}

/** Sets the quorum of the spec, if another one is in force. */
export async function setSpecQuorum(state: ClusterState, leader: string): Promise<void> {
  const { spec, nodes } = state;
  const url = nodes.find(({ id }) => id === leader)?.url;
  if (url === undefined) return;
  const client = new KvClient(accessTo(state));
  if ((await client.status(url)).write_quorum !== spec.quorum) await client.setQuorum(url, spec.quorum);
}

function notRecordedWarning(failure: string | null): string | null {
  return failure === null
    ? null
    : `the new leader could not be recorded; repeat this change later. The state file was not written: ${failure}`;
}
