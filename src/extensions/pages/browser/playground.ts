/**
 * Shows a simulated cluster, as `kvctl playground` does. It runs in the page, with the code of a real node. So nothing has to be
 * installed, no request leaves the page, and time can be stopped and turned back.
 */

import type { PageAction } from '../../../cluster/model/action.ts';
import type { Ms } from '../../../lib/units.ts';
import type { ActionResponse } from '../model/dashboard-protocol.ts';
import type { Lesson, LessonStep } from '../model/lesson.ts';
import { roundUp } from '../model/write-evidence.ts';
import { PlaygroundSession } from '../simulation/session.ts';
import { formatRun, parseRun } from '../simulation/session-text.ts';
import { ASK_MS } from '../simulation/timed-cluster.ts';
import { hasAddress, hashIn, nameAddress, writeHash } from './address.ts';
import { nextTask, SHOWN_RUN } from './first-task.ts';
import { responseOf, runStep, sessionAt } from './lesson-run.ts';
import { LinkOpener } from './link-opener.ts';
import { Player, RUN_NAME, SNAPSHOT_INTERVAL_MS } from './player.ts';
import { simulateAgain, withQuorum } from './replay.ts';
import type { RunLink } from './shown.ts';
import type { Moment, PageMode } from './start.ts';

/** An action that is performed while time is paused gets this much simulated time to complete. */
const PAUSED_ACTION_MS: Ms = 100;
/** While time runs, the picture lags behind the simulation by up to this much, although the user has not gone back. */
const PICTURE_LAG_MS: Ms = 3 * SNAPSHOT_INTERVAL_MS;

export function playgroundMode(): PageMode {
  // src/extensions/pages/build.ts puts them into the page.
  const lessons = JSON.parse(document.getElementById('lessons')?.textContent ?? '[]') as readonly Lesson[];
  const player = new Player();
  const opener = new LinkOpener(player, lessons);
  return {
    source: 'simulated',
    listen: (listener) => {
      player.listen(listener);
      player.dispatch({ kind: 'connection', connection: 'live' });
      player.dispatch({ kind: 'set', change: { lessons } });
      opener.open(location.hash);
      addEventListener('hashchange', () => opener.open(location.hash));
      addEventListener('click', (event) => followLink(player, opener, event));
      addEventListener('paste', (event) => openPasted(player, opener, event));
      player.prepareRewinds();
    },
    act: (action, moment) => act(player, action, moment),
    advance: (passedMs) => player.advance(passedMs),
    step: () => {
      const { session } = player;
      session.step();
      session.advanceTo(roundUp(session.now));
      player.showCluster();
    },
    link: (nowMs, words, isQuestionOpen) => {
      const link = linkToRun(player, nowMs, words);
      // The run of a lesson would show what its question hides.
      const lessonWords = isQuestionOpen ? opener.lessonWords : null;
      return lessonWords === null ? link : { ...link, hash: writeHash([...lessonWords, ...words].join(' ')) };
    },
    openLink: (text) => {
      if (openLinkIn(player, opener, text)) return;
      player.dispatch({ kind: 'set', change: { failure: 'This text is no link to the playground, because it has nothing behind a #.' } });
    },
    replay: (quorum, _feed, nowMs) => simulateAgain(withQuorum(pastOf(player, nowMs), quorum), RUN_NAME, nowMs),
    showTask: () => {
      const shown = parseRun(SHOWN_RUN);
      if (shown.ok) player.session.plan(shown.value.actions);
      player.dispatch({ kind: 'set', change: { note: null, hasTask: false } });
      player.dispatch({ kind: 'follow' });
    },
    adopt: (quorum, nowMs) => {
      const { settings, actions } = withQuorum(pastOf(player, nowMs), quorum);
      player.goTo({ session: new PlaygroundSession(settings, actions), toMs: nowMs, isStill: false });
    },
    lesson: { begin: (lesson, at) => opener.beginStep(lesson, at), play: (lesson, at) => playStep(player, lesson, at) },
  };
}

/** Performs the action at the moment that the page shows. If that is in the past, the run first returns to it. */
function act(player: Player, action: PageAction, { nowMs, oldestMs, isStill }: Moment): Promise<ActionResponse> {
  const { session } = player;
  const hasGoneBack = isStill ? nowMs < session.now : nowMs <= session.now - PICTURE_LAG_MS;
  return new Promise((onResponse) => {
    const performNow = (): void => perform(player, action, { isStill, onResponse });
    if (!hasGoneBack) return performNow();
    // Only its leader reports a write, so the run is computed again from before the writes that the picture shows.
    session.rewind(oldestMs);
    player.goTo({ session, toMs: nowMs, isStill, onArrival: performNow });
  });
}

