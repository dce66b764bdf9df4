/**
 * Shows a simulated cluster, as `kvctl playground` does. It runs in the page, with the code of a real node. So nothing has to be
 * installed, no request leaves the page, and time can be stopped and turned back.
 */

import { formatAction } from '../../cluster/model/action-text.ts';
import type { DashboardLine } from '../../cluster/model/dashboard-protocol.ts';
import { Session } from '../../cluster/simulation/session.ts';
import { formatRun, parseRun, type VirtualRun } from '../../cluster/simulation/session-text.ts';
import { ASK_MS } from '../../cluster/simulation/timed-cluster.ts';
import { fail, type Result } from '../../lib/result.ts';
import type { Ms } from '../../lib/units.ts';
import type { Lesson, LessonStep } from '../../store/api/lesson.ts';
import { addressOfPage, hasAddress, nameAddress, readHash, writeHash } from './address.ts';
import { responseOf, runStep, type StepResult, sessionAt } from './lesson-run.ts';
import { simulateAgain, withQuorum } from './replay.ts';
import type { Moment, PageMode } from './start.ts';
import { type PageEvent, progressOf } from './state.ts';
import { WatchedSession } from './watched-session.ts';

const NAME = 'playground';
/** What a visitor finds: n2 is near, the others are far, so that a low quorum is quick, and loses something. */
const DEFAULT_RUN = 'followers=5 quorum=3 delay=800-1600,n2=20 rate=5';
const TASK = 'One machine takes the writes, the others copy them. Wait for 1 follower, break n1 and n2, then promote n3: what is lost?';
const NEXT_TASK = 'Now a ✓ needs only one follower, the fastest. Break n1 and n2 with their power buttons, then promote n3.';
const LAST_TASK = 'Now break n2 as well, then promote n3.';
/** The same task, done for the reader: a run that `plan` takes. */
const SHOWN_TASK = '500 quorum 1\n3500 kill n1\n4300 kill n2\n6000 promote n3 --force';
const SHOWN_NOTE = 'A ✓ needs only one follower now. In a moment, n1 and n2 fail, and n3 is promoted.';
/** Time between two snapshots of the cluster. The picture is delayed by this much, so that it already has the acks that have arrived. */
const SNAPSHOT_INTERVAL_MS: Ms = 100;
/** A run begins with this much of a past. */
const MINUTE_MS: Ms = 60_000;
/** A past of this length is computed at once. A longer one is computed in parts of this length, with the progress shown in between. */
const MAX_BLOCKING_SPAN_MS: Ms = 150_000;
const COMPUTE_BUDGET_MS: Ms = 50;
/** How long the clusters that make it possible to go back are computed with each picture, at most. */
const REWIND_BUDGET_MS: Ms = 4;
/** An action that is performed while time is paused gets this much simulated time to complete. */
const PAUSED_ACTION_MS: Ms = 100;
/** An embedded run is played from this long before the first action, and for at most this time. */
const LEAD_IN_MS: Ms = 1_500;
const LONGEST_PLAY_MS: Ms = 20_000;

/** src/pages/build.ts puts them into the page. A page with a single one begins with it. */
const LESSONS = JSON.parse(document.getElementById('lessons')?.textContent ?? '[]') as readonly Lesson[];

let run: WatchedSession;
let dispatch: (event: PageEvent) => void;
/** The moment up to which the run is computed, and what follows then. */
let goal: { readonly toMs: Ms; readonly fromMs: Ms; readonly onEnd: () => void } | null = null;
/** True in a frame of another page. */
let isEmbedded = false;
/** The step of a lesson that is running; null if none is. */
let playing: (StepResult & { readonly onEnd: () => void }) | null = null;

function dispatchAll(lines: readonly DashboardLine[]): void {
  for (const line of lines) dispatch(line);
}

function advance(passedMs: Ms): Ms {
  const { session } = run;
  if (goal !== null) compute(goal);
  else if (playing !== null && session.now + passedMs >= playing.endMs) finishStep(playing);
  else if (passedMs > 0) {
    session.advanceTo(session.now + passedMs);
    const snapshotIntervalMs = Math.min(SNAPSHOT_INTERVAL_MS, 6 * passedMs);
    if (session.now - run.lookedMs >= snapshotIntervalMs) dispatchAll(run.look());
    return session.now - snapshotIntervalMs - passedMs;
  } else if (session.now > run.lookedMs) dispatchAll(run.look());
  return session.now;
}

/** Advances, a little in each frame, the copies of the cluster from which a rewind starts. This continues while time is paused. */
function prepareRewind(): void {
  requestAnimationFrame(prepareRewind);
  const endMs = performance.now() + REWIND_BUDGET_MS;
  if (goal === null) run.session.follow(() => performance.now() < endMs);
}

