import { expect, test } from 'vitest';
import { ENGINES } from '../../../../../src/store/api/store.ts';
import { latencyOf, type Sample } from '../../../../../src/store/client/sample.ts';
import { atNode, expectKnownResults, expectLag, onlyReads, READING, runSteps, wasOnSchedule } from '../../../../e2e/follower-reads.ts';
import { IS_TIMED } from '../../../../e2e/scenario-result.ts';
import { requireEngine } from '../../../../support/require.ts';

test.for(ENGINES)('on %s, a replica that is cut off returns stale reads, and its lag grows', async (store, context) => {
  requireEngine(context, store);
  const during = [
    { at: '0ms', partition: 'n3' },
    { at: '2500ms', kill: 'n1' },
  ];
  const load = { ...READING, duration: '3s' };
  const run = await runSteps({ store, followers: 2, quorum: 1, delay: '5' }, [{ load, during }], { expect: { all: ['failed>0'] } });
  const { rows, result } = run;
  const partitionedMs = result.timelines?.[0]?.phases[1]?.done_ms ?? 0;
  const { requests = 0, stale = 0 } = atNode(rows[0], 'n3');
  // Only a slow read may fail, because a new connection has a timeout.
  const quickFailures = run
    .linesOf<Sample>('samples.ndjson')
    .filter((sample) => sample.op === 'get' && !sample.ok && latencyOf(sample) < 1_000);
  expect(quickFailures).toEqual([]);
  if (wasOnSchedule(run, rows[0])) {
    expect(rows[0]?.reads?.fails).toBe(0);
    expect(stale).toBeGreaterThan((requests * (2_500 - partitionedMs)) / 2_500 / 2);
    expect(atNode(rows[0], 'n2').stale).toBeLessThan(stale);
  }
  // The polls observe the lag until the leader is killed. Stale reads prove that it grows for the remaining 500 ms.
  const isUnobserved = !wasOnSchedule(run, rows[0]) && stale === 0 && atNode(rows[0], 'n3').max_ms === null;
  if (!isUnobserved) expectLag(rows[0], 'n3', 2_500 - partitionedMs, { moreMs: 500 });
});

test('on Redis, stale reads and lag follow from the set-up', async (context) => {
  requireEngine(context, 'redis');
  // On a busy machine, a request can take longer than a delay below the interval of the polls.
  const delay = IS_TIMED ? 60 : 800;
  await expectKnownResults({ store: 'redis', followers: 3, quorum: 0, delay }, [
    {
      derivation: `a write takes ${delay} ms to a replica, and a read comes every 10 ms`,
      steps: [{ load: { rate: 100, duration: '1500ms', keys: 1, read_share: 0.9, read_from: 'n2' } }],
      lagMs: [IS_TIMED ? 45 : delay / 2, 300],
    },
    {
      derivation: 'a safe promotion keeps the delete that n4 lacks',
      steps: [
        { network: { delay: 60 } },
        { quorum: 2, load: { writes: 1, keys: 1 } },
        { partition: 'n4' },
        { del: { key: 'key0' } },
        { promote: 'n2' },
        onlyReads('n4', 1),
      ],
      stale: [100, 100],
    },
  ]);
});
