/** The marks and sentences of the dashboard claim only what it has seen. */
import type { Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { loadState } from '../../../../../src/cluster/state/state-file.ts';
import { sleep } from '../../../../../src/io/wait.ts';
import { LoadConnection } from '../../../../../src/store/client/load-client.ts';
import { runHere } from '../../../../cli/here.ts';
import { until } from '../../../../cluster/sandbox.ts';
import { button, followAgain, says, useBrowser } from './browser.ts';
import { lastFrame, startCluster } from './watched-frames.ts';

const { newPage } = useBrowser();
const TIMEOUT_MS = 60_000;
const WRITE_INTERVAL_MS = 200;
const SEEN_WITHIN_MS = 2_000;

/** Records each tooltip that a column has ever had, with its mark. */
const RECORD_MARKS = `(() => {
  window.marks_ = {};
  const record = () => {
    requestAnimationFrame(record);
    for (const { dataset, title, textContent } of document.querySelectorAll('.column')) {
      const marks = (marks_[dataset.version] ??= []);
      const mark = textContent + ' ' + title.replace(/^Write [\\d.]+: /, '');
      if (marks.at(-1) !== mark) marks.push(mark);
    }
  };
  record();
})()`;

const marksOf = (page: Page): Promise<Record<string, string[]>> => page.evaluate('marks_');

test('no mark contradicts the response of another client, in four kills of the leader', { timeout: 600_000 }, async () => {
  const [{ home, run, watch }, page] = await Promise.all([startCluster(0), newPage({ reducedMotion: 'no-preference' })]);
  await page.addInitScript(RECORD_MARKS);
  await watch(page);
  await run('network --delay 0-1000');
  await run('quorum 2');
  const urlOf = (id: string): string => loadState('default', home.path).nodes.find((node) => node.id === id)?.url ?? '';
  /** When each acknowledged write got its response, and the kill that followed. Every other write has got an error. */
  const acknowledged = new Map<string, { readonly atMs: number; readonly kill: number }>();
  const killedMs: number[] = [];

  for (const [kill, leader] of ['n1', 'n2', 'n3', 'n4'].entries()) {
    const url = urlOf(leader);
    const write = async (key: string): Promise<void> => {
      const connection = new LoadConnection(url, TIMEOUT_MS);
      const { ok, version, endMs } = await connection.put(key, '1', null);
      if (ok && version !== null) acknowledged.set(version, { atMs: endMs, kill });
      await connection.close();
    };
    const killed = new AbortController();
    const load = (async (): Promise<void> => {
      const writes: Promise<void>[] = [];
      // The pause is the rate of the load.
      for (; !killed.signal.aborted; await sleep(WRITE_INTERVAL_MS, killed.signal)) writes.push(write(`key-${kill}-${writes.length}`));
      await Promise.all(writes);
    })();
    const before = acknowledged.size;
    await until('the load has run', async () => acknowledged.size >= before + 20, TIMEOUT_MS);
    killedMs.push(performance.now());
    // A kill in the page is announced to the dashboard, and one in a terminal is not.
    await (kill % 2 === 0 ? run(`kill ${leader}`) : button(page, `Kill ${leader}`).click())
      .then(() => says(page, /^No leader/))
      .finally(() => killed.abort());
    await load;
    await run(`promote n${kill + 2}`);
    await run(`restart ${leader}`);
    await expect.poll(() => page.locator('.node.leader').getAttribute('data-node')).toBe(`n${kill + 2}`);
    await expect.poll(() => page.locator('.column.unknown').count()).toBe(0);
  }

  const marks = Object.entries(await marksOf(page));
  const isTrue = (version: string, mark: string): boolean =>
    /^\d waits|^– outcome unknown/.test(mark) || (acknowledged.has(version) ? /^[✓?] acknowledged/ : /^! failed/).test(mark);
  expect(marks.flatMap(([version, each]) => each.filter((mark) => !isTrue(version, mark)).map((mark) => `${version}: ${mark}`))).toEqual(
    [],
  );
  const early = [...acknowledged].filter(([, { atMs, kill }]) => atMs <= (killedMs[kill] ?? 0) - SEEN_WITHIN_MS);
  const lastMarks = new Map(marks.map(([version, each]) => [version, each.at(-1)]));
  expect(early.length).toBeGreaterThan(20);
  expect(early.filter(([version]) => !/^[✓?] acknowledged/.test(lastMarks.get(version) ?? ''))).toEqual([]);

  const unknown = page.locator('.column.unobserved').last();
  const text = 'outcome unknown: its response was not seen';
  expect(await unknown.getAttribute('title')).toContain(text);
  expect(await page.locator('.legend').innerText()).toContain(text);
  await unknown.click();
  expect(await page.locator('.times').innerText()).toContain(text);
});

test('“write once” has its column with a delay of a minute, and the mark of its own response after a kill', async () => {
  const [{ run, watch }, page] = await Promise.all([startCluster(60_000, '--set QUORUM_TIMEOUT_MS=50000'), newPage()]);
  await watch(page);
  await run('quorum 2');
  await says(page, /^Every write fails: too few followers respond in time.\s+A write times out after 50000 ms/);
  expect(await page.locator('.quorum .price').allInnerTexts()).toEqual([expect.any(String), expect.any(String), 'fails', 'fails', 'fails']);
  await button(page, 'write once').click();
  await expect.poll(() => lastFrame(page)).toMatchObject({ mark: '1', filled: ['n1', 'n2'] });
  await run('kill n1');
  await expect.poll(() => lastFrame(page)).toMatchObject({ mark: '!' });
  // The error of the write would cover the headline.
  await page.locator('.failure').waitFor();
  await run('restart n1');
  await run('network --delay 0');
  await page.locator('.failure').waitFor({ state: 'detached' });
});

test('a paused picture says how old it is, and the columns end with `down`', async () => {
  const [{ run, watch }, page] = await Promise.all([startCluster(600_000), newPage()]);
  await watch(page);
  await button(page, 'write once').click();
  await expect.poll(() => lastFrame(page)).toMatchObject({ mark: '✓' });
  await run('kill n1,n2');
  await run('promote n3 --force');
  await says(page, /^At least 1 write is lost/);
  const axis = page.locator('.past p');
  await expect.poll(() => axis.innerText()).toMatch(/paused: (?:[3-9]|\d\d) s ago$/);
  expect(`${await axis.innerText()} ${await page.getByRole('slider').getAttribute('aria-valuetext')}`).not.toContain('now');
  await followAgain(page);
  await expect.poll(() => axis.innerText()).toContain('now: drag to go back');

  await run('down');
  await says(page, /^The cluster is not running/);
  await run('up --delay 0');
  await says(page, /^A write waits/);
  expect(await page.locator('.column').count()).toBe(0);
});

test('a killed node of the memory store has no writes, and the advice is that of `status`', async () => {
  const [{ home, run, watch }, page] = await Promise.all([startCluster(600_000, '--store memory'), newPage()]);
  await watch(page);
  await button(page, 'write once').click();
  await expect.poll(() => lastFrame(page)).toMatchObject({ mark: '✓', filled: ['n1', 'n2'] });
  const advice = async (): Promise<string> => Object.values(await runHere(home, ['status'])).join('\n');
  await run('kill n1');
  await expect.poll(() => lastFrame(page)).toMatchObject({ filled: ['n2'] });
  await runHere(home, ['restart', 'n1']);
  await says(page, /Promote another node. With data on 4 of 5 nodes, no acknowledged write is lost.$/);
  expect(await advice()).toMatch(/kvctl promote n[2-5](?! --force)/);
  await run('kill n2');
  await expect.poll(() => lastFrame(page)).toMatchObject({ filled: [] });
  await says(page, /Promote another node. With data on 3 of 5 nodes, acknowledged writes may be lost.$/);
  expect(await advice()).toMatch(/kvctl promote n[3-5] --force/);
});
