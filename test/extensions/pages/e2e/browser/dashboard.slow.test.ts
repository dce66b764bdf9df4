/**
 * `kvctl dashboard` as people use it: a real browser, a real cluster. What the page shows is held against what the nodes themselves say, and what is
 * clicked must happen. Each test continues with the cluster and the page of the one before.
 */

import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Browser, chromium, type Page } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { up } from '../../../../../src/cluster/lifecycle/up.ts';
import { parseSpec } from '../../../../../src/cluster/spec/spec.ts';
import { loadState } from '../../../../../src/cluster/state/state-file.ts';
import { findProcess } from '../../../../../src/io/process.ts';
import { KvClient } from '../../../../../src/store/client/kv-client.ts';
import { freePorts, until } from '../../../../cluster/sandbox.ts';
import { sharedHome } from '../../../../e2e/home-per-test.ts';
import { seriousViolations } from '../../../../support/accessibility.ts';
import { CHROME, hasBrowser } from '../../../../support/browser-path.ts';
import { engines } from '../../../../support/engines.ts';
import { put } from '../../../../support/raw-http.ts';
import { requireBrowser } from '../../../../support/require.ts';
import { findNews, followAgain } from './browser.ts';
import { urlOf } from './dashboard-process.ts';

const WIDE = { width: 1280, height: 720 };
/** Longer than a busy machine needs to start a node and to tell of it. */
const TIMEOUT_MS = 40_000;

