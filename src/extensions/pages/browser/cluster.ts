/** The picture in the middle: the clients, the nodes, and which node has which write. */

import type { VNode } from 'preact';
import { formatDelaysByNode } from '../../../lib/delay-plan.ts';
import { formatDistribution } from '../../../lib/distribution.ts';
import { count } from '../../../lib/text.ts';
import type { Ms } from '../../../lib/units.ts';
import { hasHappened } from '../model/write-evidence.ts';
import type { Loss } from './changes.ts';
import { button, el, icon } from './element.ts';
import { type Column, type Fate, holdersAt, isAway, type Matrix } from './matrix.ts';
import { ms } from './milliseconds.ts';
import { delayField, nodes } from './nodes.ts';
import type { Controls, ShownWithCluster } from './shown.ts';
import { followersOf } from './state.ts';

/** Writes a second that the clients can be set to. Simulated nodes share one thread with the picture of them. */
const RATES = [0, 1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000, 10_000];
const MAX_SIMULATED = 100;

export function picture(shown: ShownWithCluster, matrix: Matrix, controls: Controls): VNode {
  const { feed, cluster, nowMs } = shown;
  const { chosen } = shown.state;
  const write = chosen !== null && 'write' in chosen ? feed.writes.find(({ version }) => version === chosen.write) : undefined;
  const column = write === undefined ? undefined : holdersAt(cluster, nowMs)(write);
  return el(
    'section',
    { class: 'cluster', 'aria-label': 'The cluster' },
    el('canvas', { class: 'links', 'aria-hidden': 'true' }),
    el('p', { class: 'told' }, 'client was told “stored”'),
    nodes(shown, controls),
    column === undefined ? squares(shown, matrix, controls) : times(shown, column, isOvertaken(matrix, column), controls),
    legend(shown, matrix),
    detailsButton(matrix, controls),
    clients(shown, controls),
  );
}

function clients({ cluster, source }: ShownWithCluster, controls: Controls): VNode {
  const { act } = controls;
  const { rate, leader } = cluster;
  const writesPerSecond = source === 'simulated' ? rate : cluster.writesPerSecond;
  const delays = new Map(followersOf(cluster).map(({ id, delay }) => [id, delay === null ? '0' : formatDistribution(delay)]));
  const most = source === 'simulated' ? MAX_SIMULATED : Number.POSITIVE_INFINITY;
  const higher = RATES.find((each) => each > rate && each <= most) ?? rate;
  const lower = RATES.findLast((each) => each < rate) ?? rate;
  const failing = rate === 0 ? 'no writes' : 'all fail';
  const withoutLeader = cluster.reportedLeader === undefined ? failing : 'unknown';
  const now = leader === null ? withoutLeader : `${count(Math.round(writesPerSecond), 'write')}/s`;
  const rateButton = (next: number, sign: string, name: string): VNode =>
    button({ 'aria-label': name, title: name, 'aria-disabled': next === rate, onClick: () => act({ kind: 'rate', rate: next }) }, sign);
  const box = el('div', { class: 'box' }, el('h2', {}, 'clients'), el('p', {}, now));
  if (source === 'recorded') return el('div', { class: 'clients' }, box);
  return el(
    'div',
    { class: 'clients' },
    box,
    rateButton(lower, '−', 'Fewer writes per second'),
    rateButton(higher, '+', 'More writes per second'),
    button({ class: 'once', onClick: () => act({ kind: 'write' }) }, 'write once'),
    leader === null ? null : delayField(formatDelaysByNode(delays), null, controls),
  );
}

export const MARKS: Readonly<Record<Exclude<Fate, 'waits'>, string>> = {
  acknowledged: '✓',
  failed: '!',
  lost: '✗',
  unknown: '?',
  unobserved: '–',
};
export const SAID: Readonly<Record<Fate, string>> = {
  waits: 'waits for its quorum',
  acknowledged: 'acknowledged',
  failed: 'failed: the client got an error',
  lost: 'acknowledged, and lost',
  unknown: 'acknowledged, and perhaps lost',
  unobserved: 'outcome unknown: its response was not seen',
};

/** What the details of a write say of a node that is not known to have it. */
const ABSENCES: Partial<Record<Fate, string>> = { lost: 'not there', unknown: 'not confirmed', unobserved: 'not confirmed' };

function squares({ cluster }: ShownWithCluster, { columns, kept = 0 }: Matrix, { tell }: Controls): VNode {
  const open = (write: string): void => tell({ kind: 'set', change: { chosen: { write } } });
  return el(
    'div',
    // It changes too often to be read out. The button below opens one write, and the list of quorums says what is lacking.
    // Only the kept columns stand still, and the text of a lesson refers to them.
    { class: 'matrix', 'aria-hidden': kept === 0 ? 'true' : undefined },
    ...columns.map(({ write: { version, need }, fate, copies, has }, at) =>
      button(
        {
          key: version,
          class: `column ${fate}${fate === 'failed' && copies < need ? ' few' : ''}${at === kept - 1 ? ' kept' : ''}`,
          title: `Write ${version}: ${SAID[fate]}`,
          tabIndex: -1,
          'aria-hidden': kept > 0 && at >= kept ? 'true' : undefined,
          'data-version': version,
          // The column moves on before a mouse button is released. A finger may be scrolling, so only its tap counts.
          onPointerDown: (event) => {
            if (event.pointerType === 'mouse' && event.button === 0) open(version);
          },
          onClick: () => open(version),
        },
        el('span', { class: 'mark' }, fate === 'waits' ? copies : MARKS[fate]),
        ...cluster.nodes.map((node, index) => {
          const isLeader = node.id === cluster.leader;
          const lost = isLeader && fate === 'lost' ? 'lost' : '';
          const kind = has[index] ? 'full' : lost;
          return el('i', { class: `cell ${kind}${isLeader ? ' leader' : ''}${isAway(cluster, node) ? ' away' : ''}` });
        }),
      ),
    ),
  );
}

