/** The state of the stand-in for Docker: containers, volumes, networks and images. A volume is a directory, and an image or a network only a name. */
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';

export const PROJECT_LABEL = 'com.docker.compose.project';
export const SERVICE_LABEL = 'com.docker.compose.service';

/** Docker would fail in the same way. */
export class DockerFailure extends Error {}
/** The stand-in does not know what Docker would do. It fails the test, even if kvctl ignores the error. */
export class UnknownToStandIn extends Error {}

export type Labels = Readonly<Record<string, string>>;

/** What a container runs. Its addresses and paths are translated to those of this machine. */
export interface Launch {
  readonly project: string;
  readonly service: string;
  /** Null for the command of the image. */
  readonly command: readonly string[] | null;
  readonly environment: Readonly<Record<string, string>>;
  /** The published ports. */
  readonly ports: readonly number[];
  /** The directories of its volumes, by their paths in the container. */
  readonly mounts: ReadonlyMap<string, string>;
}

export interface Program {
  /** Resolves with the exit code. */
  readonly ended: Promise<number>;
  signal(signal: NodeJS.Signals): void;
  /** Returns the output of `sh -c SCRIPT`. Without it, the image has no shell. */
  shell?(script: string): string;
  readonly isOutOfMemory?: boolean;
  readonly usage?: { readonly processes: number; readonly cpuPercent: number };
}

/** Starts the program of a container. `print` adds a line to its log. */
export type Runtime = (launch: Launch, print: (line: string) => void) => Program | Promise<Program>;

export interface Container {
  readonly id: string;
  readonly labels: Labels;
  readonly launch: Launch;
  /** Compose replaces the container if this changes. */
  readonly definition: string;
  readonly log: { readonly at: string; readonly text: string }[];
  readonly networks: Set<string>;
  state: 'created' | 'running' | 'paused' | 'exited';
  exitCode: number;
  startedAt: string;
  finishedAt?: string;
  program: Program | null;
}

export const isUp = ({ state }: Container): boolean => state === 'running' || state === 'paused';

export class Engine {
  readonly containers = new Map<string, Container>();
  readonly volumes = new Map<string, Labels>();
  readonly networks = new Map<string, Labels>();
  readonly images = new Set<string>();
  readonly #directory: string;
  readonly #runtime: Runtime;
  #count = 0;

  constructor(directory: string, runtime: Runtime) {
    this.#directory = directory;
    this.#runtime = runtime;
  }

  container(id: string): Container {
    const container = this.containers.get(id);
    if (container === undefined) throw new DockerFailure(`Error response from daemon: No such container: ${id}`);
    return container;
  }

  create(launch: Launch, labels: Labels, definition = ''): Container {
    const id = `container${++this.#count}`;
    const container: Container = {
      id,
      labels,
      launch,
      definition,
      log: [],
      networks: new Set(),
      state: 'created',
      exitCode: 0,
      startedAt: '0001-01-01T00:00:00Z',
      program: null,
    };
    this.containers.set(id, container);
    return container;
  }

  async start(container: Container): Promise<void> {
    if (isUp(container)) return;
    const print = (text: string) => void container.log.push({ at: new Date().toISOString().replace('Z', '000000Z'), text });
    const program = await this.#runtime(container.launch, print);
    Object.assign(container, { program, state: 'running', exitCode: 0, startedAt: new Date().toISOString() });
    void program.ended.then((exitCode) => Object.assign(container, { state: 'exited', exitCode, finishedAt: new Date().toISOString() }));
  }

  /** Returns when the container has ended. As in Docker, it is killed if it takes longer than `graceMs`. */
  async stop(container: Container, signal: NodeJS.Signals, graceMs = 10_000): Promise<void> {
    const { program } = container;
    if (program === null || !isUp(container)) return;
    program.signal(signal);
    program.signal('SIGCONT');
    const timer = setTimeout(() => program.signal('SIGKILL'), graceMs);
    await program.ended;
    clearTimeout(timer);
  }

  async remove(container: Container): Promise<void> {
    await this.stop(container, 'SIGKILL');
    this.containers.delete(container.id);
  }

  directoryOf(volume: string): string {
    return join(this.#directory, volume);
  }

  /** Returns its directory. A volume that exists stays as it is. */
  createVolume(name: string, labels: Labels): string {
    if (!this.volumes.has(name)) this.volumes.set(name, labels);
    mkdirSync(this.directoryOf(name), { recursive: true });
    return this.directoryOf(name);
  }

  removeVolume(name: string): void {
    const isUsed = [...this.containers.values()].some(({ launch }) => [...launch.mounts.values()].includes(this.directoryOf(name)));
    if (isUsed) throw new DockerFailure(`Error response from daemon: remove ${name}: volume is in use`);
    if (this.volumes.delete(name)) rmSync(this.directoryOf(name), { recursive: true, force: true });
  }
}
