/**
 * The plots of a timeline that show the followers: their lag, and what the reads at each node returned. The time is in the field `s`.
 *
 * A `LagSample` is the lag of one follower at one time. If `lagMs` is null, the lag was unknown, and the line has a gap. A *piece* is the
 * part of a line between two gaps.
 */
import { compareNodeIds } from '../../../lib/node-order.ts';
import { type LagSample, peakLags } from '../../analysis/followers/lag.ts';
import { countStale, countUnjudged } from '../../analysis/followers/staleness.ts';
import { type ChartSpec, COLOR, COLORS, onAxis, TEXT, textColor } from '../charts/chart.ts';
import { thinOut } from '../charts/time.ts';
import type { TimeScale } from '../charts/time-marks.ts';
import { lagText, staleText } from '../format.ts';
import type { RawRequest } from '../input.ts';

export interface TimelinePlot {
  readonly height: number;
  readonly layer: readonly ChartSpec[];
}

interface FollowerPlotOptions extends TimeScale {
  readonly colorOf: (node: string) => string;
  /** In px, for the main plot of a timeline. */
  readonly height?: number | undefined;
}

/** Sizes in px. */
const LAG_HEIGHT = 80;
const LINE_HEIGHT = 15;
const MAX_NAMES = 5;
const MAX_MARKS_PER_LANE = 300;

export const GAP_LEGEND = 'A line of lag has a gap where the lag is unknown. In a grey area, no leader reported any.';

/** Draws a line for each follower, and names them from the greatest lag down. `topMs` is the upper end of the axis. */
export function lagPlot(
  samples: readonly LagSample[],
  topMs: number,
  { width, endMs, colorOf, height = LAG_HEIGHT }: FollowerPlotOptions,
): TimelinePlot {
  const y = onAxis('ms', [0, topMs], { title: null, values: [0, topMs / 2, topMs], format: ',.6~f' });
  const pieces = [...Map.groupBy(samples, ({ node }) => node).values()].flatMap(splitAtGaps);
  // No follower lags after `endMs`. Clipping instead would abort the PNG renderer if a whole line is outside the picture.
  const points = pieces.flatMap((ofNode, piece) =>
    ofNode.filter(({ atMs }) => atMs <= endMs).map(({ node, atMs, lagMs }) => ({ s: atMs / 1000, ms: lagMs, color: colorOf(node), piece })),
  );
  const greatestFirst = peakLags(samples).sort((a, b) => (b.max_ms ?? -1) - (a.max_ms ?? -1));
  const names = greatestFirst.slice(0, MAX_NAMES).map((peak, rank) => ({
    text: `${peak.node}: ${lagText(peak) ?? 'unknown'}`,
    color: textColor(colorOf(peak.node)),
    dy: rank * LINE_HEIGHT,
  }));
  const layer = [
    {
      data: { values: unobservedPeriods(samples, pieces, endMs) },
      mark: { type: 'rect', color: COLORS.quiet, opacity: 0.15 },
      encoding: { x2: { field: 'to' } },
    },
    {
      data: { values: points },
      // The round cap shows a piece that has a single point.
      mark: { type: 'line', strokeWidth: 1.75, strokeCap: 'round' },
      encoding: { y, color: COLOR, detail: { field: 'piece' } },
    },
    {
      data: { values: names },
      mark: { type: 'text', align: 'left', baseline: 'top', fontWeight: 'bold', dx: 8, dy: { expr: 'datum.dy' } },
      encoding: { x: { value: width }, y: { value: 0 }, color: COLOR, ...TEXT },
    },
  ];
  return { height, layer };
}

/** Splits the samples of one follower at its gaps. */
function splitAtGaps(ofNode: readonly LagSample[]): LagSample[][] {
  const pieces: LagSample[][] = [[]];
  for (const sample of ofNode) {
    if (sample.lagMs === null) pieces.push([]);
    else pieces.at(-1)?.push(sample);
  }
  return pieces;
}

/** Returns the times, in seconds, that no piece of any line covers. */
function unobservedPeriods(
  samples: readonly LagSample[],
  pieces: readonly (readonly LagSample[])[],
  endMs: number,
): { s: number; to: number }[] {
  const covered = pieces.map((piece) => ({ fromMs: piece[0]?.atMs ?? 0, toMs: piece.at(-1)?.atMs ?? 0 }));
  covered.sort((a, b) => a.fromMs - b.fromMs);
  // An empty span at the last sample lets the loop also find a gap after the last piece.
  const lastMs = samples.at(-1)?.atMs ?? 0;
  covered.push({ fromMs: lastMs, toMs: lastMs });

  const periods: { s: number; to: number }[] = [];
  let coveredUntilMs = samples[0]?.atMs ?? 0;
  for (const { fromMs, toMs } of covered) {
    const followsGap = fromMs > coveredUntilMs && coveredUntilMs < endMs;
    if (followsGap) periods.push({ s: coveredUntilMs / 1000, to: Math.min(fromMs, endMs) / 1000 });
    coveredUntilMs = Math.max(coveredUntilMs, toMs);
  }
  return periods;
}

const READ_MARKS = {
  current: { type: 'point', filled: true, color: COLORS.quiet, opacity: 0.6, size: 6 },
  stale: { type: 'point', color: COLORS.model, opacity: 1, strokeWidth: 1.3, size: 42 },
  failed: { type: 'point', shape: 'cross', angle: 45, filled: true, color: COLORS.bad, opacity: 0.8, size: 50 },
} as const;

/** Draws a lane for each node, with a mark for each read. */
export function readLanes(reads: readonly RawRequest[], { width, endMs, colorOf, height = 0 }: FollowerPlotOptions): TimelinePlot {
  const byNode = [...Map.groupBy(reads, ({ node }) => node ?? '')].sort(([a], [b]) => compareNodeIds(a, b));
  const y = onAxis('lane', [byNode.length - 0.5, -0.5], null);
  const marks = Object.entries(READ_MARKS).map(([outcome, mark]) => {
    const values = byNode.flatMap(([, ofNode], lane) => {
      const alike = ofNode.filter((read) => readOutcome(read) === outcome);
      const shown = thinOut(alike, (read) => [(read.at_ms / endMs) * width, 0], MAX_MARKS_PER_LANE);
      return shown.map((read) => ({ s: read.at_ms / 1000, lane }));
    });
    return { data: { values }, mark, encoding: { y } };
  });
  const names = byNode.map(([node, ofNode], lane) => {
    // An unjudged read is not counted as stale.
    const stale = staleText(countStale(ofNode) ?? 0, countUnjudged(ofNode));
    const failed = ofNode.filter(({ ok }) => !ok).length;
    const failures = failed === 0 ? '' : `, ${failed} failed`;
    return { lane, text: `${node}: ${stale} of ${ofNode.length - failed} stale${failures}`, color: textColor(colorOf(node)) };
  });
  const labels = {
    data: { values: names },
    mark: { type: 'text', align: 'left', baseline: 'middle', fontWeight: 'bold', dx: 8 },
    encoding: { x: { value: width }, y, color: COLOR, ...TEXT },
  };
  return { height: Math.max(height, byNode.length * LINE_HEIGHT), layer: [...marks, labels] };
}

function readOutcome({ ok, isStale }: RawRequest): keyof typeof READ_MARKS {
  if (!ok) return 'failed';
  return isStale ? 'stale' : 'current';
}
