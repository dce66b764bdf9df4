/** The sentence above the picture: what is happening, and why. It is made from the state alone, like the explanations of the reports. */

import {
  bringBack,
  type Diagnosis,
  describeCutOffLeader,
  describeDiagnosis,
  diagnose,
  isAvailable,
  stateName,
  unreplicatedFinding,
} from '../../../cluster/model/diagnosis.ts';
import { meanOf } from '../../../lib/distribution.ts';
import { majorityOf } from '../../../lib/majority.ts';
import type { NextStep, Promotion, Recovery } from '../../../lib/next-step.ts';
import { capitalised, count, list } from '../../../lib/text.ts';
import { type Ms, percent } from '../../../lib/units.ts';
import { quorumLimit, traitsOf } from '../../../traits/traits.ts';
import type { ShownCluster, ShownNode, ShownWrite } from '../model/dashboard-protocol.ts';
import { epochOf } from '../model/kept-history.ts';
import type { NodeRead, StoredValue } from '../simulation/timed-cluster.ts';
import { changesIn, currentLoss, type Loss, lossesIn, ROUNDED_MS } from './changes.ts';
import { type Cost, predictedMs } from './costs.ts';
import { type Column, holdersAt } from './matrix.ts';
import { ms } from './milliseconds.ts';
import { type Feed, feedAt, followersOf, type PageConnection, type Source } from './state.ts';
import { canWrite, NOTABLE_SHARE, outlookAt } from './write-outlook.ts';

export interface PageHeadline {
  readonly finding: string;
  readonly reason: string;
  /** True if writes fail or are lost, or if a read is stale. */
  readonly isAlarm: boolean;
  /** The loss that the headline counts; null for other headlines. */
  readonly loss: Loss | null;
  /** After a loss of writes, how the run could be replayed without it; null for other headlines. */
  readonly wayOut: WayOut | null;
}

export interface WayOut {
  /** A moment at which everything was still there. */
  readonly beforeMs: Ms;
  /** The lowest quorum with which these writes would not have been acknowledged too early; null if there are too few followers. */
  readonly quorum: number | null;
}

export interface PageFacts {
  readonly feed: Feed;
  readonly cluster: ShownCluster | null;
  readonly costs: readonly Cost[];
  readonly nowMs: Ms;
  readonly source: Source;
}
type FactsOfCluster = PageFacts & { readonly cluster: ShownCluster };

const NEWS_MS: Ms = 12_000;
/** What is done to a cluster is seen this much later, at most. */
const OBSERVATION_LAG_MS: Ms = 250;
/** A timer can end a write slightly before its timeout. */
const EARLY_TIMER_MS: Ms = 5;
/** A slow follower is named if waiting for it multiplies the latency by this factor, and adds a noticeable time. */
const SLOW_FACTOR = 2;
const NOTICEABLE_MS: Ms = 50;

export function headlineOf(facts: PageFacts): PageHeadline {
  const { feed, cluster, costs } = facts;
  if (feed.clusters.length === 0) return calm('Looking for the cluster …', '');
  if (cluster === null) {
    return calm('The cluster is not running.', 'Start it with `kvctl up` and the same --name. This page will reconnect to it.');
  }
  const known = { ...facts, cluster };
  const { reportedLeader: id } = cluster;
  if (id !== undefined)
    return calm(`${id} leads, but kvctl cannot reach it.`, `Start the dashboard again with its address: \`--node-url ${id}=URL\`.`);
  if (cluster.leader === null) return noLeader(known);
  // The first headline that applies is shown.
  return (
    lostWrites(known) ??
    newLeader(known) ??
    unreplicatedWrites(cluster) ??
    quorumUnavailable(cluster) ??
    leaderCut(cluster) ??
    failingWrites(known) ??
    expectedTimeouts(cluster) ??
    followersUnavailable(cluster) ??
    lowerQuorum(known) ??
    lossyNetwork(known) ??
    slowFollower(cluster, costs) ??
    normalOperation(known)
  );
}

