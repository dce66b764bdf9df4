/**
 * Starts the nodes of a database that have no data although their cluster has some, after `restart --purge` or a lost directory. Such a
 * node is refilled as follows:
 * - A replica of PostgreSQL or Redis gets a copy from the primary.
 * - A member of etcd must first be removed and added again, by a majority of all members.
 * - A primary cannot be refilled. The replicas of Redis would discard their data, and those of PostgreSQL never follow a new database.
 *
 * Among the traits of a database, `successor: 'elected'` stands for etcd, whose members elect their leader.
 */

import { join } from 'node:path';
import type { NodeStartOptions, StartedNode } from '../../../../cluster/drivers/driver.ts';
import { nameOption } from '../../../../cluster/spec/names.ts';
import type { NodePlan } from '../../../../cluster/spec/node-plan.ts';
import { planOf } from '../../../../cluster/spec/node-plan.ts';
import type { ClusterState } from '../../../../cluster/state/cluster-state.ts';
import type { ObservedNode } from '../../../../cluster/state/observe.ts';
import type { ClusterPaths } from '../../../../cluster/state/paths.ts';
import { retryUntilSuccess, until } from '../../../../io/wait.ts';
import { KvctlError } from '../../../../lib/errors.ts';
import { majorityOf } from '../../../../lib/majority.ts';
import { suggest } from '../../../../lib/suggested-command.ts';
import type { EngineName } from '../../../../store/api/store.ts';
import { KvClient } from '../../../../store/client/kv-client.ts';
import { traitsOf } from '../../../../traits/traits.ts';
import { DATABASES } from '../../../databases/databases.ts';
import type { EtcdEngine } from '../../../databases/etcd/engine.ts';
import type { EngineOptions } from '../engine.ts';
import { ownersIn } from '../gateway/owners.ts';
import { readTerm, type Term } from '../gateway/term.ts';
import { requireKnownFormat } from '../migration.ts';
import { tryWithin } from '../try-within.ts';

/** How long a member may take to tell whether a majority answers it, in ms. It has to ask the leader, through the simulated delays. */
const ANSWER_MS = 5_000;
/** How long members that have just been started may take to elect a leader, in ms. */
const ELECTION_MS = 25_000;
/** How long a primary may take to read its whole log, unless --wait-timeout is given. */
const READ_LOG_MS = 120_000;
const POLL_MS = 100;

/** The gateway records the primary in this file. It is deleted with the data. */
export function termFileOf({ dataRoot }: ClusterPaths): string {
  return join(dataRoot, 'term.json');
}

/** Returns the gateway's record of the primary. Throws `io` if the record has a higher format, or is lost after a promotion. */
export function requireTerm(state: ClusterState, paths: ClusterPaths): Term {
  requireKnownFormat(paths.dataRoot);
  return readTerm(termFileOf(paths), state.nodes.length, () => findPromotion(state));
}

/** Returns what shows a promotion in the state file or the servers' data, as a clause; null if nothing does. */
function findPromotion({ spec, nodes, target }: ClusterState): string | null {
  // etcd changes its leader without a promotion.
  if (traitsOf(spec.store).successor === 'elected') return null;
  const promoted = nodes.slice(1).find(({ role }) => role === 'leader');
  if (promoted !== undefined) return `kvctl last saw ${promoted.id} as the primary`;
  // The files of containers are not seen from here.
  if (target === 'compose') return null;
  const { server } = DATABASES[spec.store as EngineName];
  const nodeWithEvidence = nodes.find(({ data_dir: dataDir }) => dataDir !== null && server.showsPromotion?.(dataDir));
  return nodeWithEvidence === undefined ? null : `the data of ${nodeWithEvidence.id} show a promotion`;
}

/** Returns the node that takes the writes; n1 does as long as no other one was promoted. */
export function primaryOf(state: ClusterState, paths: ClusterPaths): NodePlan {
  return planOf(state, paths).nodes[requireTerm(state, paths).primary] as NodePlan;
}

/** Throws `node_failed`, with what to type, unless these nodes can be filled again once their data are removed. Changes nothing. */
export async function requireRefill(state: ClusterState, paths: ClusterPaths, ids: readonly string[], timeoutMs?: number): Promise<void> {
  // Without any data the cluster begins again.
  if (ids.length === state.nodes.length) return;
  if (traitsOf(state.spec.store).successor === 'elected') {
    // With a timeout of 0, the members of etcd are asked once, without waiting for an election.
    await findMajority(state, paths, ids, 0);
    return;
  }
  requireOtherPrimary(state, paths, ids);
  await requireWholeLog(state, paths, ids, timeoutMs);
}