function compute({ toMs, fromMs, onEnd }: NonNullable<typeof goal>): void {
  const endMs = toMs - fromMs <= MAX_BLOCKING_SPAN_MS ? Number.POSITIVE_INFINITY : performance.now() + COMPUTE_BUDGET_MS;
  while (run.compute(toMs)) {
    if (performance.now() > endMs) return dispatch({ kind: 'set', change: { computed: (run.session.now - fromMs) / (toMs - fromMs) } });
  }
  goal = null;
  run.look();
  dispatch({ kind: 'restart' });
  dispatchAll(run.history());
  showReading();
  onEnd();
}

function showReading(): void {
  dispatch({ kind: 'set', change: { reading: run.session.cluster.reading } });
}

function pauseTime(): void {
  dispatch({ kind: 'hold', isStill: true, nowMs: run.session.now });
}

/** Shows another run, or another moment of this one, as soon as it is computed. */
function goTo(session: Session, toMs: Ms, isStill: boolean, onEnd: () => void = () => undefined): void {
  stopPlaying();
  run = new WatchedSession(session, NAME, (lines) => {
    if (goal === null) dispatchAll(lines);
  });
  goal = {
    toMs,
    fromMs: session.now,
    onEnd: () => {
      if (isStill) pauseTime();
      onEnd();
    },
  };
  dispatch({ kind: 'set', change: { computed: 0 } });
  compute(goal);
}

/** Returns what is left of the first task; null if it is done, or if something else was done. */
function nextTask(actions: Session['actions']): string | null {
  const done = actions.map(({ action }) => formatAction(action)).join(', ');
  if (done === 'quorum 1') return NEXT_TASK;
  return done === 'quorum 1, kill n1' ? LAST_TASK : null;
}

function act(action: Parameters<PageMode['act']>[0], { nowMs, isStill }: Moment): ReturnType<PageMode['act']> {
  return new Promise((resolve) => {
    const { session } = run;
    const perform = (): void => {
      // A running step ends first, because its explanation assumes all its actions.
      if (playing !== null) finishStep(playing);
      const isInTask = location.hash === '';
      // Whole numbers make short links.
      session.advanceTo(Math.ceil(session.now));
      let isDone = false;
      session.act(action, (outcome) => {
        isDone = true;
        const next = isInTask ? nextTask(session.actions) : null;
        if (next !== null) dispatch({ kind: 'set', change: { note: next, isNoteNext: true } });
        resolve(responseOf(session.cluster, action, outcome));
      });
      const beganMs = session.now;
      const isAwaited = (): boolean =>
        (action.kind !== 'write' && !isDone && session.now < beganMs + PAUSED_ACTION_MS) ||
        (session.cluster.isAsking && session.now < beganMs + PAUSED_ACTION_MS + ASK_MS);
      const hasRead = session.cluster.reading !== null;
      while (isStill && !hasRead && isAwaited()) session.advanceTo(session.now + 1);
      dispatchAll(run.look());
      showReading();
      // The squares explain the value only at this moment.
      if (hasRead) pauseTime();
    };
    // Rewind only if the user has gone back in time. While time runs, the picture always lags by up to a few snapshots.
    if (isStill ? nowMs >= session.now : nowMs > session.now - 3 * SNAPSHOT_INTERVAL_MS) return perform();
    session.rewind(nowMs);
    goTo(session, nowMs, isStill, perform);
  });
}

/** Brings a new cluster to where a step of the lesson begins. Time stands still while its question is open. */
function beginStep(lesson: Lesson, at: number): void {
  const { settings, actions, now } = sessionAt(lesson, at);
  putStepInAddress(lesson, at);
  dispatch({ kind: 'abandoned' });
  goTo(new Session(settings, actions), now, true);
}

/** Computes the step, and then shows it from its beginning. */
function playStep(lesson: Lesson, at: number): Promise<void> {
  const session = sessionAt(lesson, at);
  const beginMs = session.now;
  const result = runStep(session, lesson.steps[at] as LessonStep);
  dispatch({ kind: 'abandoned' });
  return new Promise((onEnd) => {
    goTo(new Session(session.settings, session.actions), beginMs, true, () => {
      playing = { ...result, onEnd };
      dispatch({ kind: 'follow' });
    });
  });
}

function finishStep({ endMs, isPaused, responses }: StepResult): void {
  run.session.advanceTo(endMs);
  dispatchAll(run.look());
  showReading();
  for (const response of responses) dispatch({ kind: 'answered', ...response });
  if (isPaused) pauseTime();
  stopPlaying();
}

function stopPlaying(): void {
  playing?.onEnd();
  playing = null;
}

function putStepInAddress({ name }: Lesson, at: number): void {
  nameAddress(writeHash(`lesson=${name}${at === 0 ? '' : ` step=${at + 1}`}${isEmbedded ? ' embed=1' : ''}`));
}

