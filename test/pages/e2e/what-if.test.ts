/** After acknowledged writes were lost: what the page offers leads out of the loss, in a simulation, a link and a recording. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { Session } from '../../../src/cluster/virtual/session.ts';
import { WatchedSession } from '../../../src/pages/browser/watched-session.ts';
import { Recording } from '../../../src/pages/dashboard/recording.ts';
import { PLAYGROUND_FILE } from '../../../src/pages/playground-file.ts';
import { Home } from '../../cli/kvctl.ts';
import { readRun } from '../../cluster/virtual/random-run.ts';
import { button, says, useBrowser } from './browser.ts';

const { complaints, newPage, open } = useBrowser();

const runsOf = (page: Page) => page.locator('.run').allInnerTexts();

/** Breaks n1 and n2 while time stands still, and lets n3 lead. */
async function breakBoth(page: Page, promote: readonly string[]): Promise<void> {
  await button(page, 'Kill n1').click();
  await button(page, 'Kill n2').click();
  for (const name of promote) await button(page, name).click();
}

test('the first task: 4 writes are lost, waiting for 2 would have kept them, and so it does', async () => {
  const page = await open();
  await page.keyboard.press('1');
  await says(page, /^A write waits for 1 of 5 followers/);
  // Both nodes that have the next write are broken before it reaches another one.
  await expect.poll(() => page.locator('.column.acknowledged:not(:has(.full:nth-child(n+4)))').count()).toBeGreaterThan(1);
  await page.keyboard.press('Space');
  await button(page, 'Continue').waitFor();
  await breakBoth(page, ['Promote n3', 'Promote n3 anyway']);
  await says(page, /^\d writes are lost[\s\S]*They were acknowledged while the quorum was 1\.$/);
  const lost = Number.parseInt(await page.locator('h1').innerText(), 10);

  await page.evaluate("Object.defineProperty(navigator, 'clipboard', { value: { writeText: async (text) => { window.copied = text; } } })");
  await button(page, 'Share').click();
  expect(await page.evaluate('window.copied')).toMatch(/until=\d+(\.\d\d?)?;\d+\+quorum\+1;\d+\+kill\+n1;\d+\+kill\+n2;\d+\+promote/);

  await page.locator('header button').first().click();
  await says(page, /^Waiting for 2 followers loses nothing in the same failures\./);
  const [first = '', second = ''] = await runsOf(page);
  expect(first).toMatch(new RegExp(`^waited for 1 follower: 2\\d ms per write\\s+${lost} acknowledged writes lost, 2 failures`));
  expect(second).toMatch(/^waited for 2 followers: \d{3,4} ms per write\s+no acknowledged write lost, the same 2 failures/);
  expect(await page.locator('.run .cell.lost').count()).toBe(lost);
  await button(page, 'Continue from here with 2').click();
  await says(page, /^n3 leads now, and no acknowledged write was lost/);
  expect(await page.locator('[data-quorum="2"]').getAttribute('aria-pressed')).toBe('true');
  expect(complaints).toEqual([]);
});

const LOSS = 'until=9100;3500+quorum+1;7000+kill+n1;7500+kill+n2;9000+promote+n3+--force';
const LINK = `#followers=5+quorum=3+delay=800-1600,n2=20+rate=5+${LOSS}`;

test('back before the failure, the same failures lose nothing with a higher quorum', async () => {
  const page = await open(LINK);
  await button(page, 'Back to before the failure').click();
  await says(page, /^A write waits for 3 of 5 followers/);
  await page.keyboard.press('2');
  await says(page, /^A write waits for 2 of 5 followers/);
  await breakBoth(page, ['Promote n3']);
  await says(page, /^n3 leads now, and no acknowledged write was lost/);
});

test('a link shows both runs, on a phone, too', async () => {
  const page = await open(LINK.replace('rate=5', 'rate=5+compare=3'), { viewport: { width: 390, height: 844 }, colorScheme: 'dark' });
  await says(page, /^Waiting for 3 followers loses nothing/);
  await page.evaluate("Object.defineProperty(navigator, 'clipboard', { value: { writeText: async (text) => { window.copied = text; } } })");
  await button(page, 'Try 2').click();
  await says(page, /^Waiting for 2 followers loses nothing/);
  await button(page, 'Share').click();
  expect(await page.evaluate('window.copied')).toMatch(
    /^I lost 4 acknowledged writes with 4 clicks\. Can you\?\n.*until=9100\+compare=2;3500/,
  );
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(390);
  expect(complaints).toEqual([]);
});

test('of a recorded cluster, the acks tell what another quorum would have kept', async () => {
  const { settings, deeds, untilMs } = readRun(LINK.slice(1).replaceAll('+', ' ').replaceAll(';', '\n'));
  const run = new WatchedSession(new Session(settings, deeds), 'lecture');
  while (run.compute(untilMs));
  run.look();
  const recording = new Recording();
  recording.add(run.history());
  using home = new Home();
  const file = join(home.path, 'recording.html');
  writeFileSync(file, recording.pageOf(readFileSync(PLAYGROUND_FILE, 'utf8')));
  const page = await newPage();
  await page.goto(pathToFileURL(file).href);
  await page.getByRole('slider', { name: 'Moment that is shown' }).fill('9100');
  await says(page, /^At least 4 writes are lost/);
  await button(page, 'Same failures, but wait for 2').click();
  await says(page, /^Waiting for 2 followers loses nothing/);
  expect((await runsOf(page)).map((text) => text.split('\n').filter((line) => line !== '')[1])).toEqual([
    '4 acknowledged writes lost, 2 failures',
    'no acknowledged write lost, the same 2 failures',
  ]);
  await button(page, 'Back to the first run').click();
  await says(page, /^At least 4 writes are lost/);
});
