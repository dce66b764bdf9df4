/**
 * Turns an untrusted Compose file into one that can be run safely: it starts
 * the same programs, but has no access to this machine.
 *
 * A setting is kept if it is known to affect only the containers. All others (privileges, devices, namespaces of the host, directories
 * outside of the submission, and settings of future versions of Compose) are listed, so that the user can refuse them. Names that could
 * collide with something on this machine are removed or changed: those of containers, images, volumes and networks, and published ports.
 *
 * This does not protect against what an image does while it is built, which is code of its author (SECURITY.md).
 */
import { statSync } from 'node:fs';
import { basename, dirname, relative, resolve } from 'node:path';
import { type Document, isNode, visit } from 'yaml';
import { realPath } from '../../../../cluster/state/paths.ts';

export type YamlMapping = Readonly<Record<string, unknown>>;

export interface SandboxedFile {
  /** The new Compose file, in which every path is absolute. It still contains what was refused, for a user who trusts the author. */
  readonly document: { readonly services: Readonly<Record<string, YamlMapping>> } & YamlMapping;
  /** One line per refused setting: where it is, and what it asks for. */
  readonly refused: readonly string[];
  /** The containers get copies of these, because they may write to them. */
  readonly copies: readonly Copy[];
}

/** A directory or a file of the submission that is mounted where a container may write. */
export interface Copy {
  /** Absolute, without symbolic links. */
  readonly source: string;
  /** The volume with the copy, which containers.ts creates and fills. A file is mounted by its path, `./name/file`. */
  readonly name: string;
  readonly isFile: boolean;
}

/** Settings of a service that affect only its own container. */
const CONTAINED = new Set(
  (
    'attach cap_drop command configs cpu_count cpu_percent cpu_period cpu_quota cpu_shares cpus cpuset depends_on dns dns_opt ' +
    'dns_search domainname entrypoint environment expose extra_hosts healthcheck hostname init links mem_limit mem_reservation ' +
    'mem_swappiness memswap_limit pids_limit platform pull_policy read_only restart scale secrets shm_size stdin_open stop_grace_period ' +
    'stop_signal tmpfs tty ulimits user working_dir'
  ).split(' '),
);
/** Settings that kvctl makes itself, or a check does not need. Annotations can change how the engine runs a container. */
const LEFT_OUT = new Set(['annotations', 'container_name', 'develop', 'env_file', 'label_file', 'labels', 'logging', 'ports', 'profiles']);
/** Unlike other settings, these are kept even if they are empty, because an empty value overrides that of the image. */
const KEPT_IF_EMPTY = ['command', 'entrypoint'];
const CONTAINED_IN_BUILD = new Set(['args', 'dockerfile_inline', 'no_cache', 'platforms', 'pull', 'shm_size', 'target']);
const LEFT_OUT_OF_BUILD = new Set(['cache_from', 'cache_to', 'labels', 'provenance', 'sbom', 'tags']);
const CONTAINED_IN_NETWORKS = new Set(['attachable']);
/** Ports of a container are not published if all its networks are internal. */
const LEFT_OUT_OF_NETWORKS = new Set(['internal']);
/** Members that Compose ignores, at every level of its file. */
const EXTENSION = /^x-/;
/** Settings of a service that name files with variables or labels. */
const READ_BY_COMPOSE = new Set(['env_file', 'label_file']);
const DOCKER_SOCKET = /docker\.sock$/;

/**
 * What Compose surely takes for a file of this machine. Its second version also reads from repositories, by a URL or by a name that begins
 * with a host. Matches `base.yml`, `parts/base.yml` and `./a.b/base.yml`, but not `https://a.b/base.yml` or `github.com/a/b`.
 */
const LOCAL_PATH = /^(\.{1,2}\/|(?![^/.]*\.[^/]*\/))[\p{L}\p{M}\p{N}_. /-]+$/u;

/**
 * Returns what the file would make Compose read outside of the submission, one line each. This is checked before Compose reads anything,
 * because variables from other files would end up in the containers. `read` reads a Compose file, and throws if the YAML parser of
 * Compose might read it differently. `root` is the absolute directory of the submission.
 *
 * Every pair of the text counts, also if its key is written twice or its anchor is never used. What the file extends counts as well.
 */
