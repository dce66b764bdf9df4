/** The conclusion, the table and the charts of durability runs. */

import { expect, test } from 'vitest';
import { type DurabilityTrial, durabilityOf } from '../../../src/bench/analysis/durability.ts';
import { durabilityChart } from '../../../src/bench/report/charts/durability-chart.ts';
import { durabilityChartTitle, durabilitySentence, durabilityTable } from '../../../src/bench/report/durability.ts';
import { markdownTable } from '../../../src/bench/report/formats/markdown.ts';
import { command, flag, number } from '../../support/datadriven/command.ts';
import { goldenTests } from '../../support/datadriven/golden-tests.ts';
import { defined, numbers } from '../../support/datadriven/values.ts';
import { expectSoundText } from '../../support/sound-text.ts';
import { titleText } from './chart-checks.ts';
import { makeDurability, makeTrials } from './durability-fixture.ts';

const durability = command({
  options: {
    quorums: numbers,
    /** Of 20 trials per quorum. */
    lostAlone: number.optional(),
    lostSafely: number.optional(),
    /** Replaces the measured latencies. */
    means: numbers.optional(),
    unacknowledged: flag,
  },
  run: ({ means, unacknowledged, quorums, lostAlone, lostSafely }) => {
    const made = makeDurability(defined({ quorums, lostAlone, lostSafely }));
    const results = made.results.map((row, i) => ({ ...row, avg_latency_ms: unacknowledged ? null : (means?.[i] ?? row.avg_latency_ms) }));
    const result = { ...made, results };
    const chart = durabilityChart(result);
    if (chart === null) return durabilitySentence(result);
    return [durabilitySentence(result), markdownTable(durabilityTable(result), true), `chart: ${titleText(chart)}`].join('\n\n');
  },
});

goldenTests(import.meta, () => ({ commands: { durability }, checkOutput: expectSoundText }));

const resultOf = (trials: readonly DurabilityTrial[]) => durabilityOf(trials, 20, { followers: 5, store: 'sqlite', delay: '0-500' });
const trialsOf = (quorum: number, way: DurabilityTrial['way']) => makeTrials(quorum).filter((trial) => trial.way === way);

test('a quorum without unsafe promotions is not said to have lost 0 %', () => {
  const interrupted = resultOf([...makeTrials(1), ...trialsOf(2, 'safe')]);
  expect(durabilityChartTitle(interrupted)).toBe('An unsafe promotion lost 80 % of the writes at quorum 1');
  expect(durabilitySentence(interrupted)).toContain('lost 80 % of the acknowledged writes at quorum 1 (expected 80 %). A write took');
  const onlySafe = resultOf(trialsOf(1, 'safe'));
  expect(durabilityChartTitle(onlySafe)).toBe('No unsafe promotion was made');
  expect(durabilitySentence(onlySafe)).toBe('No unsafe promotion was made. Safe promotions lost none of 20.');
});

test('a safe promotion that was not tried is not called refused', () => {
  expect(durabilityChart(resultOf(trialsOf(1, 'alone')))?.alt).toMatch(/, no safe promotion was tried\.$/);
  expect(durabilityChart(resultOf(makeTrials(0)))?.alt).toMatch(/, the safe promotion was refused\.$/);
});

test('a leader that lost its write by the restart is not said to have had it', () => {
  const result = resultOf(makeTrials(0).map((trial) => (trial.fate === 'refused' ? { ...trial, is_back: false } : trial)));
  expect(durabilitySentence(result)).toMatch(/so the safe promotion was refused\.$/);
  expect(durabilityTable(result).notes.join()).not.toContain('gave it back');
});

test('a refusal at another quorum than 0 is reported with that quorum', () => {
  const refused: DurabilityTrial = { ...trialsOf(2, 'safe')[0]!, fate: 'refused', is_back: true };
  expect(durabilitySentence(resultOf([...makeTrials(2), refused]))).toMatch(
    /\. A safe promotion was refused at quorum 2, and the leader had the write when it was back\.$/,
  );
});

test('the caption of the chart says that the nodes skipped fsync', () => {
  const result = makeDurability({});
  const chart = durabilityChart({ ...result, cluster: { ...result.cluster, fsync: false } });
  expect(JSON.stringify(chart?.spec['title'])).toContain('sqlite without fsync');
});
