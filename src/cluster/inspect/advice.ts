/**
 * Finds the cause and the next steps if a cluster has no leader, or too few followers for a write. This file collects the facts about the
 * nodes (a `SeenCluster`), and model/diagnosis.ts decides from them. Without a leader, the facts include a dry run of a promotion at each
 * node.
 *
 * In the results, a finding is the sentence that names the cause, and a plan is a list of next steps that is enough to remove it.
 *
 * Fields of a node's status that this file reads:
 * - `head` has the form `epoch.number`. The number 0 means that the epoch has no write yet.
 * - `reported_by` is set if kvctl cannot reach the node, and knows of it only from another node.
 *
 * In a state file, `born_at` is null until the cluster has been ready once.
 */

import { pollFor } from '../../io/wait.ts';
import type { KvctlError } from '../../lib/errors.ts';
import { majorityOf } from '../../lib/majority.ts';
import { decodePlans, type Plans, type Recovery } from '../../lib/next-step.ts';
import { formatPlans } from '../../lib/next-step-text.ts';
import type { Ms } from '../../lib/units.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { parseVersion } from '../../store/core/version.ts';
import { adviceWhenFull, FULL } from '../../traits/full.ts';
import { traitsOf } from '../../traits/traits.ts';
import type { SeenNode } from '../model/diagnosis.ts';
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
import { omitUndefined } from '../model/omit-undefined.ts';
import { lacksGateway } from '../state/observe.ts';
import { accessTo, areProcessesKnown, type Cluster, commandsFor, recordedLeaderOf, storeOf } from './cluster-ref.ts';
import { dryRunAt, type PromotionDryRun } from './node-reports.ts';
import { type ClusterStatus, clusterStatus, conditionOfRow, type NodeRow } from './status.ts';

/** The timeout of a dry run of a promotion, in ms. Nodes that have not responded to the candidate by then count as missing. */
const DRY_RUN_MS = 3_000;
/** The timeout of a dry run if a node is expected to stay silent, because the dry run then takes all of its time. */
const SHORT_DRY_RUN_MS = 700;
/** Time that the client waits longer than the node, in ms, so that the node's own answer arrives. */
const GRACE_MS = 1_000;
/** Longer than the pause between two attempts to connect a follower. */
const RETRY_MS = 2_000;
const POLL_MS = 100;
/** For this long after `docker compose up`, a silent container counts as slow and not as hung. */
const SLOW_START_MS = 5 * 60_000;

/** Returns why no write can succeed now, and what helps; null if writes can. `requestedQuorum` is the option `--quorum` of a write. */
export async function diagnoseNodes(cluster: Cluster, requestedQuorum?: number): Promise<DiagnosisText | null> {
  return diagnoseStatus(cluster, await clusterStatus(cluster), requestedQuorum);
}

/** Like `diagnoseNodes`, with a status that the caller has just fetched. */
export async function diagnoseStatus(cluster: Cluster, status: ClusterStatus, requestedQuorum?: number): Promise<DiagnosisText | null> {
  if (isStopped(status)) return diagnoseStopped(cluster);
  return diagnoseFromFacts(cluster, status, () => inspectCluster(cluster, status), { requestedQuorum });
}

export function isStopped({ nodes }: ClusterStatus): boolean {
  return nodes.every(({ state }) => state === 'stopped');
}

function diagnoseStopped(cluster: Cluster): DiagnosisText {
  return withoutAnyLeader(cluster, 'all nodes are down', [[{ kind: 'up' }]]);
}

function withoutAnyLeader(cluster: Cluster, cause: string, next: Plans): DiagnosisText {
  return { kind: 'no leader', finding: `every write fails: ${cause}`, cause, next, advice: formatPlans(next, commandsFor(cluster)) };
}

/** What a command has done to the writes. At most one field is set. */
export interface EffectOfChange {
  readonly trouble?: DiagnosisText;
  /** The time within which automatic failover replaces the leader, so that writes succeed again. */
  readonly failoverWithinMs?: Ms;
}

