/** The report of `bench --database`. A terminal begins with its headline, because an outage of the database matters more than any table. */
import type { BenchResult, DatabaseResult, RunResult } from '../../measure/result-schema.ts';
import { chartBlocks, type Headline, headlineFrom, listBlocks, tableBlock, titledBlocks } from '../document.ts';
import { databaseHeadline, databaseMethod, databaseTables, databaseTitle, explainDatabase } from '../existing-database.ts';
import { explainRecommendation } from '../explain/recommendation.ts';
import { concludeSweep, explainDetails } from '../explain/run.ts';
import type { ReportInput } from '../input.ts';
import { latencyTable } from '../load-tables.ts';
import { warmUpTerms } from '../method.ts';
import { workloadParts } from '../sweep.ts';
import { expectationBlocks, expectationSection, type ReportBody, type ReportKind } from './kind.ts';
import { loadVerdict, mainChart, measuredSweeps, parityBlocks, readsBlocks, sweepSection } from './loads.ts';
import { settingBlocks } from './settings.ts';

const LEGEND = 'Here quorum k waits for the k fastest of all connected replicas, not counting the primary.';

export function databaseReport(result: RunResult, database: DatabaseResult): ReportKind {
  const [sweep] = measuredSweeps(result);
  return { headline: headlineOf(result, database, sweep), body: (input) => bodyOf(input, database, sweep) };
}

function headlineOf(result: RunResult, database: DatabaseResult, sweep: BenchResult | undefined): Headline {
  if (sweep === undefined) return headlineFrom(database.outage === undefined ? [] : [database.outage]);
  const found =
    sweep.answer === undefined ? headlineFrom(concludeSweep(result, sweep)) : explainRecommendation(sweep.answer, sweep.results);
  return databaseHeadline(database, sweep, found);
}

function bodyOf(input: ReportInput, database: DatabaseResult, sweep: BenchResult | undefined): ReportBody {
  const { result } = input;
  const shown = sweep === undefined ? null : mainChart(input, sweep);
  const legend = sweep?.answer === undefined ? null : LEGEND;
  return {
    title: databaseTitle(database),
    headlineAt: 'top',
    summary: [
      ...settingBlocks(sweep?.answer),
      ...chartBlocks([shown]),
      ...(sweep === undefined ? [] : titledBlocks(latencyTable(sweep, { showsProtection: false, legend }))),
      ...readsBlocks(result),
      ...parityBlocks(result),
      ...expectationBlocks(result),
      ...databaseTables(result).map(([title, table]) => tableBlock(table, title)),
      ...listBlocks(explainDatabase(result)),
    ],
    verdict: loadVerdict(result),
    circumstances: [...result.sweeps.flatMap(workloadParts), `seed ${result.seed}`],
    sections: [
      ...(sweep === undefined
        ? []
        : [sweepSection(input, sweep, { title: 'Distribution and throughput', sentences: explainDetails(sweep), shown })]),
      expectationSection(result),
    ],
    method: { ...databaseMethod(database, result.sweeps[0]?.cluster), ...warmUpTerms(result) },
  };
}
