/** The result of a benchmark, a scenario or a chaos run in each format of the command line. */

import { join } from 'node:path';
import type { RunResult } from '../../bench/analysis/schemas/result-schema.ts';
import { describeFinding } from '../../bench/analysis/verdict/finding.ts';
import { hasMeasurements } from '../../bench/analysis/verdict/run-verdict.ts';
import type { ReportDocument } from '../../bench/report/document.ts';
import { runRecords, runRows } from '../../bench/report/exports/csv.ts';
import { screenMarkdown } from '../../bench/report/formats/markdown.ts';
import { withShownValue } from '../../bench/report/got.ts';
import type { RunKind } from '../../bench/report/kinds/run-kind.ts';
import { describeLosses } from '../../bench/report/loads/losses.ts';
import { documentOf, prepareRun } from '../../bench/report/report.ts';
import { uncheckedLines } from '../../bench/report/verdict.ts';
import { RUN_FILES } from '../../bench/run-folder/layout.ts';
import { reportPath } from '../../bench/run-folder/write-report.ts';
import { suggest } from '../../lib/suggested-command.ts';
import type { CommandResult, Output } from '../output/output.ts';
import { documentText } from './document.ts';
import { folderWord, shortPath } from './paths.ts';

export interface RunView {
  readonly result: RunResult;
  readonly runKind?: RunKind | undefined;
  /** Absolute path of the run folder. */
  readonly folder: string;
  /** False if there was nothing to draw, or if --no-report was given. */
  readonly hasReport: boolean;
  /** Absolute path of the picture of the main chart. */
  readonly plot: string | null;
}

export function showRun(out: Output, view: RunView): CommandResult {
  const { result } = view;
  // Only charts and the last sections of a page need more than the result.
  const document = (): ReportDocument =>
    documentOf({ result, requests: [], distributions: new Map(), environment: {}, startedAt: '', command: '' }, view.runKind);
  return {
    table: () => documentText(out, document(), fileLines(view)),
    json: jsonDocument(result),
    rows: result.kind === 'run' && out.format === 'ndjson' ? runRecords(result) : runRows(result),
    md: () => screenMarkdown(document(), out.isWide),
  };
}

/**
 * Returns the lost writes, the missed thresholds and what was not checked, for a reader who does not see the report.
 * @param hasHeadline true if the output has the headline, which names the lost writes
 */
export function runWarnings(result: RunResult, hasHeadline = false): string[] {
  const { findings = [] } = result;
  if (findings.some(({ kind }) => kind === 'interrupted')) return [];
  const run = prepareRun(result);
  const missed = findings.filter(({ kind }) => kind === 'missed_threshold').map((finding) => withShownValue(finding, run));
  const losses = hasHeadline ? null : describeLosses(result);
  return [
    ...(losses === null ? [] : [losses]),
    ...missed.map((each) => `threshold failed: ${describeFinding(each)}`),
    ...uncheckedLines(result).map((line) => `not checked: ${line}`),
  ];
}

/** Returns the part of the result that belongs to the command. `summary.json` in the run folder has everything. */
function jsonDocument(result: RunResult): object {
  // The reason of the verdict is called `why` in the output of commands.
  const { kind, verdict, reason: why, seed, target, sweeps, durability, chaos, parity, database, lab } = result;
  switch (kind) {
    case 'run':
      return result;
    case 'bench':
      return {
        ...sweeps[0],
        // The run contributes the headline (`sentence`, `reason`), and the sweep the table of quorums with the recommendation.
        answer: { ...result.answer, ...sweeps[0]?.answer },
        verdict,
        why,
        comparisons: parity,
        ...(result.initial_warmup_writes !== undefined && { initial_warmup_writes: result.initial_warmup_writes }),
        ...(database !== undefined && { database }),
        ...(lab !== undefined && { lab }),
      };
    case 'durability':
      return { verdict, why, seed, ...durability };
    case 'chaos':
      return { verdict, why, seed, target, ...chaos, parity: parity.at(-1)?.rows ?? null };
  }
}

function fileLines({ result, folder: absolute, hasReport, plot }: RunView): string[] {
  const folder = shortPath(absolute);
  const history = result.chaos === null ? [] : [`history  ${join(folder, RUN_FILES.history)}`];
  if (hasReport) return [...history, ...reportLines(absolute, plot)];
  const advice = hasMeasurements(result) ? `: ${suggest(`report ${folderWord(absolute)}`)} draws its report` : '';
  return [...history, `run      ${folder}${advice}`];
}

export function reportLines(folder: string, plot: string | null): string[] {
  const report = `report   ${reportPath(shortPath(folder))}`;
  return plot === null ? [report] : [`plot     ${shortPath(plot)}`, report];
}
