/** The dashboard before, at and after a real loss of acknowledged writes. */

import type { Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { up } from '../../../../../src/cluster/lifecycle/up.ts';
import { parseSpec } from '../../../../../src/cluster/spec/spec.ts';
import { runHere } from '../../../../cli/here.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { homeOfTest } from '../../../../e2e/home-per-test.ts';
import { engines } from '../../../../support/engines.ts';
import { button, expectLossCounted, findNews, followAgain, says, untilOlderThan, useBrowser } from './browser.ts';
import { startDashboard } from './dashboard-process.ts';

const { newPage } = useBrowser();

/** Returns the page after n1 and n2 have failed. Only they have the writes of the last three seconds. */
async function watchCluster() {
  const home = homeOfTest();
  const port = await freePorts(6);
  await up(parseSpec({ followers: 4, quorum: 1, delay: '0', port: port + 1 }), { engines, home: home.path });
  const run = async (...words: string[]) => expect(await runHere(home, words)).toMatchObject({ exitCode: 0 });
  await run('network', '--delay', '3000,n2=0');
  const page = await newPage();
  await page.goto((await startDashboard(home, ['--port', `${port}`, '--rate', '5'])).url);
  await says(page, /^A write waits for 1 of 4 followers: [\d.]+ ms on average/);
  await run('kill', 'n1,n2');
  await says(page, /Only n1 and n2 have the last acknowledged writes/);
  return { page, run };
}

async function forcePromotion(page: Page): Promise<void> {
  await button(page, 'Promote n3').dblclick();
  await button(page, 'Promote n3 anyway').click();
  await says(page, /^At least \d+ writes are lost/);
  await page.getByText('$ kvctl promote n3 --force').waitFor();
}

test('a restart of the leader does not announce an earlier loss again', async () => {
  const { page, run } = await watchCluster();
  await forcePromotion(page);
  await run('network', '--delay', '0');
  await run('restart', 'n1,n2');
  await run('quorum', '3');
  await button(page, 'Kill n3').click();
  await button(page, 'Restart n3').click();
  await page.getByText('$ kvctl restart n3').waitFor();
  await findNews(page, /^n3 leads again|^At least/);
  await says(page, /^n3 leads again, and no acknowledged write was lost\./);
});

test('at 0 writes/s, no filled square stands where a node lacks the write', { timeout: 300_000 }, async () => {
  const home = homeOfTest();
  const port = await freePorts(6);
  await up(parseSpec({ followers: 4, quorum: 1, delay: '0', port: port + 1 }), { engines, home: home.path });
  const run = async (line: string) => expect(await runHere(home, line.split(' '))).toMatchObject({ exitCode: 0 });
  const page = await newPage();
  await page.goto((await startDashboard(home, ['--port', `${port}`])).url);
  const keys: string[] = [];
  const write = async (key: string, send: () => Promise<void>): Promise<void> => {
    keys.push(key);
    await send();
    await expect.poll(() => page.locator('.column:not(.waits)').count()).toBe(keys.length);
  };
  const writeOnce = () => button(page, 'write once').click();
  /** Expects the marks of the columns, and that their squares are those of `get --node all`. */
  const expectPicture = async (marks: string): Promise<void> => {
    await run('parity --wait 30s');
    const stored: boolean[][] = [];
    for (const key of keys) {
      const { stdout } = await runHere(home, ['get', key, '--node', 'all', '-o', 'ndjson']);
      stored.push(
        stdout
          .trim()
          .split('\n')
          .map((line) => JSON.parse(line).version !== null),
      );
    }
    const squares = `[...document.querySelectorAll('.column')].map((column) => [...column.querySelectorAll('.cell')].map((cell) => cell.matches('.full')))`;
    await expect.poll(() => page.evaluate(squares)).toEqual(stored);
    expect((await page.locator('.column .mark').allInnerTexts()).join('')).toBe(marks);
  };

  await write('dashboard-1', writeOnce);
  await run('parity --wait 30s');
  await run('partition n1,n2');
  await write('dashboard-2', writeOnce);
  await run('kill n1,n2');
  await run('promote n3 --force');
  await says(page, /^At least 1 write is lost/);
  await button(page, 'Continue').click();
  await run('heal');
  await run('restart n1,n2');
  await expectPicture('✓✗');

  await run('restart n3');
  await findNews(page, /^n3 leads again/);
  await followAgain(page);
  await write('dashboard-3', writeOnce);
  await expectPicture('✓✗✓');
  expect(await page.locator('h1').innerText()).not.toContain('is lost');

  await write('draft', () => run('put draft 1'));
  await run('quorum 0');
  await run('parity --wait 30s');
  await run('partition n3');
  await write('essay', () => run('put essay final'));
  await run('promote n4 --force');
  await says(page, /^At least 1 write is lost/);
  await button(page, 'Continue').click();
  await run('heal');
  await expectPicture('✓✗✓✓✗');
});

test('each lost write has a ✗, or the picture says how many have none', async () => {
  const { page } = await watchCluster();
  await forcePromotion(page);
  await page.setViewportSize({ width: 390, height: 844 });
  await expectLossCounted(page);
});

test('after a minute without a leader, the last writes are still shown, and so is their loss', { timeout: 300_000 }, async () => {
  const { page } = await watchCluster();
  await untilOlderThan(page, 'stopped', 62);
  await page.reload();
  await says(page, /Only n1 and n2 have the last acknowledged writes/);
  await forcePromotion(page);
  await expectLossCounted(page);
  await button(page, 'Same failures, but wait for 2').click();
  await says(page, /^Waiting for 2 followers loses nothing/);
  expect((await page.locator('.event').allInnerTexts()).join()).toMatch(/n1.* stopped.*n3 leads$/);
  await button(page, 'Back to the first run').click();
  await button(page, 'Show the moment before').click();
  await says(page, /^A write waits for 1 of 4 followers/);
});

test('the old leader returns before a majority without an error, and the page names the next step', async () => {
  const { page, run } = await watchCluster();
  await run('kill', 'n3,n4');
  await button(page, 'Restart n1').click();
  await says(page, /n1 is back, but needs 3 of 5 nodes/);
  await page.getByText('$ kvctl restart n1').waitFor();
  expect(await page.getByRole('alert').allInnerTexts()).toEqual([]);
});

test('a tab that reconnects to another dashboard shows nothing of the earlier cluster', async () => {
  const home = homeOfTest();
  const options = ['--port', `${await freePorts(1)}`, '--node-port', `${await freePorts(6)}`];
  const first = await startDashboard(home, options);
  const page = await newPage();
  await page.goto(first.url);
  await button(page, 'Kill n6').click();
  await page.getByText('$ kvctl kill n6').waitFor();
  await page.locator('.column').first().waitFor();
  await first.end();
  await says(page, /^kvctl dashboard has ended/);
  await startDashboard(home, [...options, '--rate', '0']);
  await says(page, /^A write waits for 3 of 5 followers/);
  expect(await page.locator('.column, .minute li, .command').count()).toBe(0);
});
