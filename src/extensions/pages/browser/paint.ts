/**
 * Draws what moves, on two canvases: the records on their way, and the last
 * minute. It reads no clock and keeps nothing between two pictures.
 */

import { reachableFollowers } from '../../../cluster/model/diagnosis.ts';
import type { Ms } from '../../../lib/units.ts';
import type { ClusterLine } from '../model/dashboard-protocol.ts';
import { predictedMs } from './costs.ts';
import type { Column } from './matrix.ts';
import { ms } from './milliseconds.ts';
import type { ShownWithCluster } from './shown.ts';
import type { Feed } from './state.ts';

export interface Box {
  readonly left: number;
  readonly top: number;
  readonly right: number;
  readonly bottom: number;
}

/** Where the parts of the picture are on its canvas, in px. The nodes are in their order. */
export interface Places {
  readonly clients: Box;
  readonly nodes: readonly Box[];
}

/** What a picture is drawn with: the colours of style.css by their names there, without the dashes. */
export interface Brush {
  readonly context: CanvasRenderingContext2D;
  readonly width: number;
  readonly height: number;
  /** Size of the page's text, in px. */
  readonly rem: number;
  readonly font: string;
  readonly color: (name: Color) => string;
}

export type Color = 'paper' | 'ink' | 'faint' | 'rule' | 'blue' | 'pale' | 'orange' | 'bad';

interface Point {
  readonly x: number;
  readonly y: number;
}
/** A cubic Bézier curve: its ends, and the two points that bend it. */
type Curve = readonly [Point, Point, Point, Point];

/** How long a request is seen on its way to the leader, and the acknowledgement on its way back. Both take less than a millisecond. */
const REQUEST_MS: Ms = 250;

/** The writes whose messages are drawn, as they are at `nowMs`. */
interface Traffic {
  readonly writes: readonly Column[];
  readonly nowMs: Ms;
}

/** Draws the links between the clients, the leader and its followers, and what travels on them. */
export function paintLinks(brush: Brush, places: Places, { cluster, state }: ShownWithCluster, { writes, nowMs }: Traffic): void {
  const { rem } = brush;
  const { clients, nodes } = places;
  const leaderIndex = cluster.nodes.findIndex(({ id }) => id === (cluster.leader ?? cluster.lastLeader));
  const leader = nodes[leaderIndex];
  if (leader === undefined) return;
  const hasLeader = cluster.leader !== null;
  const isLeaderCutOff = cluster.nodes[leaderIndex]?.condition === 'cut off';
  const reachable = new Set(reachableFollowers(cluster).map(({ id }) => id));

  const workingLinks = new Map<string, Curve>();
  for (const [index, { id, condition }] of cluster.nodes.entries()) {
    const node = nodes[index];
    if (node === undefined || index === leaderIndex) continue;
    const link = curveBetween(leader, node, rem, Math.abs(index - leaderIndex) / nodes.length);
    const isWorking = hasLeader && reachable.has(id);
    drawCurve(brush, link, isWorking, Math.min(1, 8 / nodes.length));
    if (isWorking) workingLinks.set(id, link);
    else if (hasLeader && (condition === 'cut off' || isLeaderCutOff)) drawCross(brush, pointOn(link, 0.5), rem / 3);
  }

  // The clients have a link only where the layout puts them left of the leader.
  const clientLink = clients.right < leader.left ? paintClientLink(brush, clients, leader, hasLeader) : null;
  if (!hasLeader) return;
  const indexes = new Map(cluster.nodes.map(({ id }, index) => [id, index]));
  const requestMs = REQUEST_MS * Math.min(1, state.speed);
  for (const column of writes) {
    const ageMs = nowMs - column.write.atMs;
    // The messages of an earlier leader have ended with it.
    if (column.isInherited) continue;
    const awaiting = [...workingLinks].filter(([id]) => !column.has[indexes.get(id) ?? -1]);
    paintReplication(brush, awaiting, column, ageMs);
    if (clientLink !== null) paintRequest(brush, clientLink, column, { ageMs, requestMs });
  }
}

