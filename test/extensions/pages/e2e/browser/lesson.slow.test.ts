import type { Page } from 'playwright-core';
import { expect, onTestFinished, test } from 'vitest';
import { listNames, loadState } from '../../../../../src/cluster/state/state-file.ts';
import { allLessons, isRead } from '../../../../../src/extensions/pages/lesson-files.ts';
import { runHere } from '../../../../cli/here.ts';
import { freePorts, until } from '../../../../cluster/sandbox.ts';
import { homeOfTest } from '../../../../e2e/home-per-test.ts';
import { button, expectLossCounted, followAgain, says, untilOlderThan, useBrowser } from './browser.ts';
import { startDashboard } from './dashboard-process.ts';

/** Longer than a busy machine needs to start nodes and to look at them. */
const TIMEOUT_MS = 60_000;
const COLUMNS = 20;
const { newPage } = useBrowser();

/** Starts the dashboard for the current test. */
async function startLesson(name: string) {
  const home = homeOfTest();
  onTestFinished(() => expect(listNames(home.path)).toEqual([]));
  const { url } = await startDashboard(home, ['--lesson', name, '--port', `${await freePorts(1)}`]);
  return { home, url };
}

/** Continues a paused picture, and waits until more writes have passed than it has columns, unless the cluster takes none. */
async function runPastWidth(page: Page): Promise<void> {
  const seen = new Set<string>();
  const hasPassed = async (): Promise<boolean> => {
    if (await button(page, 'Continue').isVisible()) await followAgain(page);
    const clients = await page.locator('.clients').innerText();
    const isStopped = (await button(page, 'Fewer writes per second').getAttribute('aria-disabled')) === 'true';
    for (const version of await page.evaluate<string[]>(`[...document.querySelectorAll('.column')].map((each) => each.dataset.version)`))
      seen.add(version);
    return isStopped || clients.includes('all fail') || seen.size > 2 * COLUMNS;
  };
  await until('the picture has run for longer than its width', hasPassed, TIMEOUT_MS, 500);
}

const ON_PROCESSES = allLessons().filter(({ steps }) => !steps.some((step) => step.do.some(isRead)));

test.for(ON_PROCESSES)('the lesson $name shows the marks that it explains', { timeout: 600_000 }, async ({ name, steps }) => {
  const page = await newPage();
  await page.goto((await startLesson(name)).url);
  const lesson = page.getByRole('region', { name: 'Lesson' });
  for (const [at, { answers, right, look }] of steps.entries()) {
    await lesson.getByRole('heading', { name: `(${at + 1} of ${steps.length})` }).waitFor();
    await runPastWidth(page);
    await lesson.getByRole('button', { name: answers[right - 1] as string, exact: true }).click();
    await lesson.getByText('Correct.').waitFor();
    const marks = (mark: string) => page.locator('.column', { hasText: mark });
    const named = new Set(look.match(/[✓✗]|(?<=[ (])!/g));
    // Whatever became ✗ is no ✓ any more.
    if (named.has('✗')) named.delete('✓');
    for (const mark of named) await marks(mark).first().waitFor();
    const [, rolledBack] = /squares below each (.) are empty/.exec(look) ?? [];
    if (rolledBack !== undefined) {
      // The class reads the explanation while the picture runs, and the projector has a page of its own.
      await runPastWidth(page);
      await page.reload();
      await lesson.getByText('Correct.').waitFor();
      await marks(rolledBack).first().waitFor();
      await expect.poll(() => marks(rolledBack).locator('.cell.full').count(), { timeout: TIMEOUT_MS }).toBe(0);
    }
    await expect.poll(() => page.getByRole('alert').allInnerTexts(), { timeout: TIMEOUT_MS }).toEqual([]);
    if (at + 1 < steps.length) await button(page, 'Next').click();
  }
  await lesson.getByText(`You predicted ${steps.length} of ${steps.length} results correctly.`).waitFor();
});

test('with a quorum of 1, writes that two nodes have acknowledged are lost', async () => {
  const { home, url } = await startLesson('quorum-1');
  expect(loadState('default', home.path).spec).toMatchObject({ followers: 5, quorum: 1, delay: '2000,n2=5' });
  const page = await newPage();
  await page.goto(url);

  const lesson = page.getByRole('region', { name: 'Lesson' });
  const guess = async (answer: string) => {
    await lesson.getByRole('button', { name: answer }).click();
    await lesson.getByText('Correct.').waitFor();
  };
  const next = () => lesson.getByRole('button', { name: 'Next' }).click();
  // Without writes there is nothing to lose.
  await page.getByText(/^n\d is (?:9|1\d) writes behind/).waitFor();
  // The comparison below needs a write that is older than the longest delay.
  await page
    .getByText(/ms on average/)
    .first()
    .waitFor();
  await guess('only n1 and n2');
  await next();
  await guess('only the two failed nodes');
  await page.getByText(/^Only n1 and n2 have the last acknowledged writes \(about \d+\)/).waitFor();
  await next();
  await guess('an older value');
  // The class discusses the loss, and the projector has a page of its own.
  await says(page, /^At least \d+ writes are lost/);
  await runPastWidth(page);
  await untilOlderThan(page, 'n3 leads', 15);
  await page.reload();
  await says(page, /^At least \d+ writes are lost, though the client was told “stored”.*Same failures/s);
  await expectLossCounted(page);
  // n3 lacks the writes of the last two seconds.
  expect(Number(/\d+/.exec(await page.locator('h1').innerText())?.[0])).toBeGreaterThanOrEqual(5);
  // What another quorum would have kept follows from the acks of the real nodes.
  await page.getByRole('button', { name: 'Same failures, but wait for 2' }).click();
  await page.getByRole('heading', { name: 'Waiting for 2 followers loses nothing in the same failures.' }).waitFor();
  expect(await page.locator('.run').last().innerText()).toMatch(
    /^waited for 2 followers: about \d+ ms per write\s+no acknowledged write lost/,
  );
  await next();
  await guess('no, n1 and n2 roll them back');
  const givenUp = async (node: string) => {
    const { stdout } = await runHere(home, ['list', '--rolled-back', '--node', node, '-o', 'json']);
    return new Set(stdout.match(/(?<="version": ?")1\.\d+/g));
  };
  // The client of each write that n2 had was told that it is stored.
  await until('n2 has given up the last write of each key', async () => (await givenUp('n2')).size >= 5, TIMEOUT_MS);
  const lost = await givenUp('n2');
  // Writes that were under way at the crash may be on only one of the two.
  await until('n1 has given them up, too', async () => lost.intersection(await givenUp('n1')).size > lost.size / 2, TIMEOUT_MS);
  await expect.poll(() => lesson.getByRole('alert').count()).toBe(0);
  await runHere(home, ['quorum', '3']);
  await lesson.getByText('The cluster was changed: it has quorum 3, but the text assumes quorum 1').waitFor();
});