/**
 * Like `diagnoseNodes`, directly after a command such as `kill` has changed the cluster. It reports no trouble if followers only have to
 * connect, or nodes to elect a leader. A dry run of a promotion would wait for a paused node. So if a node may stay silent, the first
 * diagnosis skips the dry runs, and they follow only if that diagnosis cannot name a next step.
 * @param undo the step that reverses the command, if that has caused a fault
 */
export async function diagnoseChange(cluster: Cluster, undo?: Recovery): Promise<EffectOfChange> {
  const fetchStatus = (): Promise<ClusterStatus> => clusterStatus(cluster, { isBrief: true });
  const status = await pollFor(fetchStatus, (current) => !isOpening(cluster, current), { withinMs: RETRY_MS, everyMs: POLL_MS });
  if (cluster.target === 'remote' && isStopped(status)) return { trouble: diagnoseStopped(cluster) };
  const collectFacts = async (options: InspectOptions): Promise<SeenCluster> => {
    const facts = await inspectCluster(cluster, status, options);
    // `hasSuccessor` says that automatic failover can replace the leader. It is computed here, because the reasons that the nodes report
    // for a missing failover are older than the change.
    return { ...facts, hasSuccessor: status.failover !== null && canElect(facts) };
  };
  const hasSilentNode = status.nodes.some(mayStaySilent);
  let trouble = await diagnoseFromFacts(cluster, status, () => collectFacts({ skipsDryRuns: hasSilentNode }), { undo });
  // The step `ask` would tell the user to make a dry run.
  const needsDryRuns = trouble?.next[0]?.some(({ kind }) => kind === 'ask') ?? false;
  if (needsDryRuns) trouble = await diagnoseFromFacts(cluster, status, () => collectFacts({ skipsDryRuns: false }), { undo });
  if (trouble === null) return {};

  // Two steps ask for no repair: `wait` if the nodes are about to elect a leader, and `status` if there is nothing to do but look again,
  // as while followers connect.
  const firstStep = trouble.next[0]?.[0]?.kind;
  // A node draws its election timeout at random, from one to two times the configured timeout.
  if (firstStep === 'wait' && status.failover !== null) return { failoverWithinMs: 2 * status.failover.timeout_ms };
  const needsNoRepair = firstStep === 'wait' || firstStep === 'status';
  return needsNoRepair ? {} : { trouble };
}

/** Returns true if a node tries to lead, and reaches the majority that it needs. */
function isOpening(cluster: Cluster, status: ClusterStatus): boolean {
  const isCandidate = status.nodes.some(({ node, phase }) => node === status.leader && phase !== 'open');
  return isCandidate && conditionsOf(cluster, status).filter(isAvailable).length >= majorityOf(status.nodes.length);
}

/** Appends the reason why automatic failover does not end the outage. Adds nothing while nodes are starting or electing a leader. */
function withFailoverObstacle(text: DiagnosisText, facts: SeenCluster): DiagnosisText {
  const obstacle = hasRemedy(text) ? whyNoFailover(facts) : null;
  if (obstacle === null) return text;
  return { ...text, finding: `${text.finding}, and ${obstacle}`, cause: `${text.cause}, and ${obstacle}`, explainsFailover: true };
}

interface DiagnosisQuery {
  readonly requestedQuorum?: number | undefined;
  readonly undo?: Recovery | undefined;
}

async function diagnoseFromFacts(
  cluster: Cluster,
  status: ClusterStatus,
  collectFacts: () => Promise<SeenCluster>,
  { requestedQuorum, undo }: DiagnosisQuery,
): Promise<DiagnosisText | null> {
  const { nodes } = status;
  // A node that was started on another machine can be diagnosed only there.
  if (nodes.some(({ state }) => state === 'elsewhere')) return null;
  if (cluster.target !== 'remote' && lacksGateway(cluster)) {
    const next: Plans = [[{ kind: 'restart', nodes: [] }]];
    return withoutAnyLeader(cluster, "the gateway, kvctl's own process in front of the database, has ended", next);
  }
  // If kvctl knows the leader only from a follower's report, it is unknown whether enough followers respond to that leader.
  if (nodes.some(({ node, reported_by }) => node === status.leader && reported_by !== undefined)) return null;
  const facts = await collectFacts();
  const confirmed = await confirmOverdue(cluster, { ...facts, quorum: requestedQuorum ?? facts.quorum });
  let trouble = undo === undefined ? diagnose(confirmed) : diagnoseAfterFault(confirmed, undo);
  trouble ??= diagnoseConnecting(confirmed);
  // A write with its own `--quorum` gets other words, because the writes of other clients may succeed.
  const format = requestedQuorum === undefined ? formatDiagnosis : formatForOwnQuorum;
  if (trouble !== null) return withFailoverObstacle(format(confirmed, trouble, commandsFor(cluster)), facts);
  return diagnoseDatabase(cluster, status, facts);
}

