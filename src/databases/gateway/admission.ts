/**
 * Decides which connections reach a server: those of replicas through their links, and those of applications through the role ports.
 *
 * Invariant: a replica connects only to an incarnation of the source with which it was compared or assessed.
 */
import { tryWithin, until } from '../../io/wait.ts';
import type { Ms } from '../../lib/units.ts';
import type { Context } from './context.ts';
import type { Opening } from './opening.ts';

/** How long a connection waits for the primary to open. After a refusal, some replicas try again only a second later. */
const WAIT_MS: Ms = 1_000;
const POLL_MS: Ms = 5;

export async function admitsReplica(context: Context, opening: Opening, node: number): Promise<boolean> {
  const { leadership, replicas, servers, time } = context;
  if (node === leadership.roles.source) return false;
  const isServed = (): boolean => leadership.transfer?.receivers.includes(node) ?? leadership.phase.name === 'open';
  await awaitDecision(context, isServed);
  const { phase, roles, transfer } = leadership;
  if (!isServed() || node === roles.primary || node === roles.source) return false;
  const isSameSource = async (): Promise<boolean> =>
    (await tryWithin(WAIT_MS, servers.incarnationOf(roles.source), time)) === (transfer ?? phase).incarnation;
  await opening.compare(node);
  if ((transfer === null && !replicas.mayFollow(node)) || !(await isSameSource())) return false;
  const isPrepared = prepareToFollow(context, node, roles.source);
  // A frozen source does not respond, and a replica that waits here makes no connection to the next source.
  while (phase === leadership.phase) {
    const result = await tryWithin(WAIT_MS, isPrepared, time);
    if (result !== null) return result && (await isSameSource()) && phase === leadership.phase;
  }
  return false;
}

/** Returns false if the replica cannot follow the source, or if the data that the source would overwrite could not be set aside. */
async function prepareToFollow({ engine: { control } }: Context, node: number, source: number): Promise<boolean> {
  try {
    if ((await control?.canFollow?.(node, source)) === false) return false;
    await control?.keepData?.(node, source);
    return true;
  } catch {
    return false;
  }
}

export async function admitsClient(context: Context, opening: Opening, node: number): Promise<boolean> {
  const { leadership, time } = context;
  if (node !== leadership.roles.primary) return true;
  if ((await tryWithin(WAIT_MS, opening.detectStart(), time)) === null) return false;
  const isOpen = (): boolean => leadership.phase.name === 'open';
  await awaitDecision(context, isOpen);
  return isOpen() && node === leadership.roles.primary;
}

async function awaitDecision({ leadership, time }: Context, isMet: () => boolean): Promise<void> {
  await until(() => isMet() || leadership.phase.name === 'outdated', {
    withinMs: WAIT_MS,
    everyMs: POLL_MS,
    slowingToMs: 5 * POLL_MS,
    time,
  });
}
