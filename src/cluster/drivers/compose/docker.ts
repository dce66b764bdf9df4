/**
 * Runs the command lines of Docker and Compose, without a shell, with a time limit, and with errors that say what to do.
 *
 * "Docker" is the program that program.ts chooses, and may be Podman under either name. Compose is its command `compose` or, where that
 * is missing, `docker-compose` (1.29 and newer) or `podman-compose`.
 *
 * Each command runs in a process group of its own, so that Ctrl-C in the terminal reaches only kvctl, which decides whether the command
 * ends. Otherwise half of a `compose up` would go on inside Docker.
 *
 * In this file and in the error code `no_engine`, "engine" means the container engine (the daemon of Docker, or Podman), and not a
 * database.
 */

import { basename, isAbsolute } from 'node:path';
import { execa } from 'execa';
import { findInPath } from '../../../io/find-in-path.ts';
import { host } from '../../../io/host/host.ts';
import { afterAwake } from '../../../io/suspension.ts';
import { KvctlError } from '../../../lib/errors.ts';
import { containerProgram } from './program.ts';

export interface CommandOptions {
  /** Time limit in ms, after which the command is ended and an error is thrown; 0 for none. */
  readonly timeoutMs: number;
  /** Ends the command when it aborts, or when this process ends. Without a signal the command always runs to its end. */
  readonly signal?: AbortSignal | undefined;
  /**
   * How long the command may still run after the signal, in ms. The engine finishes the creation of a container even if its client has
   * ended, and lists it only then.
   */
  readonly graceMs?: number | undefined;
  /** Variables that the command gets in addition to those of this process. */
  readonly environment?: Readonly<Record<string, string>> | undefined;
  /**
   * Which variables of this process the command inherits, by default all. A Compose file can copy each of them into its
   * containers, so Compose gets `none` while it resolves the file of another author. With `docker`, the command gets only the variables
   * that Docker needs to reach its engine.
   */
  readonly inherits?: 'all' | 'docker' | 'none';
  /** Called with each line of stdout and stderr as it comes. */
  readonly onLine?: ((line: string) => void) | undefined;
  /** What the command reads from its standard input; by default nothing. */
  readonly input?: string | Uint8Array | undefined;
  /** Returns true if this output of a failed command is a result, because the command has failed for only some of its arguments. */
  readonly acceptsPartial?: ((stdout: string) => boolean) | undefined;
  /** An open file descriptor that receives stdout and stderr; the result is then empty. */
  readonly into?: number | undefined;
}

/** Timeout of a read-only command of Docker or Compose, in ms. docker-compose 1.29 takes half a second even on an idle machine. */
export const QUERY_TIMEOUT_MS = 15_000;
/** These patterns match the messages of Docker 20 to 28 and of both versions of Compose. `dockerError` defines their precedence. */
const PERMISSION_DENIED = /permission denied .*docker (?:daemon|api)|PermissionError|docker\w{0,30}: Access is denied/is;
const DAEMON_UNREACHABLE =
  /cannot connect to the docker daemon|failed to connect to the docker api|error during connect|couldn't connect to docker daemon|error while fetching server api version/i;
