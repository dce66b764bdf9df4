/** The commands of `docker compose` that kvctl uses. golden/contract holds them against the real Compose. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { parse, stringify } from 'yaml';
import { type Call, FLAG, type Handler, handlersFor, parseWords, VALUE, VALUES } from './call.ts';
import { type Container, DockerFailure, type Engine, type Launch, PROJECT_LABEL, SERVICE_LABEL, UnknownToStandIn } from './engine.ts';

interface Service {
  readonly command?: readonly string[];
  readonly environment?: Readonly<Record<string, string | number | null>>;
  readonly ports?: readonly string[];
  readonly volumes?: readonly string[];
  readonly profiles?: readonly string[];
  readonly env_file?: string;
  readonly depends_on?: readonly string[] | Readonly<Record<string, unknown>>;
}

interface ComposeFile {
  readonly services: Readonly<Record<string, Service>>;
  readonly volumes?: Readonly<Record<string, { readonly name?: string } | null>>;
}

/** What a call gets besides its words. */
export interface Input {
  readonly stdin: string;
  /** The variable CLUSTER_TOKEN, which is the only one that a file of kvctl passes on. */
  readonly token: string;
}

interface Project extends Input {
  readonly engine: Engine;
  readonly name: string;
  readonly files: readonly string[];
  readonly profiles: readonly string[];
}

const { read, change } = handlersFor<Project>();

function merged(base: unknown, override: unknown): unknown {
  const isMapping = (value: unknown): value is Record<string, unknown> => value?.constructor === Object;
  if (!isMapping(base) || !isMapping(override)) return override;
  return { ...base, ...Object.fromEntries(Object.entries(override).map(([name, value]) => [name, merged(base[name], value)])) };
}

/** Makes relative paths absolute. Unlike Compose, it neither fills in variables nor normalises the short forms. */
function fileOf({ files, stdin }: Project): ComposeFile {
  const textOf = (file: string) =>
    file === '-' ? stdin.replaceAll('$$', '$') : readFileSync(file, 'utf8').replaceAll('./', `${dirname(file)}/`);
  return files.map((file) => parse(textOf(file))).reduce(merged) as ComposeFile;
}

function activeServices(project: Project): [string, Service][] {
  return Object.entries(fileOf(project).services).filter(
    ([, { profiles }]) => profiles?.some((name) => project.profiles.includes(name)) ?? true,
  );
}

function serviceOf(project: Project, name: string): Service {
  const service = fileOf(project).services[name];
  if (service === undefined) throw new DockerFailure(`no such service: ${name}`);
  return service;
}

function containersOf({ engine, name }: Project): Container[] {
  return [...engine.containers.values()].filter(({ labels }) => labels[PROJECT_LABEL] === name && SERVICE_LABEL in labels);
}

const containerOf = (project: Project, service: string) => containersOf(project).find(({ launch }) => launch.service === service);

function launchOf(project: Project, service: string): Launch {
  const file = fileOf(project);
  const { command = null, environment = {}, ports = [], volumes = [] } = serviceOf(project, service);
  const mounts = new Map<string, string>();
  for (const [source = '', target = ''] of volumes.map((volume) => volume.split(':'))) {
    const volume = file.volumes?.[source]?.name ?? `${project.name}_${source}`;
    mounts.set(target, source.startsWith('/') ? source : project.engine.createVolume(volume, { [PROJECT_LABEL]: project.name }));
  }
  const addresses = Object.entries(file.services).flatMap(([other, each]) =>
    (each.ports ?? []).map((port) => [`//${other}:${port.split(':')[2]}`, `//127.0.0.1:${port.split(':')[1]}`] as const),
  );
  const outside = (value: string) => [...addresses, ...mounts].reduce((text, [from, to]) => text.replaceAll(from, to), value);
  const variables = Object.entries(environment).map(([name, value]) => [name, value === null ? project.token : outside(`${value}`)]);
  return {
    project: project.name,
    service,
    command: Array.isArray(command) ? command.map(outside) : null,
    environment: Object.fromEntries(variables),
    ports: ports.map((port) => Number(port.split(':')[1])),
    mounts,
  };
}

