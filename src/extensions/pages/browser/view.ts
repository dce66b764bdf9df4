/** The whole page as a function of what is shown. It puts the large parts, which have their own files, in reading order. */
import type { VNode } from 'preact';
import { type Ms, percent } from '../../../lib/units.ts';
import type { ShownCluster } from '../model/dashboard-protocol.ts';
import { picture } from './cluster.ts';
import { type Comparison, comparison } from './comparison.ts';
import { button, el, icon } from './element.ts';
import { earlierWayOut, type PageHeadline } from './headline.ts';
import { failure, help, question } from './help.ts';
import { lessonLinks, lessonPanel } from './lesson.ts';
import { copyLinkButton, embedButton, fullPage, linkField, linkNote, shareButton } from './links.ts';
import type { Matrix } from './matrix.ts';
import { minute } from './minute.ts';
import { quorums } from './quorum.ts';
import type { Controls, Shown } from './shown.ts';
import { isQuestionOpen, type State } from './state.ts';

/** More nodes get a line instead of a box. */
const MAX_BOXES = 13;

export function view(shown: Shown, matrix: Matrix, controls: Controls): VNode {
  const { state, cluster } = shown;
  const isLive = state.connection === 'live' || state.connection === 'connecting';
  const nodes = cluster?.nodes.length ?? 1;
  const className = `page${nodes > MAX_BOXES ? ' crowded' : ''}${isLive ? '' : ' ended'}${state.progress === null ? '' : ' taught'}${state.frame === null ? '' : ` framed ${state.frame}`}`;
  const known = cluster === null ? null : { ...shown, cluster };
  const compared = known === null ? null : comparison(known, controls);
  const parts = known === null ? [] : [picture(known, matrix, controls), quorums(known, controls), minute(known, controls)];
  return el(
    'div',
    { class: className, style: { '--nodes': nodes } },
    lessonLinks(state),
    header(shown, compared, controls),
    lessonPanel(shown, controls),
    ...(compared === null ? parts : [compared.picture]),
    state.frame === 'poster' && state.computed === null && state.replay === null
      ? button({ class: 'begin main', onClick: controls.resume }, icon('resume'), 'Play')
      : null,
    footer(shown, controls),
    failure(state, controls),
    question(shown, controls),
    help(state, controls),
  );
}

function header(shown: Shown, compared: Comparison | null, controls: Controls): VNode {
  const { state, headline } = shown;
  const { computed, replay } = state;
  if (compared !== null) {
    const { finding, reason } = compared;
    return el(
      'header',
      {},
      el('h1', {}, finding),
      el('div', { class: 'buttons' }, shareButton(shown, controls)),
      el('p', { class: 'consequence' }, reason),
    );
  }
  const part = computed ?? (replay?.feed === null ? replay.part : null);
  const finding = part === null ? headline.finding : `Computing this run: ${percent(Math.floor(100 * part) / 100)}`;
  return el(
    'header',
    { class: headline.isAlarm ? 'alarm' : '' },
    el('h1', {}, finding),
    isQuestionOpen(state) ? null : waysOut(shown, controls),
    state.hasTask && controls.showTask !== null ? el('div', { class: 'buttons' }, button({ onClick: controls.showTask }, 'Show me')) : null,
    el('p', {}, isQuestionOpen(state) ? '' : reasonOf(headline, state)),
  );
}

function reasonOf({ isAlarm, reason }: PageHeadline, { note, isNoteNext, held, pending }: State): string {
  if (pending?.kind === 'promote') return `Promoting ${pending.nodes}: it waits some seconds for nodes that do not respond.`;
  // What to do next is of no use in the past.
  const isOver = isNoteNext ? held !== null : isAlarm;
  return note === null || isOver ? reason : note;
}

function waysOut(shown: Shown, controls: Controls): VNode | null {
  const compareButton = (quorum: number, atMs?: Ms): VNode =>
    button({ class: 'main', onClick: () => controls.compareWith(quorum, atMs) }, `Same failures, but wait for ${quorum}`);
  if (shown.headline.wayOut === null) {
    // The later steps of a lesson still refer to its loss.
    const earlier = shown.state.progress === null ? null : earlierWayOut(shown);
    return earlier === null ? null : el('div', { class: 'buttons' }, compareButton(earlier.quorum, earlier.atMs));
  }
  const { beforeMs, quorum } = shown.headline.wayOut;
  // What was done to real processes cannot be undone. Only the picture goes back.
  const back = shown.source === 'simulated' ? 'Back to before the failure' : 'Show the moment before';
  return el(
    'div',
    { class: 'buttons' },
    quorum === null ? null : compareButton(quorum),
    button({ onClick: () => controls.goTo(beforeMs) }, back),
    shareButton(shown, controls),
  );
}

function footer(shown: Shown, controls: Controls): VNode {
  const { state, cluster } = shown;
  const [command] = state.commands;
  const set = (change: Partial<Pick<typeof state, 'isProjector' | 'isHelpOpen'>>): void => controls.tell({ kind: 'set', change });
  const lastDone =
    command === undefined
      ? el('span', {}, cluster === null ? '' : describeCluster(cluster))
      : el('code', { class: 'command', title: 'This command does the same as your last click' }, `$ ${command}`);
  return el(
    'footer',
    {},
    linkNote(state) ?? el('div', { class: 'done' }, state.pending === null ? lastDone : el('span', {}, 'In progress …')),
    el(
      'div',
      { class: 'buttons' },
      linkField(state, controls),
      copyLinkButton(state, controls),
      embedButton(state, controls),
      fullPage(state, controls),
      button({ class: 'view', onClick: () => set({ isProjector: !state.isProjector }) }, state.isProjector ? 'Normal view' : 'Projector'),
      button({ class: 'help', onClick: () => set({ isHelpOpen: true }) }, 'Help'),
    ),
  );
}

function describeCluster({ name, nodes, failoverMs }: ShownCluster): string {
  return `cluster ${name}, ${nodes.length} nodes${failoverMs === 0 ? '' : `, failover after ${failoverMs / 1000} s`}`;
}
