/** The playground on a phone, within other pages, and on paper. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { inflateSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { PLAYGROUND_FILE } from '../../../../../src/extensions/pages/playground-file.ts';
import { Home } from '../../../../cli/kvctl.ts';
import { button, FILE, says, useBrowser } from './browser.ts';

const { complaints, newPage, open } = useBrowser();

const LOSS = '#followers=5+quorum=3+delay=800-1600,n2=20+rate=5+until=9100;3500+quorum+1;7000+kill+n1;7500+kill+n2;9000+promote+n3+--force';
const inFrame = (html: string) =>
  `<title>A course</title><iframe width="900" height="500" srcdoc="${html.replaceAll('&', '&amp;').replaceAll('"', '&quot;')}"></iframe>`;

test('a link shows two runs, on a phone, too', async () => {
  const page = await open(LOSS.replace('rate=5', 'rate=5+compare=3'), { viewport: { width: 390, height: 844 }, colorScheme: 'dark' });
  await says(page, /^Waiting for 3 followers loses nothing/);
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(390);
  expect(complaints).toEqual([]);
});

test('a frame without an address shows the playground, and its links stay within it', async () => {
  const page = await newPage();
  await page.setContent(inFrame(readFileSync(PLAYGROUND_FILE, 'utf8')));
  const frame = page.frameLocator('iframe');
  await frame.getByRole('link', { name: 'What a quorum of 1 loses' }).click();
  await frame.getByRole('button', { name: 'only n1 and n2' }).click();
  await frame.getByRole('button', { name: 'Next', exact: true }).click();
  await frame.getByRole('heading', { name: 'What a quorum of 1 loses (2 of 6)' }).waitFor();
  await frame.getByRole('link', { name: 'Exit the lesson' }).click();
  await frame.getByRole('heading', { name: /^A write waits for 3 of 5 followers/ }).waitFor();
  expect([await page.title(), complaints]).toEqual(['A course', []]);
});

test("a file with a lesson of one's own begins in such a frame, too", async () => {
  using home = new Home();
  const file = join(home.path, 'mine.html');
  expect(await home.kvctl(['playground', '--lesson', 'takeover', '--out', file])).toMatchObject({ exitCode: 0 });
  const page = await newPage();
  await page.setContent(inFrame(readFileSync(file, 'utf8')));
  await page.frameLocator('iframe').getByRole('heading', { name: 'Which node can be promoted (1 of 5)' }).waitFor();
  expect(complaints).toEqual([]);
});

test('“Embed” copies a frame that waits with one large button, and plays the run up to the loss', async () => {
  const page = await open(LOSS);
  await page.evaluate("Object.defineProperty(navigator, 'clipboard', { value: { writeText: async (text) => { window.copied = text; } } })");
  await button(page, 'Embed').click();
  const copied = await page.evaluate<string>('window.copied');
  expect(copied).toMatch(/^<iframe src="playground\.html#[^"]*until=9100\+embed=1;3500[^"]*" title="[^"]+" width="900" height="500"/);

  const course = await newPage({ viewport: { width: 1000, height: 600 } });
  using home = new Home();
  const file = join(home.path, 'course.html');
  writeFileSync(file, copied.replace('playground.html', FILE));
  await course.goto(pathToFileURL(file).href);
  const frame = course.frameLocator('iframe');
  await frame.getByRole('heading', { name: /^A write waits for 3 of 5 followers/ }).waitFor();
  await frame.getByRole('button', { name: 'Play', exact: true }).click();
  await frame.getByRole('heading', { name: /^4 writes are lost/ }).waitFor();
  await frame.getByRole('button', { name: 'Same failures, but wait for 2' }).click();
  await frame.getByRole('heading', { name: /^Waiting for 2 followers loses nothing/ }).waitFor();
  expect(complaints).toEqual([]);
});

/** Returns how often a printed page fills something with this colour. */
function fillsOf(pdf: Buffer, color: string): number {
  const streams = [...pdf.toString('latin1').matchAll(/FlateDecode[^>]*>>\s*stream\r?\n([\s\S]*?)endstream/g)];
  const texts = streams.map(([, stream = '']) => inflateSync(Buffer.from(stream, 'latin1')).toString('latin1'));
  return texts.join('\n').split(`${color} rg`).length - 1;
}

test('on paper, stored squares are blue', async () => {
  const page = await open();
  await page.locator('.column.acknowledged').first().waitFor();
  expect(fillsOf(await page.pdf(), '0 .4471 .698')).toBeGreaterThan(15);
});
