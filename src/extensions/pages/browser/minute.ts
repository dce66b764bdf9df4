/** The last minute, which is also the control of time: pause, go back, and run slower. */
import type { VNode } from 'preact';
import type { Ms } from '../../../lib/units.ts';
import { button, el, icon } from './element.ts';
import type { Controls, ShownWithCluster } from './shown.ts';
import type { State } from './state.ts';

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
  const isRecorded = source === 'recorded';
  // A real cluster goes on while the page holds a copy of its last minute.
  const presentMs = source === 'real' ? state.feed.atMs : whole.atMs;
  const isLive = held === null && state.connection !== 'ended' && state.connection !== 'refused';
  const shownTime = isRecorded ? `${clock(nowMs - startMs)} of ${clock(whole.spanMs)}` : pastText(presentMs - nowMs, state);
  const begin = isRecorded ? '0:00' : agoText(presentMs - startMs);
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
        'aria-valuetext': isLive ? 'now' : shownTime,
        onInput: ({ currentTarget }) => goTo(startMs + Number(currentTarget.value)),
      }),
      el(
        'p',
        { 'aria-hidden': 'true' },
        el('span', {}, begin),
        el('span', {}, 'each dot is a write: the higher, the longer it took'),
        isLive ? el('span', {}, 'now: drag to go back') : el('span', { class: isRecorded ? '' : 'age' }, shownTime),
      ),
    ),
    el(
      'ol',
      { class: 'unseen' },
      ...feed.marks
        .filter(({ atMs }) => atMs >= Math.min(startMs, nowMs))
        .map(({ atMs, text }) =>
          el('li', { key: atMs }, `${Math.round(((source === 'real' ? presentMs : feed.atMs) - atMs) / 1000)} s ago: ${text}`),
        ),
    ),
  );
}

/** Says how old a picture is that is not live. */
function pastText(ageMs: Ms, { isStill, connection }: State): string {
  // Without the stream, the page does not know the present time of the dashboard.
  if (connection === 'ended' || connection === 'refused') return 'not live';
  const kind = isStill ? 'paused' : 'replay';
  return ageMs < 500 ? kind : `${kind}: ${agoText(ageMs)}`;
}

function agoText(ageMs: Ms): string {
  const seconds = Math.round(ageMs / 1_000);
  if (seconds === 60) return 'a minute ago';
  return seconds < 120 ? `${seconds} s ago` : `${Math.floor(seconds / 60)} min ago`;
}

/** Returns a time like 2:05. */
function clock(timeMs: Ms): string {
  const seconds = Math.round(timeMs / 1_000);
  return `${Math.floor(seconds / 60)}:${`${seconds % 60}`.padStart(2, '0')}`;
}
