/**
 * Shows a running cluster: it reads the stream of `kvctl dashboard`, and sends what a user asks for to that process
 * (cluster/model/dashboard-protocol.ts).
 */

import { LineSplitter } from '../../../lib/line-splitter.ts';
import type { Ms } from '../../../lib/units.ts';
import { formatAction } from '../model/action-text.ts';
import type { ActionResponse, DashboardLine, LessonLine, StepResponse } from '../model/dashboard-protocol.ts';
import { countAgain } from './replay.ts';
import type { PageMode } from './start.ts';
import type { PageConnection, PageEvent } from './state.ts';

/** The delay of the picture. By then the acks have arrived, so nothing has to be corrected. */
const BEHIND_MS: Ms = 400;
const SILENCE_MS: Ms = 3_000;
const RETRY_MS: Ms = 1_000;

let tell: (event: PageEvent) => void;
/** The time of the newest line; 0 before the first. */
let newestMs: Ms = 0;
/** What must be added to the clock of this tab to get that of the dashboard; null while it is not known. */
let offsetMs: Ms | null = null;
/** The last position of the lesson that the dashboard has confirmed. */
let lessonLine: LessonLine | null = null;

function headers(): Record<string, string> {
  return { authorization: `Bearer ${sessionStorage.getItem('token') ?? ''}` };
}

/** Returns the body of the response, or a failure if there is none. */
async function post<Success>(path: string, body: object): Promise<Success | Extract<ActionResponse, { ok: false }>> {
  try {
    const request = { method: 'POST', headers: { ...headers(), 'content-type': 'application/json' }, body: JSON.stringify(body) };
    return await (await fetch(path, request)).json();
  } catch {
    const message = 'No response from the dashboard. The action may or may not have happened: check the cluster, then try again.';
    return { ok: false, command: null, error: 'unreachable', message };
  }
}

/** The dashboard runs the step, and the stream tells every tab where the lesson is. */
async function advanceLesson(request: { readonly at: number; readonly guess?: number }): Promise<void> {
  const response = await post<{ readonly ok: true; readonly responses: readonly StepResponse[] }>('/lesson', request);
  if (response.ok) {
    for (const each of response.responses) tell({ kind: 'answered', ...each });
    return;
  }
  if (lessonLine !== null) tell(lessonLine);
  tell({ kind: 'set', change: { failure: response.message } });
}

function shownMs(): Ms {
  return (offsetMs === null ? newestMs : performance.now() + offsetMs) - BEHIND_MS;
}

/** Reads the stream for as long as the tab is open. A hidden tab reads nothing, and so leaves its connection to the others. */
async function listen(): Promise<never> {
  for (;;) {
    if (document.hidden) await new Promise((resolve) => document.addEventListener('visibilitychange', resolve, { once: true }));
    else {
      const connection = await readStream().catch(() => 'ended' as const);
      if (!document.hidden) {
        offsetMs = null;
        tell({ kind: 'connection', connection });
        await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
      }
    }
  }
}

async function readStream(): Promise<PageConnection> {
  const ending = new AbortController();
  const end = (): void => ending.abort();
  document.addEventListener('visibilitychange', end, { once: true });
  let silence = setTimeout(end, SILENCE_MS);
  try {
    const since = newestMs === 0 ? '' : `?since=${newestMs}`;
    const response = await fetch(`/stream${since}`, { headers: headers(), signal: ending.signal });
    if (response.status === 401) return 'refused';
    if (!response.ok || response.body === null) return 'ended';
    tell({ kind: 'connection', connection: 'live' });
    offsetMs = null;
    const splitter = new LineSplitter({ isStrict: false });
    const reader = response.body.getReader();
    for (;;) {
      const { value, done } = await reader.read();
      if (done) return 'ended';
      clearTimeout(silence);
      silence = setTimeout(end, SILENCE_MS);
      for (const line of splitter.push(value)) if (line !== '') hear(JSON.parse(line) as DashboardLine);
    }
  } finally {
    clearTimeout(silence);
    document.removeEventListener('visibilitychange', end);
  }
}

function hear(line: DashboardLine): void {
  if (line.kind === 'time') {
    if (newestMs > 0 && (line.startedMs ?? 0) > newestMs) tell({ kind: 'leave' });
    // A line that was late says too little, so the greatest offset is right; it is lowered slowly, in case that the clocks drift.
    const now = line.atMs - performance.now();
    offsetMs = offsetMs === null || Math.abs(now - offsetMs) > 1_000 ? now : Math.max(now, offsetMs - 2);
  }
  if (line.kind === 'lesson') lessonLine = line;
  newestMs = Math.max(newestMs, line.atMs);
  tell(line);
}

/** Keeps the token, which then no longer stands in the address that others see on a projector. */
function takeToken(): void {
  if (location.hash.length < 2) return;
  sessionStorage.setItem('token', location.hash.slice(1));
  history.replaceState(null, '', location.pathname);
}

export function dashboardMode(): PageMode {
  addEventListener('hashchange', takeToken);
  takeToken();
  return {
    source: 'real',
    listen: (to) => {
      tell = to;
      void listen();
    },
    act: (action) => post<ActionResponse>('/actions', { command: formatAction(action) }),
    step: null,
    link: null,
    openLink: null,
    replay: (quorum, feed) => countAgain(feed, quorum),
    showTask: null,
    adopt: null,
    lesson: {
      begin: (_lesson, at) => {
        // Only the picture pauses. Without the load, the followers would catch up, and the next failure would lose nothing.
        tell({ kind: 'hold', isStill: true, nowMs: shownMs() });
        void advanceLesson({ at });
      },
      play: (_lesson, at, guess) => {
        tell({ kind: 'follow' });
        return advanceLesson({ at, guess });
      },
    },
    advance: shownMs,
  };
}
