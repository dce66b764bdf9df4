/** Thresholds are judged by the values of `subjects`. `judge` prints the value of the left side, and `zeroes` the values that count as 0. */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { lookupOf } from '../../../src/bench/analysis/metrics/metric.ts';
import { ROW_METRICS } from '../../../src/bench/analysis/metrics/row-metrics.ts';
import { PARITY_METRICS, STALE_METRICS, WAIT_METRICS } from '../../../src/bench/analysis/metrics/step-metrics.ts';
import { isUndecided, judge, type Lookup, parseThreshold, type Vocabulary } from '../../../src/bench/analysis/metrics/threshold.ts';
import type { Row, StalePoint } from '../../../src/bench/analysis/schemas/result-schema.ts';
import type { ParityRow } from '../../../src/cluster/model/parity-schema.ts';
import { command, text } from '../../support/datadriven/command.ts';
import { goldenTests } from '../../support/datadriven/golden-tests.ts';
import { parityRow } from '../../support/parity-row.ts';
import { makeBench } from '../report/bench-fixture.ts';

const [ROW] = makeBench({ quorums: [1], delay: '20', writes: 30, readShare: 0.5, seed: 4 }).result.results as [Row];
const [FAILED] = makeBench({ quorums: [1], delay: '20', writes: 10, failShare: () => 1 }).result.results as [Row];
const POINT: StalePoint = { row: 'r', after_ms: 0, sent_ms: 1, reads: 10, stale: 3, share: 0.3, ci95: [0.1, 0.6], model: 0.5 };
const replicas = (...statuses: ParityRow['status'][]) => statuses.map((status, i) => parityRow({ status, missing: i, stale: 2 * i }));
const EVIDENCE = {
  row: ROW,
  latencies: [50, 10, 20, 40, 30],
  failures: [250, 90],
  atLastAck: replicas('lag', 'match'),
  settled: replicas('match'),
};
const rowOf = (row: Row): Lookup => lookupOf(ROW_METRICS, { row, latencies: [], atLastAck: [], settled: [] });
const LEADER = { lag_records: 3, lag_ms: 4.5, up: 2, streaming: 1, waiting_writes: 0, leader: 'open' };
const SILENT = { lag_records: null, lag_ms: null, up: null, streaming: null, waiting_writes: null, leader: 'none' };

const NONE = { lost: 0, is_exact: true };
const LOST = { lost: 2, lost_writes: { own: { lost: 2, is_exact: true }, later: NONE, of_earlier_rows: NONE } };

/** A test calls this itself, or `npm run test:mutants` would not count what it runs. */
const subjects = (): Readonly<Record<string, readonly [Vocabulary, Lookup]>> => ({
  row: [ROW_METRICS, lookupOf(ROW_METRICS, { ...EVIDENCE, row: { ...ROW, ...LOST, gap: { ms: 400, at_ms: 5, is_over: true } } })],
  'row-down': [ROW_METRICS, lookupOf(ROW_METRICS, { ...EVIDENCE, row: { ...ROW, gap: { ms: 1483.7, at_ms: 500, is_over: false } } })],
  'row-without-success': [ROW_METRICS, rowOf(FAILED)],
  'row-without-requests': [
    ROW_METRICS,
    rowOf({ ...FAILED, requests: 0, fails: 0, gap: null, replication_samples: 0, replication_unacked: 0 }),
  ],
  stale: [STALE_METRICS, lookupOf(STALE_METRICS, { ...POINT, reads_failed: 3, writes: 50, failed: 5 })],
  'stale-without-reads': [STALE_METRICS, lookupOf(STALE_METRICS, { ...POINT, reads: 0, stale: 0, share: null, ci95: null, model: null })],
  replicas: [PARITY_METRICS, lookupOf(PARITY_METRICS, replicas('match', 'lag', 'lag', 'unreachable', 'unknown'))],
  'replicas-wrong': [PARITY_METRICS, lookupOf(PARITY_METRICS, replicas('match', 'unreachable', 'mismatch'))],
  'replicas-late': [PARITY_METRICS, lookupOf(PARITY_METRICS, replicas('match', 'lag'))],
  'replicas-away': [PARITY_METRICS, lookupOf(PARITY_METRICS, replicas('unreachable', 'unknown'))],
  'replicas-none': [PARITY_METRICS, lookupOf(PARITY_METRICS, [])],
  leader: [WAIT_METRICS, lookupOf(WAIT_METRICS, LEADER)],
  'leader-silent': [WAIT_METRICS, lookupOf(WAIT_METRICS, SILENT)],
});