/** Draws the link from the clients to the leader, and returns it. Only a link that is nearly level gets labels. */
function paintClientLink(brush: Brush, clients: Box, leader: Box, hasLeader: boolean): Curve {
  const { rem } = brush;
  const leaderEnd = { x: leader.left, y: (leader.top + leader.bottom) / 2 };
  const clientEnd = { x: clients.right, y: Math.min(clients.bottom, Math.max(clients.top, leaderEnd.y)) };
  const middleX = (clientEnd.x + leaderEnd.x) / 2;
  const link: Curve = [clientEnd, { x: middleX, y: clientEnd.y }, { x: middleX, y: leaderEnd.y }, leaderEnd];
  drawCurve(brush, link, hasLeader);
  if (hasLeader && Math.abs(leaderEnd.y - clientEnd.y) < rem) {
    drawText(brush, 'write', { x: clientEnd.x + rem * 0.3, y: clientEnd.y - rem * 0.8 }, { color: 'faint' });
    drawText(brush, 'stored', { x: clientEnd.x + rem * 0.3, y: clientEnd.y + rem * 0.9 }, { color: 'blue' });
  }
  return link;
}

/** Draws a dot on each link on which the write is still under way. */
function paintReplication(brush: Brush, links: readonly (readonly [string, Curve])[], { write, fate }: Column, ageMs: Ms): void {
  for (const [id, link] of links) {
    const times = write.followers[id];
    if (times === undefined) continue;
    const transitMs = times.ackedMs ?? times.delayMs;
    if (ageMs < transitMs) drawDot(brush, fate === 'waits' ? 'blue' : 'pale', pointOn(link, ageMs / transitMs), 0.26);
  }
}

/** Draws the request on its way to the leader, and later the response on its way back. Each takes `requestMs`. */
function paintRequest(brush: Brush, link: Curve, { write }: Column, { ageMs, requestMs }: Record<'ageMs' | 'requestMs', Ms>): void {
  if (ageMs < requestMs) drawDot(brush, 'ink', pointOn(link, ageMs / requestMs), 0.34);
  const sinceResponseMs = ageMs - (write.endedMs ?? Number.POSITIVE_INFINITY);
  if (sinceResponseMs >= 0 && sinceResponseMs < requestMs)
    drawDot(brush, write.ended === 'ok' ? 'blue' : 'bad', pointOn(link, 1 - sinceResponseMs / requestMs), 0.34);
}

function drawCurve({ context, rem, color }: Brush, [from, bend, bendBack, to]: Curve, isSolid: boolean, width = 1): void {
  context.setLineDash(isSolid ? [] : [rem / 8, rem / 2.6]);
  context.lineWidth = rem * 0.11 * width;
  context.strokeStyle = color('rule');
  context.beginPath();
  context.moveTo(from.x, from.y);
  context.bezierCurveTo(bend.x, bend.y, bendBack.x, bendBack.y, to.x, to.y);
  context.stroke();
  context.setLineDash([]);
}

/**
 * Returns the link between two nodes, along their left sides. `fraction`, from 0 to 1, is how far it bends, so that links do not overlap.
 */
function curveBetween(leader: Box, node: Box, rem: number, fraction: number): Curve {
  const middle = ({ top, bottom }: Box): number => (top + bottom) / 2;
  const [from, to] = [
    { x: leader.left, y: middle(leader) + Math.sign(node.top - leader.top) * rem * 0.4 },
    { x: node.left, y: middle(node) },
  ];
  const x = node.left - Math.min(2.2 * rem, 0.9 * node.left) * (0.27 + 0.73 * fraction);
  return [from, { x, y: from.y }, { x, y: to.y }, to];
}

function pointOn([a, b, c, d]: Curve, fraction: number): Point {
  const rest = 1 - fraction;
  const [wa, wb, wc, wd] = [rest ** 3, 3 * rest * rest * fraction, 3 * rest * fraction * fraction, fraction ** 3];
  return { x: wa * a.x + wb * b.x + wc * c.x + wd * d.x, y: wa * a.y + wb * b.y + wc * c.y + wd * d.y };
}

/** Height from which the chart has labels for the shortest and the longest time. */
const LABELLED_REM = 4;

/** Where the chart of the last minute has its parts, in px. */
interface MinuteChart {
  readonly left: number;
  readonly right: number;
  readonly top: number;
  readonly bottom: number;
  readonly xOf: (atMs: Ms) => number;
  readonly yOf: (latencyMs: Ms) => number;
}

