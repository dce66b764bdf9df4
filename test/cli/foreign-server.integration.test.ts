/**
 * Runs the command line against servers that send anything or nothing. It must not print their control characters or read without end, and
 * must say if the outcome of a write is unknown.
 */

import { spawn } from 'node:child_process';
import type { ServerResponse } from 'node:http';
import { expect, onTestFinished, type TestContext, test } from 'vitest';
import { host } from '../../src/io/host/host.ts';
import { FOLLOWS } from '../cluster/answers.ts';
import { until } from '../cluster/sandbox.ts';
import { sharedHome } from '../e2e/home-per-test.ts';
import { answerJson, type Script, type ScriptedPeer, scriptedPeer } from '../store/client/scripted-peer.ts';
import { needs } from '../support/capabilities.ts';
import { runHere } from './here.ts';
import { finished, KVCTL, NODE } from './kvctl.ts';

const home = sharedHome();

/** Runs a command on a terminal of its own (util-linux). */
const TERMINAL = 'script';
/** Sets the title, clears the screen in two ways, writes in green, sets the clipboard, and reverses the direction of the text. */
const HOSTILE = 'n1\u001b]0;title\u0007\u001b[2J\u009b2J\u001b[32mall replicas match\u001b]52;c;aGk=\u0007\u202e';
const SHOWN = 'n1\\u001b]0;title\\u0007\\u001b[2J\\u009b2J\\u001b[32mall replicas match\\u001b]52;c;aGk=\\u0007\\u202e';
// biome-ignore lint/suspicious/noControlCharactersInRegex: finding them is the point
const CONTROL = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u202e]/;

/** Starts a server that claims to be a healthy leader, and answers all other requests as the test says. */
async function leader(script: Script): Promise<ScriptedPeer> {
  const peer = await scriptedPeer((request, response) => {
    if (request.target === '/health') return answerJson(response, 200, { status: 'ok', role: 'leader', node_id: HOSTILE, epoch: 1 });
    if (request.target !== '/status') return script(request, response);
    const members = [
      { id: HOSTILE, url: 'http://127.0.0.1:1' },
      { id: `${HOSTILE}2`, url: 'http://127.0.0.1:1' },
    ];
    answerJson(response, 200, { ...FOLLOWS, node: HOSTILE, role: 'leader', phase: 'open', waiting_for: HOSTILE, members });
  });
  onTestFinished(() => peer.close());
  return peer;
}

const refuses: Script = (_request, response) =>
  answerJson(response, 429, { error: 'overloaded', message: `try again ${HOSTILE}`, definite: true, detail: { HOSTILE } });
const lists: Script = (_request, response) =>
  answerJson(response, 200, { items: [{ key: HOSTILE, value: HOSTILE, version: '1.1' }], next: null });

test.each<[string, Script, string[], string?]>([
  ['errors', refuses, ['get', 'k']],
  ['names of nodes', refuses, ['status']],
  ['names of nodes in the title of a step', refuses, ['promote', 'leader']],
  ['names that a shell is offered', refuses, ['__complete', 'get', 'k', '--node', 'n']],
  ['rows for people', lists, ['list']],
  ['rows as Markdown', lists, ['list', '-o', 'md'], SHOWN.replaceAll(/[[\]]/g, '\\$&')],
])('control characters are shown and not obeyed in %s (failure 73)', async (_what, script, args, shown = SHOWN) => {
  const { url } = await leader(script);
  const ran = await runHere(home, args, { env: { KVCTL_LEADER: url, KVCTL_DEBUG: '1' } });
  const said = ran.stdout + ran.stderr;
  expect(said).toContain(shown);
  expect(said).not.toMatch(CONTROL);
});

