import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { completionsFor } from '../../src/cli/completion.ts';
import { COMMANDS } from '../../src/commands.ts';
import { writeClusterState } from './cluster-state.ts';
import { Home } from './kvctl.ts';

const home = new Home();
beforeAll(() => {
  vi.stubEnv('KVCTL_HOME', home.path);
  writeClusterState(home.path, 'default', ['n1', 'n2', 'n3']);
  writeClusterState(home.path, 'two', ['n1']);
});
afterAll(() => {
  vi.unstubAllEnvs();
  home[Symbol.dispose]();
});

async function offered(...words: string[]): Promise<string[]> {
  return (await completionsFor(words, COMMANDS)).map(({ text }) => text);
}

const NODES = ['n1', 'n2', 'n3', 'leader', 'followers', 'all'];

test.each<[string, string[], string[]]>([
  ['verbs', ['pa'], ['parity', 'pause', 'partition']],
  ['verbs after a global option and its value', ['-n', 'two', 'qu'], ['quorum']],
  ["a verb's options and the global ones", ['get', 'k', '--n'], ['--node', '--name', '--node-url']],
  ['node names for --node', ['get', 'k', '--node', ''], NODES],
  ['node names after an equals sign', ['get', 'k', '--node=n'], ['--node=n1', '--node=n2', '--node=n3']],
  ['node names where bash took the equals sign for a word', ['get', 'k', '--node', '=', 'n'], ['n1', 'n2', 'n3']],
  ['the same with nothing typed yet', ['get', 'k', '--node', '='], NODES],
  ['the next of a list of nodes', ['network', '--node', 'n2,n'], ['n2,n1', 'n2,n2', 'n2,n3']],
  ['node names as arguments', ['kill', 'n1', 'l'], ['leader']],
  ['nodes of the cluster that -n names', ['-n', 'two', 'kill', 'n'], ['n1']],
  ['clusters for -n', ['get', '-n', ''], ['default', 'two']],
  ['the choices of an option', ['get', 'k', '--read', ''], ['committed', 'local', 'linearizable']],
  ['the choices of an argument', ['completion', ''], ['bash', 'zsh', 'fish']],
  ['formats', ['parity', '-o', 'j'], ['json']],
  ['scenarios', ['run', 'lab-'], ['lab-1', 'lab-2', 'lab-3', 'lab-4', 'lab-5']],
  ['scenarios after options', ['run', '--set', 'seed=2', 'qui'], ['quick']],
  ['files where no scenario begins like that', ['run', './my'], [':files']],
  ['files where no run begins like that', ['report', './old'], [':files']],
  ['nothing after a scenario', ['run', 'quick', ''], []],
  ['node names to give an address to', ['--node-url', ''], ['n1=', 'n2=', 'n3=']],
  ['files for the token', ['get', '--token-file', ''], [':files']],
  ['nothing where anything may stand', ['put', ''], []],
  ['nothing for an unknown command', ['frobnicate', '-'], []],
  ['no options after --', ['kill', '--', '-'], []],
  ['no node names for an unknown cluster', ['-n', 'three', 'get', 'k', '--node', 'n'], []],
])('at the cursor a shell is offered %s', async (_name, words, expected) => {
  expect(new Set(await offered(...words))).toEqual(new Set(expected));
});

test('runs are offered to `report` and `compare` with their commands', async () => {
  const name = '20251121T014501Z-bench';
  mkdirSync(join(home.path, 'runs', name), { recursive: true });
  const outcome = { format: 3, started_at: '2025-11-21T01:45:01Z', ending: 'complete', exit_code: 0, command: 'kvctl bench --seed 1' };
  writeFileSync(join(home.path, 'runs', name, 'outcome.json'), JSON.stringify(outcome));
  const offeredTo = async (...words: string[]) => (await home.kvctl(['__complete', ...words])).stdout;
  const all = `latest\tthe newest run\n${name}\tkvctl bench --seed 1\n`;
  expect(await offeredTo('compare', name, '')).toBe(all);
});
