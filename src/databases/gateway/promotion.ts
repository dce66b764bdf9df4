/**
 * Makes another node the primary. The old primary is fenced first. Then the candidate catches up from the node with the longest log,
 * and opens with its quorum in force. A log has no holes, so the longest one contains all others.
 *
 * Invariant: no write is acknowledged after the positions were read by which the source of the candidate is chosen.
 */
import { type PollOptions, retryUntilSuccess, until } from '../../io/wait.ts';
import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import type { Ms } from '../../lib/units.ts';
import type { PromoteRequest, PromoteResponse } from '../../store/api/api.ts';
import { keepsAllWrites, losslessQuorum } from '../../store/core/durability.ts';
import { type EngineStatus, EPOCH_SIZE, tryWithin, UNKNOWN_POSITION, within } from '../engine.ts';
import { type Gateway, NODE_STATUS_TIMEOUT_MS, POLL_TIMEOUT_MS } from './gateway.ts';
import { renewed } from './log-status.ts';
import { persistTerm } from './term.ts';

/** How long a promotion may take by default. */
const PROMOTE_MS = 30_000;
/** How long a promotion waits at most for writes that are under way. */
const DRAIN_MS = 1_000;
/** How long after its deadline a promotion waits for `engine.lead`. After that it reports an error, and the call continues. */
const LEAD_MS = 2_000;
/** How long a promotion waits at most for the other nodes to follow. Redis reconnects to its primary once a second. */
const FOLLOW_MS = 3_000;
/** The share of a promotion's timeout that it may spend on waiting for the status of a silent node. */
const STATUS_SHARE = 1 / 8;
const POLL_MS = 5;

/**
 * With `gather: 'none'` the node leads with its own data. Throws `not_lossless`, before anything has changed, if acknowledged
 * writes could be lost and `force` is not set.
 */
export async function promoteReplica(gateway: Gateway, node: number, request: PromoteRequest): Promise<PromoteResponse> {
  const { dry_run: isDryRun = false, force = false, gather = 'all', timeout_ms: timeoutMs = PROMOTE_MS } = request;
  const { engine, gate } = gateway;
  const { quorum = gateway.quorum.inForce } = request;
  gateway.checkQuorum(quorum);
  requireNoPromotion(gateway);
  const all = [...gateway.config.members.keys()];
  const order = { node, quorum, force, gather, statusMs: statusTimeoutMs(timeoutMs, isDryRun), timeoutMs };
  const before = await assess(gateway, order, all);
  // A primary that has lost writes cannot get them back. It leads again only if the operator gives them up.
  const isReopening = node === engine.primary && !gate.isOpen && engine.control !== null;
  if (isReopening && gather !== 'none') throw gateway.notOpenError();

  const isChange = !isDryRun && (node !== engine.primary || isReopening);
  const outcome = isChange ? await takeOver(gateway, order, before) : { ...before, recovered: 0, needingReseed: [] };
  // The nodes that do not replicate from the new primary afterwards.
  const notFollowing = [...outcome.unreachable, ...outcome.needingReseed];
  if (!isDryRun) {
    if (!isChange) await gateway.setQuorum(quorum);
    const others = all.filter((other) => !notFollowing.includes(other));
    notFollowing.push(...(await waitUntilFollowing(gateway, others)));
  }
  const namesOf = (nodes: readonly number[]): string[] => nodes.map((other) => gateway.idOf(other));
  const counted = all.filter((other) => outcome.statuses[other]?.mayHaveLostWrites === false);
  return {
    node: gateway.idOf(node),
    dry_run: isDryRun,
    epoch: gateway.epoch,
    responders: namesOf(all.filter((other) => !notFollowing.includes(other))),
    missing: namesOf(notFollowing),
    lossless_for_quorum: outcome.minSafeQuorum,
    k_min: Math.min(outcome.kMin, quorum),
    forced: !outcome.isLossless,
    recovered: outcome.recovered,
    write_quorum: quorum,
    ...(engine.control !== null && { log: { source: gateway.idOf(outcome.source), compared: namesOf(counted) } }),
  };
}

/** A request with its defaults. */
interface Order {
  /** The candidate. */
  readonly node: number;
  readonly quorum: number;
  readonly force: boolean;
  readonly gather: 'all' | 'none';
  /** How long a node may take to report its status. */
  readonly statusMs: Ms;
  readonly timeoutMs: Ms;
}

