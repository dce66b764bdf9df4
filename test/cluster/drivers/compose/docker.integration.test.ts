/**
 * What kvctl asks Docker, and what it makes of the answers. The containers of the stand-in run nothing here. `says` and `fails` set its answer to the commands that
 * begin with some words, until `works`. `calls` lists the new calls that change something, in their order.
 */
import { cpSync, existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
import {
  composeText,
  dockerError,
  engineResources,
  findCompose,
  isEngineDown,
  docker as runDocker,
} from '../../../../src/cluster/drivers/compose/docker.ts';
import { imageName } from '../../../../src/cluster/drivers/compose/image.ts';
import { listContainers } from '../../../../src/cluster/drivers/compose/list-containers.ts';
import { freeProject } from '../../../../src/cluster/lifecycle/prepare.ts';
import { clusterPaths } from '../../../../src/cluster/state/paths.ts';
import { changeClusterState, writeClusterState } from '../../../cli/cluster-state.ts';
import { type CliFixture, cliFixture, namesOfNodes } from '../../../cli/fixture.ts';
import { runHere } from '../../../cli/here.ts';
import { Home } from '../../../cli/kvctl.ts';
import { type Commands, command, flag, text } from '../../../support/datadriven/command.ts';
import { goldenTests } from '../../../support/datadriven/golden-tests.ts';
import { PROJECT_LABEL, type Runtime } from '../../../support/docker-stand-in/engine.ts';
import { DockerStandIn } from '../../../support/docker-stand-in.ts';
import { NodesHere } from '../../../support/nodes-here.ts';
import { TOKEN } from '../../../support/real-node.ts';
import { freePorts, makeHome } from '../../sandbox.ts';

/** Writes a shell script into the directory, and returns the directory. */
function withProgram(directory: string, name: string, script: string): string {
  writeFileSync(join(directory, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  return directory;
}

/** Containers of the project `lab` run until they get a signal, and all others end at once. */
const idle: Runtime = ({ project }) => {
  const { promise: ended, resolve } = Promise.withResolvers<number>();
  if (project !== 'lab') resolve(1);
  return { ended, signal: (signal) => void (['SIGTERM', 'SIGKILL'].includes(signal) && resolve(137)) };
};

async function startDocker(): Promise<DockerStandIn> {
  const docker = await DockerStandIn.start({ runtime: idle });
  vi.stubEnv('PATH', docker.path);
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    await docker[Symbol.asyncDispose]();
  });
  return docker;
}

const IDS = ['n1', 'n2', 'n3'];
const COMPOSE_FILE = JSON.stringify({
  services: Object.fromEntries(IDS.map((id) => [id, { volumes: [`${id}:/data`, 'network:/network'] }])),
  volumes: Object.fromEntries([...IDS, 'network'].map((name) => [name, {}])),
});

/** Writes the state file of a running cluster, which was started on this host. */
function writeRunning(home: string, port: number, host = 'here'): void {
  writeClusterState(home, 'default', IDS, { target: 'compose', store: 'sqlite' });
  changeClusterState(home, ({ nodes, machine }) => ({
    project: 'lab',
    machine: host === 'here' ? machine : { ...machine, host },
    nodes: nodes.map((node, index) => ({ ...node, port: port + index, url: `http://127.0.0.1:${port + index}` })),
  }));
}

/** Makes the state file and the containers of a running cluster. */
async function makeCluster(home: string, { engine }: DockerStandIn, port: number): Promise<void> {
  writeRunning(home, port);
  engine.images.add(imageName());
  await composeText('lab', COMPOSE_FILE, ['up', '--detach'], { timeoutMs: 60_000 });
}

function dockerCommands(docker: DockerStandIn, { home }: CliFixture, port: number): Commands {
  let answers: { readonly beginning: string; readonly fails: boolean; readonly output: string }[] = [];
  docker.intercept = (call) => answers.findLast(({ beginning }) => call.command.startsWith(beginning));
  const answer = (fails: boolean) =>
    command({
      args: { beginning: text },
      body: 'required',
      run: ({ beginning, body }) => void answers.push({ beginning, fails, output: body }),
    });
  return {
    says: answer(false),
    fails: answer(true),
    works: command({
      run: () => {
        answers = [];
      },
    }),
    calls: command({
      run: () =>
        docker.calls
          .splice(0)
          .flatMap(({ words, isRead }) => (isRead ? [] : `docker ${words.join(' ')}`))
          .join('\n'),
    }),
    cluster: command({
      run: async () => {
        await makeCluster(home.path, docker, port);
        docker.calls.length = 0;
      },
    }),
    container: command({
      args: { id: text, state: z.enum(['paused', 'exited']) },
      options: { disconnected: flag },
      run: ({ id, state, disconnected }) => {
        const container = [...docker.engine.containers.values()].find(({ launch }) => launch.service === id) ?? expect.fail(`no ${id}`);
        container.state = state;
        if (disconnected) container.networks.clear();
      },
    }),
    'remove-all': command({
      run: async () => void (await composeText('lab', COMPOSE_FILE, ['down', '--volumes'], { timeoutMs: 60_000 })),
    }),
    'started-on': command({
      args: { host: text },
      run: ({ host }) => writeRunning(home.path, port, host),
    }),
    copy: command({
      run: () => cpSync(clusterPaths('default', home.path).directory, clusterPaths('two', home.path).directory, { recursive: true }),
    }),
  };
}

goldenTests(import.meta, async () => {
  const docker = await startDocker();
  const port = await freePorts(3);
  const fixture = cliFixture((cli) => dockerCommands(docker, cli, port));
  Object.assign(fixture.names, namesOfNodes(port), { $IMAGE: imageName(), $TWO: clusterPaths('two', fixture.home.path).project });
  return fixture;
});

test('Docker and Compose are told no path, because they may see other files than kvctl, as in a snap', async () => {
  using home = new Home();
  const docker = await startDocker();
  withProgram(docker.directory, 'npm', 'echo https://ada:secret@registry.test/');
  const { exitCode } = await runHere(home, ['up', '--target', 'compose', '--followers', '0', '--port', `${await freePorts(1)}`]);
  // The container has ended at once.
  expect(exitCode).toBe(4);
  const tags = `--target node-only --tag ${imageName()} --tag kvctl-node`;
  expect(docker.calls.map((call) => call.command)).toContain(`build ${tags} --build-arg NPM_CONFIG_REGISTRY=https://registry.test/ -`);
  expect(docker.calls.flatMap(({ words }) => words).filter((word) => word.startsWith('/'))).toEqual([]);
  expect(docker.calls.find((call) => call.command.startsWith('compose up'))?.stdin).toContain('"image": "kvctl-node:');
});

test('down keeps a cluster that the engine does not list only if a node proves that it belongs to this cluster', async () => {
  using home = new Home();
  await startDocker();
  const nodes = await NodesHere.plan({ followers: 2 });
  await nodes.startAll();
  writeRunning(home.path, nodes.cluster.leader.port);
  const { stateFile } = clusterPaths('default', home.path);

  changeClusterState(home.path, () => ({ token: TOKEN }));
  for (const line of ['put a 1', 'down --purge'])
    expect(await runHere(home, line.split(' '))).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('DOCKER_HOST') });
  expect(existsSync(stateFile)).toBe(true);

  changeClusterState(home.path, () => ({ token: `not-${TOKEN}` }));
  expect(await runHere(home, ['down', '--purge'])).toMatchObject({ exitCode: 0 });
  expect(existsSync(stateFile)).toBe(false);
});

