/** The guarantees that depend on how a system starts and ends processes. CI also runs them on Windows, and before a release under Wine. */

import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { down } from '../../../src/cluster/lifecycle/down.ts';
import { listNames, readableStates } from '../../../src/cluster/state/state-file.ts';
import { findProcesses } from '../../../src/io/process.ts';
import { sleep } from '../../../src/io/wait.ts';
import { KvClient } from '../../../src/store/client/kv-client.ts';
import { runHere, succeed } from '../../cli/here.ts';
import { Home } from '../../cli/kvctl.ts';
import { freePorts } from '../../cluster/sandbox.ts';
import { engines } from '../../support/engines.ts';
import { isWindows } from '../../support/windows.ts';

function newHome(): Home {
  const home = new Home();
  onTestFinished(async () => {
    for (const name of listNames(home.path)) await down(name, { engines, home: home.path });
    home[Symbol.dispose]();
  });
  return home;
}

/** On other systems, failpoints.test.ts and faults.test.ts kill nodes at each step of a write. */
const KILLS = isWindows ? 20 : 4;

test('kills under load lose no acknowledged write, and down and up keep data and quorum', { timeout: 400_000 }, async () => {
  const home = newHome();
  const port = await freePorts(3);
  await succeed(home, 'up', '--followers', '2', '--quorum', '1', '--delay', '0-50', '--port', `${port}`);
  const client = new KvClient({});
  const acknowledged: string[] = [];
  const ending = new AbortController();
  const writers = ['a', 'b'].map(async (writer) => {
    for (let number = 0; !ending.signal.aborted; number += 1) {
      const key = `${writer}${number}`;
      await client.put(`http://127.0.0.1:${port}`, key, '1').then(
        () => acknowledged.push(key),
        () => sleep(50),
      );
    }
  });
  try {
    for (let round = 0; round < KILLS; round += 1) {
      const before = acknowledged.length;
      await expect.poll(() => acknowledged.length).toBeGreaterThan(before + 5);
      await succeed(home, 'kill', ['n1', 'n2', 'n1', 'n3'][round % 4] as string);
      await succeed(home, 'restart');
    }
  } finally {
    ending.abort();
    await Promise.all(writers);
    await client.close();
  }
  for (const line of ['quorum 2', 'down', 'up', 'parity --wait 30s']) await succeed(home, ...line.split(' '));
  expect(JSON.parse(await succeed(home, 'quorum', '-o', 'json'))).toMatchObject({ write_quorum: 2 });
  const rows = (await succeed(home, 'list', '-o', 'csv')).split('\n');
  expect(new Set(acknowledged).difference(new Set(rows.map((row) => row.split(',')[0])))).toEqual(new Set());
});

test('a killed bench leaves no node and no cluster', { timeout: 240_000 }, async () => {
  const home = newHome();
  const bench = home.start(['bench', '--followers', '2', '--delay', '1000', '--port', `${await freePorts(3)}`]);
  onTestFinished(() => void bench.kill('SIGKILL'));
  await expect.poll(() => readableStates(home.path)[0]?.born_at, { timeout: 120_000 }).toBeTypeOf('string');
  const pids = readableStates(home.path).flatMap(({ nodes }) => nodes.flatMap(({ pid }) => pid ?? []));
  expect(findProcesses(pids).size).toBe(3);
  bench.kill('SIGKILL');
  await expect
    .poll(() => [findProcesses(pids).size, listNames(home.path), readdirSync(join(home.path, 'locks'))], { timeout: 120_000 })
    .toEqual([0, [], ['.gate']]);
});

test('what Windows lacks is refused in one line, before anything starts', async ({ skip }) => {
  skip(!isWindows, 'other systems lack nothing');
  const home = newHome();
  mkdirSync(join(home.path, 'own'));
  writeFileSync(join(home.path, 'own', 'compose.yaml'), '');
  const lines = [
    ...['up --engine redis', 'bench --engine postgres', 'bench --engine kvctl,redis', 'bench --database redis://127.0.0.1:1'],
    ...['up --target compose', 'bench --target compose', 'run quick --target compose'],
    ...['exec -- node', 'check own', 'bench own', 'parity own', 'compare own kvctl'],
    ...['pause n1', 'resume n1', 'run frozen-leader', 'chaos --faults pause'],
  ];
  for (const line of lines) {
    const { exitCode, marked } = await runHere(
      home,
      line.split(' ').map((word) => (word === 'own' ? join(home.path, word) : word)),
    );
    expect.soft([exitCode, marked], line).toEqual([2, expect.stringMatching(/^! kvctl: .* WSL 2.*\n$/)]);
  }
  expect(readdirSync(home.path)).toEqual(['own']);
});
