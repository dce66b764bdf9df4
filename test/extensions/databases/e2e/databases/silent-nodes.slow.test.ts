/** What commands report about a database whose nodes do not respond. */
import { expect, test } from 'vitest';
import { decodePlans, type Plans } from '../../../../../src/lib/next-step.ts';
import { commandsOf } from '../../../../../src/lib/next-step-text.ts';
import { runHere } from '../../../../cli/here.ts';
import { homePerTest } from '../../../../e2e/home-per-test.ts';
import { takeSteps } from '../../../../support/follow-advice.ts';
import { requireEngine } from '../../../../support/require.ts';
import { client, cutOff, home, killNode, put, run, start, urlOf, useHome } from './engine-cluster.ts';

homePerTest(useHome);

test('promote gets the result of a promotion that waits for silent nodes beyond its timeout', async (context) => {
  requireEngine(context, 'redis');
  await start('redis', '--quorum', '0');
  await run('network', '--node', 'n3', '--loss', '1');
  await run('pause', 'n1');
  const { marked } = await runHere(home, ['promote', 'n2', '--force', '--wait-timeout', '2s']);
  // On a slow machine, the gateway's own timeout is the result.
  expect(marked).toMatch(/n2 leads now|the promotion goes on|to receive in time/);
});

test.for(['postgres', 'mariadb', 'redis', 'etcd'] as const)(
  '%s: up succeeds with a stored loss of 1, which then applies',
  async (engine, context) => {
    requireEngine(context, engine);
    await start(engine, '--followers', '2', '--quorum', '1');
    await run('network', '--loss', '1');
    await run('down');
    await run('up');
    expect((await runHere(home, ['put', 'a', '1', '--timeout', '1s'])).exitCode).not.toBe(0);
    await run('network', '--loss', '0');
    await expect.poll(async () => JSON.parse(await run('status', '-o', 'json')).trouble).toBeNull();
    await run('put', 'b', '1', '--timeout', '60s');
  },
);

test('without a leader, status does not count the gap between two epochs as missing writes', async (context) => {
  requireEngine(context, 'postgres');
  await start('postgres', '--followers', '3', '--quorum', '1');
  await put('a', '1');
  await expect.poll(() => client.get(urlOf('n4'), 'a')).toMatchObject({ value: 1 });
  await cutOff('n4');
  await run('promote', 'n2');
  await put('a', '2');
  await expect.poll(() => client.get(urlOf('n3'), 'a')).toMatchObject({ value: 2 });
  await killNode('n2');
  const { nodes } = JSON.parse(await run('status', '-o', 'json'));
  expect(nodes[3]).toMatchObject({ node: 'n4', lag_records: null, is_behind: true });
});

/** Expects that `status` offers these commands as one plan, and that writes succeed after them. */
async function followPlan(...commands: string[]): Promise<void> {
  let plans: Plans = [];
  const advised = async (): Promise<string[][]> => {
    plans = decodePlans(JSON.parse(await run('status', '-o', 'json')).trouble?.next ?? []);
    return plans.map((plan) => plan.flatMap(commandsOf));
  };
  await expect.poll(advised).toContainEqual(commands);
  const steps = plans.find((plan) => plan.flatMap(commandsOf).join() === commands.join()) ?? [];
  await takeSteps(steps, (line) => runHere(home, line.split(' ')));
  await run('put', 'afterwards', '1', '--timeout', '60s');
}

test.for(['postgres', 'mariadb', 'redis'] as const)(
  '%s: the advised forced promotion keeps a write of a stopped replica',
  async (engine, context) => {
    requireEngine(context, engine);
    await start(engine, '--followers', '3', '--quorum', '1');
    await run('partition', 'n2,n3');
    await run('put', 'a', '1', '--timeout', '60s');
    await expect.poll(() => client.get(urlOf('n4'), 'a')).toMatchObject({ value: 1 });
    await run('kill', 'n1');
    await run('kill', 'n4', '--signal', engine === 'redis' ? 'TERM' : 'KILL');
    await run('heal');
    await followPlan('restart n4', 'promote n2 --force');
    expect(await run('get', 'a')).toBe('1\n');
  },
);

test('postgres: a replaced primary returns by a restart, and only under a leader', async (context) => {
  requireEngine(context, 'postgres');
  await start('postgres', '--followers', '2', '--quorum', '2');
  await run('pause', 'n1');
  expect(await run('promote', 'n2')).not.toContain('resume');
  expect(await run('status')).not.toContain('resume');
  await followPlan('restart n1');
  await run('pause', 'n1');
  await followPlan('resume n1');
  await run('promote', 'n3', '--quorum', '1');
  await run('kill', 'n2,n3');
  await followPlan('promote n1 --force', 'restart n2');
});

test('postgres: a standby that is cut off and ahead of the new primary needs a heal and a copy', async (context) => {
  requireEngine(context, 'postgres');
  await start('postgres', '--followers', '2', '--quorum', '1');
  await run('partition', 'n2');
  await run('put', 'a', '1', '--timeout', '60s');
  await run('kill', 'n1');
  await run('promote', 'n2', '--force', '--quorum', '2');
  await followPlan('heal n2', 'restart n1', 'restart n3');
});

test('postgres: a paused standby that has missed a promotion returns before the next one is forced', async (context) => {
  requireEngine(context, 'postgres');
  await start('postgres', '--followers', '3', '--quorum', '2');
  await run('partition', 'n4');
  await run('put', 'a', '1', '--timeout', '60s');
  await run('pause', 'n3');
  await run('promote', 'n2', '--quorum', '1');
  await run('kill', 'n2');
  await run('heal');
  await followPlan('resume n3', 'promote n4 --force');
  expect(await run('get', 'a')).toBe('1\n');
});
