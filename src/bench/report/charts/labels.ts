/**
 * Places the texts of a plot: the names at the ends of its lines, the values of its points, and the crosses of failed requests. A value
 * without room is left out, because its symbol still has its marks. All positions are in px from the upper left corner of the plot.
 */
import { countText } from '../format.ts';
import { type ChartSpec, COLOR, FONT_SIZE, LINE_HEIGHT, type Size, TEXT, widthOf } from './chart.ts';
import { COLORS, textColor } from './colors.ts';
import { CROSS, type Datum } from './point.ts';
import { positionText, type XAxis } from './x-axis.ts';

interface Area extends Size {
  /** The value at the upper edge. */
  readonly top: number;
  readonly toPx: (x: Datum['x']) => number;
}

interface Label {
  readonly text: string;
  readonly color: string;
  /** The left end, the middle or the right end, as `align` says. */
  readonly left: number;
  readonly align: 'left' | 'center' | 'right';
  readonly middle: number;
  readonly weight: 'bold' | 'normal';
}

/** With more points than this, their values would hide the line. */
const MAX_VALUES = 8;
/** Distance between a name and the end of its line. */
const NAME_GAP = 12;
/** The title of the names may always take this width beside the lines. */
const TITLE_ROOM = 90;
/** Distance between the crosses of several lines at one position. */
const CROSS_PITCH = 12;
/** Distance between the middle of a cross and the bottom of the plot. */
const CROSS_RISE = 11;

/** Single runs have no names, and the legend explains the models that have the colour of a line. */
function namedCurves(data: readonly Datum[]): Datum[][] {
  const named = data.filter(({ role, line }) => role !== 'run' && (role !== 'model' || line === ''));
  return [...Map.groupBy(named, ({ name }) => name).values()];
}

function endOf(curve: readonly Datum[], isLeft: boolean): Datum {
  const inOrder = curve.toSorted((a, b) => (Number(a.x) - Number(b.x)) * (isLeft ? 1 : -1));
  return inOrder.find(({ y }) => y !== null) ?? (inOrder[0] as Datum);
}

/** Returns true if the lines meet at their right ends, but begin apart. Their names then stand at the left. */
export function areNamesLeft(data: readonly Datum[], area: Area): boolean {
  const results = namedCurves(data).filter(([first]) => first?.role === 'main');
  const areApart = (isLeft: boolean): boolean => {
    const heights = results.map((curve) => heightOf(endOf(curve, isLeft).y ?? 0, area)).sort((a, b) => a - b);
    return heights.every((each, index) => index === 0 || each - (heights[index - 1] as number) >= LINE_HEIGHT / 2);
  };
  return !areApart(false) && areApart(true);
}

/** Returns the height in which all names have room. */
export function heightForNames(data: readonly Datum[]): number {
  return (namedCurves(data).length + 1) * LINE_HEIGHT;
}

export function lineLabels(
  data: readonly Datum[],
  area: Area,
  { xAxis, namesTitle }: { xAxis: XAxis; namesTitle: string | undefined },
): ChartSpec[] {
  const isLeft = areNamesLeft(data, area);
  const curves = namedCurves(data);
  const ends = curves.map((curve) => endOf(curve, isLeft));
  const drawn = data.filter(({ y, label }) => y !== null || label !== undefined);
  const edge = (isLeft ? Math.min : Math.max)(...(drawn.length > 0 ? drawn : data).map(({ x }) => area.toPx(x)));
  const crosses = crossLabels(data, area);
  // The names stay above the crosses.
  const lowest = area.height - (crosses.length > 0 ? CROSS_RISE + LINE_HEIGHT : 0);
  const heights = ends.map(({ y }) => heightOf(y ?? 0, area));
  const middles = spreadLabels(heights, LINE_HEIGHT, lowest);
  const hasOwnLabels = data.some(({ label }) => label !== undefined);
  const nameOf = ({ name, line, text, x, y, role }: Datum): string => {
    if (hasOwnLabels) return name;
    const endsEarly = role === 'main' && y !== null && Math.abs(area.toPx(x) - edge) > NAME_GAP;
    const value = endsEarly ? `${text} at ${positionText(x, xAxis)}` : text;
    // Without the colon, the value would be mistaken for a part of a name like `quorum 2`.
    if (line !== '') return `${name}: ${value}`;
    return curves.length > 1 ? `${name} ${value}` : value;
  };
  const names = ends.map((end, index): Label => {
    const style = { color: textColor(end.color), weight: end.role === 'main' ? 'bold' : 'normal' } as const;
    const place = isLeft ? ({ left: edge - NAME_GAP, align: 'right' } as const) : ({ left: edge + NAME_GAP, align: 'left' } as const);
    return { text: nameOf(end), ...style, ...place, middle: middles[index] as number };
  });
  const results = data.filter(({ role }) => role === 'main');
  const hasValues = results.every(({ line }) => line === '') && results.length <= MAX_VALUES;
  const labelled = results.filter((datum) => datum.label !== undefined || (hasValues && datum.y !== null && !ends.includes(datum)));
  const obstacles = curves.filter(([first]) => first?.role !== 'minor');
  const places = labelled.map((datum) => {
    const { free = [], crossed = [] } = Object.groupBy(placesAround(datum, area), (label) =>
      obstacles.some((curve) => isCrossed(label, curve, area)) ? 'crossed' : 'free',
    );
    return [...free, ...crossed];
  });
  const title = namesTitle === undefined ? [] : [titleAbove(names, namesTitle, curves, area)];
  return textLayers(withRoom([...title, ...names, ...crosses], places));
}