export function refusedReads(file: string, read: (file: string) => Document, root: string, seen = new Set<string>()): string[] {
  seen.add(file);
  if (!isInside(file, root)) return [`${basename(file)}: a link to a file outside of the submission`];
  const document = read(file);
  const refused: string[] = [];
  const fromHere = (path: string) => resolve(dirname(file), path);
  const check = (what: string, path: unknown) => {
    const text = typeof path === 'string' ? path : String((path as YamlMapping | null)?.['path']);
    if (text.includes('$') || !isInside(fromHere(text), root)) refused.push(`${what}: ${text}`);
  };
  const plain = (part: unknown): unknown => (isNode(part) ? part.toJS(document) : part);
  visit(document, {
    Pair(_, pair) {
      const [name, value] = [plain(pair.key), pair.value];
      if (READ_BY_COMPOSE.has(`${name}`)) for (const path of [plain(value)].flat()) check(`${name}`, path);
      else if (name === 'include') refused.push('include: other Compose files');
      else if (name === 'extends') {
        const { file: other } = asMapping(plain(value));
        if (other === undefined || fromHere(String(other)) === file) return;
        const path = fromHere(String(other));
        if (!LOCAL_PATH.test(String(other)) || !isInside(path, root))
          refused.push(`extends: ${other}, a Compose file outside of the submission`);
        else if (!seen.has(path))
          refused.push(...refusedReads(path, read, root, seen).map((line) => `${relative(dirname(file), path)}: ${line}`));
      }
    },
  });
  check('.env', '.env');
  return [...new Set(refused)];
}

/**
 * `resolved` is the parsed output of `docker compose config`, `root` the absolute directory of the submission, and `imageName` the name,
 * without a tag, for the images that are built.
 */
export function sandboxedFile(resolved: YamlMapping, root: string, imageName: string): SandboxedFile {
  const sandbox = new Sandbox(root, imageName, asMapping(resolved['services']));
  return { document: sandbox.document(resolved), refused: [...new Set(sandbox.refused)], copies: [...sandbox.copies.values()] };
}

class Sandbox {
  readonly refused: string[] = [];
  readonly #root: string;
  readonly #imageName: string;
  readonly #services: YamlMapping;
  /** The tag of each image that the file builds, by its name in the file; and one tag for each different `build` section. */
  readonly #images = new Map<string, string>();
  readonly #builds = new Map<string, string>();
  /** The keys are the sources of the mounts. */
  readonly copies = new Map<string, Copy>();

