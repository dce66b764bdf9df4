/** A temporary cluster is removed by its owner, and no other cluster is. */

import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { startTemporary } from '../../../../src/cluster/lifecycle/temporary.ts';
import { parseSpec } from '../../../../src/cluster/spec/spec.ts';
import { listNames, loadState } from '../../../../src/cluster/state/state-file.ts';
import { runHere, succeed } from '../../../cli/here.ts';
import { finished, KVCTL, NODE } from '../../../cli/kvctl.ts';
import { freePorts, until } from '../../../cluster/sandbox.ts';
import { engines } from '../../../support/engines.ts';
import { home, homePerTest } from '../../home-per-test.ts';

homePerTest();

async function startDashboard(env: Readonly<Record<string, string>> = {}) {
  const port = await freePorts(7);
  const child = home.start(['dashboard', '--port', `${port}`, '--node-port', `${port + 1}`], { env });
  onTestFinished(() => void child.kill());
  const ended = finished(child);
  await once(child.stdout!, 'data');
  return { child, ended };
}

test("a killed dashboard leaves no cluster, also with a project's NODE_OPTIONS", async () => {
  writeFileSync(join(home.path, 'setup.cjs'), '');
  const { child } = await startDashboard({ NODE_OPTIONS: '--require ./setup.cjs' });
  child.kill('SIGKILL');
  await until('the watchdog has removed the cluster', () => listNames(home.path).length === 0, 60_000);
});

test("up and down say that the dashboard's cluster will be deleted, and their advice keeps it", async () => {
  const { child, ended } = await startDashboard();
  const { owner } = loadState('default', home.path);
  await succeed(home, 'put', 'a', 'kept');
  for (const command of ['up', 'down']) {
    const { marked } = await runHere(home, [command]);
    expect(marked).toMatch(/will be deleted .* to keep it, run .*`kvctl up`/);
    expect(marked).not.toMatch(/data (stays|is kept)/);
  }
  await succeed(home, 'up');
  child.kill('SIGINT');
  expect((await ended).stderr).toMatch(/writing to the keys dashboard-0 to dashboard-9.*cluster "default" stays/s);
  // The watchdog of a killed dashboard would run this command.
  await runHere(home, ['down', '--purge'], { env: { KVCTL_WATCHED_OWNER: `${owner?.pid} ${owner?.start_time}` } });
  expect(await succeed(home, 'get', 'a')).toContain('kept');
});

test('a temporary cluster neither starts nor removes a kept one that has its name', async () => {
  await succeed(home, 'up', '--followers', '0', '--port', `${await freePorts(1)}`);
  await succeed(home, 'put', 'a', 'kept');
  await succeed(home, 'down');
  vi.stubEnv('KVCTL_HOME', home.path);
  onTestFinished(() => void vi.unstubAllEnvs());
  await expect(startTemporary(parseSpec({ followers: 0 }), { engines, discardsLogs: true })).rejects.toMatchObject({
    code: 'cluster_differs',
  });
  await succeed(home, 'up');
  expect(await succeed(home, 'get', 'a')).toContain('kept');
});

test('exec removes its cluster even if the command has stopped and started it', async () => {
  const script = ['sh', '-c', '"$0" "$1" down && "$0" "$1" up', NODE, KVCTL];
  const { exitCode, stderr } = await home.kvctl(['exec', '--port', `${await freePorts(2)}`, '--', ...script]);
  expect(exitCode, stderr).toBe(0);
  expect(listNames(home.path)).toEqual([]);
});
