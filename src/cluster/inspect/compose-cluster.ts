/**
 * Finds the cluster that a user has started with `docker compose up` and kvctl's Compose file. Commands that run in the directory of that
 * file use this cluster, although it has no state file.
 *
 * The *members* are the nodes of the cluster: each node stores them at the first start, and they stay even if the variable NODES is changed
 * later.
 *
 * Invariant: ports and token come from Docker's records of this file's containers. The port of a container that does not run gets no write
 * and no token, and neither is sent before a node has identified itself as its container.
 */

import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pollFor } from '../../io/wait.ts';
import { decodeLeniently } from '../../lib/decode.ts';
import { KvctlError } from '../../lib/errors.ts';
import { majorityOf } from '../../lib/majority.ts';
import { suggest } from '../../lib/suggested-command.ts';
import type { NodeStatus } from '../../store/api/api.ts';
import { compareMembers } from '../../store/api/members.ts';
import { protocolOf } from '../../store/api/protocol.ts';
import { DEFAULT_TIMEOUT_MS } from '../../store/client/kv-client.ts';
import { containerProgram } from '../drivers/compose/program.ts';
import type { NodeContainer, UserProject } from '../drivers/compose/user-project.ts';
import { type ProjectCluster, REMOTE_RESPONSE_TIMEOUT_MS } from './cluster-ref.ts';
import { findsOtherData, whyStuck } from './leader.ts';
import { askNodes, newestOf } from './leader-rules.ts';
import { aliveIn, type RunningContainer, recordedCluster, runningIn } from './project-cluster.ts';

/** The names that Compose looks for. */
const FILES = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml'];
/** How long after the start of its container a node may still be starting: the start period of the image's health check. */
const START_MS = 120_000;
/** The shorter start period if a container does not run, because the leader may then wait for it in vain. */
const PARTIAL_START_MS = 20_000;
/** Each poll starts two processes of Docker. */
const POLLING = { everyMs: 200, slowingToMs: 1_000 };

/** Returns the Compose file that Compose finds in this directory or above it, if it is kvctl's or a copy; otherwise null. */
export function composeFileOfKvctl(directory: string | null): string | null {
  if (directory === null) return null;
  // kvctl's file is recognised by its variable PUBLIC_URLS, which begins with the URL of n1.
  const isOfKvctl = (file: string): boolean => {
    try {
      return statSync(file).isFile() && /\bPUBLIC_URLS: "?n1=/.test(decodeLeniently(readFileSync(file)));
    } catch {
      return false;
    }
  };
  const files = FILES.map((name) => join(directory, name)).filter((file) => existsSync(file));
  if (files.length > 0) return files.find(isOfKvctl) ?? null;
  return dirname(directory) === directory ? null : composeFileOfKvctl(dirname(directory));
}

/** Returns true if the directory itself has a Compose file, and that is not kvctl's. */
export function hasOtherComposeFile(directory: string): boolean {
  return FILES.some((name) => existsSync(join(directory, name))) && composeFileOfKvctl(directory) === null;
}

/** Returns the command that starts the containers of that file; null without the file, or without Docker. */
export function composeUpCommand(directory: string | null): string | null {
  const program = composeFileOfKvctl(directory) === null ? null : containerProgram();
  return program === null ? null : `${program} compose up -d`;
}

interface ProjectQuery {
  /** Called if containers may run, but Docker does not list them. */
  readonly onRefusal?: ((error: KvctlError) => void) | undefined;
  /** The timeout of each call of Docker. */
  readonly timeoutMs?: number;
}

