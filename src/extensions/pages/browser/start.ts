/**
 * The main loop of the page: it applies events to the state, advances the displayed time, draws, and handles the keyboard. A `PageMode`
 * supplies the events and performs the user's actions. It connects to the process of `kvctl dashboard` (dashboard.ts), to a simulated
 * cluster in the page (playground.ts), or to a recording.
 *
 * The page is live while `state.held` is null. Otherwise it shows a frozen copy of the last minute, paused (`isStill`) or played back.
 */
import { render } from 'preact';
import type { PageAction } from '../../../cluster/model/action.ts';
import type { Ms } from '../../../lib/units.ts';
import type { ActionResponse } from '../model/dashboard-protocol.ts';
import type { Lesson } from '../model/lesson.ts';
import { SAME_MS } from '../model/write-evidence.ts';
import { compare } from './compared.ts';
import { columnsOf, type Matrix, nearestEvent } from './matrix.ts';
import { type Box, type Brush, type Color, type Places, paintLinks, paintMinute } from './paint.ts';
import type { Replaying } from './replay.ts';
import { type Controls, type RunLink, type Shown, shownOf } from './shown.ts';
import {
  type Copied,
  comparedFeed,
  type Feed,
  FIRST_STATE,
  isQuestionOpen,
  isStepRunning,
  type PageEvent,
  type Replay,
  type Source,
  type State,
  step,
} from './state.ts';
import { view } from './view.ts';

export interface Moment {
  readonly nowMs: Ms;
  /** When the oldest write in the picture was sent. */
  readonly oldestMs: Ms;
  readonly isStill: boolean;
}

/** How the page reaches a cluster. */
export interface PageMode {
  readonly source: Source;
  /** Subscribes to events, which include the lines of the dashboard's stream. */
  readonly listen: (dispatch: (event: PageEvent) => void) => void;
  /** Never throws: a failure is reported in the response. A simulation first rewinds to `moment`. */
  readonly act: (action: PageAction, moment: Moment) => Promise<ActionResponse>;
  /**
   * Advances a simulated clock by `passedMs`, and returns the newest time that can be shown. Called before each frame.
   */
  readonly advance: (passedMs: Ms) => Ms;
  /** Lets time go by until the next message arrives; null if time does not depend on the page. */
  readonly step: (() => void) | null;
  readonly link: ((nowMs: Ms, words: readonly string[], isQuestionOpen: boolean) => RunLink) | null;
  readonly openLink: ((text: string) => void) | null;
  /** Computes the run up to this moment with another quorum. `feed` is what is known of it. */
  readonly replay: (quorum: number, feed: Feed, nowMs: Ms) => Replaying;
  /** Does the first task; null if there is none. */
  readonly showTask: (() => void) | null;
  /** Goes on from this moment of the run with another quorum; null if the cluster's past cannot be changed. */
  readonly adopt: ((quorum: number, nowMs: Ms) => void) | null;
  /** Null if no lesson can run. */
  readonly lesson: {
    /** Goes to the beginning of a step, and pauses time. */
    readonly begin: (lesson: Lesson, at: number) => void;
    /** Runs a step for this answer. Resolves when its explanation is due. */
    readonly play: (lesson: Lesson, at: number, guess: number) => Promise<void>;
  } | null;
}

/** Time between two pictures of the last minute. */
const CHART_INTERVAL_MS: Ms = 250;
/** Time between two frames for users who prefer reduced motion. */
const REDUCED_MOTION_INTERVAL_MS: Ms = 1_000;
/** Everything but the writes on their way is computed this often. */
const RECOMPUTE_INTERVAL_MS: Ms = 100;
/** A screen reader is told the news at most this often. */
const ANNOUNCE_INTERVAL_MS: Ms = 5_000;
/** The longest step of the clock, so that a tab that was hidden, or a machine that slept, does not have to catch up. */
const MAX_TICK_MS: Ms = 100;
/** A loss of writes pauses time if it is at most this old. */
const RECENT_LOSS_MS: Ms = 2_000;
/** How far a simulation advances in search of the next event. */
const MAX_STEP_MS: Ms = 5_000;
/** Long enough to read the note about a link. */
const COPIED_MS: Ms = 8_000;
/** How long a run with another quorum is computed before the next picture. */
const REPLAY_BUDGET_MS: Ms = 50;
/** Number of columns of the matrix, as in style.css: as many as there is room for. */
const COLUMNS = 20;
const FEWER_COLUMNS: readonly (readonly [window: MediaQueryList, columns: number])[] = [
  [matchMedia('(max-width: 800px)'), 10],
  [matchMedia('(max-width: 1100px)'), 14],
];

