/**
 * Finds out what helps if a cluster has no leader, or too few nodes are there for a write. model/diagnosis.ts decides that, from what is seen here.
 */

import { adviceWhenFull, FULL } from '../../databases/full.ts';
import { traitsOf } from '../../databases/traits.ts';
import { pollFor } from '../../io/wait.ts';
import { type ErrorCode, type ErrorDetail, KvctlError } from '../../lib/errors.ts';
import { majorityOf } from '../../lib/majority.ts';
import { decodePlans, type Plans, type Recovery } from '../../lib/next-step.ts';
import { formatPlans } from '../../lib/next-step-text.ts';
import type { Ms } from '../../lib/units.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { parseVersion } from '../../store/core/version.ts';
import {
  type Availability,
  bringBack,
  canElect,
  type DiagnosisText,
  diagnose,
  diagnoseAfterFault,
  diagnoseConnecting,
  formatDiagnosis,
  formatForOwnQuorum,
  hasRemedy,
  isAvailable,
  isOverdue,
  refinePlans,
  type SeenCluster,
  type SeenDamage,
  unreplicatedFinding,
  whyNoFailover,
  withoutForcedPromotion,
  withPartitions,
} from '../model/diagnosis.ts';
import { driftWarnings } from '../model/drift-text.ts';
import { lacksGateway } from '../state/observe.ts';
import { accessTo, areProcessesKnown, type Cluster, commandsFor, notedLeaderOf, storeOf } from './cluster-ref.ts';
import { type DryRun, dryRunAt } from './node-reports.ts';
import { type ClusterStatus, clusterStatus, conditionOfRow, type NodeRow } from './status.ts';

/** How long a node may ask the others before it says whether it could lead, in ms. Those that are silent until then count as missing. */
const LOOK_MS = 3_000;
/** The same if a node is expected to stay silent, so that the whole time passes. */
const SHORT_LOOK_MS = 700;
/** Time that the client waits longer than the node, in ms, so that the node's own answer arrives. */
const GRACE_MS = 1_000;
/** Longer than the pause between two attempts to connect a follower. */
const RETRY_MS = 2_000;
const POLL_MS = 100;
/** For this long after `docker compose up`, a silent container counts as slow and not as hung. */
const SLOW_START_MS = 5 * 60_000;

/** Returns why no write can succeed now, and what helps; null if writes can. `ownQuorum` is the option `--quorum` of a write. */
export async function diagnoseNodes(cluster: Cluster, ownQuorum?: number): Promise<DiagnosisText | null> {
  return diagnoseStatus(cluster, await clusterStatus(cluster), ownQuorum);
}

/** The same for a status that was just asked for. */
export async function diagnoseStatus(cluster: Cluster, status: ClusterStatus, ownQuorum?: number): Promise<DiagnosisText | null> {
  // Only `kvctl up` helps here.
  if (status.nodes.every(({ state }) => state === 'stopped')) return null;
  return diagnoseSeen(cluster, status, () => seenCluster(cluster, status), { ownQuorum });
}

/** What a command has done to the writes. At most one member is set. */
export interface EffectOfChange {
  readonly trouble?: DiagnosisText;
  /** The time within which automatic failover replaces the leader, so that writes succeed again. */
  readonly failoverWithinMs?: Ms;
}

/**
 * The same directly after a command has changed the cluster. It is no trouble if followers only have to connect, or nodes to elect a
 * leader. It waits for a paused node only if no advice is possible without a dry run of a promotion.
 * @param undo the step that reverses the command, if that has caused a fault
 */
export async function diagnoseChange(cluster: Cluster, undo?: Recovery): Promise<EffectOfChange> {
  const look = (): Promise<ClusterStatus> => clusterStatus(cluster, { isBrief: true });
  const status = await pollFor(look, (each) => !isOpening(cluster, each), { withinMs: RETRY_MS, everyMs: POLL_MS });
  const see = async (skipsDryRuns: boolean): Promise<SeenCluster> => {
    const seen = await seenCluster(cluster, status, { skipsDryRuns });
    // The reasons that the nodes report for a missing failover are older than the change.
    return { ...seen, hasSuccessor: status.failover !== null && canElect(seen) };
  };
  const quick = await diagnoseSeen(cluster, status, () => see(status.nodes.some(mayStaySilent)), { undo });
  const needsDryRuns = quick?.next[0]?.some(({ kind }) => kind === 'ask') ?? false;
  const trouble = needsDryRuns ? await diagnoseSeen(cluster, status, () => see(false), { undo }) : quick;
  const step = trouble?.next[0]?.[0]?.kind;
  if (step === 'wait' && status.failover !== null) return { failoverWithinMs: 2 * status.failover.timeout_ms };
  return trouble === null || step === 'wait' || step === 'status' ? {} : { trouble };
}

