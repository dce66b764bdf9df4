/**
 * The web page of a judged history: the verdicts, and a timeline of each violation or of an order that explains the answers.
 *
 * A timeline has a lane per client and a bar per operation. Its axis shows the order of calls and completions, not the time, because
 * operations of microseconds may be followed by pauses of seconds. All text from outside passes escapeHtml. There are no scripts: details
 * are the titles of the bars.
 *
 * The `outcome` of an operation is `ok`, `fail`, or `info` if it is unknown, and `f` is its kind. `visible` escapes control characters.
 */

import type { Judgement, ShownOperation, ShownOperations, ShownOrder, ShownViolation } from '../../../history/judgement.ts';
import { capitalised, shortened, visible } from '../../../lib/text.ts';
import { escapeHtml, figureElement, page, paragraph, section, table } from '../formats/html.ts';
import { type ColumnDefinition, type Table, tableOf } from '../tables/table.ts';
import { findingText, wrongRead } from './finding.ts';
import {
  conclusionText,
  faultText,
  historyWarnings,
  judgesTable,
  missingOrders,
  momentText,
  orderText,
  orderTitle,
  processText,
  violationTitle,
} from './text.ts';

/** Limits that keep the page small. The JSON document has everything. */
const MAX_VIOLATIONS = 20;
const MAX_BARS = 200;
const LEGEND =
  'In the pictures a lane is a client and a bar an operation, from its call to its completion. ' +
  'What counts is the order of these moments, so they are not to scale. ' +
  'A dashed bar may have happened at any time after its call. Rest the pointer on a bar for its details.';
const ORDER_LEGEND =
  'The numbers are an order in which the operations may have taken effect, each between its call and its completion. ' +
  'One copy that does them one after the other in this order gives every answer that was recorded. ' +
  'An operation without a number failed, was never answered, or need not have happened.';

export function historyHtml(judgement: Judgement, name: string): string {
  return page(`kvctl check-history: ${visible(name)}`, [
    `<header>${paragraph(`kvctl check-history ${visible(name)}`, 'about')}`,
    `<h1>${escapeHtml(capitalised(findingText(judgement)))}.</h1>`,
    judgement.violations.length === 0 ? '' : paragraph(capitalised(conclusionText(judgement)), 'finding'),
    '</header><main>',
    ...sentences([...(judgement.assumptions ?? []), ...historyWarnings(judgement)], 'small'),
    judgementDetails(judgement),
    section('Judges', table(judgesTable(judgement), 'One row per judge')),
    '</main>',
  ]);
}

/** Returns the operations of every violation, or the orders that explain all answers, and the keys that could not be judged. */
export function judgementDetails(judgement: Judgement): string {
  const { violations, undecided, orders, time_unit: unit } = judgement;
  const shown = violations.slice(0, MAX_VIOLATIONS);
  const omitted = violations.length - shown.length;
  const missing = missingOrders(judgement, orders.length);
  const parts = shown.map((violation, i) => violationSection(violation, i, unit));
  if (shown.length + orders.length > 0) parts.push(paragraph(LEGEND, 'small'));
  if (orders.length > 0) parts.push(paragraph(ORDER_LEGEND, 'small'));
  parts.push(...orders.map((order, i) => orderSection(order, i, unit)));
  if (missing !== null) parts.push(paragraph(`${capitalised(missing)}.`, 'small'));
  if (omitted > 0) parts.push(section('More', paragraph(`${omitted} more violations are in the document of -o json.`)));
  if (undecided.length > 0)
    parts.push(section('Not decided', table(undecidedTable(judgement), 'One row per key that could not be judged')));
  return parts.join('\n');
}

function sentences(texts: readonly (string | null)[], style?: string): string[] {
  return texts.flatMap((text) => (text === null ? [] : [paragraph(`${capitalised(visible(text))}.`, style)]));
}

function violationSection(violation: ShownViolation, index: number, unit: Judgement['time_unit']): string {
  const title = violationTitle(violation);
  const picture =
    violation.operations.length > MAX_BARS
      ? paragraph(`Too many operations for a picture (${violation.operations.length}).`, 'small')
      : `<div class="timeline">${figureElement(timelineSvg(violation, unit, [], wrongRead(violation)), `violation-${index}`, `${title}. ${violation.why}`)}</div>`;
  return section(
    capitalised(title),
    paragraph(`${capitalised(visible(violation.why))}.`),
    ...sentences([faultText(violation), violation.hint]),
    picture,
    table(operationsTable(violation, unit), 'The operations, in the order of their calls', 'dense'),
  );
}

