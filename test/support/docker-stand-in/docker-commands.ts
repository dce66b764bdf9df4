/** The commands of `docker` that kvctl uses. golden/contract holds them against the real Docker. */
import { cpSync, statSync } from 'node:fs';
import { hostname } from 'node:os';
import { basename, join } from 'node:path';
import { FLAG, fill, type Handler, handlersFor, parseWords, VALUE, VALUES } from './call.ts';
import { type Container, DockerFailure, type Engine, isUp, type Labels, PROJECT_LABEL, SERVICE_LABEL, UnknownToStandIn } from './engine.ts';

const { read, change } = handlersFor<Engine>();

const VERSION = '28.0.0';
const INFO = {
  '.ServerVersion': VERSION,
  '.SecurityOptions': '[name=seccomp]',
  '.OperatingSystem': 'Debian GNU/Linux',
  '.MemTotal': 8_000_000_000,
  '.NCPU': 4,
  '.CPUCfsQuota': true,
};
const LISTING = { quiet: FLAG, filter: VALUES, format: VALUE };

interface Listing {
  readonly quiet?: boolean | undefined;
  readonly filter?: readonly string[] | undefined;
  readonly format?: string | undefined;
}

interface Listed {
  readonly name: string;
  readonly labels: Labels;
  readonly fields: Readonly<Record<string, string>>;
}

function hasLabel(labels: Labels, filter: string): boolean {
  const [, name, value] = /^label=([^=]+)(?:=(.*))?$/.exec(filter) ?? [];
  if (name === undefined) throw new UnknownToStandIn(`the filter ${filter}`);
  return value === undefined ? name in labels : labels[name] === value;
}

function list(items: readonly Listed[], { quiet, filter = [], format }: Listing): string[] {
  const labelFields = (labels: Labels) => [PROJECT_LABEL, SERVICE_LABEL].map((name) => [`.Label "${name}"`, labels[name] ?? '']);
  return items
    .filter(({ labels }) => filter.every((each) => hasLabel(labels, each)))
    .map(({ name, labels, fields }) => (quiet ? name : fill(format, { ...fields, ...Object.fromEntries(labelFields(labels)) })));
}

const named = (items: ReadonlyMap<string, Labels>): Listed[] =>
  [...items].map(([name, labels]) => ({ name, labels, fields: { '.Name': name } }));
const labelsOf = (pairs: readonly string[] = []): Labels => Object.fromEntries(pairs.map((pair) => pair.split(/=(.*)/, 2)));

function inspected(container: Container): object {
  const { id, state, exitCode, startedAt, program, labels, networks, launch } = container;
  const published = launch.ports.map((port) => ({ HostIp: '127.0.0.1', HostPort: `${port}` }));
  // The port within the container is known only from this variable.
  const ports = isUp(container) && launch.environment['PORT'] ? { [`${launch.environment['PORT']}/tcp`]: published } : {};
  return {
    Id: id,
    Name: `/${id}`,
    State: {
      Status: state,
      ExitCode: exitCode,
      OOMKilled: program?.isOutOfMemory ?? false,
      StartedAt: startedAt,
      FinishedAt: container.finishedAt ?? '0001-01-01T00:00:00Z',
    },
    Config: { Labels: labels, Hostname: hostname(), Env: Object.entries(launch.environment).map((pair) => pair.join('=')) },
    NetworkSettings: { Networks: Object.fromEntries([...networks].map((name) => [name, {}])), Ports: ports },
  };
}

/** Acts on each container, also if another one fails, and prints their ids. */
async function onEach(engine: Engine, ids: readonly string[], act: (container: Container) => unknown): Promise<readonly string[]> {
  const results = await Promise.allSettled(ids.map(async (id) => act(engine.container(id))));
  for (const result of results) if (result.status === 'rejected') throw result.reason;
  return ids;
}

function requireState(container: Container, isFitting: boolean, why: string): void {
  if (!isFitting) throw new DockerFailure(`Error response from daemon: container ${container.id} ${why}`);
}

/** Returns the directories of mounts like `VOLUME:/inside:ro`, by their paths in the container. */
function mountsOf(engine: Engine, mounts: readonly string[] = []): Map<string, string> {
  return new Map(mounts.map((mount) => mount.split(':')).map(([volume = '', inside = '']) => [inside, engine.createVolume(volume, {})]));
}