test('the list of containers leaves out those of `compose run`, and one that is removed before it is inspected', async () => {
  using home = new Home();
  const docker = await startDocker();
  await makeCluster(home.path, docker, await freePorts(3));
  const { launch, labels } = docker.engine.container('container1');
  docker.engine.create(launch, { ...labels, 'com.docker.compose.oneoff': 'True' });
  docker.intercept = ({ words }) => {
    if (words[0] === 'inspect') docker.engine.containers.delete('container2');
    return undefined;
  };
  expect((await listContainers()).map(({ id }) => id).sort()).toEqual(['container1', 'container3']);
});

test.each([
  [
    'start it',
    'failed to connect to the docker API at unix:///var/run/docker.sock; check if the path is correct and if the daemon is running',
  ],
  ['start it', "Error while fetching server API version: ('Connection aborted.', FileNotFoundError(2, 'No such file or directory'))"],
  ['group docker', "Error while fetching server API version: ('Connection aborted.', PermissionError(13, 'Permission denied'))"],
  ['podman.socket', 'Cannot connect to the Docker daemon at unix:///run/user/1000/podman/podman.sock.'],
  ['no advice', 'Error response from daemon: driver failed programming external connectivity: port is already allocated'],
  ['no advice', 'EACCES: permission denied, mkdir /data'],
])('the advice for other versions of Docker and Compose has "%s" if they say: %s', (advice, words) => {
  expect(dockerError(words)?.message ?? 'no advice').toContain(advice);
});