/** Opens the lesson or run in the URL's hash. If the hash is invalid, shows the reason and the default run. */
function open(hash: string): void {
  const named = readHash(hash);
  const { text, compared } = named ?? { text: '?', compared: null };
  isEmbedded = named?.isEmbedded ?? false;
  const [, name, number = '1'] = /^lesson=([^ ]*)(?: step=(\d+))?$/.exec(text) ?? [];
  const lesson = LESSONS.find((each) => each.name === name) ?? (text === '' && LESSONS.length === 1 ? LESSONS[0] : undefined);
  dispatch({ kind: 'abandoned' });
  dispatch({ kind: 'set', change: { progress: null, note: null, hasTask: false, frame: isEmbedded ? 'poster' : null } });
  if (lesson !== undefined) {
    const at = Math.min(lesson.steps.length, Math.max(1, Number(number))) - 1;
    dispatch({ kind: 'set', change: { progress: progressOf(lesson, at), frame: isEmbedded ? 'running' : null } });
    return beginStep(lesson, at);
  }
  const names = LESSONS.map((each) => each.name).join(', ');
  const parsed: Result<VirtualRun> =
    name === undefined ? parseRun(text || DEFAULT_RUN) : fail(`expected one of the lessons ${names}, got "${name}"`);
  if (!parsed.ok)
    dispatch({ kind: 'set', change: { failure: `This link is not valid: ${parsed.message}. The usual simulation was started.` } });
  const defaultRun = parseRun(DEFAULT_RUN);
  if (parsed.ok) openRun(parsed.value, text === '' ? TASK : null, compared);
  else if (defaultRun.ok) openRun(defaultRun.value, null, null);
}

function openRun({ settings, actions, untilMs }: VirtualRun, task: string | null, compared: number | null): void {
  const past = untilMs > 0 ? 'This link shows a run up to this moment. Drag the time back to see how it came to this, or continue.' : null;
  dispatch({ kind: 'set', change: { note: task ?? (isEmbedded ? null : past), hasTask: task !== null } });
  const endMs = untilMs || MINUTE_MS;
  goTo(new Session(settings, actions), endMs, untilMs > 0 || isEmbedded, () => {
    const quorums = actions.flatMap(({ action }) => (action.kind === 'quorum' ? [action.quorum] : []));
    const lowestQuorum = Math.min(settings.quorum, ...quorums);
    if (compared !== null && compared > lowestQuorum && compared <= settings.followers)
      return dispatch({ kind: 'set', change: { replay: { quorum: compared, part: 0, feed: null } } });
    const [first] = actions.filter(({ atMs }) => atMs > endMs - LONGEST_PLAY_MS);
    // It is played from before the first thing that was done.
    if (isEmbedded && first !== undefined) dispatch({ kind: 'hold', isStill: true, nowMs: first.atMs - LEAD_IN_MS });
  });
}

/** Returns the run up to this moment. */
function pastOf(nowMs: Ms): Pick<Session, 'settings' | 'actions'> {
  const { settings, actions } = run.session;
  return { settings, actions: actions.filter(({ atMs }) => atMs <= nowMs) };
}

export const playgroundMode: PageMode = {
  source: 'simulated',
  listen: (to) => {
    dispatch = to;
    dispatch({ kind: 'connection', connection: 'live' });
    dispatch({ kind: 'set', change: { lessons: LESSONS } });
    open(location.hash);
    addEventListener('hashchange', () => open(location.hash));
    addEventListener('click', followLink);
    addEventListener('paste', openPasted);
    prepareRewind();
  },
  act,
  advance,
  step: () => {
    run.session.step();
    dispatchAll(run.look());
  },
  link: (nowMs, words) => {
    const { settings, actions } = pastOf(nowMs);
    // Rounded up, so that it has all that was done.
    const text = formatRun({ settings, actions, untilMs: Math.ceil(nowMs * 100) / 100 });
    return { url: `${addressOfPage()}${writeHash(text.replace(/$/m, words.map((word) => ` ${word}`).join('')))}`, clicks: actions.length };
  },
  replay: (quorum, _feed, nowMs) => simulateAgain(withQuorum(pastOf(nowMs), quorum), NAME, nowMs),
  showTask: () => {
    const shown = parseRun(`${DEFAULT_RUN}\n${SHOWN_TASK}`);
    if (shown.ok) run.session.plan(shown.value.actions);
    dispatch({ kind: 'set', change: { note: SHOWN_NOTE, hasTask: false } });
    dispatch({ kind: 'follow' });
  },
  adopt: (quorum, nowMs) => {
    const { settings, actions } = withQuorum(pastOf(nowMs), quorum);
    goTo(new Session(settings, actions), nowMs, false);
  },
  lesson: { begin: beginStep, play: playStep },
};

/** A link from a saved page has no address that opens elsewhere, so it can be pasted into any other page. */
function openPasted(event: ClipboardEvent): void {
  const [hash] = /#\S+/.exec(event.clipboardData?.getData('text') ?? '') ?? [];
  if (hash !== undefined && !(event.target instanceof HTMLInputElement)) location.hash = hash;
}

/** In a frame without an address, a link to a lesson would lead to the page around it. */
function followLink(event: MouseEvent): void {
  const link = event.target instanceof Element ? event.target.closest('a') : null;
  const hash = link?.getAttribute('href');
  if (hasAddress() || !hash?.startsWith('#')) return;
  event.preventDefault();
  open(hash);
}