/** Returns the projects that run, or else the one that ran last; none without that file, without containers of it, or without Docker. */
export async function findComposeProjects(directory: string | null, { onRefusal, timeoutMs }: ProjectQuery = {}): Promise<UserProject[]> {
  const file = composeFileOfKvctl(directory);
  if (file === null || containerProgram() === null) return [];
  const { listProjectsOfFile } = await import('../drivers/compose/user-project.ts');
  const { isEngineDown } = await import('../drivers/compose/docker.ts');
  const projects = await listProjectsOfFile(file, timeoutMs).catch((error: unknown) => {
    if (!(error instanceof KvctlError)) throw error;
    if (!isEngineDown(error)) onRefusal?.(error);
    return [];
  });
  const alive = projects.filter((project) => aliveIn(project).length > 0);
  return alive.length > 0 ? alive : projects.toSorted((a, b) => b.changedAt - a.changedAt).slice(0, 1);
}

/** Throws `usage` if there are several, which were all started with `-p`. */
export function onlyProject(projects: readonly UserProject[]): UserProject | undefined {
  if (projects.length <= 1) return projects[0];
  const choices = projects.map(({ name }) => `COMPOSE_PROJECT_NAME=${name}`);
  throw new KvctlError('usage', `${projects.length} projects of the Compose file run: choose one with ${choices.join(', or ')}`);
}

/** The nodes that a command waits for: the leader, all nodes, one node, or those of a write, by default with the cluster's quorum. */
export type NeededNodes = 'leader' | 'all' | { readonly node: string } | { readonly quorum: number | undefined };

export interface ComposeQuery {
  /** By default the leader. */
  readonly needs?: NeededNodes | undefined;
  readonly signal: AbortSignal;
  /** The projects to choose from, as Docker has just listed them. By default, all projects of the file. */
  readonly projects?: readonly UserProject[];
  /** Limits the wait for nodes that are starting or slow. */
  readonly timeoutMs?: number | undefined;
  readonly onRefusal?: (error: KvctlError) => void;
  /** Called at the first poll that finds the nodes still starting. */
  readonly onWait?: (awaited: 'leader' | 'followers') => void;
}

interface ProjectResponses {
  readonly project: UserProject;
  readonly answers: readonly NodeStatus[];
}

/** Returns a function that lists the projects of the query. Its first call uses the query's own list, which saves two calls of Docker. */
function projectLister(directory: string | null, { projects: chosen, onRefusal }: ComposeQuery): () => Promise<readonly UserProject[]> {
  let listed = chosen;
  return async () => {
    const projects = listed ?? (await findComposeProjects(directory, { onRefusal }));
    listed = undefined;
    if (chosen === undefined) return projects;
    return projects.filter(({ name }) => chosen.some((project) => project.name === name));
  };
}

async function observeProject(projects: readonly UserProject[], query: ComposeQuery): Promise<ProjectResponses | null> {
  const { signal, timeoutMs = DEFAULT_TIMEOUT_MS } = query;
  const project = onlyProject(projects);
  if (project === undefined || runningIn(project).length === 0) return null;
  const areEnough = (answers: readonly NodeStatus[]): boolean => hasNeededNodes({ project, answers }, query);
  const ask = (withinMs: number): Promise<NodeStatus[]> => askNodes(runningIn(project), { timeoutMs: withinMs, signal }, areEnough);
  // The first attempt has a short timeout, so that one silent node does not hold up the command. Only if no node has responded by then,
  // a second attempt gets the rest of the time.
  const answers = await ask(Math.min(timeoutMs, REMOTE_RESPONSE_TIMEOUT_MS));
  const mayWaitLonger = timeoutMs > REMOTE_RESPONSE_TIMEOUT_MS && !signal.aborted;
  if (answers.length > 0 || !mayWaitLonger) return dropAddedContainers({ project, answers });
  const lateAnswers = await ask(timeoutMs - REMOTE_RESPONSE_TIMEOUT_MS);
  return dropAddedContainers({ project, answers: lateAnswers });
}

/** Returns the stored members; undefined if no node that responds has any. A node without data reports the configured ones. */
function storedMembersIn({ project, answers }: ProjectResponses): NodeStatus['members'] | undefined {
  const inOrder = project.containers.flatMap((container) => answers.filter((answer) => isFrom(container, answer)));
  return inOrder.find(({ lineage }) => lineage !== null)?.members;
}

