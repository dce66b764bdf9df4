/** A load reports a refusal of a database with the cause that the server gave. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { RunResult } from '../../../../../src/bench/analysis/schemas/result-schema.ts';
import { homePerTest } from '../../../../e2e/home-per-test.ts';
import { requireEngine } from '../../../../support/require.ts';
import { home, run, sendTo, start, useHome } from './engine-cluster.ts';

homePerTest(useHome);

/** Returns the error codes of the row, and the output in one line. */
async function bench(clients: number): Promise<{ readonly codes: string[]; readonly output: string }> {
  const load = `--quorums 1 --concurrency ${clients} --writes ${2 * clients} --keys 10000 --initial-warmup 0`;
  const { stdout, stderr } = await home.kvctl(`bench -n default ${load} --out run`.split(' '));
  const { sweeps }: RunResult = JSON.parse(readFileSync(join(home.path, 'run', 'summary.json'), 'utf8'));
  return { codes: Object.keys(sweeps[0]?.results[0]?.errors ?? {}), output: (stdout + stderr).replaceAll(/\s+/g, ' ') };
}

test.for([
  { engine: 'postgres', words: 'too many clients' },
  { engine: 'mariadb', words: 'Too many connections' },
  { engine: 'redis', words: 'max number of clients' },
] as const)('$engine: too many connections are no failure of the storage', async ({ engine, words }, context) => {
  requireEngine(context, engine);
  await start(engine, '--quorum', '1', '--delay', '100');
  // A lower limit than that of kvctl needs fewer processes.
  if (engine === 'redis') await sendTo(engine, 'n1', 'config set maxclients 20');
  if (engine === 'mariadb') await sendTo(engine, 'n1', 'set global max_connections = 20');
  if (engine === 'postgres') await sendTo(engine, 'n1', 'alter system set max_connections = 20').then(() => run('restart', 'n1'));
  const { codes, output } = await bench(40);
  expect(codes).toContain('overloaded');
  expect(codes).not.toContain('storage_failed');
  expect(output).toMatch(new RegExp(`failed with overloaded: the first response was "[^"]*${words}`));
});

test('an error that kvctl cannot classify keeps its code, and is quoted', async (context) => {
  requireEngine(context, 'postgres');
  await start('postgres', '--quorum', '1');
  await sendTo('postgres', 'n1', `alter table kv add constraint no_values check (value is null)`);
  const { codes, output } = await bench(2);
  expect(codes).toEqual(['storage_failed']);
  expect(output).toMatch(/failed with storage_failed: the first response was ".*violates check constraint "no_values"/);
});