function orderSection(order: ShownOrder, index: number, unit: Judgement['time_unit']): string {
  const [title, text] = [orderTitle(order), visible(orderText(order))];
  const picture = figureElement(timelineSvg(order, unit, order.order), `order-${index}`, `${title}. ${text}`);
  return section(capitalised(title), paragraph(`${capitalised(text)}.`), `<div class="timeline">${picture}</div>`);
}

function operationsTable({ operations }: ShownViolation, unit: Judgement['time_unit']): Table {
  const number = { isNumber: true };
  const first = operations[0]?.invoked_at ?? 0;
  const columns: readonly ColumnDefinition<ShownOperation>[] = [
    { ...number, heading: 'line', value: ({ line }) => String(line) },
    { heading: 'client', value: processText },
    { heading: 'operation', value: (operation) => operation.text },
    { ...number, heading: 'called', value: ({ invoked_at: at }) => momentText(at, first, unit) },
    { ...number, heading: 'completed', value: ({ completed_at: at }) => (at === null ? null : momentText(at, first, unit)) },
    { heading: 'version', value: ({ version }) => visibleOrNull(version) },
    { heading: 'node', value: ({ node }) => visibleOrNull(node) },
    { heading: 'error', value: ({ error }) => visibleOrNull(error) },
  ];
  return tableOf(columns, operations);
}

function undecidedTable({ undecided }: Judgement): Table {
  return tableOf<Judgement['undecided'][number]>(
    [
      { heading: 'key', value: ({ key }) => visible(key) },
      { heading: 'check', value: ({ judge }) => judge },
      { heading: 'why', value: ({ why }) => why },
    ],
    undecided,
  );
}

function visibleOrNull(text: string | null): string | null {
  return text === null ? null : visible(text);
}

const LEFT_MARGIN_PX = 120;
const RIGHT_MARGIN_PX = 24;
const TOP_MARGIN_PX = 26;
const LANE_PX = 34;
const BAR_PX = 24;
const AXIS_PX = 30;
/** Bounds of the distance between two moments, in px. */
const MIN_STEP_PX = 34;
const MAX_STEP_PX = 90;
const PAGE_PX = 930;
const CHARACTER_PX = 6.7;
const MAX_LABEL_LENGTH = 40;
const MAX_LANE_NAME_LENGTH = 16;

const FILL = { read: '#00785a', write: '#005a8c', cas: '#8a3f74', delete: '#a84600' } as const;

/** Every rule is limited to timelines, because the style of an SVG element applies to the whole page. */
const STYLE = [
  "text { font: 11px system-ui, 'Segoe UI', Helvetica, Arial, sans-serif; fill: #222; }",
  '.bar text { fill: #fff; }',
  '.bar rect { stroke: #fff; }',
  '.bar:hover rect { stroke: #000; stroke-width: 2; }',
  '.doubt rect { fill-opacity: .75; stroke: #222; stroke-dasharray: 4 3; }',
  '.refused rect { fill-opacity: .55; }',
  '.lane { stroke: #d8d8d4; }',
  '.moment { stroke: #ececea; }',
  '.wrong rect { fill: none; stroke: #b3261e; stroke-width: 3; }',
  '.wrong text { fill: #b3261e; font-weight: 700; }',
  '.mark { stroke: #b3261e; stroke-dasharray: 2 3; }',
  '.mark-text { fill: #b3261e; }',
  '.axis { fill: #5c5c5c; font-size: 10px; }',
  '.effect circle { fill: #fff; stroke: #222; }',
  '.effect text { font-size: 9px; font-weight: 600; }',
]
  .map((rule) => `.operations ${rule}`)
  .join('\n');

/**
 * Returns a timeline as an SVG element.
 * @param order the indexes of the operations in the order in which they took effect
 * @param wrong the operation that is marked, because its answer is wrong
 */
