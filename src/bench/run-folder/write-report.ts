/**
 * Draws the report of a run and writes it into the run folder, for a run that has just ended and for one that is read again.
 * report/ makes texts and chart specifications, render/ turns these into SVG and PNG.
 */
import { join } from 'node:path';
import { listDelays, recordedDelays } from '../../lib/delay-plan.ts';
import { latencyOf, measured, type Sample } from '../../store/client/sample.ts';
import { followersOf } from '../analysis/rows/row-values.ts';
import type { Row, RunResult } from '../analysis/schemas/result-schema.ts';
import type { Chart } from '../report/charts/chart.ts';
import { DURABILITY_CHART } from '../report/charts/durability-chart.ts';
import { chartName } from '../report/charts/metric-plot.ts';
import { chartsOf } from '../report/document.ts';
import { REPORT_FILE, reportFiles } from '../report/files.ts';
import type { Pictures } from '../report/formats/html.ts';
import type { LatencyDistribution, RawRequest, ReportInput } from '../report/input.ts';
import type { RunKind } from '../report/kinds/run-kind.ts';
import { documentOf } from '../report/report.ts';
import { hasCurve } from '../report/sweep.ts';
import { quantileKth } from '../stats/order-statistic.ts';
import type { RunDirectory } from './layout.ts';

type SamplesByRow = ReadonlyMap<string, readonly Sample[]>;

export interface WrittenReport {
  /** The result with the paths of its charts added. */
  readonly result: RunResult;
  /** Absolute path of the picture of the main chart; null if there is none. */
  readonly plot: string | null;
  /** Which charts could not be drawn, and why. */
  readonly failures: readonly string[];
}

/**
 * Writes the report. Throws `io`.
 * @param isWide true if the tables in the Markdown are to have all their columns
 */
export async function writeReport(
  run: RunDirectory,
  about: Omit<ReportInput, 'requests' | 'distributions'> & { readonly runKind?: RunKind | undefined },
  samples: SamplesByRow,
  isWide: boolean,
): Promise<WrittenReport> {
  const input = { ...about, ...rawInput(about.result, samples) };
  const document = documentOf(input, about.runKind);
  const charts = chartsOf(document);
  const { pictures, extension, failures } = await paintCharts(run, charts);
  const pathOf = (name: string) => (pictures.has(name) ? join(run.dir, 'charts', `${name}.${extension}`) : null);
  const { sweeps, durability } = about.result;
  const result: RunResult = {
    ...about.result,
    sweeps: sweeps.map((sweep) => ({ ...sweep, plot: hasCurve(sweep) ? pathOf(chartName(sweep.sweep.parameter)) : null })),
    durability: durability === null ? null : { ...durability, plot: pathOf(DURABILITY_CHART) },
  };
  for (const { file, text } of reportFiles(document, { ...input, result }, pictures, isWide)) await run.write(file, text);
  const [mainChart] = charts;
  return { result, plot: mainChart === undefined ? null : pathOf(mainChart.name), failures };
}

export function reportPath(folder: string): string {
  return join(folder, REPORT_FILE);
}

/** Draws all charts. A chart that cannot be drawn does not end the run, because the tables are still useful. */
export async function paintCharts(
  run: RunDirectory,
  charts: readonly Chart[],
): Promise<{ readonly pictures: Pictures; readonly extension: 'png' | 'svg'; readonly failures: readonly string[] }> {
  // This import takes half a second. It is therefore done after the measurement.
  const { canRenderPng, renderPng, renderSvg } = await import('../report/render/chart.ts');
  const hasPng = await canRenderPng();
  const failures = hasPng
    ? []
    : ['the pictures are SVG, not PNG: @resvg/resvg-js lacks its part for this machine, which npm installs with --include=optional'];
  // Besides its file, a chart has variants for the web page: `onPage`, and a `large` one.
  const paint = async ({ name, spec, onPage, large }: Chart): Promise<(readonly [name: string, svg: string])[]> => {
    const svg = await renderSvg(spec);
    if (hasPng) await run.write(`charts/${name}.png`, await renderPng(svg));
    else await run.write(`charts/${name}.svg`, svg);
    const variants = [onPage, large].filter((picture) => picture !== undefined);
    const others = await Promise.all(variants.map(async (picture) => [picture.name, await renderSvg(picture.spec)] as const));
    return [[name, svg], ...others];
  };
  // SVGs are drawn one after the other. Meanwhile, the PNGs of earlier ones are made on other threads.
  const painted = await Promise.all(
    charts.map((chart) =>
      paint(chart).catch((error: unknown) => {
        failures.push(`could not paint ${chart.name}: ${error instanceof Error ? error.message : String(error)}`);
        return [];
      }),
    ),
  );
  return { pictures: new Map(painted.flat()), extension: hasPng ? 'png' : 'svg', failures };
}

/**
 * Returns requests and latencies for the charts. Requests of rows that were interrupted are left out, because it is not known when the row
 * began.
 */
export function rawInput(result: RunResult, samples: SamplesByRow): Pick<ReportInput, 'requests' | 'distributions'> {
  const rows = result.sweeps.flatMap(({ results }) => results);
  const requests = rows.flatMap(({ row, began_ms: beganMs }) => requestsOf(row, beganMs, samples.get(row) ?? []));
  const ofChaos = result.chaos === null ? [] : requestsOf('chaos', result.chaos.began_ms, samples.get('chaos') ?? []);
  return {
    requests: [...requests, ...ofChaos],
    distributions: new Map(
      result.sweeps.map((sweep) => [sweep.name, sweep.results.map((row) => distributionOf(row, samples.get(row.row) ?? []))]),
    ),
  };
}

function requestsOf(row: string, beganMs: number, samples: readonly Sample[]): RawRequest[] {
  return samples
    .filter((sample) => sample.phase === 'load')
    .map((sample) => {
      const { quorum, op, key, ok, status, error, isUnreplicated, isStale, isUnjudged, version, node } = sample;
      const atMs = beganMs + sample.intendedMs;
      return {
        row,
        quorum,
        op,
        key,
        at_ms: atMs,
        latency_ms: latencyOf(sample),
        ok,
        status,
        error,
        isUnreplicated,
        isStale,
        isUnjudged,
        version,
        node,
      };
    });
}

function distributionOf(row: Row, samples: readonly Sample[]): LatencyDistribution {
  const latencies = measured(samples, 'put')
    .filter((sample) => sample.ok)
    .map(latencyOf);
  return { row: row.row, latencies, modelPercentile: modelPercentileOf(row) };
}

/**
 * Returns the distribution of the latency that the simulated delays predict: at quorum k, that of the k-th smallest delay. Its mean is the
 * row's `model_ms`.
 */
function modelPercentileOf(row: Row): LatencyDistribution['modelPercentile'] {
  // At quorum 0 a write waits for no delay, so there is nothing to predict.
  if (row.model_ms === null || row.quorum === 0) return null;
  const delays = listDelays(recordedDelays(row.delay), followersOf(row));
  return row.quorum > delays.length ? null : (rank) => quantileKth(delays, row.quorum, rank / 100);
}
