/**
 * Reads a submission's Compose file without running anything of it: who leads and who follows, what sets the quorum and the delays, and the
 * restricted file that runs instead.
 *
 * The file goes through these stages:
 * 1. `docker compose config` resolves its variables, overrides and profiles.
 * 2. The services that the nodes do not need are removed.
 * 3. Unless the author is trusted, IP ranges and fixed addresses are removed (compose/addresses.ts).
 * 4. Settings that give access to this machine are listed as refused, and writable mounts get copies (compose/sandbox.ts).
 */

import { basename, dirname, relative, resolve } from 'node:path';
import { compose, findCompose, QUERY_TIMEOUT_MS, run, START_PODMAN_SOCKET } from '../../../../cluster/drivers/compose/docker.ts';
import { KvctlError } from '../../../../lib/errors.ts';
import type { Result } from '../../../../lib/result.ts';
import { findMapping, type MappingFile } from '../api/mapping-file.ts';
import { withoutAddresses } from '../compose/addresses.ts';
import { tooManyContainers } from '../compose/limits.ts';
import { asMapping, type Copy, mountOf, refusedReads, type SandboxedFile, sandboxedFile, type YamlMapping } from '../compose/sandbox.ts';
import { type ComposeNodes, findComposeNodes, hasClearRoles, type PublishedPort, publishedPorts } from '../compose/services.ts';
import type { ComposeSettings } from '../compose/settings.ts';
import { imageNameOf } from '../compose/submission-projects.ts';
import { parseResolved, profilesIn, readComposeFile } from '../compose/text.ts';
import { advised } from '../grading-error.ts';
import { findComposeFile, overrideOf, sourcesIn } from '../source-files.ts';
import { type Findings, findingsOf, missingParts } from './findings.ts';
import type { SourceFile } from './source-settings.ts';

export interface SubmissionOptions {
  /** Also run files that ask for access to this machine. */
  readonly isTrusted: boolean;
  /** The file of --mapping, which replaces that of the submission. */
  readonly mapping?: MappingFile | null;
  readonly signal: AbortSignal;
}

/** How the author of a submission starts it with Compose. */
export interface ComposeStart {
  /** `docker compose` or `docker-compose`, whichever this machine has. */
  readonly command?: string;
  /** Networks in which no ports can be published until they are no longer internal. */
  readonly internal?: readonly string[];
  /** The directory of the Compose file in that of the submission; empty if it is the same. */
  readonly directory: string;
  readonly files: readonly string[];
  readonly profiles: readonly string[];
  readonly leader: string;
  /** Ports to publish besides those of the file, by service, like `8001:5000`. */
  readonly ports: Readonly<Record<string, readonly string[]>>;
}

export interface SubmissionPlan {
  readonly findings: Findings;
  readonly nodes: ComposeNodes;
  readonly settings: ComposeSettings;
  readonly sandboxed: SandboxedFile;
  /** True if the leader has a volume for its data. */
  readonly keepsData: boolean;
  /** The service that runs the integration test; null if the file has none. */
  readonly tester: Tester | null;
  readonly published: readonly PublishedPort[];
  readonly start: Omit<ComposeStart, 'leader' | 'ports'>;
  /** The name, without a tag, of the images that are built for this directory. */
  readonly imageName: string;
}

/** A service that runs beside the nodes and ends by itself, with the same restrictions. */
export interface Tester {
  readonly name: string;
  readonly service: YamlMapping;
  /** The top-level sections of its file besides `services`: `networks`, `volumes`, `secrets` and `configs`. */
  readonly resources: YamlMapping;
  /** The copies for the writable mounts that only this service has. It shares the others with the nodes. */
  readonly copies: readonly Copy[];
  /** One line per setting for which it is not run. */
  readonly refused: readonly string[];
  /** Services that have to run before it, and are not needed by the nodes. kvctl does not start them. */
  readonly missingDependencies: readonly string[];
}

const CONFIG_TIMEOUT_MS = 60_000;
const CORRECT_FILE = 'services: { none: { image: none } }';
const TEST_SERVICE = /(^|[-_.])(tests?|tester|integration)([-_.\d]|$)/i;
/** Settings by which Compose starts a service several times, or others before it. kvctl starts one container, when the nodes run. */
const ORCHESTRATION_SETTINGS = new Set(['depends_on', 'deploy', 'restart', 'scale']);

