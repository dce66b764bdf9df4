/** The playground in a real browser: one file without a network, in which the same run has the same end as in Node. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';
import { columnsOf } from '../../../../../src/extensions/pages/browser/matrix.ts';
import { FIRST_STATE, step } from '../../../../../src/extensions/pages/browser/state.ts';
import { WatchedSession } from '../../../../../src/extensions/pages/browser/watched-session.ts';
import { Recording } from '../../../../../src/extensions/pages/dashboard/recording.ts';
import { PLAYGROUND_FILE } from '../../../../../src/extensions/pages/playground-file.ts';
import { PlaygroundSession } from '../../../../../src/extensions/pages/simulation/session.ts';
import { Home } from '../../../../cli/kvctl.ts';
import { seriousViolations } from '../../../../support/accessibility.ts';
import { clusterLine, makeWrite } from '../../browser/lines.ts';
import { randomRun, readRun } from '../../simulation/random-run.ts';
import { button, FILE, says, useBrowser } from './browser.ts';

const { complaints, newPage, open } = useBrowser();

const hashOf = (run: string) => `#${encodeURI(run.replaceAll(' ', '+').replaceAll('\n', ';'))}`;

/** Returns what the squares of the page show: for each write its version, its mark, and which nodes have it. */
const SQUARES = `[...document.querySelectorAll('.column')].map((column) =>
  [column.dataset.version, column.className.split(' ')[1], ...[...column.querySelectorAll('.cell')].map((cell) => Number(cell.classList.contains('full')))].join(' ')).join('\\n')`;

/** Returns the same for this run, as it ends in Node. */
function squaresOf(run: string): string {
  const { settings, actions, untilMs } = readRun(run);
  const watched = new WatchedSession(new PlaygroundSession(settings, actions), 'playground');
  while (watched.compute(untilMs));
  watched.look();
  const { feed } = watched.history().reduce(step, FIRST_STATE);
  const cluster = feed.clusters.at(-1)?.cluster;
  if (!cluster) throw new Error('expected a cluster');
  const { columns } = columnsOf(feed, cluster, { nowMs: untilMs, speed: 1 }, 20);
  return columns.map(({ write, fate, has }) => [write.version, fate, ...has.map(Number)].join(' ')).join('\n');
}

test('ten links have the same end in a browser as in Node', async () => {
  const page = await open();
  const ends = new Set<string>();
  for (let seed = 100; seed < 110; seed++) {
    const run = randomRun(seed);
    const end = squaresOf(run);
    ends.add(end);
    await page.goto(`${FILE}${hashOf(run)}`);
    await expect.poll(() => page.evaluate(SQUARES), { interval: 5, message: run }).toBe(end);
  }
  expect(ends.size).toBeGreaterThan(7);
  expect(complaints).toEqual([]);
});

const squares = (page: Page) => page.evaluate<string>(SQUARES);

test('a key that is pressed before the browser asks for the first picture sets the quorum', async () => {
  const page = await newPage();
  // A busy browser asks late. This one does not ask until the key was pressed.
  await page.addInitScript(`{
    const [ask, waiting] = [requestAnimationFrame, []];
    window.requestAnimationFrame = (draw) => waiting.push(draw);
    addEventListener('keyup', () => { window.requestAnimationFrame = ask; for (const draw of waiting) ask(draw); }, { once: true });
  }`);
  await page.goto(FILE);
  await page.keyboard.press('1');
  await says(page, /^A write waits for 1 of 5 followers/);
});

test('the space bar pauses after any click, and “Continue” is there in each view', async () => {
  const page = await open();
  await button(page, 'Kill n4').click();
  await says(page, /^n4 is down/);
  await page.keyboard.press('Space');
  await button(page, 'Continue').waitFor();
  expect(await page.locator('[data-node=n4]').getAttribute('aria-label')).toBe('n4, down');
  const before = await squares(page);
  await button(page, 'Projector').click();
  await button(page, 'Normal view').waitFor();
  expect(await squares(page)).toBe(before);
  await button(page, 'Continue').click();
  await expect.poll(() => squares(page)).not.toBe(before);
  // The list of speeds keeps its keys to itself.
  await page.getByRole('combobox', { name: 'Speed of time' }).focus();
  await page.keyboard.press('1');
  await page.keyboard.press('Escape');
  await button(page, 'Pause').click();
  await button(page, 'Continue').waitFor();
  expect(await page.locator('[data-quorum="3"] button').getAttribute('aria-pressed')).toBe('true');
  expect(complaints).toEqual([]);
});