const reducedMotion = matchMedia('(prefers-reduced-motion: reduce)');
const darkScheme = matchMedia('(prefers-color-scheme: dark)');
const root = document.documentElement;
const page = document.getElementById('page') as HTMLElement;
const news = document.getElementById('news') as HTMLElement;

let mode: PageMode;
let controls: Controls;
let state: State = FIRST_STATE;
let shown: Shown;
/** The moment that is shown, on the clock of the lines. */
let nowMs: Ms = 0;
let lastTickMs: Ms = 0;
/** The run with another quorum that is being computed; null if none is. */
let replaying: { readonly quorum: number; readonly run: Replaying } | null = null;
/** When acknowledged writes were lost, until the page has shown it. */
let lossMs: Ms | null = null;
let isChanged = true;
/** True if something has changed that cannot wait. */
let isUrgent = true;
/** A fingerprint of the matrix of writes and nodes as it is in the DOM. The DOM is rendered again when it changes. */
let matrixKey = '';
let places: Places | null = null;
let paintedMs: Ms = Number.NaN;
let lastChartMs = 0;
let lastDrawnMs = 0;
let lastAnnouncedMs = 0;
let copiedTimer: ReturnType<typeof setTimeout> | undefined;

function dispatch(event: PageEvent): void {
  state = step(state, event);
  isChanged = true;
  isUrgent ||= event.kind !== 'writes' && event.kind !== 'time' && event.kind !== 'cluster';
  if (event.kind === 'set' && event.change.isProjector !== undefined) {
    root.classList.toggle('projector', event.change.isProjector);
    invalidateLayout();
  }
  if (event.kind === 'hold') nowMs = event.nowMs;
  if (event.kind === 'restart' || event.kind === 'leave') [nowMs, lossMs] = [0, null];
  if (event.kind === 'writes') for (const write of event.writes) if (write.lostMs !== undefined) lossMs = write.atMs + write.lostMs;
}

/** Starts the page in this mode. To be called once. */
export function start(to: PageMode): void {
  mode = to;
  const { link, openLink, adopt, showTask } = mode;
  controls = {
    act,
    answer,
    begin,
    tell: dispatch,
    pause,
    resume,
    goTo,
    copy,
    compareWith,
    showTask,
    openLink,
    adopt: adopt && ((quorum) => adopt(quorum, state.replay?.atMs ?? nowMs)),
    link:
      link &&
      ((isEmbedded = false) => {
        const words = [...(state.replay === null ? [] : [`compare=${state.replay.quorum}`]), ...(isEmbedded ? ['embed=1'] : [])];
        return link(state.replay?.atMs ?? nowMs, words, isQuestionOpen(state));
      }),
  };
  shown = shownOf(state, nowMs, mode.source);
  mode.listen(dispatch);
  // Draw the first frame now: key handlers use what is shown, and a busy browser may deliver a key before the first animation frame.
  frame();
}

async function act(action: PageAction): Promise<void> {
  dispatch({ kind: 'sent', action });
  // What is done to real processes happens now, whatever the page shows.
  if (mode.source === 'real') dispatch({ kind: 'follow' });
  const pendingResponse = mode.act(action, { nowMs, oldestMs: currentMatrix().columns[0]?.write.atMs ?? nowMs, isStill: state.isStill });
  showNewest();
  const response = await pendingResponse;
  dispatch({ kind: 'answered', action, answer: response });
  showNewest();
}

async function answer(guess: number): Promise<void> {
  if (state.progress?.guess !== null) return;
  const { lesson, at, results } = state.progress;
  const lessonStep = lesson.steps[at];
  if (lessonStep?.answers[guess - 1] === undefined) return;
  // What was answered first counts, also if the step is repeated.
  const progress = { ...state.progress, guess, results: { [at]: guess === lessonStep.right, ...results } };
  dispatch({ kind: 'set', change: { progress } });
  await mode.lesson?.play(lesson, at, guess);
  if (state.progress === progress) dispatch({ kind: 'set', change: { progress: { ...progress, isDone: true } } });
}

function begin(at: number): void {
  if (state.progress === null) return;
  const progress = { ...state.progress, at, guess: null, isDone: false };
  dispatch({ kind: 'set', change: { progress, failure: null, question: null } });
  mode.lesson?.begin(progress.lesson, at);
}