async function up(project: Project, service: string, recreates: 'never' | 'changed' | 'always'): Promise<void> {
  const { engine, name } = project;
  const definition = JSON.stringify(serviceOf(project, service));
  const old = containerOf(project, service);
  if (old !== undefined) {
    if (recreates === 'never' || (recreates === 'changed' && old.definition === definition)) return engine.start(old);
    await engine.remove(old);
  }
  const labels = {
    [PROJECT_LABEL]: name,
    [SERVICE_LABEL]: service,
    'com.docker.compose.container-number': '1',
    [`${PROJECT_LABEL}.working_dir`]: dirname(project.files[0] ?? ''),
    [`${PROJECT_LABEL}.config_files`]: project.files.join(),
  };
  const container = engine.create(launchOf(project, service), labels, definition);
  engine.networks.set(`${name}_default`, { [PROJECT_LABEL]: name });
  container.networks.add(`${name}_default`);
  await engine.start(container);
}

function withDependencies(project: Project, names: readonly string[]): string[] {
  const all = new Set(names);
  for (const name of all) {
    const { depends_on: others = [] } = serviceOf(project, name);
    for (const other of Array.isArray(others) ? others : Object.keys(others)) all.add(other);
  }
  return [...all];
}

const UP = { detach: FLAG, 'no-build': FLAG, 'no-recreate': FLAG, 'force-recreate': FLAG, 'no-deps': FLAG };

const COMMANDS: Readonly<Record<string, Handler<Project>>> = {
  version: read({ short: FLAG }, () => '2.30.0'),
  config: read({}, (project) => {
    const services = activeServices(project);
    for (const [, { env_file: file }] of services)
      if (typeof file === 'string' && !existsSync(file)) throw new DockerFailure(`env file ${file} not found`);
    return stringify({ ...fileOf(project), services: Object.fromEntries(services) });
  }),
  ps: read({ quiet: FLAG }, (project) => containersOf(project).map(({ id }) => id)),
  logs: read({ 'no-color': FLAG, tail: VALUE }, (project, { tail }, names) =>
    names.flatMap((name) => {
      const lines = containerOf(project, name)?.log ?? [];
      return lines.slice(tail === undefined ? 0 : -Number(tail)).map(({ text }) => `${name}-1  | ${text}`);
    }),
  ),
  build: change({ 'force-rm': FLAG }, (project, _, names) => {
    for (const name of names) serviceOf(project, name);
  }),
  up: change(UP, async (project, options, names) => {
    if (!options.detach) throw new UnknownToStandIn('up without --detach');
    const wanted = names.length === 0 ? activeServices(project).map(([name]) => name) : names;
    const recreates = options['no-recreate'] ? 'never' : options['force-recreate'] ? 'always' : 'changed';
    for (const name of options['no-deps'] ? wanted : withDependencies(project, wanted)) await up(project, name, recreates);
  }),
  start: change({}, async (project, _, names) => {
    for (const name of names) {
      const container = containerOf(project, name);
      if (container === undefined) throw new DockerFailure(`service "${name}" has no container to start`);
      await project.engine.start(container);
    }
  }),
  down: change({ 'remove-orphans': FLAG, volumes: FLAG }, async (project, { volumes }) => {
    const { engine, name } = project;
    await Promise.all(containersOf(project).map((container) => engine.stop(container, 'SIGTERM').then(() => engine.remove(container))));
    engine.networks.delete(`${name}_default`);
    for (const volume of volumes ? Object.keys(fileOf(project).volumes ?? {}) : []) engine.removeVolume(`${name}_${volume}`);
  }),
};

/** @param words those after `docker compose` */
export function composeCall(words: readonly string[], engine: Engine, input: Input): Call {
  const at = words.findIndex((word, index) => index % 2 === 0 && !word.startsWith('--'));
  const handler = Object.hasOwn(COMMANDS, `${words[at]}`) ? COMMANDS[`${words[at]}`] : undefined;
  if (handler === undefined) throw new UnknownToStandIn('this command of Compose');
  const { values } = parseWords(words.slice(0, at), { 'project-name': VALUE, file: VALUES, profile: VALUES });
  const project = { ...input, engine, name: values['project-name'] ?? '', files: values.file ?? [], profiles: values.profile ?? [] };
  return handler(words.slice(at + 1), project);
}