/**
 * Throws `usage` if there is no such file, if it does not tell leader and followers apart, or if it asks for access to this machine;
 * `no_engine`; and Compose's own message if it rejects the file.
 */
export async function planSubmission(directory: string, options: SubmissionOptions): Promise<SubmissionPlan> {
  const { isTrusted } = options;
  const root = resolve(directory);
  const { files, resolved, wholeFile, profiles, sources, findings } = await readSubmission(directory, options);
  const [file] = files;
  const { nodes, mapping, settings } = findings;
  if (!hasClearRoles(asMapping(resolved['services']), mapping?.parts ?? {})) throw missingParts(findings);
  // A misspelt variable would set nothing, and the program would be blamed for it.
  if (findings.unknownVariables.length > 0) throw missingParts(findings);
  if (!nodes.ok) throw new KvctlError('usage', `${file}: ${nodes.message}`);
  // Services that look like followers are started, too, even if the leader's variables do not name them.
  const { leader, followers, unlisted: possibleFollowers } = nodes.value;
  const names = [leader, ...followers, ...possibleFollowers].map(({ service }) => service);
  const services = withDependencies(asMapping(resolved['services']), names);
  const imageName = imageNameOf(root);
  /** Stages 3 and 4. */
  const restrict = (given: YamlMapping): SandboxedFile => {
    const portable = isTrusted ? { file: given, refused: [] } : withoutAddresses(given, sources);
    const restricted = sandboxedFile(portable.file, root, imageName);
    return { ...restricted, refused: [...portable.refused, ...restricted.refused] };
  };
  const sandboxed = restrict({ ...resolved, services });
  const refused = [...sandboxed.refused, ...tooManyContainers(services)];
  if (refused.length > 0 && !isTrusted) throw refusalError(file, refused);
  return {
    nodes: nodes.value,
    settings,
    findings,
    sandboxed,
    keepsData: hasDataVolume(asMapping(services[leader.service])),
    tester: findTester(wholeFile, services, sandboxed, restrict),
    published: publishedPorts(services),
    start: {
      command: (await findCompose()).command.join(' '),
      directory: relative(root, dirname(file)),
      files: files.map((each) => basename(each)),
      profiles,
      internal: Object.entries(asMapping(resolved['networks'])).flatMap(([name, network]) =>
        asMapping(network)['internal'] === true ? [name] : [],
      ),
    },
    imageName,
  };
}

interface ReadSubmission extends Omit<ResolvedCompose, 'nodes'> {
  /** The Compose file and its override. */
  readonly files: readonly [string, ...string[]];
  /** The file with the services of all profiles. */
  readonly wholeFile: YamlMapping;
  readonly sources: readonly SourceFile[];
  readonly findings: Findings;
}

/** Stage 1. Unlike `planSubmission`, it also returns if the nodes are not found. */
export async function readSubmission(directory: string, given: SubmissionOptions): Promise<ReadSubmission> {
  const root = resolve(directory);
  const file = findComposeFile(root);
  const files = [file, ...overrideOf(file)] as const;
  if (!given.isTrusted) requireNoOutsideReads(files, root);
  if (await isPodmanCompose()) throw podmanComposeError();
  const mapping = given.mapping ?? (await findMapping(root, dirname(file), given.signal));
  const options = { ...given, mapping };
  const withoutProfiles = await resolveCompose([], files, options);
  const withProfiles = await resolveWithAllProfiles(withoutProfiles, files, options);
  const { resolved, nodes, profiles } =
    withProfiles !== null && needsProfiles(withoutProfiles, withProfiles) ? withProfiles : withoutProfiles;
  const sources = sourcesIn(root);
  const findings = findingsOf({ directory, mapping, nodes }, asMapping(resolved['services']), sources);
  return { files, resolved, wholeFile: (withProfiles ?? withoutProfiles).resolved, profiles, sources, findings };
}

/** Throws `usage` if one of the files reads what is outside of the submission. */
function requireNoOutsideReads(files: readonly string[], root: string): void {
  for (const file of files) {
    const reads = refusedReads(file, readComposeFile, root);
    if (reads.length > 0) throw refusalError(file, reads);
  }
}

