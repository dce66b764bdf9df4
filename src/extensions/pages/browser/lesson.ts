/** The panel of a lesson. It asks for a prediction first, then runs the step's actions on the cluster and explains the result. */
import type { VNode } from 'preact';
import { count } from '../../../lib/text.ts';
import { button, el } from './element.ts';
import { changeOf } from './lesson-change.ts';
import type { Controls, Shown } from './shown.ts';
import type { LessonProgress, State } from './state.ts';

/** The space below a node to which the page has scrolled. */
const MARGIN_PX = 8;

export function lessonPanel(shown: Shown, controls: Controls): VNode | null {
  const { state, source } = shown;
  const { progress } = state;
  const step = progress?.lesson.steps[progress.at];
  if (progress === null || step === undefined) return null;
  const { lesson, at, guess, isDone } = progress;
  const answer = (text: string, index: number): VNode => {
    const isRight = isDone && index + 1 === step.right;
    // A disabled button would lose the focus.
    const marks = { 'aria-pressed': guess === index + 1, 'aria-disabled': guess !== null };
    return button({ class: isRight ? 'main' : '', ...marks, onClick: () => controls.answer(index + 1) }, text);
  };
  const verdict = guess === step.right ? 'Correct.' : `The correct answer is: ${step.answers[step.right - 1]}.`;
  const result = at + 1 === lesson.steps.length ? el('strong', {}, ` ${resultOf(progress)}`) : null;
  // A small screen scrolls down to the nodes, and away from the headline.
  const loss = shown.headline.loss === null ? null : el('strong', { class: 'repeated', 'aria-hidden': 'true' }, shown.headline.finding);
  const status = isDone ? [el('strong', { ref: showNamedNodes }, verdict), loss, ` ${step.look}`, result] : [waitingText(progress, shown)];
  // What is new is read from its beginning, by a screen reader, too.
  const title = { key: `${lesson.name} ${at}`, tabIndex: -1, ref: focus };
  const change = changeOf(state);
  const restoring = isDone ? 'Repeat this step to restore it.' : 'Your answer restores it.';
  const remedy = source === 'simulated' ? restoring : 'Undo the change, or start the dashboard again.';
  return el(
    'section',
    { class: `lesson${guess === null ? '' : ' answered'}`, 'aria-label': 'Lesson' },
    el(
      'div',
      {},
      el('h2', title, `${lesson.title} (${at + 1} of ${lesson.steps.length})`),
      el('p', { class: 'say' }, step.say),
      el('h3', {}, step.ask),
      el('div', { class: 'buttons answers', role: 'group', 'aria-label': step.ask }, ...step.answers.map(answer)),
    ),
    el(
      'div',
      { class: 'outcome' },
      change === null ? null : el('p', { class: 'changed', role: 'alert' }, `${change} ${remedy}`),
      el('p', { role: 'status' }, ...status),
      ways(shown, progress, controls),
    ),
  );
}

function waitingText({ guess }: LessonProgress, { state: { isStill, speed }, source }: Shown): string {
  if (guess === null) return isStill ? 'Time is paused until you answer.' : 'Make a prediction, then watch what happens.';
  if (isStill) return 'Time is paused. Continue to see the result.';
  return speed < 1 && source === 'simulated'
    ? `Running at ${speed}× speed: choose 1× below to see the result sooner.`
    : 'Running: watch the picture …';
}

/** Only a simulation can return to an earlier step. */
function ways({ state: { lessons }, source }: Shown, { lesson, at, isDone }: LessonProgress, { begin }: Controls): VNode {
  const go = (to: number, text: string, kind = ''): VNode => button({ class: kind, onClick: () => begin(to) }, text);
  const next = lessons[lessons.findIndex(({ name }) => name === lesson.name) + 1];
  const nextLesson = next && el('a', { class: 'next', href: `#lesson=${next.name}`, title: next.title }, 'Next lesson');
  const onward = at + 1 === lesson.steps.length ? nextLesson : go(at + 1, 'Next', 'main');
  return el(
    'div',
    { class: 'buttons ways' },
    source === 'simulated' && at > 0 ? go(at - 1, 'Previous') : null,
    isDone ? onward : null,
    source === 'simulated' && isDone ? go(at, 'Repeat this step') : null,
    lessons.length > 0 ? el('a', { class: 'exit', href: '#' }, 'Exit the lesson') : null,
  );
}

/** A link can begin at a later step, so only the answered questions count. */
function resultOf({ results }: LessonProgress): string {
  const answered = Object.values(results);
  return `You predicted ${answered.filter(Boolean).length} of ${count(answered.length, 'result')} correctly.`;
}

export function lessonLinks({ lessons, progress }: State): VNode | null {
  if (lessons.length === 0 || progress !== null) return null;
  const links = lessons.map(({ name, title }) => el('a', { href: `#lesson=${name}` }, title));
  return el('nav', { 'aria-label': 'Lessons' }, el('strong', {}, 'Lessons'), ...links);
}

/**
 * Scrolls a small screen down to the nodes that the question and its explanation name, as far as the explanation stays visible.
 * `scrollIntoView` would also move the page around a frame.
 */
function showNamedNodes(verdict: HTMLElement | null): void {
  const text = verdict?.closest('.lesson')?.textContent ?? '';
  const rows = (text.match(/\bn\d+\b/g) ?? []).flatMap((id) => document.querySelector(`[data-node="${id}"]`) ?? []);
  if (verdict === null || rows.length === 0) return;
  const hiddenPx = Math.max(...rows.map((row) => row.getBoundingClientRect().bottom)) - window.innerHeight;
  const distancePx = Math.min(hiddenPx + MARGIN_PX, verdict.getBoundingClientRect().top);
  if (distancePx > MARGIN_PX) window.scrollBy(0, distancePx);
}

/** A frame that has just loaded must not take the focus from the page around it. */
function focus(element: HTMLElement | null): void {
  if (document.hasFocus()) element?.focus();
}
