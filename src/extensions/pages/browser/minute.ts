/** The last minute, which is also the control of time: pause, go back, and run slower. */
import type { VNode } from 'preact';
import type { Ms } from '../../../lib/units.ts';
import { button, el, icon } from './element.ts';
import type { Controls, ShownWithCluster } from './shown.ts';

const SPEEDS: readonly (readonly [number, string])[] = [
  [1, '1×'],
  [0.25, '¼×'],
  [0.1, '0.1×'],
  [0.01, '0.01×'],
  [0.001, '0.001×'],
];

export function minute({ state, feed, nowMs, source }: ShownWithCluster, { tell, pause, resume, goTo }: Controls): VNode {
  const { isStill, speed, held } = state;
  const whole = held ?? feed;
  const startMs = whole.atMs - whole.spanMs;
  const ago = Math.round((whole.atMs - nowMs) / 1_000);
  const isRecorded = source === 'recorded';
  const shownTime = isRecorded ? `${clock(nowMs - startMs)} of ${clock(whole.spanMs)}` : `${ago} s ago`;
  // “Back to before the failure” can lead to a moment that is left of the axis.
  const lastMinute = nowMs < startMs ? [`shown: ${shownTime}`, 'now'] : ['a minute ago', ago === 0 ? 'now: drag to go back' : shownTime];
  const [begin, end] = isRecorded ? ['0:00', shownTime] : lastMinute;
  // Real processes cannot be slowed, but what they did can be shown slower.
  const isFixed = source === 'real' && held === null;
  return el(
    'section',
    { class: 'minute', 'aria-label': 'Time' },
    button(
      { class: `play${isStill ? ' main' : ''}`, onClick: isStill ? resume : pause },
      icon(isStill ? 'resume' : 'pause'),
      isStill ? 'Continue' : 'Pause',
    ),
    el(
      'select',
      {
        'aria-label': 'Speed of time',
        disabled: isFixed,
        title: isFixed ? 'Pause or go back first: real processes cannot be slowed' : 'Speed of time',
        onChange: ({ currentTarget }) => tell({ kind: 'set', change: { speed: Number(currentTarget.value) } }),
      },
      ...SPEEDS.map(([value, text]) => el('option', { value, selected: value === speed }, text)),
    ),
    el(
      'div',
      { class: 'past' },
      el('canvas', { class: 'chart', 'aria-hidden': 'true' }),
      // start.ts moves it, because it changes with every frame.
      el('input', {
        type: 'range',
        class: 'now',
        min: 0,
        max: whole.spanMs,
        step: 10,
        'aria-label': 'Moment that is shown',
        'aria-valuetext': ago === 0 && !isRecorded ? 'now' : shownTime,
        onInput: ({ currentTarget }) => goTo(startMs + Number(currentTarget.value)),
      }),
      el(
        'p',
        { 'aria-hidden': 'true' },
        el('span', {}, begin),
        el('span', {}, 'each dot is a write: the higher, the longer it took'),
        el('span', {}, end),
      ),
    ),
    el(
      'ol',
      { class: 'unseen' },
      ...feed.marks
        .filter(({ atMs }) => atMs >= Math.min(startMs, nowMs))
        .map(({ atMs, text }) => el('li', { key: atMs }, `${Math.round((feed.atMs - atMs) / 1000)} s ago: ${text}`)),
    ),
  );
}

/** Returns a time like 2:05. */
function clock(timeMs: Ms): string {
  const seconds = Math.round(timeMs / 1_000);
  return `${Math.floor(seconds / 60)}:${`${seconds % 60}`.padStart(2, '0')}`;
}
