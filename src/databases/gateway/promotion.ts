/**
 * Makes another node the primary. First it receives everything that any other node has more of the log, so that no acknowledged
 * write is lost. A log has no holes, so the node with most of it has everything.
 */
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { type PollOptions, retryUntilSuccess, until } from '../../io/wait.ts';
import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import type { Ms } from '../../lib/units.ts';
import type { PromoteRequest, PromoteResponse } from '../../store/api/api.ts';
import { keepsAllWrites, losslessQuorum } from '../../store/core/durability.ts';
import { type EngineStatus, EPOCH_SIZE, hasApplied, within } from '../engine.ts';
import { type Gateway, NODE_STATUS_TIMEOUT_MS } from './gateway.ts';

/** The node that takes the writes, by its index, and its epoch: 1 for the first leader, one more for each that was promoted. */
interface Term {
  readonly primary: number;
  readonly epoch: number;
}

/** How long a promotion may take by default. */
const PROMOTE_MS = 30_000;
/** How long a promotion waits at most for writes that are under way. */
const DRAIN_MS = 1_000;
/** How long after its deadline a promotion waits for a node that was told to lead, before it leaves it to itself. */
const LEAD_MS = 2_000;
/** How long a promotion waits at most for the other nodes to follow. Redis looks for its primary once a second. */
const FOLLOW_MS = 3_000;
const POLL_MS = 5;

/**
 * With `gather: 'none'` the node leads with its own data. Throws `not_lossless`, before anything has changed, if acknowledged
 * writes could be lost and `force` is not set.
 */
export async function promoteReplica(gateway: Gateway, node: number, request: PromoteRequest): Promise<PromoteResponse> {
  const { dry_run: isDryRun = false, force = false, gather = 'all' } = request;
  const { engine } = gateway;
  const { quorum = gateway.quorum.inForce } = request;
  gateway.checkQuorum(quorum);
  const all = gateway.config.members.map((_, other) => other);
  const found = await standingsSeenBy(gateway, node);
  const silent = all.filter((other) => found[other] === null);
  const namesOf = (nodes: readonly number[]) => nodes.map((other) => gateway.idOf(other));
  const forgetful = all.filter((other) => found[other]?.mayHaveForgotten === true);
  const losslessForQuorum = losslessQuorum(silent.length + forgetful.length, !silent.includes(engine.primary));
  // The writes up to the furthest responder's position are there, whatever their quorum was.
  const kMin = gateway.quorum.kMinAfter(Math.max(...found.map((standing) => standing?.received ?? -1)));
  const isLossless = gather === 'all' && keepsAllWrites(losslessForQuorum, kMin);
  if (!isLossless && !force) {
    const earlierQuorum = kMin < gateway.quorum.inForce ? kMin : null;
    throw notLossless(gather, { silent: namesOf(silent), forgetful: namesOf(forgetful), earlierQuorum });
  }

  const isChange = !isDryRun && node !== engine.primary;
  const { recovered, strays } = isChange ? await takeOver(gateway, node, found, request) : { recovered: 0, strays: [] };
  const missing = [...silent, ...strays];
  if (!isDryRun) {
    await gateway.setQuorum(quorum);
    const others = all.filter((other) => !missing.includes(other));
    missing.push(...(await strangersAmong(gateway, others)));
  }
  return {
    node: gateway.idOf(node),
    dry_run: isDryRun,
    epoch: gateway.epoch,
    responders: namesOf(all.filter((other) => !missing.includes(other))),
    missing: namesOf(missing),
    lossless_for_quorum: losslessForQuorum,
    k_min: Math.min(kMin, quorum),
    forced: !isLossless,
    recovered,
    write_quorum: quorum,
  };
}

/** By node; null for one that does not answer, or that `node` does not reach. */
type Standings = readonly (EngineStatus | null)[];

/** Throws if `node` itself does not answer. */
function standingsSeenBy(gateway: Gateway, node: number): Promise<Standings> {
  const standingOf = (other: number) => {
    if (other === node) return gateway.standing(node, NODE_STATUS_TIMEOUT_MS);
    return gateway.network.isCut(node, other) ? null : gateway.standing(other).catch(() => null);
  };
  return Promise.all(gateway.config.members.map((_, other) => standingOf(other)));
}

interface Exposure {
  readonly silent: readonly string[];
  readonly forgetful: readonly string[];
  /** A quorum below the present one, if the responders lack writes from its time. */
  readonly earlierQuorum: number | null;
}

function notLossless(gather: PromoteRequest['gather'], { silent, forgetful, earlierQuorum }: Exposure): KvctlError {
  const restarted = forgetful.length === 0 ? '' : `, because ${forgetful.join(', ')} may have lost data and not caught up`;
  const earlier = earlierQuorum === null ? '' : ` (the quorum was ${earlierQuorum} before it was raised)`;
  const why =
    gather === 'none'
      ? 'other nodes may have more writes'
      : `${silent.join(', ')} may have writes that no other node has${restarted}${earlier}`;
  const message = `expected to lose no acknowledged write, but ${why}: start what is missing, or go on with --force`;
  return new KvctlError('not_lossless', message, { missing: silent });
}