  constructor(root: string, imageName: string, services: YamlMapping) {
    this.#root = root;
    this.#imageName = imageName;
    this.#services = services;
    for (const [name, service] of Object.entries(services)) {
      const { build, image } = asMapping(service);
      if (isEmpty(build)) continue;
      const key = JSON.stringify(build);
      if (!this.#builds.has(key)) this.#builds.set(key, `${imageName}:${name}`);
      if (typeof image === 'string') this.#images.set(image, this.#builds.get(key) as string);
    }
    for (const service of Object.values(services))
      for (const volume of asList(asMapping(service)['volumes'])) this.#planCopy(mountOf(volume));
  }

  document(resolved: YamlMapping): SandboxedFile['document'] {
    const known = ['services', 'volumes', 'networks', 'secrets', 'configs', 'version', 'name'];
    for (const [name, value] of settingsIn(resolved)) if (!known.includes(name)) this.refused.push(`${name}: ${abbreviate(value)}`);
    const services = Object.fromEntries(
      Object.entries(this.#services).map(([name, each]) => [name, this.#restrictService(name, asMapping(each))]),
    );
    const copied = [...this.copies.values()].filter(({ isFile }) => !isFile).map(({ name }) => [name, {}]);
    return {
      ...(typeof resolved['version'] === 'string' ? { version: resolved['version'] } : {}),
      services,
      volumes: { ...this.#restrictResources('volume', asMapping(resolved['volumes']), new Set()), ...Object.fromEntries(copied) },
      networks: this.#restrictResources('network', asMapping(resolved['networks']), CONTAINED_IN_NETWORKS),
      ...this.#restrictFiles('secret', asMapping(resolved['secrets'])),
      ...this.#restrictFiles('config', asMapping(resolved['configs'])),
    };
  }

  #restrictService(name: string, service: YamlMapping): YamlMapping {
    const kept: Record<string, unknown> = {};
    for (const [member, value] of settingsIn(service)) {
      if (LEFT_OUT.has(member)) continue;
      if (member === 'build' || member === 'image' || member === 'networks') continue;
      if (member !== 'volumes' && !CONTAINED.has(member) && !isHarmless(member, value))
        this.refused.push(`${name}: ${member}: ${abbreviate(value)}`);
      if (member === 'volumes') kept[member] = asList(value).map((volume) => this.#restrictMount(name, volume));
      else kept[member] = member === 'environment' ? withoutUnsetVariables(value) : value;
    }
    for (const member of KEPT_IF_EMPTY) if (service[member] !== undefined && service[member] !== null) kept[member] = service[member];
    return { ...kept, ...this.#imageOf(name, service), ...networksOf(name, service) };
  }

  /** The first service with a `build` section builds the image; others with the same section use it. */
  #imageOf(name: string, { build, image }: YamlMapping): YamlMapping {
    if (isEmpty(build)) return typeof image === 'string' ? { image: this.#images.get(image) ?? image } : {};
    const tag = this.#builds.get(JSON.stringify(build)) as string;
    // The constructor has named each tag after the first service with that section.
    const isBuilder = tag === `${this.#imageName}:${name}`;
    return isBuilder ? { build: this.#restrictBuild(name, build), image: tag } : { image: tag };
  }

  #restrictBuild(name: string, build: unknown): YamlMapping {
    const { context = '.', dockerfile, ...rest } = typeof build === 'string' ? { context: build } : asMapping(build);
    const directory = resolve(this.#root, String(context));
    const isRemote = /^[a-z+]+:\/\/|^git@/.test(String(context));
    if (isRemote || !isInside(directory, this.#root)) this.refused.push(`${name}: build in ${String(context)}, outside of the submission`);
    if (dockerfile !== undefined && !isInside(resolve(directory, String(dockerfile)), this.#root))
      this.refused.push(`${name}: build by ${String(dockerfile)}, outside of the submission`);
    const kept = settingsIn(rest).filter(([member]) => !LEFT_OUT_OF_BUILD.has(member));
    for (const [member, value] of kept)
      if (!CONTAINED_IN_BUILD.has(member)) this.refused.push(`${name}: build: ${member}: ${abbreviate(value)}`);
    return {
      context: isRemote ? context : directory,
      ...(dockerfile === undefined ? {} : { dockerfile }),
      ...Object.fromEntries(kept.map(([member, value]) => [member, member === 'args' ? withoutUnsetVariables(value) : value])),
    };
  }

  /** Plans a copy for a mount through which a container could change the submission. */
  #planCopy({ type, source, isReadOnly }: Mount): void {
    const path = realPath(resolve(this.#root, source));
    if (type !== 'bind' || isReadOnly || !isInside(path, this.#root) || this.copies.has(path)) return;
    const isFile = statSync(path, { throwIfNoEntry: false })?.isFile() === true;
    this.copies.set(path, { source: path, name: `kvctl-files-${this.copies.size + 1}`, isFile });
  }

  /** Returns the mount for the new file. It is a copy if any container may write there, so that all see the same. */
  #restrictMount(where: string, volume: unknown): unknown {
    const { type, source, target, isReadOnly } = mountOf(volume);
    if (type === 'volume' || type === 'tmpfs') return volume;
    if (type !== 'bind') this.refused.push(`${where}: a mount of type ${type}`);
    else this.#checkPath(where, resolve(this.#root, source));
    const copy = type === 'bind' ? this.copies.get(realPath(resolve(this.#root, source))) : undefined;
    if (copy === undefined) return volume;
    const mode = isReadOnly ? ['ro'] : [];
    // `nocopy` keeps Docker from filling the volume with the image's files at the target, which the original bind mount would hide.
    if (!copy.isFile) return [copy.name, target, [...mode, 'nocopy'].join(',')].join(':');
    return [`./${copy.name}/${basename(copy.source)}`, target, ...mode].join(':');
  }

  #checkPath(where: string, path: string): void {
    if (DOCKER_SOCKET.test(path)) this.refused.push(`${where}: the Docker socket, with which a container is master of this machine`);
    else if (!isInside(path, this.#root)) this.refused.push(`${where}: ${path}, a mount outside of the submission`);
  }

  /** Keeps secrets and configs that are files of the submission. Containers cannot write to them. */
  #restrictFiles(kind: 'secret' | 'config', all: YamlMapping): YamlMapping {
    const kept = Object.entries(all).map(([name, value]) => {
      const { name: _name, file, content, ...rest } = asMapping(value);
      if (file !== undefined) this.#checkPath(`${kind} ${name}`, resolve(this.#root, String(file)));
      const otherSettings = settingsIn(rest);
      for (const [member, each] of otherSettings) this.refused.push(`${kind} ${name}: ${member}: ${abbreviate(each)}`);
      return [
        name,
        { ...(file === undefined ? {} : { file }), ...(content === undefined ? {} : { content }), ...Object.fromEntries(otherSettings) },
      ];
    });
    return kept.length === 0 ? {} : { [`${kind}s`]: Object.fromEntries(kept) };
  }

  /**
   * Keeps volumes and networks that belong only to this project, and refuses those of other projects and those
   * that are directories or interfaces of this machine.
   */
  #restrictResources(kind: string, all: YamlMapping, contained: ReadonlySet<string>): YamlMapping {
    return Object.fromEntries(
      Object.entries(all).map(([name, value]) => {
        const { name: _name, labels: _labels, driver, ...rest } = asMapping(value);
        const isDefaultDriver = driver === undefined || driver === (kind === 'volume' ? 'local' : 'bridge') || driver === 'default';
        const otherSettings = settingsIn(rest).filter(([member]) => kind !== 'network' || !LEFT_OUT_OF_NETWORKS.has(member));
        for (const [member, each] of [...(isDefaultDriver ? [] : [['driver', driver] as const]), ...otherSettings])
          if (!contained.has(member)) this.refused.push(`${kind} ${name}: ${member}: ${abbreviate(each)}`);
        return [name, { ...(isDefaultDriver ? {} : { driver }), ...Object.fromEntries(otherSettings) }];
      }),
    );
  }
}

/** Other services may address a container by its `container_name`, which is removed, so it becomes an alias in its networks. */
function networksOf(name: string, { networks, network_mode: mode, container_name: containerName }: YamlMapping): YamlMapping {
  if (!isEmpty(mode)) return {};
  const given = Array.isArray(networks) ? Object.fromEntries(networks.map((each) => [String(each), null])) : asMapping(networks);
  const all = isEmpty(given) ? { default: null } : given;
  if (typeof containerName !== 'string' || containerName === name) return { networks: all };
  const alias = (network: unknown) => ({ ...asMapping(network), aliases: [...asList(asMapping(network)['aliases']), containerName] });
  return { networks: Object.fromEntries(Object.entries(all).map(([network, each]) => [network, alias(each)])) };
}

/** Leaves out the variables without a value, to which Compose would give those of this machine. */
function withoutUnsetVariables(variables: unknown): unknown {
  return Array.isArray(variables)
    ? variables
    : Object.fromEntries(Object.entries(asMapping(variables)).filter(([, value]) => value !== null));
}

/** Some settings are harmless with certain values. */
function isHarmless(member: string, value: unknown): boolean {
  switch (member) {
    case 'security_opt':
      return asList(value).every((each) => /^no-new-privileges/.test(String(each)));
    case 'deploy':
      // Reserved devices give a container access to a GPU.
      return isEmpty(asMapping(asMapping(asMapping(value)['resources'])['reservations'])['devices']);
    case 'network_mode':
      return /^(service:.*|none)$/.test(String(value));
    case 'ipc':
    case 'pid':
      return /^(service:.*|private|shareable|none)$/.test(String(value));
    default:
      return false;
  }
}

interface Mount {
  readonly type: string;
  readonly source: string;
  readonly target: string;
  readonly isReadOnly: boolean;
}

/** Parses `source:target:mode` or the long form. A source that is not a path is the name of a volume. */
export function mountOf(volume: unknown): Mount {
  if (typeof volume !== 'string') {
    const { type, source, target, read_only: isReadOnly } = asMapping(volume);
    return { type: String(type ?? 'volume'), source: String(source ?? ''), target: String(target), isReadOnly: isReadOnly === true };
  }
  const [source = '', target = '', mode = ''] = volume.split(':');
  const type = target !== '' && /^[./~]/.test(source) ? 'bind' : 'volume';
  return { type, source, target, isReadOnly: mode.split(',').includes('ro') };
}

/** Follows symbolic links on both sides. */
function isInside(path: string, root: string): boolean {
  const relativePath = relative(realPath(root), realPath(path));
  return relativePath.split('/')[0] !== '..' && !relativePath.startsWith('/');
}

/** Returns the value if it is a YAML mapping, and otherwise an empty one. */
export function asMapping(value: unknown): YamlMapping {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as YamlMapping) : {};
}

function asList(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

/** Returns the members that are neither empty nor extensions (`x-…`). */
function settingsIn(part: YamlMapping): (readonly [name: string, value: unknown])[] {
  return Object.entries(part).filter(([name, value]) => !isEmpty(value) && !EXTENSION.test(name));
}

/** Returns true for a value that asks for nothing. That includes `false`, as in `privileged: false`. */
function isEmpty(value: unknown): boolean {
  return (
    value === undefined ||
    value === null ||
    value === false ||
    value === '' ||
    (typeof value === 'object' && Object.keys(value).length === 0)
  );
}

function abbreviate(value: unknown): string {
  return (typeof value === 'string' ? value : JSON.stringify(value)).slice(0, 100);
}
