/**
 * Shows a running cluster: it reads the stream of `kvctl dashboard`, and sends what a user asks for to that process
 * (cluster/model/dashboard-protocol.ts).
 */

import type { PageAction } from '../../cluster/model/action.ts';
import { formatAction } from '../../cluster/model/action-text.ts';
import type { ActionResponse, DashboardLine } from '../../cluster/model/dashboard-protocol.ts';
import { LineSplitter } from '../../lib/line-splitter.ts';
import type { Ms } from '../../lib/units.ts';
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

function headers(): Record<string, string> {
  return { authorization: `Bearer ${sessionStorage.getItem('token') ?? ''}` };
}

async function act(action: PageAction): Promise<ActionResponse> {
  try {
    const body = JSON.stringify({ command: formatAction(action) });
    const response = await fetch('/actions', { method: 'POST', headers: { ...headers(), 'content-type': 'application/json' }, body });
    return (await response.json()) as ActionResponse;
  } catch {
    const message = 'No response from the dashboard. The action may or may not have happened: check the cluster, then try again.';
    return { ok: false, command: null, error: 'unreachable', message };
  }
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
    // A line that was late says too little, so the greatest offset is right; it is lowered slowly, in case that the clocks drift.
    const now = line.atMs - performance.now();
    offsetMs = offsetMs === null || Math.abs(now - offsetMs) > 1_000 ? now : Math.max(now, offsetMs - 2);
  }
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
    act,
    step: null,
    link: null,
    replay: (quorum, feed) => countAgain(feed, quorum),
    showTask: null,
    adopt: null,
    lesson: null,
    advance: () => (offsetMs === null ? newestMs : performance.now() + offsetMs) - BEHIND_MS,
  };
}