/** The files as Compose reads them with these profiles. */
interface ResolvedCompose {
  readonly profiles: readonly string[];
  readonly resolved: YamlMapping;
  readonly nodes: Result<ComposeNodes>;
}

async function resolveCompose(profiles: readonly string[], files: readonly string[], options: SubmissionOptions): Promise<ResolvedCompose> {
  const { isTrusted, signal } = options;
  const [file, ...overrides] = files as [string, ...string[]];
  const more = [...overrides.flatMap((each) => ['--file', each]), ...profiles.flatMap((name) => ['--profile', name])];
  // Its author starts Compose in this directory, where every shell sets the variable.
  const environment = { PWD: dirname(file) };
  const limits = { timeoutMs: CONFIG_TIMEOUT_MS, signal, environment, inherits: isTrusted ? 'all' : 'none' } as const;
  const text = await compose({ project: 'kvctl-check', file }, [...more, 'config'], limits).catch(async (error: unknown) => {
    // This throws if Compose rejects a correct file, too.
    await compose({ project: 'kvctl-check', file: '-' }, ['config'], { ...limits, input: CORRECT_FILE });
    return rethrowWithCause(error, file);
  });
  const resolved = parseResolved(text);
  return { resolved, profiles, nodes: findComposeNodes(asMapping(resolved['services']), options.mapping?.parts) };
}

/**
 * Compose 2 leaves out what has a profile, as the followers or a test may have. Returns null if the files have no profiles, or if they
 * cannot be read with them and the nodes need none.
 */
async function resolveWithAllProfiles(
  withoutProfiles: ResolvedCompose,
  files: readonly string[],
  options: SubmissionOptions,
): Promise<ResolvedCompose | null> {
  const profiles = [...new Set(files.flatMap(profilesIn))];
  if (profiles.length === 0) return null;
  try {
    return await resolveCompose(profiles, files, options);
  } catch (error) {
    // A service that the nodes do not need may lack a file.
    if (!(error instanceof KvctlError)) throw error;
    if (withoutProfiles.nodes.ok) return null;
    for (const profile of profiles) {
      const one = await resolveCompose([profile], files, options).catch(() => null);
      if (one?.nodes.ok) return one;
    }
    throw error;
  }
}

/** Returns true if the nodes, or followers that the leader names, are found only with the profiles. */
function needsProfiles(withoutProfiles: ResolvedCompose, withProfiles: ResolvedCompose): boolean {
  if (!withoutProfiles.nodes.ok) return true;
  // The count is 0 if the leader lists its followers and each of them is a service of the file.
  const mayLackFollowers = withoutProfiles.nodes.value.otherFollowerCount !== 0;
  return mayLackFollowers && withProfiles.nodes.ok;
}

/** Returns true if the service has a writable mount for data. Mounts of the program or of its packages do not count. */
export function hasDataVolume({ volumes }: YamlMapping): boolean {
  const mounts = Array.isArray(volumes) ? volumes.map(mountOf) : [];
  return mounts.some(({ type, source, target, isReadOnly }) => {
    if (isReadOnly || target === '' || /node_modules|site-packages|venv|cache|\.(py|[cm]?[jt]s|go|java|kt|rb|rs|cs|php)$/.test(target))
      return false;
    return type === 'volume'
      ? source !== ''
      : type === 'bind' && /data|db|stor|state|persist|logs?\b|wal\b/i.test(`${basename(source)} ${target}`);
  });
}

/** Returns true for a service that runs tests, by its name. */
export function isTestService(name: string): boolean {
  return TEST_SERVICE.test(name);
}

/**
 * Returns the first service that is named like a test and is not started with the nodes.
 * @param wholeFile the file with the services of all profiles
 * @param started the nodes and the services that they depend on
 * @param withoutTester what `restrict` made of the file with only `started`
 */
