/**
 * The report of `bench --runs`. It is made from the results of the runs, which keep their own reports.
 *
 * There is one pooled sweep for each engine. A violation, such as lost or wrong data, replaces the usual headline.
 */

import { count } from '../../../lib/text.ts';
import { sharedConditions } from '../../analysis/conditions.ts';
import { withLoads } from '../../analysis/loads.ts';
import type { PooledRuns } from '../../analysis/pool-runs.ts';
import { isUntimed } from '../../analysis/rows/row-values.ts';
import type { BenchResult, RunResult } from '../../analysis/schemas/result-schema.ts';
import { groupByDifferingConditions, sweepsCaptionParts, titleWithCluster } from '../captions.ts';
import { seriesCharts } from '../charts/series-charts.ts';
import { chartBlocks, type Headline, headlineFrom, type ReportDocument, type Terms, titledBlocks } from '../document.ts';
import { explainConclusion } from '../explain/latency.ts';
import { lostText } from '../format.ts';
import { explainNoFailures, explainOnlyReads, explainRequests } from '../headline/requests.ts';
import type { ReportInput } from '../input.ts';
import { referenceSections, startText } from '../reference.ts';
import { analyseSweep } from '../sweep-analysis.ts';
import { repeatedParityTable } from '../tables/parity-table.ts';
import { estimateNotes, seriesTable } from '../tables/series-table.ts';
import { uncheckedBlocks, VERDICT_TONES, violationHeadline, withVerdict } from '../verdict.ts';
import { measuredSweeps } from './loads.ts';

export interface SeriesInput extends Pick<ReportInput, 'environment' | 'startedAt' | 'command'>, Pick<RunResult, 'verdict' | 'reason'> {
  readonly pooled: PooledRuns;
  readonly plannedRuns: number;
}

const METHOD: Terms = {
  Series: 'the same plan, run several times with successive seeds, so that each run draws other delays. Each run has its own report.',
  Mean: 'the mean of the mean latencies of the runs. Failed and stale requests are added up, and the lag is the greatest of all runs.',
  '95 % interval':
    'how far a mean or a percentage of stale reads may be from that of very many runs. It is calculated from the runs with Student’s t.',
  Model: 'the latency that the delays predict: the mean of the k-th smallest of N delays, one per follower.',
};

export function seriesDocument(input: SeriesInput): ReportDocument {
  const { pooled, verdict, reason } = input;
  const { results, sweeps } = pooled;
  const findings = seriesHeadline(pooled);
  const caption = seriesCaption(input);
  const latencies = sweeps.length === 0 ? null : seriesTable(pooled);
  const isViolation = verdict === 'violation';
  return {
    title: titleWithCluster('What a write quorum costs', sharedConditions(sweeps.flatMap((sweep) => sweep.results))),
    headline: isViolation ? violationHeadline(reason) : findings,
    headlineAt: isViolation ? 'verdict' : 'end',
    parts: [],
    summary: [
      ...chartBlocks(...seriesCharts(pooled, caption.join(' · '))),
      ...titledBlocks(latencies, repeatedParityTable(results)),
      ...uncheckedBlocks(...results),
    ],
    advice: [],
    verdict: verdict === 'ok' ? null : { text: withVerdict(verdict, reason), tone: VERDICT_TONES[verdict] },
    circumstances: [...caption, startText(input.startedAt)],
    sections: referenceSections(METHOD, { ...input, command: `${input.command} --runs ${input.plannedRuns}` }, results[0]),
  };
}

/** Names the number of runs, what they share, and what changed between them. */
function seriesCaption({ pooled: { results, sweeps }, plannedRuns }: SeriesInput): string[] {
  const measured = results.filter((result) => measuredSweeps(result).length > 0);
  const planned = count(plannedRuns, 'run');
  const runs = measured.length < plannedRuns ? `${measured.length} of ${planned}` : planned;
  const rows = measured.flatMap((result) => result.sweeps.flatMap((sweep) => sweep.results));
  // Each row, such as quorum 3, is compared with itself in the other runs. A condition that differs gives a text like `n4 down`. The seed
  // is left out, because it differs in every run, and the caption names the first one.
  const runsOfEachRow = [...Map.groupBy(rows, ({ row }) => row).values()];
  const changes = new Set(runsOfEachRow.flatMap((ofRow) => [...groupByDifferingConditions(ofRow, () => ['seed']).keys()]));
  const estimates = estimateNotes(results).map((note) => note.replace(/\.$/, ''));
  return [
    `${runs} from seed ${results[0]?.seed}`,
    ...sweepsCaptionParts(sweeps),
    ...[...changes].map((text) => `${text} in some runs`),
    ...estimates,
  ];
}

function seriesHeadline({ results, sweeps }: PooledRuns): Headline {
  if (results.length === 0) return headlineFrom([]);
  const trends = sweeps
    .filter(({ sweep }) => sweep.parameter === 'quorum')
    .flatMap((sweep) => explainTrend(sweep, results, sweeps.length === 1 ? '' : `on ${sweep.name}`));
  const run = withLoads({ ...(results[0] as RunResult), sweeps, steps: [], stale_reads: [], timelines: [] });
  const facts = [...lossesOfRuns(results), ...(explainOnlyReads(run) ?? [...trends, ...explainRequests(run)])];
  return headlineFrom(facts.length > 0 ? facts : explainNoFailures(run));
}

/** Returns a sentence if writes were lost. That can happen if the pooled runs are runs of a scenario. */
function lossesOfRuns(results: readonly RunResult[]): string[] {
  const totals = results.map(({ lost_writes: losses }) => losses);
  const lost = totals.reduce((sum, losses) => sum + (losses?.lost ?? 0), 0);
  if (lost === 0) return [];
  const runs = totals.filter((losses) => losses?.lost).length;
  const total = lostText({ lost, is_exact: totals.every((losses) => losses?.is_exact) });
  return [`Acknowledged writes were lost in ${runs} of ${count(results.length, 'run')}, ${total} in all.`];
}

/**
 * Says how the latency changes with the quorum. The pooled interval of two or three runs is very wide, so the pooled trend is often
 * `undecided`. If every complete run shows the same trend by itself, that trend is stated nevertheless.
 */
function explainTrend(pooled: BenchResult, results: readonly RunResult[], place: string): readonly string[] {
  if (pooled.results.every(isUntimed)) return ['The writes were not timed: the report of each run says why.'];
  const facts = analyseSweep(pooled);
  const complete = results
    .flatMap(measuredSweeps)
    .filter((run) => run.name === pooled.name && run.results.length === pooled.results.length);
  const trendsOfRuns = [...new Set(complete.map((run) => analyseSweep(run).trend))];
  const commonTrend = trendsOfRuns.length === 1 ? trendsOfRuns[0] : undefined;
  const trend = facts.trend === 'undecided' && commonTrend !== undefined ? commonTrend : facts.trend;
  return explainConclusion({ ...facts, isSeries: true, trend }, '--runs', place);
}
