/**
 * The report of `bench` on a user's own program.
 *
 * `lab` is the stored name for the data about that program. The run has one sweep, with a row for each quorum. A *difference* is a key
 * whose value on a follower stayed different from the leader's.
 */

import type { Run } from '../../../bench/analysis/loads.ts';
import { hasOnlyReads } from '../../../bench/analysis/rows/row-values.ts';
import { captionParts } from '../../../bench/report/captions.ts';
import { type Block, chartBlocks, headlineFrom, listBlocks, tableBlock, textBlocks, titledBlocks } from '../../../bench/report/document.ts';
import { expectationBlocks } from '../../../bench/report/expectations.ts';
import { explainOnlyReads } from '../../../bench/report/headline/requests.ts';
import type { RunInput } from '../../../bench/report/input.ts';
import { expectationSection, type ReportBody, type ReportKind } from '../../../bench/report/kinds/kind.ts';
import { mainChart, measuredSweeps, parityBlocks, readsBlocks, sweepSection } from '../../../bench/report/kinds/loads.ts';
import { loadTable } from '../../../bench/report/loads/load-table.ts';
import { loadVerdict } from '../../../bench/report/verdict.ts';
import type { LabResult } from '../../../extensions/programs/schema.ts';
import { checkCommand, explainLab, failedWriteLines, labHeadline, labMethod, labTitle } from './program.ts';
import { exampleOfDifference } from './program-differences.ts';

export function programReport(result: Run, lab: LabResult): ReportKind {
  const [sweep] = measuredSweeps(result);
  // Null unless the run made only reads.
  const readSentences = explainOnlyReads(result);
  const headline = sweep !== undefined && readSentences === null ? labHeadline(lab, sweep) : headlineFrom(readSentences ?? []);
  return { headline, body: (input) => programBody(input, lab) };
}

function programBody(input: RunInput, lab: LabResult): ReportBody {
  const { result } = input;
  // These two are the same sweep, except if it has no rows. `sweep` is then undefined, and `planned` still describes the setup.
  const [planned] = result.sweeps;
  const [sweep] = measuredSweeps(result);
  const shown = sweep === undefined ? null : mainChart(input, sweep);
  const example = exampleOfDifference(lab);
  const command = checkCommand(lab);
  const check: Block[] = command === null ? [] : [{ kind: 'command', label: 'To test whether the program is correct', command }];
  return {
    title: planned === undefined ? 'Write quorum and latency' : labTitle(lab, planned),
    summary: [
      ...chartBlocks(shown),
      ...(sweep === undefined || sweep.results.every(hasOnlyReads) ? [] : titledBlocks(loadTable(result, ['model']))),
      ...listBlocks(failedWriteLines(lab.failed_write)),
      ...readsBlocks(result),
      ...parityBlocks(result),
      ...expectationBlocks(result),
      ...(example === null ? [] : [...textBlocks(example.sentence), tableBlock(example.table, 'The last writes of this key')]),
      ...textBlocks(...explainLab(lab, planned)),
      ...check,
    ],
    verdict: loadVerdict(result),
    circumstances: [...result.sweeps.flatMap(captionParts), `seed ${result.seed}`],
    sections: [
      ...(sweep === undefined ? [] : [sweepSection(input, sweep, { title: 'Distribution and throughput', sentences: [], shown })]),
      expectationSection(result),
    ],
    method: labMethod(lab),
  };
}
