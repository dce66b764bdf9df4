/**
 * How the page looks in a real browser, from phones to projectors: nothing is cut off, no text covers another one, and what belongs together stands
 * together. The server is that of the dashboard; what it streams is made here, so that each state is there at once.
 */
import type { BrowserContextOptions, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { DashboardServer } from '../../../../../src/extensions/pages/dashboard/server.ts';
import type { DashboardLine } from '../../../../../src/extensions/pages/model/dashboard-protocol.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { clusterLine, makeNode, makeWrite, NODES } from '../../browser/lines.ts';
import { useBrowser } from './browser.ts';

const TOKEN = 'a'.repeat(48);
/** Windows by their width and height in px: from a small phone to half of a large screen and a laptop, and projectors. */
const WINDOWS = ['320x640', '390x844', '768x1024', '810x1080', '960x1000', '1280x720'];
const PROJECTORS = ['1024x640', '1280x720', '1920x950'];

type State = (nowMs: number) => readonly DashboardLine[];
const delaysOf = (max: number) =>
  NODES.map((id) => makeNode(id, { behind: 12, delay: id === 'n1' ? null : { kind: 'uniform', min: 0, max } }));
const written = (nowMs: number, delays: readonly number[]): DashboardLine => {
  const writes = Array.from({ length: 50 }, (_, seq) => ({
    ...makeWrite(seq, nowMs - 20_000 + seq * 300, delays),
    version: `12.${123_400 + seq}`,
  }));
  return { kind: 'writes', atMs: nowMs, writes, refused: [] };
};
const STATES = {
  'slow writes': (nowMs) => [clusterLine(nowMs - 50_000), written(nowMs, [60, 280, 510, 790, 990])],
  'writes without a delay': (nowMs) => [clusterLine(nowMs - 50_000, { nodes: delaysOf(0) }), written(nowMs, [0, 0, 0, 0, 0])],
  'very slow writes to twelve followers': (nowMs) => {
    const delay = { kind: 'uniform', min: 0, max: 10_000 } as const;
    const nodes = Array.from({ length: 13 }, (_, index) => makeNode(`n${index + 1}`, { behind: 12, delay: index === 0 ? null : delay }));
    return [clusterLine(nowMs - 50_000, { nodes }), written(nowMs, [500, 700, 1_100, 2_000, 4_000])];
  },
  'there is no leader': (nowMs) => {
    const nodes = NODES.map((id) =>
      makeNode(id, { behind: null, candidacy: { kind: 'safe' }, condition: id === 'n1' ? 'stopped' : 'running' }),
    );
    return [clusterLine(nowMs - 50_000), clusterLine(nowMs - 10_000, { leader: null, nodes })];
  },
} satisfies Record<string, State>;

/** Returns the texts that cover each other, are cut off, or lie beside the window. */
const COLLISIONS = `(() => {
  const found = [], texts = [], walker = document.createTreeWalker(document.querySelector('main'), NodeFilter.SHOW_TEXT);
  for (let node = walker.nextNode(); node !== null; node = walker.nextNode()) {
    const element = node.parentElement;
    if (node.data.trim() === '' || element.closest('.unseen, .value') !== null) continue;
    const range = document.createRange();
    range.selectNodeContents(node);
    for (const { left, right, top, bottom, width } of range.getClientRects()) {
      if (width === 0) continue;
      if (left < 0 || right > innerWidth) found.push(node.data + ' is outside');
      const frame = element.closest('.node, .candidate')?.getBoundingClientRect();
      if (frame !== undefined && (right > frame.right + 1 || bottom > frame.bottom + 1)) found.push(node.data + ' is cut off');
      // Lines are higher than their letters.
      const rest = (bottom - top) / 5;
      texts.push({ text: node.data, node, left, right, top: top + rest, bottom: bottom - rest });
    }
  }
  texts.forEach((a, index) => {
    for (const b of texts.slice(index + 1)) {
      if (a.node !== b.node && a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom) found.push(a.text + ' covers ' + b.text);
    }
  });
  return found;
})()`;

/** Returns the name of the control that has the focus, if one can see that it has. */
const FOCUSED = `(() => {
  const { outlineStyle, outlineWidth } = getComputedStyle(document.activeElement);
  const isSeen = outlineStyle === 'solid' && parseFloat(outlineWidth) >= 2;
  return isSeen ? document.activeElement.ariaLabel ?? document.activeElement.textContent : 'no outline';
})()`;

describe('the page', () => {
  let port = 0;
  let state: State = STATES['slow writes'];
  const { newPage } = useBrowser();
  const server = new DashboardServer({
    advanceLesson: async () => [],
    token: TOKEN,
    history: () => state(performance.timeOrigin + performance.now()),
    act: async () => ({ ok: true, command: null, version: null }),
  });

  beforeAll(async () => {
    port = await freePorts(1);
    expect(await server.listen(port)).toBe(true);
  });
  afterAll(() => server.close());

  async function open(shown: State, options: BrowserContextOptions = {}): Promise<Page> {
    state = shown;
    const page = await newPage(options);
    await page.goto(`http://127.0.0.1:${port}/#${TOKEN}`);
    await page.locator('.column, .candidate').first().waitFor();
    return page;
  }
  const openOnPhone = () => open(STATES['slow writes'], { viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true });
  const resize = async (page: Page, size: string) => {
    const [width = 0, height = 0] = size.split('x').map(Number);
    await page.setViewportSize({ width, height });
    await page.evaluate('new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn)))');
    return [width, height];
  };
  const sizeOf = (page: Page) =>
    page.evaluate<[number, number]>('[document.documentElement.scrollWidth, document.documentElement.scrollHeight]');
  const boxesOf = (page: Page, selector: string) =>
    page.locator(selector).evaluateAll((elements) =>
      elements.map((element) => {
        const { x, y, width, height } = element.getBoundingClientRect();
        return { name: element.ariaLabel ?? element.textContent, x, y, width, height };
      }),
    );

  test.for(Object.entries(STATES))('fits every window, with no text on top of another one: %s', async ([, shown]) => {
    const page = await open(shown);
    const found: string[] = [];
    const look = async (size: string) => {
      const [width] = await resize(page, size);
      found.push(...(await page.evaluate<string[]>(COLLISIONS)).map((what) => `${size}: ${what}`));
      if ((await sizeOf(page))[0] !== width) found.push(`${size}: is scrolled sideways`);
      // Each row of squares stands beside its node.
      const [nodes, cells] = [await boxesOf(page, '.node'), await boxesOf(page, '.column:last-child .cell')];
      const middleOf = (box: (typeof nodes)[number] | undefined) => (box?.y ?? 0) + (box?.height ?? 0) / 2;
      for (const [index, cell] of cells.entries())
        if (Math.abs(middleOf(cell) - middleOf(nodes[index])) > 2) found.push(`${size}: row ${index} is beside its node`);
    };
    for (const size of WINDOWS) await look(size);
    await page.locator('.view').click();
    for (const size of PROJECTORS) await look(size);
    expect(found).toEqual([]);
  });

  test('the whole picture is on the first screen: laptop, projector, a frame in another page, and a phone', async () => {
    const page = await open(STATES['slow writes']);
    for (const size of ['1440x900', '1280x720', '900x500', '390x844']) {
      const [, height = 0] = await resize(page, size);
      await expect.poll(() => page.locator('.column').count()).toBe({ '900x500': 14, '390x844': 10 }[size] ?? 20);
      const parts = await boxesOf(page, size.startsWith('390') ? '.cluster .cell, .quorum, .play' : '.cluster, .quorums, .minute, footer');
      const lowest = Math.max(...parts.map((part) => part.y + part.height));
      expect([size, lowest <= height]).toEqual([size, true]);
    }
  });

  test('zoom and the font size of the browser make the text larger', async () => {
    const page = await open(STATES['slow writes']);
    const session = await page.context().newCDPSession(page);
    // A zoomed window has fewer of its pixels, and each is larger.
    const sizeAt = async (zoom: number, font = 16) => {
      await resize(page, `${Math.round(1_440 / zoom)}x${Math.round(900 / zoom)}`);
      await session.send('Page.setFontSizes', { fontSizes: { standard: font } });
      return zoom * (await page.evaluate<number>('parseFloat(getComputedStyle(document.querySelector("header p")).fontSize)'));
    };
    const usual = await sizeAt(1);
    expect((await sizeAt(1.25)) / usual).toBeGreaterThan(1.1);
    expect((await sizeAt(2)) / usual).toBeGreaterThan(1.7);
    expect((await sizeAt(1, 24)) / usual).toBeGreaterThan(1.2);
  });

  test('reads from top to bottom on a phone, has room for a finger on each control, and shows where the focus is', async () => {
    const page = await openOnPhone();
    expect(await page.evaluate('[innerWidth, visualViewport.scale]')).toEqual([390, 1]);
    // The three columns have no room, so a sentence has the facts of the chosen quorum.
    expect(await page.locator('.quorums').innerText()).toContain(
      'Quorum 3: 4 copies of a write, 2 followers may be down, safe failover after 2 failures.',
    );
    const parts = await boxesOf(page, 'header, .nodes, .legend, .clients, .quorums, .minute, footer');
    expect(parts).toHaveLength(7);
    for (const [index, { y }] of parts.slice(1).entries())
      expect(y).toBeGreaterThanOrEqual((parts[index]?.y ?? 0) + (parts[index]?.height ?? 0));
    const controls = await boxesOf(page, 'button:not(.column), input, select:enabled');
    expect(controls.length).toBeGreaterThan(20);
    // It would change nothing here.
    expect(controls.find(({ name }) => name === 'Projector')?.width).toBe(0);
    // It appears when it has the focus.
    const seen = controls.filter(({ name }) => name !== 'Show the last acknowledged write');
    expect(seen.filter(({ width, height }) => width > 0 && Math.min(width, height) < 43.9)).toEqual([]);
    const [chart] = await boxesOf(page, '.chart');
    expect(chart?.height).toBeLessThan(844 / 2);
    const focused = new Set<string>();
    for (const { width } of controls) {
      if (width === 0) continue;
      await page.keyboard.press('Tab');
      focused.add(await page.evaluate<string>(FOCUSED));
    }
    expect([...focused]).toEqual(controls.flatMap(({ name, width }) => (width === 0 ? [] : [name])));
    await page.getByRole('button', { name: 'Help' }).tap();
    await expect
      .poll(() => page.locator('dialog').evaluate(({ scrollTop, scrollHeight, clientHeight }) => [scrollTop, scrollHeight > clientHeight]))
      .toEqual([0, true]);
    await page.getByRole('button', { name: 'Close' }).tap();
  });
});
