/**
 * The containers of one submission: their Compose file, the commands for Docker and Compose, and the limits that they reach.
 *
 * The file is a restricted copy (sandbox.ts). Docker may see other files than this process, so Compose gets the text of
 * the file, and what containers may write to is copied into volumes.
 */

import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type CommandOptions, docker, engineResources, composeText as runCompose } from '../../../../cluster/drivers/compose/docker.ts';
import { listContainers, PROJECT_LABEL, type ServiceContainer } from '../../../../cluster/drivers/compose/list-containers.ts';
import { awakeNow } from '../../../../io/suspension.ts';
import { sleep, until } from '../../../../io/wait.ts';
import { KvctlError } from '../../../../lib/errors.ts';
import type { Ms } from '../../../../lib/units.ts';
import { failedStart } from '../grading-error.ts';
import type { ProgramRun } from '../servers.ts';
import type { SubmissionOptions, SubmissionPlan, Tester } from '../submission/plan.ts';
import { type Limits, LOGGING, limited, limitsFor, limitsReached, type Usage } from './limits.ts';
import { removeProject } from './remove-project.ts';
import { asMapping, type Copy, type YamlMapping } from './sandbox.ts';
import { projectNameOf } from './submission-projects.ts';
import { formatComposeFile } from './text.ts';

/** Time limit of a build, in ms, enough to download a base image and a few packages over a slow line. */
const BUILD_TIMEOUT_MS = 15 * 60_000;
const UP_TIMEOUT_MS = 5 * 60_000;
/** After Ctrl-C, a command that creates containers may run this long, so that the cleanup finds all of them. */
const CREATE_GRACE_MS = 10_000;
const QUERY_TIMEOUT_MS = 60_000;
/** How long removing is tried again, in ms. */
const REMOVE_TIMEOUT_MS = 15_000;
const POLL_MS = 200;
/** Docker says so if another program took a port since it was chosen. That is not a fault of the submission. */
const PORT_TAKEN = /external connectivity|port is already allocated|ports are not available|bind host port/i;
/** How often containers are started whose ports are taken. */
const MAX_STARTS = 5;
/** The lines with which Docker ends a failed build. They do not contain the reason. */
const BUILD_SUMMARY = /failed to solve|did not complete successfully|returned a non-zero code|Service '.*' failed to build/i;
const LOG_LINES = 15;
/** Enough for the report of a failed test. */
const PROGRAM_LINES = 60;
const MAX_LOG_CHARACTERS = 4_000;
/** The states in which a container has a process, or gets one again by itself. */
const RUNNING_STATES = ['running', 'restarting', 'paused'];
/** What services of a Compose file use, and the file declares. */
const RESOURCES = ['volumes', 'networks', 'secrets', 'configs'] as const;

