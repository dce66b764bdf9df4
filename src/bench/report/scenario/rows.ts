/** The topic of sweeps, and of single loads without actions: their rows, and the figure that differs most between them. */
import { capitalised, list } from '../../../lib/text.ts';
import { withBatchInterval } from '../../analysis/figure-limits.ts';
import { lostIn, totalOf } from '../../analysis/loads.ts';
import { halfInterval } from '../../analysis/metrics.ts';
import type { BenchResult, Outage, RunResult } from '../../analysis/result-schema.ts';
import { timeChart } from '../charts/time.ts';
import { titledBlocks } from '../document.ts';
import { explainConclusion } from '../explain/latency.ts';
import { figure, ms, msRange } from '../format.ts';
import { labelledTable, loadNotes } from '../latency-tables.ts';
import { quorumLegend } from '../quorum-tables.ts';
import { nameRows } from '../sweep.ts';
import { factsOf } from '../sweep-analysis.ts';
import { CAVEAT_MARK, type ColumnDefinition, type TitledTable, tableOf } from '../table.ts';
import { closingFindings, failureFindings } from './failures.ts';
import { ComparedLoads, eventsText, hasOutage, type LabelledLoad, nameEvents } from './labels.ts';
import { OPEN_NOTE, outageText, phaseFindings } from './phases.ts';
import { type FigureName, meansChart, rowChart } from './row-charts.ts';
import { settingColumn } from './settings.ts';
import { byImportance, type Finding, spreadOf, type Topic } from './topic.ts';

/** In a closed loop, throughput is the inverse of latency. It is the finding only if its spread exceeds this power of the latency's. */
const THROUGHPUT_EXPONENT = 1.5;
/** A smaller spread of the throughput can be noise. */
const MIN_THROUGHPUT_SPREAD = 1.25;
/** With more sweeps, only the table compares them. */
const MAX_DESCRIBED_SWEEPS = 3;

export function rowsTopic(result: RunResult, sweeps: readonly BenchResult[]): Topic {
  const all = new ComparedLoads(result, sweeps);
  const swept = sweeps.filter(({ results }) => results.length > 1);
  const groups = swept.length === 0 ? [sweeps] : [...Map.groupBy(swept, ({ sweep }) => sweep.parameter).values()];
  const comparisons = groups.map((group) => compare(new ComparedLoads(result, group))).sort((a, b) => byImportance(a.finding, b.finding));
  const isDisrupted = (sweep: BenchResult): boolean => all.loads.some((load) => load.sweep === sweep && (hasLoss(load) || hasOutage(load)));
  const { disrupted = [], steady = [] } = Object.groupBy(sweeps, (sweep) => (isDisrupted(sweep) ? 'disrupted' : 'steady'));
  const hasFailures = all.loads.some(({ row }) => row.fails > 0);
  const figures = [
    ...comparisons.map(({ finding }) => finding).filter(({ kind }) => kind === 'figure'),
    ...(hasFailures ? [] : phaseFindings(all).slice(0, 1)),
  ];
  return {
    findings: [...failureFindings(all), ...figures.sort(byImportance), ...closingFindings(all)],
    tables: titledBlocks(
      disrupted.length === 0 ? null : outageTable(new ComparedLoads(result, disrupted)),
      steady.length === 0 ? null : rowsTable(new ComparedLoads(result, steady)),
    ),
    charts: (input) => {
      if (swept.length > 0) return comparisons.map((each) => rowChart(result, each.compared, each.figure));
      return [sweeps.length === 1 || hasFailures ? timeChart(input.result, input.requests) : meansChart(all)];
    },
  };
}

function hasLoss(load: LabelledLoad): boolean {
  return (lostIn(load) ?? 0) > 0;
}

/** Sweeps of the same parameter, with the figure that tells most about them. */
interface Comparison {
  readonly compared: ComparedLoads;
  readonly figure: FigureName;
  readonly finding: Finding;
}

/** The mean of a load with an outage describes none of its phases, so it gets no sentence. */
function compare(compared: ComparedLoads): Comparison {
  if (compared.loads.some(hasLoss)) return { compared, figure: 'lost', finding: { kind: 'lost', sentences: [] } };
  if (compared.loads.some(hasOutage)) return { compared, figure: 'outage', finding: { kind: 'failed', sentences: [] } };
  const isThroughput = differsMostInThroughput(compared.loads);
  return { compared, figure: isThroughput ? 'throughput' : 'latency', finding: figureFinding(compared, isThroughput) };
}

