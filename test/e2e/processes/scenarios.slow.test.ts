// Runs every scenario of the package with fewer writes and shorter delays, but with all steps and expectations. On correct nodes it must
// pass, and on nodes that are broken in what it is about it must not.
import { mkdtempSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';
import type { RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { listNames } from '../../../src/cluster/state/state-file.ts';
import { runHere } from '../../cli/here.ts';
import type { Home, Ran } from '../../cli/kvctl.ts';
import { homeOfTest } from '../home-per-test.ts';
import { expectPromisesKept, IS_TIMED } from '../scenario-result.ts';

interface Case {
  readonly scenario: string;
  readonly shorter: readonly string[];
  /** The number of thresholds that the run must check. */
  readonly thresholds?: number;
  /** A program of test/support/broken, and the exit code with it: 99 if an expectation failed, and 3 if a replica is wrong. */
  readonly broken?: { readonly entry: string; readonly exitCode: 99 | 3 };
}

/** These settings shorten scenarios whose expectations name no quorum above 3. */
const THREE_FOLLOWERS = ['cluster.followers=3', 'cluster.quorum=3', 'steps.0.sweep.quorum=1-3'];

const CASES: readonly Case[] = [
  { scenario: 'quick', shorter: [], broken: { entry: 'no-catch-up', exitCode: 3 } },
  { scenario: 'lab-1', shorter: [...THREE_FOLLOWERS, 'cluster.network.delay=0-400', 'steps.0.load.writes=30'] },
  { scenario: 'lab-2', shorter: ['cluster.network.delay=0-400', 'steps.0.load.writes=30'] },
  {
    scenario: 'lab-3',
    shorter: [...THREE_FOLLOWERS, 'steps.0.load.writes=36', 'steps.consistency.load.writes=24'],
    broken: { entry: 'waits-for-all', exitCode: 99 },
  },
  { scenario: 'lab-4', shorter: [...THREE_FOLLOWERS, 'steps.0.load.writes=400', 'steps.one-at-a-time.load.writes=400'] },
  { scenario: 'lab-5', shorter: ['steps.reads-and-writes.load.writes=60'] },
  {
    scenario: 'follower-crash',
    shorter: [
      'steps.crash.load.duration=2s',
      'steps.crash.during.0.at=300ms',
      'steps.crash.during.1.at=1500ms',
      'steps.away.load.writes=30',
    ],
  },
  {
    scenario: 'quorum-lost',
    shorter: ['steps.0.load.writes=5'],
    broken: { entry: 'quorum-ignored', exitCode: 99 },
  },
  { scenario: 'slow-follower', shorter: ['steps.0.load.writes=20'] },
  { scenario: 'slow-disk', shorter: ['steps.follower.load.writes=3', 'steps.leader.load.writes=3'] },
  { scenario: 'long-tail', shorter: ['steps.0.load.writes=60'] },
  { scenario: 'flaky-network', shorter: ['steps.0.load.writes=40'] },
  {
    scenario: 'replica-reads',
    shorter: [
      'steps.steady.sweep.quorum=[1, 3]',
      'steps.steady.load.duration=1s',
      'steps.cut-off.load.duration=4s',
      'steps.no-leader.load.duration=2s',
      'steps.no-leader.during.0.at=500ms',
    ],
  },
  { scenario: 'read-quorum', shorter: ['steps.reads.stale-reads.writes=60'] },
  { scenario: 'monotonic-reads', shorter: ['steps.reads.load.duration=2s'] },
  { scenario: 'read-your-writes', shorter: [] },
  { scenario: 'anomalies', shorter: [] },
  { scenario: 'lost-writes', shorter: [] },
  { scenario: 'split-brain', shorter: [] },
  { scenario: 'failover', shorter: ['steps.leader.load.rate=20', 'steps.and-follower.load.rate=20'], thresholds: 20 },
  // On a busy machine, a short failover timeout also replaces a healthy leader.
  { scenario: 'frozen-leader', shorter: IS_TIMED ? [] : ['cluster.failover=3s'] },
  {
    scenario: 'failover-timeout',
    shorter: IS_TIMED
      ? ['steps.0.sweep.failover=[500ms, 4s]']
      : ['steps.0.sweep.failover=[3s]', 'steps.0.load.duration=18s', 'expect={ all: [lost==0, gap>2500] }'],
  },
  {
    scenario: 'stale-reads',
    shorter: [
      'cluster.network.delay=0-300',
      'steps.one-ack.stale-reads.writes=60',
      'steps.three-acks.stale-reads.writes=60',
      'steps.all-acks.stale-reads.writes=16',
    ],
  },
];

function runScenario(home: Home, { scenario, shorter }: Case, env: Readonly<Record<string, string>> = {}): Promise<Ran> {
  const settings = shorter.flatMap((setting) => ['--set', setting]);
  return runHere(home, ['run', scenario, ...settings, '--no-report', '--out', mkdtempSync(join(home.path, 'run-')), '-o', 'json'], { env });
}

/** Returns the output to show for a failed test. */
function account(ran: Ran): string {
  const result = ran.stdout === '' ? null : (JSON.parse(ran.stdout) as RunResult);
  const unmet = result?.expectations.filter((each) => !each.is_met) ?? [];
  return `${ran.stderr}\n${JSON.stringify(unmet)}\n${JSON.stringify(result?.steps.filter(({ status }) => status !== 'done'))}`;
}

test.for(CASES)('$scenario shows what it promises', { timeout: 400_000 }, async (each, context) => {
  const home = homeOfTest();
  const { expectations } = await expectPromisesKept(await runScenario(home, each), context);
  if (each.thresholds !== undefined) expect(expectations).toHaveLength(each.thresholds);
  expect(listNames(home.path)).toEqual([]);
});

test('with longer delays, the sampling error of the short second sweep does not fail lab-4', async (context) => {
  const cluster = ['cluster.followers=1', 'cluster.network.delay=0-8', 'steps.0.sweep.quorum=1'];
  const shorter = [...cluster, 'steps.0.load.concurrency=100', 'steps.one-at-a-time.load.writes=300'];
  await expectPromisesKept(await runScenario(homeOfTest(), { scenario: 'lab-4', shorter }), context);
});

const BROKEN = CASES.flatMap(({ broken, ...each }) => (broken === undefined ? [] : [{ ...each, ...broken }]));

test.for(BROKEN)('$scenario notices nodes of the kind "$entry"', async ({ entry, exitCode, ...each }, { expect }) => {
  const home = homeOfTest();
  const strict = { ...each, shorter: [...each.shorter, 'accept_slow_machine=false'] };
  const broken = await runScenario(home, strict, { KVCTL_NODE_ENTRY: join(packageRoot, 'test', 'support', 'broken', `${entry}.ts`) });
  expect(broken.exitCode, account(broken)).toBe(exitCode);
  if (exitCode === 99) expect(broken.stderr).toContain('threshold failed');
});

test('a missed threshold is inconclusive only if the scenario allows that, and a faster machine could meet it', async ({ expect }) => {
  const home = homeOfTest();
  const run = (expectations: string, ...more: string[]) => {
    const cluster = ['cluster.followers=1', 'cluster.quorum=1', 'cluster.network.delay=0-100'];
    const settings = [...cluster, 'steps.0.sweep.quorum=[1]', 'steps.0.load.writes=3', `expect={ all: [${expectations}] }`, ...more];
    return runHere(home, ['run', 'slow-follower', ...settings.flatMap((setting) => ['--set', setting]), '--no-report']);
  };
  expect(await run('mean<floor+0.001')).toMatchObject({ exitCode: 99, stderr: expect.stringContaining('threshold failed') });
  const slow = await run('failed==0, mean<floor+0.001', 'accept_slow_machine=true');
  expect(slow, slow.marked).toMatchObject({ exitCode: 5, stdout: expect.stringMatching(/^\? mean<floor\+0.001 \(/m) });
  expect(slow.marked).toContain('this machine may be too slow or too busy');
  const impossible = await run('mean<0.001, p(95)<0.001, rate>9e4, abs(mean-9e4)<40', 'accept_slow_machine=true');
  expect([impossible.exitCode, impossible.stderr.match(/threshold failed/g)?.length], impossible.marked).toEqual([99, 4]);
});

test('every scenario that ships is among these', () => {
  const files = readdirSync(join(packageRoot, 'scenarios')).filter((file) => file.endsWith('.yaml'));
  expect(files.map((file) => file.replace('.yaml', '')).sort()).toEqual(CASES.map(({ scenario }) => scenario).sort());
});