/** Leaves out the containers that were added after the first start. No leader connects to them, so no command may wait for that. */
function dropAddedContainers(observed: ProjectResponses): ProjectResponses {
  const members = storedMembersIn(observed);
  if (members === undefined) return observed;
  const { project, answers } = observed;
  const added = compareMembers(project.containers, members)?.added ?? [];
  const containers = project.containers.filter(({ id }) => !added.includes(id));
  return { project: { ...project, containers }, answers: answers.filter(({ node }) => !added.includes(node)) };
}

/** Polls the project until the needed nodes respond, no node is starting any more, or the time is over. Returns the last responses. */
async function waitForNodes(directory: string | null, query: ComposeQuery): Promise<ProjectResponses | null> {
  const { signal, timeoutMs: withinMs = START_MS, onWait } = query;
  const listProjects = projectLister(directory, query);
  // The number of consecutive polls, up to the present one, in which a node reported the data of another cluster.
  let pollsWithOtherData = 0;
  let isWaiting = false;
  const poll = async (): Promise<ProjectResponses | null> => {
    const observed = await observeProject(await listProjects(), query);
    const hasOtherData = observed?.answers.some((answer) => findsOtherData(answer, observed.answers));
    pollsWithOtherData = hasOtherData ? pollsWithOtherData + 1 : 0;
    return observed;
  };
  const isFinal = (observed: ProjectResponses | null): boolean => {
    if (observed === null || hasNeededNodes(observed, query)) return true;
    if (isStarting(observed)) {
      if (!isWaiting) onWait?.(observed.answers.some(({ phase }) => phase === 'open') ? 'followers' : 'leader');
      isWaiting = true;
      return false;
    }
    // During a first start, one poll can wrongly show nodes with the data of another cluster, so a second poll must confirm that.
    const needsConfirmation = pollsWithOtherData === 1;
    return !needsConfirmation;
  };
  return pollFor(poll, isFinal, { ...POLLING, withinMs, signal });
}

/**
 * Waits for nodes that are starting, because `docker compose up -d` returns before they listen. Returns null if no project
 * runs. Throws `usage` if several do, and `unreachable` if the containers do not respond at their ports.
 */
export async function findComposeCluster(directory: string | null, query: ComposeQuery): Promise<ProjectCluster | null> {
  const observed = await waitForNodes(directory, query);
  query.signal.throwIfAborted();
  if (observed === null) return null;
  const { project, answers } = observed;
  const { name } = project;
  const running = runningIn(project);
  if (!hasNeededNodes(observed, query) && isStarting(observed) && !answers.some(({ phase }) => phase === 'open')) {
    const finding = `the containers of Compose project "${name}" are still starting`;
    throw new KvctlError('unreachable', `${finding}: try again, or see ${suggest('logs')}`);
  }
  // The node that responded first describes the cluster.
  const [entry] = answers;
  const areAllFromContainers = answers.every((answer) => running.some((container) => isFrom(container, answer)));
  if (entry === undefined || !areAllFromContainers) {
    const finding = `the containers of Compose project "${name}" run, but ${entry ? 'other nodes' : 'they do not'} respond at their ports on 127.0.0.1`;
    throw new KvctlError('unreachable', `${finding}: see ${suggest('logs')}, or give --leader URL if Docker runs on another machine`);
  }
  return toProjectCluster(observed, entry);
}

