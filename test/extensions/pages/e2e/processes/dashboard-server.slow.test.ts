/** `kvctl dashboard` without a browser: its stream and its actions, on real clusters. */

import type { ChildProcess } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { clusterStatus } from '../../../../../src/cluster/inspect/status.ts';
import { up } from '../../../../../src/cluster/lifecycle/up.ts';
import { parseSpec } from '../../../../../src/cluster/spec/spec.ts';
import { clusterPaths } from '../../../../../src/cluster/state/paths.ts';
import { listNames, loadState, writeState } from '../../../../../src/cluster/state/state-file.ts';
import type {
  ActionResponse,
  DashboardLine,
  ShownCluster,
  ShownWrite,
} from '../../../../../src/extensions/pages/model/dashboard-protocol.ts';
import { findProcess } from '../../../../../src/io/process.ts';
import { LineSplitter } from '../../../../../src/lib/line-splitter.ts';
import { KvClient } from '../../../../../src/store/client/kv-client.ts';
import { finished, Home } from '../../../../cli/kvctl.ts';
import { freePorts, stateOf, until } from '../../../../cluster/sandbox.ts';
import { homeOfTest, sharedHome } from '../../../../e2e/home-per-test.ts';
import { engines } from '../../../../support/engines.ts';
import { urlOf } from '../browser/dashboard-process.ts';

/** Longer than a busy machine needs to start a node and to tell of it. */
const TIMEOUT_MS = 40_000;

/** A process of `kvctl dashboard` whose stream is read. */
class Dashboard {
  readonly lines: DashboardLine[] = [];
  /** Is filled by `interrupt`. */
  stderr = '';
  readonly #child: ChildProcess;
  readonly #origin: string;
  readonly #headers: Readonly<Record<string, string>>;

  static async start(home: Home, ...words: string[]): Promise<Dashboard> {
    const child = home.start(['dashboard', '--port', `${await freePorts(1)}`, '-o', 'ndjson', ...words]);
    const dashboard = new Dashboard(child, await urlOf(child));
    void dashboard.#read();
    return dashboard;
  }

  private constructor(child: ChildProcess, url: string) {
    const { origin, hash } = new URL(url);
    this.#child = child;
    this.#origin = origin;
    this.#headers = { authorization: `Bearer ${hash.slice(1)}`, 'content-type': 'application/json' };
  }

