/** Finds the containers that a user has started from a Compose file, by the labels that every Compose sets. */

import { existsSync, realpathSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { host } from '../../../io/host/host.ts';
import { compareNodeIds } from '../../../lib/node-order.ts';
import type { ProcessState } from '../../state/observe.ts';
import { PROCESS_STATES } from './containers.ts';
import { type Labels, listContainers, PODMAN_COMPOSE_LABEL, PROJECT_LABEL, type ServiceContainer } from './list-containers.ts';
import { containerProgram } from './program.ts';
import { isDefaultProject, projectNameOf } from './project-name.ts';

export interface UserProject {
  readonly name: string;
  /** The Compose file through which kvctl has found the project. */
  readonly file: string;
  /** The words that select the project in its directory, like `docker compose`. */
  readonly command: string;
  /** Null if another Compose has created the containers. */
  readonly podmanComposeVersion: string | null;
  /** The directories other than that of `file` from which containers were created, if they still exist. */
  readonly otherDirectories: readonly string[];
  /** When a container was last started or has last ended, in ms since 1970. */
  readonly changedAt: number;
  readonly containers: readonly NodeContainer[];
}

export interface NodeContainer {
  /** The id of the node, which is also the name of its service. */
  readonly id: string;
  readonly containerId: string;
  readonly process: ProcessState;
  readonly exitCode: number;
  readonly hasFailed: boolean;
  readonly startError: ServiceContainer['startError'];
  /** True if the node has failed because of its variables. */
  readonly hasRefusedSetting: boolean;
  readonly exceededMemoryBytes: ServiceContainer['exceededMemoryBytes'];
  readonly hostname: string;
  /** In ms since 1970. */
  readonly startedAt: number;
  /** Null unless the node's port is published on 127.0.0.1 now. */
  readonly url: string | null;
  readonly environment: ReadonlyMap<string, string>;
}

const DIRECTORY_LABEL = `${PROJECT_LABEL}.working_dir`;
const FILES_LABEL = `${PROJECT_LABEL}.config_files`;
/** The exit code of a node that refuses its variables. */
const INVALID_SETTING = 2;
/** The published addresses that include 127.0.0.1. Podman 4 has an empty text for all addresses. */
const WITH_LOOPBACK = ['127.0.0.1', '0.0.0.0', ''];

/** Returns the id of the present container of a service; undefined if it has none. */
export async function findContainerId(project: string, service: string): Promise<string | undefined> {
  const containers = await listContainers({ project });
  return containers.find((container) => container.service === service)?.id;
}

/**
 * Returns the project that Compose would use for this file, running or not. Compose identifies it by its name alone, so its containers may
 * come from other directories. If it has no containers, returns the projects that were started from this file with `-p`.
 * Throws what `docker` throws.
 */
export async function listProjectsOfFile(file: string, timeoutMs?: number): Promise<UserProject[]> {
  const byProject = Map.groupBy((await listContainers({ timeoutMs })).filter(isNode), ({ project }) => project);
  const name = projectNameOf(file);
  const named = byProject.get(name);
  if (named !== undefined) return [toProject(name, file, named)];
  if (process.env['COMPOSE_PROJECT_NAME']) return [];
  const ofFile = [...byProject].filter(([, containers]) => containers.some(({ labels }) => isOfFile(labels, file)));
  return ofFile.map(([other, containers]) => toProject(other, file, containers));
}

/** Returns the project with its present containers, which may be none. Throws what `docker` throws. */
export async function reloadProject(project: UserProject): Promise<UserProject> {
  const containers = (await listContainers({ project: project.name })).filter(isNode);
  return containers.length === 0 ? { ...project, containers: [] } : toProject(project.name, project.file, containers);
}

function isNode({ service, environment }: ServiceContainer): boolean {
  return environment.get('NODE_ID') === service;
}

function toProject(name: string, file: string, listed: readonly ServiceContainer[]): UserProject {
  const containers = listed.toSorted((a, b) => compareNodeIds(a.service, b.service));
  const labels = containers[0]?.labels ?? {};
  const program = composeProgram(labels);
  const directories = new Set(containers.map((container) => container.labels[DIRECTORY_LABEL] ?? ''));
  return {
    name,
    file,
    command: isDefaultProject(name, file) ? program : `${program} -p ${host.quoteForShell(name)}`,
    podmanComposeVersion: labels[PODMAN_COMPOSE_LABEL] ?? null,
    otherDirectories: [...directories].filter((directory) => existsSync(directory) && !isSamePath(directory, dirname(file))),
    changedAt: Math.max(...containers.map(({ changedAt }) => changedAt)),
    containers: containers.map(toNodeContainer),
  };
}

/** Returns the project of any Compose file that has published the port; null if none has. Throws what `docker` throws. */
export async function findProjectWithPort(port: number): Promise<{ readonly name: string; readonly command: string } | null> {
  const hasPort = ({ ports }: ServiceContainer): boolean =>
    Object.values(ports).some((all) => all?.some(({ HostPort }) => Number(HostPort) === port));
  const container = (await listContainers()).find(hasPort);
  if (container === undefined) return null;
  return { name: container.project, command: `${composeProgram(container.labels)} -p ${host.quoteForShell(container.project)}` };
}

function isOfFile({ [DIRECTORY_LABEL]: directory = '', [FILES_LABEL]: files = '' }: Labels, file: string): boolean {
  // docker-compose 1 records the files as they were typed, which may be relative paths, so only their names are looked up in the project's
  // directory. A comma separates the files, but may also be part of a path, so the whole label is tried as well as its parts.
  const paths = [files, ...files.split(',')].map((name) => resolve(directory, basename(name)));
  return paths.some((path) => existsSync(path) && isSamePath(path, file));
}

/** Only the native function corrects capitals, as in a drive letter. */
function isSamePath(a: string, b: string): boolean {
  return realpathSync.native(a) === realpathSync.native(b);
}

function toNodeContainer(container: ServiceContainer): NodeContainer {
  const { id, service, state, exitCode, hasFailed, startError, exceededMemoryBytes, startedAt, hostname, environment, ports } = container;
  const published = ports[`${environment.get('PORT')}/tcp`]?.find(({ HostIp }) => WITH_LOOPBACK.includes(HostIp));
  const url = published === undefined ? null : `http://127.0.0.1:${published.HostPort}`;
  const hasRefusedSetting = hasFailed && exitCode === INVALID_SETTING;
  const process = PROCESS_STATES[state] ?? 'stopped';
  return {
    id: service,
    containerId: id,
    process,
    exitCode,
    hasFailed,
    startError,
    hasRefusedSetting,
    exceededMemoryBytes,
    startedAt,
    hostname,
    url,
    environment,
  };
}

/** Returns the Compose that has created a container, because another one may not recognise it. */
function composeProgram(labels: Labels): string {
  if (PODMAN_COMPOSE_LABEL in labels) return 'podman-compose';
  return labels['com.docker.compose.version']?.startsWith('1.') ? 'docker-compose' : `${containerProgram()} compose`;
}