/** Returns the title of the names. A long one reaches into the plot instead of widening the chart, and rises until no curve crosses it. */
function titleAbove(names: readonly Label[], text: string, curves: readonly (readonly Datum[])[], area: Area): Label {
  const highest = names.reduce((a, b) => (b.middle < a.middle ? b : a));
  const room = Math.max(TITLE_ROOM, ...names.map((name) => widthOf(name.text)));
  let title: Label = { ...highest, text, color: COLORS.quiet, weight: 'normal', middle: highest.middle - LINE_HEIGHT };
  if (widthOf(text) > room) {
    const isRight = highest.align === 'left';
    title = { ...title, left: highest.left + (isRight ? room : -room), align: isRight ? 'right' : 'left' };
  }
  while (curves.some((curve) => isCrossed(title, curve, area))) title = { ...title, middle: title.middle - LINE_HEIGHT / 2 };
  // The title of the vertical axis stands above the left half of the plot.
  const meetsAxisTitle = title.middle < 0 && extentOf(title).to > 0 && extentOf(title).from < area.width / 2;
  return meetsAxisTitle ? { ...title, middle: -2 * LINE_HEIGHT } : title;
}

/** Returns the places at which the value of a point can stand, the best first. */
function placesAround({ x, y, text, label, color, high }: Datum, area: Area): Label[] {
  const style = { text: label ?? text, color: textColor(color), weight: 'bold' } as const;
  const [left, middle] = [area.toPx(x), heightOf(y ?? 0, area)];
  const beside = (dy: number): Label[] => [
    { ...style, left: left - 8, align: 'right', middle: middle + dy },
    { ...style, left: left + 8, align: 'left', middle: middle + dy },
  ];
  const above: Label = { ...style, left, align: 'center', middle: heightOf(high ?? y ?? 0, area) - 14 };
  return [...beside(-12), ...beside(12), above].filter((place) => place.middle < area.height - 6);
}

function isCrossed(label: Label, curve: readonly Datum[], area: Area): boolean {
  const corners = curve.flatMap(({ x, y }) => (y === null ? [] : { x: area.toPx(x), y: heightOf(y, area) })).sort((a, b) => a.x - b.x);
  const { from, to } = extentOf(label);
  return corners.slice(1).some((end, index) => {
    const start = corners[index] as typeof end;
    if (end.x <= from || start.x >= to) return false;
    const ends = [Math.max(from, start.x), Math.min(to, end.x)];
    const heights = ends.map((x) => start.y + ((end.y - start.y) * (x - start.x)) / (end.x - start.x));
    return Math.min(...heights) < label.middle + 7 && Math.max(...heights) > label.middle - 7;
  });
}

/** Returns a cross at the bottom for each point with failed requests. Those of a single line also count the requests, if there is room. */
function crossLabels(data: readonly Datum[], { toPx, height }: Area): Label[] {
  const failing = data.filter(({ failures }) => failures !== undefined);
  const rightmost = Math.max(...data.map(({ x }) => toPx(x)));
  const crosses = failing.map((datum): Label => {
    const beside = failing.filter(({ x }) => x === datum.x);
    // The last cross of a group stays clear of the names.
    const last = Math.min(toPx(datum.x) + ((beside.length - 1) / 2) * CROSS_PITCH, rightmost);
    const left = last - (beside.length - 1 - beside.indexOf(datum)) * CROSS_PITCH;
    const color = datum.line === '' ? COLORS.bad : textColor(datum.color);
    return { text: CROSS, color, left, align: 'center', middle: height - CROSS_RISE, weight: 'bold' };
  });
  const counted = failing.map(({ failures }, index): Label[] => {
    const cross = {
      ...(crosses[index] as Label),
      text: `${CROSS} ${failures?.failed === failures?.requests ? 'all' : countText(failures?.failed ?? 0)} failed`,
    };
    return [cross, { ...cross, align: 'left', left: cross.left - 5 }];
  });
  const shown = withRoom([], counted);
  return failing.every(({ line }) => line === '') && shown.length === failing.length ? shown : crosses;
}

