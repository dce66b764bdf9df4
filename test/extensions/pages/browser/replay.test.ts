/** "Same failures, but wait for 2": a run that loses acknowledged writes, once more with another quorum. */
import { expect, test } from 'vitest';
import { compare } from '../../../../src/extensions/pages/browser/compared.ts';
import { costsOf } from '../../../../src/extensions/pages/browser/costs.ts';
import { countAgain, type Replaying, simulateAgain, withQuorum } from '../../../../src/extensions/pages/browser/replay.ts';
import { type Feed, feedAt } from '../../../../src/extensions/pages/browser/state.ts';
import type { ShownCluster } from '../../../../src/extensions/pages/model/dashboard-protocol.ts';
import { readRun } from '../simulation/random-run.ts';

const UNTIL_MS = 9_200;
const runOf = (seed: number) =>
  readRun(
    `followers=5 quorum=3 delay=800-1600,n2=20 rate=5 seed=${seed}\n3500 quorum 1\n7000 kill n1\n7500 kill n2\n9000 promote n3 --force`,
  );

function ended(replaying: Replaying): Feed {
  for (;;) {
    const next = replaying.next();
    if (next.done) return next.value;
  }
}

test.for([1, 2, 3])('the same failures lose nothing with one copy more, and the acks alone say the same (seed %i)', (seed) => {
  const first = ended(simulateAgain(runOf(seed), 'first', UNTIL_MS));
  const marksOf = (other: Feed, quorum: number) => {
    const compared = compare(first, other, quorum);
    return compared?.runs.map(({ columns, lost }) => [lost, columns.map((column) => column?.fate).join(' ')]);
  };
  for (const quorum of [2, 3]) {
    const again = ended(simulateAgain(withQuorum(runOf(seed), quorum), 'again', UNTIL_MS));
    const [seen, simulated] = marksOf(again, quorum) ?? [];
    expect(seen).toEqual([expect.any(Number), expect.stringMatching(/^(acknowledged ){5}lost( lost)+$/)]);
    expect(simulated).toEqual([0, expect.stringMatching(/^acknowledged( acknowledged| failed)+ failed$/)]);
    // The acks do not show how a write ended that has survived with too few of them.
    const counted = JSON.stringify(marksOf(ended(countAgain(first, quorum)), quorum)).replaceAll('unobserved', 'failed');
    expect(JSON.parse(counted)).toEqual([seen, simulated]);
  }
});

test('both runs have the same writes and delays, so only the quorum explains the difference', () => {
  const first = ended(simulateAgain(runOf(1), 'first', UNTIL_MS));
  const again = ended(simulateAgain(withQuorum(runOf(1), 2), 'again', UNTIL_MS));
  const sentIn = ({ writes }: Feed) =>
    writes.flatMap(({ atMs, followers }) => (atMs < 7_000 ? [[atMs, ...Object.values(followers).map(({ delayMs }) => delayMs)]] : []));
  expect(sentIn(first).length).toBeGreaterThan(30);
  expect(sentIn(again)).toEqual(sentIn(first));
  const compared = compare(first, again, 2);
  expect(compared).toMatchObject({ failures: 2, events: ['n1 stopped', 'n2 stopped', 'n3 leads'] });
  const [one, two] = compared?.runs.map(({ latencyMs }) => latencyMs ?? 0) ?? [];
  expect(one).toBeLessThan(25);
  expect(two).toBeGreaterThan(900);
});

test('the price is that of the list of quorums, also if the quorum was lowered just before the failure', () => {
  const run = readRun('followers=5 quorum=2 delay=0-200 rate=5\n20000 quorum 0\n20250 partition n1\n23000 promote n2 --force');
  const first = ended(simulateAgain(run, 'first', 24_000));
  const [none, one] = compare(first, ended(countAgain(first, 1)), 1)?.runs.map(({ latencyMs }) => latencyMs) ?? [];
  const before = feedAt(first, 20_200);
  const listed = costsOf(before, before.clusters.at(-1)?.cluster as ShownCluster).map(({ measuredMs }) => measuredMs ?? 0);
  expect([none, one]).toEqual([listed[0], expect.closeTo(listed[1] ?? 0, -1)]);
});

test('only the last loss is compared', () => {
  const again = '12000 restart n1\n12000 restart n2\n20000 kill n3\n20000 kill n2\n22000 promote n4 --force';
  const run = readRun(`followers=5 quorum=1 delay=1000,n2=20 rate=5\n7000 kill n1\n7000 kill n2\n9000 promote n3 --force\n${again}`);
  const first = ended(simulateAgain(run, 'first', 23_000));
  const compared = compare(first, ended(countAgain(first, 2)), 2);
  const lost = compared?.runs[0].columns.filter((column) => column?.fate === 'lost');
  expect(new Set(lost?.map((column) => column?.write.version[0]))).toEqual(new Set(['2']));
  expect(compared?.runs.map((each) => each.lost)).toEqual([lost?.length, 0]);
});

test('every lower quorum of the run is raised, the first one too, and no higher one changes', () => {
  const run = readRun('followers=5 quorum=1 delay=10 rate=5 seed=1\n100 quorum 4\n200 quorum 1');
  const { settings, actions } = withQuorum(run, 2);
  expect([settings.quorum, ...actions.map(({ action }) => (action.kind === 'quorum' ? action.quorum : null))]).toEqual([2, 4, 2]);
});

test('the runs are also compared at a moment before the dashboard has marked the lost writes', () => {
  const seen = ended(simulateAgain(runOf(1), 'first', UNTIL_MS));
  const writes = seen.writes.map((write) => (write.lostMs === undefined ? write : { ...write, lostMs: write.lostMs + 1_000 }));
  const first = { ...seen, writes };
  expect(compare(first, ended(countAgain(first, 2)), 2)?.runs.map(({ lost }) => lost > 0)).toEqual([true, false]);
});
