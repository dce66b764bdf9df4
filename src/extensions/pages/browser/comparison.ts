/** Two runs side by side: the one that was seen, and the same writes, delays and failures with another quorum. */
import type { VNode } from 'preact';
import { isAvailable } from '../../../cluster/model/diagnosis.ts';
import { count, list } from '../../../lib/text.ts';
import { MARKS, notShownText, SAID } from './cluster.ts';
import { type Compared, type ComparedRun, compare } from './compared.ts';
import { button, el } from './element.ts';
import type { Column, Fate } from './matrix.ts';
import { ms } from './milliseconds.ts';
import { roleOf } from './nodes.ts';
import type { Controls, ShownWithCluster } from './shown.ts';
import { comparedFeed } from './state.ts';
import { canWrite, NOTABLE_SHARE, outlookAt } from './write-outlook.ts';

/** More quorums than these cannot be chosen here. */
const MAX_CHOICES = 8;

export interface Comparison {
  readonly finding: string;
  readonly reason: string;
  readonly picture: VNode;
}

/** Returns null if nothing is compared, or not yet. */
export function comparison(shown: ShownWithCluster, controls: Controls): Comparison | null {
  const { replay } = shown.state;
  const compared = replay?.feed ? compare(comparedFeed(shown.state, shown.nowMs), replay.feed, replay.quorum) : null;
  if (compared === null) return null;
  const { runs, failures, events } = compared;
  const missing = runs[0].lost - runs[0].columns.filter((column) => column?.fate === 'lost').length;
  const same = failures === 1 ? 'the same failure' : `the same ${failures} failures`;
  // A simulation runs again. On a real cluster, the second run is computed from the acks of the first one.
  const about = shown.source === 'simulated' ? '' : 'about ';
  const hasFate = (fate: Fate): boolean => runs.some(({ columns }) => columns.some((column) => column?.fate === fate));
  return {
    ...said(compared, about),
    picture: el(
      'section',
      { class: 'comparison', 'aria-label': 'Two runs' },
      el('div', { class: 'runs' }, run(runs[0], count(failures, 'failure')), run(runs[1], same, about)),
      el('p', { class: 'events' }, 'In both runs: ', ...events.map((text) => el('span', { class: 'event' }, text))),
      el(
        'p',
        { class: 'legend' },
        missing > 0 ? el('strong', { class: 'uncounted' }, notShownText(missing)) : null,
        key('✓', 'acknowledged'),
        key('!', 'the client got an error'),
        key('✗', 'acknowledged, and lost'),
        ...(['unknown', 'unobserved'] as const).filter(hasFate).map((fate) => key(MARKS[fate], SAID[fate])),
        el('span', {}, el('i', { class: 'cell full away' }), 'stored on a node that failed'),
      ),
      choices(shown, compared, controls),
    ),
  };
}

function key(mark: string, text: string): VNode {
  return el('span', {}, el('strong', {}, mark), text);
}

function said({ runs }: Compared, about: string): Pick<Comparison, 'finding' | 'reason'> {
  const [first, second] = runs;
  const who = count(second.quorum, 'follower');
  if (second.lost > 0) {
    const them = `${count(second.lost, 'acknowledged write')} ${second.lost === 1 ? 'is' : 'are'}`;
    return { finding: `Waiting for ${who} is not enough: ${them} lost.`, reason: 'Try a higher quorum.' };
  }
  const lost = first.columns.filter((column): column is Column => column?.fate === 'lost');
  const holders = first.cluster.nodes.filter((_, index) => lost.some(({ has }) => has[index])).map(({ id }) => id);
  const isLedSooner = first.columns.some((column, index) => column?.fate === 'lost' && second.columns[index]?.fate === 'acknowledged');
  const again = canWrite(second.cluster, second.quorum) ? ', and can write again' : '';
  const next = isLedSooner ? ' until another node led' : again;
  const price = priceOf(first, second, about);
  const [writes, clients] = first.lost === 1 ? ['write', 'its client'] : [`${first.lost} writes`, 'their clients'];
  return {
    finding: `Waiting for ${who} loses nothing in the same failures.`,
    reason: `${holders.length === 0 ? 'Too few nodes' : `Only ${list(holders)}`} had the last ${writes}, so ${clients} got an error instead of “stored”${next}.${price === null ? '' : ` The price: ${price}.`}`,
  };
}