/** Makes `node` the primary. Returns how many writes it received for that, and the nodes that may need a new copy of the data. */
async function takeOver(
  gateway: Gateway,
  node: number,
  found: Standings,
  { gather, timeout_ms: timeoutMs = PROMOTE_MS }: PromoteRequest,
): Promise<{ readonly recovered: number; readonly strays: readonly number[] }> {
  const { primary: before, rollsBack } = gateway.engine;
  const best = found[before] === null ? furthest(found) : before;
  const source = gather === 'none' ? node : best;
  const standing = await within(timeoutMs + LEAD_MS, replacePrimary(gateway, node, source, performance.now() + timeoutMs));
  if (standing === null) {
    const expected = `expected ${gateway.idOf(node)} to lead within ${timeoutMs} ms`;
    const got = 'it has not answered since it was told to: the promotion goes on when it does';
    throw new KvctlError('not_open', `${expected}, but ${got}`);
  }
  const { head, received } = standing;
  const { head: headBefore } = found[node] as EngineStatus;
  // A replica that has more than the new primary, or a primary that was replaced, may need a new copy of the data.
  const isStray = (each: EngineStatus | null, other: number) =>
    each !== null && (other === before || (gather === 'none' && each.received > received));
  return {
    recovered: (head % EPOCH_SIZE) - (headBefore % EPOCH_SIZE),
    strays: rollsBack ? [] : found.flatMap((each, other) => (isStray(each, other) ? [other] : [])),
  };
}

/** Returns where the node stood when it had received all that the source has, and became the primary. */
async function replacePrimary(gateway: Gateway, node: number, source: number, deadline: Ms): Promise<EngineStatus> {
  const { engine, network } = gateway;
  const { termFile } = gateway.config;
  if (gateway.isPromoting)
    throw new KvctlError('not_open', `expected one promotion at a time: ask again when ${suggest('status')} shows a leader`);
  const wasOpen = gateway.isOpen;
  gateway.isPromoting = true;
  gateway.isOpen = false;
  try {
    if (source !== node) await until(() => gateway.waiting === 0, pollUntil(Math.min(deadline, performance.now() + DRAIN_MS)));
    gateway.epoch += 1;
    if (source !== node) await catchUp(gateway, node, source, deadline);
    const standing = await statusWithRetry(gateway, node, deadline);
    await engine.retire();
    // The promotion is noted before it happens, as in a write-ahead log: a gateway that dies meanwhile goes on with it at its next start.
    note(termFile, { primary: node, epoch: gateway.epoch });
    await engine.lead(node, gateway.epoch);
    gateway.isOpen = true;
    return standing;
  } catch (error) {
    note(termFile, { primary: engine.primary, epoch: gateway.epoch });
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
  const isLevel = async (): Promise<boolean> => {
    const standing = await gateway.standing(node).catch(() => null);
    if (standing === null || standing.position < goal.received) return false;
    // Only the offset counts the writes of other clients.
    return standing.offset?.log !== goal.offset?.log || hasApplied(standing, goal);
  };
  if (await until(isLevel, pollUntil(deadline))) return;
  const [id, other] = [gateway.idOf(node), gateway.idOf(source)];
  throw new KvctlError('not_open', `expected ${id} to receive in time what only ${other} has: ask again, or promote ${other}`);
}

/** Waits until the nodes follow the primary, and returns those that do not in time. Redis learns whom to follow when it is asked. */
async function strangersAmong(gateway: Gateway, nodes: readonly number[]): Promise<readonly number[]> {
  const { engine, network } = gateway;
  const deadline = performance.now() + FOLLOW_MS + Math.max(0, ...nodes.map((node) => network.delayOf(node)));
  const { position: goal } = await statusWithRetry(gateway, engine.primary, deadline);
  let strangers = nodes;
  const isLevel = async () => {
    const standings = await Promise.all(strangers.map((node) => gateway.standing(node).catch(() => null)));
    // A replica that gives up what it has too much will get there. One that does not may connect again and again.
    const hasArrived = ({ isStreaming, position }: EngineStatus) => (engine.rollsBack ? isStreaming : position >= goal);
    strangers = strangers.filter((_, index) => !(standings[index] && hasArrived(standings[index])));
    return strangers.length === 0;
  };
  await until(isLevel, pollUntil(deadline));
  return strangers;
}

/** Asks until the deadline: a server whose connections have just been changed may be slow. Throws what `standing` throws. */
function statusWithRetry(gateway: Gateway, node: number, deadline: Ms): Promise<EngineStatus> {
  return retryUntilSuccess(() => gateway.standing(node), pollUntil(deadline));
}

function furthest(standings: Standings): number {
  const ranked = standings.flatMap((standing, node) => (standing === null ? [] : [{ ...standing, node }]));
  ranked.sort((a, b) => b.received - a.received || (b.offset?.bytes ?? 0) - (a.offset?.bytes ?? 0));
  return ranked[0]?.node ?? 0;
}

function pollUntil(deadline: Ms): PollOptions {
  return { withinMs: deadline - performance.now(), everyMs: POLL_MS };
}

/** Replaces the file as a whole: half of one would make n1 the primary again after a crash. */
function note(file: string, term: Term): void {
  const draft = `${file}.draft`;
  writeFileSync(draft, JSON.stringify(term));
  renameSync(draft, file);
}

/** Reads what a gateway has noted; n1 leads first. */
export function readTerm(file: string): Term {
  try {
    return JSON.parse(readFileSync(file, 'utf8')) as Term;
  } catch {
    return { primary: 0, epoch: 1 };
  }
}
