// Runs `kvctl run` on real processes: its exit codes, its run folder, and what it leaves behind.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';
import type { RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { listNames, loadState } from '../../../src/cluster/state/state-file.ts';
import { findProcess } from '../../../src/io/process.ts';
import { finished } from '../../cli/kvctl.ts';
import { until } from '../../cluster/sandbox.ts';
import { home, homePerTest } from '../home-per-test.ts';

homePerTest();

function scenarioFile(text: string): string {
  const file = join(home.path, 'mine.yaml');
  writeFileSync(file, text);
  return file;
}

const SMALL = 'name: mine\nwhy: a test\ncluster: { followers: 2, quorum: 1, store: memory, network: { delay: 5-20 } }\n';

test('a slowed disk is part of what a quorum costs, and not noise of the machine', async () => {
  const file = scenarioFile(`${SMALL}accept_inconclusive: true
steps:
  - slow-disk: { nodes: n3, by: 300ms }
  - sweep: { quorum: 1-2 }
    load: { writes: 10, concurrency: 1, keys: 5 }
`);
  const ran = await home.kvctl(['run', file, '-o', 'json', '--no-report']);
  expect(ran.exitCode, ran.stderr).toBe(0);
  const { sweeps } = JSON.parse(ran.stdout) as RunResult;
  expect(sweeps[0]?.answer?.quorums[1]?.more?.ms).toBeGreaterThan(100);
  expect(sweeps[0]?.results.map(({ model_ms }) => model_ms)).toEqual([null, null]);
});

test('a row directly after a heal or a promotion counts the followers that the leader has not contacted yet', async () => {
  // During the wait, the pause between two probes of n3 grows to a second.
  const file = scenarioFile(`${SMALL}accept_inconclusive: true
steps:
  - partition: [n3]
  - wait: 2s
  - heal: all
  - { name: healed, load: { writes: 5 } }
  - promote: n2
  - { name: promoted, load: { writes: 5 } }
`);
  const ran = await home.kvctl(['run', file, '-o', 'json', '--no-report']);
  expect(ran.exitCode, ran.stderr).toBe(0);
  const rows = (JSON.parse(ran.stdout) as RunResult).sweeps.flatMap(({ results }) => results);
  // The model is the mean of the smaller one of two delays.
  expect(rows).toMatchObject(['healed', 'promoted'].map((row) => ({ row, delay: '5-20', model_ms: expect.closeTo(10, 1) })));
});

test('a scenario can expect that a promotion succeeds, or that it is refused', async () => {
  const promote = async (step: string) => {
    const file = scenarioFile(`${SMALL}steps:\n  - ${step}\n  - kill: [n1, n2]\n  - promote: { node: n3, expect: refused }\n`);
    const ran = await home.kvctl(['run', file, '-o', 'json', '--no-report']);
    return [ran.exitCode, ...(JSON.parse(ran.stdout) as RunResult).expectations.map(({ got, is_met: isMet }) => `${got} ${isMet}`)];
  };
  expect(await promote('promote: { node: n2, expect: ok }')).toEqual([0, 'ok true', 'refused true']);
  expect((await promote('promote: { node: n2, expect: refused }')).slice(0, 2)).toEqual([99, 'ok false']);
});

/**
 * Returns a node program that ends at once if `condition`, an expression over its environment, is true. Otherwise it runs the real node.
 * `isSecondStart` is about the same port, because a cluster that finds one of its ports taken starts all its nodes again on others.
 */
function pickyProgram(condition: string): string {
  const file = join(home.path, 'picky.mjs');
  writeFileSync(
    file,
    `import { existsSync, writeFileSync } from 'node:fs';
const env = process.env;
const mark = ${JSON.stringify(home.path)} + '/started-' + env.NODE_ID + '-' + env.PORT;
const isSecondStart = existsSync(mark);
writeFileSync(mark, '');
if (${condition}) {
  console.log('{"level":60,"msg":"not today"}');
  process.exit(1);
}
await import(${JSON.stringify(join(packageRoot, 'src', 'store', 'node', 'main.ts'))});
`,
  );
  return file;
}

/** Returns how many requests the only run of this test has recorded. */
function countSamples(): number {
  const [folder = ''] = readdirSync(join(home.path, 'runs')).filter((name) => name !== '.gitignore');
  const text = readFileSync(join(home.path, 'runs', folder, 'samples.ndjson'), 'utf8');
  return text.trim().split('\n').length;
}

test('an action that fails within a load ends the run with the words of the node, and keeps what was measured', async () => {
  const file = scenarioFile(`${SMALL}steps:
  - name: crash
    load: { executor: constant-arrival-rate, rate: 30, duration: 20s, keys: 3 }
    during: [{ at: 300ms, kill: n3 }, { at: 500ms, restart: n3 }]
  - load: { writes: 5 }
`);
  const env = { KVCTL_NODE_ENTRY: pickyProgram('isSecondStart') };
  const ran = await home.kvctl(['run', file, '-o', 'json', '--no-report'], { env });
  expect(ran.exitCode, ran.stderr).toBe(4);
  expect(ran.stderr).toMatch(/n3 ended with exit code 1 before it was ready; [\s\S]*not today/);
  const result = JSON.parse(ran.stdout) as RunResult;
  expect(result.steps.map(({ step, status }) => [step, status])).toEqual([
    ['crash', 'failed'],
    ['load', 'skipped'],
  ]);
  // The writes so far are recorded, although the load was interrupted.
  expect(countSamples()).toBeGreaterThan(5);
  expect(result.marks.map(({ kind }) => kind)).toContain('kill');
});

test('a second cluster that cannot start ends the sweep, and the rows of the first one are kept', async () => {
  const file = scenarioFile(
    `${SMALL.replace('followers: 2', 'followers: 1')}steps:\n  - sweep: { followers: 1-2 }\n    load: { writes: 5 }\n`,
  );
  const ran = await home.kvctl(['run', file, '-o', 'json'], {
    env: { KVCTL_NODE_ENTRY: pickyProgram("env.NODES.split(',').length > 2") },
  });
  expect(ran.exitCode, ran.stderr).toBe(4);
  const result = JSON.parse(ran.stdout) as RunResult;
  expect(result.sweeps.map(({ results }) => results.length)).toEqual([1]);
  expect(result.steps.map(({ status }) => status)).toEqual(['done', 'failed', 'skipped']);
});

test('Ctrl-C ends a run with 105 although a node is frozen, keeps what was measured, and leaves no process', async () => {
  const file = scenarioFile(`${SMALL}steps:\n  - load: { writes: 5 }\n  - pause: n3\n  - wait: 60s\n`);
  const child = home.start(['run', file, '--no-report']);
  let said = '';
  child.stderr?.on('data', (text: string) => {
    said += text;
  });
  const ending = finished(child);
  await until('the follower is frozen', () => said.includes('wait 60s'), 60_000);
  const pids = listNames(home.path).flatMap((name) => loadState(name, home.path).nodes.flatMap(({ pid }) => pid ?? []));
  expect(pids).toHaveLength(3);
  child.kill('SIGINT');
  expect((await ending).exitCode).toBe(105);
  expect(pids.filter((pid) => findProcess(pid) !== null)).toEqual([]);
  expect(listNames(home.path)).toEqual([]);
  expect(countSamples()).toBeGreaterThanOrEqual(5);
});

test('a step that Ctrl-C ends while it waits for nodes is not called failed', async () => {
  // The restart waits for a follower that cannot catch up.
  const file = scenarioFile(
    `${SMALL}steps:\n  - kill: n3\n  - load: { writes: 5 }\n  - network: { nodes: n3, delay: 60s }\n  - restart: n3\n`,
  );
  const child = home.start(['run', file, '--no-report']);
  let said = '';
  child.stderr?.on('data', (text: string) => {
    said += text;
  });
  const ending = finished(child);
  await until('the restart has begun', () => said.includes('restart n3'), 60_000);
  child.kill('SIGINT');
  const { exitCode, stdout } = await ending;
  expect(exitCode).toBe(105);
  expect(stdout).not.toContain('step failed');
});