/** Returns a trouble that no node causes: the database's quorum was weakened outside kvctl, or the database is full. Otherwise null. */
function diagnoseDatabase(cluster: Cluster, status: ClusterStatus, facts: SeenCluster): DiagnosisText | null {
  if (status.is_unreplicated && status.effective_quorum !== undefined) {
    const cause = `the quorum in force is ${status.effective_quorum}, and not ${facts.quorum}`;
    const advice = driftWarnings(status, commandsFor(cluster).option).join('\n');
    return { kind: 'database', finding: `${unreplicatedFinding(facts.store)}: ${cause}`, cause, next: [], advice };
  }
  if (!status.is_full) return null;
  return {
    kind: 'database',
    finding: `every put fails: ${FULL}`,
    cause: FULL,
    next: [],
    advice: adviceWhenFull(commandsFor(cluster).option),
  };
}

/**
 * A follower is overdue if it has been connecting for so long that it counts as unreachable. It also seems so between the end of a long
 * partition and the leader's next attempt to connect it. So this function fetches the status again before the follower is blamed.
 */
async function confirmOverdue(cluster: Cluster, facts: SeenCluster): Promise<SeenCluster> {
  if (!facts.nodes.some(isOverdue) || diagnose(facts) === null) return facts;
  const lookAgain = async (): Promise<SeenCluster> => {
    const later = await clusterStatus(cluster);
    return { ...facts, nodes: facts.nodes.map((node, index) => ({ ...node, connectingMs: later.nodes[index]?.connecting_ms })) };
  };
  return pollFor(lookAgain, ({ nodes }) => !nodes.some(isOverdue), { withinMs: RETRY_MS, everyMs: POLL_MS });
}

/** Returns what helps if no node leads. */
export async function plansForLeader(cluster: Cluster): Promise<Plans> {
  const facts = await inspectCluster(cluster, await clusterStatus(cluster));
  return diagnose({ ...facts, leader: null })?.plans ?? [];
}

/**
 * Returns what to type instead of accepting the changed data of these stopped nodes; null if nothing else keeps every acknowledged
 * write.
 */
export async function adviceOnDamage(cluster: Cluster, changed: readonly string[]): Promise<string | null> {
  const facts = await inspectCluster(cluster, await clusterStatus(cluster), { changed });
  const purge = { kind: 'purge', nodes: changed, isForced: false } as const;
  // While a node leads, the damaged nodes can be purged, and then get the leader's data. Without a leader, the diagnosis decides.
  const plans = facts.leader === null ? (diagnose(facts)?.plans ?? []) : [[purge]];
  const acceptsDamage = plans.flat().some(({ kind }) => kind === 'accept');
  return acceptsDamage ? null : formatPlans(plans, commandsFor(cluster));
}

/**
 * Returns null if the node's data are not known to be damaged.
 * @param isChanged true if its data are known to be changed on disk, although it may not have tried to start
 */
async function readDamage({ damage, data_dir }: NodeRow, epoch: number, isChanged: boolean): Promise<SeenDamage | null> {
  if (damage === undefined && !isChanged) return null;
  const { HardStateFile } = await import('../../store/node/store/hard-state.ts');
  const hardState = data_dir === null ? null : await new HardStateFile(data_dir).load().catch(() => null);
  // If the node has promised a newer epoch than the running nodes report, they may lack its writes.
  const isAhead = (hardState?.promisedEpoch ?? 0) > epoch;
  return { isAcceptable: isChanged || damage?.is_acceptable === true, isAhead };
}

