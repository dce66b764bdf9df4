/** README's steps for containers, and `--target compose`, on Podman, as root or rootless. */
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { packageRoot } from '#entry';
import { findInPath } from '../../src/io/find-in-path.ts';
import { Home, MEASURED } from '../cli/kvctl.ts';
import { claimPorts } from '../support/port-claims.ts';
import { requireOrSkip } from '../support/require.ts';

const SOURCES = [
  'docker-compose.yml',
  'Dockerfile',
  '.dockerignore',
  'package.json',
  'package-lock.json',
  'docker',
  'scripts',
  'bin',
  'src',
];
const [README_STEPS = ''] = /^docker compose up[^`]+/m.exec(readFileSync(join(packageRoot, 'README.md'), 'utf8')) ?? [];

type Variables = Record<string, string>;

/** Returns a PATH with all programs of this machine except Docker's. */
function withoutDocker({ path }: Home): string {
  const directory = join(path, 'programs');
  if (existsSync(directory)) return directory;
  mkdirSync(directory);
  const names = `${process.env['PATH']}`
    .split(delimiter)
    .filter(existsSync)
    .flatMap((each) => readdirSync(each));
  for (const name of new Set(names)) {
    const file = findInPath(name);
    if (file !== null && !name.startsWith('docker')) symlinkSync(file, join(directory, name));
  }
  return directory;
}

async function onlyPodman(home: Home): Promise<Variables> {
  return { PATH: withoutDocker(home), PODMAN_COMPOSE_PROVIDER: `${findInPath('podman-compose')}` };
}

async function podmanAsDocker(home: Home): Promise<Variables> {
  writeFileSync(join(withoutDocker(home), 'docker'), '#!/bin/sh\nexec podman "$@"\n', { mode: 0o755 });
  return onlyPodman(home);
}

async function composeOnSocket({ path }: Home): Promise<Variables> {
  const socket = join(path, 'podman.sock');
  const service = execa('podman', ['system', 'service', '--time', '0', `unix://${socket}`], { reject: false, env: LOCAL_TIME });
  onTestFinished(async () => {
    service.kill();
    await service;
  });
  const variables = { DOCKER_HOST: `unix://${socket}`, DOCKER_BUILDKIT: '0' };
  await expect.poll(() => execa('docker', ['version'], { env: variables }), { timeout: 60_000 }).toBeDefined();
  return variables;
}

/** Podman dates the lines of a log in local time. */
const LOCAL_TIME = { TZ: 'Asia/Kolkata' };

beforeEach((context) => {
  const isInstalled = ['podman', 'podman-compose', 'docker'].every((program) => findInPath(program) !== null);
  requireOrSkip(context, 'podman', isInstalled, "podman-compose and Docker's client");
});

describe.each([
  { name: 'podman-compose', compose: 'podman-compose', prepare: onlyPodman, canGrade: false },
  { name: 'a docker that runs Podman', compose: 'docker compose', prepare: podmanAsDocker, canGrade: false },
  { name: "Compose on Podman's socket", compose: 'docker compose', prepare: composeOnSocket, canGrade: true },
])('with $name', ({ compose, prepare, canGrade }) => {
  const home = new Home();
  let env: Variables = {};
  beforeEach(async () => {
    env = { ...LOCAL_TIME, ...(await prepare(home)) };
  });
  afterAll(() => home[Symbol.dispose]());

  const kvctl = (line: string) => home.kvctl(line.split(' '), { env });

  /** Runs a command that must succeed, and returns its output. */
  async function type(line: string): Promise<string> {
    if (!line.startsWith('kvctl ')) return (await execa('sh', ['-c', line], { cwd: home.path, env })).stdout;
    const { exitCode, stdout, stderr } = await kvctl(line.slice('kvctl '.length));
    expect(line.startsWith('kvctl bench') ? MEASURED : [0], `${line}\n${stdout}${stderr}`).toContain(exitCode);
    return stderr + stdout;
  }

  test('the commands of README.md use the containers', async () => {
    for (const path of SOURCES) cpSync(join(packageRoot, path), join(home.path, path), { recursive: true });
    const registry = await type('npm config get registry');
    const variables = [`PORT_PREFIX=${Math.ceil(claimPorts(16) / 10)}`, `NPM_CONFIG_REGISTRY=${registry}`, 'MAX_DELAY=20ms'];
    writeFileSync(join(home.path, '.env'), variables.join('\n'));
    onTestFinished(async () => void (await type(`${compose} down --volumes`)));
    const steps = README_STEPS.replaceAll('docker compose', compose).trim().split('\n');
    let output = '';
    const further = ['get greeting', 'quorum 2', 'bench --quorums 1-5', 'parity', 'logs n2'].map((command) => `kvctl ${command}`);
    for (const line of steps.toSpliced(-1, 0, ...further)) output += await type(line);
    expect(output).toMatch(/greeting: written.*\nhello\n.*quorum 3 → 2.*running: 1 leader.*5 of 5 followers are in sync.*listening/s);
    expect((await kvctl('get greeting')).stderr).toContain('no cluster "default" is known');
  });

  test('kvctl starts, kills, pauses, restarts and removes containers, and reads their logs', async () => {
    onTestFinished(async () => void (await kvctl('down --purge')));
    await type(`kvctl up --target compose --followers 2 --quorum 1 --delay 0 --port ${claimPorts(3)}`);
    for (const line of ['kill n2', 'put greeting hello', 'restart n2', 'pause n3', 'restart n3', 'pause n3']) await type(`kvctl ${line}`);
    await expect.poll(async () => (await kvctl('get greeting --node n2')).stdout, { timeout: 60_000 }).toBe('hello\n');
    expect((await type('kvctl logs n2 --lines 100')).match(/listening/g)).toHaveLength(2);
    expect(await type('kvctl down --purge')).toContain('its data is deleted');
  });

  test(canGrade ? 'check grades the sample' : 'check names the socket', async () => {
    const { exitCode, stderr } = await home.kvctl(['check', join(packageRoot, 'examples', 'lab'), '--only', 'leader-only'], { env });
    expect([exitCode, stderr.includes('podman.socket')], stderr).toEqual(canGrade ? [0, false] : [1, true]);
  });
});