  async #read(): Promise<void> {
    const splitter = new LineSplitter({ isStrict: true });
    try {
      const response = await fetch(`${this.#origin}/stream`, { headers: this.#headers });
      for await (const piece of response.body ?? [])
        this.lines.push(...splitter.push(piece).map((line) => JSON.parse(line) as DashboardLine));
    } catch {
      // The dashboard has ended.
    }
  }

  get cluster(): ShownCluster | null {
    return this.lines.findLast((line) => line.kind === 'cluster')?.cluster ?? null;
  }

  get marks(): string[] {
    return this.lines.flatMap((line) => (line.kind === 'mark' ? [line.text] : []));
  }

  /** As it was told last. */
  write(version: string): ShownWrite | undefined {
    const writes = this.lines.flatMap((line) => (line.kind === 'writes' ? line.writes : []));
    return writes.findLast((write) => write.version === version);
  }

  async act(action: object): Promise<ActionResponse> {
    const response = await fetch(`${this.#origin}/actions`, { method: 'POST', headers: this.#headers, body: JSON.stringify(action) });
    return (await response.json()) as ActionResponse;
  }

  async marked(text: string): Promise<void> {
    await until(`the stream says ${JSON.stringify(text)}`, () => this.marks.includes(text), TIMEOUT_MS);
  }

  /** Returns the exit code. */
  async interrupt(): Promise<number | null> {
    const ended = new Promise<number | null>((resolve) => this.#child.once('close', resolve));
    this.#child.stderr?.on('data', (text: Buffer) => {
      this.stderr += text;
    });
    this.#child.kill('SIGINT');
    return ended;
  }
}

test('beside a cluster that is stopped it makes one, which others can use, writes to it, shows how a leader is replaced, and removes it at the end', async () => {
  using home = new Home();
  const stopped = stateOf('default', home.path);
  writeState(clusterPaths('default', home.path), stopped);
  const dashboard = await Dashboard.start(home, '--failover', '2s');
  const [own = ''] = listNames(home.path);
  const pids = loadState(own, home.path).nodes.flatMap(({ pid }) => pid ?? []);
  expect(pids.map((pid) => findProcess(pid) !== null)).toEqual(Array(6).fill(true));
  await until('a write was answered and has reached everybody', () => isWhole(dashboard.write('1.1')), TIMEOUT_MS);
  expect(dashboard.cluster).toMatchObject({ isOwn: true, leader: 'n1', quorum: 3, rate: 5 });
  expect(await home.kvctl(['quorum', '5', '-n', own])).toMatchObject({ exitCode: 0 });
  await dashboard.marked('quorum 3 → 5');
  expect(await home.kvctl(['quorum', '4', '-n', own])).toMatchObject({ exitCode: 0 });
  expect(await dashboard.act({ command: 'kill n1' })).toMatchObject({ ok: true });
  await until('another node leads', () => !['n1', null, undefined].includes(dashboard.cluster?.leader), TIMEOUT_MS);
  expect(dashboard.cluster).toMatchObject({ failoverMs: 2000, hasSuccessor: false, isForced: false });
  expect(await dashboard.interrupt()).toBe(105);
  expect(dashboard.stderr).toContain(`interrupted: removing the temporary cluster "${own}"`);
  expect([pids.map(findProcess), listNames(home.path)]).toEqual([Array(6).fill(null), ['default']]);
  expect(loadState('default', home.path)).toEqual(stopped);
});

test('after a forced promotion it reports that none of its writes is lost, and Ctrl-C leaves the cluster as it is and says so', async () => {
  const home = homeOfTest();
  await up(parseSpec({ followers: 4, quorum: 1, delay: '0', port: await freePorts(5) }), { engines, home: home.path });
  const dashboard = await Dashboard.start(home);
  // Its first poll may have timed out, and it sends no write before it has seen a leader.
  await until('n1 leads', () => dashboard.cluster?.leader === 'n1', TIMEOUT_MS);
  await dashboard.act({ command: 'put' });
  await until('the write has reached everybody', () => isWhole(dashboard.write('1.1')), TIMEOUT_MS);
  expect(await home.kvctl(['kill', 'n1,n2'])).toMatchObject({ exitCode: 0 });
  expect(await home.kvctl(['promote', 'n3', '--force'])).toMatchObject({ exitCode: 0 });
  await until('n3 leads', () => dashboard.cluster?.leader === 'n3', TIMEOUT_MS);
  // The count is unknown until the dashboard has read the new leader.
  expect(dashboard.cluster).toMatchObject({ isForced: true, lost: expect.toBeOneOf([null, 0]) });
  await dashboard.act({ command: 'put' });
  await until('n3 was asked for the write', () => dashboard.cluster?.lost === 0, TIMEOUT_MS);

  expect(await dashboard.interrupt()).toBe(105);
  expect(dashboard.stderr).toContain('interrupted: ending the dashboard; the cluster stays as it is now\n');
  const { leader, nodes } = await clusterStatus(loadState('default', home.path));
  expect([leader, nodes.filter(({ state }) => state === 'stopped').map(({ node }) => node)]).toEqual(['n3', ['n1', 'n2']]);
});

test('it knows the last leader and the quorum without a leader, and blames a new cluster for no write of the old one', async () => {
  const home = homeOfTest();
  const spec = parseSpec({ followers: 2, quorum: 2, delay: '0', port: await freePorts(3) });
  const run = async (...words: string[]) => expect(await home.kvctl(words)).toMatchObject({ exitCode: 0 });
  await up(spec, { engines, home: home.path });
  await run('kill', 'n1');
  const dashboard = await Dashboard.start(home);
  const untilShown = (wanted: Partial<ShownCluster>) => expect.poll(() => dashboard.cluster, { timeout: TIMEOUT_MS }).toMatchObject(wanted);
  await untilShown({ leader: null, lastLeader: 'n1', quorum: 2 });
  await run('restart', 'n1');
  await untilShown({ leader: 'n1' });
  expect(await dashboard.act({ command: 'put' })).toMatchObject({ ok: true });

  await run('down', '--purge');
  await up(spec, { engines, home: home.path });
  await untilShown({ leader: 'n1', replacedMs: expect.any(Number) });
  await dashboard.act({ command: 'put' });
  await run('promote', 'n2');
  await untilShown({ leader: 'n2' });
  await dashboard.act({ command: 'put' });
  await untilShown({ lost: 0 });
  await dashboard.interrupt();
});

test('a restart without a leader fails with not_ready, and says whether only the leader is missing', async () => {
  const home = homeOfTest();
  await up(parseSpec({ followers: 2, quorum: 2, delay: '0', port: await freePorts(3) }), { engines, home: home.path });
  const dashboard = await Dashboard.start(home);
  const failure = { ok: false, error: 'not_ready', message: expect.any(String) };
  expect(await home.kvctl(['put', 'a', '1'])).toMatchObject({ exitCode: 0 });
  expect(await home.kvctl(['kill', 'n1,n3'])).toMatchObject({ exitCode: 0 });
  expect(await dashboard.act({ command: 'restart n3' })).toEqual({ ...failure, command: 'kvctl restart n3', lacksOnlyLeader: true });

  // The leader loses its data, which no further restart repairs.
  expect(await home.kvctl(['restart', 'n1', '--purge', '--force'])).toMatchObject({ exitCode: 4 });
  expect(await dashboard.act({ command: 'restart n1' })).toEqual({ ...failure, command: 'kvctl restart n1' });
  await dashboard.interrupt();
});

describe('on a cluster that runs', () => {
  const home = sharedHome();
  let dashboard: Dashboard;
  const done = (command: string) => ({ ok: true, command, version: null });

  beforeAll(async () => {
    const settings = { FAULT_INJECTION: 'on' };
    await up(parseSpec({ followers: 2, delay: '0-50', port: await freePorts(3), settings }), { engines, home: home.path });
    dashboard = await Dashboard.start(home);
  });
  afterAll(() => dashboard.interrupt());

  test('--open gives the browser an address, because it may see other files, and no token, which others could see', async ({ skip }) => {
    skip(process.platform === 'darwin', 'needs a BROWSER that is a program, and not an application');
    const [opener, given] = [join(home.path, 'browser'), join(home.path, 'given')];
    writeFileSync(opener, `#!/bin/sh\nprintf %s "$*" >${given}.part && /bin/mv ${given}.part ${given}\n`, { mode: 0o755 });
    // Without xdg-open, as in WSL.
    const env = { PATH: home.path, BROWSER: `no-such-browser:${opener} %s` };
    const child = home.start(['dashboard', '--open', '--port', `${await freePorts(1)}`, '-o', 'json'], { env });
    const ended = finished(child);
    try {
      await until('the browser is called', () => existsSync(given), TIMEOUT_MS);
      const address = readFileSync(given, 'utf8');
      const answer = await fetch(address, { redirect: 'manual' });
      child.kill('SIGINT');
      const { hash } = new URL((JSON.parse((await ended).stdout) as { url: string }).url);
      expect(answer.headers.get('location')).toBe(`/${hash}`);
      expect(address).not.toContain(hash.slice(1));
    } finally {
      child.kill('SIGINT');
    }
  });

  test('it sends nothing unless it is asked', async () => {
    await until('three seconds have passed', () => dashboard.lines.filter(({ kind }) => kind === 'time').length > 3, TIMEOUT_MS);
    expect(dashboard.lines.flatMap((line) => (line.kind === 'writes' ? line.writes : []))).toEqual([]);
    const { version, command } = (await dashboard.act({ command: 'put' })) as Extract<ActionResponse, { ok: true }>;
    expect([version, command]).toEqual(['1.1', 'kvctl put dashboard-1 1']);
    expect(await home.kvctl(['get', 'dashboard-1'])).toMatchObject({ stdout: '1\n' });
    await until('the write has reached everybody', () => isWhole(dashboard.write('1.1')), TIMEOUT_MS);
    expect(dashboard.write('1.1')).toMatchObject({ need: 2, ended: 'ok' });
  });

  test('a follower whose disk failed counts as away, although it answers, until it is started again', async () => {
    const { nodes, token } = loadState('default', home.path);
    const client = new KvClient({ token });
    await client.setFaults(nodes[1]?.url ?? '', { disk: 'fail-write' }).finally(() => client.close());
    await dashboard.act({ command: 'put' });
    const condition = () => dashboard.cluster?.nodes.find(({ id }) => id === 'n2')?.condition;
    await until('n2 is shown as unreachable', () => condition() === 'unreachable', TIMEOUT_MS);
    expect(await dashboard.act({ command: 'restart n2' })).toEqual(done('kvctl restart n2'));
    await until('n2 is back', () => condition() === 'running', TIMEOUT_MS);
  });

  test('the load is as high as it was asked for, and ends', async () => {
    expect(await dashboard.act({ command: 'dashboard --rate 40' })).toEqual(done('kvctl dashboard --rate 40'));
    await until('writes come', () => (dashboard.cluster?.writesPerSecond ?? 0) > 20, TIMEOUT_MS);
    await dashboard.act({ command: 'dashboard --rate 0' });
    await until('no more come', () => dashboard.cluster?.writesPerSecond === 0, TIMEOUT_MS);
    await until('all nodes are equal', () => dashboard.cluster?.nodes.every(({ isEqual }) => isEqual) ?? false, TIMEOUT_MS);
  });
});

function isWhole(write: ShownWrite | undefined): boolean {
  return write?.ended === 'ok' && Object.values(write.followers).every(({ ackedMs }) => ackedMs !== null);
}
