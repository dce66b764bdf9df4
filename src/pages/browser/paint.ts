/**
 * Draws what moves, on two canvases: the records on their way, and the last
 * minute. It reads no clock and keeps nothing between two pictures.
 */

import type { ClusterLine } from '../../cluster/model/dashboard-protocol.ts';
import { reachableFollowers } from '../../cluster/model/diagnosis.ts';
import type { Ms } from '../../lib/units.ts';
import { predictedMs } from './costs.ts';
import { ms } from './element.ts';
import type { Column } from './matrix.ts';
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
  const areClientsLeftOfLeader = clients.right < leader.left;
  const reached = new Set(reachableFollowers(cluster).map(({ id }) => id));
  const links = cluster.nodes.map(({ id }, index): Curve | null => {
    const node = nodes[index];
    if (node === undefined || index === leaderIndex) return null;
    const link = curveBetween(leader, node, rem, Math.abs(index - leaderIndex) / nodes.length);
    drawCurve(brush, link, hasLeader && reached.has(id), Math.min(1, 8 / nodes.length));
    if (
      hasLeader &&
      !reached.has(id) &&
      (cluster.nodes[index]?.condition === 'cut off' || cluster.nodes[leaderIndex]?.condition === 'cut off')
    )
      drawCross(brush, pointOn(link, 0.5), rem / 3);
    return link;
  });
  const leaderEnd = { x: leader.left, y: (leader.top + leader.bottom) / 2 };
  const clientEnd = { x: clients.right, y: Math.min(clients.bottom, Math.max(clients.top, leaderEnd.y)) };
  const request: Curve = [
    clientEnd,
    { x: (clientEnd.x + leaderEnd.x) / 2, y: clientEnd.y },
    { x: (clientEnd.x + leaderEnd.x) / 2, y: leaderEnd.y },
    leaderEnd,
  ];
  if (areClientsLeftOfLeader) drawCurve(brush, request, hasLeader);
  if (!hasLeader) return;
  if (areClientsLeftOfLeader && Math.abs(leaderEnd.y - clientEnd.y) < rem) {
    drawText(brush, 'write', { x: clientEnd.x + rem * 0.3, y: clientEnd.y - rem * 0.8 }, { color: 'faint' });
    drawText(brush, 'stored', { x: clientEnd.x + rem * 0.3, y: clientEnd.y + rem * 0.9 }, { color: 'blue' });
  }
  const shownMs = REQUEST_MS * Math.min(1, state.speed);
  for (const { write: shown, fate } of writes) {
    const ageMs = nowMs - shown.atMs;
    for (const [index, { id }] of cluster.nodes.entries()) {
      const [link, times] = [links[index], shown.followers[id]];
      if (!link || times === undefined || !reached.has(id)) continue;
      const transitMs = times.ackedMs ?? times.delayMs;
      if (ageMs < transitMs) drawDot(brush, fate === 'waits' ? 'blue' : 'pale', pointOn(link, ageMs / transitMs), 0.26);
    }
    if (!areClientsLeftOfLeader) continue;
    if (ageMs < shownMs) drawDot(brush, 'ink', pointOn(request, ageMs / shownMs), 0.34);
    const sinceResponseMs = ageMs - (shown.endedMs ?? Number.POSITIVE_INFINITY);
    if (sinceResponseMs >= 0 && sinceResponseMs < shownMs) {
      const { x, y } = pointOn(request, 1 - sinceResponseMs / shownMs);
      drawDot(brush, shown.ended === 'ok' ? 'blue' : 'bad', { x, y }, 0.34);
    }
  }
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
  paintWrites(brush, chart, feed, endMs);
  paintPrediction(brush, chart, feed.clusters, endMs);
  paintMarks(brush, chart, feed, endMs);
  // During a lesson, the chart is too low for the labels of the axis.
  if (height < LABELLED_REM * rem) return;
  for (const latencyMs of [0, scaleMs])
    drawText(brush, `${ms(latencyMs)} ms`, { x: left, y: chart.yOf(latencyMs) }, { color: 'faint', hasBackground: true });
}