/** Returns a node's error with the next steps that fit the present state of the cluster. */
export async function refineNextSteps(error: KvctlError, cluster: Cluster, next: Plans = error.next): Promise<KvctlError> {
  if (next.length === 0) return error;
  // Force cannot replace the votes of a majority in etcd.
  const isElected = traitsOf(storeOf(cluster)).successor === 'elected';
  const status = await clusterStatus(cluster);
  if (isStarting(cluster, status)) return error.shownAt(commandsFor(cluster), [[{ kind: 'status' }]], true);
  const leaderState = status.nodes.find(({ node }) => node === status.last_leader)?.state;
  const mayLeaderReturn = areProcessesKnown(cluster) && (leaderState === 'unreachable' || leaderState === 'paused');
  // The old leader may be only paused or out of reach, and a forced promotion could lose its writes.
  const possible = isElected || mayLeaderReturn ? withoutForcedPromotion(next) : next;
  return error.shownAt(commandsFor(cluster), refinePlans(possible, conditionsOf(cluster, status)), true);
}

/** Returns false if the present faults keep every node from being elected without force. An unreachable node may still vote. */
export async function mayElectLeader(cluster: Cluster): Promise<boolean> {
  const facts = await inspectCluster(cluster, await clusterStatus(cluster, { isBrief: true }), { skipsDryRuns: true });
  return facts.nodes.some(({ condition }) => condition === 'unreachable') || canElect({ ...facts, leader: null });
}

/** Returns the steps that make all nodes available. */
export function recoveryOf(cluster: Cluster, status: ClusterStatus): Recovery[] {
  return bringBack(conditionsOf(cluster, status).filter((node) => !isAvailable(node)));
}

/** Returns the condition of each node. The partitions come from the nodes, and from the state file for nodes that do not respond. */
export function conditionsOf(cluster: Cluster, status: ClusterStatus): Availability[] {
  const { leader, nodes } = status;
  const conditions = nodes.map((row) => ({ id: row.node, condition: conditionOfRow(row), isBlank: row.is_blank ?? false }));
  const partitioned = withPartitions(conditions, leader, cutDirections(cluster, status));
  return partitioned.map((node, index) => ({ ...node, needsCopy: nodes[index]?.needs_copy ?? false }));
}

/** Returns the directions in which messages are dropped, like `n1 n2`. */
function cutDirections(cluster: Cluster, { nodes }: ClusterStatus): Set<string> {
  // `cut_from` is null for a node that has not reported its cuts. Only the links of such a node are taken from the state file.
  const isSilent = (id: string): boolean => nodes.some((row) => row.node === id && row.cut_from === null);
  const recorded = cluster.target === 'remote' ? [] : (cluster.cut ?? []);
  const cuts = new Set(recorded.filter((direction) => direction.split(' ').some(isSilent)));
  for (const row of nodes) {
    for (const other of row.cut_from ?? []) cuts.add(`${row.node} ${other}`);
    if (!row.is_disconnected || row.state === 'stopped') continue;
    // A container that is off its network reaches no other node.
    for (const other of nodes) {
      if (other.node !== row.node) cuts.add(`${row.node} ${other.node}`);
    }
  }
  return cuts;
}

interface InspectOptions {
  /** Stopped nodes whose rows are known to be changed. */
  readonly changed?: readonly string[];
  readonly skipsDryRuns?: boolean;
}