function textOf(value: unknown): unknown {
  if (typeof value === 'object' && value !== null && 'atLeast' in value) return `at least ${textOf(value.atLeast)}`;
  return typeof value === 'number' ? `${Number(value.toPrecision(6))}` : (value ?? 'nothing');
}

/** Returns the figures of which a threshold is met that would be met by 0. */
function zeroes(vocabulary: Vocabulary, find: Lookup): string[] {
  const isZero = (text: string) => {
    const parsed = parseThreshold(text, vocabulary);
    return parsed.ok && judge(parsed.value, find).isMet;
  };
  return namesOf(vocabulary).filter((name) => [`${name}==0`, `${name}<=0`, `${name}<1e-9`, `abs(${name})<1e-9`].some(isZero));
}

const namesOf = (vocabulary: Vocabulary): string[] => vocabulary.flatMap(({ names, hasArgument }) => (hasArgument ? [] : names));

goldenTests(import.meta, () => {
  const all = subjects();
  const subject = z.enum(Object.keys(all)).transform((name) => all[name] as [Vocabulary, Lookup]);
  const values = command({
    args: { subject },
    run: ({ subject: [vocabulary, find] }) =>
      namesOf(vocabulary)
        .map((name) => `${name}: ${textOf(wordOf(find(name, null)))}`)
        .join('\n'),
  });
  const judgeCommand = command({
    args: { subject, threshold: text },
    run: ({ subject: [vocabulary, find], threshold }) => {
      const parsed = parseThreshold(threshold, vocabulary);
      if (!parsed.ok) return parsed.message;
      const { got, isMet } = judge(parsed.value, find);
      if (got === null) expect(isMet, 'what was not measured meets no threshold').toBe(false);
      return `${isMet ? 'met' : 'not met'}: ${textOf(got)}`;
    },
  });
  const zeroesCommand = command({ args: { subject }, run: (input) => zeroes(...input.subject).join(', ') || 'none' });
  return { commands: { values, judge: judgeCommand, zeroes: zeroesCommand } };
});

test.each([
  ['gap<3000', true],
  ['gap>3000', true],
  ['gap==2000', true],
  ['gap!=2000', true],
  ['2*gap<=3000', true],
  ['gap<1000', false],
  ['gap==0', false],
  ['gap>1000', false],
  ['mean<1', false],
  ['lost==0', false],
  ['parity==match', false],
])('with an outage of at least 1483 ms, %s is undecided: %s', (text, expected) => {
  const [vocabulary, find] = subjects()['row-down'] as [Vocabulary, Lookup];
  const parsed = parseThreshold(text, vocabulary);
  expect(parsed.ok && isUndecided(parsed.value, find)).toBe(expected);
});

test('nothing throws, whatever the text', async () => {
  const pieces = fc.constantFrom(...['mean', 'p', 'abs', 'parity', 'match', ...'()<+-*/. =', '==', '!=', '1', '95', '\u0000', 'é']);
  const [vocabulary, find] = subjects()['row'] as [Vocabulary, Lookup];
  await fc.assert(
    fc.property(fc.array(pieces, { maxLength: 12 }), (words) => {
      const parsed = parseThreshold(words.join(''), vocabulary);
      if (parsed.ok) expect(judge(parsed.value, find).isMet).toBeTypeOf('boolean');
      else expect(parsed.message.startsWith('expected ')).toBe(true);
    }),
    { numRuns: 2_000 },
  );
});

function wordOf(value: ReturnType<Lookup>): ReturnType<Lookup> {
  return typeof value === 'object' && value !== null && 'word' in value ? `${value.word}, or ${value.mayHide.join(' or ')}` : value;
}