/** Returns the restarted replicas that will never catch up by themselves, and that a new copy of the primary's data repairs. */
export async function findStuck(
  state: ClusterState,
  paths: ClusterPaths,
  restarted: readonly ObservedNode[],
  timeoutMs?: number,
): Promise<string[]> {
  const primary = primaryOf(state, paths);
  const client = new KvClient({ timeoutMs: ANSWER_MS });
  const isRestarted = (id: string): boolean => restarted.some(({ node }) => node.id === id);
  const replicas = restarted.filter((item) => item.state === 'running' && item.node.id !== primary.id);
  const statuses = await Promise.all(replicas.map(({ node }) => client.status(node.url).catch(() => null)));

  const ids: string[] = [];
  for (const status of statuses) {
    if (!status?.stuck) continue;
    const repairSteps = status.stuck.next.flat();
    // The step `reseed` restarts its nodes, and gives the stuck replicas among them a new copy of the data.
    const isRepairedByRestart = repairSteps.some(({ action, nodes }) => action === 'reseed' && nodes.every(isRestarted));
    if (isRepairedByRestart) ids.push(status.node);
  }
  if (ids.length === 0) return [];

  const primaryStatus = await client.status(primary.url).catch(() => null);
  if (primaryStatus?.phase !== 'open') return [];
  // If the primary restarts too, a stuck replica can get a copy of its files, and so does not need its whole log.
  if (!isRestarted(primary.id)) await requireWholeLog(state, paths, ids, timeoutMs);
  return ids;
}

/**
 * Some databases refill a replica by replaying the primary's log from its beginning. Throws `node_failed` if a part of that log is gone, or
 * if the check fails although the primary accepts writes. If the primary does not accept writes, an unknown result passes, because only a
 * forced purge gets here without a leader.
 */
async function requireWholeLog(state: ClusterState, paths: ClusterPaths, ids: readonly string[], timeoutMs = READ_LOG_MS): Promise<void> {
  const Engine = await DATABASES[state.spec.store as EngineName].engine();
  const engine = new Engine(engineOptions(state, paths));
  const logCheck = engine.control?.canRefill?.(requireTerm(state, paths).primary).catch(() => null);
  const { id, url } = primaryOf(state, paths);
  // This database does not refill a replica from its log.
  if (logCheck === undefined) return void engine.close();

  const primaryStatus = await new KvClient().status(url).catch(() => null);
  const isOpen = primaryStatus?.phase === 'open';
  // Null if the check has failed or timed out.
  const canRefill = await tryWithin(isOpen ? timeoutMs : ANSWER_MS, logCheck);
  engine.close();
  if (canRefill === null && isOpen)
    throw new KvctlError(
      'node_failed',
      `nothing was deleted, because the log of ${id} could not be checked: try again, with a --wait-timeout above ${timeoutMs / 1000}s if the log is long`,
      { nodes: ids },
    );
  if (canRefill === false) throw incompleteLogError(state, id, ids);
}

function incompleteLogError({ name, target }: ClusterState, primary: string, ids: readonly string[]): KvctlError {
  const restart = suggest(`restart ${[primary, ...ids].join()}`, nameOption(name));
  const remedy =
    target === 'local' ? `: ${restart} copies the files of ${primary} to a replica that is stuck or has no data directory` : '';
  const message = `nothing was deleted, because ${primary} has purged or lost a part of the log that would fill ${ids.join(', ')} again`;
  return new KvctlError('node_failed', `${message}${remedy}`, { nodes: ids });
}

function engineOptions(state: ClusterState, paths: ClusterPaths): EngineOptions {
  const { nodes } = planOf(state, paths);
  const portsOf = (name: string): number[] => nodes.map(({ environment }) => Number(environment[name]));
  const ports = portsOf('PORT');
  const ownsPort = ownersIn(paths.stateFile);
  return {
    ports,
    linkPorts: portsOf('LINK_PORT'),
    password: state.token,
    isManagedServer: (node) => ownsPort(node, ports[node] as number),
  };
}

/**
 * Starts nodes of which some may have lost their data, by the `start` of a driver. Throws `node_failed` if no other node can send
 * them their data.
 * @param idsWithData the nodes of the cluster that have data
 */
