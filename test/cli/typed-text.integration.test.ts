/** Keys and values stay as they were typed, and suggested commands have the form that the user has to type. */
import { afterEach, expect, test } from 'vitest';
import { commandLine, setInvocation, suggest } from '../../src/lib/suggested-command.ts';
import { sharedHome } from '../e2e/home-per-test.ts';
import { runHere } from './here.ts';

const home = sharedHome();
const NPX = { env: { npm_config_user_agent: 'npm/11.0.0' } };

afterEach(() => setInvocation());

test('a suggested command has the program and the cluster of the invocation, unless it names another cluster', () => {
  expect(suggest('restart n2')).toBe('`kvctl restart n2`');
  setInvocation({ program: 'npx kvctl', clusterOptionFor: (command) => (command === 'ls' ? '' : ' -n two') });
  expect([commandLine('get -- -k'), commandLine('ls'), commandLine('up', '')]).toEqual([
    'npx kvctl get -n two -- -k',
    'npx kvctl ls',
    'npx kvctl up',
  ]);
});

test('a text of the user that looks like a command is not rewritten, but the suggestion beside it is complete', async () => {
  const { stderr } = await runHere(home, ['put', '-n', 'two', '`kvctl status`'], NPX);
  expect(stderr).toContain('got "`kvctl status`"');
  expect(stderr).toContain('help:  npx kvctl put --help');
});

test.each([
  [['put', 'flag', '-V'], '-V'],
  [['put', 'a', '1', '--version', '1.2'], '--version'],
  [['del', '-V'], '-V'],
  [['put', 'opt', '-Xmx2g'], '-Xmx2g'],
  [['get', '-key'], '-key'],
])('%j fails with a hint at --', async (words, word) => {
  const { exitCode, stdout, stderr } = await runHere(home, words);
  expect({ exitCode, stdout }).toEqual({ exitCode: 2, stdout: '' });
  expect(stderr).toContain(`if ${word} is a key or a value, type -- before the arguments`);
});

test.each([[['-V']], [['status', '-V']], [['put', '--version']]])('%j prints the version', async (words) => {
  expect(await runHere(home, words)).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/^\d+\.\d+\.\d+\n$/) });
});
