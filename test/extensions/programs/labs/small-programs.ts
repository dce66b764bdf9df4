/**
 * The programs of submissions for the stand-in for Docker. A container is a small store in this process, and a leader copies a write
 * before it responds. The variable ODD makes a program end (`ends`, and `majority` below a quorum of 2), or names its mistake (`lies`,
 * `silent`). USES has its number of processes and its percentage of a processor. A container without a port is a test that fails.
 */
import { onTestFinished, vi } from 'vitest';
import { parse, stringify } from 'yaml';
import type { Launch, Program, Runtime } from '../../../support/docker-stand-in/engine.ts';
import { DockerStandIn } from '../../../support/docker-stand-in.ts';
import { pass, type Store, startStore, usual } from './small-store.ts';

interface Running {
  readonly launch: Launch;
  readonly data: Map<string, unknown>;
}

/** Returns the lines of /proc/net/tcp in the container of a service. */
type Sockets = (service: string) => string;

/** Returns the last line of a program that ends at once, or null if it runs. */
function lastWordsOf({ environment: { ODD, WRITE_QUORUM }, ports }: Launch): string | null {
  if (ports.length === 0) return 'AssertionError: expected 3 copies, got 2';
  if (ODD === 'ends') return 'loading all keys';
  return ODD === 'majority' && Number(WRITE_QUORUM) < 2 ? 'ValueError: the quorum must be a majority' : null;
}

function smallPrograms(sockets: Sockets): Runtime {
  const running = new Map<number, Running>();
  const published = new Set<number>();
  const storeAt = (port: number): Store => {
    return (request) => {
      const own = running.get(port);
      if (own === undefined) return null;
      const { ROLE, ODD, WRITE_QUORUM } = own.launch.environment;
      if (ODD === 'silent') {
        pass(60_000);
        return null;
      }
      if (request.call !== 'POST /write') return usual(request, own.data);
      if (ROLE !== 'leader') return [403];
      const copies = [...running.values()].filter(({ launch }) => launch.project === own.launch.project);
      for (const { data } of copies) void usual(request, data);
      return [copies.length > Number(WRITE_QUORUM) || ODD === 'lies' ? 200 : 503, 'stored'];
    };
  };
  return async (launch, print): Promise<Program> => {
    const { environment, ports, service: name } = launch;
    const [port = 0] = ports;
    const lastWords = lastWordsOf(launch);
    print(lastWords ?? 'listening on port 8000');
    if (lastWords !== null) return { ended: Promise.resolve(1), signal: () => {}, isOutOfMemory: environment['ODD'] === 'ends' };
    if (!published.has(port)) await startStore(storeAt(port), { port });
    published.add(port);
    running.set(port, { launch, data: new Map() });
    const { promise: ended, resolve: end } = Promise.withResolvers<number>();
    const [processes = 9, cpuPercent = 1] = environment['USES']?.split(' ').map(Number.parseFloat) ?? [];
    const signal = (signalName: NodeJS.Signals): void => {
      if (signalName === 'SIGCONT') return;
      running.delete(port);
      end(137);
    };
    const shell = (script: string): string => {
      if (script === 'cat /proc/net/tcp*') return sockets(name);
      if (script === 'command -v python3') return '/bin/python3';
      throw new Error(`the script ${script}`);
    };
    return { ended, signal, shell, usage: { processes, cpuPercent } };
  };
}

/** Puts the stand-in on the PATH for the current test. */
export async function startDocker(sockets: Sockets = () => ''): Promise<DockerStandIn> {
  const docker = await DockerStandIn.start({ runtime: smallPrograms(sockets) });
  vi.stubEnv('PATH', docker.path).stubEnv('KVCTL_HOME', docker.directory);
  onTestFinished(() => void vi.unstubAllEnvs());
  onTestFinished(() => docker[Symbol.asyncDispose]());
  return docker;
}

const flow = (value: unknown): string => stringify(value, { collectionStyle: 'flow', lineWidth: 0, doubleQuotedAsJSON: true }).trim();

/**
 * Returns the calls that changed something, and below `compose up` the members of its file that earlier calls did not have. Names and
 * ports that differ between runs are replaced.
 */
export function changesOf({ calls, directory }: DockerStandIn, root: string): string[] {
  const shown = new Set<string>();
  const lines: string[] = [];
  for (const { command, stdin } of calls.filter(({ isRead }) => !isRead)) {
    lines.push(command);
    if (!command.startsWith('compose up')) continue;
    const { services, ...resources } = parse(stdin) as { services: Record<string, object> };
    for (const [name, part] of Object.entries({ ...services, 'top level': resources })) {
      const members = Object.entries(part).map(([member, value]) => `    ${member}: ${flow(value)}`);
      const fresh = members.filter((member) => !shown.has(name + member));
      for (const member of fresh) shown.add(name + member);
      if (fresh.length > 0) lines.push(`  ${name}:`, ...fresh);
    }
  }
  return lines.map((line) =>
    line
      .replaceAll(root, 'ROOT')
      .replaceAll(directory, 'VOLUMES')
      .replace(/kvctl-check-[\da-f]{8}(-[\da-f]{8}-\d+-[\da-f]{8})?/g, (_, project) => (project ? 'PROJECT' : 'IMAGE'))
      .replace(/(?<=127\.0\.0\.1:)\d{5}/g, 'PORT'),
  );
}

/** Returns a service of a Compose file, in one line. */
export const service = (environment: string, more = 'image: x'): string => `{ ${more}, expose: [8000], environment: { ${environment} } }`;
