/**
 * What kvctl asks Docker, and what it makes of the answers, with a script on the PATH. In the play, `says` and `fails` set its answer to the commands that
 * begin with a word or two, and `calls` lists the calls that are new. test/e2e/compose.test.ts uses the real Docker.
 */
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { dockerError } from '../../../../src/cluster/drivers/compose/docker.ts';
import { imageName } from '../../../../src/cluster/drivers/compose/image.ts';
import { imageNameOf, removeProject } from '../../../../src/cluster/drivers/compose/submission-projects.ts';
import { freeProject } from '../../../../src/cluster/lifecycle/prepare.ts';
import { clusterPaths } from '../../../../src/cluster/state/paths.ts';
import { changeClusterState, writeClusterState } from '../../../cli/cluster-state.ts';
import { runHere } from '../../../cli/here.ts';
import { Home } from '../../../cli/kvctl.ts';
import { expectStory } from '../../../cli/story.ts';
import { freePorts, makeHome } from '../../sandbox.ts';

/** Writes a shell script into the directory, and returns the directory. */
function withProgram(directory: string, name: string, script: string): string {
  writeFileSync(join(directory, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  return directory;
}

const DOCKER = `cd "\${0%/*}"
printf '%s\\n' "$*" >>calls
case $* in *--file*) command -p cat >/dev/null;; esac
for answer in "$1 $2" "$1"; do
  if [ -e "$answer fails" ]; then command -p cat "$answer fails" >&2; exit 1; fi
  if [ -e "$answer says" ]; then command -p cat "$answer says"; exit; fi
done`;

test('docker.txt', { timeout: 120_000 }, async () => {
  using home = new Home();
  vi.stubEnv('PATH', home.path);
  onTestFinished(() => void vi.unstubAllEnvs());
  const port = await freePorts(3);
  const seen = new Set<string>();
  const answer = (how: string) => (command: string, text: string) => {
    rmSync(join(home.path, `${command} fails`), { force: true });
    writeFileSync(join(withProgram(home.path, 'docker', DOCKER), `${command} ${how}`), `${text}\n`);
  };
  const events = {
    says: answer('says'),
    fails: answer('fails'),
    calls: () => {
      const calls = new Set(readFileSync(join(home.path, 'calls'), 'utf8').trimEnd().split('\n')).difference(seen);
      for (const call of calls) seen.add(call);
      return [...calls]
        .map((call) => `$ docker ${call.replaceAll('\t', ' ')}`)
        .sort()
        .join('\n');
    },
    cluster: (host?: string) => {
      expect(existsSync(join(home.path, 'clusters')), 'a failed `up` leaves nothing').toBe(host !== undefined);
      writeClusterState(home.path, 'default', ['n1', 'n2', 'n3'], { target: 'compose', store: 'sqlite' });
      changeClusterState(home.path, ({ nodes, machine }) => ({
        project: 'lab',
        machine: { ...machine, host: host ?? machine.host },
        nodes: nodes.map((node, index) => ({ ...node, port: port + index, url: `http://127.0.0.1:${port + index}` })),
      }));
    },
    copy: () => cpSync(clusterPaths('default', home.path).directory, clusterPaths('two', home.path).directory, { recursive: true }),
    remove: async (project: string) => `${(await removeProject(project)) ? 'nothing' : 'something'} is left`,
  };
  const places = { IMAGE: imageName(), PORT: `${port}`, TWO: clusterPaths('two', home.path).project };
  await expectStory('test/cluster/drivers/compose/docker.txt', { home, events, places });
});

test('Docker and Compose are told no path, because they may see other files than kvctl, as in a snap', async () => {
  using home = new Home();
  const [calls, file] = [join(home.path, 'calls'), join(home.path, 'compose.yml')];
  const docker = `printf '%s\\n' "$@" >>${calls}
case "$*" in *--file*up*) cat >${file};; *--file*|build*) cat >/dev/null;; *version*) echo 28.0.0;; esac`;
  const { exitCode } = await runHere(home, ['up', '--target', 'compose', '--followers', '0', '--wait-timeout', '1ms'], {
    env: {
      PATH: `${withProgram(withProgram(home.path, 'docker', docker), 'npm', 'echo https://ada:secret@registry.test/')}:${process.env['PATH']}`,
    },
  });
  // Nothing has started.
  expect(exitCode).toBe(4);
  const words = readFileSync(calls, 'utf8').split('\n');
  const tags = `--tag ${imageName()} --tag ${imageName().replace(/-\w+$/, '')} --tag kvctl-node`;
  expect(words.join(' ')).toContain(`build ${tags} --build-arg NPM_CONFIG_REGISTRY=https://registry.test/ - `);
  expect(words.filter((word) => word.startsWith('/'))).toEqual([]);
  expect(readFileSync(file, 'utf8')).toContain('"image": "kvctl-node:');
}, 120_000);

test.each([
  [
    'start it',
    'failed to connect to the docker API at unix:///var/run/docker.sock; check if the path is correct and if the daemon is running',
  ],
  ['start it', "Error while fetching server API version: ('Connection aborted.', FileNotFoundError(2, 'No such file or directory'))"],
  ['group docker', "Error while fetching server API version: ('Connection aborted.', PermissionError(13, 'Permission denied'))"],
  ['no advice', 'Error response from daemon: driver failed programming external connectivity: port is already allocated'],
  ['no advice', 'EACCES: permission denied, mkdir /data'],
])('the advice for other versions of Docker and Compose has "%s" if they say: %s', (advice, words) => {
  expect(dockerError(words)?.message ?? 'no advice').toContain(advice);
});

test('the name of a submission’s images stays the same, and does not follow from its directory', () => {
  const [home, another] = [makeHome(), makeHome()];
  const names = [imageNameOf('/anna', home), imageNameOf('/boris', home), imageNameOf('/anna', another), imageNameOf('/anna', home)];
  expect(names.map((name) => names.indexOf(name))).toEqual([0, 1, 2, 0]);
  expect(names[0]).toMatch(/^kvctl-check-[0-9a-f]{8}$/);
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
    onTestFinished(() => void vi.unstubAllEnvs());
    vi.stubEnv('PATH', withProgram(makeHome(), 'docker', 'exit 0'));
    expect(await freeProject(paths)).toBe(paths.project);
    vi.stubEnv('PATH', withProgram(makeHome(), 'docker', `case "$*" in *=${paths.project}|*=${paths.project}-2) echo found;; esac`));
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
