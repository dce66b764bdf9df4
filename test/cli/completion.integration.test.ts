import { execFileSync, spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { sharedHome } from '../e2e/home-per-test.ts';
import { writeClusterState } from './cluster-state.ts';
import { succeed } from './here.ts';
import { KVCTL, NODE } from './kvctl.ts';

const home = sharedHome();
/** Puts kvctl on the PATH, as an installation does. */
const path = `${home.path}:${process.env['PATH']}`;

beforeAll(() => {
  writeClusterState(home.path, 'default', ['n1', 'n2', 'n3']);
  writeFileSync(join(home.path, 'kvctl'), `#!/bin/sh\nexec "${NODE}" "${KVCTL}" "$@"\n`, { mode: 0o755 });
});

const scriptFor = (shell: string) => succeed(home, 'completion', shell);
const has = (shell: string) => spawnSync(shell, ['--version']).status === 0;

/** Returns what the shell prints, with kvctl on its PATH. */
function outputOf(shell: string, ...args: readonly string[]): string {
  return execFileSync(shell, args, { env: home.env({ PATH: path }), encoding: 'utf8' });
}

/**
 * Returns what bash offers at the end of a line.
 * @param words the line as bash splits it
 */
async function offered(words: readonly string[], setUp = 'compopt() { echo "compopt $*"; }'): Promise<string[]> {
  const program = `${await scriptFor('bash')}
${setUp}
COMP_WORDS=(${words.map((word) => `'${word}'`).join(' ')})
COMP_CWORD=$((\${#COMP_WORDS[@]} - 1))
"$(complete -p kvctl | sed 's/.*-F \\([^ ]*\\) .*/\\1/')"
printf '%s\\n' "\${COMPREPLY[@]}"
`;
  const output = outputOf('bash', '--norc', '-euo', 'pipefail', '-c', program);
  return output.split('\n').filter((line) => line !== '');
}

test.each<[string, string[], string[]]>([
  ['node names after an equals sign', ['kvctl', 'get', 'k', '--node', '=', 'n'], ['n1', 'n2', 'n3']],
  ['choices, whatever stands before them', ['kvctl', 'get', '$HOME', '--read', 'l'], ['local', 'linearizable']],
])('bash, having read its script offers %s', async (_name, words, expected) => {
  expect(new Set(await offered(words))).toEqual(new Set(expected));
});

test('bash without compopt, as on macOS, offers file names', async () => {
  const setUp = `enable -n compopt 2>/dev/null || true; cd '${home.path}'; touch 'a token'`;
  expect(await offered(['kvctl', 'status', '--token-file', 'a'], setUp)).toEqual(['a token']);
});

test('zsh reads its script, and offers node names', async (ctx) => {
  if (!has('zsh')) ctx.skip('zsh is not installed');
  const program = `${await scriptFor('zsh').then((script) => script.replace(/^if .*$/m, ''))}
_describe() { print -l -- $found }
words=(kvctl get k --node n); CURRENT=5
_kvctl
`;
  const output = outputOf('zsh', '-f', '-c', program);
  expect(output).toMatch(/^n1:http.*\nn2:http.*\nn3:http.*\n$/);
});

test('fish reads its script, and offers node names', async (ctx) => {
  if (!has('fish')) ctx.skip('fish is not installed');
  const program = `${await scriptFor('fish')}\ncomplete -C 'kvctl get k --node n'`;
  const output = outputOf('fish', '--no-config', '-c', program);
  expect(output.split('\n').map((line) => line.split('\t')[0])).toEqual(['n1', 'n2', 'n3', '']);
});
