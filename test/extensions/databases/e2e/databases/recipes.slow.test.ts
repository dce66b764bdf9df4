/** The recipes of docs/applications.md: a client with the bug that a recipe is for fails, and a correct one passes. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';
import { within } from '../../../../../src/io/wait.ts';
import { homePerTest } from '../../../../e2e/home-per-test.ts';
import { HELD } from '../../../../support/gate.ts';
import { requireEngine } from '../../../../support/require.ts';
import { BROKEN, catchUp, type Notes, READ_ONLY } from './application-clients.ts';
import { type RunningExec, startExec } from './running-exec.ts';

homePerTest();

const ENGINES = ['postgres', 'mariadb', 'redis'] as const;
const MANUAL = readFileSync(join(packageRoot, 'docs', 'applications.md'), 'utf8').split('\n');
const CLIENT_TIMEOUT_MS = 100;

/** Runs the commands of a row of "Outages and failover", and calls `meanwhile` after the first one. */
async function follow({ kvctl }: RunningExec, title: string, meanwhile?: () => Promise<unknown>): Promise<void> {
  const commands = MANUAL.find((line) => line.startsWith(`| ${title}`))?.match(/(?<=`kvctl )[^`]+/g) ?? [];
  expect(commands, title).not.toEqual([]);
  for (const [index, command] of commands.entries()) {
    await kvctl(...command.split(' '));
    if (index === 0) await meanwhile?.();
  }
}

/** A correct read: it asks the second server if the first one fails, is silent, or lacks the note. */
async function readWithFallback(first: Notes, second: Notes, text: string): Promise<boolean> {
  return (await within(CLIENT_TIMEOUT_MS, first.has(text)).catch(() => false)) || second.has(text);
}

async function loadFixture({ connect, release }: RunningExec): Promise<Notes> {
  const primary = await connect('DATABASE_URL');
  await primary.migrate();
  await primary.add('fixture');
  await release();
  return primary;
}

test.for(ENGINES)('%s: outages, a partition and a failover that loses writes fail only faulty clients', async (engine, ctx) => {
  requireEngine(ctx, engine);
  const exec = await startExec(engine, '--hold');
  const primary = await loadFixture(exec);
  let replica = await exec.connect('N2_DATABASE_URL');

  await follow(exec, 'an outage of the replica', async () => {
    await expect(replica.has('fixture'), 'without a fallback').rejects.toThrow(BROKEN);
    await expect(exec.connect('N2_DATABASE_URL'), 'with only a reconnect').rejects.toThrow('ECONNREFUSED');
    expect(await readWithFallback(replica, primary, 'fixture')).toBe(true);
  });
  await exec.release();
  replica = await exec.connect('N2_DATABASE_URL');

  await follow(exec, 'a silent primary', async () => {
    const withoutTimeout = primary.has('fixture').catch(() => replica.has('fixture'));
    expect(await readWithFallback(primary, replica, 'fixture')).toBe(true);
    expect(await (await catchUp(exec.variable('KVCTL_URL'), 1_000)).text()).toContain('within 1000 ms');
    expect(await Promise.race([withoutTimeout, 'hangs'])).toBe('hangs');
  });

  await follow(exec, 'a replica that gets nothing', async () => {
    await primary.add('cut off');
    expect((await catchUp(exec.variable('KVCTL_URL'), 200)).status).toBe(503);
    expect(await replica.has('cut off'), 'without a fallback').toBe(false);
    expect(await readWithFallback(replica, primary, 'cut off')).toBe(true);
  });
  await exec.release();

  await follow(exec, 'a failover that loses writes', () => primary.add('trusted').then(() => primary.add('verified')));
  const promoted = await exec.connect('DATABASE_URL');
  if (!(await promoted.has('verified'))) await promoted.add('verified');
  for (const text of ['cut off', 'trusted', 'verified']) expect(await promoted.has(text), text).toBe(text !== 'trusted');
});

