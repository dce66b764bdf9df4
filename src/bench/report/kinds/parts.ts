/** The two parts of the report of one sweep: why the latency is as it is, and whether the replicas match. */

import type { Run } from '../../analysis/loads.ts';
import { hasOnlyReads } from '../../analysis/rows/row-values.ts';
import type { BenchResult } from '../../analysis/schemas/result-schema.ts';
import { type Block, type ReportPart, titledBlocks } from '../document.ts';
import { explainRise } from '../explain/latency.ts';
import { explainLatency } from '../explain/run.ts';
import { explainReordering, totalReordering } from '../race.ts';
import { analyseSweep } from '../sweep-analysis.ts';
import { explainLag, mismatchTable } from '../tables/parity-table.ts';
import { parityBlocks } from './loads.ts';

/** `latency` has the plot and the tables of the first part. A run without followers has no second part. */
export function sweepParts(result: Run, sweep: BenchResult, latency: readonly Block[]): ReportPart[] {
  const isRiseExplained = explainRise(analyseSweep(sweep)) !== null;
  // The counts of replication messages that arrived out of order, which `explainReordering` words; null if none did.
  const reordering = totalReordering(sweep.results);
  const request = sweep.results.every(hasOnlyReads) ? 'read' : 'write';
  const parts: ReportPart[] = [
    {
      title: isRiseExplained ? 'Why does the latency rise with the quorum?' : `How long does a ${request} take?`,
      explanation: explainLatency(sweep),
      blocks: latency,
    },
    {
      title: 'Do the replicas match the leader?',
      explanation: [explainLag(result), reordering && explainReordering(reordering)].filter((text) => text !== null),
      blocks: [...parityBlocks(result), ...titledBlocks(mismatchTable(result))],
    },
  ];
  return parts.filter(({ blocks }) => blocks.length > 0);
}
