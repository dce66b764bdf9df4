/**
 * Makes another node the primary. The candidate first catches up from the node with the longest log, so that no acknowledged
 * write is lost. A log has no holes, so the longest one contains all others.
 */
import { type PollOptions, retryUntilSuccess, until } from '../../io/wait.ts';
import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import type { Ms } from '../../lib/units.ts';
import type { PromoteRequest, PromoteResponse } from '../../store/api/api.ts';
import { keepsAllWrites, losslessQuorum } from '../../store/core/durability.ts';
import { type EngineStatus, EPOCH_SIZE, hasApplied, within } from '../engine.ts';
import { type Gateway, NODE_STATUS_TIMEOUT_MS, POLL_TIMEOUT_MS } from './gateway.ts';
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
  const { engine } = gateway;
  const { quorum = gateway.quorum.inForce } = request;
  gateway.checkQuorum(quorum);
  const all = [...gateway.config.members.keys()];
  const namesOf = (nodes: readonly number[]) => nodes.map((other) => gateway.idOf(other));
  const statuses = await pollStatusesFrom(gateway, node, statusTimeoutMs(timeoutMs, isDryRun));

  // The candidate cannot recover an acknowledged write from these two kinds of nodes.
  const unreachable = all.filter((other) => statuses[other] === null);
  const possiblyIncomplete = all.filter((other) => statuses[other]?.mayHaveLostWrites === true);
  // The smallest write quorum at which every acknowledged write is also on one of the remaining nodes.
  const minSafeQuorum = losslessQuorum(unreachable.length + possiblyIncomplete.length, !unreachable.includes(engine.primary));
  // Only writes beyond the longest reachable log are at risk. `kMin` is the smallest quorum that any of them may have used.
  const longestLog = Math.max(...statuses.map((status) => status?.received ?? -1));
  const kMin = gateway.quorum.kMinAfter(longestLog);
  const isLossless = gather === 'all' && keepsAllWrites(minSafeQuorum, kMin);
  if (!isLossless && !force) {
    const earlierQuorum = kMin < gateway.quorum.inForce ? kMin : null;
    throw notLosslessError(gather, { unreachable: namesOf(unreachable), possiblyIncomplete: namesOf(possiblyIncomplete), earlierQuorum });
  }

  const isChange = !isDryRun && node !== engine.primary;
  const { recovered, needingReseed } = isChange ? await takeOver(gateway, node, statuses, request) : { recovered: 0, needingReseed: [] };
  // The nodes that do not replicate from the new primary afterwards.
  const notFollowing = [...unreachable, ...needingReseed];
  if (!isDryRun) {
    await gateway.setQuorum(quorum);
    const others = all.filter((other) => !notFollowing.includes(other));
    const timedOut = await waitUntilFollowing(gateway, others);
    notFollowing.push(...timedOut);
  }
  return {
    node: gateway.idOf(node),
    dry_run: isDryRun,
    epoch: gateway.epoch,
    responders: namesOf(all.filter((other) => !notFollowing.includes(other))),
    missing: namesOf(notFollowing),
    lossless_for_quorum: minSafeQuorum,
    k_min: Math.min(kMin, quorum),
    forced: !isLossless,
    recovered,
    write_quorum: quorum,
  };
}

/** By node; null for one that does not respond, or that `node` does not reach. */
type Statuses = readonly (EngineStatus | null)[];

/** A dry run has nothing else to wait for, so it may use all its time. */
function statusTimeoutMs(timeoutMs: Ms, isDryRun: boolean): Ms {
  const availableMs = isDryRun ? timeoutMs : timeoutMs * STATUS_SHARE;
  return Math.max(POLL_TIMEOUT_MS, Math.min(availableMs, NODE_STATUS_TIMEOUT_MS));
}