/** @param entry the status of the node that responded first */
function toProjectCluster(observed: ProjectResponses, entry: NodeStatus): ProjectCluster {
  const { project, answers } = observed;
  const members = storedMembersIn(observed) ?? entry.members;
  const urlOf = (id: string): string | null | undefined => project.containers.find((container) => container.id === id)?.url;
  return {
    ...recordedCluster(project),
    store: entry.store,
    protocol: protocolOf(entry),
    memberChange: answers.find(({ member_change: change }) => change !== undefined)?.member_change,
    nodes: members.map(({ id, url, public_url: publicUrl }) => ({ id, url: urlOf(id) ?? publicUrl ?? url, log: null })),
    entry: entry.node,
    lineage: answers.find(({ lineage }) => lineage !== null)?.lineage ?? null,
    failoverMs: entry.failover?.timeout_ms ?? 0,
  };
}

/** Returns true if the command need not wait for more responses, because the nodes that it needs have responded or are down. */
function hasNeededNodes({ project, answers }: ProjectResponses, { needs = 'leader' }: ComposeQuery): boolean {
  // No subset of the nodes is enough for such a command. Its wait ends when no node is starting any more (`isStarting`).
  if (needs === 'all') return false;
  const isNeededNodeSilent = needs !== 'leader' && 'node' in needs && !answers.some(({ node }) => node === needs.node);
  if (isNeededNodeSilent) return false;
  if (answers.some((answer) => leadsWithEnoughFollowers(answer, needs))) return true;
  // If the last leader is down and a majority has responded, the command does not wait for the other nodes.
  const lastLeader = newestOf(answers)?.leader;
  const isLeaderDown = project.containers.some(({ id, process }) => id === lastLeader && process !== 'running');
  return isLeaderDown && answers.length >= majorityOf(project.containers.length);
}

function silentIn({ project, answers }: ProjectResponses): RunningContainer[] {
  return runningIn(project).filter(({ id }) => !answers.some(({ node }) => node === id));
}

/**
 * Returns true if waiting may help, because the containers were started only recently. That is so in two cases: a running node does not
 * respond yet, or all respond, no fault is known, and the leader has not connected to all of them yet.
 */
function isStarting({ project, answers }: ProjectResponses): boolean {
  const running = runningIn(project);
  const silent = silentIn({ project, answers });
  const awaited = silent.length > 0 ? silent : running;
  const ageMs = Date.now() - Math.max(...awaited.map(({ startedAt }) => startedAt));
  if (silent.length > 0) return ageMs < START_MS;
  // A known fault is a simulated partition, a stuck follower, or a failure after which a node needs a restart.
  const isFaultKnown = answers.some(
    ({ cut_from: cut = [], failure, replicas }) => cut.length > 0 || failure || replicas.some(({ stuck }) => stuck),
  );
  if (isFaultKnown) return false;
  const isConnecting = (leader: NodeStatus): boolean => {
    const { phase, members, replicas } = leader;
    if (running.length < majorityOf(members.length) || whyStuck(leader, answers) !== null) return false;
    if (findsOtherData(leader, answers)) return false;
    const connectedFollowers = replicas.filter(({ is_up: isUp }) => isUp).length;
    if (phase === 'open' && connectedFollowers >= running.length - 1) return false;
    return ageMs < (running.length === members.length ? START_MS : PARTIAL_START_MS);
  };
  return answers.filter(({ role }) => role === 'leader').some(isConnecting);
}

/** A command that writes needs a quorum of followers. For any other command, an open leader is enough. */
function leadsWithEnoughFollowers({ phase, replicas, write_quorum: clusterQuorum }: NodeStatus, needs: NeededNodes): boolean {
  if (phase !== 'open') return false;
  const isWrite = typeof needs === 'object' && 'quorum' in needs;
  if (!isWrite) return true;
  const connectedFollowers = replicas.filter(({ is_up: isUp }) => isUp).length;
  return connectedFollowers >= (needs.quorum ?? clusterQuorum);
}

/** Returns true if the status comes from this container. If Docker runs on another machine, another node may listen at the same port here. */
export function isFrom({ id, hostname }: NodeContainer, answer: NodeStatus): boolean {
  return answer.node === id && answer.hostname === hostname;
}
