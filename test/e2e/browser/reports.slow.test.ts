// Opens the reports in a real browser without a network. They must make no request, cause no error, and show their charts.
import { readFileSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Browser, chromium, type Page as Tab } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { conditionColumn } from '../../../src/bench/report/captions.ts';
import type { Chart } from '../../../src/bench/report/charts/chart.ts';
import { mainBlocks } from '../../../src/bench/report/document.ts';
import { reportHtml } from '../../../src/bench/report/files.ts';
import { condensed } from '../../../src/bench/report/formats/condense.ts';
import { figureElement, type Pictures, page, table } from '../../../src/bench/report/formats/html.ts';
import { historyHtml, judgementDetails } from '../../../src/bench/report/history/html.ts';
import type { ReportInput } from '../../../src/bench/report/input.ts';
import { renderSvg } from '../../../src/bench/report/render/chart.ts';
import { documentOf } from '../../../src/bench/report/report.ts';
import { tableOf } from '../../../src/bench/report/tables/table.ts';
import { judgeHistory } from '../../../src/history/judge.ts';
import { parseHistory } from '../../../src/history/read.ts';
import {
  eventOf,
  makeBenchRun,
  makeDurabilityDocument,
  makeRun,
  makeStale,
  quorumSweep,
  RUNS,
  singleLoad,
} from '../../bench/report/run-fixture.ts';
import { seriousViolations } from '../../support/accessibility.ts';
import { CHROME, hasBrowser } from '../../support/browser-path.ts';
import { requireOrSkip } from '../../support/require.ts';

interface Page {
  readonly charts: readonly Pick<Chart, 'name' | 'spec'>[];
  /** What a phone shows instead of the first one. */
  readonly forPhones?: Page['charts'];
  readonly html: (pictures: Pictures) => string;
  /** Text of the page's heading. */
  readonly title: string;
  /** Number of charts that the page itself contains, besides those of the run. */
  readonly own?: number;
}

const pageOf = (input: ReportInput, title: string): Page => {
  const whole = documentOf(input);
  const document = whole.isCondensed ? condensed(whole) : whole;
  const blocks = [...mainBlocks(document), ...document.sections.flatMap((section) => section.blocks)];
  const charts = blocks.flatMap((block): Page['charts'] => {
    if (block.kind !== 'chart') return [];
    const { panels = [block.chart], large } = block.chart;
    return mainBlocks(document).includes(block) && large !== undefined ? [large] : panels.flatMap(({ onPage }) => onPage ?? []);
  });
  const forPhones = mainBlocks(document).flatMap((block) => (block.kind === 'chart' ? (block.chart.onPage ?? []) : []));
  return { charts, forPhones, html: (pictures) => reportHtml(whole, input, pictures), title };
};

const PAGES: Readonly<Record<string, () => Page>> = {
  'a benchmark': () => pageOf(makeBenchRun().input, 'The mean latency rises'),
  'a durability run': () => pageOf(makeDurabilityDocument().input, 'Unsafe promotions lost'),
  'a run with faults, reads, sweeps and stale reads': () => {
    const { marks = [] } = RUNS['faults, reads and a sweep of delays'] ?? {};
    const sweeps = [quorumSweep({ name: 'sweep', values: ['1', '3', '5'] }), singleLoad('crash', { readShare: 0.3 })];
    return pageOf(makeRun({ marks, sweeps, staleReads: [makeStale().stale] }).input, 'Stale reads');
  },
  'a judged history': () => {
    const file = new URL('../../history/testdata/split-brain-bad.ndjson', import.meta.url);
    const parsed = parseHistory(readFileSync(file, 'utf8').split('\n'));
    if (!parsed.ok) throw new Error(parsed.message);
    const judgement = judgeHistory(parsed.value);
    return {
      charts: [],
      own: judgement.violations.length,
      html: () => historyHtml(judgement, 'split-brain'),
      title: 'explains all answers',
    };
  },
};

