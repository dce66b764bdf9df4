import { expect } from 'vitest';
import { runRows } from '../../../src/bench/report/exports/csv.ts';
import { reportMarkdown } from '../../../src/bench/report/formats/markdown.ts';
import type { ReportInput } from '../../../src/bench/report/input.ts';
import type { RunKind } from '../../../src/bench/report/kinds/run-kind.ts';
import { documentOf } from '../../../src/bench/report/report.ts';
import { expectSoundText } from '../../support/sound-text.ts';
import { fewColumns } from './few-columns.ts';

export const goldenOf = (name: string): string => `golden/reports/${name.toLowerCase().replaceAll(',', '').replaceAll(' ', '-')}`;

/** The columns of summary.csv that a case is about, besides the main ones. */
const COLUMNS: Readonly<Record<string, readonly string[]>> = {
  bench: ['model_ms', 'replicas_match_at_last_ack', 'more_ms'],
  chaos: ['text', 'nodes', 'of_leader', 'took_effect'],
  durability: ['alone_lost', 'alone_trials', 'safe_lost', 'safe_refused'],
  scenario: ['after_ms', 'reads', 'lost_total', 'lost_total_is_exact'],
  'every write failed': ['successes', 'fails', 'median_latency_ms', 'writes_per_s', 'gap_ms', 'gap_is_over', 'lower_bounds'],
  'faults, reads and a sweep of delays': ['fails', 'reasons', 'reads_requests', 'reads_avg_latency_ms', 'delay'],
  'one write': ['ci95_low_ms', 'ci95_high_ms', 'thin'],
  'only reads': ['writes_per_s', 'reads_requests', 'reads_successes', 'reads_avg_latency_ms'],
  'stale reads only': ['after_ms', 'reads', 'share', 'model_share'],
  'nothing but steps': ['detail'],
};

/** Compares summary.md and some columns of summary.csv. */
export async function expectReport(name: string, input: ReportInput, kind?: RunKind): Promise<void> {
  const markdown = reportMarkdown(documentOf(input, kind), true);
  expectSoundText({ text: markdown });
  await expect(markdown).toMatchFileSnapshot(goldenOf(`${name}.md`));
  await expect(fewColumns(runRows(input.result), COLUMNS[name])).toMatchFileSnapshot(goldenOf(`${name}.csv`));
}
