/**
 * Charts that are drawn with characters: one line per row, with the measured value as a point in its 95 % interval and the model beside it,
 * on an axis that begins at zero.
 *
 *   quorum 1           ╶◆●─╴
 *   quorum 2                     ╶◆●──╴
 *
 * The model (◆) is the value that the simulated delays predict, and ● is the measured one.
 */
import { visible } from '../../../lib/text.ts';
import type { SweepFacts } from '../sweep-analysis.ts';
import { roundUp } from './axes.ts';
import { shortLabels } from './short-labels.ts';

const MIN_WIDTH = 50;
/** In a wider chart it is hard to see which label belongs to which point. */
const MAX_WIDTH = 100;
/** Number of parts into which labels divide the axis. */
const TICKS = 5;
const MAX_LABEL = 26;

const GLYPHS = {
  mean: '●',
  model: '◆',
  both: '◈',
  left: '╶',
  bar: '─',
  right: '╴',
  axis: '─',
  tick: '┴',
} as const;

export interface TerminalLine {
  readonly label: string;
  /** The measured value; null if there is none, so that only the label is shown. */
  readonly value: number | null;
  readonly interval: readonly [low: number, high: number] | null;
  readonly model: number | null;
}

export interface TerminalPicture {
  readonly title: string;
  /** What the legend calls the measured value and the model. */
  readonly names: { readonly value: string; readonly model: string };
  readonly lines: readonly TerminalLine[];
  /** Upper end of the axis; null for a round number above the largest value. */
  readonly top: number | null;
}

/** Returns the chart of latency by quorum, or by what else was swept. It does not end with a line feed. */
export function terminalChart(facts: SweepFacts, width: number): string {
  const names = facts.rows.map((row) => visible(facts.name([row])));
  // A long name, such as one with a delay per node, would leave no room for the chart.
  const labels = shortLabels(names, MAX_LABEL);
  const lines = facts.rows.map((row, index) => ({
    label: labels[index] as string,
    value: row.avg_latency_ms,
    interval: row.ci95_ms,
    model: row.model_ms,
  }));
  return drawLines({ title: 'write latency, ms', names: { value: 'mean', model: 'model' }, lines, top: null }, width);
}

/**
 * Returns a chart of any values. No line is longer than the width or ends in spaces.
 * @param width number of columns of the terminal; the chart is between MIN_WIDTH and MAX_WIDTH wide
 */
export function drawLines({ title, names, lines, top: givenTop }: TerminalPicture, width: number): string {
  const measured = lines.filter(({ value }) => value !== null);
  const labelWidth = Math.max(0, ...lines.map(({ label }) => label.length));
  const chartWidth = Math.min(MAX_WIDTH, Math.max(MIN_WIDTH, width));
  const plotWidth = chartWidth - labelWidth - 2;
  const highest = measured.flatMap(({ interval, value, model }) => [interval?.[1] ?? value ?? 0, model ?? 0]);
  const top = givenTop ?? roundUp(Math.max(0, ...highest));
  const column = (value: number) => Math.round((Math.min(top, Math.max(0, value)) / top) * (plotWidth - 1));
  const drawn = lines.map((line) => {
    const marks = line.value === null ? '' : rowMarks(line, line.value, plotWidth, column);
    return `${line.label.padEnd(labelWidth)}  ${marks}`;
  });
  const indent = ' '.repeat(labelWidth + 2);
  const body = measured.length === 0 ? drawn : [...drawn, ...axis(top, plotWidth, column).map((line) => indent + line)];
  const hasModel = measured.some(({ model }) => model !== null);
  return [...legend(title, hasModel, names, chartWidth), ...body].map((line) => line.trimEnd()).join('\n');
}

/** Returns one line, or two if everything does not fit into one. */
function legend(title: string, hasModel: boolean, names: TerminalPicture['names'], width: number): string[] {
  const model = hasModel ? `   ${GLYPHS.model} ${names.model}   ${GLYPHS.both} both` : '';
  const marks = `${GLYPHS.mean} ${names.value}   ${GLYPHS.left}${GLYPHS.bar}${GLYPHS.right} 95 %${model}`;
  const line = `${title}   ${marks}`;
  return line.length <= width ? [line] : [title, marks];
}

function rowMarks({ interval, model }: TerminalLine, value: number, plotWidth: number, column: (value: number) => number): string {
  const cells = new Array<string>(plotWidth).fill(' ');
  if (interval !== null) {
    const [from, to] = [column(interval[0]), column(interval[1])];
    for (let i = from; i <= to; i++) cells[i] = GLYPHS.bar;
    if (to > from) {
      cells[from] = GLYPHS.left;
      cells[to] = GLYPHS.right;
    }
  }
  const at = column(value);
  if (model !== null) cells[column(model)] = GLYPHS.model;
  cells[at] = model !== null && column(model) === at ? GLYPHS.both : GLYPHS.mean;
  return cells.join('');
}

/** Returns the line of the axis and the line of its labels. */
function axis(top: number, plotWidth: number, column: (value: number) => number): [string, string] {
  const rule = new Array<string>(plotWidth).fill(GLYPHS.axis);
  const labels = new Array<string>(plotWidth).fill(' ');
  for (let tick = 0; tick <= TICKS; tick++) {
    const value = (top * tick) / TICKS;
    const at = column(value);
    rule[at] = GLYPHS.tick;
    const text = `${Number(value.toPrecision(3))}`;
    const start = Math.min(plotWidth - text.length, Math.max(0, at - Math.floor((text.length - 1) / 2)));
    for (let i = 0; i < text.length; i++) labels[start + i] = text.charAt(i);
  }
  return [rule.join(''), labels.join('')];
}