const OPEN_ALL = "document.querySelectorAll('details').forEach((each) => { each.open = true; })";

let browser: Browser;
beforeAll(async () => {
  if (hasBrowser) browser = await chromium.launch({ executablePath: CHROME, args: ['--no-sandbox', '--disable-dev-shm-usage'] });
});
afterAll(() => browser?.close());

for (const [name, make] of Object.entries(PAGES)) {
  test(`the page of ${name} opens offline with all its pictures, in light and in dark`, async (ctx) => {
    requireOrSkip(ctx, 'browser', hasBrowser, `no browser at ${CHROME}; set CHROME_PATH`);
    await opensOffline(make());
  });
}

async function picturesOf(charts: Page['charts']): Promise<Pictures> {
  const pictures = new Map<string, string>();
  for (const { name, spec } of charts) pictures.set(name, await renderSvg(spec));
  return pictures;
}

test('on a phone a benchmark begins with a table that compares quorums, and its pictures stand below each other, whole', async (ctx) => {
  requireOrSkip(ctx, 'browser', hasBrowser, `no browser at ${CHROME}; set CHROME_PATH`);
  const { charts, forPhones = [], html } = pageOf(makeBenchRun({ delay: '200-400,n2=100,n6=lognormal:800,0.5' }).input, '');
  const context = await browser.newContext({ viewport: { width: 390, height: 844 }, offline: true });
  try {
    const tab = await context.newPage();
    await tab.setContent(html(await picturesOf([...charts, ...forPhones])));
    await tab.evaluate(OPEN_ALL);
    const headings = (table: number) => tab.locator('table').nth(table).locator('th').filter({ visible: true }).allTextContents();
    expect(await headings(0)).toEqual(['quorum', 'mean', 'median', 'p95', 'p99']);
    expect(await headings(1)).toEqual(['quorum', 'n2', 'n3', 'n4', 'n5', 'n6', 'all in sync after']);
    expect(await headings(3)).toEqual(['quorum', 'mean ms', '±95 % ms', 'model ms']);
    const places = await tab
      .locator('figure')
      .filter({ visible: true })
      .evaluateAll((figures) =>
        figures.map((figure) => {
          const { left, top, bottom, width } = (figure as unknown as Box).getBoundingClientRect();
          return { left, top, bottom, width, hidden: (figure as unknown as Box).scrollWidth - (figure as unknown as Box).clientWidth };
        }),
      );
    expect(places).toHaveLength(5);
    for (const [i, { left, top, width, hidden }] of places.entries()) {
      expect([left, hidden]).toEqual([places[0]!.left, 0]);
      expect(width).toBeGreaterThan(350);
      expect(top).toBeGreaterThan(places[i - 1]?.bottom ?? 0);
    }
    await tab.getByLabel('All columns').nth(2).check();
    expect(await tab.locator('td[data-label="sampling ms"]').first().isVisible()).toBe(true);
  } finally {
    await context.close();
  }
});

test('a window of 1280 px cuts off no table of a scenario whose loads differ in many conditions', async (ctx) => {
  requireOrSkip(ctx, 'browser', hasBrowser, `no browser at ${CHROME}; set CHROME_PATH`);
  const story = RUNS['faults, reads and a sweep of delays'];
  const unusual = singleLoad('reads-and-writes', { down: ['n4', 'n5'], keys: 20, rate: 50, loss: 0.1, store: 'memory', quorums: [2] });
  const { html } = pageOf(makeRun({ ...story, sweeps: [...(story?.sweeps ?? []), unusual] }).input, '');
  await using tab = await browser.newPage({ viewport: { width: 1280, height: 800 } });
  await tab.setContent(html(new Map()));
  await tab.evaluate(OPEN_ALL);
  const hiddenPx = await tab.evaluate<number[]>("[...document.querySelectorAll('.wide')].map((box) => box.scrollWidth - box.clientWidth)");
  expect(new Set(hiddenPx)).toEqual(new Set([0]));
});