/** What a promotion would keep, by the statuses of one moment. */
interface Assessment {
  readonly statuses: Statuses;
  readonly unreachable: readonly number[];
  /** The node from which the candidate catches up. */
  readonly source: number;
  /** The smallest write quorum at which every acknowledged write is on a node that counts. */
  readonly minSafeQuorum: number;
  /** The smallest quorum that a write beyond the source's log may have used. */
  readonly kMin: number;
  readonly isLossless: boolean;
}

function requireNoPromotion({ gate }: Gateway): void {
  if (gate.promotion === null) return;
  throw new KvctlError('not_open', `expected one promotion at a time: ask again when ${suggest('status')} shows a leader`);
}

/** Polls these nodes. Throws `not_lossless` if acknowledged writes could be lost, unless that is forced. */
async function assess(gateway: Gateway, order: Order, asked: readonly number[]): Promise<Assessment> {
  const { engine, gate } = gateway;
  const statuses = (await pollStatusesFrom(gateway, order, asked)).map((status) => status && asEvidence(status));
  const all = [...statuses.keys()];
  // The candidate cannot recover an acknowledged write from these two kinds of nodes.
  const unreachable = all.filter((other) => statuses[other] === null);
  const possiblyIncomplete = all.filter((other) => statuses[other]?.mayHaveLostWrites === true);
  const hasPrimary = ![...unreachable, ...possiblyIncomplete].includes(engine.primary);
  // If a primary has gone on after it lost writes, no node has all of them.
  const { diverged } = gate;
  const source = await chooseSource(gateway, order, statuses, { hasPrimary, diverged });
  const minSafeQuorum = losslessQuorum(unreachable.length + possiblyIncomplete.length, hasPrimary);
  const kMin = gateway.quorum.kMinAfter(statuses[source]?.received ?? UNKNOWN_POSITION);
  const isLossless = order.gather === 'all' && diverged.length === 0 && keepsAllWrites(minSafeQuorum, kMin);
  if (isLossless || order.force) return { statuses, unreachable, source, minSafeQuorum, kMin, isLossless };
  const namesOf = (nodes: readonly number[]): string[] => nodes.map((other) => gateway.idOf(other));
  throw notLosslessError(order.gather, {
    unreachable: namesOf(unreachable),
    possiblyIncomplete: namesOf(possiblyIncomplete),
    failed: namesOf(all.filter((other) => statuses[other]?.hasReplayFailed)),
    diverged: namesOf(diverged),
    earlierQuorum: kMin < gateway.quorum.inForce ? kMin : null,
  });
}

/** Returns a status with only what the node can pass on. It counts only if that is known to be all that it has acknowledged. */
function asEvidence(status: EngineStatus): EngineStatus {
  if (status.hasReplayFailed) return { ...status, received: status.position, mayHaveLostWrites: true };
  return status.received === UNKNOWN_POSITION ? { ...status, mayHaveLostWrites: true } : status;
}

/** Returns the primary if it counts, else the replica with the longest log. */
async function chooseSource(
  { engine }: Gateway,
  { node, gather, force, statusMs }: Order,
  statuses: Statuses,
  { hasPrimary, diverged }: { readonly hasPrimary: boolean; readonly diverged: readonly number[] },
): Promise<number> {
  if (gather === 'none' || diverged.includes(node)) return node;
  if (hasPrimary) return engine.primary;
  const replicas = statuses.map((status, other) => (other === engine.primary || diverged.includes(other) ? null : status));
  let source = nodeWithLongestLog(replicas, node);
  if (!force || engine.control === null) return source;
  // A node without a position may still have the most, and a forced promotion should keep that.
  for (const [other, status] of replicas.entries()) {
    if (status?.received !== UNKNOWN_POSITION || other === source) continue;
    const standing = (await tryWithin(statusMs, engine.control.compareLog(other, source))) ?? 'unknown';
    const lead = status.head - (replicas[source]?.head ?? 0);
    if (standing === 'ahead' || (standing === 'unknown' && (lead > 0 || (lead === 0 && other === node)))) source = other;
  }
  return source;
}

/** By node; null for one that does not respond, or that `node` does not reach. */
type Statuses = readonly (EngineStatus | null)[];

/** A dry run has nothing else to wait for, so it may use all its time. */
function statusTimeoutMs(timeoutMs: Ms, isDryRun: boolean): Ms {
  const availableMs = isDryRun ? timeoutMs : timeoutMs * STATUS_SHARE;
  return Math.max(POLL_TIMEOUT_MS, Math.min(availableMs, NODE_STATUS_TIMEOUT_MS));
}

