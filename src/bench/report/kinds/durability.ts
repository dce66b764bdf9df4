/** The report of `bench --durability`. A terminal begins with its headline, which introduces the table. */
import { describeStore } from '../../../store/api/store.ts';
import { networkConditions } from '../../analysis/rows/row-conditions.ts';
import type { DurabilityResult, RunResult } from '../../analysis/schemas/result-schema.ts';
import { titleWithCluster } from '../captions.ts';
import { durabilityChart } from '../charts/durability-chart.ts';
import { chartBlocks, tableBlock, textBlocks } from '../document.ts';
import { durabilitySentence, durabilityTable } from '../durability.ts';
import { DURABILITY_TERMS, TIME_TERMS } from '../method.ts';
import { verdictLine } from '../verdict.ts';
import { clusterCircumstances, type ReportBody, type ReportKind } from './kind.ts';

export function durabilityReport(result: RunResult, durability: DurabilityResult): ReportKind {
  return { headline: { text: durabilitySentence(durability), reason: '' }, body: () => durabilityBody(result, durability) };
}

function durabilityBody(result: RunResult, durability: DurabilityResult): ReportBody {
  const chart = chartBlocks(durabilityChart(durability));
  const table = tableBlock(durabilityTable(durability), 'One row per write quorum');
  const storage = durability.cluster.fsync === false ? [describeStore(durability.cluster)] : [];
  return {
    title: titleWithCluster('Lost writes by quorum', {
      ...networkConditions(durability.cluster),
      store: describeStore(durability.cluster),
    }),
    headlineAt: 'top',
    summary: durability.results.length === 0 ? textBlocks('No trial was made.') : [...chart, table],
    verdict: verdictLine(result),
    // The circumstances are the small print of the report. They name the store only if its nodes did not sync their files.
    circumstances: [...storage, ...clusterCircumstances(result)],
    sections: [],
    method: { ...DURABILITY_TERMS, ...TIME_TERMS },
  };
}