/** The headline of a page that reads no stream; null for one that does. */
export function disconnectedHeadline(connection: PageConnection, feed: Feed): PageHeadline | null {
  if (connection === 'refused') {
    return calm('This tab is not authorized.', 'Open the full address that `kvctl dashboard` printed, including the part after #.');
  }
  if (connection !== 'ended') return null;
  const time = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium' }).format(feed.atMs);
  const cluster = feed.clusters.at(-1)?.cluster ?? null;
  return calm(
    `kvctl dashboard has ended. This is its last state, at ${time}.`,
    `${nextStepAfterEnd(cluster)}, and this tab will reconnect.`,
  );
}

function nextStepAfterEnd(cluster: ShownCluster | null): string {
  const again = 'Run `kvctl dashboard` again';
  if (cluster === null) return again;
  if (cluster.isOwn) return `Its temporary cluster was removed. ${again}`;
  if (cluster.nodes.some(({ condition }) => condition !== 'stopped')) return `The cluster is still running. ${again}`;
  return 'All nodes are down. Start the cluster, then run `kvctl dashboard` again';
}

export function readHeadline(reading: NodeRead | null): PageHeadline | null {
  if (reading === null) return null;
  const { node, key, value, leader, acknowledged, isStale } = reading;
  const ofLeader = leader === null ? 'there is no leader' : `the leader has ${valueText(key, leader)}`;
  const finding = `${node} returns ${valueText(key, reading)}, and ${ofLeader}.`;
  const told = `A client was told “stored” for ${key} = ${acknowledged}`;
  if (isStale) return alarm(`Stale read: ${finding}`, `${told}, but ${node} does not have this write.`);
  const hasNewer = value !== acknowledged || (leader !== null && leader.value !== acknowledged);
  const acknowledgement = hasNewer ? `${told}, and for no newer value yet` : told;
  const held = value === acknowledged ? 'this write' : 'a newer write';
  return calm(finding, `${acknowledgement}. ${node} has ${held}, so the read is not stale.`);
}

export function valueText(key: string, { value }: StoredValue): string {
  return value === null ? `no key ${key}` : `${key} = ${value}`;
}

function noLeader(facts: FactsOfCluster): PageHeadline {
  const { cluster } = facts;
  const { nodes, lastLeader } = cluster;
  const last = nodes.find(({ id }) => id === lastLeader);
  const finding = 'No leader: every write fails.';
  if (last === undefined) return alarm(finding, 'The nodes have just started and are looking for each other.');
  const diagnosis = diagnose(cluster);
  const hasNoData = diagnosis?.plans.flat().some(({ kind }) => kind === 'renew') ?? false;
  if (hasNoData && !nodes.every(isAvailable)) return alarm(finding, renewalText(nodes));
  // A leader that has lost its data does not lead again by itself.
  const needsSuccessor =
    last.isBlank === true && diagnosis?.plans.flat().some(({ kind }) => kind === 'promote' || kind === 'ask' || kind === 'wait');
  if (isAvailable(last) && !needsSuccessor) return alarm(finding, returnedLeaderText(last.id, nodes));
  if (diagnosis?.followersAfterFailover !== undefined)
    return alarm(`${capitalised(describeDiagnosis(cluster, diagnosis))}.`, `${capitalised(recoveryText(diagnosis.plans.flat()))}.`);
  return alarm(finding, adviceWithoutLeader(facts, last, diagnosis ?? { available: 0, plans: [] }));
}