function paintWrites(brush: Brush, { xOf, yOf, bottom, right }: MinuteChart, feed: Feed, endMs: Ms): void {
  const { context, rem } = brush;
  const isOver = (atMs: Ms, endedMs: Ms): boolean => atMs + endedMs <= endMs && atMs >= endMs - feed.spanMs;
  const failures: Point[] = [];
  context.globalAlpha = 0.55;
  for (const { atMs, endedMs, ended, lostMs } of feed.writes) {
    if (endedMs === null || !isOver(atMs, endedMs) || ended === 'client_left') continue;
    const point = { x: xOf(atMs), y: yOf(endedMs) };
    if (ended === 'ok') drawDot(brush, lostMs === undefined ? 'blue' : 'bad', point, 0.15);
    else failures.push(point);
  }
  context.globalAlpha = 1;
  for (const { atMs, endedMs } of feed.refused) if (isOver(atMs, endedMs)) failures.push({ x: xOf(atMs), y: yOf(endedMs) });
  for (const point of failures) drawCross(brush, point, rem * 0.2, 0.09);
  for (const group of groupByDistance(failures, rem * 2)) {
    const lowest = Math.max(...group.map(({ y }) => y));
    const middle = ((group[0]?.x ?? 0) + (group.at(-1)?.x ?? 0)) / 2;
    const place = { x: Math.min(middle, right - rem * 2), y: lowest + rem * 1.5 < bottom ? lowest + rem * 0.9 : lowest - rem * 0.9 };
    drawText(brush, isEveryWriteShown(feed) ? `${group.length} failed` : 'failed', place, {
      align: 'center',
      color: 'bad',
      isBold: true,
      hasBackground: true,
    });
  }
}

/** Above this number of writes per second the stream has only a sample, so a count of failures would be too low. */
const COUNTABLE_RATE = 100;

function isEveryWriteShown({ clusters }: Feed): boolean {
  return clusters.every(({ cluster }) => cluster === null || (cluster.stride === 1 && cluster.rate <= COUNTABLE_RATE));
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
    const expectedMs = cluster === null || cluster.leader === null ? null : predictedMs(cluster);
    const until = Math.min(nowMs, clusters[index + 1]?.atMs ?? nowMs);
    if (expectedMs === null || xOf(until) <= left || atMs >= until) return;
    const y = yOf(expectedMs);
    drawLine(brush, 'orange', 0.19, [
      { x: xOf(atMs), y },
      { x: xOf(until), y },
    ]);
  });
}

/** The label of one or more events that are too close for separate labels. `first` and `last` are the x positions of their lines. */
interface MarkLabel {
  readonly first: number;
  last: number;
  text: string;
}

function paintMarks(brush: Brush, { xOf, right }: MinuteChart, { marks, spanMs }: Feed, endMs: Ms): void {
  const { context, rem, height } = brush;
  context.font = fontOf(brush, true);
  const gap = rem * 0.3;
  const endOf = ({ last, text }: MarkLabel): number => last + 2 * gap + context.measureText(text).width;
  const groups: MarkLabel[] = [];
  const join = (group: MarkLabel, last: number, text: string): void => void Object.assign(group, { last, text: `${group.text}, ${text}` });
  for (const { atMs, text } of marks) {
    if (atMs > endMs || atMs < endMs - spanMs) continue;
    const [x, group] = [xOf(atMs), groups.at(-1)];
    context.setLineDash([rem / 8, rem / 5]);
    drawLine(brush, 'faint', 0.07, [
      { x, y: 0 },
      { x, y: height },
    ]);
    context.setLineDash([]);
    if (group !== undefined && endOf(group) > x) join(group, x, text);
    else groups.push({ first: x, last: x, text });
  }
  // The newest name stands to the left of its lines if it would leave the chart. It needs room there, too.
  const startOf = (group: MarkLabel): number => group.first - (endOf(group) - group.last);
  while (groups.length >= 2) {
    const [older, newest] = groups.slice(-2) as [MarkLabel, MarkLabel];
    const overlaps = endOf(newest) > right && startOf(newest) < endOf(older);
    if (!overlaps) break;
    join(older, newest.last, newest.text);
    groups.pop();
  }
  for (const group of groups) {
    const x = endOf(group) > right ? Math.max(0, startOf(group) + gap) : group.last + gap;
    drawText(brush, group.text, { x, y: rem * 0.6 }, { isBold: true, hasBackground: true });
  }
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

function drawText(
  brush: Brush,
  text: string,
  { x, y }: Point,
  { align = 'left', color = 'ink', isBold = false, hasBackground = false }: TextOptions,
): void {
  const { context, rem } = brush;
  context.font = fontOf(brush, isBold);
  context.textAlign = align;
  context.textBaseline = 'middle';
  if (hasBackground) {
    const width = context.measureText(text).width + rem * 0.4;
    context.fillStyle = brush.color('paper');
    const before = { left: rem * 0.2, center: width / 2, right: width - rem * 0.2 }[align];
    const left = x - before;
    context.fillRect(left, y - rem * 0.42, width, rem * 0.84);
  }
  context.fillStyle = brush.color(color);
  context.fillText(text, x, y);
}

function fontOf({ rem, font }: Brush, isBold: boolean): string {
  return `${isBold ? 600 : 400} ${rem * 0.75}px ${font}`;
}