// Time.

/** Returns the moment that a live page shows. A change of the cluster is shown at once, so the time jumps to it, and then waits. */
function liveMs(passedMs: Ms): Ms {
  return Math.max(mode.advance(passedMs), nowMs, state.feed.clusters.at(-1)?.atMs ?? 0);
}

function pause(): void {
  const newestMs = state.held === null ? liveMs(0) : nowMs;
  if (state.held === null) dispatch({ kind: 'hold', isStill: true, nowMs: newestMs });
  else dispatch({ kind: 'set', change: { isStill: true } });
}

function resume(): void {
  const { held } = state;
  if (held === null || (nowMs >= held.atMs && mode.source !== 'recorded')) return dispatch({ kind: 'follow' });
  if (nowMs >= held.atMs) nowMs = held.atMs - held.spanMs;
  dispatch({ kind: 'set', change: { isStill: false } });
}

function goTo(atMs: Ms): void {
  pause();
  const { held } = state;
  if (held === null) return;
  const oldestMs = Math.min(held.atMs - held.spanMs, held.writes[0]?.atMs ?? held.atMs);
  nowMs = Math.min(held.atMs, Math.max(oldestMs, atMs));
}

function compareWith(quorum: number, atMs: Ms | undefined = state.replay?.atMs): void {
  if (state.held === null || !state.isStill) pause();
  dispatch({ kind: 'set', change: { replay: { quorum, part: 0, feed: null, ...(atMs !== undefined && { atMs }) } } });
}

/** Computes the run that is asked for, for a short time. */
function computeReplay(replay: Replay): void {
  const { quorum, atMs = nowMs } = replay;
  if (replaying?.quorum !== quorum) replaying = { quorum, run: mode.replay(quorum, comparedFeed(state, nowMs), atMs) };
  const endMs = performance.now() + REPLAY_BUDGET_MS;
  let next = replaying.run.next();
  while (next.done !== true && performance.now() < endMs) next = replaying.run.next();
  if (next.done !== true) return dispatch({ kind: 'set', change: { replay: { ...replay, part: next.value } } });
  replaying = null;
  // Without a loss there is nothing to compare, and the run is shown alone.
  const hasLoss = compare(comparedFeed(state, nowMs), next.value, quorum) !== null;
  dispatch({ kind: 'set', change: { replay: hasLoss ? { ...replay, part: 1, feed: next.value } : null } });
}

/** While a simulation stands still, what was done to it is shown nevertheless. */
function showNewest(): void {
  if (mode.source === 'simulated' && state.isStill && state.computed === null)
    dispatch({ kind: 'hold', isStill: true, nowMs: mode.advance(0) });
}

/** Goes to the previous or next event that the picture shows. */
function stepBy(direction: -1 | 1): void {
  pause();
  const fromMs = nowMs;
  const { stride } = currentMatrix();
  const find = (): Ms | null => nearestEvent(state.held ?? state.feed, stride, fromMs, direction);
  const advance = direction > 0 && state.computed === null ? mode.step : null;
  // Many messages, such as heartbeats, change nothing in the picture.
  while (advance !== null && find() === null && nowMs < fromMs + MAX_STEP_MS) {
    advance();
    showNewest();
  }
  goTo(find() ?? nowMs);
}

function advanceTime(): void {
  const realMs = performance.now();
  const passedMs = Math.min(MAX_TICK_MS, realMs - lastTickMs) * state.speed;
  lastTickMs = realMs;
  const { held, isStill, pending, computed, replay } = state;
  if (replay === null) replaying = null;
  else if (replay.feed === null) computeReplay(replay);
  if (computed !== null) return void mode.advance(0);
  // The newest moment is known a little later than that at which time stood still.
  if (held === null) nowMs = liveMs(passedMs);
  // A promotion, for example, needs time to end.
  else if (isStill && pending !== null && mode.source === 'simulated') dispatch({ kind: 'follow' });
  else if (!isStill) {
    nowMs = Math.min(held.atMs, nowMs + passedMs);
    if (nowMs === held.atMs) dispatch(mode.source === 'recorded' ? { kind: 'set', change: { isStill: true } } : { kind: 'follow' });
  }
  if (lossMs === null || nowMs + SAME_MS < lossMs) return;
  // The pause shows which nodes had the lost writes. A simulated step of a lesson has its own pause.
  const hasOwnPause = mode.source === 'simulated' && isStepRunning(state);
  if (nowMs - lossMs < RECENT_LOSS_MS && !hasOwnPause) pause();
  lossMs = null;
}