/** Says what happens next, or what the reader can do, while the last leader is not available or has no data. */
function adviceWithoutLeader(facts: FactsOfCluster, last: ShownNode, { available, plans }: Pick<Diagnosis, 'available' | 'plans'>): string {
  const { nodes, failoverMs, hasForcedQuorum } = facts.cluster;
  // A promotion may be safe only after the earlier steps of its plan, but a button promotes at once.
  const isSafeNow = nodes.some(({ candidacy }) => candidacy?.kind === 'safe');
  const mayReturn = last.condition === 'paused' || last.condition === 'unreachable';
  const offeredPlans = mayReturn && !isSafeNow ? plans.slice(0, 1) : plans;
  const [firstPlan = []] = offeredPlans;
  const steps = offeredPlans.flat();
  const hasStep = (kind: NextStep['kind']): boolean => steps.some((step) => step.kind === kind);

  if (hasStep('wait'))
    return `${last.id} ${isAvailable(last) ? 'has lost its data' : `is ${stateName(last.condition)}`}. ${failoverText(failoverMs)}`;
  const promotion = steps.find((step) => step.kind === 'promote');
  if (promotion !== undefined && firstPlan.length > 1 && firstPlan.includes(promotion)) return promotionPlanText(firstPlan, promotion);
  const endangered = endangeredWrites(facts);
  if (endangered.length > 0 && recoveryText(firstPlan) !== '' && (hasStep('promote') || hasStep('ask')))
    return endangeredWritesText(endangered, firstPlan, facts);

  const recovery = recoveryText(steps);
  const hasBlankNode = nodes.some((node) => isAvailable(node) && node.isBlank);
  const withAvailable = hasBlankNode
    ? `With data on ${available} of ${nodes.length} nodes`
    : `With ${available} of ${nodes.length} nodes available`;
  if (promotion !== undefined) {
    const alternative = recovery === '' ? '' : `, or ${recovery}`;
    const risk = isSafeNow && !hasForcedQuorum ? 'no acknowledged write is lost' : 'acknowledged writes may be lost';
    return `Promote another node${alternative}. ${withAvailable}, ${risk}.`;
  }
  if (available === 0) return `${capitalised(recovery)}: no node is available.`;
  if (available < majorityOf(nodes.length) && !hasStep('ask'))
    return `${capitalised(recovery)}: only ${available} of ${nodes.length} nodes ${available === 1 ? 'is' : 'are'} available, too few to promote another leader.`;
  if (nodes.some(({ candidacy }) => candidacy?.kind === 'unsafe'))
    return `${capitalised(recovery)}. ${withAvailable}, a promotion may lose acknowledged writes.`;
  const asking = 'The other nodes are asked whether one of them can lead.';
  return recovery === '' ? asking : `${capitalised(recovery)}. ${asking}`;
}

/** Nodes without data begin an empty cluster as soon as all of them run. */
function renewalText(nodes: readonly ShownNode[]): string {
  const recovery = recoveryText(bringBack(nodes.filter((node) => !isAvailable(node))));
  return `No node has data any more. ${capitalised(recovery)} to begin with an empty cluster.`;
}

function failoverText(failoverMs: Ms): string {
  if (failoverMs === 0) return 'The other nodes elect a new leader.';
  return `Automatic failover begins after ${failoverMs / 1000} to ${(2 * failoverMs) / 1000} s.`;
}

/** Returns the acknowledged writes that only unavailable nodes have. */
function endangeredWrites({ cluster, feed, nowMs }: FactsOfCluster): Column[] {
  const { nodes } = cluster;
  // With fewer known copies than its quorum, a write is also on nodes whose acks the page has not seen.
  const isEndangered = ({ has, copies, write }: Column): boolean =>
    has.includes(true) && copies >= write.need && !nodes.some((node, index) => has[index] && isAvailable(node));
  return columnsAt(feed, cluster, nowMs).filter((write) => write.fate === 'acknowledged' && isEndangered(write));
}

function endangeredWritesText(endangered: readonly Column[], plan: readonly NextStep[], { cluster, source }: FactsOfCluster): string {
  const isOne = endangered.length === 1;
  const several = source === 'simulated' ? `${endangered.length} acknowledged writes` : `acknowledged writes (about ${endangered.length})`;
  return (
    `Only ${holdersOf(endangered, cluster)} ${hasOrHave(endangered, cluster)} the last ${isOne ? 'acknowledged write' : several}. ` +
    `${capitalised(recoveryText(plan))}, or promote another node without ${isOne ? 'it' : 'them'}.`
  );
}

function promotionPlanText(steps: readonly NextStep[], promotion: Promotion): string {
  const index = steps.indexOf(promotion);
  const promote = `promote ${list(promotion.nodes)}${promotion.isForced ? ' by force' : ''}`;
  const parts = [recoveryText(steps.slice(0, index)), promote, recoveryText(steps.slice(index))].filter((part) => part !== '');
  return `${capitalised(parts.join(', then '))}.${promotion.isForced ? ' Acknowledged writes may be lost.' : ''}`;
}