export async function startRefilled(
  options: NodeStartOptions,
  idsWithData: readonly string[],
  start: (options: NodeStartOptions) => Promise<readonly StartedNode[]>,
): Promise<readonly StartedNode[]> {
  const { state, paths, nodes, timeoutMs = ELECTION_MS } = options;
  // `born_at` is null until the cluster has been ready once. Such a first start needs all nodes at once, and refills none. A cluster in
  // which no node has data begins with a first start again.
  if (state.born_at === null || idsWithData.length === 0) return start({ ...options, state: { ...state, born_at: null } });
  const emptied = nodes.filter(({ id }) => !idsWithData.includes(id));
  const ids = emptied.map(({ id }) => id);
  const mustReaddMembers = traitsOf(state.spec.store).successor === 'elected' && emptied.length > 0;
  if (!mustReaddMembers) {
    requireOtherPrimary(state, paths, ids);
    return start(options);
  }
  // In etcd, the members with data start first, because a majority of them must add the empty members again before these can start.
  const others = nodes.filter((node) => !emptied.includes(node));
  const started = others.length === 0 ? [] : await start({ ...options, nodes: others });
  const { etcd, memberIndex } = await findMajority(state, paths, ids, timeoutMs);
  await retryMemberChange(state, ids, timeoutMs, () => etcd.readdMembers(indexesOf(state, ids), memberIndex));
  return [...started, ...(await start({ ...options, nodes: emptied }))];
}

/** Repeats the work that adds members of etcd again, because members may refuse the change while they elect a leader. */
async function retryMemberChange(
  { name }: ClusterState,
  ids: readonly string[],
  timeoutMs: number,
  work: () => Promise<void>,
): Promise<void> {
  await retryUntilSuccess(work, { withinMs: timeoutMs, everyMs: POLL_MS }).catch((cause: Error) => {
    const message =
      `expected the members of etcd to take ${ids.join(', ')} in again, but they answer: ` +
      `${cause.message}; ${suggest(`restart ${ids.join(',')}`, nameOption(name))} tries again`;
    throw new KvctlError('node_failed', message, { nodes: ids }, cause);
  });
}

/** Throws `node_failed` if the primary is among the nodes to refill. */
function requireOtherPrimary(state: ClusterState, paths: ClusterPaths, ids: readonly string[]): void {
  const { id } = primaryOf(state, paths);
  if (!ids.includes(id)) return;
  const others = state.nodes.map((node) => node.id).filter((other) => !ids.includes(other));
  const option = nameOption(state.name);
  const start = `if that does not run, ${suggest(`restart ${others.join(',')}`, option)} starts it`;
  const message =
    `expected a primary that gives ${id} a copy of its data, but ${id} is the primary: ` +
    `make another node lead first, with ${suggest(`promote ${others[0]}`, option)} (${start})`;
  throw new KvctlError('node_failed', message, { node: id });
}

/**
 * Returns the index of a member of etcd that reaches a majority, and so can add the members `ids` again. The other members must be a
 * majority of all by themselves: of 5 members, at most 2 can be refilled at a time. Throws `node_failed` otherwise.
 */
async function findMajority(
  state: ClusterState,
  paths: ClusterPaths,
  ids: readonly string[],
  timeoutMs: number,
): Promise<{ readonly etcd: EtcdEngine; readonly memberIndex: number }> {
  const { EtcdEngine } = await import('../../../databases/etcd/engine.ts');
  const etcd = new EtcdEngine(engineOptions(state, paths));
  const majority = majorityOf(state.nodes.length);
  const emptied = indexesOf(state, ids);
  const others = [...state.nodes.keys()].filter((index) => !emptied.includes(index));
  let silent: readonly number[] = others;
  const findMemberWithMajority = async () => {
    const answers = await Promise.all(others.map((node) => etcd.hasMajority(node, ANSWER_MS)));
    silent = others.filter((_, index) => !answers[index]);
    const responding = others.filter((_, index) => answers[index]);
    return responding.length >= majority ? (responding[0] ?? null) : null;
  };
  const memberIndex = await until(findMemberWithMajority, { withinMs: timeoutMs, everyMs: POLL_MS });
  if (memberIndex === null) throw tooFewMembersError(state, ids, majority, silent);
  return { etcd, memberIndex };
}

function tooFewMembersError(
  { name, nodes }: ClusterState,
  ids: readonly string[],
  majority: number,
  silent: readonly number[],
): KvctlError {
  const away = silent.map((node) => nodes[node]?.id).join(',');
  const option = nameOption(name);
  const others = nodes.length - ids.length;
  let why = `this leaves only ${others}`;
  let advice = 'name fewer nodes at a time';
  if (others >= majority) {
    why = `${away} does not answer`;
    advice = `start it first, with ${suggest(`restart ${away}`, option)}`;
  } else if (others === 1 && nodes.length === 2) {
    advice = `recreate a cluster of two with ${suggest('down --purge', option)} and ${suggest('up', option)}`;
  }
  const message =
    `etcd needs ${majority} of its ${nodes.length} members to add ${ids.join(', ')} again without data, ` + `but ${why}: ${advice}`;
  return new KvctlError('node_failed', message, { nodes: ids });
}

function indexesOf({ nodes }: ClusterState, ids: readonly string[]): number[] {
  return nodes.flatMap(({ id }, index) => (ids.includes(id) ? index : []));
}