describe('the dashboard', () => {
  const home = sharedHome();
  const recording = join(home.path, 'recording.html');
  const complaints: string[] = [];
  let port = 0;
  let dashboard: Awaited<ReturnType<typeof openDashboard>>;
  let client: KvClient;
  let browser: Browser;
  let tab: Page;

  const nodes = () => loadState('default', home.path).nodes;
  const portOf = (id: string) => nodes().find((node) => node.id === id)?.port ?? 0;
  const run = async (...words: string[]): Promise<string> => {
    const { exitCode, stdout, stderr } = await home.kvctl(words);
    expect({ words, exitCode, stderr }).toMatchObject({ exitCode: 0 });
    return stdout;
  };

  /** Starts the process, which says by which address its page is opened. */
  async function openDashboard() {
    const child = home.start(['dashboard', '--port', `${port}`, '--rate', '10', '--save', recording, '-o', 'json']);
    const end = async () => {
      const ended = new Promise((resolve) => child.once('exit', resolve));
      child.kill('SIGINT');
      await ended;
    };
    return { url: await urlOf(child), end };
  }

  /** Opens the page, and listens to whatever it complains about or asks strangers for. */
  async function openTab(options: Parameters<Browser['newContext']>[0]): Promise<Page> {
    const page = await (await browser.newContext({ viewport: WIDE, ...options })).newPage();
    page.on('console', (message) => complaints.push(message.text()));
    page.on('pageerror', (error) => complaints.push(String(error)));
    page.on('request', (request) => {
      if (!request.url().startsWith(`http://127.0.0.1:${port}/`) && !request.url().startsWith('data:')) complaints.push(request.url());
    });
    await showQuorums(page);
    return page;
  }

  /**
   * Loads the page until it shows the quorums. Chromium breaks off what it loads when a network of the machine appears or disappears. Then the page is
   * loaded again, because this does not depend on the page.
   */
  async function showQuorums(page: Page): Promise<void> {
    const before = complaints.length;
    const hasNetworkChanged = () => complaints.slice(before).some((complaint) => complaint.includes('net::ERR_NETWORK_CHANGED'));
    await page.goto(dashboard.url).catch((error: unknown) => complaints.push(String(error)));
    const isShown = () => page.locator('.quorum').first().isVisible();
    await until('the page shows the quorums', async () => hasNetworkChanged() || (await isShown()), 90_000).catch(async (error: Error) => {
      throw new Error([error.message, ...complaints, await page.content()].join('\n'));
    });
    if (!hasNetworkChanged()) return;
    complaints.length = before;
    await showQuorums(page);
  }

  const says = (what: RegExp, page = tab) => expect.poll(() => page.locator('header').innerText()).toMatch(what);
  const textOf = (selector: string, page = tab) => page.locator(selector).innerText();
  /** A dashboard that was just started sends writes of its own. */
  async function stopWrites(): Promise<void> {
    const fewer = tab.getByRole('button', { name: 'Fewer writes per second' });
    const isOff = () => fewer.press('Enter').then(async () => (await fewer.getAttribute('aria-disabled')) === 'true');
    await until('the load is off', isOff, TIMEOUT_MS);
    await expect.poll(() => textOf('.clients .box p')).toBe('0 writes/s');
  }
  /** The headline may change before the action is answered. */
  const answers = (command: string) => expect.poll(() => textOf('.command')).toBe(`$ kvctl ${command}`);

  beforeEach(requireBrowser);
  beforeAll(async () => {
    if (!hasBrowser) return;
    port = await freePorts(8);
    await up(parseSpec({ delay: '0-400', port: port + 1 }), { engines, home: home.path });
    client = new KvClient({ token: loadState('default', home.path).token });
    dashboard = await openDashboard();
    browser = await chromium.launch({ executablePath: CHROME, args: ['--no-sandbox'] });
    // Drawing what moves would take most of the processor time of these tests.
    tab = await openTab({ reducedMotion: 'reduce' });
  });
  afterAll(async () => {
    await browser?.close();
    await dashboard?.end();
    await client?.close();
  });

  test('each control has a name for those who cannot see it', async () => {
    const tree = await tab.locator('body').ariaSnapshot();
    expect(tree).toMatch(/button "Kill n6"/);
    expect(tree).toMatch(/slider "Moment that is shown"/);
    expect(tree).toMatch(/button "Quorum 3: .*" \[pressed\]/);
    expect(tree.split('\n').filter((line) => /- (?:button|slider|textbox|img|group)(?! ")/.test(line))).toEqual([]);
  });

  test('axe-core finds no serious violation', async () => {
    expect(await seriousViolations(tab)).toEqual([]);
  });

  test('a screen reader is told what happens, and not every new number', async () => {
    const controls = async () => (await tab.locator('body').ariaSnapshot()).match(/(?:button|slider) "[^"]*"/g);
    await expect.poll(() => textOf('#news')).toMatch(/^A write waits for 3 of 5 followers: \d+ ms on average/);
    const [told, named, shown] = [await textOf('#news'), await controls(), await textOf('h1')];
    await until('the page shows another time', async () => (await textOf('h1')) !== shown, TIMEOUT_MS);
    expect([await textOf('#news'), await controls()]).toEqual([told, named]);
    // The focus returns to the button that opened the help.
    await tab.getByRole('button', { name: 'Help' }).press('Enter');
    await tab.getByRole('button', { name: 'Close' }).press('Enter');
    await expect.poll(() => textOf(':focus')).toBe('Help');
  });

  test('what it shows of a write is what the leader has noted, and what the client was told', async () => {
    await stopWrites();
    const { status, headers, text } = await put(portOf('n1'), '/kv/one', '{"value":1}');
    expect(status).toBe(200);
    const { version } = JSON.parse(text) as { version: string };
    const toldMs = Number(/quorum;dur=([\d.]+)/.exec(`${headers['server-timing']}`)?.[1]);
    await tab.locator(`[data-version="${version}"]`).click();
    await expect.poll(() => tab.locator('.time.counted').count()).toBeGreaterThan(3);
    await expect.poll(() => textOf('.times')).not.toContain('not there yet');

    const [epoch, seq] = version.split('.').map(Number);
    const items = await client.trace(`http://127.0.0.1:${portOf('n1')}`, `${epoch}.${Number(seq) - 1}`);
    const acks = Object.values(items[0]?.followers ?? {}).map(({ acked_ms }) => Math.round(acked_ms ?? 0));
    const shown = (await tab.locator('.time span').allInnerTexts()).slice(1).map((each) => Math.round(Number.parseFloat(each)));
    expect(shown.map((ms, index) => Math.abs(ms - (acks[index] ?? 0)) <= 1)).toEqual([true, true, true, true, true]);
    const answeredMs = Number(/acknowledged after ([\d.]+) ms/.exec(await textOf('.times'))?.[1]);
    expect(Math.abs(answeredMs - toldMs)).toBeLessThanOrEqual(1);
    await tab.getByRole('button', { name: 'Show all writes' }).press('Enter');
  });

  test('the quorum is set by a click as by a command, and both can be seen', async () => {
    await tab.locator('[data-quorum="5"]').click();
    await says(/^A write waits for 5 of 5 followers/);
    expect((await client.quorum(`http://127.0.0.1:${portOf('n1')}`)).write_quorum).toBe(5);
    await answers('quorum 5');
    await run('quorum', '3');
    await says(/^A write waits for 3 of 5 followers/);
    await expect
      .poll(async () => (await tab.locator('.minute li').allTextContents()).map((each) => each.replace(/^.*: /, '')))
      .toEqual(['quorum 3 → 5', 'quorum 5 → 3']);
  });

  test('a follower that dies at the highest quorum stops all writes, and the page names both ways out', async () => {
    const pid = nodes()[5]?.pid ?? 0;
    await tab.locator('[data-quorum="5"]').click();
    await answers('quorum 5');
    await tab.getByRole('button', { name: 'Kill n6' }).click();
    await answers('kill n6');
    await says(/^Every write fails: 5 followers must store it, and only 4 can\.\s+Restart n6, or lower the quorum to 4\./);
    expect(findProcess(pid)).toBeNull();
    await tab.getByRole('button', { name: 'write once' }).click();
    await tab.getByRole('alert').getByText('too few followers').waitFor();
    await tab.locator('[data-quorum="4"]').click();
    await says(/^n6 is down\. Writes now need the remaining 4 followers\./);
    await answers('quorum 4');
    await tab.getByRole('button', { name: 'write once' }).click();
    await expect.poll(() => textOf('.command')).toMatch(/kvctl put/);
    await expect.poll(() => tab.getByRole('alert').count()).toBe(0);
    await tab.getByRole('button', { name: 'Restart n6' }).click();
    await says(/^A write waits for 4 of 5 followers/);
    await answers('restart n6');
  });

  test('by the keyboard alone the leader is killed and another one made, and what was answered is still there', async () => {
    await tab.keyboard.press('3');
    await answers('quorum 3');
    await tab.getByRole('button', { name: 'write once' }).press('Enter');
    let command = '';
    const readCommand = async () => {
      command = await textOf('.command');
      return command;
    };
    await expect.poll(readCommand).toMatch(/kvctl put/);
    const [key = '', value] = command.split(' ').slice(-2);
    await tab.getByRole('button', { name: 'Kill n1' }).press('Enter');
    await says(/^No leader: every write fails\./);
    await tab.getByRole('button', { name: 'Promote n3' }).press('Enter');
    await answers('promote n3');
    await findNews(tab, /^n3 leads now, and no acknowledged write was lost\./);
    await followAgain(tab);
    await expect.poll(() => tab.locator('[data-node=n3]').getAttribute('aria-label')).toBe('n3, leader');
    expect((await run('get', key)).trim()).toBe(value);
    await run('restart', 'n1');
    await run('parity', '--wait', '30s');
  });

  test('for users who want nothing to move, nothing travels', async () => {
    const moving = await openTab({});
    // Returns whether the canvas with the messages has not changed for ten frames.
    const isStill = `new Promise((resolve) => {
      const canvas = document.querySelector('.links');
      const before = canvas.toDataURL();
      let left = 10;
      const next = () => (left-- > 0 ? requestAnimationFrame(next) : resolve(canvas.toDataURL() === before));
      next();
    })`;
    // On a busy machine the messages of one write may have arrived before the canvas is looked at.
    await until('something moves in one tab', async () => {
      await moving.getByRole('button', { name: 'write once' }).press('Enter');
      return !(await moving.evaluate<boolean>(isStill));
    });
    expect(await tab.evaluate<boolean>(isStill)).toBe(true);
    await moving.context().close();
  });

  test('a new tab and a restarted process both go on with what was there', async () => {
    await tab.locator('[data-quorum="2"]').click();
    await says(/^A write waits for 2 of 5 followers/);
    await tab.reload();
    await expect.poll(() => tab.locator('.minute li').allTextContents()).toContainEqual(expect.stringMatching(/quorum \d → 2/));
    // The browser also reports streams that a reload has ended.
    expect(complaints.filter((complaint) => !complaint.startsWith('Failed to load resource'))).toEqual([]);
    await dashboard.end();
    await says(/^kvctl dashboard has ended\. This is its last state, at \d\d:\d\d:\d\d\.\s+The cluster is still running\./);
    // What it saw plays on without it, from the beginning.
    const replay = await (await browser.newContext({ viewport: WIDE })).newPage();
    await replay.goto(pathToFileURL(recording).href);
    await says(/^A write waits for 3 of 5 followers: \d+ ms on average/, replay);
    await replay.context().close();
    dashboard = await openDashboard();
    await says(/^A write waits for 2 of 5 followers/);
  });

  test('a promotion that may lose acknowledged writes needs a confirmation', async () => {
    await tab.locator('[data-quorum="1"]').click();
    await says(/^A write waits for 1 of 5 followers/);
    // Otherwise the page names the nodes that have the last writes.
    await stopWrites();
    await run('put', 'one', '2', '--quorum', '5');
    const leader = (await textOf('.node.leader strong')).trim();
    const [heir = '', other = ''] = nodes().flatMap(({ id }) => (id === leader ? [] : [id]));
    await run('kill', `${leader},${other}`);
    await says(/^No leader: every write fails\.\s+.* acknowledged writes may be lost\./);
    await tab.getByRole('button', { name: `Promote ${heir}` }).click();
    await tab.getByRole('dialog').getByText('With quorum 1, an acknowledged write may be only there').waitFor();
    await tab.getByRole('button', { name: `Promote ${heir} anyway` }).click();
    await answers(`promote ${heir} --force`);
    // The page vouches only for the writes that it has seen, and only if it has observed that the new leader has all of them.
    const doubt = 'acknowledged writes may have been lost|has the acknowledged writes that the dashboard has seen';
    await findNews(tab, new RegExp(`^${heir} leads now, and (?:${doubt})`));
  });

  test('after the last node is killed, the page can restart them all, and only `down` removes them', async () => {
    await followAgain(tab);
    await run('kill', 'all');
    await expect.poll(() => tab.getByRole('button', { name: /^Restart n/ }).count()).toBe(nodes().length);
    for (const { id } of nodes().toReversed()) {
      await tab.getByRole('button', { name: `Restart ${id}` }).click();
      await tab.getByRole('button', { name: `Kill ${id}` }).waitFor();
      expect(await tab.getByRole('alert').allInnerTexts()).toEqual([]);
    }
    await tab.locator('.node.leader').waitFor();
    await says(/^(?!No leader|Every write fails)/);
    await run('put', 'after', '1');
    await run('down');
    await says(/^The cluster is not running/);
  });
});