test('a window of 1280 × 800 px shows the headline, the verdict, the first chart and its table of a scenario with faults', async (ctx) => {
  requireOrSkip(ctx, 'browser', hasBrowser, `no browser at ${CHROME}; set CHROME_PATH`);
  const { input, result } = makeRun({ sweeps: [quorumSweep()], marks: [eventOf('kill', 'kill n6', 700, 3000)] });
  const { charts, forPhones = [], html } = pageOf({ ...input, result: { ...result, metrics: ['mean', 'failed'] } }, '');
  await using tab = await browser.newPage({ viewport: { width: 1280, height: 800 } });
  await tab.setContent(html(await picturesOf([...charts, ...forPhones])));
  const bottomOf = async (selector: string): Promise<number> => {
    const { y, height } = (await tab.locator(selector).first().boundingBox())!;
    return y + height;
  };
  for (const selector of ['header', '#figure-latency-vs-quorum-large', 'table'])
    expect(await bottomOf(selector), selector).toBeLessThan(800);
  expect(await tab.locator('figure').filter({ visible: true }).nth(1).getAttribute('id')).toBe('figure-time-wide');
});

test('in a window of 1280 px, a timeline has the whole width, so that its text can be read', async (ctx) => {
  requireOrSkip(ctx, 'browser', hasBrowser, `no browser at ${CHROME}; set CHROME_PATH`);
  const { charts, forPhones = [], html } = pageOf(makeBenchRun({ quorums: [3] }).input, '');
  await using tab = await browser.newPage({ viewport: { width: 1280, height: 800 } });
  await tab.setContent(html(await picturesOf([...charts, ...forPhones])));
  const scale = await tab.evaluate<number>(`
    [...document.querySelectorAll('#figure-timeline-wide svg')].map((svg) => svg.getBoundingClientRect().width / svg.viewBox.baseVal.width)[0]`);
  expect(scale).toBeGreaterThan(0.95);
});

test('a window of 1366 × 768 px shows the first part of a benchmark, whose plot is the largest of charts with one size of type', async (ctx) => {
  requireOrSkip(ctx, 'browser', hasBrowser, `no browser at ${CHROME}; set CHROME_PATH`);
  const { charts, forPhones = [], html } = pageOf(makeBenchRun().input, '');
  const tab = await browser.newPage({ viewport: { width: 1366, height: 768 } });
  try {
    await tab.setContent(html(await picturesOf([...charts, ...forPhones])));
    const [latency, replicas] = await tab.locator('.part').allInnerTexts();
    expect(latency).toMatch(/^Why does the latency rise.*model \d+.*95 % interval.*k-th smallest.*this run drew cost \d+ ms.*median/s);
    expect(replicas).toMatch(/^Do the replicas match.*all 5 matched.*higher version.*in sync after/s);
    expect(await tab.locator('details[open]').count()).toBe(0);
    expect(await tab.evaluate<number>("document.querySelector('.part').getBoundingClientRect().bottom")).toBeLessThan(700);
    expect(await tab.locator('.first .wide').evaluateAll((all) => all.map((box) => box.scrollWidth - box.clientWidth))).toEqual([0, 0]);
    await tab.evaluate(OPEN_ALL);
    const pictures = await tab.evaluate<{ area: number; sizes: number[] }[]>(`
      [...document.querySelectorAll('figure svg')].filter((svg) => svg.checkVisibility()).map((svg) => {
        const { width, height } = svg.getBoundingClientRect();
        const sizeOf = (text) => (parseFloat(text.getAttribute('font-size')) * width) / svg.viewBox.baseVal.width;
        return { area: width * height, sizes: [...svg.querySelectorAll('text')].map(sizeOf) };
      })`);
    const sizes = pictures.flatMap((picture) => picture.sizes);
    expect(Math.max(...sizes) - Math.min(...sizes)).toBeLessThan(0.3);
    expect(pictures[0]?.area).toBe(Math.max(...pictures.map(({ area }) => area)));
  } finally {
    await tab.close();
  }
});

