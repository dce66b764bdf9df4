/** How the page of a dashboard reads its stream, and reconnects. */

import { expect, vi } from 'vitest';
import { z } from 'zod';
import { command, number, text } from '../../../support/datadriven/command.ts';
import { goldenTests } from '../../../support/datadriven/golden-tests.ts';
import { openPage } from './small-document.ts';

goldenTests(import.meta, async () => {
  const { document, location, pass, send } = openPage('#secret', {});
  const stored = new Map<string, string>();
  let status = 200;
  let said: string[] = [];
  let stream: ReadableStreamDefaultController | null = null;
  vi.stubGlobal('sessionStorage', { getItem: stored.get.bind(stored), setItem: stored.set.bind(stored) });
  vi.stubGlobal('fetch', async (path: string, { method = 'GET', headers, body, signal }: RequestInit) => {
    said.push([method, path, ...Object.entries(headers ?? {}), body].join(' ').trim());
    if (status === 0) throw new Error('no connection');
    if (method === 'POST') return { json: async () => ({ ok: true }) };
    signal?.addEventListener('abort', () => stream?.error());
    const lines = new ReadableStream({ start: (controller) => (stream = controller) });
    return { status, ok: status === 200, body: lines };
  });
  const way = (await import('../../../../src/extensions/pages/browser/dashboard.ts')).dashboardMode();
  expect(way.source).toBe('real');
  /** Does it, lets time pass, and returns the requests, the events and the moment that is shown. */
  const after = async (act: () => unknown, ms = 0): Promise<string> => {
    said = [];
    await act();
    await pass(ms);
    expect(location.hash, 'the token leaves the address').toBe('');
    return [...said, `shows ${way.advance(0)}`].join('\n');
  };
  const commands = {
    listen: command({ run: () => after(() => way.listen((event) => said.push(Object.values(event).join(' ')))) }),
    wait: command({ args: { ms: number }, run: ({ ms }) => after(() => {}, ms) }),
    /** Sets the status of later responses. With 0 there is no connection. */
    status: command({
      args: { code: number },
      run: ({ code }) => {
        status = code;
      },
    }),
    line: command({
      args: { kind: z.enum(['time', 'mark']), atMs: number },
      run: ({ kind, atMs }) => after(() => stream?.enqueue(new TextEncoder().encode(`\n${JSON.stringify({ kind, atMs })}\n`))),
    }),
    end: command({ run: () => after(() => stream?.close()) }),
    tab: command({
      args: { state: z.enum(['hidden', 'shown']) },
      run: ({ state }) => after(() => Object.assign(document, { hidden: state === 'hidden' }).dispatchEvent(new Event('visibilitychange'))),
    }),
    open: command({ args: { hash: text }, run: ({ hash }) => after(() => send('hashchange', Object.assign(location, { hash }))) }),
    kill: command({
      args: { nodes: text },
      run: ({ nodes }) =>
        after(async () => said.push(JSON.stringify(await way.act({ kind: 'kill', nodes }, { nowMs: 0, oldestMs: 0, isStill: false })))),
    }),
  };
  return { commands };
});
