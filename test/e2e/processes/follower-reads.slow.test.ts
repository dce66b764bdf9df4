import { expect, test } from 'vitest';
import type { LagSample } from '../../../src/bench/analysis/followers/lag.ts';
import { withLoads } from '../../../src/bench/analysis/loads.ts';
import type { RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { expectationBlocks } from '../../../src/bench/report/expectations.ts';
import { latencyOf, type Sample } from '../../../src/store/client/sample.ts';
import { atNode, expectLag, READING, runSteps, wasOnSchedule } from '../follower-reads.ts';
import { IS_TIMED } from '../scenario-result.ts';

/** After a partition, the leader tries a follower again within this time. */
const PROBE_MS = 1_500;

function expectationsText(result: RunResult): string {
  return JSON.stringify(expectationBlocks(withLoads(result)));
}

test('a follower that is 1.5 s away makes a third of the reads stale, unless it is in the quorum', async () => {
  const steps = [
    { sweep: { quorum: [2, 3] }, load: { ...READING, duration: '2500ms' } },
    { quorum: 2, load: { writes: 5 } },
  ];
  const run = await runSteps({ followers: 3, delay: '5,n4=1500' }, steps, { expect: { 'sweep quorum=2': ['lag_max<100'] } });
  const { rows, result } = run;
  const [two, three, short] = rows;
  if (wasOnSchedule(run, two)) {
    expect(['n2', 'n3'].map((id) => atNode(two, id).stale)).toEqual([0, 0]);
    expect((two?.reads?.stale ?? 0) / (two?.reads?.requests ?? 0)).toBeCloseTo(0.29, 1);
  }
  expect(three?.reads).toMatchObject({ stale: 0, fails: 0 });
  // The last load has no reads, and ends long before n4 has its writes.
  for (const row of [two, three, short]) expectLag(row, 'n4', 1_500);
  expect(expectationsText(result)).toMatch(/✗ lag_max<100 \(sweep quorum=2: got ≥?[\d.]+ m?s(?: \(\?\))? at n4\)/);
});

test('a partition of 3 s gives a lag of about 3 s, and without a leader the reads go on and the lag has a gap', async () => {
  const cut = [
    { at: '200ms', partition: 'n3' },
    { at: '3200ms', heal: 'all' },
  ];
  const steps = [
    { name: 'cut', load: { ...READING, ...(IS_TIMED && { rate: 200 }), duration: '3500ms' }, during: cut },
    { name: 'headless', load: { ...READING, duration: '4s' }, during: [{ at: '500ms', kill: 'n1' }] },
  ];
  const thresholds = { expect: { headless: ['lag_max<60s', 'reads_failed==0'] } };
  const run = await runSteps({ followers: 2, quorum: 1, delay: '5' }, steps, thresholds);
  const { rows, result, linesOf } = run;
  const [, partitioned] = result.timelines?.[0]?.phases ?? [];
  expectLag(rows[0], 'n3', 3_200 - (partitioned?.done_ms ?? 0), { moreMs: PROBE_MS });
  expect(partitioned?.lag?.node).toBe('n3');
  if (wasOnSchedule(run, rows[0])) expect(partitioned?.reads_stale).toBeGreaterThan((partitioned?.reads ?? 0) / 3);
  const allReads = linesOf<Sample & { row: string }>('samples.ndjson').filter(({ op }) => op === 'get');
  // Injecting the partition does not hold up the other follower. That would slow several reads of this moment, and not a single one.
  const isDuringInjection = ({ intendedMs }: Sample): boolean => intendedMs >= 200 && intendedMs <= (partitioned?.done_ms ?? 0);
  const heldUp = allReads.filter((read) => read.row === 'cut' && read.node === 'n2' && isDuringInjection(read) && latencyOf(read) > 60);
  if (IS_TIMED) expect(heldUp.length).toBeLessThan(2);

  const killedMs = result.timelines?.[1]?.phases[1]?.done_ms ?? 0;
  const reads = allReads.filter(({ row }) => row === 'headless');
  expect(new Set(reads.filter(({ startMs, ok }) => startMs > killedMs && ok).map(({ node }) => node))).toEqual(new Set(['n2', 'n3']));
  expect(linesOf<LagSample>('lag.ndjson').at(-1)).toMatchObject({ row: 'headless', lagMs: null });
  expect(result.expectations.map(({ is_met: isMet }) => isMet)).toEqual([false, true]);
  expect(expectationsText(result)).toContain('a leader that reports their lag during the whole load');
});

test('a read is stale because of a write of an earlier step', async () => {
  const reading = { load: { rate: 20, duration: '500ms', keys: 1, read_share: 1, read_from: 'all' }, during: [{ at: '2s', heal: 'all' }] };
  const steps = [{ partition: 'n2' }, { put: { key: 'key0', value: 1 } }, reading];
  const { rows } = await runSteps({ followers: 1, quorum: 0, delay: '0' }, steps);
  expect(rows[0]?.reads_by_node).toMatchObject([
    { node: 'n1', requests: 5, stale: 0 },
    { node: 'n2', requests: 5, stale: 5 },
  ]);
});
