/** The dashboard fills a square only if the node has confirmed the write. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { button, untilOlderThan, useBrowser } from './browser.ts';
import { expectLossNeverStored, framesOf, holdersOf, lastFrame, startCluster } from './watched-frames.ts';

const { newPage } = useBrowser();
const ALL = ['n1', 'n2', 'n3', 'n4', 'n5'];

test('no frame shows a lost write as stored, and a saved replay reaches its ✗', async () => {
  const [cluster, page] = await Promise.all([startCluster(600_000), newPage({ reducedMotion: 'no-preference' })]);
  const file = join(cluster.home.path, 'saved.html');
  const dashboard = await cluster.watch(page, '--save', file);
  await expectLossNeverStored(page, cluster);
  await page.locator('.column.lost').click();
  expect(await page.locator('.times').innerText()).toMatch(
    /acknowledged after [\d.]+ ms, and lost\s+[\d.]+ ms\s+[\d.]+ ms(\s+not there){3}$/,
  );

  await dashboard.end();
  await page.goto(pathToFileURL(file).href);
  await expect.poll(() => lastFrame(page)).toMatchObject({ mark: '✗' });
  expect(new Set((await framesOf(page)).flatMap(({ filled }) => filled))).toEqual(new Set(['n1', 'n2']));
});

test('without a leader, no square fills when the delay has passed, and the warning stays', async () => {
  const [{ home, run, watch }, page] = await Promise.all([startCluster(45_000), newPage({ reducedMotion: 'no-preference' })]);
  await run('put early hello');
  await watch(page);
  await expect.poll(() => lastFrame(page)).toMatchObject({ mark: '✓' });
  const holders = await holdersOf(home, 'early');
  await run('kill n1,n2');
  await untilOlderThan(page, 'stopped', 47);
  expect(await holdersOf(home, 'early')).toEqual([]);
  const warned = { filled: holders, header: expect.stringContaining('Only n1 and n2 have the last acknowledged write') };
  expect(await lastFrame(page)).toMatchObject(warned);
  await page.keyboard.press('ArrowLeft');
  expect(await lastFrame(page)).toMatchObject({ filled: holders });
  expect(new Set((await framesOf(page)).flatMap(({ filled }) => filled))).toEqual(new Set(holders));
});

test('a write that arrives after more than a minute is drawn, and so is one that a follower gets after its restart', async () => {
  const [{ home, run, watch }, page] = await Promise.all([startCluster(62_000), newPage()]);
  await watch(page);
  await run('network --delay 62000,n2=20,n5=0');
  await run('kill n5');
  await button(page, 'write once').click();
  await expect.poll(() => lastFrame(page)).toMatchObject({ filled: ['n1', 'n2'] });
  await run('restart n5');
  await expect.poll(() => lastFrame(page), { timeout: 120_000 }).toMatchObject({ filled: ALL });
  expect(await holdersOf(home, 'dashboard-1')).toEqual(ALL);
  await page.locator('.column').click();
  await page.locator('.times').waitFor();
  expect(await page.locator('.times').innerText()).not.toContain('not there');
});

test('a delete before a safe failover is no loss', async () => {
  const [{ run, watch }, page] = await Promise.all([startCluster(0), newPage()]);
  await watch(page);
  await run('quorum 3');
  await button(page, 'write once').click();
  await page.getByText('$ kvctl put dashboard-1').waitFor();
  await run('del dashboard-1');
  await expect.poll(() => page.locator('.column.acknowledged').count()).toBe(2);
  await run('kill n1');
  await run('promote n3');
  await expect.poll(() => lastFrame(page)).toMatchObject({ leader: 'n3' });
  await expect.poll(() => page.locator('.column .mark').allInnerTexts()).toEqual(['✓', '✓']);
  expect((await framesOf(page)).filter(({ mark, header }) => mark === '✗' || header.startsWith('At least'))).toEqual([]);
});

test('a write with a quorum of its own is not explained with that of the cluster', async () => {
  const [{ run, watch }, page] = await Promise.all([startCluster(600_000), newPage()]);
  await watch(page);
  await run('put quick 1 --quorum 0');
  await expect
    .poll(async () => (await framesOf(page)).map(({ header }) => header).join())
    .toContain('The last write waits for no follower.');
});