/** Returns the worst consequence of the higher quorum; null if none is known. */
function priceOf(first: ComparedRun, { cluster, quorum, latencyMs, hasFailedBefore }: ComparedRun, about: string): string | null {
  const outlook = outlookAt(cluster, quorum);
  const timeout = `${ms(cluster.quorumTimeoutMs)} ms`;
  switch (outlook.kind) {
    case 'no leader':
      return 'no write succeeds until a node leads';
    case 'too few': {
      const missing = quorum - outlook.available;
      const left =
        outlook.available === 0
          ? 'no follower is'
          : `only ${count(outlook.available, 'follower')} ${outlook.available === 1 ? 'is' : 'are'}`;
      return `no write succeeds until ${missing === 1 ? 'a node returns' : `${missing} nodes return`}, because ${left} left`;
    }
    case 'too slow':
      return `no write succeeds, because the delays exceed the timeout of ${timeout}`;
    case 'succeeds':
      if (outlook.timeoutShare >= NOTABLE_SHARE) return `writes can time out, because the delays can exceed ${timeout}`;
      if (hasFailedBefore) return 'no write succeeded even before the failures';
      return first.latencyMs === null || latencyMs === null
        ? null
        : `${about}${ms(latencyMs)} instead of ${ms(first.latencyMs)} ms per write`;
  }
}

function run({ cluster, quorum, latencyMs, lost, columns }: ComparedRun, failures: string, about = ''): VNode {
  const isWritable = canWrite(cluster, quorum);
  const time = latencyMs === null ? [] : [`: ${about}${ms(latencyMs)} ms per write`];
  const cost = isWritable ? time : [': ', el('span', { class: 'failing' }, 'no write succeeds now')];
  const result = lost === 0 ? 'no acknowledged write lost' : `${count(lost, 'acknowledged write')} lost`;
  return el(
    'article',
    { class: `run${lost === 0 && isWritable ? ' kept' : ''}` },
    el('h2', {}, `waited for ${quorum === 0 ? 'no follower' : count(quorum, 'follower')}`, ...cost),
    el('p', {}, el('strong', { class: `result${lost === 0 ? ' kept' : ''}` }, result), `, ${failures}`),
    el(
      'div',
      { class: 'squares', 'aria-hidden': 'true', style: { '--columns': columns.length } },
      el('span', {}, 'told “stored”'),
      ...columns.map((column) => el('span', { class: `fate ${column?.fate ?? 'failed'}` }, markOf(column))),
      ...cluster.nodes.flatMap((node, index) => [
        el('span', { class: isAvailable(node) ? '' : 'away' }, el('strong', {}, node.id), ` ${roleOf(cluster, node)}`),
        ...columns.map((column) => cell(column, index, node.id === cluster.leader, isAvailable(node))),
      ]),
    ),
  );
}

function markOf(column: Column | null): string {
  if (column === null) return '!';
  return column.fate === 'waits' ? `${column.copies}` : MARKS[column.fate];
}

function cell(column: Column | null, index: number, isLeader: boolean, isAvailable: boolean): VNode {
  const isFull = column?.has[index] === true;
  const isLost = isLeader && column?.fate === 'lost';
  const kinds = [isFull && 'full', isLost && 'lost', isLeader && 'leader', !isAvailable && 'away'];
  return el('i', { class: `cell ${kinds.filter((kind) => kind !== false).join(' ')}` });
}

function choices({ cluster, source }: ShownWithCluster, { runs }: Compared, { compareWith, adopt, tell }: Controls): VNode {
  const [first, second] = runs;
  const higher = Array.from({ length: cluster.nodes.length - 1 - first.quorum }, (_, index) => first.quorum + 1 + index);
  const isEnough = second.lost === 0;
  const next = second.quorum + 1;
  return el(
    'div',
    { class: 'buttons' },
    adopt === null || source !== 'simulated'
      ? null
      : button(
          { class: isEnough && canWrite(second.cluster, second.quorum) ? 'main' : '', onClick: () => adopt(second.quorum) },
          `Continue from here with ${second.quorum}`,
        ),
    ...higher
      .filter((quorum) => quorum !== second.quorum)
      .slice(0, MAX_CHOICES)
      .map((quorum) => button({ class: !isEnough && quorum === next ? 'main' : '', onClick: () => compareWith(quorum) }, `Try ${quorum}`)),
    button({ onClick: () => tell({ kind: 'set', change: { replay: null } }) }, 'Back to the first run'),
  );
}