/** Says why the last leader, which is back or was just elected, does not lead yet. */
function returnedLeaderText(leader: string, nodes: readonly ShownNode[]): string {
  const needed = majorityOf(nodes.length);
  const missing = needed - nodes.filter((node) => isAvailable(node) && !node.isBlank).length;
  const unavailable = nodes.filter((node) => !isAvailable(node));
  if (missing <= 0 || unavailable.length === 0) return `${leader} is contacting the other nodes before it leads.`;
  // Nodes without data count for no majority.
  if (missing > unavailable.length) return `${leader} is back, but too few nodes have data: ${recoveryText(bringBack(unavailable))}.`;
  const kinds = bringBack(unavailable).map((step) => `${step.kind} ${list(step.nodes).replace(' and ', ' or ')}`);
  const options = missing === unavailable.length ? recoveryText(bringBack(unavailable)) : kinds.join(', or ');
  const many = missing === 1 || missing === unavailable.length ? '' : `. ${missing} of them must return`;
  return `${leader} is back, but needs ${needed} of ${nodes.length} nodes: ${options}${many}.`;
}

function unreplicatedWrites({ isUnreplicated, store }: ShownCluster): PageHeadline | null {
  return isUnreplicated ? alarm(`${capitalised(unreplicatedFinding(store))}.`, '`kvctl status` names the cause and the remedy.') : null;
}

/** Returns the beginning of the last state in which writes may have begun to succeed. The fault of a follower does not help any write. */
function lastImprovementMs({ clusters }: Feed): Ms {
  const settingsOf = ({ epoch, leader, quorum, nodes }: ShownCluster): string =>
    JSON.stringify([epoch, leader, quorum, nodes.map(({ delay, loss }) => [delay, loss])]);
  const mayHelp = (before: ShownCluster, after: ShownCluster): boolean =>
    settingsOf(before) !== settingsOf(after) ||
    after.nodes.some(({ condition }, index) => condition === 'running' && before.nodes[index]?.condition !== 'running');
  const line = clusters.findLast(({ cluster }, index) => {
    const before = clusters[index - 1]?.cluster;
    return !before || !cluster || mayHelp(before, cluster);
  });
  return line?.atMs ?? 0;
}

/**
 * Counts the recent writes that began since the cluster may last have improved. A client can ask for a higher quorum or a shorter timeout
 * than the cluster has. If such a write fails, that says nothing about the cluster, so it is not counted.
 */
function failingWrites({ feed, cluster, nowMs }: FactsOfCluster): PageHeadline | null {
  const sinceMs = lastImprovementMs(feed);
  const recent = feed.writes.filter(({ atMs, need, ended, endedMs }) => {
    if (endedMs === null) return false;
    const askedForMore = need > cluster.quorum || endedMs < cluster.quorumTimeoutMs - EARLY_TIMER_MS;
    const agoMs = nowMs - atMs - endedMs;
    return atMs > sinceMs && agoMs >= 0 && agoMs <= NEWS_MS && !(ended === 'quorum_not_met' && askedForMore);
  });
  const failed = recent.filter(({ ended }) => ended === 'quorum_not_met');
  if (failed.length === 0) return null;
  const finding = `${failed.length === recent.length ? 'Every write fails' : 'Some writes fail'}: too few followers respond in time.`;
  const loss = messageLossText(cluster);
  const remedy = loss === null ? 'Lower the delay or the quorum.' : `${loss}. Lower the loss or the quorum.`;
  return alarm(finding, `A write times out after ${ms(cluster.quorumTimeoutMs)} ms. ${remedy}`);
}

/** Explains a ✓ above fewer squares than the quorum of the cluster asks for. */
function lowerQuorum({ feed, cluster }: FactsOfCluster): PageHeadline | null {
  const last = feed.writes.at(-1);
  if (last === undefined || last.need >= cluster.quorum) return null;
  if (last.atMs <= lastImprovementMs(feed) || feed.atMs - last.atMs > NEWS_MS) return null;
  return calm(
    `The last write waits for ${awaitedText({ ...cluster, quorum: last.need })}.`,
    `A client can choose a lower quorum, as the warm-up of a benchmark does. The quorum of the cluster is ${cluster.quorum}.`,
  );
}

/** The prediction from the delays does not cover messages that are sent again. */
function lossyNetwork({ cluster, costs }: FactsOfCluster): PageHeadline | null {
  const loss = messageLossText(cluster);
  if (loss === null || cluster.quorum === 0) return null;
  const { measuredMs = null, isUsed = false } = costs[cluster.quorum] ?? {};
  const finding = `A write waits for ${awaitedText(cluster)}${measuredMs === null ? '' : `: ${latencyText(measuredMs, isUsed)}`}.`;
  return calm(finding, `${loss} and sent again, so writes take longer than their delays.`);
}