function requireNetwork(engine: Engine, network: string): void {
  if (!engine.networks.has(network)) throw new DockerFailure(`Error response from daemon: network ${network} not found`);
}

/** The only program that kvctl runs this way copies a volume. */
const run: Handler<Engine> = (words, engine) => {
  const options = { rm: FLAG, network: VALUE, user: VALUE, volume: VALUES, entrypoint: VALUE };
  const { values } = parseWords(words.slice(0, -3), options);
  if (values.entrypoint !== 'cp' || `${words.slice(-3)}` !== '-a,/from/.,/to') throw new UnknownToStandIn('this program');
  const copy = async () => {
    const mounts = mountsOf(engine, values.volume);
    cpSync(`${mounts.get('/from')}`, `${mounts.get('/to')}`, { recursive: true });
    return '';
  };
  return { isRead: false, run: copy };
};

const exec: Handler<Engine> = ([id = '', shell, option, script = ''], engine) => {
  if (shell !== 'sh' || option !== '-c') throw new UnknownToStandIn('this program');
  const ask = async () => {
    const container = engine.container(id);
    requireState(container, container.state === 'running', 'is not running');
    if (container.program?.shell === undefined) throw new DockerFailure('exec: "sh": executable file not found in $PATH');
    return container.program.shell(script);
  };
  return { isRead: true, run: ask };
};