/** Draws the minute that ends at `endMs`. */
export function paintMinute(brush: Brush, { feed, scaleMs }: ShownWithCluster, endMs: Ms): void {
  const { rem, width, height } = brush;
  const [left, right, top, bottom] = [0, width, rem * 1.2, height - rem * 0.3];
  const chart: MinuteChart = {
    left,
    right,
    top,
    bottom,
    xOf: (atMs) => Math.max(left, right - ((endMs - atMs) / feed.spanMs) * (right - left)),
    yOf: (latencyMs) => bottom - Math.min(1.05, latencyMs / scaleMs) * (bottom - top) * 0.95,
  };
  const failures = paintWrites(brush, chart, feed, endMs);
  paintPrediction(brush, chart, feed.clusters, endMs);
  const marks = feed.marks
    .filter(({ atMs }) => atMs <= endMs && atMs >= endMs - feed.spanMs)
    .map(({ atMs, text }) => ({ x: chart.xOf(atMs), text }));
  for (const { x } of marks) paintMarkLine(brush, x);
  // During a lesson, the chart is too low for the labels of the axis.
  const ticks = height < LABELLED_REM * rem ? [] : [0, scaleMs];
  const axis = ticks.map((latencyMs) =>
    drawText(brush, `${ms(latencyMs)} ms`, { x: left, y: chart.yOf(latencyMs) }, { color: 'faint', hasBackground: true }),
  );
  labelMarks(brush, marks, [...axis, ...labelFailures(brush, chart, failures, feed)]);
}

/** Returns the points of the writes that failed. */
function paintWrites(brush: Brush, { xOf, yOf }: MinuteChart, feed: Feed, endMs: Ms): readonly Point[] {
  const { context, rem } = brush;
  const isOver = (atMs: Ms, endedMs: Ms): boolean => atMs + endedMs <= endMs && atMs >= endMs - feed.spanMs;
  const failures: Point[] = [];
  context.globalAlpha = 0.55;
  for (const { atMs, endedMs, ended, lostMs } of feed.writes) {
    // A write with the ending `error` is drawn with the refused ones.
    if (endedMs === null || !isOver(atMs, endedMs) || ended === 'client_left' || ended === 'error') continue;
    const point = { x: xOf(atMs), y: yOf(endedMs) };
    if (ended === 'ok') drawDot(brush, lostMs === undefined ? 'blue' : 'bad', point, 0.15);
    else failures.push(point);
  }
  context.globalAlpha = 1;
  for (const { atMs, endedMs } of feed.refused) if (isOver(atMs, endedMs)) failures.push({ x: xOf(atMs), y: yOf(endedMs) });
  for (const point of failures) drawCross(brush, point, rem * 0.2, 0.09);
  return failures;
}

function labelFailures(brush: Brush, { bottom, right }: MinuteChart, failures: readonly Point[], feed: Feed): readonly Box[] {
  const { rem } = brush;
  return groupByDistance(failures, rem * 5).map((group) => {
    const lowest = Math.max(...group.map(({ y }) => y));
    const middle = ((group[0]?.x ?? 0) + (group.at(-1)?.x ?? 0)) / 2;
    const place = {
      x: Math.max(rem * 2.3, Math.min(middle, right - rem * 2.3)),
      y: lowest + rem * 1.5 < bottom ? lowest + rem * 0.9 : lowest - rem * 0.9,
    };
    return drawText(brush, isEveryWriteShown(feed) ? `${group.length} failed` : 'failed', place, {
      align: 'center',
      color: 'bad',
      isBold: true,
      hasBackground: true,
    });
  });
}

/** Above this number of writes per second the stream has only a sample, so a count of failures would be too low. */
const COUNTABLE_RATE = 100;

function isEveryWriteShown({ atMs, spanMs, clusters }: Feed): boolean {
  const first = clusters.findLastIndex((line) => line.atMs < atMs - spanMs);
  return clusters
    .slice(Math.max(0, first))
    .every(({ cluster }) => cluster === null || (cluster.stride === 1 && cluster.rate <= COUNTABLE_RATE));
}

/** Returns the points from left to right, in groups between which nothing failed for a while. */
function groupByDistance(points: readonly Point[], gap: number): readonly (readonly Point[])[] {
  const groups: Point[][] = [];
  for (const point of [...points].sort((a, b) => a.x - b.x)) {
    const last = groups.at(-1);
    if (last !== undefined && point.x - (last.at(-1)?.x ?? 0) < gap) last.push(point);
    else groups.push([point]);
  }
  return groups;
}

/**
 * Draws what the delays predict for the quorum that was in force: a line that
 * steps with each change, and is missing where writes had to fail.
 */
function paintPrediction(brush: Brush, { xOf, yOf, left }: MinuteChart, clusters: readonly ClusterLine[], nowMs: Ms): void {
  clusters.forEach(({ atMs, cluster }, index) => {
    const expectedMs = cluster === null ? null : predictedMs(cluster);
    const until = Math.min(nowMs, clusters[index + 1]?.atMs ?? nowMs);
    if (expectedMs === null || xOf(until) <= left || atMs >= until) return;
    const y = yOf(expectedMs);
    drawLine(brush, 'orange', 0.19, [
      { x: xOf(atMs), y },
      { x: xOf(until), y },
    ]);
  });
}