/** Returns null if no link loses messages. */
function messageLossText(cluster: ShownCluster): string | null {
  const followers = followersOf(cluster);
  const highest = Math.max(0, ...followers.map(({ loss }) => loss));
  const ids = followers.filter(({ loss }) => loss === highest).map(({ id }) => id);
  const receivers = ids.length === followers.length ? '' : ` to ${list(ids)}`;
  return highest === 0 ? null : `${percent(highest, { digits: 3 })} of the messages${receivers} are dropped`;
}

function latencyText(latencyMs: Ms, isMeasured: boolean): string {
  return isMeasured ? `${ms(latencyMs)} ms on average` : `about ${ms(latencyMs)} ms expected`;
}

function awaitedText(cluster: ShownCluster): string {
  return cluster.quorum === 0 ? 'no follower' : `${cluster.quorum} of ${count(followersOf(cluster).length, 'follower')}`;
}

function quorumUnavailable(cluster: ShownCluster): PageHeadline | null {
  const { kind } = outlookAt(cluster);
  if (kind === 'too slow') return alarm('Every write fails: too few followers respond in time.', timeoutAdvice(cluster));
  const diagnosis = kind === 'succeeds' ? null : diagnose(cluster);
  if (diagnosis === null) return null;
  const { failoverMs } = cluster;
  const options = diagnosis.plans.map(planText).filter((option) => option !== '');
  if (diagnosis.cutOffLeader === undefined)
    return alarm(`${capitalised(describeDiagnosis(cluster, diagnosis))}.`, `${capitalised(options.join(', or '))}.`);
  if (diagnosis.mayFailOver) options.push(`wait ${failoverMs / 1000} to ${(2 * failoverMs) / 1000} s for another leader`);
  return alarm(`Every write fails: ${describeCutOffLeader(diagnosis.cutOffLeader)}.`, `${capitalised(options.join(', or '))}.`);
}

/** For the time before a write has failed, and for a cluster without writes. */
function expectedTimeouts(cluster: ShownCluster): PageHeadline | null {
  const outlook = outlookAt(cluster);
  if (outlook.kind !== 'succeeds' || outlook.timeoutShare < NOTABLE_SHARE) return null;
  return calm('Writes can time out, because the delays can exceed the quorum timeout.', timeoutAdvice(cluster));
}

function timeoutAdvice(cluster: ShownCluster): string {
  const helpsAlone = (node: ShownNode): boolean =>
    canWrite({ ...cluster, nodes: cluster.nodes.map((other) => (other === node ? asRunning(node) : other)) });
  const fastFollower = canWrite(cluster) ? undefined : followersByAvailability(cluster).unavailable.find(helpsAlone);
  const remedy = fastFollower === undefined ? 'Lower' : `${capitalised(recoveryText(bringBack([fastFollower])))}, or lower`;
  return `A write times out after ${ms(cluster.quorumTimeoutMs)} ms. ${remedy} the delay or the quorum.`;
}

/** Returns a plan for a cluster that has a leader; an empty text if the page has no button for it. */
function planText(steps: readonly NextStep[]): string {
  const [first] = steps;
  if (first?.kind === 'quorum') return `lower the quorum to ${first.quorum}`;
  return first?.kind === 'promote' ? 'promote another node' : recoveryText(steps);
}

/** Returns what brings nodes back, like `restart n1 and n2`; an empty text if none is needed. */
function recoveryText(steps: readonly NextStep[]): string {
  const recoveries = steps.filter((step): step is Recovery => ['restart', 'resume', 'heal'].includes(step.kind));
  const byKind = [...Map.groupBy(recoveries, ({ kind }) => kind)];
  return list(byKind.map(([kind, same]) => `${kind} ${list([...new Set(same.flatMap(({ nodes }) => nodes))])}`));
}

function isLeaderCut({ nodes, leader }: ShownCluster): boolean {
  return nodes.some(({ id, condition }) => id === leader && condition === 'cut off');
}