/** Returns true if a node tries to lead, and reaches the majority that it needs. */
function isOpening(cluster: Cluster, status: ClusterStatus): boolean {
  const isCandidate = status.nodes.some(({ node, phase }) => node === status.leader && phase !== 'open');
  return isCandidate && conditionsOf(cluster, status).filter(isAvailable).length >= majorityOf(status.nodes.length);
}

/** Adds why no failover ends the outage. While nodes start or elect a leader, that is not known yet. */
function withFailoverObstacle(text: DiagnosisText, seen: SeenCluster): DiagnosisText {
  const obstacle = hasRemedy(text) ? whyNoFailover(seen) : null;
  return obstacle === null ? text : { ...text, finding: `${text.finding}, and ${obstacle}`, explainsFailover: true };
}

interface Question {
  readonly ownQuorum?: number | undefined;
  readonly undo?: Recovery | undefined;
}

async function diagnoseSeen(
  cluster: Cluster,
  status: ClusterStatus,
  see: () => Promise<SeenCluster>,
  { ownQuorum, undo }: Question,
): Promise<DiagnosisText | null> {
  const { nodes } = status;
  // Only kvctl on another machine helps here.
  if (nodes.some(({ state }) => state === 'elsewhere')) return null;
  if (cluster.target !== 'remote' && lacksGateway(cluster)) {
    const next: Plans = [[{ kind: 'restart', nodes: [] }]];
    const finding = "every write fails: the gateway, kvctl's own process in front of the database, has ended";
    return { finding, next, advice: formatPlans(next, commandsFor(cluster)) };
  }
  // Only the leader could report whether enough followers respond.
  if (nodes.some(({ node, reported_by }) => node === status.leader && reported_by !== undefined)) return null;
  const seen = await see();
  const asked = await confirmOverdue(cluster, { ...seen, quorum: ownQuorum ?? seen.quorum });
  const trouble = (undo === undefined ? diagnose(asked) : diagnoseAfterFault(asked, undo)) ?? diagnoseConnecting(asked);
  const format = ownQuorum === undefined ? formatDiagnosis : formatForOwnQuorum;
  if (trouble !== null) return withFailoverObstacle(format(asked, trouble, commandsFor(cluster)), seen);
  if (status.is_unreplicated && status.effective_quorum !== undefined) {
    const finding = `${unreplicatedFinding(seen.store)}: the quorum in force is ${status.effective_quorum}, and not ${seen.quorum}`;
    return { finding, next: [], advice: driftWarnings(status, commandsFor(cluster).option).join('\n') };
  }
  return status.is_full ? { finding: `every put fails: ${FULL}`, next: [], advice: adviceWhenFull(commandsFor(cluster).option) } : null;
}

/** A follower also seems overdue between the end of a long partition and the next attempt to connect it, so this looks again. */
async function confirmOverdue(cluster: Cluster, seen: SeenCluster): Promise<SeenCluster> {
  if (!seen.nodes.some(isOverdue) || diagnose(seen) === null) return seen;
  const lookAgain = async (): Promise<SeenCluster> => {
    const later = await clusterStatus(cluster);
    return { ...seen, nodes: seen.nodes.map((node, index) => ({ ...node, connectingMs: later.nodes[index]?.connecting_ms })) };
  };
  return pollFor(lookAgain, ({ nodes }) => !nodes.some(isOverdue), { withinMs: RETRY_MS, everyMs: POLL_MS });
}

/** Returns what helps if no node leads. */
export async function plansForLeader(cluster: Cluster): Promise<Plans> {
  const seen = await seenCluster(cluster, await clusterStatus(cluster));
  return diagnose({ ...seen, leader: null })?.plans ?? [];
}