/** Another node that does not respond in time counts as missing. Throws if the candidate itself does not respond. */
function pollStatusesFrom(gateway: Gateway, { node, statusMs }: Order, asked: readonly number[]): Promise<Statuses> {
  const poll = (other: number): Promise<EngineStatus | null> | null => {
    if (other === node) return gateway.engineStatus(node, NODE_STATUS_TIMEOUT_MS);
    return !asked.includes(other) || gateway.network.isCut(node, other) ? null : gateway.engineStatus(other, statusMs).catch(() => null);
  };
  return Promise.all(gateway.config.members.map((_, other) => poll(other)));
}

/** Why a promotion could lose acknowledged writes. */
interface LossRisk {
  readonly unreachable: readonly string[];
  /** Nodes that respond, but may have lost writes that they had acknowledged. */
  readonly possiblyIncomplete: readonly string[];
  /** Those of them whose replay has failed. */
  readonly failed: readonly string[];
  /** Replicas with writes that the primary had lost when it opened. */
  readonly diverged: readonly string[];
  /** An earlier, lower quorum, if the reachable nodes may lack writes that were acknowledged under it. */
  readonly earlierQuorum: number | null;
}

function notLosslessError(gather: PromoteRequest['gather'], risk: LossRisk): KvctlError {
  const why = gather === 'none' ? 'other nodes may have more writes' : describeRisk(risk);
  const advice = risk.diverged.length > 0 ? `${suggest('status')} shows how to choose` : 'start what is missing';
  const message = `expected to lose no acknowledged write, but ${why}: ${advice}, or go on with --force`;
  return new KvctlError('not_lossless', message, { missing: risk.unreachable });
}

function describeRisk({ unreachable, possiblyIncomplete, failed, diverged, earlierQuorum }: LossRisk): string {
  if (diverged.length > 0) return `the logs of the primary and ${diverged.join(', ')} have diverged`;
  const restarted =
    failed.length > 0
      ? `${failed.join(', ')} cannot apply the received log`
      : `${possiblyIncomplete.join(', ')} may have lost data and not caught up`;
  const earlier = earlierQuorum === null ? '' : ` (the quorum was ${earlierQuorum} before it was raised)`;
  if (unreachable.length === 0) return `${restarted}${earlier}`;
  const because = possiblyIncomplete.length === 0 ? '' : `, because ${restarted}`;
  return `${unreachable.join(', ')} may have writes that no other node has${because}${earlier}`;
}

interface Outcome extends Assessment {
  /** How many of kvctl's writes the candidate received. */
  readonly recovered: number;
  /** The nodes that may need a new copy of the data. */
  readonly needingReseed: readonly number[];
}

async function takeOver(gateway: Gateway, order: Order, before: Assessment): Promise<Outcome> {
  const { node, gather, timeoutMs } = order;
  const { primary: oldPrimary, rollsBack } = gateway.engine;
  const inherited = await within(timeoutMs + LEAD_MS, replacePrimary(gateway, order, before));
  if (inherited === null) {
    const expected = `expected ${gateway.idOf(node)} to lead within ${timeoutMs} ms`;
    const got = 'it has not answered since it was told to: the promotion goes on when it does';
    throw new KvctlError('not_open', `${expected}, but ${got}`);
  }
  const { head, received, assessment } = inherited;
  const { head: headBefore } = before.statuses[node] as EngineStatus;
  // A replica that has more than the new primary, or a primary that was replaced, may need a new copy of the data.
  const needsReseed = (each: EngineStatus | null, other: number): boolean =>
    each !== null && other !== node && (other === oldPrimary || (gather === 'none' && each.received > received));
  return {
    ...assessment,
    recovered: Math.max(0, (head % EPOCH_SIZE) - (headBefore % EPOCH_SIZE)),
    needingReseed: rollsBack ? [] : assessment.statuses.flatMap((each, other) => (needsReseed(each, other) ? [other] : [])),
  };
}

/** What a new primary has of the earlier epochs, and by which statuses it was chosen. */
interface InheritedLog extends Pick<EngineStatus, 'head' | 'received'> {
  readonly assessment: Assessment;
}

