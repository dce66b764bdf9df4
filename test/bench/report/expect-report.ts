import { expect } from 'vitest';
import { runRows } from '../../../src/bench/report/exports/csv.ts';
import { reportMarkdown } from '../../../src/bench/report/formats/markdown.ts';
import type { ReportInput } from '../../../src/bench/report/input.ts';
import type { RunKind } from '../../../src/bench/report/kinds/run-kind.ts';
import { documentOf } from '../../../src/bench/report/report.ts';
import { toCsv } from '../../../src/lib/csv.ts';
import { expectSoundText } from '../../support/sound-text.ts';

export const goldenOf = (name: string): string => `golden/reports/${name.toLowerCase().replaceAll(',', '').replaceAll(' ', '-')}`;

/** Compares summary.md and summary.csv. */
export async function expectReport(name: string, input: ReportInput, kind?: RunKind): Promise<void> {
  const markdown = reportMarkdown(documentOf(input, kind), true);
  expectSoundText({ text: markdown });
  await expect(markdown).toMatchFileSnapshot(goldenOf(`${name}.md`));
  await expect(toCsv(runRows(input.result)).replace(/(\.\d{3})\d+/g, '$1')).toMatchFileSnapshot(goldenOf(`${name}.csv`));
}
