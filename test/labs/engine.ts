/**
 * Plays Docker and Compose 2. A container is a small store in this process, with the name of its service as its id. A leader copies a
 * write before it answers. The variable ODD makes a program end (`ends`, and `majority` below a quorum of 2), or names its mistake.
 */
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { onTestFinished, vi } from 'vitest';
import { parse, stringify } from 'yaml';
import { directoryWith } from './directory.ts';
import { pass, type Store, startStore, usual } from './small-store.ts';

interface Container {
  readonly environment: Readonly<Record<string, string>>;
  readonly data: Map<string, unknown>;
  state: string;
}
type Services = Readonly<Record<string, Partial<Container> & { ports?: string[]; profiles?: string[]; env_file?: string }>>;
/** Returns the output of a command, or undefined for the usual one. A command fails if its output begins with `!`. */
export type Trouble = (command: string) => string | undefined;

/** Sends its words and the Compose file, and gets the exit code and the output. */
const programOf = (port: number) => `#!/usr/bin/env bash
IFS= read -r -d '' file; exec 3<>/dev/tcp/127.0.0.1/${port}
printf '%s\\n%s\\0' "\${*//$'\\n'/ }" "$file" >&3
read -r code <&3; IFS= read -r -d '' text <&3; printf %s "$text"; exit "$code"
`;
const flow = (value: unknown) => stringify(value, { collectionStyle: 'flow', lineWidth: 0, doubleQuotedAsJSON: true }).trim();

/** Returns a file as Compose reads it: with absolute paths, and without the services of other profiles. */
function resolved(file: string, words: readonly string[]): string {
  const whole = parse(readFileSync(file, 'utf8').replaceAll('./', `${dirname(file)}/`)) as { services: Services };
  const services = Object.entries(whole.services).filter(([, { profiles }]) => profiles?.some((name) => words.includes(name)) ?? true);
  if (services.some(([, { env_file: name }]) => name !== undefined && !existsSync(name))) return '!env file not found';
  return stringify({ ...whole, services: Object.fromEntries(services) });
}

/** Puts the program on the PATH for the current test. `log` has the commands that change something, and what is new in their file. */
export async function startEngine(trouble: Trouble = () => undefined) {
  const [containers, published, shown, log] = [new Map<string, Container>(), new Set<string>(), new Set<string>(), [] as string[]];
  const storeOf = (name: string): Store => {
    return (request) => {
      const { state, environment, data } = containers.get(name) ?? {};
      const { ROLE, ODD, WRITE_QUORUM } = environment ?? {};
      if (ODD === 'silent') pass(60_000);
      if (state !== 'running' || ODD === 'silent' || data === undefined) return null;
      if (request.call !== 'POST /write') return usual(request, data);
      if (ROLE !== 'leader') return [403];
      const copies = [...containers.values()].filter((each) => each.state === 'running');
      for (const each of copies) void usual(request, each.data);
      return [copies.length > Number(WRITE_QUORUM) || ODD === 'lies' ? 200 : 503, 'stored'];
    };
  };
  const up = async (name: string, { environment = {}, ports = [] }: Services[string] = {}) => {
    const { ODD, WRITE_QUORUM } = environment;
    const hasEnded = ports.length === 0 || ODD === 'ends' || (ODD === 'majority' && Number(WRITE_QUORUM) < 2);
    containers.set(name, { environment, data: new Map(), state: hasEnded ? 'exited' : 'running' });
    for (const port of new Set(ports).difference(published)) {
      published.add(port);
      await startStore(storeOf(name), { port: Number(port.split(':')[1]) });
    }
  };
  const answer = async (line: string, file: string): Promise<string> => {
    const [words, command] = [line.split(' '), line.replace(/--project-name \S+ --file - /, '')];
    const { services = {}, ...resources } = (parse(file) ?? {}) as { services?: Services };
    const named = [...containers].filter(([name]) => words.includes(name));
    if (!/^(ps|info|inspect|stats|exec|\w+ ls|compose (version|logs))\b| config$/.test(command)) log.push(command);
    for (const [name, part] of command.startsWith('compose up') ? [...Object.entries(services), ['file', resources] as const] : []) {
      const news = Object.entries(part).filter((pair) => !shown.has(name + flow(pair)) && shown.add(name + flow(pair)));
      if (news.length > 0) log.push(`  ${name}: ${flow(Object.fromEntries(news))}`);
    }
    const own = trouble(command);
    if (own !== undefined) return own;
    if (command.endsWith(' config')) return resolved(words[4] as string, words);
    if (command.startsWith('compose up')) for (const name of words.filter((word) => word in services)) await up(name, services[name]);
    for (const [name, container] of named) {
      if (/^(kill|compose start)/.test(command)) container.state = words[0] === 'kill' ? 'exited' : 'running';
      if (words[0] === 'rm') containers.delete(name);
    }
    const each = (text: (name: string, container: Container) => unknown, some = named) => some.map((pair) => text(...pair)).join('\n');
    if (command.startsWith('ps --all --quiet')) return each((name) => name, [...containers]);
    if (/^ps --all .*State/.test(command)) return each((name, { state }) => `${name} ${name} ${state}`, [...containers]);
    if (command.startsWith('inspect --format {{.State.OOMKilled}}')) return each((_, { environment }) => environment['ODD'] === 'ends');
    if (command.startsWith('inspect --format {{.State.ExitCode}}')) return each(() => 1);
    if (command.startsWith('stats --no-stream --format'))
      return each((name, { environment }) => `${name} ${environment['USES'] ?? '9 1%'}`);
    if (command.startsWith('compose logs --no-color --tail'))
      return each((name) => `Attaching to ${name}\n${name}-1 | ${words.at(-2)} lines of ${name}\n`);
    if (command.startsWith('volume inspect --format {{.Mountpoint}}')) return '/volume';
    if (/^(volume )?create/.test(command)) return `${words.at(-1)}`;
    return command.includes('{{.MemTotal}} {{.NCPU}} {{.CPUCfsQuota}}') ? '2000000000 2 true' : '';
  };
  const server = createServer((socket) => {
    let request = '';
    socket.setEncoding('utf8').on('data', async (text: string) => {
      request += text;
      const [, line, file = ''] = /^(.*)\n([^\0]*)\0$/.exec(request) ?? [];
      if (line !== undefined) socket.end((await answer(line, file)).replace(/^!?/, (mark) => `${mark.length}\n`));
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const directory = directoryWith({});
  writeFileSync(join(directory, 'docker'), programOf((server.address() as AddressInfo).port), { mode: 0o755 });
  vi.stubEnv('PATH', `${directory}:${process.env['PATH']}`).stubEnv('KVCTL_HOME', directory);
  onTestFinished(() => void server.close());
  onTestFinished(() => void vi.unstubAllEnvs());
  return { log, containers, path: `${process.env['PATH']}` };
}

/** Replaces the names and ports that differ between runs. */
export const sameNames = (text: string, root: string) =>
  text
    .replaceAll(root, 'ROOT')
    .replace(/kvctl-check-[\da-f]{8}(-[\da-f]{8}-\d+-[\da-f]{8})?/g, (_, project) => (project ? 'PROJECT' : 'IMAGE'))
    .replace(/(?<=127\.0\.0\.1:)[23]\d{4}/g, 'PORT');

/** Returns a service of a Compose file, in one line. */
export const service = (environment: string, more = 'image: x') => `{ ${more}, expose: [8000], environment: { ${environment} } }`;