/** Returns the error for a cluster without a leader, with what helps. */
export async function noLeaderError(cluster: Cluster, code: ErrorCode, finding: string, detail: ErrorDetail = {}): Promise<KvctlError> {
  return new KvctlError(code, finding, detail).shownAt(commandsFor(cluster), await plansForLeader(cluster));
}

/**
 * Returns what to type instead of accepting the changed data of these stopped nodes; null if nothing else keeps every acknowledged
 * write.
 */
export async function adviceOnDamage(cluster: Cluster, changed: readonly string[]): Promise<string | null> {
  const seen = await seenCluster(cluster, await clusterStatus(cluster), { changed });
  const purge = { kind: 'purge', nodes: changed, isForced: false } as const;
  const ways = seen.leader === null ? (diagnose(seen)?.plans ?? []) : [[purge]];
  return ways.flat().some(({ kind }) => kind === 'accept') ? null : formatPlans(ways, commandsFor(cluster));
}

/** @param isChanged true if its rows are known to be changed, although it may not have tried to start */
async function damageOf({ damage, data_dir }: NodeRow, epoch: number, isChanged: boolean): Promise<SeenDamage | null> {
  if (damage === undefined && !isChanged) return null;
  const { HardStateFile } = await import('../../store/node/store/hard-state.ts');
  const hard = data_dir === null ? null : await new HardStateFile(data_dir).load().catch(() => null);
  return { isAcceptable: isChanged || damage?.is_acceptable === true, isAhead: (hard?.promisedEpoch ?? 0) > epoch };
}

/** Returns a node's error with the next steps that fit the present state of the cluster. */
export async function withRefinedSteps(error: KvctlError, cluster: Cluster, next: Plans = error.next): Promise<KvctlError> {
  if (next.length === 0) return error;
  // Force cannot replace the votes of a majority in etcd.
  const isElected = traitsOf(storeOf(cluster)).successor === 'elected';
  const status = await clusterStatus(cluster);
  if (isStarting(cluster, status)) return error.shownAt(commandsFor(cluster), [[{ kind: 'status' }]]);
  const leaderState = status.nodes.find(({ node }) => node === status.last_leader)?.state;
  const mayLeaderReturn = areProcessesKnown(cluster) && (leaderState === 'unreachable' || leaderState === 'paused');
  const possible = isElected || mayLeaderReturn ? withoutForcedPromotion(next) : next;
  return error.shownAt(commandsFor(cluster), refinePlans(possible, conditionsOf(cluster, status)));
}

/** Returns false if the present faults keep every node from being elected without force. An unreachable node may still vote. */
export async function mayElectLeader(cluster: Cluster): Promise<boolean> {
  const seen = await seenCluster(cluster, await clusterStatus(cluster, { isBrief: true }), { skipsDryRuns: true });
  return seen.nodes.some(({ condition }) => condition === 'unreachable') || canElect({ ...seen, leader: null });
}

/** Returns the steps that make all nodes available. */
export function recoveryOf(cluster: Cluster, status: ClusterStatus): Recovery[] {
  return bringBack(conditionsOf(cluster, status).filter((node) => !isAvailable(node)));
}

/** Returns the condition of each node, with the partitions that nodes report, and for the others the state file. */
export function conditionsOf(cluster: Cluster, { leader, nodes }: ClusterStatus): Availability[] {
  const reported = nodes.flatMap(({ node, cut_from: others }) => others?.map((other) => `${node} ${other}`) ?? []);
  const isSilent = (id: string): boolean => nodes.some(({ node, cut_from: others }) => node === id && others === null);
  const recorded = cluster.target === 'remote' ? [] : (cluster.cut ?? []).filter((link) => link.split(' ').some(isSilent));
  const seen = nodes.map((row) => ({ id: row.node, condition: conditionOfRow(row), isBlank: row.is_blank ?? false }));
  const disconnected = nodes.filter((row) => row.is_disconnected && row.state !== 'stopped');
  const unplugged = disconnected.flatMap(({ node }) => seen.flatMap(({ id }) => (id === node ? [] : `${node} ${id}`)));
  const cuts = new Set([...reported, ...recorded, ...unplugged]);
  return withPartitions(seen, leader, cuts).map((node, index) => ({ ...node, needsCopy: nodes[index]?.needs_copy ?? false }));
}