test.for([1000, 390])(
  'no figure of a table is cut or broken in a window of %i px, however long a text beside it is',
  async (width, ctx) => {
    requireOrSkip(ctx, 'browser', hasBrowser, `no browser at ${CHROME}; set CHROME_PATH`);
    const headings = ['operation', 'ok', 'fail', 'info', 'errors'].map((heading, i) => ({
      heading,
      isNumber: i > 0 && i < 4,
      value: (row: readonly string[]) => row[i] ?? '',
    }));
    const errors = 'deposed 12, not_leader 30, quorum_not_met 22, unreachable 32, not_open 10';
    const content = tableOf(headings, [['linearizable read', '477', '69', '37', errors]]);
    const tab = await browser.newPage({ viewport: { width, height: 800 } });
    try {
      await tab.setContent(page('chaos', [`<main class="first">${table(content, 'requests')}</main>`]));
      expect(await tab.locator('.wide').evaluate(({ scrollWidth, clientWidth }) => scrollWidth - clientWidth)).toBe(0);
      const heights = await tab.locator('td.number').evaluateAll((cells) =>
        cells.map((cell) => {
          const range = cell.ownerDocument.createRange();
          range.selectNodeContents(cell);
          return range.getClientRects().length;
        }),
      );
      expect(heights).toEqual([1, 1, 1]);
    } finally {
      await tab.close();
    }
  },
);

test('everything that is folded on the screen is printed, except the download', async (ctx) => {
  requireOrSkip(ctx, 'browser', hasBrowser, `no browser at ${CHROME}; set CHROME_PATH`);
  const { html } = pageOf(makeBenchRun().input, '');
  const tab = await browser.newPage();
  try {
    await tab.setContent(html(new Map()));
    const isShown = () => tab.getByText('95 % confidence interval of the mean:').isVisible();
    expect(await isShown()).toBe(false);
    await tab.emulateMedia({ media: 'print' });
    expect(await isShown()).toBe(true);
    expect(await tab.getByText('Data', { exact: true }).isVisible(), 'the heading of a link that paper cannot show').toBe(false);
  } finally {
    await tab.close();
  }
});

/** What the test needs of an element; the types of the browser are not those of Node. */
interface Box {
  getBoundingClientRect(): { readonly left: number; readonly top: number; readonly bottom: number; readonly width: number };
  readonly scrollWidth: number;
  readonly clientWidth: number;
}

test('a timeline leaves the letters of the chart beside it as they are', async (ctx) => {
  requireOrSkip(ctx, 'browser', hasBrowser, `no browser at ${CHROME}; set CHROME_PATH`);
  const [chart] = pageOf(makeBenchRun().input, '').charts;
  const drawn = figureElement(await renderSvg(chart!.spec), 'chart', 'a chart');
  const file = new URL('../../history/testdata/split-brain-bad.ndjson', import.meta.url);
  const parsed = parseHistory(readFileSync(file, 'utf8').split('\n'));
  if (!parsed.ok) throw new Error(parsed.message);
  const tab = await browser.newPage();
  try {
    const styles = async (...others: string[]) => {
      await tab.setContent(page('a page', [drawn, ...others]));
      return tab.evaluate<string[]>(`[...document.querySelectorAll('#figure-chart text, #figure-chart path, #figure-chart line')]
        .map((each) => getComputedStyle(each)).map(({ font, fill, stroke }) => [font, fill, stroke].join())`);
    };
    const alone = await styles();
    expect(new Set(alone).size).toBeGreaterThan(5);
    expect(await styles(judgementDetails(judgeHistory(parsed.value)))).toEqual(alone);
  } finally {
    await tab.close();
  }
});