function leaderCut(cluster: ShownCluster): PageHeadline | null {
  if (!isLeaderCut(cluster)) return null;
  return calm(
    `${cluster.leader} is cut off, and acknowledges writes that only it has.`,
    'With quorum 0 a write waits for no follower. If another node is promoted now, these writes are lost.',
  );
}

/** Returns all known writes, with the nodes that had them at `nowMs`. */
function columnsAt(feed: Feed, cluster: ShownCluster, nowMs: Ms): readonly Column[] {
  return feed.writes.filter(({ atMs }) => atMs <= nowMs).map(holdersAt(cluster, nowMs));
}

function holdersOf(columns: readonly Column[], { nodes }: ShownCluster): string {
  return list(nodes.flatMap(({ id }, index) => (columns.some(({ has }) => has[index]) ? [id] : [])));
}

function hasOrHave(columns: readonly Column[], { nodes }: ShownCluster): string {
  return nodes.filter((_, index) => columns.some(({ has }) => has[index])).length === 1 ? 'has' : 'have';
}

/** The headline of a loss stays until the next change of the cluster, so it also says if writes fail meanwhile. */
function lostWrites({ feed, cluster, source }: FactsOfCluster): PageHeadline | null {
  const loss = currentLoss(feed);
  if (loss === null) return null;
  const { counted, count: lost, writes } = loss;
  const [number, verb, them] = [count(lost, 'write'), lost === 1 ? 'is' : 'are', lost === 1 ? 'it' : 'them'];
  const finding = `${source === 'simulated' ? number : `At least ${number}`} ${verb} lost, though the client was told “stored”.`;
  // The holders are determined right after the loss, because they roll the writes back later.
  const seenMs = Math.max(counted.atMs, ...writes.map(({ atMs, lostMs = 0 }) => atMs + lostMs + 1));
  const columns = writes.map(holdersAt(counted.cluster, seenMs));
  const holders = holdersOf(columns, counted.cluster);
  const quorums = [...new Set(writes.map(({ need }) => need))].sort((a, b) => a - b);
  const failing = unreplicatedWrites(cluster) ?? quorumUnavailable(cluster);
  const reason = [
    holders === '' ? `The new leader does not have ${them}.` : `Only ${holders} had ${them}.`,
    ...(writes.length === 0
      ? []
      : [`${lost === 1 ? 'It was' : 'They were'} acknowledged while the quorum was ${list(quorums.map(String))}.`]),
    ...(failing === null ? [] : [failing.finding, failing.reason]),
  ].join(' ');
  if (writes.length === 0) return { ...alarm(finding, reason), loss };
  const quorum = 1 + Math.max(...quorums, ...columns.map(({ copies }) => copies));
  const isPossible = quorum <= quorumLimit(cluster.store, cluster.nodes.length - 1).most;
  return { ...alarm(finding, reason), loss, wayOut: { beforeMs: beforeLoss(feed, writes), quorum: isPossible ? quorum : null } };
}

/** Returns the last moment at which the headline reported the last loss, and the quorum that it offered; null if it offered none. */
export function earlierWayOut(facts: PageFacts): { readonly atMs: Ms; readonly quorum: number } | null {
  const { clusters } = facts.feed;
  const counted = lossesIn(facts.feed).at(-1)?.counted;
  if (counted === undefined) return null;
  const since = clusters.slice(clusters.indexOf(counted));
  const ends = [changesIn(since)[0], since.find(({ cluster }) => cluster?.leader !== counted.cluster.leader)];
  const atMs = Math.min(facts.nowMs, ...ends.flatMap((end) => (end === undefined ? [] : end.atMs - 2 * ROUNDED_MS)));
  const quorum = lostWrites({ ...facts, feed: feedAt(facts.feed, atMs), cluster: counted.cluster })?.wayOut?.quorum ?? null;
  return quorum === null ? null : { atMs, quorum };
}

/**
 * Returns the moment before the quorum was lowered to that of the lost writes, if the page still has the writes of that moment: from there
 * on, a higher quorum protects every write. Otherwise the last moment at which all of them were still there.
 */