interface SeeOptions {
  /** Stopped nodes whose rows are known to be changed. */
  readonly changed?: readonly string[];
  readonly skipsDryRuns?: boolean;
}

async function seenCluster(cluster: Cluster, status: ClusterStatus, { changed = [], skipsDryRuns }: SeeOptions = {}): Promise<SeenCluster> {
  const { leader, last_leader, epoch, write_quorum: quorum, k_min: kMin, failover, nodes } = status;
  const damages = await Promise.all(nodes.map((row) => damageOf(row, epoch ?? 0, changed.includes(row.node))));
  const leading = nodes.find(({ node, state, phase }) => node === leader && state !== 'failed' && phase === 'open') ?? null;
  const dryRuns = leading === null && !skipsDryRuns ? await askCandidates(cluster, nodes) : new Map<string, DryRun>();
  const responders = cluster.target === 'remote' ? [...dryRuns.values()].flatMap((dryRun) => dryRun.responders) : [];
  const conditions = conditionsOf(cluster, status);
  return {
    nodes: nodes.map((row, index) => ({
      ...conditions[index]!,
      ...(row.state === 'unreachable' && responders.includes(row.node) && { condition: 'running' as const }),
      candidacy: dryRuns.get(row.node)?.candidacy ?? null,
      isBlank: row.is_blank ?? false,
      isOutdated: row.is_outdated ?? false,
      isEmpty: row.is_empty ?? false,
      hasDiverged: row.has_diverged ?? false,
      isNotedLeader: row.node === notedLeaderOf(cluster),
      logPosition: row.log_position,
      connectingMs: row.connecting_ms,
      ...(row.stuck && { repair: decodePlans(row.stuck.next) }),
      ...(damages[index] && { damage: damages[index] }),
    })),
    leader: leading?.node ?? null,
    lastLeader: last_leader ?? notedLeaderOf(cluster),
    quorum: quorum ?? (cluster.target === 'remote' ? 0 : cluster.spec.quorum),
    ...(kMin !== null && { kMin }),
    store: storeOf(cluster),
    isUnreplicated: status.is_unreplicated ?? false,
    isFirstStart: isFirstStart(cluster, status),
    isStarting: isStarting(cluster, status),
    failoverMs: failover?.timeout_ms ?? 0,
    hasSuccessor: failover !== null && failover.waiting_for === null,
  };
}

/** Without a state file, a first start is assumed while no node that responds has joined an epoch. */
function isFirstStart(cluster: Cluster, { nodes }: ClusterStatus): boolean {
  if (cluster.target !== 'remote') return cluster.born_at === null;
  return nodes.every(({ head, is_blank: isBlank }) => head === null || (isBlank === true && parseVersion(head)?.epoch === 0));
}

/** Returns true if all processes of a new cluster run, no fault is known, and a node is slow or nothing has been written yet. */
export function isStarting(cluster: Cluster, { nodes }: ClusterStatus): boolean {
  const isNew = cluster.target === 'remote' ? Date.now() - (cluster.compose?.startedAt ?? 0) < SLOW_START_MS : cluster.born_at === null;
  const hasFault = ({ state, cut_from: cut }: NodeRow): boolean => ['stopped', 'paused', 'failed'].includes(state) || Boolean(cut?.length);
  if (!isNew || nodes.some(hasFault)) return false;
  const isSlow = (row: NodeRow): boolean => ['unreachable', 'connecting'].includes(conditionOfRow(row));
  return nodes.some(isSlow) || nodes.every(({ head }) => head === '0.0' || head === '1.0');
}

async function askCandidates(cluster: Cluster, nodes: readonly NodeRow[]): Promise<Map<string, DryRun>> {
  const lookMs = nodes.some(mayStaySilent) ? SHORT_LOOK_MS : LOOK_MS;
  const client = new KvClient({ ...accessTo(cluster), timeoutMs: lookMs + GRACE_MS });
  const running = nodes.filter(({ state, reported_by }) => state === 'running' && reported_by === undefined);
  return new Map(await Promise.all(running.map(async ({ node, url }) => [node, await dryRunAt(client, url, lookMs)] as const)));
}

/** Returns true if a request of another node may get neither a response nor an error. A stopped node and a cut link cause an error. */
function mayStaySilent({ state }: NodeRow): boolean {
  return state === 'paused' || state === 'unreachable' || state === 'elsewhere';
}
