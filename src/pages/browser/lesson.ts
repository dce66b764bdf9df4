/** The panel of a lesson. It asks for a prediction first, then runs the step's actions on the cluster and explains the result. */
import type { VNode } from 'preact';
import type { PageAction } from '../../cluster/model/action.ts';
import { parseAction } from '../../cluster/model/action-text.ts';
import type { LessonStep } from '../../store/api/lesson.ts';
import { button, el } from './element.ts';
import type { Controls, Shown } from './shown.ts';
import type { LessonProgress, State } from './state.ts';

export function lessonPanel({ state, cluster, source }: Shown, { play, begin }: Controls): VNode | null {
  const { progress, lessons } = state;
  const step = progress?.lesson.steps[progress.at];
  if (progress === null || step === undefined) return null;
  const { lesson, at, guess, isDone, results } = progress;
  const actions = actionsOf(step, cluster?.leader ?? cluster?.lastLeader ?? 'leader');
  const answer = (text: string, index: number): VNode => {
    // What was answered first counts, also if the step is repeated.
    const isFirstRight = results[at] ?? index + 1 === step.right;
    const choose = (): void =>
      void (guess === null && play({ ...progress, guess: index + 1, results: { ...results, [at]: isFirstRight } }, actions));
    const isRight = isDone && index + 1 === step.right;
    // A disabled button would lose the focus.
    const marks = { 'aria-pressed': guess === index + 1, 'aria-disabled': guess !== null };
    return button({ class: isRight ? 'main' : '', ...marks, onClick: choose }, text);
  };
  const verdict = guess === step.right ? 'Correct.' : `The correct answer is: ${step.answers[step.right - 1]}.`;
  const isLast = at + 1 === lesson.steps.length;
  const go = (to: number, text: string, kind = ''): VNode =>
    button({ class: kind, onClick: () => begin({ ...progress, at: to, guess: null, isDone: false }) }, text);
  // What is new is read from its beginning, by a screen reader, too.
  const title = { key: `${lesson.name} ${at}`, tabIndex: -1, ref: focus };
  const still = state.isStill ? 'Time is paused until you answer.' : 'Make a prediction, then watch what happens.';
  const waiting = guess === null ? still : 'Running …';
  const next = lessons[lessons.findIndex(({ name }) => name === lesson.name) + 1];
  return el(
    'section',
    { class: `lesson${isDone ? ' answered' : ''}`, 'aria-label': 'Lesson' },
    el(
      'div',
      {},
      el('h2', title, `${lesson.title} (${at + 1} of ${lesson.steps.length})`),
      el('p', { class: 'say' }, step.say),
      lessons.length > 0 ? el('a', { class: 'exit', href: '#' }, 'Exit the lesson') : null,
    ),
    el(
      'div',
      {},
      el('h3', {}, step.ask),
      el('div', { class: 'buttons answers', role: 'group', 'aria-label': step.ask }, ...step.answers.map(answer)),
      el(
        'p',
        { role: 'status' },
        isDone ? `${verdict} ${step.look}` : waiting,
        isDone && isLast ? el('strong', {}, ` ${resultOf(progress)}`) : null,
      ),
      el(
        'div',
        { class: 'buttons ways' },
        isDone && !isLast ? go(at + 1, 'Next', 'main') : null,
        isDone && isLast && next !== undefined
          ? el('a', { class: 'next', href: `#lesson=${next.name}` }, `Next lesson: ${next.title}`)
          : null,
        isDone && source === 'simulated' ? go(at, 'Repeat this step') : null,
      ),
    ),
  );
}

function resultOf({ results, lesson }: LessonProgress): string {
  return `You predicted ${Object.values(results).filter(Boolean).length} of ${lesson.steps.length} results correctly.`;
}

export function lessonLinks({ lessons }: State): VNode | null {
  if (lessons.length === 0) return null;
  const links = lessons.map(({ name, title }) => el('a', { href: `#lesson=${name}`, onClick: again }, title));
  return el('nav', { 'aria-label': 'Lessons' }, 'Lessons: ', ...links);
}

/** @param leader the node that is meant by `leader` */
export function actionsOf(step: LessonStep, leader: string): readonly PageAction[] {
  const parsed = step.do.map((command) => parseAction(command.replace(/\bleader\b/, leader)));
  return parsed.flatMap((action) => (action.ok ? action.value : []));
}

/** A frame that has just loaded must not take the focus from the page around it. */
function focus(element: HTMLElement | null): void {
  if (document.hasFocus()) element?.focus();
}

/** A click on the current lesson restarts it. The browser itself ignores such a click. */
function again({ currentTarget }: { readonly currentTarget: HTMLAnchorElement }): void {
  if (currentTarget.hash === location.hash) dispatchEvent(new Event('hashchange'));
}