function differsMostInThroughput(loads: readonly LabelledLoad[]): boolean {
  // The throughput of an open loop is its setting.
  if (loads.some(({ sweep, row }) => sweep.workload.loop === 'open' || row.fails > 0)) return false;
  const latency = spreadOf(loads.map(({ row }) => row.avg_latency_ms ?? 0));
  return spreadOf(loads.map(({ row }) => row.writes_per_s)) > Math.max(MIN_THROUGHPUT_SPREAD, latency ** THROUGHPUT_EXPONENT);
}

/** A few sweeps get a sentence each, the one with the largest spread first. Otherwise a sentence names the extremes of all. */
function figureFinding(compared: ComparedLoads, isThroughput: boolean): Finding {
  const { loads, sweeps } = compared;
  const spreadIn = (own: readonly LabelledLoad[]): number =>
    spreadOf(own.map(({ row }) => (isThroughput ? row.writes_per_s : (row.avg_latency_ms ?? 0))));
  const isOne = sweeps.length === 1;
  const isEachDescribed = isOne || (sweeps.length <= MAX_DESCRIBED_SWEEPS && sweeps.every(({ results }) => results.length > 1));
  const groups = isEachDescribed ? [...Map.groupBy(loads, ({ sweep }) => sweep)].sort(([, a], [, b]) => spreadIn(b) - spreadIn(a)) : [];
  const reads = loads.flatMap(({ row }) => row.reads?.avg_latency_ms ?? []);
  const sentences = [
    ...(isThroughput ? (isEachDescribed ? groups.map(([, own]) => own) : [loads]).map((own) => throughputSentence(compared, own)) : []),
    ...(isEachDescribed ? [] : [latencySentence(compared)]),
    ...groups.flatMap(([sweep]) => conclusionOf(compared, sweep).slice(0, isOne ? undefined : 1)),
    ...(reads.length === 0 ? [] : [`A read takes ${msRange(reads)} on average.`]),
  ];
  return { kind: 'figure', sentences, spread: spreadIn(loads) };
}

function conclusionOf(compared: ComparedLoads, sweep: BenchResult): readonly string[] {
  // The sentences about failed writes cover it.
  if (sweep.results.every(({ successes, fails }) => successes === 0 && fails > 0)) return [];
  const phases = compared.loads.flatMap((load) => (load.sweep === sweep ? (load.timeline?.phases ?? []) : []));
  const events = nameEvents(phases.flatMap((phase) => phase.events));
  const context = [compared.context(sweep), events === '' ? '' : `with ${events} during the loads`].filter((text) => text !== '');
  return explainConclusion(factsOf(sweep), { context: list(context), moreWrites: 'make more writes', countsFailures: false });
}

function extremesOf(loads: readonly LabelledLoad[], pick: (load: LabelledLoad) => number | null): readonly LabelledLoad[] {
  const sorted = loads.filter((load) => pick(load) !== null).sort((a, b) => Number(pick(a)) - Number(pick(b)));
  return [...new Set([...sorted.slice(0, 1), ...sorted.slice(-1)])];
}

function throughputSentence(compared: ComparedLoads, loads: readonly LabelledLoad[]): string {
  const [sweep, other] = new Set(loads.map((load) => load.sweep));
  const context = sweep === undefined || other !== undefined ? '' : compared.context(sweep);
  const ends = extremesOf(loads, ({ row }) => row.writes_per_s).map((load) => {
    const where = context === '' ? compared.where([load]) : ` at ${nameRows(load.sweep.sweep.parameter, [load.row])}`;
    return `${figure(load.row.writes_per_s)} writes/s${where}`;
  });
  return capitalised(`${context === '' ? '' : `${context}, `}throughput ranges from ${ends.join(' to ')}.`);
}

