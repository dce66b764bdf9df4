/** A play of durability runs. Each input has the options of durability-fixture.ts, and `means` replaces the measured latencies. `isDrawn` adds the chart of the terminal. */
import { test } from 'vitest';
import { durabilityChart, durabilitySentence, durabilityTable, durabilityTerminalChart } from '../../../src/bench/report/durability.ts';
import { expectPlay } from '../../support/play.ts';
import { titleText } from './chart-checks.ts';
import { makeDurability } from './durability-fixture.ts';

test('title, conclusion, table and terminal chart of what was lost', async () => {
  await expectPlay('test/bench/report/testdata/losses.txt', async (input) => {
    const { means, isDrawn, ...lab } = JSON.parse(input);
    const made = makeDurability(lab);
    const result = { ...made, results: made.results.map((row, i) => (means === undefined ? row : { ...row, avg_latency_ms: means[i] })) };
    const chart = durabilityChart(result);
    if (chart === null) return durabilitySentence(result);
    const { rows, notes } = durabilityTable(result);
    const labels = JSON.stringify(chart.spec).match(/"text":"k = [^}]*/g);
    const table = [...rows.map((row) => row.join(' | ')), ...notes];
    const drawn = isDrawn ? [durabilityTerminalChart(result, 70)] : [];
    return [titleText(chart), durabilitySentence(result), ...table, `labels: ${labels}`, ...drawn].join('\n');
  });
});
