/**
 * The report of `bench --database`. A terminal begins with its headline, because an outage of the database matters more than any table.
 *
 * kvctl changes no setting of this database, so the latencies of quorums at which it could not write are estimates. The `advice` evaluates
 * the present replication setting and the other possible ones.
 */

import { type Run, withLoads } from '../../../../bench/analysis/loads.ts';
import { existingAdvice } from '../../../../bench/analysis/quorums/advice.ts';
import { hasOnlyReads, isUntimed } from '../../../../bench/analysis/rows/row-values.ts';
import type { BenchResult } from '../../../../bench/analysis/schemas/result-schema.ts';
import { captionParts } from '../../../../bench/report/captions.ts';
import { type Block, chartBlocks, headlineFrom, listBlocks, titledBlocks } from '../../../../bench/report/document.ts';
import { expectationBlocks } from '../../../../bench/report/expectations.ts';
import { explainConclusion } from '../../../../bench/report/explain/latency.ts';
import { explainDetails } from '../../../../bench/report/explain/run.ts';
import { quorums } from '../../../../bench/report/format.ts';
import { explainOnlyReads, explainRequests } from '../../../../bench/report/headline/requests.ts';
import type { RunInput } from '../../../../bench/report/input.ts';
import { expectationSection, type ReportBody, type ReportKind } from '../../../../bench/report/kinds/kind.ts';
import { mainChart, measuredSweeps, parityBlocks, readsBlocks, sweepSection } from '../../../../bench/report/kinds/loads.ts';
import { candidateBlocks } from '../../../../bench/report/kinds/settings.ts';
import { loadTable } from '../../../../bench/report/loads/load-table.ts';
import { warmUpTerms } from '../../../../bench/report/method.ts';
import { analyseSweep } from '../../../../bench/report/sweep-analysis.ts';
import { ESTIMATE_MARK, estimateNote } from '../../../../bench/report/tables/advice-tables.ts';
import { loadVerdict } from '../../../../bench/report/verdict.ts';
import type { Advice } from '../../../../traits/advice/topology.ts';
import type { DatabaseResult } from '../schema.ts';
import { changeSection } from './change-section.ts';
import { databaseHeadline, databaseMethod, databaseTables, databaseTitle, explainDatabase } from './existing-database.ts';

const LEGEND = 'Here quorum k waits for the k fastest of all connected replicas, not counting the primary.';

export function databaseReport(result: Run, database: DatabaseResult): ReportKind {
  const [sweep] = measuredSweeps(result);
  const advice = sweep && existingAdvice(database, sweep);
  // Null unless the run made only reads.
  const readSentences = explainOnlyReads(result);
  const warnings = [database.outage, database.risk].filter((warning) => warning !== undefined);
  const headline =
    sweep === undefined
      ? headlineFrom(warnings)
      : databaseHeadline(database, sweep, advice, readSentences ?? [...explainConclusion(analyseSweep(sweep)), ...explainRequests(result)]);
  return { headline, body: (input) => databaseBody(input, database, advice) };
}

function databaseBody(input: RunInput, database: DatabaseResult, advice: Advice | undefined): ReportBody {
  const { result } = input;
  const store = result.sweeps[0]?.cluster.store ?? 'postgres';
  // A row whose latency could be neither measured nor estimated is left out of the tables and charts.
  const sweeps = result.sweeps.map((each) => ({ ...each, results: each.results.filter((row) => !isUntimed(row)) }));
  const timed = withLoads({ ...result, sweeps });
  const [sweep] = measuredSweeps(timed);
  const firstChart = sweep === undefined ? null : mainChart(input, sweep);
  const settings = advice === undefined ? [] : candidateBlocks(advice, store);
  const estimated = result.facts?.estimatedQuorums ?? [];
  // The notes explain estimated and missing latencies. They are shown only without a table of the settings, which has them already.
  const reasonsForUnknown = new Set(database.estimates?.flatMap((each) => each.unknown_because ?? []));
  const notes = [...reasonsForUnknown].map((reason) => `Latencies are left out, because ${reason}.`);
  if (estimated.length > 0) notes.unshift(estimateNote(store));
  const title = `Distribution and throughput${estimated.length === 0 ? '' : `, estimated for ${quorums(estimated)}`}`;
  return {
    title: databaseTitle(database),
    headlineAt: 'top',
    summary: [
      ...settings,
      ...(sweep === undefined ? [] : latencyBlocks(timed, sweep, estimated)),
      ...listBlocks(settings.length === 0 ? notes : []),
      ...chartBlocks(firstChart),
      ...readsBlocks(result),
      ...parityBlocks(timed),
      ...expectationBlocks(result),
      ...databaseTables(database, store),
      ...listBlocks(explainDatabase(database)),
    ],
    verdict: loadVerdict(result),
    circumstances: [...result.sweeps.flatMap(captionParts), `seed ${result.seed}`],
    sections: [
      ...(advice === undefined ? [] : [changeSection(advice, store)]),
      ...(sweep === undefined ? [] : [sweepSection(input, sweep, { title, sentences: explainDetails(sweep), shown: firstChart })]),
      expectationSection(result),
    ],
    method: { ...databaseMethod(database, result.sweeps[0]?.cluster), ...warmUpTerms(result) },
  };
}

function latencyBlocks(run: Run, sweep: BenchResult, estimated: readonly number[]): Block[] {
  if (sweep.results.every(hasOnlyReads)) return [];
  const marking =
    estimated.length === 0
      ? ''
      : ` Rows with ${ESTIMATE_MARK} are estimates, also in the charts, so they can differ from the measured latency of the present setting.`;
  // `answer` has the tradeoffs between the quorums, so a sweep with fewer than two quorums lacks it.
  const comparesQuorums = sweep.answer !== undefined;
  return titledBlocks(loadTable(run, [], comparesQuorums ? [LEGEND + marking] : []));
}