test('in the projector view, each press of → after “write once” fills a square, and a pressed column opens', async () => {
  const page = await open('#rate=0+delay=800-1600,n2=20+until=1000', { viewport: { width: 1366, height: 768 } });
  const delay = page.locator('.clients .delay input');
  await delay.fill(`${await delay.inputValue()}0`);
  await delay.blur();
  await page.getByText('kvctl network --delay 800-1600,n2=200').waitFor();
  await button(page, 'Projector').click();
  await button(page, 'write once').click();
  for (let filled = 1; filled <= 6; filled++) {
    await page.keyboard.press('ArrowRight');
    await expect.poll(() => page.locator('.column .full').count()).toBe(filled);
  }
  // A moving column is elsewhere when the button is released.
  await page.locator('.column').hover();
  await page.mouse.down();
  await page.locator('.times').waitFor();
  await page.mouse.up();
  expect(await page.getByRole('link', { name: 'A stale read' }).isVisible()).toBe(true);
  // This step has the longest explanation.
  await page.goto(`${FILE}#lesson=takeover+step=5`);
  await button(page, 'yes').click();
  await button(page, 'Repeat this step').waitFor();
  expect(await page.evaluate('document.documentElement.scrollHeight')).toBe(768);
});

test('on a phone, a lesson shows its explanation with the node that it names, and counts only the questions that it asked', async () => {
  const page = await open('#lesson=stale-read+step=4', { viewport: { width: 390, height: 664 } });
  await page.locator('.answers button').first().click();
  const explanation = page.locator('.lesson [role="status"]', { hasText: /n6.*You predicted \d of 1 result correctly/ });
  await explanation.waitFor();
  const [text, row] = await Promise.all([explanation.boundingBox(), page.locator('[data-node="n6"]').boundingBox()]);
  expect(text?.y).toBeGreaterThanOrEqual(0);
  expect(Number(row?.y) + Number(row?.height)).toBeLessThanOrEqual(664);
});

test('a link says what was done, without a clipboard and after an hour, and works where it is pasted', async () => {
  const page = await open('#followers=1+rate=1+until=3700000;3699000+quorum+0');
  await page.evaluate("Object.defineProperty(navigator, 'clipboard', { value: undefined })");
  await button(page, 'Continue').waitFor();
  const seen = await squares(page);
  await page.evaluate("addEventListener('copy', () => { window.isCopied = true; })");
  await button(page, 'Copy link').click();
  await expect.poll(() => page.evaluate('window.isCopied')).toBe(true);
  const other = await page.context().newPage();
  await other.goto(FILE);
  await button(other, 'Pause').waitFor();
  await other.keyboard.press('Control+V');
  await expect.poll(() => squares(other)).toBe(seen);
  expect(new URL(other.url()).hash).toMatch(/until=3700000;3699000\+quorum\+0$/);
  expect(complaints).toEqual([]);
});

