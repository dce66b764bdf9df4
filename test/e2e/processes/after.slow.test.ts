/** Each row of a sweep is a whole experiment: its followers that are down, its load, and its `after`. */
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { runHere } from '../../cli/here.ts';
import type { Home } from '../../cli/kvctl.ts';
import { homeOfTest } from '../home-per-test.ts';
import { expectRestartWithoutLeader } from '../restart-without-leader.ts';
import { expectSafeQuorum } from '../safe-quorum.ts';

async function run(home: Home, scenario: object, ...options: string[]) {
  const folder = mkdtempSync(join(home.path, 'run-'));
  const file = join(home.path, 's.yaml');
  writeFileSync(file, JSON.stringify({ name: 's', ...scenario }));
  const { exitCode, stdout, stderr } = await runHere(home, ['run', file, '--initial-warmup', '0', '--out', folder, ...options]);
  expect(exitCode, stderr + stdout).toBe(0);
  const read = (name: string): string => readFileSync(join(folder, name), 'utf8');
  const { sweeps }: RunResult = JSON.parse(read('summary.json'));
  return { rows: sweeps.flatMap(({ results }) => results), screen: stdout.replace(/\s+/g, ' '), read };
}

test('on sqlite, each row meets the crash of `after`', () => expectSafeQuorum(['--set', 'cluster.store=sqlite']));

test('a row loses as many writes as a scenario of that row alone, in any order of the values', { timeout: 900_000 }, async () => {
  const home = homeOfTest();
  const cases = fc.record({
    quorums: fc.shuffledSubarray([0, 1, 2], { minLength: 2 }),
    killed: fc.constantFrom('n1,n2', 'n1', 'n1,n5'),
    store: fc.constantFrom('sqlite', 'memory'),
    writes: fc.integer({ min: 1, max: 10 }),
    keys: fc.constantFrom(1, 3, 1_000),
  });
  const law = fc.asyncProperty(cases, async ({ quorums, killed, store, writes, keys }) => {
    const after = [
      { wait: { until: 'lag_records==0', nodes: 'n2', within: '60s' } },
      { kill: killed },
      { promote: { node: 'n3', force: true } },
    ];
    const lossesAt = async (quorum: readonly number[]) => {
      const steps = [{ sweep: { quorum }, load: { writes, keys }, after }];
      const { rows } = await run(home, { cluster: { followers: 4, delay: '4000,n2=0', store }, steps }, '--no-report');
      return rows.map((row) => row.lost_writes?.own);
    };
    const alone = [];
    for (const quorum of quorums) alone.push(...(await lossesAt([quorum])));
    expect(await lossesAt(quorums)).toEqual(alone);
    expect(alone).toEqual(quorums.map((quorum) => ({ lost: killed.includes('n2') && quorum < 2 ? writes : 0, is_exact: true })));
  });
  const examples: [Parameters<typeof law.run>[0][0]][] = [[{ quorums: [2, 1, 0], killed: 'n1,n2', store: 'memory', writes: 5, keys: 3 }]];
  await fc.assert(law, { numRuns: 3, endOnFailure: true, examples });
});

test('an action that fails may have lost writes, so the count is unknown without a leader', async () => {
  const home = homeOfTest();
  // The restart empties n1, and no follower has its writes, so no node leads again.
  const steps = [{ partition: 'n1' }, { load: { writes: 10 }, after: [{ restart: 'n1' }] }];
  const cluster = { followers: 2, quorum: 0, store: 'memory', delay: 0 };
  writeFileSync(join(home.path, 's.yaml'), JSON.stringify({ name: 's', cluster, steps, expect: { all: ['lost==0'] } }));
  const { exitCode, stdout } = await home.kvctl('run s.yaml --initial-warmup 0 --no-report --out run --json'.split(' '));
  const { sweeps, expectations }: RunResult = JSON.parse(stdout);
  expect(exitCode).toBe(4);
  expect(sweeps[0]?.results[0]?.lost_writes?.own).toEqual({ lost: 0, is_exact: false });
  expect(expectations).toMatchObject([{ threshold: 'lost==0', got: null, is_met: false }]);
});

test('a fault after a sweep is in the headline, and in no column or chart of its rows', async () => {
  const steps = [
    { partition: 'n1' },
    { sweep: { writes: [3, 5] }, load: { keys: 1_000 } },
    { kill: 'n1' },
    { promote: { node: 'n2', force: true } },
  ];
  const cutOff = await run(homeOfTest(), { cluster: { followers: 2, quorum: 0, delay: 0 }, steps });
  // These followers never catch up, so both rows have met the fault.
  expect(cutOff.screen).toContain('Lost after the sweep: 3 at 3 planned writes and 5 at 5 planned writes.');
  expect(cutOff.screen).not.toContain('did not meet');

  const late = [{ sweep: { delay: [0, 60_000] }, load: { writes: 4, keys: 1_000 } }, ...steps.slice(2)];
  const { screen, rows, read } = await run(homeOfTest(), { cluster: { followers: 2, quorum: 0, delay: 0 }, steps: late });
  expect(screen).toContain(
    'Lost after the sweep: 4 at delay 60000 ms. The other rows did not meet that fault: to repeat it in each row, put it into `after`.',
  );
  expect(screen).not.toContain('later');
  expect(read('summary.md')).not.toContain('Lost acknowledged writes');
  expect(rows.map((row) => row.lost_writes?.later.lost)).toEqual([0, 4]);
  expect(read('summary.csv')).toContain(',lost_later,');
});

test('each row of a sweep of `down` has its quorum and its followers, also without a majority', async () => {
  const steps = [{ sweep: { down: [2, 0, 1], quorum: [2, 1] }, load: { writes: 3 } }];
  const scenario = { cluster: { followers: 3, delay: 0 }, steps, expect: { 'down=2 quorum=2': ['failed>0'] } };
  const { rows } = await run(homeOfTest(), scenario, '--no-report');
  expect(rows.map(({ conditions, quorum, fails }) => [conditions.down, quorum, fails])).toEqual([
    ['n3 and n4', 2, 3],
    ['n3 and n4', 1, 0],
    [null, 2, 0],
    [null, 1, 0],
    ['n4', 2, 0],
    ['n4', 1, 0],
  ]);
});

test.for(['kill', 'pause'])('after a %s of the leader, a follower starts without one, and a promotion has its majority', (fault) =>
  expectRestartWithoutLeader({}, [{ [fault]: 'n1' }], [{ promote: 'n2' }]),
);

test('with failover, a restart waits for a leader only once a majority can elect one', () =>
  expectRestartWithoutLeader({ failover: '1s' }, [{ kill: 'n1,n2' }], [{ restart: 'n2' }]));

test('the cause of a failed step is given once: in the error, and in the headline of the stored run', async () => {
  const home = homeOfTest();
  const steps = [{ kill: 'n1,n3' }, { load: { writes: 1 } }];
  writeFileSync(join(home.path, 's.yaml'), JSON.stringify({ name: 's', cluster: { followers: 2, delay: 0 }, steps }));
  const timesIn = (text: string): number => text.replace(/\s+/g, ' ').split('the leader n1 is down').length - 1;
  const { stdout, stderr } = await home.kvctl('run s.yaml --initial-warmup 0 --no-report --out run'.split(' '));
  expect([timesIn(stdout), timesIn(stderr)]).toEqual([0, 1]);
  expect(stdout).toContain('A step failed: load.');
  const { answer }: RunResult = JSON.parse(readFileSync(join(home.path, 'run/summary.json'), 'utf8'));
  expect(timesIn(answer?.sentence ?? '')).toBe(1);
});
