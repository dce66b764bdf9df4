/** The page at work, as plays: what a reader does, and the texts that were not there before. */
import { expect, test, vi } from 'vitest';
import { allLessons } from '../../../src/pages/lesson-files.ts';
import { expectPlay, wordsOf } from '../../support/play.ts';
import { openPage, type SmallElement } from './small-document.ts';
import minute from './testdata/minute.json' with { type: 'json' };

/** Returns the nodes with their states, sentences, buttons with a text, and the moment that is shown. */
const textsOf = (page: SmallElement): string[] => [
  ...page.querySelectorAll('.node').map((node) => `${node.attributes.get('aria-label')}`),
  ...page
    .querySelectorAll('h1, h2, p, button')
    .flatMap((each) => (each.matches('.quorum, .name, .act') || each.textContent.length < 3 ? [] : each.textContent)),
  `at ${page.querySelector('.now')?.value}`,
];

/** Returns the elements with their attributes, and equal ones in a row once. */
function elementsOf(elements: readonly SmallElement[]): string[] {
  const texts = elements.map(({ localName, attributes, all, textContent }) =>
    [localName, ...attributes.values(), ...(all.length === 0 ? [textContent] : [])].join(' ').trim(),
  );
  return texts.filter((text, index) => text !== texts[index - 1]);
}

/** Puts short texts into one line. */
const inLines = (texts: readonly string[]) =>
  texts
    .join(' | ')
    .replaceAll('\n', '; ')
    .replace(/(.{120,}?) \| /g, '$1\n');

const PARTS = ['href', 'protocol', 'hostname', 'hash'] as const;

test('start.txt', { timeout: 120_000 }, async () => {
  // Fewer nodes and writes are computed sooner.
  const lessons = JSON.stringify(allLessons()).replaceAll('rate=5', 'rate=1').replaceAll('followers=5', 'followers=4');
  const { root, page, news, location, pass, send } = openPage('#lesson=typo', { lessons });
  let [before, said] = [[] as readonly string[], [] as string[]];
  vi.stubGlobal('navigator', { clipboard: { writeText: async (text: string) => said.push(`copied ${JSON.stringify(text)}`) } });
  await import('../../../src/pages/browser/main.ts');
  const find = (name: string) => {
    const named = page.all.filter((each) => [each.attributes.get('title'), each.textContent].includes(name));
    const found = named.find((each) => each.handlers.size > 0) ?? page.querySelector(name);
    if (found === null) throw new Error(`expected ${name} in the page`);
    return found;
  };
  const fire = (target: SmallElement, type: string) => void target.handlers.get(type)?.({ type, currentTarget: target });
  const inputs: Readonly<Record<string, (argument: string, more?: string) => unknown>> = {
    key: (key, place) => {
      const where = place?.endsWith('Key') ? { [place]: true } : { target: place ? find(place) : root };
      return send('keydown', { key, ...where }) || said.push('left to the browser');
    },
    open: (hash) => send('hashchange', Object.assign(location, { hash })),
    paste: (text) => send('paste', { clipboardData: { getData: (type: string) => type === 'text' && text } }),
    at: (href) => Object.assign(location, Object.fromEntries(PARTS.map((part) => [part, new URL(href)[part]]))),
    follow: (name) => send('click', { target: find(name) }) || said.push('left to the browser'),
    click: (name) => fire(find(name), 'click'),
    drag: (value) => fire(Object.assign(find('.now'), { value }), 'input'),
    speed: (value) => fire(Object.assign(find('select'), { value }), 'change'),
    show: (selector) => said.push(...elementsOf([find(selector), ...find(selector).all]), ...find(selector).drawn),
    listen: () => said.push(news.textContent),
    replay: async () => {
      const { start } = await import('../../../src/pages/browser/start.ts');
      start((await import('../../../src/pages/browser/recording.ts')).recordingMode(minute as never));
    },
  };
  await expectPlay('test/pages/browser/testdata/start.txt', async (input) => {
    const [what = '', argument = '', more] = wordsOf(input);
    said = [];
    await inputs[what]?.(argument, more);
    for (let ms = what === 'wait' ? Number(argument) : 200; ms > 0; ms -= 100) await pass(100);
    const texts = [...textsOf(page), `address ${location.hash}`, `view ${root.getAttribute('class') || 'usual'}`];
    const news = texts.filter((text) => !before.includes(text) && (what !== 'open' || text !== `address ${argument}`));
    before = texts;
    return inLines([...said, ...news]) || 'nothing new';
  });
});

test('stream.txt', async () => {
  const { document, location, pass, send } = openPage('#secret', {});
  const stored = new Map<string, string>();
  let [status, said, stream] = [200, [] as string[], null as ReadableStreamDefaultController | null];
  vi.stubGlobal('sessionStorage', { getItem: stored.get.bind(stored), setItem: stored.set.bind(stored) });
  vi.stubGlobal('fetch', async (path: string, { method = 'GET', headers, body, signal }: RequestInit) => {
    said.push([method, path, ...Object.entries(headers ?? {}), body].join(' ').trim());
    if (status === 0) throw new Error('no connection');
    if (method === 'POST') return { json: async () => ({ ok: true }) };
    signal?.addEventListener('abort', () => stream?.error());
    const lines = new ReadableStream({ start: (controller) => (stream = controller) });
    return { status, ok: status === 200, body: lines };
  });
  const way = (await import('../../../src/pages/browser/dashboard.ts')).dashboardMode();
  const inputs: Readonly<Record<string, (argument: string) => unknown>> = {
    listen: () => way.listen((event) => said.push(Object.values(event).join(' '))),
    status: (text) => (status = Number(text)),
    line: (text) => stream?.enqueue(new TextEncoder().encode(`\n{"kind": "${text.replace(' ', '", "atMs": ')}}\n`)),
    end: () => stream?.close(),
    tab: (text) => Object.assign(document, { hidden: text === 'hidden' }).dispatchEvent(new Event('visibilitychange')),
    open: (hash) => send('hashchange', Object.assign(location, { hash })),
    kill: async (nodes) => said.push(JSON.stringify(await way.act({ kind: 'kill', nodes }, { nowMs: 0, isStill: false }))),
  };
  await expectPlay('test/pages/browser/testdata/stream.txt', async (input) => {
    said = [];
    for (const [what = '', ...words] of input.split(', ').map(wordsOf)) {
      await inputs[what]?.(words.join(' '));
      await pass(what === 'wait' ? Number(words[0]) : 0);
    }
    return [...said, `shows ${way.pass(0)}${location.hash}`].join(' | ');
  });
  expect(way.source).toBe('real');
});