interface ActionOptions extends Pick<Moment, 'isStill'> {
  readonly onResponse: (response: ActionResponse) => void;
}

function perform(player: Player, action: PageAction, { isStill, onResponse }: ActionOptions): void {
  // A running step ends first, because its explanation assumes all its actions.
  player.finishStep();
  const { session } = player;
  const isInTask = location.hash === '';
  // Whole numbers make short links.
  session.advanceTo(Math.ceil(session.now));
  let isDone = false;
  session.act(action, (outcome) => {
    isDone = true;
    const next = isInTask ? nextTask(session.actions) : null;
    if (next !== null) player.dispatch({ kind: 'set', change: { note: next, isNoteNext: true } });
    onResponse(responseOf(session.cluster, action, outcome));
  });

  const endMs = session.now + PAUSED_ACTION_MS;
  const awaitsAction = (): boolean => action.kind !== 'write' && !isDone && session.now < endMs;
  const awaitsQuestion = (): boolean => session.cluster.isAsking && session.now < endMs + ASK_MS;
  const hasRead = session.cluster.reading !== null;
  while (isStill && !hasRead && (awaitsAction() || awaitsQuestion())) session.advanceTo(session.now + 1);
  player.showCluster();
  player.showReading();
  // The squares explain the value only at this moment.
  if (hasRead) player.pauseTime();
}

/** Computes the step, and then shows it from its beginning. */
function playStep(player: Player, lesson: Lesson, at: number): Promise<void> {
  const computed = sessionAt(lesson, at);
  const beginMs = computed.now;
  const result = runStep(computed, lesson.steps[at] as LessonStep);
  player.dispatch({ kind: 'abandoned' });
  const session = new PlaygroundSession(computed.settings, computed.actions);
  return new Promise((onEnd) => {
    player.goTo({ session, toMs: beginMs, isStill: true, onArrival: () => player.playStep(result, onEnd) });
  });
}

/** Returns the run up to this moment. */
function pastOf({ session }: Player, nowMs: Ms): Pick<PlaygroundSession, 'settings' | 'actions'> {
  return { settings: session.settings, actions: session.actions.filter(({ atMs }) => atMs <= nowMs) };
}

function linkToRun(player: Player, nowMs: Ms, words: readonly string[]): RunLink {
  const { settings, actions } = pastOf(player, nowMs);
  // Rounded up, so that it has all that was done.
  const text = formatRun({ settings, actions, untilMs: roundUp(nowMs) });
  const [firstLine, ...others] = text.split('\n');
  const withWords = [[firstLine, ...words].join(' '), ...others].join('\n');
  return { hash: writeHash(withWords), clicks: actions.length };
}

/** Call it before the page gets another address, so that the browser's Back returns to the reader's run. */
function keepRunInHistory(player: Player, opener: LinkOpener): void {
  const { session } = player;
  if (opener.lessonWords === null && session.actions.length > 0) nameAddress(linkToRun(player, session.now, []).hash);
}

/** A link can be pasted anywhere outside a field. */
function openPasted(player: Player, opener: LinkOpener, event: ClipboardEvent): void {
  if (!(event.target instanceof HTMLInputElement)) openLinkIn(player, opener, event.clipboardData?.getData('text') ?? '');
}

/** Returns false if the text has no link. After an invalid link, the present run goes on. */
function openLinkIn(player: Player, opener: LinkOpener, text: string): boolean {
  const hash = hashIn(text);
  if (hash === null) return false;
  const failure = opener.problemOf(hash);
  if (failure !== null) {
    player.dispatch({ kind: 'set', change: { failure } });
    return true;
  }
  if (hash !== location.hash) keepRunInHistory(player, opener);
  // The browser reports only a hash that changes.
  if (hash === location.hash || !hasAddress()) opener.open(hash);
  else location.hash = hash;
  // On a phone, the field for links is far below the headline.
  document.documentElement.scrollTop = 0;
  return true;
}

/** In a frame without an address, a link to a lesson would lead to the page around it. */
function followLink(player: Player, opener: LinkOpener, event: MouseEvent): void {
  const link = event.target instanceof Element ? event.target.closest('a') : null;
  const hash = link?.getAttribute('href');
  if (!hash?.startsWith('#') || link?.getAttribute('target') === '_blank') return;
  if (hasAddress()) return keepRunInHistory(player, opener);
  event.preventDefault();
  opener.open(hash);
}