function findTester(
  wholeFile: YamlMapping,
  started: YamlMapping,
  withoutTester: SandboxedFile,
  restrict: (file: YamlMapping) => SandboxedFile,
): Tester | null {
  const allServices = asMapping(wholeFile['services']);
  const isStarted = (service: string) => started[service] !== undefined;
  const name = Object.keys(allServices).find((each) => !isStarted(each) && isTestService(each));
  if (name === undefined) return null;
  // Copies are numbered in the order of the services. The tester comes last, so the copies of the nodes keep their names, and it
  // shares those whose source it mounts, too.
  const withTester = restrict({ ...wholeFile, services: { ...started, [name]: allServices[name] } });
  const { services: restrictedServices, ...resources } = withTester.document;
  const { links, ...settings } = asMapping(restrictedServices[name]);
  const service = Object.fromEntries(Object.entries(settings).filter(([setting]) => !ORCHESTRATION_SETTINGS.has(setting)));
  // Compose refuses a file with a link to a service that is not in it.
  const validLinks = (Array.isArray(links) ? links : []).filter((link) => isStarted(String(link).replace(/:.*/, '')));
  if (validLinks.length > 0) service['links'] = validLinks;
  return {
    name,
    missingDependencies: dependenciesOf(asMapping(allServices[name])).filter((other) => !isStarted(other)),
    service,
    resources,
    copies: withTester.copies.slice(withoutTester.copies.length),
    refused: withTester.refused.filter((line) => !withoutTester.refused.includes(line)),
  };
}

/** Returns the services of these nodes and all that they depend on, including those that build their images. */
function withDependencies(services: YamlMapping, nodes: readonly string[]): YamlMapping {
  const names = new Set(nodes);
  // The loop also visits the names that it adds, so dependencies are followed transitively.
  for (const name of names) {
    const { links, image, ...service } = asMapping(services[name]);
    for (const other of dependenciesOf(service)) names.add(other);
    for (const link of Array.isArray(links) ? links : []) names.add(String(link).replace(/:.*/, ''));
    for (const [other, service] of Object.entries(services)) {
      const { image: otherImage, build } = asMapping(service);
      if (image !== undefined && otherImage === image && build !== undefined) names.add(other);
    }
  }
  return Object.fromEntries(Object.entries(services).filter(([name]) => names.has(name)));
}

function dependenciesOf({ depends_on: services }: YamlMapping): string[] {
  return (Array.isArray(services) ? services : Object.keys(asMapping(services))).map(String);
}

/** Rethrows the error of Compose. Its first version refuses some files that its second one takes, and does not say so. */
function rethrowWithCause(error: unknown, file: string): never {
  if (!(error instanceof KvctlError)) throw error;
  // `config` does not use the Docker socket, so a denied permission is about a file that the Compose file names, like .env.
  const [, deniedPath] = /Errno 13\] Permission denied: '([^']+)'/.exec(String(error.cause)) ?? [];
  if (error.code === 'no_engine' && deniedPath !== undefined)
    throw new KvctlError('usage', `expected to read ${deniedPath}, got "permission denied": change its permissions`, {}, error);
  const { output } = error.detail;
  // The file exists, but a snap sees only some directories.
  if (output === undefined || ['open', 'stat'].some((call) => output.includes(`${call} ${file}: `))) throw error;
  if (!/contains (true|false), which is an invalid type/.test(output))
    throw new KvctlError(error.code, error.message, { ...error.detail, is_rejected: true }, error);
  const advice = 'docker-compose 1 takes no true or false without quotes, Compose 2 does: install Compose 2 on this machine';
  throw new KvctlError(error.code, `${error.message}\n${advice}`, { ...error.detail, needs_newer_compose: true }, error);
}

function podmanComposeError(): KvctlError {
  return advised(
    'no_engine',
    'podman-compose lacks options that kvctl needs to run a submission',
    ". Install Docker's client and Docker Compose, and let them use Podman's socket:\n" +
      `  ${START_PODMAN_SOCKET}\n  export DOCKER_HOST=unix://$XDG_RUNTIME_DIR/podman/podman.sock\n  export DOCKER_BUILDKIT=0`,
  );
}

function refusalError(file: string, refused: readonly string[]): KvctlError {
  return advised(
    'usage',
    `${file} asks for more than its own containers:\n${refused.map((line) => `  ${line}`).join('\n')}\nIt was not started`,
    '. Read the file, and if you trust its author, say --trust',
  );
}

/** Returns true if Compose is podman-compose, which `podman compose` and `docker compose` may run, too. */
async function isPodmanCompose(): Promise<boolean> {
  const { command, version } = await findCompose();
  // podman-compose and the old docker-compose both have versions 1.x, so only their full output tells them apart.
  if (!version.startsWith('1.')) return false;
  return (await run([...command, 'version'], { timeoutMs: QUERY_TIMEOUT_MS })).includes('podman-compose');
}
