// Real runs whose findings do not depend on the speed of the machine. test/bench/analysis/verdict tests the rule itself.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { homeOfTest } from '../home-per-test.ts';

const VERDICTS: Readonly<Record<number, string>> = { 0: 'ok', 3: 'violation', 5: 'inconclusive', 99: 'threshold' };

/** Runs a scenario, and checks that the exit code, the files and the terminal agree. */
async function run(exitCode: number, scenario: string): Promise<{ result: RunResult; stdout: string }> {
  const home = homeOfTest();
  const file = join(home.path, 'test.yaml');
  const folder = join(home.path, 'run');
  writeFileSync(file, `name: test\nshows: All is well.\n${scenario}`);
  const ended = await home.kvctl(['run', file, '--initial-warmup', '0', '--out', folder]);
  expect(ended.exitCode, ended.stderr + ended.stdout).toBe(exitCode);
  const read = (name: string): string => readFileSync(join(folder, name), 'utf8');
  const result: RunResult = JSON.parse(read('summary.json'));
  expect(result.verdict).toBe(VERDICTS[exitCode]);
  expect(JSON.parse(read('outcome.json')).exit_code).toBe(exitCode);
  const word = exitCode === 99 ? 'not as expected' : result.verdict;
  for (const text of [ended.stdout, read('summary.md'), read('report.html')]) expect(text).toMatch(new RegExp(`(?:^|>|# )${word}: `, 'im'));
  return { result, stdout: ended.stdout };
}

test('accept_inconclusive does not excuse the loss of all data', async () => {
  const { result } = await run(
    3,
    `cluster: { followers: 1, quorum: 1, delay: 0, store: memory }
steps:
  - name: l
    load: { writes: 1, warmup: 5 }
    during: [{ at: 1s, kill: all }, { at: 1100ms, restart: all }]
accept_inconclusive: true`,
  );
  expect(result.findings?.[0]).toMatchObject({ kind: 'lost_writes', row: 'l', unprotected: 0 });
});

test('failed requests of loads and of stale reads are findings, whatever other thresholds are met', async () => {
  const { result, stdout } = await run(
    5,
    `cluster: { followers: 1, quorum: 1, delay: 0 }
steps:
  - kill: n2
  - { name: l, load: { writes: 4 } }
  - { name: writes, stale-reads: { writes: 3, after: [0ms] } }
  - { name: reads, stale-reads: { writes: 2, after: [0ms], quorum: 0 } }
  - { name: expected, stale-reads: { writes: 3, after: [0ms] } }
expect: { l: [n==4], expected: [failed==3] }`,
  );
  expect(result.findings?.map(({ row, text, accepted_by: rule }) => [row, text, rule])).toEqual([
    ['l', '4 of 4 writes failed', undefined],
    ['writes', '3 of 3 writes failed', undefined],
    ['expected', '3 of 3 writes failed', 'threshold'],
    ['reads after=0ms', '2 of 2 reads failed', undefined],
  ]);
  expect(stdout).toContain('expect: { l: [failed>0], writes: [failed>0] }');
  expect(stdout).not.toContain('All is well');
});

test('a run that passes says what it did not check', async () => {
  const { stdout } = await run(
    0,
    `cluster: { followers: 2, quorum: 1, delay: 0 }
steps:
  - kill: n3
  - { name: half, load: { writes: 4 } }
  - { name: reads, stale-reads: { writes: 4, after: [0ms], nodes: [n2] } }
  - { name: compared, parity: now }
  - quorum: 2
  - { name: failing, load: { writes: 4 } }
expect: { half: [replication<60s, lost==0, failed_max<1, reads_failed==0, dropped==0], reads: [stale==0], compared: [missing==0], failing: [failed>0, lost==0] }`,
  );
  expect(stdout.split('Not checked\n')[1]?.split('\n\n')[0]?.split('\n')).toEqual([
    'half: replication<60000 leaves out 4 confirmations that never came',
    'half: reads_failed==0 is met because the load has no reads',
    'compared: missing==0 leaves out the data of n3, which kvctl could not compare',
    'failing: lost==0 says nothing, because no write was acknowledged',
  ]);
});

test('a load of reads alone passes, although it has acknowledged no write', async () => {
  const { result } = await run(
    0,
    `cluster: { followers: 1, quorum: 1, delay: 0 }
steps:
  - put: { key: key0, value: 1 }
  - { name: l, load: { rate: 50, duration: 1s, keys: 1, read_share: 1, read_from: n2 } }
expect: { l: [reads_failed==0, reads==50] }`,
  );
  // Other tests may keep the processors busy, which makes the latencies unreliable.
  expect(result.findings?.filter(({ kind }) => kind !== 'unreliable_mean')).toEqual([]);
});

