/**
 * The report of `bench` with several engines, such as PostgreSQL and Redis. Each engine has one sweep, with a measured row for each quorum.
 * The *compared* sweeps are those in which a write succeeded; there are none unless at least two engines have one.
 */

import { list } from '../../../lib/text.ts';
import type { Run } from '../../analysis/loads.ts';
import { hasOnlyReads } from '../../analysis/rows/row-values.ts';
import { enginesChart } from '../charts/engines.ts';
import { chartBlocks, headlineFrom, titledBlocks } from '../document.ts';
import { comparedEngines, describeEngineLatencies } from '../explain/engine.ts';
import { explainDetails, explainSteps } from '../explain/run.ts';
import { explainOnlyReads, explainStaleReads } from '../headline/headline.ts';
import type { RunInput } from '../input.ts';
import { labelledLoads } from '../loads/labels.ts';
import { clusterMethod } from '../method.ts';
import { enginesTable } from '../tables/engines-table.ts';
import { latencyTable, loadsTable } from '../tables/latency-tables.ts';
import { mismatchTable } from '../tables/parity-table.ts';
import { loadVerdict } from '../verdict.ts';
import { clusterCircumstances, expectationBlocks, expectationSection, type ReportBody, type ReportKind } from './kind.ts';
import { measuredSweeps, outOfOrderSection, parityBlocks, readsBlocks, readsTradeoffChart, sweepSection } from './loads.ts';

export function enginesReport(result: Run, names: readonly string[]): ReportKind {
  const loads = labelledLoads(result);
  const sentences = explainOnlyReads(loads) ?? [`${describeEngineLatencies(comparedEngines(result))}.`, ...explainStaleReads(loads)];
  const headline = headlineFrom([...sentences, ...explainSteps(result)]);
  return { headline, body: (input) => enginesBody(input, names) };
}

function enginesBody(input: RunInput, names: readonly string[]): ReportBody {
  const { result } = input;
  const [measured, compared] = [measuredSweeps(result), comparedEngines(result)];
  const latencies =
    compared.length > 0
      ? [enginesTable(compared, input.environment['system'])]
      : measured.map((sweep) => latencyTable(sweep, { isNamed: true }));
  const isOnlyReads = measured.every(({ results }) => results.every(hasOnlyReads));
  return {
    title: `What a write quorum costs on ${list(names)}`,
    summary: [
      // `readsTradeoffChart` is the chart of latency and stale reads. It is null unless the loads read at followers.
      ...chartBlocks([readsTradeoffChart(result, compared), enginesChart(compared)]),
      ...(isOnlyReads ? [] : titledBlocks(...latencies)),
      ...readsBlocks(result),
      // Whether the followers were in sync, and then any keys that were wrong and not only behind.
      ...parityBlocks(result),
      ...titledBlocks(mismatchTable(result)),
      ...expectationBlocks(result),
    ],
    verdict: loadVerdict(result),
    circumstances: clusterCircumstances(result),
    sections: [
      { title: 'Percentiles and throughput', level: 'detail', blocks: compared.length > 0 ? titledBlocks(loadsTable(measured)) : [] },
      // `shown` lists charts to leave out because the summary has them. This summary has no chart of a single sweep.
      ...measured.map((sweep) => sweepSection(input, sweep, { title: sweep.name, sentences: explainDetails(sweep), shown: [] })),
      // The section about replication messages that arrived out of order.
      outOfOrderSection(result),
      expectationSection(result),
    ],
    method: clusterMethod(result),
  };
}