function beforeLoss({ atMs: nowMs, spanMs, clusters, writes }: Feed, lost: readonly ShownWrite[]): Ms {
  const firstMs = Math.min(...lost.map(({ atMs }) => atMs));
  const highestQuorum = Math.max(...lost.map(({ need }) => need));
  const lowered = clusters.findLast(({ atMs, cluster }, index) => {
    const before = clusters[index - 1]?.cluster;
    return (
      atMs <= firstMs + OBSERVATION_LAG_MS &&
      cluster !== null &&
      cluster.quorum <= highestQuorum &&
      before != null &&
      before.quorum > highestQuorum
    );
  });
  const epoch = Math.min(...lost.map(epochOf));
  const oldestMs = writes.find((write) => epochOf(write) === epoch)?.atMs ?? firstMs;
  return lowered === undefined || lowered.atMs < Math.min(oldestMs, nowMs - spanMs)
    ? Math.max(...lost.map(({ atMs, endedMs }) => atMs + (endedMs ?? 0)))
    : lowered.atMs - OBSERVATION_LAG_MS;
}

function newLeader({ feed, cluster, source }: FactsOfCluster): PageHeadline | null {
  const { atMs, clusters } = feed;
  const before = clusters.findLast((line) => line.cluster !== null && line.cluster.epoch !== cluster.epoch)?.cluster ?? null;
  const began = clusters.find((line) => line.cluster?.leader === cluster.leader && line.cluster?.epoch === cluster.epoch);
  if (before === null || before.lastLeader === null || began === undefined || began.cluster === null) return null;
  // In a simulation, the reader who sets another quorum has seen the news.
  const isSuperseded = source === 'simulated' && cluster.quorum !== began.cluster.quorum;
  if (atMs - began.atMs > NEWS_MS || isSuperseded || (cluster.lost ?? 0) > 0) return null;
  if (!canWrite(cluster) || isLeaderCut(cluster)) return null;
  if (before.lastLeader === cluster.leader)
    return calm(
      `${cluster.leader} leads again, and ${lossText(cluster, cluster.isForced, source)}.`,
      `It started a new epoch: ${cluster.epoch}.`,
    );
  const hadForcedQuorum = clusters.some((line) => line.cluster?.epoch === before.epoch && line.cluster.hasForcedQuorum);
  const loss = lossText(cluster, cluster.isForced || hadForcedQuorum, source);
  const old = cluster.nodes.find(({ id }) => id === before.lastLeader);
  const follows =
    old === undefined || isAvailable(old) ? 'follows it now' : `is ${stateName(old.condition)}. When it is available again, it follows`;
  return calm(
    `${cluster.leader} leads now, and ${loss}.`,
    `${before.lastLeader} ${follows}, and rolls back the writes that no other node had.`,
  );
}

/** The dashboard can look only for the writes that it has sent, or has seen in its sample. */
function lossText({ lost, store }: ShownCluster, isUnsafe: boolean, source: Source): string {
  // The status of a database does not show whether its promotion was forced, or chose a replica with a filter.
  const isKnownSafe = !isUnsafe && traitsOf(store).successor !== 'any';
  if (isKnownSafe) return 'no acknowledged write was lost';
  if (lost === null) return isUnsafe ? 'acknowledged writes may have been lost' : 'the dashboard cannot tell whether writes were lost';
  return source === 'simulated' ? 'no acknowledged write was lost' : 'has the acknowledged writes that the dashboard has seen';
}

function followersUnavailable(cluster: ShownCluster): PageHeadline | null {
  const { available, unavailable } = followersByAvailability(cluster);
  const [first] = unavailable;
  if (first === undefined) return null;
  const isOne = unavailable.length === 1;
  const condition = unavailable.every((node) => node.condition === first.condition) ? stateName(first.condition) : 'unavailable';
  const who = `${list(unavailable.map(({ id }) => id))} ${isOne ? 'is' : 'are'} ${condition}`;
  const { quorum } = cluster;
  if (quorum === 0)
    return calm(`${who}. Writes continue: with quorum 0 they wait for no follower.`, 'Only the leader is guaranteed to have them.');
  if (quorum === available.length) {
    const needed = quorum === 1 ? 'the only remaining follower' : `the remaining ${quorum} followers`;
    return calm(`${who}. Writes now need ${needed}.`, 'If one more fails, every write fails.');
  }
  const now = predictedMs(cluster);
  const withAllAvailable = predictedMs({ ...cluster, nodes: cluster.nodes.map(asRunning) });
  const isLonger = now !== null && withAllAvailable !== null && now - withAllAvailable > 1;
  return calm(
    `${who}. Writes continue: ${quorum} of the other ${available.length} ${quorum === 1 ? 'is' : 'are'} enough.`,
    isLonger
      ? `They should take ${ms(now)} instead of ${ms(withAllAvailable)} ms, because fewer followers are left.`
      : `When ${isOne ? 'it is' : 'they are'} available again, the leader sends ${isOne ? 'it' : 'them'} the missed writes.`,
  );
}

