/** Clusters of containers: the same commands as for processes, with real containers, volumes and networks. */

import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeEach, describe, expect, test } from 'vitest';
import type { BenchResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { imageName } from '../../../src/cluster/drivers/compose/image.ts';
import { kill, pause, resume } from '../../../src/cluster/faults/process-faults.ts';
import { type ClusterStatus, clusterStatus } from '../../../src/cluster/inspect/status.ts';
import { restart } from '../../../src/cluster/lifecycle/restart.ts';
import { up } from '../../../src/cluster/lifecycle/up.ts';
import { parseSpec } from '../../../src/cluster/spec/spec.ts';
import { clusterPaths } from '../../../src/cluster/state/paths.ts';
import { loadState } from '../../../src/cluster/state/state-file.ts';
import { runHere } from '../../cli/here.ts';
import { finished, Home, type Ran } from '../../cli/kvctl.ts';
import { freePorts, until } from '../../cluster/sandbox.ts';
import { belongingsOf, docker, whyNoDocker } from '../../support/docker.ts';
import { engines } from '../../support/engines.ts';
import { requireOrSkip } from '../../support/require.ts';

const missing = whyNoDocker();
const home = new Home();
/** The name of every Compose project of this state directory ends with this hash. */
const hash = clusterPaths('default', home.path).project.replace('kvctl-default', '');
const IMAGE_MS = 300_000;
/** These options are for the functions behind the verbs, which tests call where they do not test the executable. */
const options = { engines, home: home.path, waitTimeoutMs: 100_000 };

beforeEach((ctx) => requireOrSkip(ctx, 'docker', missing === null, missing ?? ''));

afterAll(async () => {
  if (missing === null) for (const name of ['default', 'cut']) await home.kvctl(['down', '--purge', '-n', name]);
  home[Symbol.dispose]();
});

/** Runs kvctl. Fails with its whole output unless the exit code is the expected one. */
async function kvctl(args: readonly string[], exitCode = 0): Promise<Ran> {
  const ran = await runHere(home, args);
  expect(ran.exitCode, `kvctl ${args.join(' ')}\n${ran.stdout}${ran.stderr}`).toBe(exitCode);
  return ran;
}

async function json<T>(args: readonly string[], exitCode = 0): Promise<T> {
  return JSON.parse((await kvctl([...args, '-o', 'json'], exitCode)).stdout) as T;
}

/** Returns the nodes as `kvctl status` prints them, without starting another process. */
async function nodesOf(): Promise<ClusterStatus['nodes']> {
  return (await clusterStatus(loadState('default', home.path))).nodes;
}

function containerOf(id: string, name = 'default'): string {
  const { project } = clusterPaths(name, home.path);
  const labels = [`com.docker.compose.project=${project}`, `com.docker.compose.service=${id}`];
  return docker('ps', '--all', '--quiet', ...labels.flatMap((label) => ['--filter', `label=${label}`])).stdout;
}

/** Returns the value that the node itself has; undefined if it has none, or does not answer. */
async function valueAt(id: string, key: string): Promise<unknown> {
  const url = loadState('default', home.path).nodes.find((node) => node.id === id)?.url;
  const answer = await fetch(`${url}/kv/${key}`).then(
    (response) => response.json() as Promise<{ value?: unknown }>,
    () => null,
  );
  return answer?.value;
}

function write(url: string, key: string): Promise<Response> {
  return fetch(`${url}/kv/${key}`, { method: 'PUT', headers: { 'content-type': 'application/json' }, body: '{"value":1}' });
}

const UP = ['up', '--target', 'compose', '--followers', '2', '--quorum', '1', '--delay', '0-20', '--wait-timeout', '100s'];

describe('a cluster of containers', () => {
  test(
    'comes up, of an image that is made when there is none, and says so',
    async () => {
      const { stdout } = await kvctl([...UP, '--port', `${await freePorts(3)}`]);
      expect(stdout).toContain('cluster "default" is ready');
      expect(stdout).toContain(`in the volumes kvctl-default${hash}_n1 to kvctl-default${hash}_n3`);
      expect(docker('images', '--quiet', imageName()).stdout).not.toBe('');
      const { nodes } = await json<ClusterStatus>(['status']);
      expect(nodes.map(({ node, role, state, pid, data_dir }) => [node, role, state, pid, data_dir])).toEqual([
        ['n1', 'leader', 'running', null, `kvctl-default${hash}_n1`],
        ['n2', 'follower', 'running', null, `kvctl-default${hash}_n2`],
        ['n3', 'follower', 'running', null, `kvctl-default${hash}_n3`],
      ]);
      for (const { url } of nodes) expect(stdout).toContain(url);
    },
    IMAGE_MS,
  );

  test('has nodes that are not root, under an init, limited, published on 127.0.0.1 only, and never restarted', () => {
    const [inspected] = JSON.parse(docker('inspect', containerOf('n2')).stdout) as [
      { Config: { User: string; Healthcheck: object }; HostConfig: Record<string, object> },
    ];
    expect(inspected.Config.User).toBe('node');
    expect(inspected.HostConfig).toMatchObject({ RestartPolicy: { Name: 'no' }, Memory: 2 ** 30, NanoCpus: 1e9, ReadonlyRootfs: true });
    expect(Object.values(inspected.HostConfig['PortBindings'] ?? {})).toEqual([[{ HostIp: '127.0.0.1', HostPort: expect.any(String) }]]);
    expect(docker('exec', containerOf('n2'), 'cat', '/proc/1/comm').stdout).toBe('tini');
  });

  test('has a health check that tells a node that answers from none', () => {
    expect(docker('exec', containerOf('n2'), '/app/health').exitCode).toBe(0);
    expect(docker('exec', '--env', 'PORT=8001', containerOf('n2'), '/app/health').exitCode).toBe(1);
  });

  test('becomes healthy, and fails its health check while the node hangs', async () => {
    const health = () => docker('inspect', '--format', '{{.State.Health.Status}}', containerOf('n2')).stdout;
    // The first process of the container has the same command line.
    const signal = (name: string) =>
      docker(
        'exec',
        containerOf('n2'),
        'bash',
        '-c',
        `for each in /proc/[0-9]*; do
        [[ $each != /proc/1 && $(tr '\\0' ' ' <$each/cmdline) == node*main.js* ]] && kill -${name} "\${each#/proc/}"
      done; true`,
      );
    await until('n2 is healthy', () => health() === 'healthy', 90_000, 500);
    const [, ...check] = JSON.parse(docker('inspect', '--format', '{{json .Config.Healthcheck.Test}}', containerOf('n2')).stdout);
    signal('STOP');
    const whileHanging = docker('exec', containerOf('n2'), ...check).exitCode;
    signal('CONT');
    expect([whileHanging, docker('exec', containerOf('n2'), ...check).exitCode]).toEqual([1, 0]);
  });

  test('has followers that name the leader by a URL that is one outside, too', async () => {
    const follower = (await nodesOf())[1]!.url;
    const refusal = (await (await write(follower, 'a')).json()) as { error: string; detail: { leader_url: string } };
    expect(refusal).toMatchObject({ error: 'not_leader', detail: { leader: 'n1' } });
    expect((await write(refusal.detail.leader_url, 'a')).status).toBe(200);
  });

  test('serves the reads of a load at its followers, and reports their lag', async () => {
    const load = '--quorums 2 --writes 20 --rate 100 --read-share 0.5 --read-from followers --initial-warmup 0 --expect reads_stale==0';
    const { results } = await json<BenchResult>(['bench', ...load.split(' ')]);
    const followers = [{ node: 'n2' }, { node: 'n3' }];
    expect(results).toMatchObject([{ reads: { fails: 0, stale: 0 }, reads_by_node: followers, lag: followers }]);
  });

  test('loses a killed node, gets it back with its data by restart, and shows its log across its death', async () => {
    const following = home.start(['logs', 'n3', '--follow', '--lines', '1']);
    const end = finished(following);
    let seen = '';
    following.stdout?.on('data', (text: string) => {
      seen += text;
    });
    await until('it follows', () => seen.includes('\n'), 30_000);
    expect(await json(['kill', 'n3'])).toMatchObject({ nodes: [{ node: 'n3', before: 'running', after: 'stopped' }] });
    expect(docker('inspect', '--format', '{{.State.Status}} {{.State.ExitCode}}', containerOf('n3')).stdout).toBe('exited 137');
    expect((await write((await nodesOf())[0]!.url, 'while-away')).status).toBe(200);
    expect((await nodesOf()).map(({ state }) => state)).toEqual(['running', 'running', 'stopped']);
    await restart('default', ['n3'], options);
    expect(await valueAt('n3', 'while-away')).toBe(1);
    await until('the second start is seen', () => /\n.*listening/.test(seen), 30_000);
    following.kill('SIGINT');
    await end;
    const left = spawnSync('ps', ['-eo', 'args'], { encoding: 'utf8' }).stdout.split('\n');
    expect(left.filter((line) => line.startsWith('docker logs') && line.includes(containerOf('n3')))).toEqual([]);
    expect(new Set(seen.trim().split('\n')).size).toBe(seen.trim().split('\n').length);
  });

  test('has nodes that end by themselves when they are asked to, and are filled again when their volume was removed', async () => {
    await kill('default', ['n3'], 'SIGTERM', options);
    expect(docker('inspect', '--format', '{{.State.ExitCode}}', containerOf('n3')).stdout).toBe('0');
    expect((await kvctl(['logs', 'n3', '--lines', '2'])).stdout).toMatch(/draining.*\n.*stopped/);
    expect((await kvctl(['restart', 'n3', '--purge'])).stdout).toContain(`its data was removed, kvctl-default${hash}_n3`);
    expect(await valueAt('n3', 'while-away')).toBe(1);
  });

  test('freezes and thaws a node', async () => {
    expect(await pause('default', ['n3'], options)).toMatchObject([{ before: 'running', after: 'paused' }]);
    expect((await nodesOf())[2]?.state).toBe('paused');
    expect(await resume('default', ['n3'], options)).toMatchObject([{ before: 'paused', after: 'running' }]);
  });

  test('is cut by taking containers off their network, which clients feel, too, until they are healed or restarted', async () => {
    const nodes = ['n2', 'n3'].map((node) => ({ node, after: 'disconnected' }));
    expect(await json(['partition', 'n2,n3', '--disconnect'])).toMatchObject({ nodes });
    const waitingFor = expect.stringContaining('kvctl heal');
    expect((await nodesOf())[2]).toMatchObject({ state: 'unreachable', waiting_for: waitingFor });
    await restart('default', ['n2'], options);
    expect((await write((await nodesOf())[0]!.url, 'while-cut')).status).toBe(200);
    expect(await json(['heal'])).toMatchObject({ reconnected: ['n3'] });
    await until('both have the write', async () => (await valueAt('n2', 'while-cut')) === 1 && (await valueAt('n3', 'while-cut')) === 1);
  });

  test('keeps its partition and its loss through a restart of all containers', async () => {
    await json(['partition', 'n3']);
    await json(['network', '--loss', '0.01']);
    expect((await write((await nodesOf())[0]!.url, 'before-restart')).status).toBe(200);
    const cutOff: string[] = [];
    await restart('default', ['n1', 'n2', 'n3'], { ...options, onCutOff: (ids) => cutOff.push(...ids) });
    expect(cutOff).toEqual(['n3']);
    expect(await valueAt('n3', 'before-restart')).not.toBe(1);
    expect(await json(['network'])).toMatchObject({ nodes: { n2: { loss: 0.01 }, n3: { is_partitioned: true } } });
    await json(['network', '--loss', '0']);
    await json(['heal']);
    await restart('default', ['n3'], options);
    expect(await valueAt('n3', 'before-restart')).toBe(1);
  });

  test('lives beside another one, whose `up` is interrupted and leaves no container, volume or network, exit 105', async () => {
    const before = belongingsOf(hash);
    // Compose sends Ctrl-C to kvctl as soon as it has started the containers.
    using programs = new Home();
    for (const name of ['docker', 'docker-compose']) {
      const script = `PATH=\${PATH#*:} ${name} "$@" || exit\ncase " $* " in *' up --detach '*) kill -INT $PPID ;; esac`;
      writeFileSync(join(programs.path, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    }
    const words = ['up', '-n', 'cut', '--target', 'compose', '--followers', '1', '--port', `${await freePorts(2)}`];
    const ended = await home.kvctl(words, { env: { PATH: `${programs.path}:${process.env['PATH']}` } });
    expect(ended).toMatchObject({ exitCode: 105, stdout: '' });
    expect(belongingsOf(hash)).toEqual(before);
    expect(await json(['ls'])).toMatchObject({ clusters: [{ name: 'default' }] });
  });

  test('goes down without a container or network left, keeps its volumes and logs, and goes on with them', async () => {
    await kvctl(['down']);
    expect(belongingsOf(hash).sort()).toEqual(['n1', 'n2', 'n3'].map((id) => `volume kvctl-default${hash}_${id}`));
    expect((await kvctl(['logs', 'n1', '--lines', '1'])).stdout).toContain('stopped');
    await kvctl(UP);
    expect((await kvctl(['get', 'while-cut'])).stdout.trim()).toBe('1');
    await kvctl(['down', '--purge']);
    expect(belongingsOf(hash)).toEqual([]);
    expect(docker('images', '--quiet', imageName()).stdout).not.toBe('');
  });
});

test('an `up` whose node ends says why at once, with its last words, and leaves nothing but the log that it names', async () => {
  const spec = parseSpec({ name: 'cut', target: 'compose', followers: 0, port: await freePorts(1) });
  // The command line would refuse this setting before it starts a node.
  const { message, exitCode } = await up({ ...spec, settings: { DIALECT: 'klingon' } }, options).catch((error) => error);
  expect(exitCode).toBe(4);
  expect(message).toMatch(/node n1 ended with exit code 2 before it was ready.*n1[.]log:\n.*DIALECT: expected native or one of/s);
  expect(belongingsOf(`kvctl-cut${hash}`)).toEqual([]);
  expect(readFileSync(/the end of its log, (.*):\n/.exec(message)?.[1] ?? '', 'utf8')).toContain('DIALECT: expected native or one of');
});
