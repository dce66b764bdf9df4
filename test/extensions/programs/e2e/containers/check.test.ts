// Ctrl-C while `kvctl check` has stopped nodes by the user's own commands. test/extensions/programs/grader/command/check.slow.test.ts has its output.
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { finished, Home } from '../../../../cli/kvctl.ts';
import { until } from '../../../../cluster/sandbox.ts';
import { RealCluster } from '../../../../support/real-node.ts';

const home = new Home();
let cluster: RealCluster;

beforeAll(async () => {
  const environment = { DIALECT: 'lab-2', CLUSTER_TOKEN: '', DELAY: '0-30', QUORUM_TIMEOUT_MS: '500' };
  cluster = await RealCluster.start({ followers: 3, quorum: 2, environment });
  for (const { id, pid } of cluster.nodes) writeFileSync(join(home.path, `${id}.pid`), `${pid}`);
});
afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  home[Symbol.dispose]();
});
// Resumes the nodes that an earlier test left paused.
beforeEach(() => {
  for (const { pid } of cluster.nodes) process.kill(pid, 'SIGCONT');
});

const frozen = () =>
  cluster.nodes.filter(({ pid }) => spawnSync('ps', ['-o', 'stat=', '-p', `${pid}`], { encoding: 'utf8' }).stdout.startsWith('T'));

/** Nodes are paused instead of killed, which looks the same to the checks. */
function checkArguments(...more: string[]): string[] {
  const [leader, ...followers] = cluster.nodes.map(({ id, url }) => `${id}=${url}`);
  return [
    ...['check', '--leader', `${leader?.slice('n1='.length)}`, '--leader-name', 'n1', '--timeout', '1s', '--quorum', '2'],
    ...followers.flatMap((follower) => ['--follower', follower]),
    ...['--stop-cmd', 'kill -STOP $(cat {node}.pid)', '--start-cmd', 'kill -CONT $(cat {node}.pid)'],
    ...more,
  ];
}

test('Ctrl-C in an outage starts again what it stopped, and exits 105 with what was known', async () => {
  const child = home.start(checkArguments('--only', 'leader-only,quorum-enforced'));
  let progress = '';
  child.stderr?.on('data', (text: string) => {
    progress += text;
  });
  const ending = finished(child);
  // If no follower could be told from the leader, all nodes were stopped before the checks, too.
  await until('a check has stopped a follower', () => /^checking$/m.test(progress) && frozen().length > 0, 60_000);
  child.kill('SIGINT');
  const ran = await ending;
  expect(ran.exitCode, ran.stderr).toBe(105);
  expect(frozen()).toEqual([]);
  expect(ran.stdout).toMatch(/^pass +Only the leader accepts writes/m);
  expect(ran.stdout).toContain('Not made: the run was interrupted.');
});
