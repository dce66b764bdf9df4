/** Links of the playground: what is copied, where it opens, and that the opened run shows nothing of the one before. */
import type { Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { button, expectLossCounted, FILE, says, useBrowser } from './browser.ts';

const { complaints, open } = useBrowser();

const FAILURES = '3500+quorum+1;7000+kill+n1;7500+kill+n2';
const runUntil = (untilMs: number, actions: string) => `#followers=5+quorum=3+delay=800-1600,n2=20+rate=5+until=${untilMs};${actions}`;
const LOSS = runUntil(9_100, `${FAILURES};9000+promote+n3+--force`);
const PHONE = { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true };

/** Clicks the button, and returns what it has put into the clipboard. */
async function copyWith(page: Page, name: string): Promise<string> {
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
  await button(page, name).click();
  await button(page, name).waitFor({ state: 'detached' });
  return page.evaluate<string>('navigator.clipboard.readText()');
}

const pictureOf = (page: Page) => page.locator('.matrix').innerHTML();
const pricesOf = (page: Page) => page.locator('.price').allInnerTexts();

test('“Copy link” copies only an address, which opens the same moment in a new tab', async () => {
  const page = await open(LOSS);
  await says(page, /^4 writes are lost/);
  // The note is shown for only a moment.
  const [address, note] = await Promise.all([copyWith(page, 'Copy link'), page.getByRole('status').innerText()]);
  expect(note).toMatch(/^The link contains the path of this file/);
  const tab = await page.context().newPage();
  await tab.goto(address);
  await says(tab, /^4 writes are lost/);
  expect(await pictureOf(tab)).toBe(await pictureOf(page));
  await page.bringToFront();
  expect(await copyWith(page, 'Share')).toBe(
    `I lost 4 acknowledged writes with 4 clicks. Can you?\n${address.replace(FILE, 'playground.html')}`,
  );
  expect(await copyWith(page, 'Embed')).toMatch(/^<iframe src="playground\.html#/);
  expect(complaints).toEqual([]);
});

test.for([
  ['the file of another computer', `file:///home/ada/playground.html${LOSS}`],
  ['a shared message', `I lost 4 acknowledged writes with 4 clicks. Can you?\nplayground.html${LOSS}`],
] as const)('on a phone, a field opens the link of %s', async ([, text]) => {
  const page = await open('', PHONE);
  await page.context().grantPermissions(['clipboard-write']);
  await page.evaluate(`navigator.clipboard.writeText(${JSON.stringify(text)})`);
  const field = page.getByRole('textbox', { name: 'Paste a link' });
  await field.press('Control+V');
  await says(page, /^4 writes are lost/);
  expect(await page.evaluate<number>('scrollY')).toBe(0);
  await button(page, 'Restart n1').tap();
  await button(page, 'Kill n1').waitFor();
  // The keyboard of a phone may insert the text without a paste, and the address of the page already has this link.
  await field.fill(text);
  await field.press('Enter');
  await says(page, /^4 writes are lost/);
  await field.fill('playground.html');
  await field.press('Enter');
  await page.getByRole('alert').getByText('This text is no link to the playground').waitFor();
  expect(complaints).toEqual([]);
});

test('a link to a moment without a leader shows the latencies of its sender, wherever it is opened', async () => {
  const sender = await open('#lesson=takeover');
  await sender.locator('.answers button').first().click();
  await button(sender, 'Next').waitFor();
  const prices = await pricesOf(sender);
  expect(prices.join(' ')).toMatch(/^(~?[\d.]+\s*ms ?){6}$/);
  const hash = (await copyWith(sender, 'Copy link')).replace(/^[^#]*/, '');

  const recipient = await open();
  await button(recipient, 'Kill n6').click();
  await recipient.getByText('$ kvctl kill n6').waitFor();
  await recipient.goto(`${FILE}${hash}`);
  for (const page of [recipient, await open(hash)]) {
    await says(page, /^No leader/);
    expect(await pricesOf(page)).toEqual(prices);
    expect(await page.locator('footer').innerText()).not.toContain('kvctl');
  }
});

test('after ten minutes without a leader, the last writes are still shown, and so is their loss', async () => {
  const page = await open(runUntil(600_000, FAILURES));
  await page.getByText(/^n\d lacks \d acknowledged writes now/).waitFor();
  expect(await page.locator('.column').count()).toBe(20);
  // An action in the past computes the run again.
  await page.getByRole('slider').fill('50000');
  await page.getByText('paused: 10 s ago', { exact: true }).waitFor();
  await button(page, 'Promote n3').click();
  await button(page, 'Promote n3 anyway').click();
  await says(page, /^4 writes are lost.*Only n1 and n2 had them/s);
  await button(page, 'Continue').waitFor();
  await expectLossCounted(page);
  await button(page, 'Same failures, but wait for 2').click();
  await says(page, /^Waiting for 2 followers loses nothing.*The price/s);
  expect(await page.locator('.event').allInnerTexts()).toEqual(['n1 stopped', 'n2 stopped', 'n3 leads']);
  await button(page, 'Back to the first run').click();
  await button(page, 'Back to before the failure').click();
  await says(page, /^A write waits for 3 of 5 followers/);
  expect(complaints).toEqual([]);
});

test('a loss stays in the headline and in the picture until the next action', async () => {
  const page = await open(runUntil(600_000, `${FAILURES};9000+promote+n3+--force`));
  await says(page, /^4 writes are lost.*Same failures/s);
  expect(await page.locator('.column.lost').count()).toBe(4);
  await page.keyboard.press('2');
  await says(page, /^n1 and n2 are down/);
  expect(await page.locator('.column.lost').count()).toBe(0);
});

test('the picture says how many lost writes it does not show', async () => {
  const page = await open('#quorum=1+delay=2000,n2=5+rate=40+until=9100;7000+kill+n1;7500+kill+n2;9000+promote+n3+--force', PHONE);
  await says(page, /^\d\d writes are lost/);
  await expectLossCounted(page);
  const lost = Number.parseInt(await page.locator('h1').innerText(), 10);
  await button(page, 'Same failures, but wait for 2').tap();
  await says(page, /^Waiting for 2 followers loses nothing/);
  expect(await page.locator('.uncounted').innerText()).toBe(
    `${lost - (await page.locator('.fate.lost').count())} lost writes are not shown`,
  );
});

test('a double click on a power button only kills the node', async () => {
  const page = await open();
  await button(page, 'Kill n4').hover();
  for (const clickCount of [1, 2]) {
    await page.mouse.down({ clickCount });
    await page.mouse.up({ clickCount });
    await page.getByText('$ kvctl kill n4').waitFor();
  }
  await button(page, 'Help').click();
  expect(await page.locator('dialog pre').innerText()).toBe('kvctl kill n4');
});

test('a lesson begins at the normal speed, and names a slower one', async () => {
  const page = await open();
  const speed = page.getByRole('combobox', { name: 'Speed of time' });
  await speed.selectOption('0.001');
  await page.getByRole('link', { name: 'What a write waits for' }).click();
  await page.getByText('Time is paused until you answer.').waitFor();
  expect(await speed.inputValue()).toBe('1');
  await speed.selectOption('0.001');
  await page.locator('.answers button').first().click();
  await page.getByText('Running at 0.001× speed').waitFor();
});

test('a link with 31 followers shows its progress while it is computed, and nothing of the run before', async () => {
  const page = await open();
  await page.locator('.column').first().waitFor();
  await page.evaluate(`{
    window.seen = [];
    const note = () => seen.push(document.querySelector('h1').textContent + ', ' + document.querySelectorAll('.node').length + ' nodes');
    new MutationObserver(note).observe(document.querySelector('h1'), { subtree: true, characterData: true, childList: true });
  }`);
  await page.goto(`${FILE}#followers=31`);
  await says(page, /^A write waits for 3 of 31 followers/);
  const progress = (await page.evaluate<string[]>('seen')).filter((text) => text.startsWith('Computing'));
  expect(new Set(progress.map((text) => text.replace(/\d+/, 'N')))).toEqual(new Set(['Computing this run: N %, 0 nodes']));
});

test('a link opens from within a sentence and from the element of “Embed”, and an invalid one keeps the present run', async () => {
  const page = await open(LOSS);
  await says(page, /^4 writes are lost/);
  const paste = async (text: string): Promise<void> => {
    await page.getByLabel('Paste a link').fill(text);
    await page.getByLabel('Paste a link').press('Enter');
  };
  const element = await copyWith(page, 'Embed');
  await paste('playground.html#followers=many');
  await page.getByText('This link is not valid').waitFor();
  await says(page, /^4 writes are lost/);
  await paste(`Look at playground.html${runUntil(8_000, FAILURES)}.`);
  await says(page, /^No leader/);
  await paste(element);
  await says(page, /^4 writes are lost/);
  expect(await page.locator('.framed').count()).toBe(0);
});

test('“Copy link” within a lesson names its step', async () => {
  const page = await open('#lesson=quorum-1+step=2');
  expect(await copyWith(page, 'Copy link')).toBe(`${FILE}#lesson=quorum-1+step=2`);
});

test('the browser’s Back returns from a lesson to the reader’s run', async () => {
  const page = await open();
  await button(page, 'Kill n1').click();
  await says(page, /^No leader/);
  await page.getByRole('link', { name: 'What a quorum of 1 loses' }).click();
  await page.locator('.lesson').waitFor();
  await page.goBack();
  await says(page, /^No leader/);
});

test('on a phone, the count of lost writes is in view after the step of a lesson that loses them', async () => {
  const page = await open('#lesson=quorum-1+step=3', PHONE);
  await button(page, 'an older value').click();
  const count = page.locator('.lesson').getByText(/^\d+ writes are lost/);
  await count.waitFor();
  const { y, height } = (await count.boundingBox()) ?? { y: -1, height: 0 };
  expect([y >= 0, y + height <= PHONE.viewport.height]).toEqual([true, true]);
});
