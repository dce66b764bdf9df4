/** Records every frame of a dashboard, to compare its squares with what `kvctl get --node all` finds. */
import type { Page } from 'playwright-core';
import { expect } from 'vitest';
import { runHere } from '../../../../cli/here.ts';
import type { Home } from '../../../../cli/kvctl.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { homeOfTest } from '../../../../e2e/home-per-test.ts';
import { button, says } from './browser.ts';
import { startDashboard } from './dashboard-process.ts';

/** The last column of one frame. */
interface Frame {
  readonly mark: string;
  /** The nodes with a filled square. */
  readonly filled: readonly string[];
  readonly leader: string | null;
  readonly header: string;
}

const RECORD = `(() => {
  window.frames_ = [];
  const record = () => {
    requestAnimationFrame(record);
    const column = [...document.querySelectorAll('.column')].at(-1);
    if (column === undefined) return;
    const frame = {
      mark: column.querySelector('.mark').textContent,
      filled: [...column.querySelectorAll('.cell')].flatMap((cell, index) => (cell.matches('.full') ? 'n' + (index + 1) : [])),
      leader: document.querySelector('.node.leader')?.dataset.node ?? null,
      header: document.querySelector('header').textContent,
    };
    if (JSON.stringify(frame) !== JSON.stringify(frames_.at(-1))) frames_.push(frame);
  };
  record();
})()`;

export const framesOf = (page: Page): Promise<Frame[]> => page.evaluate('frames_');

export async function lastFrame(page: Page): Promise<Frame | undefined> {
  await page.evaluate('new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn)))');
  return (await framesOf(page)).at(-1);
}

/** Starts a cluster of five nodes with quorum 1, in which only n2 gets the writes before `delayMs` have passed. */
export async function startCluster(delayMs: number, ...options: readonly string[]) {
  const home = homeOfTest();
  // The dashboard needs one port, and each node of a database four.
  const port = await freePorts(1 + 4 * 5);
  const run = async (line: string) => {
    const { exitCode, stderr } = await runHere(home, line.split(' '));
    expect(exitCode, `${line}\n${stderr}`).toBe(0);
  };
  await run([`up --followers 4 --quorum 1 --delay 0 --port ${port + 1} --wait-timeout 200s`, ...options].join(' '));
  await run(`network --delay ${delayMs},n2=20`);
  const watch = async (page: Page, ...more: readonly string[]) => {
    const dashboard = await startDashboard(home, ['--port', `${port}`, '--rate', '0', ...more]);
    await page.addInitScript(RECORD);
    await page.goto(dashboard.url);
    await says(page, /^A write waits for 1 of 4 followers/);
    return dashboard;
  };
  return { home, run, watch };
}

/** Returns the nodes that respond, and have the key. */
export async function holdersOf(home: Home, key: string): Promise<string[]> {
  const { stdout } = await runHere(home, ['get', key, '--node', 'all', '-o', 'ndjson']);
  const rows = stdout.trim().split('\n');
  return rows.map((line) => JSON.parse(line)).flatMap(({ node, version }) => (version ? node : []));
}

/** Loses a write in a forced promotion. Expects that no frame shows it elsewhere than on n1 and n2, also after steps with the arrow keys. */
export async function expectLossNeverStored(page: Page, { home, run }: Awaited<ReturnType<typeof startCluster>>): Promise<void> {
  await button(page, 'write once').click();
  await expect.poll(() => lastFrame(page)).toMatchObject({ mark: '✓', filled: ['n1', 'n2'] });
  const holders = await holdersOf(home, 'dashboard-1');
  expect(holders).toEqual(['n1', 'n2']);
  await run('kill n1,n2');
  await says(page, /Only n1 and n2 have the last acknowledged write/);
  await run('promote n3 --force');
  await says(page, /^At least 1 write is lost/);
  // The page pauses at the loss.
  await button(page, 'Continue').waitFor();
  const lost = { mark: '✗', filled: holders };
  expect(await lastFrame(page)).toMatchObject(lost);
  expect(await holdersOf(home, 'dashboard-1')).toEqual([]);

  // The number of steps since the crash depends on how many phases of the promotion the dashboard has seen.
  let stepsBack = 0;
  for (; stepsBack < 20 && (await lastFrame(page))?.mark !== '✓'; stepsBack += 1) await page.keyboard.press('ArrowLeft');
  expect(await lastFrame(page)).toMatchObject({ mark: '✓', filled: holders });
  for (let steps = 0; steps < stepsBack; steps += 1) await page.keyboard.press('ArrowRight').then(() => lastFrame(page));
  expect(await lastFrame(page)).toMatchObject(lost);

  const frames = await framesOf(page);
  expect(frames.filter(({ filled }) => filled.some((id) => !holders.includes(id)))).toEqual([]);
  expect(new Set(frames.filter(({ leader }) => leader === 'n3').map(({ mark }) => mark))).toEqual(new Set(['?', '✗']));
}