function slowFollower(cluster: ShownCluster, costs: readonly Cost[]): PageHeadline | null {
  const { available } = followersByAvailability(cluster);
  const cost = costs[cluster.quorum];
  const lowerCost = costs[cluster.quorum - 1];
  if (cluster.quorum < 2 || cluster.quorum !== available.length || !cost || !lowerCost) return null;
  const [predicted, without] = [cost.predictedMs, lowerCost.predictedMs];
  if (predicted === null || without === null) return null;
  if (predicted < SLOW_FACTOR * without || predicted - without < NOTICEABLE_MS) return null;
  const meanDelay = ({ delay }: ShownNode): Ms => (delay === null ? 0 : meanOf(delay));
  const isMeasured = ({ measuredMs, isUsed }: Cost): boolean => measuredMs !== null && isUsed;
  const slowest = available.reduce((a, b) => (meanDelay(b) > meanDelay(a) ? b : a));
  return calm(
    `Every write waits for ${slowest.id}, the slowest: ${latencyText(cost.measuredMs ?? predicted, isMeasured(cost))}.`,
    `With quorum ${lowerCost.quorum} no write would wait for it: ${isMeasured(lowerCost) ? '' : 'about '}${ms(lowerCost.measuredMs ?? without)} ms, with one copy fewer.`,
  );
}

function normalOperation({ feed, cluster, costs, source }: FactsOfCluster): PageHeadline {
  const { quorum } = cluster;
  const { measuredMs = null, isUsed = false, drawnMs = null, predictedMs: predicted = null } = costs[quorum] ?? {};
  const who = awaitedText(cluster);
  if (measuredMs === null || drawnMs === null) {
    const finding = `A write waits for ${who}${predicted === null ? '' : `: ${latencyText(predicted, false)}`}.`;
    // A write of an earlier leader has no end in its trace, but waits no longer.
    const isWaiting = feed.writes.some((write) => write.ended === null && epochOf(write) === cluster.epoch);
    const isWriting = cluster.writesPerSecond > 0 && feed.writes.length > 0;
    if (isWaiting || (isWriting && cluster.rate > 0)) return calm(finding, 'The first writes are in transit.');
    if (isWriting) return calm(finding, 'Too few writes have been measured for a mean.');
    return calm(finding, 'There are no writes now. Write once, or increase the writes per second.');
  }
  const finding = `A write waits for ${who}: ${latencyText(measuredMs, isUsed)}.`;
  if (quorum === 0) return calm(finding, 'Only the leader is guaranteed to have it. If the leader fails, acknowledged writes can be lost.');
  if (!isUsed) return calm(finding, 'No recent write was acknowledged at this quorum, so the time is computed from the acks.');
  if (source === 'simulated')
    return calm(
      finding,
      'It is acknowledged as soon as the leader ' +
        `and the ${quorum === 1 ? 'fastest follower' : `${quorum} fastest followers`} have stored it.`,
    );
  const { title } = traitsOf(cluster.store);
  if (drawnMs < 0.05) return calm(finding, `No delay is simulated. All of this time is the cost of ${title} and of this machine.`);
  return calm(finding, `The delays alone take ${ms(drawnMs)} ms of it; ${title} adds ${ms(Math.max(0, measuredMs - drawnMs))} ms.`);
}

function followersByAvailability(cluster: ShownCluster) {
  const followers = followersOf(cluster);
  return { followers, available: followers.filter(isAvailable), unavailable: followers.filter((node) => !isAvailable(node)) };
}

function asRunning(node: ShownNode): ShownNode {
  return { ...node, condition: 'running' };
}

function calm(finding: string, reason: string): PageHeadline {
  return { finding, reason, isAlarm: false, loss: null, wayOut: null };
}

function alarm(finding: string, reason: string): PageHeadline {
  return { finding, reason, isAlarm: true, loss: null, wayOut: null };
}
