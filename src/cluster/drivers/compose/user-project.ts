/** Finds the containers that a user has started from a Compose file, by the labels that every Compose sets. */

import { existsSync, realpathSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { host } from '../../../io/host/host.ts';
import type { ProcessState } from '../../state/observe.ts';
import { ASK_MS, OF_SERVICE, PROJECT_LABEL, SERVICE_LABEL, STATES } from './containers.ts';
import { docker } from './docker.ts';
import { containerProgram } from './program.ts';

export interface UserProject {
  readonly name: string;
  /** The words that select the project in its directory, like `docker compose`. */
  readonly command: string;
  readonly containers: readonly NodeContainer[];
}

export interface NodeContainer {
  /** The id of the node, which is also the name of its service. */
  readonly id: string;
  readonly containerId: string;
  readonly process: ProcessState;
  readonly hostname: string;
  /** In ms since 1970. */
  readonly startedAt: number;
  /** Null unless the node's port is published on 127.0.0.1 now. */
  readonly url: string | null;
  readonly environment: ReadonlyMap<string, string>;
}

/** The members of `docker inspect` that are read. */
interface Inspected {
  readonly Id: string;
  readonly State: { readonly Status: string; readonly StartedAt: string };
  readonly Config: { readonly Hostname: string; readonly Env: readonly string[] | null; readonly Labels: Readonly<Record<string, string>> };
  readonly NetworkSettings: {
    readonly Ports: Readonly<Record<string, readonly { readonly HostIp: string; readonly HostPort: string }[] | null>> | null;
  };
}

const DIRECTORY_LABEL = `${PROJECT_LABEL}.working_dir`;
const FILES_LABEL = `${PROJECT_LABEL}.config_files`;

/** Returns the id of the present container of a service; undefined if it has none. */
export async function findContainerId(project: string, service: string): Promise<string | undefined> {
  const labels = [OF_SERVICE, `${PROJECT_LABEL}=${project}`, `${SERVICE_LABEL}=${service}`];
  const filters = labels.flatMap((label) => ['--filter', `label=${label}`]);
  const listed = await docker(['ps', '--all', ...filters, '--format', '{{.ID}}'], { timeoutMs: ASK_MS });
  return listed.split('\n')[0] || undefined;
}

/** Returns the projects that have nodes of this file, running or not. Throws what `docker` throws. */
export async function projectsOf(file: string): Promise<UserProject[]> {
  const format = `{{.ID}}\t{{.Label "${DIRECTORY_LABEL}"}}\t{{.Label "${FILES_LABEL}"}}`;
  const listed = await docker(['ps', '--all', '--filter', `label=${OF_SERVICE}`, '--format', format], { timeoutMs: ASK_MS });
  // Only the native function corrects capitals, as in a drive letter.
  const isFile = (path: string): boolean => existsSync(path) && realpathSync.native(path) === realpathSync.native(file);
  const ids = listed.split('\n').flatMap((line) => {
    const [id = '', directory = '', files = ''] = line.split('\t');
    // docker-compose 1 records the files as they were typed. A comma separates them, but may also be part of a path.
    return [files, ...files.split(',')].some((name) => isFile(resolve(directory, basename(name)))) ? id : [];
  });
  if (ids.length === 0) return [];
  const inspected = JSON.parse(await docker(['inspect', ...ids], { timeoutMs: ASK_MS })) as readonly Inspected[];
  return [...Map.groupBy(inspected, ({ Config }) => Config.Labels[PROJECT_LABEL] ?? '')].flatMap(([name, members]) => {
    const containers = members.map(containerOf).filter(({ id, environment }) => environment.get('NODE_ID') === id);
    containers.sort((a, b) => a.id.localeCompare(b.id, 'en', { numeric: true }));
    return containers.length === 0 ? [] : { name, command: commandOf(name, members[0]?.Config.Labels ?? {}), containers };
  });
}

function containerOf({ Id, State, Config, NetworkSettings }: Inspected): NodeContainer {
  const environment = new Map(Config.Env?.map((line) => [line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1)]));
  const published = NetworkSettings.Ports?.[`${environment.get('PORT')}/tcp`]?.find(({ HostIp }) =>
    ['127.0.0.1', '0.0.0.0'].includes(HostIp),
  );
  return {
    id: Config.Labels[SERVICE_LABEL] ?? '',
    containerId: Id,
    process: STATES[State.Status] ?? 'stopped',
    startedAt: Date.parse(State.StartedAt),
    hostname: Config.Hostname,
    url: published === undefined ? null : `http://127.0.0.1:${published.HostPort}`,
    environment,
  };
}

function commandOf(project: string, labels: Inspected['Config']['Labels']): string {
  const program = composeOf(labels);
  const directory = basename(labels[DIRECTORY_LABEL] ?? '').toLowerCase();
  return project === directory.replace(/[^\w-]/g, '') ? program : `${program} -p ${host.quoteForShell(project)}`;
}

/** Returns the Compose that has created a container, because another one may not recognise it. */
function composeOf(labels: Inspected['Config']['Labels']): string {
  if ('io.podman.compose.version' in labels) return 'podman-compose';
  return labels['com.docker.compose.version']?.startsWith('1.') ? 'docker-compose' : `${containerProgram()} compose`;
}