/** Stops the writes, lets the node catch up, and promotes it. After an error, the old primary opens again if it still runs. */
async function replacePrimary(gateway: Gateway, order: Order, before: Assessment): Promise<InheritedLog> {
  const { engine, network, gate } = gateway;
  const { node, quorum } = order;
  const { termFile } = gateway.config;
  const deadline = performance.now() + order.timeoutMs;
  const oldPrimary = engine.primary;
  requireNoPromotion(gateway);
  gate.promotion = 'attached';
  try {
    const assessment = await stopWrites(gateway, order, before, deadline);
    const { source, statuses } = assessment;
    if (source !== node) await catchUp(gateway, node, assessment, deadline);
    if (!statuses[node]?.hasReplayFailed) await awaitReplay(gateway, node, deadline);
    const status = await statusWithRetry(gateway, node, deadline);
    if (node !== oldPrimary) await engine.control?.retire?.();
    const others = [...statuses.keys()].filter((other) => statuses[other] !== null && other !== oldPrimary && other !== node);
    const mayGetAhead = others.filter((other) => gate.whyExcluded(other) === null);
    if (source === oldPrimary && source !== node && !engine.rollsBack && mayGetAhead.length > 0)
      await receiveEndOfLog(gateway, node, mayGetAhead);
    gate.promotion = 'detached';
    const incarnation = (await engine.control?.incarnationOf(node)) ?? '';
    gateway.epoch += 1;
    // Persist the decision before acting on it, so that a gateway that crashes here completes the promotion at its next start.
    persistTerm(termFile, { primary: node, epoch: gateway.epoch });
    await gateway.lead(node, quorum);
    gate.recordPromotion(incarnation);
    // The promotion may have applied more writes. It has taken place, so a failed query must not undo it.
    const promoted = engine.appliesLogOnPromotion ? await gateway.engineStatus(node, NODE_STATUS_TIMEOUT_MS).catch(() => status) : status;
    return { head: promoted.head, received: status.received, assessment };
  } catch (error) {
    persistTerm(termFile, { primary: engine.primary, epoch: gateway.epoch });
    engine.follow(engine.primary);
    if (engine.control !== null) gate.recordFence();
    gate.promotion = null;
    await tryWithin(LEAD_MS, gate.check());
    throw error;
  } finally {
    network.reconnect();
    gate.promotion = null;
  }
}

/**
 * Returns when the old primary can acknowledge no more writes, with an assessment that still holds then. A primary that cannot be
 * fenced loses its replicas, so that its writes no longer get a quorum.
 */
async function stopWrites(gateway: Gateway, order: Order, before: Assessment, deadline: Ms): Promise<Assessment> {
  const { engine, network, gate } = gateway;
  const { primary, control } = engine;
  const isPlanned = before.source === primary && order.node !== primary;
  if (isPlanned) await until(() => gateway.pendingWrites === 0, pollUntil(Math.min(deadline, performance.now() + DRAIN_MS)));
  if (control === null) return before;
  if (isPlanned) {
    await gateway.awaitResponse(primary, deadline - performance.now(), control.fence());
    return before;
  }
  gate.promotion = 'detached';
  network.reconnect();
  // A frozen primary is fenced when it resumes.
  await tryWithin(POLL_TIMEOUT_MS, control.fence());
  if (order.gather === 'none') return before;
  const responders = [...before.statuses.keys()].filter((other) => before.statuses[other] !== null);
  return assess(gateway, order, responders);
}

/** Returns once a node has applied all that the source has. Throws `not_open` at the deadline. */
async function catchUp(gateway: Gateway, node: number, { source, statuses }: Assessment, deadline: Ms): Promise<void> {
  const { engine, gate } = gateway;
  engine.follow(source);
  if (source !== engine.primary) gateway.network.reconnect();
  let goal = await statusWithRetry(gateway, source, deadline);
  // A replay that fails after the assessment must not lower the goal.
  if (statuses[source]?.hasReplayFailed) goal = { ...goal, received: goal.position };
  gate.promotion = 'attached';
  const isCaughtUp = async (): Promise<boolean> => {
    goal = await renewed(gateway, source, goal).catch(() => goal);
    const status = await gateway.engineStatus(node).catch(() => null);
    // After a crash of the primary, the received log can end within a record, and that end is never applied.
    const toApply = engine.appliesLogOnPromotion ? goal.position : goal.received;
    return status !== null && status.log === goal.log && status.received >= goal.received && status.position >= toApply;
  };
  if (await until(isCaughtUp, pollUntil(deadline))) return;
  const id = gateway.idOf(node);
  const other = gateway.idOf(source);
  const advice = source === engine.primary ? 'ask again' : `ask again, or promote ${other}`;
  const why = (await whyNotReplaying(gateway, node)) ?? (source === engine.primary ? null : await whyNotReplaying(gateway, source));
  if (why !== null) throw new KvctlError('not_open', `${id} was not promoted, because ${why}`);
  throw new KvctlError('not_open', `expected ${id} to receive in time what only ${other} has: ${advice}`);
}

