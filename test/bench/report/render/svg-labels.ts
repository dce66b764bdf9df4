/** Reads the texts of a rendered chart with their outlines, and finds those that cannot be read. It uses none of the charts' layout code. */
import { textWidth } from '../../../../src/bench/report/render/font.ts';

type Corner = readonly [x: number, y: number];

export interface SvgLabel {
  readonly text: string;
  /** The whole label, if `text` is one of its lines. */
  readonly whole: string;
  /** Identifies the axis whose tick it labels; null for other texts. */
  readonly axis: number | null;
  readonly corners: readonly Corner[];
}

interface Group {
  readonly origin: Corner;
  readonly axis: number | null;
}

/** How far letters reach above and below their baseline, as shares of the font size. */
const ASCENT = 0.76;
const DESCENT = 0.2;
const SHARE_BEFORE_ANCHOR: Readonly<Record<string, number>> = { start: 0, middle: 0.5, end: 1 };

export function labelsOf(svg: string): SvgLabel[] {
  const groups: Group[] = [{ origin: [0, 0], axis: null }];
  const labels: SvgLabel[] = [];
  for (const { 0: tag, 1: content, index } of svg.matchAll(/<g\b[^>]*>|<\/g>|<text\b[^>]*(?<!\/)>(.*?)<\/text>/gs)) {
    const parent = groups.at(-1)!;
    if (tag === '</g>') groups.pop();
    else if (content !== undefined) labels.push(...linesOf(tag, content, parent));
    else if (!tag.endsWith('/>')) {
      const axis = tag.includes('role-axis-label') ? index : null;
      groups.push({ origin: transformed([0, 0], tag, parent.origin), axis });
    }
  }
  return labels;
}

function linesOf(tag: string, content: string, { origin, axis }: Group): SvgLabel[] {
  // A white stroke is the edge behind another label.
  if (attribute(tag, 'opacity') === '0' || attribute(tag, 'stroke') === 'white') return [];
  const size = Number.parseFloat(attribute(tag, 'font-size')!);
  const spans = [...content.matchAll(/<tspan([^>]*)>([^<]*)/g)].map(([, own, text]) => ({ dy: attribute(own!, 'dy'), text: text! }));
  const lines = spans.length > 0 ? spans : [{ dy: undefined, text: content }];
  const whole = lines.map(({ text }) => text).join(' ');
  let baseline = 0;
  return lines.flatMap(({ dy, text }) => {
    baseline += Number(dy ?? 0);
    const width = textWidth(text.replaceAll(/&\w+;/g, '>'), size, attribute(tag, 'font-weight'));
    const left = -width * SHARE_BEFORE_ANCHOR[attribute(tag, 'text-anchor') ?? 'start']!;
    const [top, bottom] = [baseline - ASCENT * size, baseline + DESCENT * size];
    const outline: Corner[] = [
      [left, top],
      [left + width, top],
      [left + width, bottom],
      [left, bottom],
    ];
    return text === '' ? [] : { text, whole, axis, corners: outline.map((corner) => transformed(corner, tag, origin)) };
  });
}

function attribute(tag: string, name: string): string | undefined {
  return new RegExp(` ${name}="([^"]*)"`).exec(tag.split('>')[0]!)?.[1];
}

function transformed(corner: Corner, tag: string, origin: Corner): Corner {
  let [x, y] = corner;
  for (const [, kind, numbers] of [...(attribute(tag, 'transform') ?? '').matchAll(/(\w+)\(([^)]*)\)/g)].reverse()) {
    const [first = 0, second = 0] = numbers!.split(',').map(Number);
    const [cos, sin] = [Math.cos((first * Math.PI) / 180), Math.sin((first * Math.PI) / 180)];
    [x, y] = kind === 'rotate' ? [x * cos - y * sin, x * sin + y * cos] : [x + first, y + second];
  }
  return [origin[0] + x, origin[1] + y];
}

/** Two rectangles overlap unless the direction of one of their edges separates them. */
function overlap(a: SvgLabel, b: SvgLabel): boolean {
  return [a, b].every(({ corners }) =>
    [corners[1]!, corners[3]!].every(([x, y]) => {
      const along = (label: SvgLabel) => label.corners.map((corner) => corner[0] * (x - corners[0]![0]) + corner[1] * (y - corners[0]![1]));
      return Math.min(...along(a)) < Math.max(...along(b)) && Math.min(...along(b)) < Math.max(...along(a));
    }),
  );
}

/** Returns a sentence for each label that overlaps another, reaches beyond the picture, or occurs twice on its axis. */
export function labelProblems(svg: string): string[] {
  const [width, height] = /viewBox="0 0 ([\d.]+) ([\d.]+)"/.exec(svg)!.slice(1).map(Number);
  const labels = labelsOf(svg);
  return labels.flatMap((label, index) => {
    const earlier = labels.slice(0, index);
    // Crosses that touch each other can still be read.
    const problems = earlier
      .filter((other) => label.text + other.text !== '××' && overlap(label, other))
      .map((other) => `"${label.text}" overlaps "${other.text}"`);
    if (label.corners.some(([x, y]) => x < 0 || y < 0 || x > width! || y > height!)) problems.push(`"${label.text}" is cut off`);
    const isSame = (other: SvgLabel) => other.axis === label.axis && other.whole === label.whole && other.text === label.text;
    if (label.axis !== null && earlier.some(isSame)) problems.push(`"${label.whole}" is repeated`);
    return problems;
  });
}
