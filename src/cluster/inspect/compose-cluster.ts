/**
 * The cluster that a user has started with `docker compose up` and kvctl's Compose file.
 *
 * Invariant: ports and token come from Docker's records of this file's containers. The port of a container that does not run gets no
 * write and no token, and neither is sent before a node has identified itself as its container.
 */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { pollFor } from '../../io/wait.ts';
import { KvctlError } from '../../lib/errors.ts';
import { majorityOf } from '../../lib/majority.ts';
import type { NodeStatus } from '../../store/api/api.ts';
import type { NodeContainer, UserProject } from '../drivers/compose/user-project.ts';
import { REMOTE_RESPONSE_TIMEOUT_MS, type RemoteCluster } from './cluster-ref.ts';
import { askNodes } from './leader-rules.ts';

/** The file of the repository, and that of a release. */
const FILES = ['compose.yaml', 'docker-compose.yml'];
/** `docker compose up -d` returns before the nodes listen, and before they have a leader. */
const START_MS = 20_000;
const POLL_MS = 100;

/** Returns the path of kvctl's Compose file, or of a copy, in this directory; null if there is none. */
export function composeFileOfKvctl(directory: string): string | null {
  const isOfKvctl = (file: string): boolean => {
    try {
      return statSync(file).isFile() && /\bPUBLIC_URLS: "?n1=/.test(readFileSync(file, 'utf8'));
    } catch {
      return false;
    }
  };
  return FILES.map((name) => join(directory, name)).find(isOfKvctl) ?? null;
}

/** Returns the projects that run, or else one that is stopped; none without that file, without containers of it, or without Docker. */
export async function findComposeProjects(directory: string): Promise<UserProject[]> {
  const file = composeFileOfKvctl(directory);
  if (file === null || !(process.env['PATH'] ?? '').split(delimiter).some((place) => existsSync(join(place, 'docker')))) return [];
  const { projectsOf } = await import('../drivers/compose/user-project.ts');
  const projects = await projectsOf(file).catch((error: unknown) => {
    if (error instanceof KvctlError) return [];
    throw error;
  });
  const running = projects.filter((project) => runningIn(project).length > 0);
  return running.length > 0 ? running : projects.slice(0, 1);
}

/** What Docker's records say about a cluster, without a request to a node. */
export interface ComposeShape {
  readonly followers: number;
  readonly store: string;
  readonly failoverMs: number;
}

function shapeOf({ containers }: UserProject): ComposeShape {
  const variable = (name: string): string => containers[0]?.environment.get(name)?.trim() ?? '';
  return {
    followers: variable('NODES').split(',').length - 1,
    store: variable('STORE') || 'sqlite',
    failoverMs: Number(variable('FAILOVER_MS')),
  };
}

type RunningContainer = NodeContainer & { readonly url: string };

function runningIn({ containers }: UserProject): RunningContainer[] {
  return containers.filter((container): container is RunningContainer => container.process === 'running' && container.url !== null);
}

/** Returns null if no project runs that fits. Throws `usage` if several do, and `unreachable` if the containers do not respond at their ports. */
export async function findComposeCluster(
  directory: string,
  signal: AbortSignal,
  fits: (shape: ComposeShape) => boolean = () => true,
): Promise<RemoteCluster | null> {
  const projects = (await findComposeProjects(directory)).filter((each) => fits(shapeOf(each)));
  if (projects.length > 1) {
    const choices = projects.map((each) => `--leader ${runningIn(each)[0]?.url} for ${each.name}`);
    throw new KvctlError('usage', `${projects.length} projects of the Compose file run: choose one with ${choices.join(', or ')}`);
  }
  const [project = null] = projects;
  const running = project === null ? [] : runningIn(project);
  if (project === null || running.length === 0) return null;
  const { name, command, containers } = project;
  const withinMs = Math.min(START_MS, Math.max(...running.map(({ startedAt }) => startedAt + START_MS - Date.now()), 0));
  const ask = () => askNodes(running, { timeoutMs: REMOTE_RESPONSE_TIMEOUT_MS });
  const answers = await pollFor(ask, (some) => haveStarted(some, running.length), { withinMs, everyMs: POLL_MS, signal });
  const [entry] = answers;
  if (entry === undefined || !answers.every((answer) => running.some((container) => isFrom(container, answer)))) {
    const finding = `the containers of Compose project "${name}" run, but ${entry ? 'other nodes' : 'they do not'} respond at their ports on 127.0.0.1`;
    throw new KvctlError('unreachable', `${finding}: see \`${command} logs\`, or give --leader URL if Docker runs on another machine`);
  }
  const urlOf = (id: string): string | null | undefined => containers.find((container) => container.id === id)?.url;
  return {
    name,
    target: 'remote',
    option: '',
    token: running[0]?.environment.get('CLUSTER_TOKEN')?.trim() || null,
    store: entry.store,
    nodes: entry.members.map(({ id, url, public_url: publicUrl }) => ({ id, url: urlOf(id) ?? publicUrl ?? url, log: null })),
    entry: entry.node,
    lineage: answers.find(({ lineage }) => lineage !== null)?.lineage ?? null,
    failoverMs: entry.failover?.timeout_ms ?? 0,
    compose: { command, processes: new Map(containers.map(({ id, url, process }) => [id, url === null ? 'stopped' : process])) },
  };
}

/** Returns true if all running nodes respond, and a node that can lead them reaches them. */
function haveStarted(answers: readonly NodeStatus[], running: number): boolean {
  const isReady = ({ phase, members, replicas, cut_from: cut = [] }: NodeStatus): boolean => {
    if (cut.length > 0 || running < majorityOf(members.length)) return true;
    return phase === 'open' && replicas.filter(({ is_up: isUp }) => isUp).length >= running - 1;
  };
  return answers.length === running && answers.filter(({ role }) => role === 'leader').every(isReady);
}

/** The ports are not those of this machine if Docker runs on another one. A node of an older image does not report its container. */
function isFrom({ id, hostname, environment }: NodeContainer, answer: NodeStatus): boolean {
  if (answer.node !== id) return false;
  if (answer.hostname !== undefined) return answer.hostname === hostname;
  return answer.members.every((member) => environment.get('NODES')?.includes(`${member.id}=${member.url}`));
}