/** Leaves only these shell scripts in PATH. */
function installOnly(programs: Readonly<Record<string, string>>): void {
  const directory = makeHome();
  for (const [name, script] of Object.entries(programs)) withProgram(directory, name, script);
  vi.stubEnv('PATH', directory);
  onTestFinished(() => void vi.unstubAllEnvs());
}

test('Podman is used only if no docker is installed', async () => {
  installOnly({ podman: '[ "$1" != compose ] && echo podman', 'podman-compose': 'echo 1.6.0', 'docker-compose': 'echo 1.29.2' });
  expect(await runDocker(['ps'], { timeoutMs: 60_000 })).toBe('podman');
  expect(await findCompose()).toEqual({ command: ['podman-compose'], version: '1.6.0' });
  installOnly({ podman: 'echo podman', docker: 'echo Cannot connect to the Docker daemon; exit 1' });
  await expect(runDocker(['ps'], { timeoutMs: 60_000 })).rejects.toSatisfy(isEngineDown);
});

test('a docker that runs Podman is asked for its resources with the fields of Podman', async () => {
  installOnly({ docker: `case "$3" in *.Host.*) echo '4096 2 ' ;; *) echo "can't evaluate field MemTotal"; exit 125 ;; esac` });
  expect(await engineResources()).toEqual({ memory: 4096, processors: 2, canLimitProcessors: false });
});

test('the script that a stopped Docker Desktop leaves in WSL is a stopped engine, and not a missing Compose', async () => {
  installOnly({ docker: `echo "The command 'docker' could not be found in this WSL 2 distro."; exit 1` });
  await expect(findCompose()).rejects.toThrow('Docker Desktop is stopped');
  await expect(runDocker(['ps'], { timeoutMs: 60_000 })).rejects.toSatisfy(isEngineDown);
});

test('a command with a grace period ends by itself after an interrupt', async () => {
  const home = makeHome();
  const [begun, released, done] = [join(home, 'begun'), join(home, 'released'), join(home, 'done')];
  const script = `touch '${begun}'; until [ -e '${released}' ]; do sleep 0.01; done; touch '${done}'`;
  vi.stubEnv('PATH', `${withProgram(home, 'docker', script)}:${process.env['PATH']}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  const interrupt = new AbortController();
  const creating = runDocker(['create'], { timeoutMs: 60_000, signal: interrupt.signal, graceMs: 60_000 });
  await expect.poll(() => existsSync(begun)).toBe(true);
  interrupt.abort();
  writeFileSync(released, '');
  await creating;
  expect(existsSync(done)).toBe(true);
});

test('a command that times out ends together with its child, which would keep the output open', async () => {
  const home = makeHome();
  // The child ends by itself only when the test removes its directory.
  const script = `sh -c "while [ -d '${home}' ]; do sleep 0.1; done"; :`;
  vi.stubEnv('PATH', `${withProgram(home, 'docker', script)}:${process.env['PATH']}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  await expect(runDocker(['ps'], { timeoutMs: 300 })).rejects.toThrow('expected `docker ps` to end within 0.3 s');
});

describe('the project', () => {
  test('is another one for another name and for another state directory', () => {
    const projects = [clusterPaths('lab', '/home/a'), clusterPaths('lab', '/home/b'), clusterPaths('two', '/home/a')].map(
      ({ project }) => project,
    );
    expect(new Set(projects).size).toBe(3);
    for (const project of projects) expect(project).toMatch(/^kvctl-(lab|two)-[0-9a-f]{8}$/);
  });

  test('has another name if clusters whose directories were moved away have kept theirs', async () => {
    const paths = clusterPaths('lab', '/home/a');
    const { engine } = await startDocker();
    expect(await freeProject(paths)).toBe(paths.project);
    for (const project of [paths.project, `${paths.project}-2`]) engine.createVolume(`${project}_n1`, { [PROJECT_LABEL]: project });
    expect(await freeProject(paths)).toBe(`${paths.project}-3`);
  });

  test('is the same for the same directory, however it is spelt, and before it exists', () => {
    const root = makeHome();
    mkdirSync(join(root, 'real'));
    symlinkSync(join(root, 'real'), join(root, 'link'));
    const before = clusterPaths('lab', join(root, 'link', 'home')).project;
    expect(before).toBe(clusterPaths('lab', join(root, 'real', 'home')).project);
    mkdirSync(join(root, 'real', 'home'));
    expect(clusterPaths('lab', join(root, 'link', 'home')).project).toBe(before);
  });
});