test.for(ENGINES)('%s: a planned failover fails only a client that stays with the old primary', async (engine, ctx) => {
  requireEngine(ctx, engine);
  const exec = await startExec(engine, '--hold');
  const old = await loadFixture(exec);
  const addOrReconnect = (text: string, reconnectsOn: readonly RegExp[]): Promise<unknown> =>
    old.add(text).catch(async (error: Error) => {
      if (!reconnectsOn.some((pattern) => pattern.test(error.message))) throw error;
      return (await exec.connect('DATABASE_URL')).add(text);
    });
  const busy = await exec.connect('DATABASE_URL');
  let acknowledged = 0;
  const writeUntilError = async (): Promise<never> => {
    for (; ; acknowledged++) await busy.add(`${acknowledged + 1}`);
  };
  const firstError = writeUntilError().catch(({ message }: Error) => message);

  await follow(exec, 'a planned failover');

  // PostgreSQL's old primary is stopped, so only a client that never reconnects stays with it.
  if (engine === 'postgres') await expect(addOrReconnect('faulty', [])).rejects.toThrow(BROKEN);
  else await expect(addOrReconnect('faulty', [BROKEN])).rejects.toThrow(READ_ONLY[engine]);
  await addOrReconnect('correct', [BROKEN, READ_ONLY[engine]]);
  expect(await firstError).toMatch(new RegExp(`${READ_ONLY[engine].source}|${BROKEN.source}|Connection was killed`));
  const promoted = await exec.connect('DATABASE_URL');
  for (const text of [`${acknowledged}`, 'faulty', 'correct']) expect(await promoted.has(text), text).toBe(text !== 'faulty');
});

test('replicas with different lag fail only a client that changes between them', async (ctx) => {
  requireEngine(ctx, 'redis');
  const exec = await startExec('redis', '--delay', `n2=200,n3=${HELD}`);
  const primary = await loadFixture(exec);
  const [near, far] = [await exec.connect('N2_DATABASE_URL'), await exec.connect('N3_DATABASE_URL')];
  await primary.add('new');
  await expect.poll(() => near.has('new')).toBe(true);
  expect({ changes: await far.has('new'), stays: await near.has('new') }).toEqual({ changes: false, stays: true });
  expect(await exec.end()).not.toContain('nothing connected');
});

function post({ variable }: RunningExec, query: string): Promise<number> {
  return fetch(`${variable('KVCTL_URL')}/catch-up?${query}`, { method: 'POST' }).then(({ status }) => status);
}

test('with skip_delay=0, parallel calls of /catch-up only wait, and cause no warning', async (ctx) => {
  requireEngine(ctx, 'redis');
  const exec = await startExec('redis', '--delay', '50');
  const [primary, replica] = [await loadFixture(exec), await exec.connect('N2_DATABASE_URL')];
  await primary.add('awaited');
  expect([await post(exec, 'skip_delay=0'), await replica.has('awaited')]).toEqual([200, true]);
  await exec.kvctl('network', '--delay', HELD);
  await primary.add('delayed');
  expect(await Promise.all([1, 2].map(() => post(exec, 'skip_delay=0&timeout_ms=300')))).toEqual([503, 503]);
  expect(await post(exec, 'skip_delay=maybe')).toBe(400);
  expect(await replica.has('delayed')).toBe(false);
  await exec.kvctl('kill', 'n2');
  expect(await exec.end()).not.toContain('warning');
});

test.for([
  { option: '--delay=200', query: 'skip_delay=1', advice: 'call /catch-up?skip_delay=0\n' },
  { option: '--hold', query: 'skip_delay=0', advice: 'use --delay 200 instead of --hold' },
])('exec $option warns if calls with $query overlapped', async ({ option, query, advice }, ctx) => {
  requireEngine(ctx, 'redis');
  const exec = await startExec('redis', option);
  const primary = await loadFixture(exec);
  await exec.kvctl('partition', 'followers');
  await primary.add('cut off');
  const first = post(exec, query);
  await post(exec, `${query}&timeout_ms=300`);
  await exec.kvctl('heal');
  expect(await first).toBe(200);
  const stderr = await exec.end();
  expect(stderr).toContain(advice);
  expect(stderr).toContain('nothing connected to REPLICA_DATABASE_URL');
});
