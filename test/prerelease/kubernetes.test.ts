/**
 * Runs deploy/kubernetes.yaml in a new namespace of the cluster that `kubectl` reaches. The test cordons each machine for a while, so it
 * runs only if KVCTL_TEST_IMAGE names an image of this commit that the machines have or can pull. It evicts only its own pods.
 * KVCTL_TEST_RESTARTS sets the number of rolling restarts.
 */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, type TestContext, test } from 'vitest';
import { packageRoot } from '#entry';
import type { ClusterStatus } from '../../src/cluster/inspect/status.ts';
import { EXIT } from '../../src/lib/errors.ts';
import { Home } from '../cli/kvctl.ts';
import { requireOrSkip } from '../support/require.ts';

const IMAGE = process.env['KVCTL_TEST_IMAGE'] ?? '';
const RESTARTS = Number(process.env['KVCTL_TEST_RESTARTS'] ?? 1);
const NAMESPACE = `kvctl-test-${randomUUID().slice(0, 8)}`;
const TIMEOUT = '--timeout=10m';
/** A failover begins after 2 to 4 s. Without its quorum, the cluster would wait for DNS, which takes up to 30 s. */
const MAX_PAUSE_MS = 7_000;

async function kubectl(...args: string[]): Promise<string> {
  return (await execa('kubectl', ['--namespace', NAMESPACE, ...args], { stdin: 'ignore' })).stdout;
}

function kvctl(pod: string, words: string): Promise<string> {
  return kubectl('exec', pod, '--', 'kvctl', ...words.split(' '));
}

async function apply(file: string): Promise<void> {
  const input = readFileSync(join(packageRoot, 'deploy', file), 'utf8')
    .replace(/image: kvctl-node:\S+/, `image: ${IMAGE}`)
    // A drain selects pods of all namespaces, so these need a label of their own.
    .replace(' labels: { app: kvctl }', ` labels: { app: kvctl, test: ${NAMESPACE} }`);
  await execa('kubectl', ['--namespace', NAMESPACE, 'apply', '--filename=-'], { input });
}

async function untilReady(): Promise<void> {
  await kubectl('rollout', 'status', 'statefulset/kvctl', TIMEOUT);
}

async function leader(): Promise<string | null> {
  return (JSON.parse(await kvctl('kvctl-client', 'status -o json')) as ClusterStatus).leader;
}

/** Runs the event while an application writes, and checks that no write is lost. Returns the longest time without a write. */
async function underLoad({ annotate }: TestContext, name: string, event: () => Promise<unknown>): Promise<number> {
  const program = readFileSync(join(packageRoot, 'test', 'deploy', 'steady-writes.cjs'), 'utf8');
  const load = execa('kubectl', ['--namespace', NAMESPACE, 'exec', '--stdin', 'kvctl-client', '--', 'node', '-e', program], {
    lines: true,
  });
  onTestFinished(() => void load.kill());
  await Promise.race([once(load.stdout, 'data'), load]);
  await event();
  await untilReady();
  load.stdin.end();
  const { acknowledged, lost, longestPauseMs } = JSON.parse((await load).stdout.at(-1) ?? '');
  await annotate(`${name}: ${acknowledged} acknowledged, ${lost} lost, at most ${longestPauseMs} ms without a write`);
  expect(lost).toBe(0);
  return longestPauseMs;
}

beforeAll(async () => {
  if (IMAGE === '') return;
  await kubectl('create', 'namespace', NAMESPACE);
  await kubectl('label', 'namespace', NAMESPACE, 'pod-security.kubernetes.io/enforce=restricted');
  await kubectl('create', 'secret', 'generic', 'kvctl-token', `--from-literal=token=${randomUUID()}`);
  await apply('kubernetes.yaml');
  await untilReady();
  await apply('kubernetes-client.yaml');
  await kubectl('wait', '--for=condition=Ready', 'pod/kvctl-client', TIMEOUT);
}, 900_000);
beforeEach((ctx) =>
  requireOrSkip(ctx, 'pods', IMAGE !== '', 'KVCTL_TEST_IMAGE does not name an image for the cluster that kubectl reaches'),
);
afterAll(async () => {
  if (IMAGE !== '') await kubectl('delete', 'namespace', NAMESPACE, '--wait=false');
});