// Drawing.

function frame(): void {
  // This comes first, so that an error in one frame does not stop all later ones.
  requestAnimationFrame(frame);
  advanceTime();
  if (reducedMotion.matches && !isUrgent && performance.now() - lastDrawnMs < REDUCED_MOTION_INTERVAL_MS) return;
  isUrgent = false;
  lastDrawnMs = performance.now();
  const hasPassedChange = state.held?.clusters.some(({ atMs }) => atMs > shown.nowMs && atMs <= nowMs) ?? false;
  const isOutdated = isChanged || hasPassedChange || Math.abs(nowMs - shown.nowMs) >= RECOMPUTE_INTERVAL_MS * Math.min(1, state.speed);
  if (isOutdated) shown = shownOf(state, nowMs, mode.source, shown);
  isChanged = false;
  const { cluster } = shown;
  const matrix = currentMatrix();
  const newMatrixKey = matrix.columns.map(({ write, fate, has }) => `${write.version}${fate}${has.map(Number).join('')}`).join();
  if (isOutdated || newMatrixKey !== matrixKey) {
    // The headline and the details describe the same moment as the squares.
    if (!isOutdated) shown = shownOf(state, nowMs, mode.source, shown);
    matrixKey = newMatrixKey;
    keepingFocus(() => render(view(shown, matrix, controls), page));
    // The text of a lesson, for example, moves the nodes.
    places = null;
  }
  if (cluster !== null) paint({ ...shown, cluster }, matrix);
  announceHeadline();
}

function currentMatrix(): Matrix {
  const { cluster, feed } = shown;
  if (cluster === null) return { stride: 1, columns: [] };
  return columnsOf(feed, cluster, { nowMs, speed: state.speed }, FEWER_COLUMNS.find(([window]) => window.matches)?.[1] ?? COLUMNS);
}

/** An action can remove or move its own button, which drops the focus. The focus then stays in the box of that node. */
function keepingFocus(change: () => void): void {
  const focused = document.activeElement;
  const box = focused?.closest('[data-node]');
  change();
  if (!box || document.activeElement !== document.body) return;
  const next = focused instanceof HTMLElement && focused.isConnected ? focused : box.querySelector('button');
  next?.focus({ preventScroll: true });
}

function paint(known: Parameters<typeof paintMinute>[1], matrix: Matrix): void {
  const links = page.querySelector<HTMLCanvasElement>('.links');
  if (links !== null && (nowMs !== paintedMs || places === null)) {
    paintedMs = nowMs;
    places ??= measureLayout(links);
    if (places !== null) paintLinks(prepareCanvas(links), places, known, { writes: reducedMotion.matches ? [] : matrix.columns, nowMs });
  }
  const whole = state.held ?? known.feed;
  const slider = page.querySelector<HTMLInputElement>('.now');
  const value = `${Math.round(state.held === null ? whole.spanMs : Math.max(0, whole.spanMs - (whole.atMs - nowMs)))}`;
  if (slider !== null && slider.value !== value) slider.value = value;
  const chart = page.querySelector<HTMLCanvasElement>('.chart');
  if (chart === null || performance.now() - lastChartMs < CHART_INTERVAL_MS) return;
  lastChartMs = performance.now();
  paintMinute(prepareCanvas(chart), { ...known, feed: whole }, state.held === null ? nowMs : whole.atMs);
}

/** Makes the next frame draw everything, with the colours and places that hold then. */
function invalidateLayout(): void {
  colors.clear();
  text = null;
  places = null;
  lastChartMs = 0;
  isChanged = true;
  isUrgent = true;
}

/** Measures where the layout has put the parts of the picture. */
function measureLayout(canvas: HTMLCanvasElement): Places | null {
  const { left, top } = canvas.getBoundingClientRect();
  const boxes = (selector: string): Box[] =>
    [...page.querySelectorAll(selector)].map((element) => {
      const box = element.getBoundingClientRect();
      return { left: box.left - left, top: box.top - top, right: box.right - left, bottom: box.bottom - top };
    });
  const [clients] = boxes('.clients .box');
  return clients === undefined ? null : { clients, nodes: boxes('.node') };
}

const colors = new Map<Color, string>();
/** Size and font of the page's text; null until they are needed. */
let text: Pick<Brush, 'rem' | 'font'> | null = null;