async function opensOffline({ charts, forPhones = [], html, title, own = 0 }: Page): Promise<void> {
  const dir = await mkdtemp(join(tmpdir(), 'kvctl-report-'));
  const file = join(dir, 'report.html');
  await writeFile(file, html(await picturesOf([...charts, ...forPhones])));
  try {
    for (const colorScheme of ['light', 'dark'] as const) {
      const context = await browser.newContext({ colorScheme, offline: true });
      const tab = await context.newPage();
      const complaints: string[] = [];
      const requests: string[] = [];
      tab.on('console', (message) => complaints.push(message.text()));
      tab.on('pageerror', (error) => complaints.push(String(error)));
      tab.on('request', (request) => requests.push(request.url()));
      await tab.goto(pathToFileURL(file).href);
      await tab.evaluate(OPEN_ALL);
      const figures = await tab.locator('figure svg').filter({ visible: true }).all();
      expect(figures).toHaveLength(charts.length + own);
      for (const figure of figures) {
        const box = await figure.boundingBox();
        expect(box?.width).toBeGreaterThan(300);
        expect(box?.height).toBeGreaterThan(150);
      }
      expect(await tab.locator('h1').textContent()).toContain(title);
      expect(complaints).toEqual([]);
      expect(requests.filter((url) => !url.startsWith('data:'))).toEqual([pathToFileURL(file).href]);
      if (own === 0) await fitsPhone(tab);
      // After that, the window is narrow, so tables and charts may scroll.
      expect(await seriousViolations(tab)).toEqual([]);
      await context.close();
    }
  } finally {
    await rm(dir, { recursive: true, force: true });
  }
}

/** Checks that nothing is wider than the screen, and that the smallest letters of every chart can be read. */
async function fitsPhone(tab: Tab): Promise<void> {
  await tab.setViewportSize({ width: 375, height: 800 });
  expect(await tab.evaluate<number>('document.documentElement.scrollWidth')).toBeLessThanOrEqual(375);
  const heights = await tab.evaluate<number[]>(`
    [...document.querySelectorAll('figure svg text')]
      .filter((text) => text.textContent.trim() !== '' && text.getClientRects().length > 0)
      .map((text) => {
        const svg = text.ownerSVGElement;
        return (parseFloat(getComputedStyle(text).fontSize) * svg.getBoundingClientRect().width) / svg.viewBox.baseVal.width;
      })`);
  expect(heights.length).toBeGreaterThan(10);
  expect(Math.min(...heights)).toBeGreaterThan(8);
}

test('a phone keeps the column that tells rows apart, and print keeps values whole and as large as their notes', async (ctx) => {
  requireOrSkip(ctx, 'browser', hasBrowser, `no browser at ${CHROME}; set CHROME_PATH`);
  const values = Array.from({ length: 9 }, (_, index) => ({ heading: `value ${index}`, isBrief: index === 0, value: () => '124 ms' }));
  const labels = [conditionColumn('quorum', (quorum: number) => `${quorum}`), conditionColumn('keys', (quorum: number) => `${quorum}0`)];
  const html = table(tableOf<number>([{ heading: 'load', value: () => 'sweep' }, ...labels, ...values], [1, 3], ['a note']), 'a table');
  const tab = await browser.newPage({ viewport: { width: 375, height: 700 } });
  try {
    await tab.setContent(page('a page', [html]));
    expect(await tab.locator('th:visible').allInnerTexts()).toEqual(['load', 'quorum', 'value 0']);
    await tab.emulateMedia({ media: 'print' });
    const styleOf = (selector: string, name: string) =>
      tab.evaluate<string>(`getComputedStyle(document.querySelector('${selector}')).${name}`);
    expect(Number.parseFloat(await styleOf('td', 'fontSize'))).toBeGreaterThanOrEqual(
      Number.parseFloat(await styleOf('.small', 'fontSize')),
    );
    expect(await styleOf('td:last-child', 'whiteSpace')).toBe('nowrap');
  } finally {
    await tab.close();
  }
});
