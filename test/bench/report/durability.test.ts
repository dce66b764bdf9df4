/** The conclusion, the table and the charts of durability runs. */

import { durabilityChart, durabilitySentence, durabilityTable, durabilityTerminalChart } from '../../../src/bench/report/durability.ts';
import { markdownTable } from '../../../src/bench/report/files.ts';
import { command, flag, number } from '../../support/datadriven/command.ts';
import { goldenTests } from '../../support/datadriven/golden-tests.ts';
import { defined, numbers } from '../../support/datadriven/values.ts';
import { expectSoundText } from '../../support/sound-text.ts';
import { titleText } from './chart-checks.ts';
import { makeDurability } from './durability-fixture.ts';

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
    const labels = JSON.stringify(chart.spec).match(/(?<="text":")k = [^}]*/g) ?? [];
    return [
      durabilitySentence(result),
      markdownTable(durabilityTable(result), true),
      durabilityTerminalChart(result, 70),
      [`chart: ${titleText(chart)}`, ...labels.map((label) => `label: ${label.replaceAll('"', '').replaceAll(',', ', ')}`)].join('\n'),
    ].join('\n\n');
  },
});

goldenTests(import.meta, () => ({ commands: { durability }, checkOutput: expectSoundText }));