/** Clears the canvas, matches its resolution to the screen, and returns what is needed to draw on it. */
function prepareCanvas(canvas: HTMLCanvasElement): Brush {
  const context = canvas.getContext('2d') as CanvasRenderingContext2D;
  const { clientWidth: width, clientHeight: height } = canvas;
  const density = devicePixelRatio;
  const pixelWidth = Math.round(width * density);
  const pixelHeight = Math.round(height * density);
  if (canvas.width !== pixelWidth || canvas.height !== pixelHeight) {
    canvas.width = pixelWidth;
    canvas.height = pixelHeight;
  }
  context.setTransform(density, 0, 0, density, 0, 0);
  context.clearRect(0, 0, width, height);
  if (text === null) {
    const { fontSize, fontFamily } = getComputedStyle(root);
    text = { rem: Number.parseFloat(fontSize), font: fontFamily };
  }
  const color = (name: Color): string => {
    const found = colors.get(name) ?? getComputedStyle(root).getPropertyValue(`--${name}`);
    colors.set(name, found);
    return found;
  };
  return { context, width, height, ...text, color };
}

/** Tells a screen reader what the headline says, unless only its numbers have changed. */
function announceHeadline(): void {
  const { finding, reason } = shown.headline;
  const withoutTimes = (text: string | null): string => (text ?? '').replaceAll(/(?<![\d.])[\d.]+ (?:instead of [\d.]+ )?ms/g, '');
  const announcement = `${finding} ${reason}`;
  if (performance.now() - lastAnnouncedMs < ANNOUNCE_INTERVAL_MS || withoutTimes(announcement) === withoutTimes(news.textContent)) return;
  lastAnnouncedMs = performance.now();
  news.textContent = announcement;
}

// The keyboard, the mouse and the clipboard.

const STEPS: Readonly<Record<string, -1 | 1>> = { ArrowLeft: -1, ArrowRight: 1, PageUp: -1, PageDown: 1 };

addEventListener('keydown', (event) => {
  const { key } = event;
  const target = event.target as HTMLElement;
  const isSlider = target.matches('.now');
  const isTyping = (target.matches('input, select') && !isSlider) || document.querySelector('dialog[open]') !== null;
  if (event.defaultPrevented || event.ctrlKey || event.altKey || event.metaKey || isTyping) return;
  // A page that is longer than the window is scrolled by its keys.
  const direction = key.startsWith('Page') && (isSlider || root.scrollHeight > innerHeight) ? undefined : STEPS[key];
  const digit = /^\d$/.test(key) ? Number(key) : null;
  if (direction !== undefined && state.replay === null) stepBy(direction);
  // With the focus of the keyboard on a button, the key is that button's.
  else if (key === ' ' && !target.matches('button, a')) state.isStill ? resume() : pause();
  else if (key === 'Escape') dispatch({ kind: 'set', change: { chosen: null, replay: null } });
  // A digit answers the question of a lesson. Outside a lesson, it sets the quorum.
  else if (digit !== null && state.progress !== null) void answer(digit);
  else if (digit !== null && digit < shown.costs.length && mode.source !== 'recorded') void act({ kind: 'quorum', quorum: digit });
  else return;
  event.preventDefault();
});

// A click leaves the focus on its button, where the next press of the space bar would repeat it. A key that clicks has no `detail`.
addEventListener('click', (event) => {
  if (event.detail > 0 && event.target instanceof Element) event.target.closest<HTMLElement>('button')?.blur();
});

async function copy(text: string, what: Copied): Promise<void> {
  const isCopied = await navigator.clipboard?.writeText(text).then(
    () => true,
    () => false,
  );
  // Pages without TLS, and some frames, have no clipboard.
  if (!isCopied && !copyWithExecCommand(text)) prompt('Copy this text:', text);
  dispatch({ kind: 'set', change: { copied: what } });
  clearTimeout(copiedTimer);
  copiedTimer = setTimeout(() => dispatch({ kind: 'set', change: { copied: null } }), COPIED_MS);
}

function copyWithExecCommand(text: string): boolean {
  const field = document.createElement('textarea');
  field.value = text;
  field.className = 'unseen';
  document.body.append(field);
  field.select();
  const isCopied = document.execCommand('copy');
  field.remove();
  return isCopied;
}

addEventListener('resize', invalidateLayout);
darkScheme.addEventListener('change', invalidateLayout);