/** Writes its value above each bar, the results first. A cross that has no room beside its value stands alone. */
export function barLabels(data: readonly (Datum & { readonly dx: number })[], area: Area): ChartSpec[] {
  const rank = ({ failures, role }: Datum): number => Number(failures === undefined) + Number(role !== 'main');
  const places = data
    .toSorted((a, b) => rank(a) - rank(b))
    .map(({ x, dx, y, high, text, failures, color, hasSign }): Label[] => {
      const middle = Math.max(0, heightOf(high ?? y ?? 0, area) - (hasSign ? 15 : 9));
      const label = { text, color: textColor(color), left: area.toPx(x) + dx, align: 'center', middle, weight: 'bold' } as const;
      return failures === undefined ? [label] : [`${text} ${CROSS}`, CROSS].map((each) => ({ ...label, text: each }));
    });
  const crosses = places.flatMap(([, cross]) => cross ?? []);
  const shown = withRoom([], places);
  const hasAllCrosses = shown.filter(({ text }) => text.endsWith(CROSS)).length === crosses.length;
  return textLayers(hasAllCrosses ? shown : withRoom(crosses, places));
}

function heightOf(value: number, { height, top }: Area): number {
  return height * (1 - value / top);
}

/** Adds to the `fixed` labels the first free place of each further label. No label reaches the numbers of the vertical axis. */
function withRoom(fixed: readonly Label[], further: readonly (readonly Label[])[]): Label[] {
  const shown = [...fixed];
  for (const places of further) {
    const free = places.find((label) => extentOf(label).from >= -4 && label.middle >= 0 && !shown.some((other) => overlap(label, other)));
    if (free !== undefined) shown.push(free);
  }
  return shown;
}

function extentOf({ text, left, align }: Label): { from: number; to: number } {
  const width = widthOf(text) + 2;
  const from = left - { left: 0, center: width / 2, right: width }[align];
  return { from, to: from + width };
}

function overlap(a: Label, b: Label): boolean {
  const [one, other] = [extentOf(a), extentOf(b)];
  return one.from < other.to && other.from < one.to && Math.abs(a.middle - b.middle) < LINE_HEIGHT - 2;
}

/** Draws each label over a white copy of itself, so that it stands out from the lines behind it. */
function textLayers(labels: readonly Label[]): ChartSpec[] {
  const values = labels.map((label) => ({ ...label, left: Math.round(label.left), middle: Math.round(label.middle) }));
  const place = { x: { expr: 'datum.left' }, y: { expr: 'datum.middle' }, align: { expr: 'datum.align' }, baseline: 'middle' };
  const fontSize = { expr: `datum.text === '${CROSS}' ? 15 : ${FONT_SIZE}` };
  const mark = { type: 'text', ...place, fontWeight: { expr: 'datum.weight' }, fontSize };
  const edge = { mark: { ...mark, color: 'white', stroke: 'white', strokeWidth: 3, strokeJoin: 'round' } };
  return values.length === 0 ? [] : [{ data: { values }, encoding: { text: TEXT }, layer: [edge, { mark, encoding: { color: COLOR } }] }];
}

/**
 * Returns positions between 0 and `most` that are at least `gap` apart, in the order of the values, and as near to them as possible by
 * least squares. With a gap of 10, the values 50 and 52 get 46 and 56.
 *
 * It first subtracts i gaps from the i-th lowest value, so that the results only have to ascend. Neighbours that descend are merged into a
 * *pool*, whose members all get their mean (isotonic regression by "pool adjacent violators"). Then the gaps are added again.
 */
export function spreadLabels(values: readonly number[], gap: number, most: number): number[] {
  const order = values.map((value, index) => ({ value, index })).sort((a, b) => a.value - b.value);
  const pools: { sum: number; size: number }[] = [];
  order.forEach(({ value }, i) => {
    let pool = { sum: value - i * gap, size: 1 };
    for (let below = pools.at(-1); below !== undefined && below.sum / below.size > pool.sum / pool.size; below = pools.at(-1)) {
      pools.pop();
      pool = { sum: below.sum + pool.sum, size: below.size + pool.size };
    }
    pools.push(pool);
  });
  const highestAllowed = Math.max(0, most - (values.length - 1) * gap);
  const shifted = pools.flatMap(({ sum, size }) => new Array<number>(size).fill(Math.min(highestAllowed, Math.max(0, sum / size))));
  const positions = new Array<number>(values.length);
  order.forEach(({ index }, i) => {
    positions[index] = (shifted[i] as number) + i * gap;
  });
  return positions;
}