/** Returns once the candidate has applied what it has received, because `lead` cannot be undone. Throws `not_open` at the deadline. */
async function awaitReplay(gateway: Gateway, node: number, deadline: Ms): Promise<void> {
  const { control, appliesLogOnPromotion } = gateway.engine;
  if (control?.whyReplayIsBlocked === undefined) return;
  const isReplayed = async (): Promise<boolean> => {
    const { position, received } = await statusWithRetry(gateway, node, deadline);
    // The received log can end within a record.
    return position >= received || (appliesLogOnPromotion === true && (await gateway.whyReplayIsBlocked(node)) === null);
  };
  if (await until(isReplayed, pollUntil(deadline))) return;
  const why = (await whyNotReplaying(gateway, node)) ?? 'it has not applied its log in time: ask again';
  throw new KvctlError('not_open', `${gateway.idOf(node)} was not promoted, because ${why}`);
}

async function whyNotReplaying(gateway: Gateway, node: number): Promise<string | null> {
  return (await gateway.whyReplayIsBlocked(node)) ?? gateway.whyReplicaIsStuck(node, Number.POSITIVE_INFINITY);
}

/**
 * Lets the node receive what other replicas got from the old primary until it stopped, which are the server's own
 * records. A replica that is ahead of the new primary could never follow it. If this takes too long, the promotion goes on without it.
 */
async function receiveEndOfLog(gateway: Gateway, node: number, others: readonly number[]): Promise<void> {
  const limit = performance.now() + FOLLOW_MS;
  const statusOf = (replica: number): Promise<EngineStatus | null> => gateway.engineStatus(replica).catch(() => null);
  let statuses: Statuses = [];
  const haveStoppedReceiving = async (): Promise<boolean> => {
    statuses = await Promise.all(gateway.config.members.map((_, each) => (others.includes(each) ? statusOf(each) : null)));
    return statuses.every((status) => status?.isStreaming !== true);
  };
  gateway.network.reconnect();
  await until(haveStoppedReceiving, pollUntil(limit));

  const source = nodeWithLongestLog(statuses, node);
  const goal = statuses[source]?.received ?? 0;
  const hasReceived = async (): Promise<boolean> => ((await statusOf(node))?.received ?? 0) >= goal;
  if (goal === 0 || (await hasReceived())) return;
  gateway.engine.follow(source);
  gateway.network.reconnect();
  await until(hasReceived, pollUntil(limit + gateway.network.delayOf(node)));
}

/** Waits until the nodes follow the primary, and returns those that do not in time. Polling also reconfigures them. */
async function waitUntilFollowing(gateway: Gateway, nodes: readonly number[]): Promise<readonly number[]> {
  const { engine, network } = gateway;
  const deadline = performance.now() + FOLLOW_MS + Math.max(0, ...nodes.map((node) => network.delayOf(node)));
  const { position: goal } = await statusWithRetry(gateway, engine.primary, deadline);
  let pending = nodes;
  const isCaughtUp = async (): Promise<boolean> => {
    // A replica that has restarted counts again once it has reached a position of the primary.
    await gateway.engineStatus(engine.primary).catch(() => null);
    const statuses = await Promise.all(pending.map((node) => gateway.engineStatus(node).catch(() => null)));
    // If the engine rolls back, a streaming replica always converges. Otherwise a diverged replica may stream briefly, fail and
    // reconnect forever, so it has to reach the primary's position.
    const isFollowing = ({ isStreaming, position, mayHaveLostWrites }: EngineStatus): boolean =>
      !mayHaveLostWrites && (engine.rollsBack ? isStreaming : position >= goal);
    pending = pending.filter((_, index) => !(statuses[index] && isFollowing(statuses[index])));
    return pending.length === 0;
  };
  await until(isCaughtUp, pollUntil(deadline));
  return pending;
}

/** Retries until the deadline, because a server that was just reconfigured may be slow. Then throws the last error. */
function statusWithRetry(gateway: Gateway, node: number, deadline: Ms): Promise<EngineStatus> {
  return retryUntilSuccess(() => gateway.engineStatus(node), pollUntil(deadline));
}

/** @param preferred wins among equals */
function nodeWithLongestLog(statuses: Statuses, preferred: number): number {
  const receivedBy = (node: number): number => statuses[node]?.received ?? Number.NEGATIVE_INFINITY;
  return [...statuses.keys()].reduce((best, node) => (receivedBy(node) > receivedBy(best) ? node : best), preferred);
}

function pollUntil(deadline: Ms): PollOptions {
  return { withinMs: deadline - performance.now(), everyMs: POLL_MS };
}
