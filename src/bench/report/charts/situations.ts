/** The chart of a scenario that swept the quorum in several situations: a line for each, and a cross where every write failed. */
import type { BenchResult, RunResult } from '../../analysis/result-schema.ts';
import { ms } from '../format.ts';
import { comparedSweeps, isAboutGaps, situationName } from '../situations.ts';
import { factsOf } from '../sweep-analysis.ts';
import { fromZero, sweptAxis } from './axes.ts';
import { type Chart, COLOR, chart, LINE_COLORS, TEXT } from './chart.ts';
import { endLabels, lines, type Series } from './series.ts';

/** Returns null unless the scenario compared situations. */
export function situationsChart(result: RunResult): Chart | null {
  const sweeps = comparedSweeps(result).slice(0, LINE_COLORS.length);
  const [first] = sweeps;
  if (first === undefined) return null;
  const isGap = isAboutGaps(sweeps);
  const figureOf = ({ avg_latency_ms: mean, gap }: BenchResult['results'][number]) => (isGap ? (gap?.ms ?? null) : mean);
  const series = sweeps.map(
    (sweep, i): Series => ({
      label: isGap ? situationName(sweep, result.marks) : sweep.name,
      color: LINE_COLORS[i] as string,
      style: 'strong',
      points: factsOf(sweep).rows.flatMap((row) => {
        const value = figureOf(row);
        const isOpen = isGap && row.gap?.is_over === false;
        return value === null ? [] : [{ x: row.x, ms: value, ...(isOpen && { isOpen }) }];
      }),
    }),
  );
  const failed = sweeps.flatMap((sweep, i) =>
    sweep.results
      .filter(({ successes, requests }) => successes === 0 && requests > 0)
      .map(({ quorum }) => ({ x: quorum, ms: 0, text: '×', color: LINE_COLORS[i], dy: -4 - 15 * i, name: sweep.name })),
  );
  const what = isGap ? 'longest time without a successful write, ms' : 'mean latency of a write, ms';
  const said = series.map(
    ({ label, points }) =>
      `${label}: ${points.map((point) => `${point.isOpen ? 'more than ' : ''}${ms(point.ms)} at ${point.x}`).join(', ')}`,
  );
  const facts = factsOf(first);
  const signs = [
    ...(failed.length === 0 ? [] : ['× every write failed']),
    ...(series.some(({ points }) => points.some(({ isOpen }) => isOpen)) ? ['△ longer: the load ended first'] : []),
  ];
  return chart('situations', {
    title: isGap ? 'How long no write succeeded' : 'Latency of a write by quorum',
    subtitle: signs,
    alt: `${what} by write quorum. ${said.join('; ')}.`,
    draw: (width, height) => {
      const y = fromZero(
        series.flatMap(({ points }) => points.map((point) => point.ms)),
        signs.length === 0 ? what : `${what} (${signs.join('; ')})`,
      );
      return {
        encoding: { x: sweptAxis(facts, width), y: y.encoding },
        layer: [
          ...lines(series),
          ...unfinished(series),
          // A line ends where writes begin to fail, and has its name there.
          ...[...Map.groupBy(series, ({ points }) => points.at(-1)?.x)].flatMap(([, own]) =>
            endLabels(own, { top: y.top, height, places: facts.rows.map((row) => row.x), figureOf: ms }),
          ),
          ...(failed.length === 0 ? [] : [failures(failed)]),
        ],
      };
    },
  });
}

/** Covers the points that are only lower bounds with hollow triangles. */
function unfinished(series: readonly Series[]) {
  return series.flatMap(({ points, color }) => {
    const values = points.filter(({ isOpen }) => isOpen);
    const mark = { type: 'point', shape: 'triangle-up', fill: 'white', stroke: color, strokeWidth: 2.5, opacity: 1, size: 150 };
    return values.length === 0 ? [] : [{ data: { values }, mark }];
  });
}

function failures(values: readonly object[]) {
  return {
    data: { values },
    mark: { type: 'text', baseline: 'bottom', dy: { expr: 'datum.dy' }, fontSize: 18, fontWeight: 'bold' },
    encoding: { ...TEXT, color: COLOR },
  };
}