export function timelineSvg(
  { operations, marks }: ShownOperations,
  unit: Judgement['time_unit'],
  order: readonly number[] = [],
  wrong: ShownOperation | null = null,
): string {
  const moments = momentTimes(operations);
  const xs = momentPositions(operations, moments.length);
  const x = (position: number) => xs[position] as number;
  const right = x(moments.length);
  const lanes = clientLanes(operations);
  const bottom = TOP_MARGIN_PX + lanes.length * LANE_PX;
  const width = Math.round(right + RIGHT_MARGIN_PX);
  const height = bottom + AXIS_PX;
  const first = moments[0] ?? 0;
  const laneTop = (lane: number): number => TOP_MARGIN_PX + lane * LANE_PX;
  const wrongFrame = wrong === null ? [] : wrongParts(wrong, laneTop(findLane(lanes, wrong)), x);

  return [
    `<svg class="operations" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" style="max-width:none">` +
      `<style>${STYLE}</style>`,
    ...moments.map((_, position) => `<line class="moment" x1="${x(position)}" x2="${x(position)}" y1="${TOP_MARGIN_PX}" y2="${bottom}"/>`),
    ...lanes.flatMap(({ name, isFirst }, lane) => laneParts(name, isFirst, laneTop(lane), right)),
    // A mark is an injected fault. Its `position` is the index of the next moment, so it stands between that moment and the one before.
    ...marks.map(({ position, text }) => markParts(text, (x(Math.max(0, position - 1)) + x(position)) / 2, bottom)),
    ...lanes.flatMap(({ operations: inLane }, lane) =>
      inLane.map((each) => barParts(each, laneTop(lane), x, moments.length, { first, unit })),
    ),
    ...wrongFrame,
    ...effectParts(operations, order, lanes, x),
    ...axisParts(moments, x, bottom, { first, unit }),
    '</svg>',
  ].join('');
}

interface TimeOrigin {
  /** The time of the first moment, from which the displayed times count. */
  readonly first: number;
  readonly unit: Judgement['time_unit'];
}

/**
 * Returns the time of each call and completion. The fields `call` and `end` of an operation are indexes into this list.
 * `end` is null for an operation that may still take effect, whose bar then reaches to the right end of the timeline.
 */
function momentTimes(operations: readonly ShownOperation[]): number[] {
  const moments: number[] = [];
  for (const { call, end, invoked_at: called, completed_at: completed } of operations) {
    moments[call] = called;
    if (end !== null) moments[end] = completed ?? called;
  }
  return moments;
}

/** Returns the position of each moment and of the right end, in px, so far apart that every label fits its bar. */
function momentPositions(operations: readonly ShownOperation[], moments: number): number[] {
  const evenStepPx = Math.floor((PAGE_PX - LEFT_MARGIN_PX - RIGHT_MARGIN_PX) / moments);
  const steps = Array.from({ length: moments }, () => Math.max(MIN_STEP_PX, Math.min(MAX_STEP_PX, evenStepPx)));
  const spans = operations.map(({ call, end, text }) => ({
    from: call,
    to: end ?? moments,
    needed: barLabel(text).length * CHARACTER_PX + 14,
  }));
  // Widen the shortest bars first, because that also widens the bars that overlap them.
  for (const { from, to, needed } of spans.sort((a, b) => a.to - a.from - (b.to - b.from))) {
    const missing = needed - steps.slice(from, to).reduce((sum, step) => sum + step, 0);
    if (missing > 0) for (let i = from; i < to; i++) steps[i] = (steps[i] as number) + missing / (to - from);
  }
  const positions = [LEFT_MARGIN_PX];
  for (const step of steps) positions.push(Math.round((positions.at(-1) as number) + step));
  return positions;
}

interface Lane {
  readonly name: string;
  /** False for further rows of a client, which it needs if an operation may still take effect while its next ones run. */
  readonly isFirst: boolean;
  readonly operations: ShownOperation[];
}

function clientLanes(operations: readonly ShownOperation[]): Lane[] {
  const lanes: Lane[] = [];
  for (const [name, clientOperations] of Map.groupBy(operations, processText)) {
    const rows: Lane[] = [];
    for (const operation of clientOperations) {
      const free = rows.find(({ operations: inLane }) => inLane.every(({ end }) => end !== null && end < operation.call));
      if (free === undefined) rows.push({ name, isFirst: rows.length === 0, operations: [operation] });
      else free.operations.push(operation);
    }
    lanes.push(...rows);
  }
  return lanes;
}

/** Returns the index of the lane that has the operation. */
function findLane(lanes: readonly Lane[], operation: ShownOperation): number {
  return lanes.findIndex(({ operations }) => operations.includes(operation));
}

function laneParts(name: string, isFirst: boolean, top: number, right: number): string[] {
  const line = `<line class="lane" x1="0" x2="${right}" y1="${top}" y2="${top}"/>`;
  const text = `<text x="8" y="${top + LANE_PX / 2 + 4}">client ${escapeHtml(shortened(name, MAX_LANE_NAME_LENGTH - 1))}</text>`;
  return isFirst ? [line, text] : [];
}

function markParts(text: string, x: number, bottom: number): string {
  const label = escapeHtml(barLabel(text));
  return (
    `<g><title>${escapeHtml(visible(text))}</title>` +
    `<line class="mark" x1="${x}" x2="${x}" y1="${TOP_MARGIN_PX - 6}" y2="${bottom}"/>` +
    `<text class="mark-text" x="${x + 3}" y="${TOP_MARGIN_PX - 9}">${label}</text></g>`
  );
}