/** Another node that does not respond within `timeoutMs` counts as missing. Throws if `node` itself does not respond. */
function pollStatusesFrom(gateway: Gateway, node: number, timeoutMs: Ms): Promise<Statuses> {
  const poll = (other: number) => {
    if (other === node) return gateway.engineStatus(node, NODE_STATUS_TIMEOUT_MS);
    return gateway.network.isCut(node, other) ? null : gateway.engineStatus(other, timeoutMs).catch(() => null);
  };
  return Promise.all(gateway.config.members.map((_, other) => poll(other)));
}

/** Why a promotion could lose acknowledged writes. */
interface LossRisk {
  readonly unreachable: readonly string[];
  /** Nodes that respond, but may have lost writes that they had acknowledged. */
  readonly possiblyIncomplete: readonly string[];
  /** An earlier, lower quorum, if the reachable nodes may lack writes that were acknowledged under it. */
  readonly earlierQuorum: number | null;
}

function notLosslessError(gather: PromoteRequest['gather'], { unreachable, possiblyIncomplete, earlierQuorum }: LossRisk): KvctlError {
  const restarted =
    possiblyIncomplete.length === 0 ? '' : `, because ${possiblyIncomplete.join(', ')} may have lost data and not caught up`;
  const earlier = earlierQuorum === null ? '' : ` (the quorum was ${earlierQuorum} before it was raised)`;
  const why =
    gather === 'none'
      ? 'other nodes may have more writes'
      : `${unreachable.join(', ')} may have writes that no other node has${restarted}${earlier}`;
  const message = `expected to lose no acknowledged write, but ${why}: start what is missing, or go on with --force`;
  return new KvctlError('not_lossless', message, { missing: unreachable });
}

/** Makes `node` the primary. Returns how many writes it received for that, and the nodes that may need a new copy of the data. */
async function takeOver(
  gateway: Gateway,
  node: number,
  statuses: Statuses,
  { gather, timeout_ms: timeoutMs = PROMOTE_MS }: PromoteRequest,
): Promise<{ readonly recovered: number; readonly needingReseed: readonly number[] }> {
  const { primary: oldPrimary, rollsBack } = gateway.engine;
  const mostAdvanced = statuses[oldPrimary] === null ? nodeWithLongestLog(statuses) : oldPrimary;
  const source = gather === 'none' ? node : mostAdvanced;
  const otherReplicas = [...statuses.keys()].filter((other) => statuses[other] !== null && other !== oldPrimary && other !== node);
  const mayGetAhead = source === oldPrimary && !rollsBack ? otherReplicas : [];
  const status = await within(timeoutMs + LEAD_MS, replacePrimary(gateway, { node, source, mayGetAhead }, performance.now() + timeoutMs));
  if (status === null) {
    const expected = `expected ${gateway.idOf(node)} to lead within ${timeoutMs} ms`;
    const got = 'it has not answered since it was told to: the promotion goes on when it does';
    throw new KvctlError('not_open', `${expected}, but ${got}`);
  }
  const { head, received } = status;
  const { head: headBefore } = statuses[node] as EngineStatus;
  // A replica that has more than the new primary, or a primary that was replaced, may need a new copy of the data.
  const needsReseed = (each: EngineStatus | null, other: number) =>
    each !== null && (other === oldPrimary || (gather === 'none' && each.received > received));
  return {
    recovered: (head % EPOCH_SIZE) - (headBefore % EPOCH_SIZE),
    needingReseed: rollsBack ? [] : statuses.flatMap((each, other) => (needsReseed(each, other) ? [other] : [])),
  };
}

interface Succession {
  /** The candidate. */
  readonly node: number;
  /** The node from which it catches up. */
  readonly source: number;
  /** Replicas that still receive the log of the old primary meanwhile, and that cannot roll back what the candidate lacks. */
  readonly mayGetAhead: readonly number[];
}

/** What a new primary has of the earlier epochs. */
type InheritedLog = Pick<EngineStatus, 'head' | 'received'>;