test('browsers of 2022 show it: nothing needs what came later', async () => {
  using home = new Home();
  const file = join(home.path, 'old.html');
  writeFileSync(
    file,
    readFileSync(PLAYGROUND_FILE, 'utf8').replaceAll(/light-dark\(|color-mix\(|:has\(|@scope|@starting-style/g, 'unknown('),
  );
  const page = await newPage({ bypassCSP: true });
  await page.addInitScript(`
    for (const name of ['toSorted', 'toReversed', 'toSpliced', 'with']) delete Array.prototype[name];
    for (const name of ['union', 'intersection', 'difference', 'isSubsetOf', 'isSupersetOf', 'isDisjointFrom']) delete Set.prototype[name];
    for (const [owner, name] of [[Object, 'groupBy'], [Map, 'groupBy'], [Promise, 'withResolvers'], [Promise, 'try'], [Array, 'fromAsync'], [window, 'Iterator']]) delete owner[name];
  `);
  await page.goto(pathToFileURL(file).href);
  await says(page, /A write waits for 3 of 5 followers/);
  const colours = await page.evaluate<string[]>(
    "[...document.querySelectorAll('.cell.full')].map((cell) => getComputedStyle(cell).backgroundColor)",
  );
  expect(colours.length).toBeGreaterThan(60);
  expect(new Set(colours)).not.toContain('rgba(0, 0, 0, 0)');
  expect(complaints).toEqual([]);
});

test('the keyboard keeps its place after an action on a node, and after the choice of a lesson', async () => {
  const page = await open();
  const focusedName = () => page.locator(':focus').getAttribute('aria-label');
  await button(page, 'Kill n6').press('Enter');
  await button(page, 'Restart n6').waitFor();
  expect(await focusedName()).toBe('Restart n6');
  // This button is in a menu, which closes.
  await page.locator('[data-node="n5"] .name').press('Enter');
  await button(page, 'Pause n5').press('Enter');
  await page.locator('[data-node="n5"].away').waitFor();
  expect(await page.locator('[data-node="n5"] :focus').count()).toBe(1);

  await page.getByRole('link', { name: 'Why followers have gaps' }).press('Enter');
  await page.locator('.lesson').waitFor();
  await page.keyboard.press('Tab');
  expect(await page.locator('.lesson :focus').count()).toBe(1);
});

test.for([
  { hash: '', colorScheme: 'light' },
  { hash: '#lesson=holes', colorScheme: 'dark' },
] as const)('axe-core finds no serious violation in playground.html$hash, in the $colorScheme theme', async ({ hash, colorScheme }) => {
  const page = await open(hash, { colorScheme });
  await page.locator('.quorum').first().waitFor();
  expect(await seriousViolations(page)).toEqual([]);
});

test('docs/index.html shows three runs, and leads to the playground if something stands behind its #', async () => {
  const page = await newPage();
  const article = pathToFileURL(join(packageRoot, 'docs/index.html')).href;
  await page.goto(article);
  for (const [index, heading] of [/^A write waits for 3/, /^A write waits for 3/, /^Waiting for 2 followers loses nothing/].entries()) {
    await page.locator('iframe').nth(index).scrollIntoViewIfNeeded();
    await page.frameLocator('iframe').nth(index).getByRole('heading', { name: heading }).waitFor();
  }
  // A static host serves Markdown as plain text, so every link leads to a page.
  const links = await page.locator('a').evaluateAll((found) => found.map((link) => link.getAttribute('href')?.split('#')[0]));
  expect(new Set(links)).toEqual(new Set(['', 'playground.html']));
  const picture = await page.locator('meta[property="og:image"]').getAttribute('content');
  expect(existsSync(join(packageRoot, 'docs', `${picture}`))).toBe(true);
  await page.goto('about:blank');
  await page.goto(`${article}#lesson=holes`, { waitUntil: 'commit' });
  await page.getByRole('heading', { name: 'Why followers have gaps (1 of 3)' }).waitFor();
});

test('what a dashboard saw can be played again, and turned back; what stood in it stays text', async () => {
  const recording = new Recording();
  const evil = '</script><script>document.title = "evil"</script>';
  const writes = Array.from({ length: 40 }, (_, index) =>
    makeWrite(index + 1, 1_000 + 100 * index, [10, 50, 90, 130, 170], index < 20 ? 3 : 5),
  );
  recording.add([clusterLine(1_000, { name: evil }), { kind: 'writes', atMs: 1_500, writes: writes.slice(0, 20), refused: [] }]);
  recording.add([clusterLine(3_000, { name: evil, quorum: 5 }), { kind: 'writes', atMs: 5_000, writes, refused: [] }]);
  using home = new Home();
  const file = join(home.path, 'recording.html');
  writeFileSync(file, recording.pageOf(readFileSync(PLAYGROUND_FILE, 'utf8')));
  const page = await newPage();
  await page.goto(pathToFileURL(file).href);
  await says(page, /A write waits for 5 of 5 followers.*\s+This is a recording of a real cluster/);
  expect(await page.locator('footer').innerText()).toContain(evil);
  await page.getByRole('slider', { name: 'Moment that is shown' }).fill('1500');
  await says(page, /A write waits for 3 of 5 followers/);
  expect(await page.locator('.column').count()).toBeGreaterThan(5);
  // Nothing can be done to what is over.
  expect(await page.locator('.nodes button, .clients button, .quorum:enabled').count()).toBe(0);
  expect(await page.locator('.past p').innerText()).toMatch(/^0:00\s.*\s0:02 of 0:04$/s);
  // At its end it begins again.
  await page.getByRole('slider', { name: 'Moment that is shown' }).fill('4000');
  await says(page, /A write waits for 5 of 5 followers/);
  await page.getByRole('combobox', { name: 'Speed of time' }).selectOption('0.001');
  await button(page, 'Continue').click();
  await says(page, /A write waits for 3 of 5 followers/);
  expect(await page.title()).toBe('Recording of a replicated database');
});

test('a lesson works with the keyboard alone: predict, watch acknowledged writes get lost, and read the reason', async () => {
  const page = await open();
  const panel = page.getByRole('region', { name: 'Lesson' });
  const status = panel.getByRole('status');
  const next = panel.getByRole('button', { name: 'Next' });
  await page.getByRole('link', { name: 'What a quorum of 1 loses' }).press('Enter');
  // Neither the page nor the time gives the answer away while a class votes.
  const expectQuestion = async () => {
    await status.getByText('Time is paused until you answer.').waitFor();
    await button(page, 'Continue').waitFor();
    expect(await page.locator('header p, .quorum .fact, [data-quorum="2"] .price').allInnerTexts()).toEqual([
      '',
      '?',
      ...'?'.repeat(6 * 3),
    ]);
  };
  await expectQuestion();
  await panel.getByRole('button', { name: 'all six' }).press('Enter');
  await status.getByText('The correct answer is: only n1 and n2. The write was acknowledged after a few ms').waitFor();
  await next.press('Enter');
  await expect.poll(() => page.locator(':focus').innerText()).toBe('What a quorum of 1 loses (2 of 6)');
  await panel.getByRole('button', { name: 'only the two failed nodes' }).press('Enter');
  await status.getByText('Correct.').waitFor();
  await page.getByText(/^Only n1 and n2 have the last \d+ acknowledged writes/).waitFor();
  await next.press('Enter');
  await panel.getByRole('button', { name: 'an older value' }).press('Enter');
  await page.getByRole('heading', { name: /^\d+ writes are lost, though the client was told “stored”/ }).waitFor();
  await status.getByText('it is lost when the leader and this follower fail together').waitFor();
  await button(page, 'Same failures, but wait for 2').press('Enter');
  await says(page, /^Waiting for 2 followers loses nothing/);
  await next.press('Enter');
  await expectQuestion();
  expect(await page.locator('.column.lost').count()).toBeGreaterThan(7);
  await page.goBack();
  await page.getByRole('navigation').getByText('Which node can be promoted').waitFor();
  expect(complaints).toEqual([]);
});

test("a lesson of one's own is put into the page, which begins with it; what stands in it stays text", async () => {
  using home = new Home();
  const [lesson, file] = [join(home.path, 'mine.yaml'), join(home.path, 'mine.html')];
  const evil = '</script><script>document.title = "evil"</script><img src=x onerror=alert(1)>';
  const step = { say: evil, ask: 'How many followers?', answers: [2, evil], right: 1, do: ['kill leader'], look: evil };
  writeFileSync(lesson, JSON.stringify({ title: 'Mine', cluster: 'followers=2 quorum=1', steps: [step] }));
  expect(await home.kvctl(['playground', '--lesson', lesson, '--out', file])).toMatchObject({ exitCode: 0 });
  const page = await newPage();
  await page.goto(pathToFileURL(file).href);
  await page.getByRole('button', { name: '2', exact: true }).click();
  await expect.poll(() => page.locator('.lesson').innerText()).toContain(`Correct. ${evil}`);
  await says(page, /No leader: every write fails/);
  expect(await page.title()).toMatch(/^Lose an acknowledged write/);
});

/** Replaces the clock of the page by one of 60 frames per second, which only `advance` moves. */
const STEADY_CLOCK = `{
  let [now, waiting] = [0, []];
  performance.now = () => now;
  window.requestAnimationFrame = (draw) => waiting.push(draw);
  window.advance = async (ms) => {
    for (const end = now + ms; now < end; ) {
      now += 1000 / 60;
      for (const draw of waiting.splice(0)) draw(now);
      await scheduler.yield();
    }
  };
}`;

test.each([500, 1010, 1540, 2070, 2333, 2890])('the demonstration that starts after %i ms has the price of its link', async (startMs) => {
  const page = await newPage();
  await page.addInitScript(STEADY_CLOCK);
  /** Moves the clock until the page has a text, and returns that text. */
  const advanceTo = async (text: RegExp, stepMs: number): Promise<string | undefined> => {
    const found = async () => text.exec(await page.evaluate<string>(`advance(${stepMs}).then(() => document.body.innerText)`))?.[0];
    await expect.poll(found, { interval: 1 }).toBeDefined();
    return found();
  };
  const click = (text: string) => page.locator('button', { hasText: text }).dispatchEvent('click');
  await page.goto(FILE);
  await advanceTo(/Show me/, 17);
  await page.evaluate(`advance(${startMs})`);
  await click('Show me');
  await advanceTo(/Same failures/, 500);
  await click('Same failures');
  const price = await advanceTo(/The price.*/, 17);
  const [safer = 0, first = 0] = price?.match(/\d+/g)?.map(Number) ?? [];
  // The second fastest follower has a delay of at least 800 ms, and the fastest one of 20 ms.
  expect([safer > 800, first]).toEqual([true, expect.closeTo(20, -1)]);

  await page.evaluate('navigator.clipboard.writeText = async (text) => { window.copied = text; }');
  await click('Copy link');
  const linked = await open(/#.*/.exec(await page.evaluate<string>('window.copied'))?.[0]);
  await expect.poll(async () => /The price.*/.exec(await linked.locator('body').innerText())?.[0]).toBe(price);
});
