import { pathToFileURL } from 'node:url';
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished } from 'vitest';
import { PLAYGROUND_FILE } from '../../../../../src/extensions/pages/playground-file.ts';
import { until } from '../../../../cluster/sandbox.ts';
import { CHROME, hasBrowser } from '../../../../support/browser-path.ts';
import { requireBrowser } from '../../../../support/require.ts';

export const FILE = pathToFileURL(PLAYGROUND_FILE).href;
/** Longer than a busy machine needs for a few steps. */
const TIMEOUT_MS = 60_000;

/** Starts a browser for the tests of a file. `complaints` has what a page of `open` said on its console, and each request that left it. */
export function useBrowser() {
  const complaints: string[] = [];
  let browser: Browser;
  beforeAll(async () => {
    if (hasBrowser) browser = await chromium.launch({ executablePath: CHROME, args: ['--no-sandbox'] });
  });
  afterAll(() => browser?.close());
  beforeEach((context) => {
    complaints.length = 0;
    requireBrowser(context);
  });

  /** Returns an empty page, which is closed at the end of the test: it would compute on and slow the next ones down. */
  async function newPage(options: BrowserContextOptions = {}): Promise<Page> {
    const context = await browser.newContext({ viewport: { width: 1280, height: 720 }, reducedMotion: 'reduce', ...options });
    onTestFinished(() => context.close());
    const page = await context.newPage();
    page.setDefaultTimeout(TIMEOUT_MS);
    page.on('pageerror', (error) => complaints.push(String(error)));
    return page;
  }

  /** Opens the playground. */
  async function open(hash = '', options: BrowserContextOptions = {}): Promise<Page> {
    const page = await newPage(options);
    page.on('console', (message) => complaints.push(message.text()));
    page.on('request', (request) => {
      if (!request.url().startsWith(FILE) && !request.url().startsWith('data:')) complaints.push(request.url());
    });
    await page.goto(`${FILE}${hash}`);
    return page;
  }
  return { complaints, newPage, open };
}

export const says = (page: Page, what: RegExp) => expect.poll(() => page.locator('header').innerText()).toMatch(what);
export const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });

/**
 * Pauses the page of a dashboard at a moment of the last minute at which its header says this. A new leader is news for only some
 * seconds, which a busy machine may miss.
 */
export async function findNews(page: Page, what: RegExp): Promise<void> {
  const headerAt = async (ms: number) => {
    await page.getByRole('slider').fill(`${ms}`);
    await page.evaluate('new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn)))');
    return page.locator('header').innerText();
  };
  const isFound = async () => {
    for (let ms = 60_000; ms >= 0; ms -= 2_000) {
      const header = await headerAt(ms);
      if (what.test(header)) return true;
      if (header.startsWith('No leader')) break;
    }
    await followAgain(page);
    return false;
  };
  await until(`the page has said ${what}`, isFound, TIMEOUT_MS, 500);
}

/** Lets a paused page show the newest moment. */
export async function followAgain(page: Page): Promise<void> {
  await page.getByRole('slider').fill('60000');
  await button(page, 'Continue').press('Enter');
}

/** Waits until the timeline has no mark with this text that is younger. */
export async function untilOlderThan(page: Page, text: string, seconds: number): Promise<void> {
  const marks = page.locator('.minute li', { hasText: text });
  await marks.first().waitFor({ state: 'attached' });
  const isOld = async () => (await marks.allTextContents()).every((mark) => Number.parseInt(mark, 10) >= seconds);
  await until(`“${text}” is ${seconds} s old`, isOld, 1_000 * seconds + TIMEOUT_MS, 500);
}

/** Expects that the picture has a ✗, and accounts for every write that the headline counts as lost. */
export async function expectLossCounted(page: Page): Promise<void> {
  await page.locator('.column.lost').first().waitFor();
  const unaccounted = `Number(/\\d+/.exec(document.querySelector('h1').innerText)) - document.querySelectorAll('.column.lost').length -
    Number(/(\\d+) lost writes? (?:is|are) not shown/.exec(document.body.innerText)?.[1] ?? 0)`;
  await expect.poll(() => page.evaluate(unaccounted)).toBe(0);
}
