/**
 * Decides which connections reach a server: those of replicas through their links, and those of applications through the role ports.
 *
 * A primary that has restarted may have lost data, and a replica that connected at once could be overwritten with that older state. So the
 * connection of a replica waits until the gateway has compared the two logs.
 *
 * Invariant: a replica connects only to an incarnation of the source with which it was compared or assessed.
 */
import { until } from '../../../../io/wait.ts';
import type { Ms } from '../../../../lib/units.ts';
import { tryWithin } from '../try-within.ts';
import type { GatewayContext } from './context.ts';
import type { Opening } from './opening.ts';

/** How long a connection waits for the primary to open. After a refusal, some replicas try again only a second later. */
const WAIT_MS: Ms = 1_000;
const POLL_MS: Ms = 5;

export async function admitsReplica(context: GatewayContext, opening: Opening, node: number): Promise<boolean> {
  const { leadership, replicas, servers, time } = context;
  if (node === leadership.roles.source) return false;
  // During a promotion only the receivers of its transfer get the log. Otherwise all replicas get it from an open primary.
  const mayReceiveLog = (): boolean => leadership.transfer?.receivers.includes(node) ?? leadership.phase.name === 'open';
  await awaitDecision(context, mayReceiveLog);
  const { phase, roles, transfer } = leadership;
  if (!mayReceiveLog() || node === roles.primary || node === roles.source) return false;

  const comparedIncarnation = (transfer ?? phase).incarnation;
  const isSameSource = async (): Promise<boolean> => {
    const incarnation = await tryWithin(WAIT_MS, servers.incarnationOf(roles.source), time);
    return incarnation === comparedIncarnation;
  };
  await opening.compare(node);
  // `mayFollow` is the result of the comparison with the primary. It is not checked for a transfer, whose receivers the promotion has
  // chosen from its own assessment.
  if (transfer === null && !replicas.mayFollow(node)) return false;
  if (!(await isSameSource())) return false;

  // Preparing can hang on a frozen source. The wait ends when the phase changes, so that the replica can connect to the next source.
  const preparing = prepareToFollow(context, node, roles.source);
  while (phase === leadership.phase) {
    const isPrepared = await tryWithin(WAIT_MS, preparing, time);
    // Null means that preparing is still under way. Afterwards the source is checked again, because it may have restarted meanwhile.
    if (isPrepared !== null) return isPrepared && (await isSameSource()) && phase === leadership.phase;
  }
  return false;
}

/** Returns false if the replica cannot follow the source, or if the data that the source would overwrite could not be set aside. */
async function prepareToFollow(context: GatewayContext, node: number, source: number): Promise<boolean> {
  const { control } = context.engine;
  try {
    if (await wouldDamageLog(context, node, source)) return false;
    if ((await control?.canFollow?.(node, source)) === false) return false;
    await control?.keepData?.(node, source);
    return true;
  } catch {
    return false;
  }
}

/**
 * A server that cannot roll back would write the source's log over its own, and could then read neither. So two logs are compared unless
 * both are known to be a part of the primary's. That concerns only the candidate of a promotion.
 */
async function wouldDamageLog({ engine, leadership, replicas }: GatewayContext, node: number, source: number): Promise<boolean> {
  const fits = (other: number): boolean => other === leadership.roles.primary || replicas.mayFollow(other);
  if (engine.rollsBack || (fits(node) && fits(source))) return false;
  const relation = await engine.control?.compareLog(node, source);
  return relation === 'ahead' || relation === 'replaced';
}

/** An application may always connect to a replica, but to the primary only while that is open for writes. */
export async function admitsClient(context: GatewayContext, opening: Opening, node: number): Promise<boolean> {
  const { leadership, time } = context;
  if (node !== leadership.roles.primary) return true;
  // After a restart of the primary, the phase is still `open` until the gateway has detected the new start.
  if ((await tryWithin(WAIT_MS, opening.detectStart(), time)) === null) return false;
  const isOpen = (): boolean => leadership.phase.name === 'open';
  await awaitDecision(context, isOpen);
  return isOpen() && node === leadership.roles.primary;
}

/** Waits briefly for the condition. An outdated primary will not open by itself, so that ends the wait, too. */
async function awaitDecision({ leadership, time }: GatewayContext, isMet: () => boolean): Promise<void> {
  await until(() => isMet() || leadership.phase.name === 'outdated', {
    withinMs: WAIT_MS,
    everyMs: POLL_MS,
    slowingToMs: 5 * POLL_MS,
    time,
  });
}