export const DOCKER_COMMANDS: Readonly<Record<string, Handler<Engine>>> = {
  '--version': read({}, () => `Docker version ${VERSION}`),
  version: read({ format: VALUE }, (_, { format }) => fill(format, { '.Server.Version': VERSION })),
  // Compose is no separate program here, so it has no path.
  info: read({ format: VALUE }, (_, { format }) => (format?.includes('.ClientInfo.Plugins') ? '' : fill(format, INFO))),
  images: read({ quiet: FLAG }, ({ images }, _, [name = '']) => (images.has(name) ? '0123456789ab' : '')),
  build: change({ target: VALUE, tag: VALUES, 'build-arg': VALUES }, ({ images }, { tag = [] }) => {
    for (const name of tag) images.add(name);
  }),
  pull: change({}, ({ images }, _, [name = '']) => void images.add(name)),

  ps: read({ ...LISTING, all: FLAG, 'no-trunc': FLAG }, ({ containers }, values) => {
    const shown = [...containers.values()].filter((container) => values.all || isUp(container)).reverse();
    const fieldsOf = ({ id, state, networks }: Container) => ({ '.ID': id, '.State': state, '.Networks': [...networks].join() });
    return list(
      shown.map((container) => ({ name: container.id, labels: container.labels, fields: fieldsOf(container) })),
      values,
    );
  }),
  inspect: read({ format: VALUE }, (engine, { format }, ids) => {
    if (format === undefined) return JSON.stringify(ids.map((id) => inspected(engine.container(id))));
    return ids.map((id) => {
      const { state, exitCode, program } = engine.container(id);
      return fill(format, {
        'json .State': JSON.stringify({ Status: state }),
        '.State.Status': state,
        '.State.ExitCode': exitCode,
        '.State.OOMKilled': program?.isOutOfMemory ?? false,
      });
    });
  }),
  stats: read({ 'no-stream': FLAG, format: VALUE }, (engine, { format }, ids) =>
    ids.map((id) => {
      const { processes = 1, cpuPercent = 0 } = engine.container(id).program?.usage ?? {};
      return fill(format, { '.ID': id, '.PIDs': processes, '.CPUPerc': `${cpuPercent.toFixed(2)}%` });
    }),
  ),
  // `--follow` ends after the present lines, as if the container had ended.
  logs: read({ timestamps: FLAG, follow: FLAG, tail: VALUE, since: VALUE }, (engine, { timestamps, tail, since = '' }, [id = '']) => {
    const lines = engine.container(id).log.filter(({ at }) => at >= since);
    return lines
      .slice(tail === undefined ? 0 : Math.max(0, lines.length - Number(tail)))
      .map(({ at, text }) => (timestamps ? `${at} ${text}` : text));
  }),
  wait: read({}, (engine, _, ids) => Promise.all(ids.map(async (id) => `${(await engine.container(id).program?.ended) ?? 0}`))),
  exec,

  create: change({ label: VALUES, volume: VALUES }, (engine, { label, volume }) => {
    const launch = { project: '', service: '', command: null, environment: {}, ports: [], mounts: mountsOf(engine, volume) };
    return engine.create(launch, labelsOf(label)).id;
  }),
  cp: change({ archive: FLAG }, (engine, _, [source = '', target = '']) => {
    const [id = '', inside = ''] = target.split(':');
    const directory = engine.container(id).launch.mounts.get(inside);
    if (directory === undefined) throw new UnknownToStandIn('files outside of volumes');
    cpSync(source, statSync(source).isDirectory() && source.endsWith('/.') ? directory : join(directory, basename(source)), {
      recursive: true,
    });
  }),
  run,
  pause: change({}, (engine, _, ids) =>
    onEach(engine, ids, (container) => {
      requireState(container, container.state === 'running', isUp(container) ? 'is already paused' : 'is not running');
      container.program?.signal('SIGSTOP');
      container.state = 'paused';
    }),
  ),
  unpause: change({}, (engine, _, ids) =>
    onEach(engine, ids, (container) => {
      requireState(container, container.state === 'paused', 'is not paused');
      container.program?.signal('SIGCONT');
      container.state = 'running';
    }),
  ),
  start: change({}, (engine, _, ids) => onEach(engine, ids, (container) => engine.start(container))),
  stop: change({ time: { ...VALUE, short: 't' } }, (engine, { time = '10' }, ids) =>
    onEach(engine, ids, (container) => engine.stop(container, 'SIGTERM', 1_000 * Number(time))),
  ),
  kill: change({ signal: VALUE }, (engine, { signal = 'SIGKILL' }, ids) =>
    onEach(engine, ids, (container) => {
      requireState(container, isUp(container), 'is not running');
      return signal === 'SIGKILL' ? engine.stop(container, signal) : container.program?.signal(signal as NodeJS.Signals);
    }),
  ),
  rm: change({ force: FLAG, volumes: FLAG }, (engine, { force }, ids) =>
    onEach(engine, force ? ids.filter((id) => engine.containers.has(id)) : ids, (container) => {
      requireState(container, force === true || !isUp(container), 'is running: stop the container before removing or force remove');
      return engine.remove(container);
    }),
  ),

  'volume ls': read(LISTING, ({ volumes }, values) => list(named(volumes), values)),
  'volume create': change({ label: VALUES }, (engine, { label }, [name = '']) => {
    engine.createVolume(name, labelsOf(label));
    return name;
  }),
  'volume inspect': read({ format: VALUE }, (engine, { format }, [name = '']) => {
    if (!engine.volumes.has(name)) throw new DockerFailure(`Error response from daemon: get ${name}: no such volume`);
    return fill(format, { '.Mountpoint': engine.directoryOf(name) });
  }),
  'volume rm': change({ force: FLAG }, (engine, { force }, names) => {
    for (const name of names) {
      if (!force && !engine.volumes.has(name)) throw new DockerFailure(`Error response from daemon: get ${name}: no such volume`);
      engine.removeVolume(name);
    }
    return names;
  }),

  'network ls': read(LISTING, ({ networks }, values) => list(named(networks), values)),
  'network rm': change({}, (engine, _, names) => {
    for (const name of names) {
      requireNetwork(engine, name);
      if ([...engine.containers.values()].some((container) => isUp(container) && container.networks.has(name)))
        throw new DockerFailure(`Error response from daemon: network ${name} has active endpoints`);
      engine.networks.delete(name);
    }
    return names;
  }),
  'network connect': change({ alias: VALUE }, (engine, _, [network = '', id = '']) => {
    const container = engine.container(id);
    requireNetwork(engine, network);
    requireState(container, !(isUp(container) && container.networks.has(network)), `already exists in network ${network}`);
    container.networks.add(network);
  }),
  'network disconnect': change({}, (engine, _, [network = '', id = '']) => {
    const container = engine.container(id);
    requireState(container, container.networks.delete(network), `is not connected to network ${network}`);
  }),
};