async function inspectCluster(
  cluster: Cluster,
  status: ClusterStatus,
  { changed = [], skipsDryRuns }: InspectOptions = {},
): Promise<SeenCluster> {
  const { leader, last_leader, epoch, write_quorum: quorum, k_min: kMin, failover, nodes } = status;
  const damages = await Promise.all(nodes.map((row) => readDamage(row, epoch ?? 0, changed.includes(row.node))));
  const leading = nodes.find(({ node, state, phase }) => node === leader && state !== 'failed' && phase === 'open') ?? null;
  const conditions = conditionsOf(cluster, status);
  const isLeaderCutOff = conditions.some(({ id, condition }) => id === leader && condition === 'cut off');
  const candidates = skipsDryRuns || (leading !== null && !isLeaderCutOff) ? [] : nodes.filter((row) => row !== leading);
  const dryRuns = await askCandidates(cluster, candidates);
  const responders = cluster.target === 'remote' ? [...dryRuns.values()].flatMap((dryRun) => dryRun.responders) : [];
  const seenNodes = conditions.map((availability, index) => {
    const row = nodes[index] as NodeRow;
    // kvctl may fail to reach a remote node that the other nodes reach.
    const isReachedByOthers = row.state === 'unreachable' && responders.includes(row.node);
    return omitUndefined<SeenNode>({
      ...availability,
      condition: isReachedByOthers ? 'running' : availability.condition,
      candidacy: dryRuns.get(row.node)?.candidacy ?? null,
      isBlank: row.is_blank ?? false,
      isOutdated: row.is_outdated ?? false,
      isEmpty: row.is_empty ?? false,
      hasDiverged: row.has_diverged ?? false,
      isNotedLeader: row.node === recordedLeaderOf(cluster),
      logPosition: row.log_position,
      connectingMs: row.connecting_ms,
      repair: row.stuck ? decodePlans(row.stuck.next) : undefined,
      damage: damages[index] ?? undefined,
    });
  });
  return omitUndefined<SeenCluster>({
    nodes: seenNodes,
    leader: leading?.node ?? null,
    lastLeader: last_leader ?? recordedLeaderOf(cluster),
    quorum: quorum ?? (cluster.target === 'remote' ? 0 : cluster.spec.quorum),
    kMin: kMin ?? undefined,
    store: storeOf(cluster),
    isUnreplicated: status.is_unreplicated ?? false,
    isFirstStart: isFirstStart(cluster, status),
    isStarting: isStarting(cluster, status),
    failoverMs: failover?.timeout_ms ?? 0,
    hasSuccessor: failover !== null && failover.waiting_for === null,
  });
}

/** Without a state file, a first start is assumed while no node that responds has joined an epoch. */
function isFirstStart(cluster: Cluster, { nodes }: ClusterStatus): boolean {
  if (cluster.target !== 'remote') return cluster.born_at === null;
  return nodes.every(({ head, is_blank: isBlank }) => head === null || (isBlank === true && parseVersion(head)?.epoch === 0));
}

/** Returns true if all processes of a new cluster run, no fault is known, and a node is slow or nothing has been written yet. */
export function isStarting(cluster: Cluster, { nodes }: ClusterStatus): boolean {
  const isNew = isNewCluster(cluster);
  const hasFault = ({ state, cut_from: cut }: NodeRow): boolean => ['stopped', 'paused', 'failed'].includes(state) || Boolean(cut?.length);
  if (!isNew || nodes.some(hasFault)) return false;
  const isSlow = (row: NodeRow): boolean => ['unreachable', 'connecting'].includes(conditionOfRow(row));
  // The head is 0.0 before the first epoch, and 1.0 in the first epoch before its first write.
  const hasNoWrite = ({ head }: NodeRow): boolean => head === '0.0' || head === '1.0';
  return nodes.some(isSlow) || nodes.every(hasNoWrite);
}

function isNewCluster(cluster: Cluster): boolean {
  if (cluster.target !== 'remote') return cluster.born_at === null;
  return cluster.compose?.containers.every(({ startedAt }) => Date.now() - startedAt < SLOW_START_MS) ?? false;
}

async function askCandidates(cluster: Cluster, nodes: readonly NodeRow[]): Promise<Map<string, PromotionDryRun>> {
  const dryRunMs = nodes.some(mayStaySilent) ? SHORT_DRY_RUN_MS : DRY_RUN_MS;
  const client = new KvClient({ ...accessTo(cluster), timeoutMs: dryRunMs + GRACE_MS });
  const running = nodes.filter(({ state, reported_by }) => state === 'running' && reported_by === undefined);
  const dryRuns = running.map(async ({ node, url }) => [node, await dryRunAt(client, url, dryRunMs)] as const);
  return new Map(await Promise.all(dryRuns));
}

/** Returns true if a request of another node may get neither a response nor an error. A stopped node and a cut link cause an error. */
function mayStaySilent({ state }: NodeRow): boolean {
  return state === 'paused' || state === 'unreachable' || state === 'elsewhere';
}
