/**
 * Lists the containers of Compose services. They are found by the labels that every Compose sets, because their names differ.
 *
 * It asks `ps` only for ids, and reads the rest from `inspect`, because the templates of `ps` differ between Docker and the versions of
 * Podman. The list is that of one container engine and one user: containers may run although it is empty.
 */
import { parseJson } from '../../../lib/text.ts';
import { docker } from './docker.ts';

/** Time limit of listing and inspecting, in ms, which is slow while Docker is busy. */
export const QUERY_TIMEOUT_MS = 15_000;

export const PROJECT_LABEL = 'com.docker.compose.project';
export const PODMAN_COMPOSE_LABEL = 'io.podman.compose.version';
const SERVICE_LABEL = 'com.docker.compose.service';
/** Unlike the project and the service, this label is not inherited from an image that Compose has built. */
const NUMBER_LABEL = 'com.docker.compose.container-number';
const ONE_OFF_LABEL = 'com.docker.compose.oneoff';
const SHORT_ID_LENGTH = 12;
/** Higher exit codes come from a signal, as after `compose kill`. */
const LAST_ERROR_CODE = 128;
/** The exit code after SIGKILL, which the kernel also sends at the memory limit. */
const KILLED = 137;

export type Labels = Readonly<Record<string, string>>;
/** The published addresses of each port, such as `8000/tcp`. */
type PublishedPorts = Readonly<Record<string, readonly { readonly HostIp: string; readonly HostPort: string }[] | null>>;

export interface ServiceContainer {
  /** As short as `ps` and `stats` print it. */
  readonly id: string;
  readonly project: string;
  readonly service: string;
  /** The container engine's word: running, paused, exited, … */
  readonly state: string;
  readonly exitCode: number;
  /** True if it could not start, or if its program has ended with an error or for lack of memory, and not on purpose. */
  readonly hasFailed: boolean;
  /** Why the container engine could not start it the last time; null if it could. */
  readonly startError: string | null;
  /** True if any of its processes was killed for lack of memory. */
  readonly isOutOfMemory: boolean;
  /** The memory limit at which the container was ended: 0 if it has none, and null if it was not ended for lack of memory. */
  readonly exceededMemoryBytes: number | null;
  /** In ms since 1970. */
  readonly startedAt: number;
  /** When it was last started or has last ended, in ms since 1970. */
  readonly changedAt: number;
  readonly isConnected: boolean;
  readonly hostname: string;
  readonly labels: Labels;
  readonly environment: ReadonlyMap<string, string>;
  readonly ports: PublishedPorts;
}

/** The fields of `docker inspect` that are read. */
interface InspectedContainer {
  readonly Id: string;
  readonly Name: string;
  readonly State: {
    readonly Status: string;
    readonly ExitCode: number;
    readonly Error?: string;
    readonly OOMKilled: boolean;
    readonly StartedAt: string;
    readonly FinishedAt: string;
  };
  readonly Config: { readonly Hostname: string; readonly Env: readonly string[] | null; readonly Labels: Labels };
  readonly HostConfig?: { readonly Memory: number };
  readonly NetworkSettings: { readonly Ports: PublishedPorts | null; readonly Networks?: object | null };
}

interface ContainerQuery {
  /** By default, all projects. */
  readonly project?: string;
  readonly timeoutMs?: number | undefined;
}

/** Returns the containers, running or not, except those of `compose run`. Throws what `docker` throws. */
export async function listContainers({ project, timeoutMs = QUERY_TIMEOUT_MS }: ContainerQuery = {}): Promise<ServiceContainer[]> {
  const ofProject = project === undefined ? PROJECT_LABEL : `${PROJECT_LABEL}=${project}`;
  const filters = [ofProject, NUMBER_LABEL].flatMap((label) => ['--filter', `label=${label}`]);
  const listIds = async (): Promise<string[]> => {
    const text = await docker(['ps', '--all', '--quiet', ...filters], { timeoutMs });
    return text.split('\n').filter(Boolean);
  };
  // Docker may list a broken container but refuse to inspect it. When all projects are listed, the other containers are still returned.
  const acceptsPartial = project === undefined ? (stdout: string): boolean => Array.isArray(parseJson(stdout)) : undefined;
  // `inspect` fails if a container is removed after the listing. It is then repeated with the remaining containers.
  let ids = await listIds();
  while (ids.length > 0) {
    try {
      const inspected: readonly InspectedContainer[] = JSON.parse(await docker(['inspect', ...ids], { timeoutMs, acceptsPartial }));
      return inspected.filter((container) => !isOfComposeRun(container)).map(toServiceContainer);
    } catch (error) {
      const present = await listIds();
      const remaining = ids.filter((id) => present.includes(id));
      const wasAnyRemovedMeanwhile = remaining.length < ids.length;
      if (!wasAnyRemovedMeanwhile) throw error;
      ids = remaining;
    }
  }
  return [];
}

/**
 * Returns true for a container of `compose run`. podman-compose sets no label for that, but ends its default name with `tmp` and a number.
 */
function isOfComposeRun({ Name, Config: { Labels } }: InspectedContainer): boolean {
  if (Labels[ONE_OFF_LABEL] === 'True') return true;
  return PODMAN_COMPOSE_LABEL in Labels && /[_-]tmp\d{1,5}$/.test(Name);
}

function toServiceContainer({ Id, State, Config, HostConfig, NetworkSettings }: InspectedContainer): ServiceContainer {
  const hasExited = State.Status === 'exited';
  const lackedMemory = hasExited && State.OOMKilled && State.ExitCode === KILLED;
  const startError = ((hasExited || State.Status === 'created') && State.Error) || null;
  return {
    id: Id.slice(0, SHORT_ID_LENGTH),
    project: Config.Labels[PROJECT_LABEL] ?? '',
    service: Config.Labels[SERVICE_LABEL] ?? '',
    state: State.Status,
    exitCode: State.ExitCode,
    startError,
    hasFailed: startError !== null || lackedMemory || (hasExited && State.ExitCode > 0 && State.ExitCode <= LAST_ERROR_CODE),
    isOutOfMemory: State.OOMKilled,
    exceededMemoryBytes: lackedMemory ? (HostConfig?.Memory ?? 0) : null,
    startedAt: Date.parse(State.StartedAt),
    changedAt: Math.max(...[State.StartedAt, State.FinishedAt].map((time) => Date.parse(time) || 0)),
    isConnected: Object.keys(NetworkSettings.Networks ?? {}).length > 0,
    hostname: Config.Hostname,
    labels: Config.Labels,
    environment: new Map(Config.Env?.map(splitVariable)),
    ports: NetworkSettings.Ports ?? {},
  };
}

function splitVariable(line: string): [name: string, value: string] {
  const at = line.indexOf('=');
  return [line.slice(0, at), line.slice(at + 1)];
}