test('colours come from kvctl only', async () => {
  const { url } = await leader(refuses);
  const { stdout } = await runHere(home, ['status', '--color', 'always'], { env: { KVCTL_LEADER: url } });
  expect(stdout).toContain('\u001b[32mrunning\u001b[39m');
  expect(stdout).not.toContain('\u001b[32mall');
  const others = stdout.split('\u001b').filter((part, index) => index > 0 && !/^\[(?:1|22|31|32|39)m/.test(part));
  expect(others).toEqual([]);
});

test('a document, and CSV in a file, hold what the server said', async () => {
  const { url } = await leader(lists);
  const csv = await runHere(home, ['list', '-o', 'csv'], { env: { KVCTL_LEADER: url } });
  expect(csv.stdout).toBe(`key,value,version\n${HOSTILE},${HOSTILE},1.1\n`);
  const { stdout } = await runHere(home, ['list', '-o', 'json'], { env: { KVCTL_LEADER: url } });
  expect(JSON.parse(stdout).items).toEqual([{ key: HOSTILE, value: HOSTILE, version: '1.1' }]);
  expect(stdout).not.toMatch(CONTROL);
});

/** Runs the command on a terminal, and returns what that would show. Skips the test where there is no such terminal. */
async function onTerminal(context: TestContext, command: string, url: string): Promise<string> {
  needs(context, 'a terminal of `script -c`');
  const { CI, ...env } = home.env({ KVCTL_LEADER: url, TERM: 'xterm' });
  const shell = `stty cols 300 rows 24; "${NODE}" "${KVCTL}" ${command}`;
  return (await finished(spawn(TERMINAL, ['-qec', shell, '/dev/null'], { env }))).stdout;
}

test('a value goes into a pipe as it is, and made visible to a terminal, as do the titles of its live steps', async (context) => {
  const { url } = await leader((request, response) =>
    request.method === 'GET'
      ? answerJson(response, 200, { key: 'k', value: `a\r\n\t${HOSTILE}`, version: '1.1', committed: true, node: 'n1' })
      : refuses(request, response),
  );
  expect((await runHere(home, ['get', 'k'], { env: { KVCTL_LEADER: url } })).stdout).toBe(`a\r\n\t${HOSTILE}\n`);
  const terminal = { columns: 300, rows: 24 };
  expect((await runHere(home, ['get', 'k'], { env: { KVCTL_LEADER: url }, terminal })).stdout).toBe(`a\\r\n\t${SHOWN}\n`);
  const steps = await onTerminal(context, 'promote leader', url);
  expect(steps).toContain(`promoting ${SHOWN}`);
  for (const code of ['\u001b]', '\u0007', '\u001b[2J']) expect(steps).not.toContain(code);
});

/** Sends the beginning and then the letter x for as long as the client reads. `sent` counts the bytes. */
function endless(beginning: string, sent: { bytes: number }): Script {
  const more = Buffer.alloc(1 << 20, 'x');
  const go = (response: ServerResponse) => {
    while (!response.destroyed) {
      sent.bytes += more.length;
      if (!response.write(more)) return void response.once('drain', () => go(response));
    }
  };
  return (_request, response) => {
    response.writeHead(200, { 'content-type': 'application/json' }).write(beginning);
    go(response);
  };
}

test.each([
  ['a value', '{"key":"k","value":"', ['get', 'k']],
  ['a line of a dump', '{"node":"', ['parity', '--full']],
])('%s without end is read no further than any answer of a node goes (failure 74)', async (_what, beginning, args) => {
  const sent = { bytes: 0 };
  const { url } = await leader(endless(beginning, sent));
  const ran = await runHere(home, args, { env: { KVCTL_LEADER: url } });
  expect(ran).toMatchObject({ exitCode: 1, stdout: '', stderr: expect.stringContaining('got more than 68 MiB') });
  // When the client left, some data was still on its way: on a busy machine some tens of MiB.
  expect(sent.bytes).toBeLessThan(256 * 2 ** 20);
});

test.each([
  ['put', ['put', 'a b', '1'], host.quoteForShell('a b')],
  ['del', ['del', '--', '-k'], '-- -k'],
])('%s whose answer was lost is not sent again, and says how to find out what became of it (failure 75)', async (_verb, args, key) => {
  const peer = await leader((_request, response) => response.socket?.destroy());
  const ran = await runHere(home, args, { env: { KVCTL_LEADER: peer.url } });
  const advice = `so read the key before you write again\n\`kvctl status --leader ${peer.url}\` shows who is away, \`kvctl get --leader ${peer.url} ${key}\` what the key holds\n`;
  expect(ran).toMatchObject({ exitCode: 1, stdout: '', stderr: expect.stringContaining(`the write may or may not happen, ${advice}`) });
  expect(peer.seen.filter(({ method }) => method !== 'GET')).toHaveLength(1);
});

test('Ctrl-C while a write waits for its answer says that it may still happen', async () => {
  const peer = await leader(() => {});
  const child = home.start(['put', 'k', '1'], { env: { KVCTL_LEADER: peer.url } });
  const ended = finished(child);
  await until('the write is sent', () => peer.seen.some(({ method }) => method === 'PUT'));
  child.kill('SIGINT');
  const told = expect.stringMatching(
    /^interrupted: the write may or may not happen, .*\n.*`kvctl get --leader \S+ k` what the key holds\n$/,
  );
  expect(await ended).toMatchObject({ exitCode: 105, stdout: '', stderr: told });
});