const BAR_CLASSES = { ok: 'bar', fail: 'bar refused', info: 'bar doubt' } as const;

function barParts(operation: ShownOperation, top: number, x: (position: number) => number, moments: number, clock: TimeOrigin): string {
  const { call, end, f, outcome, text } = operation;
  const left = x(call) + 1;
  const width = x(end ?? moments) - left - 1;
  return [
    `<g class="${BAR_CLASSES[outcome]}"><title>${escapeHtml(barTooltip(operation, clock))}</title>`,
    `<rect x="${left}" y="${top + (LANE_PX - BAR_PX) / 2}" width="${width}" height="${BAR_PX}" rx="4" fill="${FILL[f]}"/>`,
    `<text x="${left + 6}" y="${top + LANE_PX / 2 + 4}">${escapeHtml(barLabel(text))}</text></g>`,
  ].join('');
}

/** Frames the bar of an operation with a wrong answer, and says so beside it. */
function wrongParts({ call, end }: ShownOperation, top: number, x: (position: number) => number): string[] {
  const [left, right] = [x(call) - 2, x(end ?? call + 1) + 1];
  const frame = `<rect x="${left}" y="${top + (LANE_PX - BAR_PX) / 2 - 3}" width="${right - left}" height="${BAR_PX + 6}" rx="6"/>`;
  return [`<g class="wrong">${frame}<text x="${left - 5}" y="${top + LANE_PX / 2 + 4}" text-anchor="end">wrong</text></g>`];
}

/**
 * Numbers the operations in the order in which they took effect. Each number stands at the earliest possible moment: after the call of its
 * operation, and after the operation before it. Numbers between the same two moments are spread over the room between them.
 */
function effectParts(
  operations: readonly ShownOperation[],
  order: readonly number[],
  lanes: readonly Lane[],
  x: (position: number) => number,
): string[] {
  const effects: { number: number; after: number; lane: number }[] = [];
  for (const index of order) {
    const operation = operations[index] as ShownOperation;
    // `after` is the moment that the number follows.
    const after = Math.max(effects.at(-1)?.after ?? 0, operation.call);
    effects.push({ number: effects.length + 1, after, lane: findLane(lanes, operation) });
  }
  return [...Map.groupBy(effects, (effect) => effect.after)].flatMap(([moment, together]) =>
    together.map(({ number, lane }, i) => {
      const left = Math.round(x(moment) + ((i + 1) / (together.length + 1)) * (x(moment + 1) - x(moment)));
      const top = TOP_MARGIN_PX + lane * LANE_PX + (LANE_PX - BAR_PX) / 2 - 2;
      return (
        `<g class="effect"><circle cx="${left}" cy="${top}" r="7"/>` +
        `<text x="${left}" y="${top + 3}" text-anchor="middle">${number}</text></g>`
      );
    }),
  );
}

/** Returns the title of a bar, one fact per line. */
function barTooltip(operation: ShownOperation, { first, unit }: TimeOrigin): string {
  const { text, invoked_at: called, completed_at: completed, line, completed_line: completedLine, version, node, error, value } = operation;
  const end = completed === null ? 'never completed' : `completed ${momentText(completed, first, unit)} (line ${completedLine})`;
  const facts = [`${text}, by client ${processText(operation)}`, `called ${momentText(called, first, unit)} (line ${line}), ${end}`];
  const isValueCut = text.includes('…');
  if (isValueCut) facts.push(`value ${visible(value)}`);
  if (version !== null) facts.push(`version ${visible(version)}`);
  if (node !== null) facts.push(`node ${visible(node)}`);
  if (error !== null) facts.push(`error ${visible(error)}`);
  return facts.join('\n');
}

function axisParts(moments: readonly number[], x: (position: number) => number, bottom: number, { first, unit }: TimeOrigin): string[] {
  const parts: string[] = [`<line class="lane" x1="0" x2="${x(moments.length)}" y1="${bottom}" y2="${bottom}"/>`];
  let freeFromPx = Number.NEGATIVE_INFINITY;
  for (const [position, time] of moments.entries()) {
    const text = momentText(time, first, unit);
    const halfWidth = (text.length * CHARACTER_PX) / 2;
    const overlapsPrevious = x(position) - halfWidth < freeFromPx;
    if (overlapsPrevious) continue;

    freeFromPx = x(position) + halfWidth + 4;
    parts.push(`<text class="axis" x="${x(position)}" y="${bottom + 16}" text-anchor="middle">${escapeHtml(text)}</text>`);
  }
  return parts;
}

function barLabel(text: string): string {
  return visible(shortened(text, MAX_LABEL_LENGTH - 1));
}