export class Containers {
  readonly #document: {
    readonly services: Record<string, Record<string, unknown>>;
    volumes: Record<string, unknown>;
    networks?: YamlMapping;
    secrets?: YamlMapping;
    configs?: YamlMapping;
  };
  readonly #project: string;
  readonly #copies: readonly Copy[];
  /** null before `prepare`, and for an author who is trusted. */
  #limits: Limits | null = null;
  /** What to tell a student about each limit that a container has reached. */
  readonly #limitsReached = new Map<string, keyof Limits>();
  readonly #isTrusted: boolean;
  readonly #signal: AbortSignal;

  constructor({ sandboxed, imageName }: SubmissionPlan, { isTrusted, signal }: SubmissionOptions) {
    this.#document = structuredClone(sandboxed.document) as never;
    this.#copies = sandboxed.copies;
    this.#project = projectNameOf(imageName);
    this.#isTrusted = isTrusted;
    this.#signal = signal;
  }

  /** Returns the settings of a service. What is changed in them counts from its next start. */
  service(name: string): Record<string, unknown> {
    return this.#document.services[name] as Record<string, unknown>;
  }

  /**
   * Applies the limits, builds the images, and copies the host's files that the containers may write to into volumes.
   *
   * @param image any image that exists after the build. Copying needs a container, which is created from it and never runs.
   */
  async prepare(image: string, onLine: (line: string) => void): Promise<void> {
    await this.#applyLimits();
    await this.#build(Object.keys(this.#document.services), { onLine });
    await this.copyFiles(image);
  }

  /** Limits what the containers can use. For an author who is trusted, that is only what Docker keeps of their output. */
  async #applyLimits(): Promise<void> {
    const { services } = this.#document;
    if (!this.#isTrusted) {
      const { memory, processors, canLimitProcessors } = await engineResources();
      this.#limits = limitsFor(services, { memory, processors: canLimitProcessors ? processors : Infinity });
    }
    for (const [name, service] of Object.entries(services)) services[name] = this.#withLimits(service);
  }

  #withLimits(service: YamlMapping): Record<string, unknown> {
    return { ...(this.#limits === null ? service : limited(service, this.#limits)), logging: LOGGING };
  }

  async #build(services: readonly string[], options: Partial<CommandOptions> = {}): Promise<void> {
    const built = services.filter((name) => this.service(name)['build'] !== undefined);
    if (built.length === 0) return;
    // docker-compose 1 leaves the container of a failed build behind, unless it is told to remove it. Compose 2 ignores the option.
    const command = ['build', '--force-rm', ...built];
    // BuildKit reuses a file of an earlier build if the name of the context and the file's path, size and time are equal, as they can be
    // in two submissions. It does so only for the same client, and a new configuration directory makes a new client. Layers stay cached.
    const configuration = mkdtempSync(join(tmpdir(), 'kvctl-buildx-'));
    // The engine fetches the tokens of registries. The client would need the user's HTTPS_PROXY, which a submission could then read.
    const environment = { BUILDX_CONFIG: configuration, BUILDX_BUILDER: '', BUILDKIT_NO_CLIENT_TOKEN: '1' };
    await this.#runCompose(command, { ...options, environment, signal: this.#signal, timeoutMs: BUILD_TIMEOUT_MS })
      .catch(rethrowWithReason)
      .finally(() => rmSync(configuration, { recursive: true, force: true }));
  }

  /** Copies what containers may write to into volumes. Docker can remove these, also if their files belong to other users. */
  async copyFiles(image: string, copies = this.#copies): Promise<void> {
    for (const copy of copies) await this.#copy(copy, image);
  }

  async #copy({ source, name, isFile }: Copy, image: string): Promise<void> {
    const options = { timeoutMs: UP_TIMEOUT_MS, signal: this.#signal };
    const label = ['--label', `${PROJECT_LABEL}=${this.#project}`];
    const volume = await docker(['volume', 'create', ...label, `${this.#project}_${name}`], options);
    if (statSync(source, { throwIfNoEntry: false }) !== undefined) {
      // This container never runs: Docker copies into the volume through it. `/.` stands for what is in the directory.
      const id = await docker(['create', ...label, '--volume', `${volume}:/files`, image, 'none'], {
        ...options,
        graceMs: CREATE_GRACE_MS,
      });
      const copying = docker(['cp', '--archive', isFile ? source : `${source}/.`, `${id}:/files`], options);
      await copying.finally(() => docker(['rm', '--volumes', id], { timeoutMs: QUERY_TIMEOUT_MS }));
    }
    if (!isFile) {
      this.#document.volumes[name] = { external: true, name: volume };
      return;
    }
    const directory = await docker(['volume', 'inspect', '--format', '{{.Mountpoint}}', volume], options);
    for (const service of Object.values(this.#document.services)) {
      const { volumes } = service;
      if (Array.isArray(volumes))
        service['volumes'] = volumes.map((mount) =>
          typeof mount === 'string' ? mount.replace(`./${name}/`, () => `${directory}/`) : mount,
        );
    }
  }

  /**
   * Starts services. If one of their ports is taken, their containers are removed, and started again after `beforeRetry`.
   *
   * @param optionsAndServices the arguments of `compose up`
   */
  async start(optionsAndServices: readonly string[], beforeRetry: () => Promise<void>, onLine?: (line: string) => void): Promise<void> {
    for (let starts = 1; ; starts++) {
      try {
        await this.#runCompose(['up', '--detach', '--no-build', ...optionsAndServices], {
          signal: this.#signal,
          graceMs: CREATE_GRACE_MS,
          onLine,
        });
        return;
      } catch (error) {
        if (starts === MAX_STARTS || !(error instanceof KvctlError && PORT_TAKEN.test(error.detail.output ?? ''))) throw error;
      }
      // The options match no service, so `remove` ignores them.
      await this.remove(optionsAndServices);
      await beforeRetry();
    }
  }

  /** Starts the containers of these services again. Compose waits for what the file has a service depend on. */
  async startAgain(services: Iterable<string>): Promise<void> {
    this.#recordOutOfMemory(await this.list());
    await this.#runCompose(['start', ...services]);
  }

  /** Nodes are killed and not stopped, because the checks are about crashes, and many programs take ten seconds to stop. */
  kill(services: readonly string[]): Promise<void> {
    return this.#runDockerOn(['kill'], services, RUNNING_STATES);
  }

  remove(services: readonly string[]): Promise<void> {
    return this.#runDockerOn(['rm', '--force', '--volumes'], services);
  }

  /** Has Docker do something to the containers of these services, which takes a tenth of the time that Compose needs for it. */
  async #runDockerOn(command: readonly string[], services: readonly string[], states?: readonly string[]): Promise<void> {
    const containers = (await this.list()).filter(({ service, state }) => services.includes(service) && states?.includes(state) !== false);
    if (containers.length === 0) return;
    this.#recordOutOfMemory(containers);
    await docker([...command, ...containers.map(({ id }) => id)], { timeoutMs: UP_TIMEOUT_MS });
  }

  list(): Promise<readonly ServiceContainer[]> {
    return listContainers({ project: this.#project, timeoutMs: QUERY_TIMEOUT_MS });
  }

  /** Returns the container of this service; one without an id and a state if there is none. */
  async find(name: string): Promise<Pick<ServiceContainer, 'id' | 'service' | 'state'>> {
    return (await this.list()).find(({ service }) => service === name) ?? { id: '', service: name, state: '' };
  }

  /** Returns what a shell in the container of this service prints; an empty text if the command fails, as where the image has no shell. */
  async exec(service: string, command: string): Promise<string> {
    return docker(['exec', (await this.find(service)).id, 'sh', '-c', command], { timeoutMs: QUERY_TIMEOUT_MS }).catch(() => '');
  }

  /** Runs a service that ends by itself, with the same restrictions, and removes its container. */
  async run(
    { name, service, resources, copies }: Omit<Tester, 'refused' | 'missingDependencies'>,
    image: string,
    withinMs: Ms,
  ): Promise<ProgramRun> {
    const { services } = this.#document;
    // Old versions of the format have no secrets and configs, not even empty ones.
    for (const kind of RESOURCES)
      if (resources[kind] !== undefined) this.#document[kind] = { ...asMapping(resources[kind]), ...this.#document[kind] };
    services[name] = this.#withLimits(service);
    try {
      await this.copyFiles(image, copies);
      // Compose builds an image by itself only if there is none, and not after a change of the test.
      await this.#build([name]);
      await this.#runCompose(['up', '--detach', '--no-deps', name], {
        timeoutMs: BUILD_TIMEOUT_MS,
        signal: this.#signal,
        graceMs: CREATE_GRACE_MS,
      });
      const startMs = awakeNow();
      const hasEnded = async () => !RUNNING_STATES.includes((await this.find(name)).state);
      const polling = { withinMs, everyMs: POLL_MS, slowingToMs: 5 * POLL_MS, signal: this.#signal };
      const hasTimedOut = (await until(hasEnded, polling)) === null;
      const seconds = Math.round((awakeNow() - startMs) / 1000);
      const output = (await this.readOutput(name, PROGRAM_LINES)).replace(/^[\w.-]+ +\| ?/gm, '');
      const code = await docker(['inspect', '--format', '{{.State.ExitCode}}', (await this.find(name)).id], {
        timeoutMs: QUERY_TIMEOUT_MS,
      });
      return { exitCode: hasTimedOut ? null : Number(code), output, seconds };
    } finally {
      await this.remove([name]);
      delete services[name];
    }
  }

  /** Returns one sentence per limit that a container has reached since `prepare`. */
  async limitsReached(): Promise<readonly string[]> {
    try {
      const containers = await this.list();
      const up = containers.filter(({ state }) => RUNNING_STATES.includes(state));
      if (this.#limits !== null && up.length > 0) {
        const format = ['--no-stream', '--format', '{{.ID}} {{.PIDs}} {{.CPUPerc}}'];
        const lines = await docker(['stats', ...format, ...up.map(({ id }) => id)], { timeoutMs: QUERY_TIMEOUT_MS });
        for (const [id, processes = '', percent = ''] of lines.split('\n').map((line) => line.split(' '))) {
          const service = up.find((each) => each.id === id)?.service;
          if (service !== undefined)
            this.#recordUsage(service, { processes: Number(processes), processors: Number.parseFloat(percent) / 100 });
        }
      }
      this.#recordOutOfMemory(containers);
      // Called only for its side effect: `readOutput` records the limits that the output of an ended container mentions.
      for (const container of containers) if (!up.includes(container)) await this.readOutput(container.service);
    } catch (error) {
      // Docker may be too busy to answer. What is known already counts.
      if (!(error instanceof KvctlError)) throw error;
    }
    return [...this.#limitsReached.keys()];
  }

  /** True if a container reached a limit that keeps a program from starting. The CPU limit only slows it down. */
  get hasHitFatalLimit(): boolean {
    return [...this.#limitsReached.values()].some((limit) => limit !== 'processors');
  }

  /** Records which containers ran out of memory. Docker resets that flag when it restarts them. */
  #recordOutOfMemory(containers: readonly ServiceContainer[]): void {
    for (const { service, isOutOfMemory } of containers) this.#recordUsage(service, { isOutOfMemory });
  }

  #recordUsage(service: string, usage: Usage): void {
    if (this.#limits !== null)
      for (const [limit, sentence] of limitsReached(service, usage, this.#limits)) this.#limitsReached.set(sentence, limit);
  }

  /** Returns the last lines that a service has printed, and records if they say that it could start no more processes. */
  async readOutput(service: string, lines = LOG_LINES): Promise<string> {
    const logs = await this.#runCompose(['logs', '--no-color', '--tail', `${lines}`, service], { timeoutMs: QUERY_TIMEOUT_MS }).catch(
      () => '',
    );
    // docker-compose 1.29 begins with a line of its own.
    const output = logs.replace(/^Attaching to .*\n?/, '').trim();
    this.#recordUsage(service, { output });
    return output.slice(-MAX_LOG_CHARACTERS);
  }

  /** Removes the containers and volumes between two starts, so that the next is like the first. Unlike `removeAll`, it tries once. */
  async reset(): Promise<void> {
    this.#recordOutOfMemory(await this.list());
    await removeProject(this.#project);
  }

  /**
   * The final cleanup: removes the containers, volumes and networks, and retries until they are gone. Images are kept, so that the next
   * check of the directory builds only changes.
   */
  async removeAll(): Promise<void> {
    let lastError = 'Docker did not remove all of them';
    const remove = () =>
      removeProject(this.#project).catch((error: unknown) => {
        if (!(error instanceof KvctlError)) throw error;
        lastError = error.message;
        return false;
      });
    const attempt = async () => {
      if (!(await remove())) return false;
      if (!this.#signal.aborted) return true;
      // A command may have been ended after its grace period, and the engine then goes on with what it was asked to start.
      await sleep(2 * POLL_MS);
      return remove();
    };
    if ((await until(attempt, { withinMs: REMOVE_TIMEOUT_MS, everyMs: 2 * POLL_MS })) !== null) return;
    throw new KvctlError('node_failed', `${lastError}\nThe next \`kvctl check\` removes them`);
  }

  #runCompose(args: readonly string[], options: Partial<CommandOptions> = {}): Promise<string> {
    const inherits = this.#isTrusted ? 'all' : 'docker';
    return runCompose(this.#project, formatComposeFile(this.#document), args, { timeoutMs: UP_TIMEOUT_MS, inherits, ...options });
  }
}

/** Rethrows the error of a build with the line that has its reason first, because many lines of Docker's output are around it. */
export function rethrowWithReason(error: unknown): never {
  if (!(error instanceof KvctlError) || error.code !== 'node_failed') throw error;
  const lines = error.detail.output?.split('\n') ?? [];
  const isReason = (line: string) => /\b(error|fatal|not found|no such file)\b/i.test(line);
  const reason = lines.find((line) => isReason(line) && !BUILD_SUMMARY.test(line)) ?? lines.find(isReason);
  if (reason === undefined) throw error;
  const text = reason.replace(/^[\s>]*(#\d+ )?([\d.]+ )?/, '').trim();
  throw failedStart('build', `expected the images to build, got: ${text}\n${error.message}`, error.detail.output, error);
}
