/**
 * Collects the facts about single nodes that `status`, `doctor` and the dashboard share: whether a node runs, why it has failed or could
 * not start, and whether it could become the leader. Nothing here changes a node.
 */

import { pollFor } from '../../io/wait.ts';
import { KvctlError } from '../../lib/errors.ts';
import type { Ms } from '../../lib/units.ts';
import type { PromoteRequest } from '../../store/api/api.ts';
import type { KvClient } from '../../store/client/kv-client.ts';
import type { FailedContainer } from '../drivers/compose/logs.ts';
import type { NodeFailure } from '../drivers/log-files.ts';
import { observeNodes } from '../drivers/select-driver.ts';
import type { NodeCandidacy } from '../model/diagnosis.ts';
import type { NodeAddress } from '../state/cluster-state.ts';
import type { ProcessState } from '../state/observe.ts';
import { type Cluster, remoteProcessOf } from './cluster-ref.ts';

/** A node of any cluster, as it is seen without asking it. */
export interface InspectedNode extends NodeAddress {
  /** See `remoteProcessOf` for a cluster that kvctl did not start. */
  readonly process: ProcessState;
  /** Null if the node does not run on this machine, or runs in a container. */
  readonly pid: number | null;
  /** True if its container was taken off the network. */
  readonly isDisconnected: boolean;
  /** Its container, if that has ended with an error. */
  readonly failedContainer: FailedContainer | null;
  readonly data_dir: string | null;
  /** Null if it is not on this machine. */
  readonly log: string | null;
}

export async function inspectNodes(cluster: Cluster): Promise<readonly InspectedNode[]> {
  if (cluster.target === 'remote')
    return cluster.nodes.map((node) => ({
      ...node,
      process: remoteProcessOf(cluster, node.id),
      pid: null,
      isDisconnected: false,
      failedContainer: cluster.compose?.containers.find(({ id, hasFailed }) => id === node.id && hasFailed) ?? null,
      data_dir: null,
    }));
  const observed = await observeNodes(cluster);
  return observed.map(({ node: { id, url, data_dir, log }, state, identity, container }) => {
    const isDisconnected = container?.isConnected === false;
    const failedContainer = container?.hasFailed ? { ...container, containerId: container.id } : null;
    return { id, url, process: state, pid: identity?.pid ?? null, isDisconnected, failedContainer, data_dir, log };
  });
}

/** Returns why each of these nodes has failed, by its id: only a restart helps it. Nodes that are well, or do not answer, are left out. */
export async function fetchFailures(client: Pick<KvClient, 'health'>, nodes: readonly NodeAddress[]): Promise<ReadonlyMap<string, string>> {
  const messages = await Promise.all(nodes.map(({ url }) => client.health(url).then(() => null, failureFromHealthError)));
  const failures = new Map<string, string>();
  for (const [index, { id }] of nodes.entries()) {
    const message = messages[index] ?? null;
    if (message !== null) failures.set(id, message);
  }
  return failures;
}

/**
 * Returns, by node id, the error with which each stopped node gave up its start. A node is left out if it ended without such an error, as
 * after `kvctl down`, or if its log is not on this machine.
 */
export async function readStartFailures(nodes: readonly InspectedNode[]): Promise<ReadonlyMap<string, NodeFailure>> {
  const stopped = nodes.filter(({ process }) => process === 'stopped');
  const refusals = await Promise.all(stopped.map(readStartFailure));
  const byId = new Map<string, NodeFailure>();
  for (const [index, { id }] of stopped.entries()) {
    const refusal = refusals[index];
    if (refusal) byId.set(id, refusal);
  }
  return byId;
}

async function readStartFailure({ id, log, failedContainer }: InspectedNode): Promise<NodeFailure | null> {
  if (failedContainer !== null) {
    const { readLastError } = await import('../drivers/compose/logs.ts');
    const message = await readLastError(id, failedContainer);
    return message === null ? null : { message, damage: null };
  }
  if (log === null) return null;
  const { startFailureInLog } = await import('../drivers/log-files.ts');
  return startFailureInLog({ id, log });
}

function failureFromHealthError(error: unknown): string | null {
  if (!(error instanceof KvctlError)) return null;
  if (error.code !== 'unreachable') return error.message;
  // The client also reports `unreachable` for an HTTP response that is not in the format of kvctl's API. If its status is 500, the server
  // runs but cannot handle requests. Any other `unreachable` does not show that the node has failed.
  return error.detail.status === 500 ? 'it handles no more requests' : null;
}

/** The shortest pause before an interrupted dry run is repeated, and how long it is repeated. */
const RETRY_PAUSE_MS: Ms = 50;
const RETRY_TIMEOUT_MS: Ms = 700;

export interface PromotionDryRun {
  readonly candidacy: NodeCandidacy;
  /** The nodes that have responded to the candidate, whether or not kvctl reaches them. */
  readonly responders: readonly string[];
}

/** Lets a node find out whether it could lead, which changes nothing. Nodes that do not answer it within `timeoutMs` count as missing. */
export async function dryRunAt(client: Pick<KvClient, 'promote'>, url: string, timeoutMs: Ms): Promise<PromotionDryRun> {
  // Not every refusal lists the responders, so the last list of any attempt is kept.
  let responders: readonly string[] = [];
  const attempt = async (request: PromoteRequest): Promise<DryRunResponse> => {
    const response = await requestDryRun(client, url, request);
    responders = response.responders ?? responders;
    return response;
  };
  // The pause is random, so that concurrent commands do not keep interrupting each other.
  const repeatWhileInterrupted = (request: PromoteRequest): Promise<DryRunResponse> =>
    pollFor(
      () => attempt(request),
      (response) => !wasInterrupted(response),
      { withinMs: RETRY_TIMEOUT_MS, everyMs: RETRY_PAUSE_MS * (1 + Math.random()) },
    );

  const request = { dry_run: true, timeout_ms: timeoutMs };
  const { refusal, isDoubtful } = await repeatWhileInterrupted(request);
  if (refusal === null) return { candidacy: { kind: isDoubtful ? 'doubtful' : 'safe' }, responders };
  // `not_lossless` means that the promotion could lose acknowledged writes. A second dry run shows whether force would help: it does not
  // help a node that has not reached the newest epoch.
  const isForcible = refusal.code === 'not_lossless' && (await repeatWhileInterrupted({ ...request, force: true })).refusal === null;
  const why = refusal.finding;
  const candidacy: NodeCandidacy = isForcible ? { kind: 'unsafe', why, complete: refusal.detail.complete } : { kind: 'impossible', why };
  return { candidacy, responders };
}

interface DryRunResponse {
  /** Null if the node could lead. */
  readonly refusal: KvctlError | null;
  /** True if a setting of a database's replica, such as a replication filter, may have changed its data. */
  readonly isDoubtful: boolean;
  readonly responders: readonly string[] | undefined;
}

function requestDryRun(client: Pick<KvClient, 'promote'>, url: string, request: PromoteRequest): Promise<DryRunResponse> {
  return client.promote(url, request).then(
    ({ doubts, responders }) => ({ refusal: null, isDoubtful: doubts !== undefined, responders }),
    (refusal: KvctlError) => ({ refusal, isDoubtful: false, responders: refusal.detail.responders }),
  );
}

/** A node refuses a dry run during a promotion. Such a refusal names no missing nodes. */
function wasInterrupted({ refusal }: DryRunResponse): boolean {
  return refusal?.code === 'not_open' && refusal.detail.missing === undefined;
}