function paintMarkLine(brush: Brush, x: number): void {
  const { context, rem, height } = brush;
  context.setLineDash([rem / 8, rem / 5]);
  drawLine(brush, 'faint', 0.07, [
    { x, y: 0 },
    { x, y: height },
  ]);
  context.setLineDash([]);
}

/** The middles of the rows in which marks have their labels, from the top. */
const LABEL_ROWS_REM = [0.5, 1.4, 2.3];

/**
 * Puts each label directly beside its mark, in the highest row where it covers no other text. The newest marks come first, and a
 * label without such a place is left out.
 */
function labelMarks(brush: Brush, marks: readonly { readonly x: number; readonly text: string }[], texts: readonly Box[]): void {
  const { rem, width, height } = brush;
  const taken = [...texts];
  const isFree = (box: Box): boolean =>
    box.left >= 0 && box.right <= width && box.bottom <= height && !taken.some((other) => overlap(box, other));
  for (const { x, text } of [...marks].reverse()) {
    const places = LABEL_ROWS_REM.flatMap((row) => [
      { x: x + rem * 0.25, y: row * rem, align: 'left' } as const,
      { x: x - rem * 0.25, y: row * rem, align: 'right' } as const,
    ]);
    const place = places.find((each) => isFree(boxOf(brush, text, each, { align: each.align, isBold: true })));
    if (place === undefined) continue;
    const box = drawText(brush, text, place, { align: place.align, isBold: true, hasBackground: true });
    // Shows to which of several lines the label belongs.
    drawLine(brush, 'ink', 0.12, [
      { x, y: box.top },
      { x, y: box.bottom },
    ]);
    taken.push(box);
  }
}

function overlap(a: Box, b: Box): boolean {
  return a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
}

function drawDot({ context, rem, color }: Brush, name: Color, { x, y }: Point, radiusRem: number): void {
  context.fillStyle = color(name);
  context.beginPath();
  context.arc(x, y, rem * radiusRem, 0, 2 * Math.PI);
  context.fill();
}

function drawCross(brush: Brush, { x, y }: Point, size: number, widthRem = 0.16): void {
  drawLine(brush, 'bad', widthRem, [
    { x: x - size, y: y - size },
    { x: x + size, y: y + size },
  ]);
  drawLine(brush, 'bad', widthRem, [
    { x: x + size, y: y - size },
    { x: x - size, y: y + size },
  ]);
}

function drawLine({ context, rem, color }: Brush, name: Color, widthRem: number, [from, to]: readonly [Point, Point]): void {
  context.strokeStyle = color(name);
  context.lineWidth = rem * widthRem;
  context.beginPath();
  context.moveTo(from.x, from.y);
  context.lineTo(to.x, to.y);
  context.stroke();
}

interface TextOptions {
  readonly align?: 'left' | 'center' | 'right';
  readonly color?: Color;
  readonly isBold?: boolean;
  /** True to hide what is behind the words. */
  readonly hasBackground?: boolean;
}

/** Sets the font, and returns the room that the text needs, with a margin. */
function boxOf(brush: Brush, text: string, { x, y }: Point, { align = 'left', isBold = false }: TextOptions): Box {
  const { context, rem } = brush;
  context.font = fontOf(brush, isBold);
  const width = context.measureText(text).width + rem * 0.4;
  const left = x - { left: rem * 0.2, center: width / 2, right: width - rem * 0.2 }[align];
  return { left, right: left + width, top: y - rem * 0.42, bottom: y + rem * 0.42 };
}

function drawText(brush: Brush, text: string, point: Point, options: TextOptions): Box {
  const { context } = brush;
  const { align = 'left', color = 'ink', hasBackground = false } = options;
  const box = boxOf(brush, text, point, options);
  context.textAlign = align;
  context.textBaseline = 'middle';
  if (hasBackground) {
    context.fillStyle = brush.color('paper');
    context.fillRect(box.left, box.top, box.right - box.left, box.bottom - box.top);
  }
  context.fillStyle = brush.color(color);
  context.fillText(text, point.x, point.y);
  return box;
}

function fontOf({ rem, font }: Brush, isBold: boolean): string {
  return `${isBold ? 600 : 400} ${rem * 0.75}px ${font}`;
}