/** Claims a difference only if it is larger than the noise of the two means. */
function latencySentence(compared: ComparedLoads): string {
  const ends = extremesOf(compared.loads, ({ row }) => row.avg_latency_ms);
  const [from, to] = ends.map((load) => {
    const mark = load.row.verdict === 'ok' ? '' : ` (${CAVEAT_MARK})`;
    return `${ms(load.row.avg_latency_ms ?? 0)}${mark}${compared.where([load])}`;
  });
  if (from === undefined) return 'No write succeeded.';
  if (to === undefined) return `The mean latency is ${from}.`;
  const [low = 0, high = 0] = ends.map(({ row }) => row.avg_latency_ms ?? 0);
  const noiseMs = Math.hypot(...ends.map(({ row }) => halfInterval(withBatchInterval(row)) ?? 0));
  return high - low > noiseMs
    ? `The mean latency ranges from ${from} to ${to}.`
    : `This run does not show whether the mean latency changes from ${from} to ${to}: make more writes.`;
}

function rowsTable(compared: ComparedLoads): TitledTable {
  const byName = new Map(compared.loads.map((load) => [load.name, load]));
  const labels = compared.columns(({ row }: { readonly row?: { readonly row: string } | undefined }) => byName.get(row?.row ?? ''));
  const quorum = settingColumn('quorum', ({ row }: { readonly row?: { readonly quorum: number } | undefined }) => row?.quorum.toString());
  const name = compared.isWholeRun ? [] : [{ heading: 'load', value: () => compared.loads[0]?.name ?? null }];
  return labelledTable(compared.sweeps, labels.length > 0 ? labels : [...name, quorum], {
    // What a quorum protects is not constant under actions.
    showsProtection: compared.loads.every(({ timeline }) => timeline === undefined),
    legend: [...compared.notes(), ...quorumLegend(compared.sweeps[0] as BenchResult)],
  });
}

interface OutageLine {
  readonly load: LabelledLoad;
  readonly outage: Outage | undefined;
  /** False for a further outage of the same load. */
  readonly isFirst: boolean;
}

/** Has a line for each outage, and one for a load without any. */
function outageTable(compared: ComparedLoads): TitledTable {
  const lines = compared.loads.flatMap((load): OutageLine[] => {
    const [first, ...others] = load.timeline?.outages ?? [];
    return [{ load, outage: first, isFirst: true }, ...others.map((outage) => ({ load, outage, isFirst: false }))];
  });
  const ofLoad = (heading: string, pick: (load: LabelledLoad) => number | undefined): ColumnDefinition<OutageLine> => ({
    heading,
    isNumber: true,
    value: ({ load, isFirst }) => (isFirst ? (pick(load)?.toString() ?? null) : ''),
  });
  const eventsOf = ({ timeline }: LabelledLoad, index: number): string => eventsText(timeline?.phases[index]?.events ?? []) || 'start';
  const endOf = ({ load, outage }: OutageLine): string | null =>
    outage?.ended_in == null || outage.ended_in <= outage.began_in ? null : eventsOf(load, outage.ended_in);
  const columns: readonly ColumnDefinition<OutageLine>[] = [
    ...compared.columns((line: OutageLine) => line.load),
    { ...ofLoad('writes', ({ rows }) => totalOf(rows, 'requests')), priority: 'low' },
    { ...ofLoad('failed', ({ rows }) => totalOf(rows, 'fails')), isBrief: true },
    { ...ofLoad('lost', lostIn), isBrief: true, isBad: ({ load, isFirst }) => isFirst && (lostIn(load) ?? 0) > 0 },
    { heading: 'outage', isNumber: true, isBrief: true, value: ({ outage }) => outageText(outage) },
    { heading: 'began after', value: ({ load, outage }) => (outage === undefined ? null : eventsOf(load, outage.began_in)) },
    { heading: 'ended after', value: endOf },
    {
      heading: 'mean',
      unit: 'ms',
      isNumber: true,
      priority: 'lowest',
      value: ({ load, isFirst }) => (isFirst ? load.row.avg_latency_ms : ''),
      isUnreliable: ({ load, isFirst }) => isFirst && load.row.verdict !== 'ok',
    },
  ];
  const notes = [
    ...compared.notes(),
    ...(lines.some(({ outage }) => outage?.ended_in === null) ? [OPEN_NOTE] : []),
    ...(compared.loads.some((load) => lostIn(load) === undefined) ? [UNCOUNTED_NOTE] : []),
    ...loadNotes(compared.sweeps),
  ];
  return { title: 'Outages: failed and lost writes, and each time without a successful write', table: tableOf(columns, lines, notes) };
}

const UNCOUNTED_NOTE = "Lost writes are counted only on kvctl's own store, and if the load ends with a leader.";
