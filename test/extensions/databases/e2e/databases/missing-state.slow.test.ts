/** A running cluster whose state file was deleted. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { clusterPaths } from '../../../../../src/cluster/state/paths.ts';
import { loadState } from '../../../../../src/cluster/state/state-file.ts';
import { findProcess } from '../../../../../src/io/process.ts';
import { runHere, succeed } from '../../../../cli/here.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { home, homePerTest } from '../../../../e2e/home-per-test.ts';
import { needs } from '../../../../support/capabilities.ts';
import { requireEngine } from '../../../../support/require.ts';

homePerTest();

async function start(...options: string[]): Promise<{ stateFile: string; copy: string; dataRoot: string }> {
  await succeed(home, 'up', '--followers', '1', '--delay', '0', '--port', `${await freePorts(8)}`, '--wait-timeout', '100s', ...options);
  await succeed(home, 'put', 'k', '1');
  const { stateFile, dataRoot } = clusterPaths('default', home.path);
  return { stateFile, copy: `${stateFile}.copy`, dataRoot };
}

function processes(): number[] {
  const { nodes, gateway } = loadState('default', home.path);
  return [...nodes, ...(gateway === undefined ? [] : [gateway])].flatMap(({ pid }) => pid ?? []);
}

const running = (pids: readonly number[]): number[] => pids.filter((pid) => findProcess(pid) !== null);

test('down deletes no data under running servers, and stops them if the second copy is there (failure 213)', async (ctx) => {
  requireEngine(ctx, 'redis');
  needs(ctx, '/proc');
  const { stateFile, copy, dataRoot } = await start('--engine', 'redis');
  const [pids, text] = [processes(), readFileSync(copy, 'utf8')];
  for (const file of [stateFile, copy]) rmSync(file);
  const refusals = [await runHere(home, ['down']), await runHere(home, ['down', '--purge'])];
  const isKept = existsSync(dataRoot);
  if (isKept) writeFileSync(copy, text);
  else for (const pid of pids) process.kill(pid, 'SIGKILL');

  expect(isKept).toBe(true);
  for (const { exitCode, stderr } of refusals) {
    expect(exitCode).toBe(1);
    const named = /`kill ([\d\s]+)`/.exec(stderr)?.[1]?.split(/\s+/).map(Number);
    expect(named).toEqual(expect.arrayContaining(pids));
  }
  expect(await succeed(home, 'ls')).toContain('default');
  expect(await succeed(home, 'down', '--purge')).toContain('is stopped (n1, n2)');
  expect([running(pids), existsSync(dataRoot)]).toEqual([[], false]);
});

test('up keeps the options of the second copy, and does not trust one that names other processes (failure 213)', async () => {
  const { stateFile, copy } = await start('--failover', '5s');
  const outdated = readFileSync(copy, 'utf8');
  rmSync(stateFile);
  await succeed(home, 'down');
  await succeed(home, 'up');
  expect(loadState('default', home.path).spec.settings).toMatchObject({ FAILOVER_MS: '5000' });

  const pids = processes();
  writeFileSync(copy, outdated);
  rmSync(stateFile);
  expect((await runHere(home, ['up'])).stderr).toContain('was written again');
  expect([running(pids), await succeed(home, 'get', 'k')]).toEqual([[], expect.stringContaining('1')]);
});