test('a value that was not measured meets no threshold', async () => {
  const { result } = await run(
    99,
    `cluster: { followers: 1, quorum: 1, delay: 0 }
steps:
  - { name: l, load: { writes: 2 } }
  - { load: { writes: 2 }, during: [{ at: 100ms, kill: n2 }] }
  - wait: 1ms
  - { name: compared, parity: now }
expect: { l: [lost==0], compared: [mismatch==0, parity!=mismatch, parity==unreachable, match==0] }`,
  );
  const missed = result.expectations.filter((each) => !each.is_met).map(({ threshold }) => threshold);
  expect(missed).toEqual(['mismatch==0', 'parity!=mismatch']);
});

test('the writes that are sent while the quorum changes do not fail the row that this change begins', async () => {
  const { result } = await run(
    0,
    `cluster: { followers: 2, quorum: 2, delay: 0 }
steps:
  - kill: n3
  - { name: l, load: { rate: 100, duration: 6s }, during: [{ at: 500ms, quorum: 1 }] }
expect: { l from=0s: [failed>0], l from=500ms: [failed==0] }`,
  );
  const [before, after] = result.sweeps[0]?.results ?? [];
  expect([before?.requests, after?.requests]).toEqual([50, 550]);
  expect(
    result.findings?.filter(({ kind, continues }) => kind === 'failed_writes' && continues === undefined).map(({ row }) => row),
  ).toEqual(['l from=0s']);
  expect(result.findings?.some(({ kind }) => kind === 'unchecked')).toBe(after?.fails !== 0);
});

test('a load that begins without a leader is an error, whose advice fits a scenario', async () => {
  const home = homeOfTest();
  const file = join(home.path, 'test.yaml');
  writeFileSync(file, 'name: test\ncluster: { followers: 1, quorum: 1 }\nsteps: [{ kill: leader }, { load: { writes: 1 } }]');
  const { exitCode, stderr } = await home.kvctl(['run', file, '--initial-warmup', '0', '--no-report']);
  expect([exitCode, stderr]).toEqual([1, expect.stringContaining('kvctl: the leader n1 is down: add a step before this one')]);
});

test('a load records what happened, and has no replication time after a promotion; stale reads have no model with a slow disk', async () => {
  const { result, stdout } = await run(
    99,
    `cluster: { followers: 2, quorum: 1, delay: 0 }
steps:
  - { name: calm, load: { writes: 4 } }
  - { name: moved, load: { rate: 20, duration: 3s }, during: [{ at: 200ms, promote: n2 }] }
  - slow-disk: { nodes: n3, by: 50ms }
  - { name: reads, stale-reads: { writes: 2, nodes: n3 } }
  - { name: dead, load: { rate: 20, duration: 3s }, during: [{ at: 100ms, kill: leader }] }
expect: { calm: [replication<60s], moved: [replication_p95<60s, unacked>=0], reads: [model<=1], dead: [level==0] }`,
  );
  expect(result.expectations.map(({ got }) => got)).toEqual([expect.any(Number), null, null, null, null]);
  expect(stdout).toMatch(/`replication_p95` needs .* one leader/);
  expect(result.sweeps.map(({ results }) => results[0]?.load)).toEqual([
    { name: 'calm', has_actions: false, has_new_leader: false, ended_without_leader: false },
    { name: 'moved', has_actions: true, has_new_leader: true, ended_without_leader: false },
    { name: 'dead', has_actions: true, has_new_leader: false, ended_without_leader: true },
  ]);
});

test.each([
  ['failover: 10s', '[{ network: { loss: 50% } }, { network: { loss: 0 } }]', 1],
  ['failover: 10s', '[{ network: { delay: 6000 } }]', 1],
  ['failover: 10s', '[{ network: { delay: 100 } }]', 0],
  ['quorum: 1', '[{ network: { loss: 50% } }]', 0],
])('a run with %s and %s has %d notes that heartbeats skip the network', async (setting, steps, notes) => {
  const { stdout } = await run(0, `cluster: { followers: 2, delay: 0, ${setting} }\nsteps: ${steps}`);
  expect(stdout.match(/heartbeats/g) ?? []).toHaveLength(notes);
});
