import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { selectRemote } from '../../../src/cli/options/remote.ts';
import { createProgram } from '../../../src/cli/program.ts';
import { COMMANDS } from '../../../src/commands.ts';
import { makeHome } from '../../cluster/sandbox.ts';

const LEADER = 'http://127.0.0.1:8000';
afterEach(() => vi.unstubAllEnvs());

/** Returns the cluster that options and variables select for the verb. */
async function selectedFor(words: readonly string[], variables: Readonly<Record<string, string>> = {}, verb = 'get') {
  vi.unstubAllEnvs();
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
  const program = createProgram(COMMANDS);
  // `ls` is used because it takes no arguments.
  program.commands.find((command) => command.name() === 'ls')?.action(() => {});
  program.parse(['ls', ...words], { from: 'user' });
  return selectRemote(program, COMMANDS[verb]!);
}

test('the cluster is what stands on the command line, if a variable says otherwise', async () => {
  expect(await selectedFor(['-n', 'lab'], { KVCTL_LEADER: LEADER })).toBeNull();
  expect(await selectedFor(['--leader', LEADER], { KVCTL_NAME: 'lab' })).toMatchObject({ url: LEADER });
});

test("the token is the file's, if there is a variable too", async () => {
  const file = join(makeHome(), 'token');
  writeFileSync(file, 'token-of-the-file');
  expect(await selectedFor(['--leader', LEADER, '--token-file', file], { KVCTL_TOKEN: 'token-of-the-variable' })).toMatchObject({
    token: 'token-of-the-file',
  });
});

test('addresses of nodes add up, over commas, repetition and the variable', async () => {
  const wish = await selectedFor(['--leader', LEADER, '--node-url', 'n2=http://a:1,n3=http://b:2', '--node-url', 'n4=http://c:3/']);
  expect(Object.fromEntries(wish?.nodeUrls ?? [])).toEqual({ n2: 'http://a:1', n3: 'http://b:2', n4: 'http://c:3' });
  expect((await selectedFor(['--leader', LEADER], { KVCTL_NODE_URLS: 'n2=http://a:1' }))?.nodeUrls).toEqual(
    new Map([['n2', 'http://a:1']]),
  );
});

test('verbs that work on processes and files of this machine refuse an address, and no other verb does', async () => {
  const refused: string[] = [];
  for (const verb of Object.keys(COMMANDS)) await selectedFor(['--leader', LEADER], {}, verb).catch(() => refused.push(verb));
  expect(refused.sort()).toEqual(
    ['up', 'down', 'restart', 'ls', 'logs', 'token', 'exec', 'env', 'run', 'chaos', 'kill', 'pause', 'resume'].sort(),
  );
});