/** For the keyboard: it appears when it has the focus. */
function detailsButton({ columns }: Matrix, { tell }: Controls): VNode {
  const open = (): void => {
    const write = columns.findLast(({ fate }) => fate === 'acknowledged')?.write;
    if (write !== undefined) tell({ kind: 'set', change: { chosen: { write: write.version } } });
  };
  return button({ class: 'details unseen', onClick: open }, 'Show the last acknowledged write');
}

/** Returns true if a newer write was acknowledged before this one. */
function isOvertaken({ columns }: Matrix, { write }: Column): boolean {
  const endOf = ({ atMs, endedMs }: Column['write']): Ms => atMs + (endedMs ?? Number.POSITIVE_INFINITY);
  return columns.some((other) => other.write.atMs > write.atMs && other.fate === 'acknowledged' && endOf(other.write) < endOf(write));
}

/** One write: when each node had it, and when its client was told. */
function times({ cluster, scaleMs, nowMs, state }: ShownWithCluster, column: Column, isLate: boolean, { tell }: Controls): VNode {
  const { write, fate, sinceMs } = column;
  const ageMs = nowMs - write.atMs;
  const place = (timeMs: Ms): string => Math.min(1, timeMs / scaleMs).toFixed(4);
  const end = hasHappened(write.endedMs, ageMs) ? write.endedMs : null;
  const rows = cluster.nodes.map(({ id }, index) => {
    const timeMs = sinceMs[index] ?? null;
    const isThere = timeMs !== null;
    const isCounted = isThere && end !== null && timeMs <= end;
    return el(
      'div',
      { key: id, class: `time${isCounted ? ' counted' : ''}`, style: { '--at': place(isThere ? timeMs : 0) } },
      el('i', { class: 'bar' }),
      el('span', {}, isThere ? `${ms(timeMs)} ms` : (ABSENCES[fate] ?? 'not there yet')),
    );
  });
  // The time belongs to the first word, as in “acknowledged after 5 ms, and lost”.
  const result = end === null ? SAID[fate] : SAID[fate].replace(/^\w+/, `$& after ${ms(end)} ms`);
  return el(
    'div',
    { class: 'times', role: 'group', 'aria-label': `Write ${write.version}` },
    el(
      'p',
      {},
      el('strong', {}, `Write ${write.version}`),
      ` ${result}`,
      button(
        { class: 'close', 'aria-label': 'Show all writes', onClick: () => tell({ kind: 'set', change: { chosen: null } }) },
        icon('close'),
      ),
    ),
    ...rows,
    end === null ? null : el('div', { class: 'end', style: { '--at': place(end) } }),
    isLate && state.lessons.some(({ name }) => name === 'holes')
      ? el('a', { class: 'why', href: '#lesson=holes' }, 'A newer write was acknowledged earlier. Why?')
      : null,
  );
}

function legend({ state, cluster, headline }: ShownWithCluster, { stride, columns, kept = 0 }: Matrix): VNode {
  const key = (kind: string, text: string): VNode => el('span', {}, el('i', { class: `cell ${kind}` }), text);
  const has = (fate: Fate): boolean => columns.some((column) => column.fate === fate);
  const hasGrey = cluster.nodes.some((node, index) => isAway(cluster, node) && columns.some((column) => column.has[index]));
  if (state.chosen !== null && 'write' in state.chosen)
    return el('p', { class: 'legend' }, 'the time until each node had confirmed this write');
  return el(
    'div',
    { class: 'legend' },
    ...(headline.loss === null ? [] : differences(headline.loss, columns)).map((text) => el('strong', { class: 'uncounted' }, text)),
    el('span', {}, stride === 1 ? 'each column is a write:' : `a column for 1 of ${stride} writes:`),
    key('full', 'stored'),
    key('', 'not there yet'),
    has('lost') ? key('lost', 'acknowledged, and lost') : key('full early', 'stored, but on too few nodes yet'),
    hasGrey ? key('full away', 'stored on an unavailable node') : null,
    has('failed') ? el('span', {}, el('b', {}, '!'), 'the client got an error') : null,
    has('unknown') ? el('span', {}, el('b', {}, '?'), SAID.unknown) : null,
    has('unobserved') ? el('span', {}, el('b', { class: 'unobserved' }, MARKS.unobserved), SAID.unobserved) : null,
    kept > 0 ? el('span', {}, 'left of the line: earlier writes') : null,
  );
}

/** Says why the number of ✗ differs from the count in the headline. Returns no text if they are equal. */
function differences(loss: Loss, columns: readonly Column[]): string[] {
  const marked = columns.filter(({ fate }) => fate === 'lost');
  const earlier = marked.filter(({ write }) => !loss.writes.includes(write)).length;
  const missing = loss.count - (marked.length - earlier);
  return [
    ...(missing > 0 ? [notShownText(missing)] : []),
    ...(earlier > 0 ? [`${earlier} ✗ ${earlier === 1 ? 'is' : 'are'} from an earlier loss`] : []),
  ];
}

export function notShownText(lost: number): string {
  return `${count(lost, 'lost write')} ${lost === 1 ? 'is' : 'are'} not shown`;
}