/** While Docker Desktop is stopped, `docker` and `docker-compose` in WSL are scripts that print this. */
const DESKTOP_STOPPED = /could not be found in this WSL 2 distro/;
/** Podman on macOS has no machine that runs, or a client of Docker gets no connection to Podman's socket. */
const PODMAN_UNREACHABLE = /cannot connect to podman|connect to the docker (?:daemon|api) at \S{0,200}podman/i;
export const START_PODMAN_SOCKET = 'systemctl --user start podman.socket';
/** The engine refuses Docker or Compose because one of them is too old for the other. */
const VERSION_MISMATCH = /client version \S+ is too (?:old|new)[^"\n]*/i;
/** Commands of Docker that have subcommands, like `docker network connect`. */
const COMMAND_GROUPS = new Set(['buildx', 'compose', 'container', 'image', 'network', 'system', 'volume']);
/** How many lines of a failed command's output an error shows. */
const LAST_LINES = 20;

/**
 * Returns the stdout of `docker ARGS` without its last line feed. Throws `no_engine`,
 * `interrupted`, or `node_failed` with Docker's message.
 */
export async function docker(args: readonly string[], options: CommandOptions): Promise<string> {
  return run([requireProgram(), ...args], options);
}

function requireProgram(): string {
  const program = containerProgram();
  if (program === null) throw noDocker();
  return program;
}

export interface ComposeProject {
  readonly project: string;
  /** The compose file, absolute. */
  readonly file: string;
}

/** Like `docker`, for a Compose command on one project. */
export async function compose({ project, file }: ComposeProject, args: readonly string[], options: CommandOptions): Promise<string> {
  const { command } = await findCompose();
  const program = options.inherits === 'none' ? await standaloneCommand(command) : command;
  return run([...program, '--project-name', project, '--file', file, ...args], options);
}

/**
 * Returns a Compose command that needs no variables: its absolute path, and a plugin as a separate program, because `docker`
 * finds its plugins by HOME and DOCKER_CONFIG.
 */
async function standaloneCommand([program = '', ...plugin]: readonly string[]): Promise<readonly string[]> {
  if (plugin.length > 0) {
    const format = '{{range .ClientInfo.Plugins}}{{if eq .Name "compose"}}{{.Path}}{{end}}{{end}}';
    const { stdout } = await execute([program, 'info', '--format', format], { timeoutMs: QUERY_TIMEOUT_MS });
    if (stdout !== '') return [stdout];
  }
  return [findInPath(program) ?? program, ...plugin];
}

/**
 * Like `compose`, for a generated file that refers to no other file. Compose gets it on stdin, because it may see other files than
 * this process: a snap sees no hidden directory, and none in /tmp.
 */
export async function composeText(project: string, text: string, args: readonly string[], options: CommandOptions): Promise<string> {
  const { command } = await findCompose();
  return run([...command, '--project-name', project, '--file', '-', ...args], { ...options, input: text });
}

export interface ComposeFound {
  readonly command: readonly string[];
  readonly version: string;
}

/** The result of `findCompose`, by the value of PATH. */
const composeByPath = new Map<string | undefined, Promise<ComposeFound>>();

/** Returns the Compose command of this machine. Throws `no_engine`, which says what was tried. */
export function findCompose(): Promise<ComposeFound> {
  const path = process.env['PATH'];
  const known = composeByPath.get(path);
  if (known !== undefined) return known;
  const search = searchCompose();
  composeByPath.set(path, search);
  // Do not cache a failure, because Compose may be installed while this process runs.
  search.catch(() => composeByPath.delete(path));
  return search;
}

async function searchCompose(): Promise<ComposeFound> {
  const program = requireProgram();
  const candidates = [[program, 'compose'], [`${program}-compose`]];
  for (const command of candidates) {
    const { stdout, exitCode, output } = await execute([...command, 'version', '--short'], { timeoutMs: QUERY_TIMEOUT_MS });
    if (exitCode === 0) return { command, version: stdout.replace(/^v/, '') };
    if (DESKTOP_STOPPED.test(output)) throw dockerError(output);
  }
  const missing = program === 'podman' ? 'podman-compose 1.6 or newer' : 'the Compose plugin of Docker';
  throw new KvctlError(
    'no_engine',
    `expected Docker Compose, but neither \`${program} compose\` nor \`${program}-compose\` works: install ${missing}`,
    { looked_for: candidates.map((candidate) => candidate.join(' ')) },
  );
}

/** Returns the version of the Docker engine. Throws `no_engine` if it does not respond. */
export function dockerVersion(): Promise<string> {
  return docker(['version', '--format', '{{.Server.Version}}'], { timeoutMs: QUERY_TIMEOUT_MS });
}

/** Throws `no_engine` if Compose cannot talk to this engine, for example because it is too old for it. */
export async function requireCompatibleCompose(): Promise<void> {
  await composeText('kvctl-doctor', 'services: { none: { image: none } }', ['ps', '--quiet'], { timeoutMs: QUERY_TIMEOUT_MS });
}

/** Returns the output of `docker info` for a template. Podman has other fields. Throws `no_engine` if the engine does not respond. */
export async function dockerInfo(templates: { readonly docker: string; readonly podman: string }): Promise<string> {
  const ask = (template: string): Promise<string> => docker(['info', '--format', template], { timeoutMs: QUERY_TIMEOUT_MS });
  try {
    return await ask(templates.docker);
  } catch (error) {
    if (error instanceof KvctlError && error.detail.output?.includes("can't evaluate field")) return ask(templates.podman);
    throw error;
  }
}

export interface EngineResources {
  /** In bytes. */
  readonly memory: number;
  readonly processors: number;
  /** Often false for a rootless engine, which then refuses to start a container that has a CPU limit. */
  readonly canLimitProcessors: boolean;
}

export async function engineResources(): Promise<EngineResources> {
  const text = await dockerInfo({
    docker: '{{.MemTotal}} {{.NCPU}} {{.CPUCfsQuota}}',
    podman: '{{.Host.MemTotal}} {{.Host.CPUs}} {{range .Host.CgroupControllers}}{{if eq . "cpu"}}true{{end}}{{end}}',
  });
  const [memory, processors, hasQuota] = text.split(' ');
  return { memory: Number(memory), processors: Number(processors), canLimitProcessors: hasQuota === 'true' };
}

export async function run(command: readonly string[], options: CommandOptions): Promise<string> {
  const { exitCode, isMissing, isCanceled, timedOut, stdout, output } = await execute(command, options);
  if (exitCode === 0) return stdout;
  if (exitCode !== null && options.acceptsPartial?.(stdout)) return stdout;
  const shown = commandName(command);
  if (isMissing) throw new KvctlError('no_engine', `expected ${command[0]} on the PATH, it is gone`);
  if (isCanceled) throw new KvctlError('interrupted', `interrupted while running \`${shown}\``);
  if (timedOut) {
    throw new KvctlError(
      'no_engine',
      `expected \`${shown}\` to end within ${options.timeoutMs / 1000} s, it did not: see whether \`${containerProgram()} version\` answers`,
      { is_timed_out: true },
    );
  }
  const engineError = dockerError(output);
  if (engineError !== null) throw engineError;
  const endOfOutput = lastLines(output);
  throw new KvctlError('node_failed', `expected \`${shown}\` to work, got:\n${endOfOutput}`, { exit_code: exitCode, output: endOfOutput });
}

interface DockerOutcome {
  readonly exitCode: number | null;
  readonly isMissing: boolean;
  readonly isCanceled: boolean;
  readonly timedOut: boolean;
  readonly stdout: string;
  /** The whole output, stdout and stderr. */
  readonly output: string;
}

async function execute([file = '', ...args]: readonly string[], options: CommandOptions): Promise<DockerOutcome> {
  const { timeoutMs, signal, graceMs, environment = {}, inherits = 'all', onLine, input, into } = options;
  // With a grace period, the command is not ended by `signal`, but by `graceOver`, which aborts `graceMs` later.
  const hasGrace = graceMs !== undefined && signal?.aborted === false;
  const graceOver = new AbortController();
  // execa ends a command together with this process, unless the command is detached. A command without a signal must run to its end, and
  // `endAfterGrace` ends one that has a grace period.
  const isEndedWithProcess = signal !== undefined && !hasGrace;
  // execa's types accept only literal numbers as file descriptors.
  const destination = into === undefined ? 'pipe' : (into as 3);
  const child = execa(file, args, {
    stdio: [input === undefined ? 'ignore' : 'pipe', destination, destination],
    // With its file on stdin, Compose would load `.env` from the current directory, so it runs in `/`.
    ...(input === undefined ? {} : { input, cwd: '/' }),
    all: true,
    reject: false,
    // `sharesCtrlC` is false on Windows, where the children of a detached command would open windows.
    detached: host.sharesCtrlC && !isEndedWithProcess,
    // `docker compose` is a child of `docker`, which does not pass signals on in Docker 24. The child would keep the output open.
    killDescendants: true,
    // A command without a time limit, such as `docker logs --follow`, can print without end, so its output is not collected.
    buffer: timeoutMs > 0,
    env: { ...inheritedVariables(process.env, inherits), ...environment },
    extendEnv: false,
    ...(signal === undefined ? {} : { cancelSignal: hasGrace ? graceOver.signal : signal }),
  });
  let timedOut = false;
  const expire = (): void => {
    timedOut = true;
    child.kill();
  };
  // The timeout of execa would expire while the machine sleeps.
  if (timeoutMs > 0) {
    const cancelTimeout = afterAwake(timeoutMs, expire);
    void child.then(cancelTimeout);
  }
  if (hasGrace) endAfterGrace(child, signal, graceMs, graceOver);
  if (onLine !== undefined) for await (const line of child.iterable({ from: 'all' })) onLine(`${line}`);
  const { exitCode, code, isCanceled, stdout, all } = await child;
  return {
    exitCode: exitCode ?? null,
    // On Windows, execa passes an unknown program to cmd, which ends with an exit code.
    isMissing: code === 'ENOENT' || (exitCode !== 0 && !isAbsolute(file) && findInPath(file) === null),
    isCanceled: isCanceled || (hasGrace && signal.aborted),
    timedOut,
    stdout: `${stdout ?? ''}`,
    output: `${all ?? ''}`,
  };
}

/** Ends a running command `graceMs` after the signal, by aborting `graceOver`, or at once if this process exits. */
function endAfterGrace(
  child: PromiseLike<unknown> & { kill(): boolean },
  signal: AbortSignal,
  graceMs: number,
  graceOver: AbortController,
): void {
  const endLater = (): void => void setTimeout(() => graceOver.abort(), graceMs).unref();
  const endNow = (): void => void child.kill();
  signal.addEventListener('abort', endLater);
  process.once('exit', endNow);
  void child.then(() => {
    signal.removeEventListener('abort', endLater);
    process.off('exit', endNow);
  });
}

const DOCKER_VARIABLES = /^(PATH|HOME|TMPDIR|XDG_RUNTIME_DIR|DOCKER_(HOST|CONTEXT|CONFIG|CERT_PATH|TLS_VERIFY|BUILDKIT))$/;

/** The PATH of a container whose image sets none. A Compose file that extends ${PATH} gets this one. */
const PLAIN_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** Returns the variables that a command inherits: never COMPOSE_*, which could select another file, project or profile. */
function inheritedVariables(environment: NodeJS.ProcessEnv, which: 'all' | 'docker' | 'none'): Record<string, string> {
  if (which === 'none') return { PATH: PLAIN_PATH };
  const isKept = (name: string) => (which === 'docker' ? DOCKER_VARIABLES.test(name) : !name.startsWith('COMPOSE_'));
  const inherited: Record<string, string> = {};
  for (const [name, value] of Object.entries(environment)) {
    if (value !== undefined && isKept(name)) inherited[name] = value;
  }
  return inherited;
}

/** Rethrows the error. If Docker is missing, adds the advice to use --target local, which helps only before a cluster is started. */
export function adviseLocalTarget(error: unknown): never {
  if (!(error instanceof KvctlError) || error.code !== 'no_engine') throw error;
  const { code, finding, detail, cause } = error;
  const message = `${finding}, or use --target local to run the nodes as local processes`;
  throw new KvctlError(code, { finding, message }, detail, cause);
}

function noDocker(): KvctlError {
  return new KvctlError('no_engine', 'expected `docker` or `podman` on the PATH, found neither: install Docker', {
    looked_for: ['docker', 'docker compose', 'docker-compose', 'podman'],
  });
}

/** Returns the error if the output says that Docker cannot be reached or used, and null if it is about something else. */
export function dockerError(output: string): KvctlError | null {
  const expected = 'expected the Docker engine to answer, but';
  const noEngineError = (text: string) => new KvctlError('no_engine', text, {}, output);
  const [refused] = VERSION_MISMATCH.exec(output) ?? [];
  if (refused !== undefined)
    return noEngineError(`${expected} it says "${refused.trim()}": install versions of Docker and Compose that fit each other`);
  if (PERMISSION_DENIED.test(output))
    return noEngineError(`${expected} its socket is closed to this user: add the user to the group docker (and log in again)`);
  if (DESKTOP_STOPPED.test(output))
    return noEngineError(`${expected} Docker Desktop is stopped: start it, with its WSL integration enabled for this distribution`);
  if (PODMAN_UNREACHABLE.test(output))
    return noEngineError(`expected Podman to answer on its socket: run \`${START_PODMAN_SOCKET}\` (macOS: \`podman machine start\`)`);
  if (DAEMON_UNREACHABLE.test(output))
    return noEngineError(`${expected} it does not run: start it (Docker Desktop, or \`sudo systemctl start docker\`)`);
  return null;
}

/**
 * Returns true for the error of an engine that does not run, and so has no running containers. `dockerError` stores the output of the
 * command as the `cause`. An engine that denies access may run.
 */
export function isEngineDown({ cause }: KvctlError): boolean {
  if (typeof cause !== 'string' || PERMISSION_DENIED.test(cause)) return false;
  return [DAEMON_UNREACHABLE, DESKTOP_STOPPED, PODMAN_UNREACHABLE].some((pattern) => pattern.test(cause));
}

/** Returns the command's name for messages, for example `docker network connect`: without options, ids and names. */
function commandName([program = '', ...args]: readonly string[]): string {
  const isOption = (word: string | undefined) => word !== undefined && /^-./.test(word);
  // The word after an option is taken for its value.
  const names = args.filter((word, index) => !isOption(word) && !isOption(args[index - 1]));
  const isGroup = COMMAND_GROUPS.has(names[0] ?? '');
  return [basename(program), ...names.slice(0, isGroup ? 2 : 1)].join(' ');
}

function lastLines(text: string): string {
  return text
    .trim()
    .split('\n')
    .slice(-LAST_LINES)
    .map((line) => `  ${line}`)
    .join('\n');
}