/** Blocks writes, lets the node catch up from the source, and promotes it. */
async function replacePrimary(gateway: Gateway, { node, source, mayGetAhead }: Succession, deadline: Ms): Promise<InheritedLog> {
  const { engine, network } = gateway;
  const { termFile } = gateway.config;
  if (gateway.isPromoting)
    throw new KvctlError('not_open', `expected one promotion at a time: ask again when ${suggest('status')} shows a leader`);
  const wasOpen = gateway.isOpen;
  gateway.isPromoting = true;
  gateway.isOpen = false;
  try {
    if (source !== node) await until(() => gateway.pendingWrites === 0, pollUntil(Math.min(deadline, performance.now() + DRAIN_MS)));
    gateway.epoch += 1;
    if (source !== node) await catchUp(gateway, node, source, deadline);
    const status = await statusWithRetry(gateway, node, deadline);
    await engine.retire();
    if (mayGetAhead.length > 0) await receiveEndOfLog(gateway, node, mayGetAhead);
    // Persist the decision before acting on it, so that a gateway that crashes here completes the promotion at its next start.
    persistTerm(termFile, { primary: node, epoch: gateway.epoch });
    await engine.lead(node, gateway.epoch);
    // The promotion may have applied more writes. It has taken place, so a failed query must not undo it.
    const promoted = engine.appliesLogOnPromotion ? await gateway.engineStatus(node, NODE_STATUS_TIMEOUT_MS).catch(() => status) : status;
    gateway.isOpen = true;
    return { head: promoted.head, received: status.received };
  } catch (error) {
    persistTerm(termFile, { primary: engine.primary, epoch: gateway.epoch });
    engine.follow(engine.primary);
    gateway.isOpen = wasOpen;
    throw error;
  } finally {
    network.reconnect();
    gateway.isPromoting = false;
  }
}

/** Returns once a node has received all that the source has. Throws `not_open` at the deadline. */
async function catchUp(gateway: Gateway, node: number, source: number, deadline: Ms): Promise<void> {
  if (source !== gateway.engine.primary) {
    gateway.engine.follow(source);
    gateway.network.reconnect();
  }
  const goal = await statusWithRetry(gateway, source, deadline);
  // After a crash of the primary, the received log can end within a record, and that end is never applied.
  const toApply = gateway.engine.appliesLogOnPromotion ? goal.position : goal.received;
  const isCaughtUp = async (): Promise<boolean> => {
    const status = await gateway.engineStatus(node).catch(() => null);
    if (status === null || status.received < goal.received || status.position < toApply) return false;
    // In Redis, `position` counts only kvctl's writes. If the offsets are comparable, also wait for the writes of other clients.
    return status.offset?.log !== goal.offset?.log || hasApplied(status, goal);
  };
  if (await until(isCaughtUp, pollUntil(deadline))) return;
  const id = gateway.idOf(node);
  const other = gateway.idOf(source);
  throw new KvctlError('not_open', `expected ${id} to receive in time what only ${other} has: ask again, or promote ${other}`);
}

/**
 * Lets the node receive what other replicas got from the old primary until it stopped: writes of other clients, or the server's own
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

  const source = nodeWithLongestLog(statuses);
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
  const isCaughtUp = async () => {
    const statuses = await Promise.all(pending.map((node) => gateway.engineStatus(node).catch(() => null)));
    // If the engine rolls back, a streaming replica always converges. Otherwise a diverged replica may stream briefly, fail and
    // reconnect forever, so it has to reach the primary's position.
    const isFollowing = ({ isStreaming, position }: EngineStatus) => (engine.rollsBack ? isStreaming : position >= goal);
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

function nodeWithLongestLog(statuses: Statuses): number {
  const ranked = statuses.flatMap((status, node) => (status === null ? [] : [{ ...status, node }]));
  ranked.sort((a, b) => b.received - a.received || (b.offset?.bytes ?? 0) - (a.offset?.bytes ?? 0));
  return ranked[0]?.node ?? 0;
}

function pollUntil(deadline: Ms): PollOptions {
  return { withinMs: deadline - performance.now(), everyMs: POLL_MS };
}