test('a node responds to the names of its pod and of the service', async () => {
  for (const name of ['kvctl-2.kvctl', 'kvctl'])
    for (const domain of ['', `.${NAMESPACE}`, `.${NAMESPACE}.svc`, `.${NAMESPACE}.svc.cluster.local`])
      expect(await kvctl('kvctl-client', `quorum --leader http://${name}${domain}:8000`)).toContain('3');
});

test('the commands need no address and no token, and see all followers, before and after a change of the leader', async (ctx) => {
  using home = new Home();
  const expectWholeCluster = async (out: string) => {
    expect(await kvctl('kvctl-1', `put greeting ${out}`)).toContain('written');
    expect(await kvctl('kvctl-2', 'get greeting')).toContain(out);
    expect(await kvctl('kvctl-1', 'quorum 3')).toContain('3');
    const words = ['exec', 'kvctl-client', '--', 'kvctl', 'bench', '--quorums', '1-5', '--out', `/tmp/${out}`];
    const { exitCode, stdout, stderr } = await execa('kubectl', ['--namespace', NAMESPACE, ...words], { reject: false });
    await ctx.annotate(stdout);
    expect([EXIT.ok, EXIT.inconclusive], stderr).toContain(exitCode);
    expect(stdout).toContain('5 of 5');
    expect(stdout).not.toMatch(/unreachable|not read/);
    await kubectl('cp', `kvctl-client:/tmp/${out}`, join(home.path, out));
    expect(['report.html', 'summary.json'].filter((file) => !existsSync(join(home.path, out, file)))).toEqual([]);
    expect(await kvctl('kvctl-1', 'parity --wait 30s')).toMatch(/5 of 5 followers are in sync with the leader \(\d+ keys? compared/);
  };
  await expectWholeCluster('before');
  const next = (await leader()) === 'n3' ? 'n4' : 'n3';
  await kvctl('kvctl-1', `promote ${next}`);
  expect(await kvctl('kvctl-1', 'status')).toContain(`leader ${next}`);
  await expectWholeCluster('after');
});

test('a rolling restart loses no write, and stops writes only for a handover', { timeout: RESTARTS * 900_000 }, async (ctx) => {
  for (let round = 1; round <= RESTARTS; round++) {
    const pauseMs = await underLoad(ctx, `rolling restart ${round}`, () => kubectl('rollout', 'restart', 'statefulset/kvctl'));
    expect.soft(pauseMs).toBeLessThan(MAX_PAUSE_MS);
  }
});

test('the drain of a machine loses no write, and stops writes only for a handover', async (ctx) => {
  const placed = await kubectl('get', 'pods', '--selector=app=kvctl', '--output=jsonpath={.items[*].spec.nodeName}');
  const machines = new Set(placed.split(' '));
  if (machines.size === 1) ctx.skip('the pods have no other machine');
  for (const machine of machines) {
    const drain = () => kubectl('drain', machine, `--pod-selector=test=${NAMESPACE}`, '--delete-emptydir-data', TIMEOUT);
    const pauseMs = await underLoad(ctx, `drain of ${machine}`, () => drain().finally(() => kubectl('uncordon', machine)));
    expect.soft(pauseMs).toBeLessThan(MAX_PAUSE_MS);
  }
});

test('all pods become ready again after they were deleted at once, and have every write', async (ctx) => {
  await underLoad(ctx, 'deletion of all pods', async () => {
    await kubectl('delete', 'pods', '--selector=app=kvctl', TIMEOUT);
    await expect
      .poll(() => kvctl('kvctl-client', 'parity').catch(String), { timeout: 600_000, interval: 2_000 })
      .toContain('of 5 followers');
  });
});
