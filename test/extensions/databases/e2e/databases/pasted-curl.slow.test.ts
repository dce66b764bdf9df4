/** Pastes the `curl` lines of the 401, of `kvctl quorum --help` and of the manual into real shells, and checks the quorum afterwards. */

import { execFile, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';
import { loadState } from '../../../../../src/cluster/state/state-file.ts';
import { KvClient } from '../../../../../src/store/client/kv-client.ts';
import { runHere } from '../../../../cli/here.ts';
import { type Home, KVCTL } from '../../../../cli/kvctl.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { SHELL_GUARDS } from '../../../../docs/guarded-shell.ts';
import { homeOfTest } from '../../../../e2e/home-per-test.ts';
import { startHere } from '../../../../support/nodes-here.ts';
import { requireEngine } from '../../../../support/require.ts';

const SHELLS = ['bash', 'zsh'].filter((shell) => spawnSync(shell, ['-c', ':']).status === 0);
const MANUAL = readFileSync(join(packageRoot, 'docs/first-cluster.md'), 'utf8').replaceAll(/^\$ /gm, '');

interface Target {
  readonly home: Home;
  readonly url: string;
  readonly token: string;
  readonly variables?: Readonly<Record<string, string>>;
}

async function paste(shell: string, line: string, { home, variables }: Target): Promise<unknown> {
  const env = home.env({ PATH: `${dirname(KVCTL)}${delimiter}${process.env['PATH']}`, HOME: home.path, no_proxy: '*', ...variables });
  const options = { env, cwd: home.path, timeout: 60_000 };
  return JSON.parse((await promisify(execFile)(shell, ['-c', `${SHELL_GUARDS}\n${line}`], options)).stdout);
}

/** Returns the line of the 401 as curl prints it, and as a program decodes it. For a POST, it gets the options that set quorum 2. */
async function linesOfRefusal({ url, token }: Target, method: 'GET' | 'POST'): Promise<string[]> {
  const response = await fetch(`${url}/admin/quorum`, { method });
  const text = await response.text();
  expect(response.status).toBe(401);
  expect(text).not.toContain(token);
  const options = method === 'POST' ? ` -H 'Content-Type: application/json' -d '{"write_quorum":2}'` : '';
  return [/echo .*(?=","definite")/.exec(text), /echo .*/.exec(JSON.parse(text).message)].map((line) => `${line?.[0]}${options}`);
}

/** Returns the lines of the help and the manual with this source of the token. Tests cannot use the default port. */
async function documentedLines({ home, url }: Target, source: string): Promise<string[]> {
  const { stdout: help } = await runHere(home, ['quorum', '--help']);
  const lines = [...`${help}\n${MANUAL.replaceAll('$(kvctl token)', () => source)}`.matchAll(/^ *echo .*(?:\n {4}.*)*/gm)]
    .map(([line]) => line)
    .filter((line) => line.includes(source));
  expect(lines).toHaveLength(2);
  return lines.map((line) => line.replace('http://127.0.0.1:8000', url));
}

async function expectEachSetsQuorum(lines: readonly string[], target: Target): Promise<void> {
  const client = new KvClient({ token: target.token });
  for (const shell of SHELLS) {
    for (const line of new Set(lines.map((each) => each.trim()))) {
      await client.setQuorum(target.url, 1);
      expect(await paste(shell, line, target), `${shell}: ${line}`).toEqual({ write_quorum: 2, previous: 1 });
      expect(await client.quorum(target.url)).toMatchObject({ write_quorum: 2 });
    }
  }
}

async function up(name: string, ...options: string[]): Promise<Target> {
  const home = homeOfTest();
  const words = ['up', '-n', name, '--followers', '2', '--delay', '0', '--port', `${await freePorts(12)}`, ...options];
  expect(await runHere(home, words)).toMatchObject({ exitCode: 0 });
  const { token, nodes } = loadState(name, home.path);
  return { home, token, url: nodes[0]?.url ?? '' };
}

test('the lines work in a cluster of `kvctl up`', async () => {
  const target = await up('default');
  await expectEachSetsQuorum([...(await linesOfRefusal(target, 'POST')), ...(await documentedLines(target, '$(kvctl token)'))], target);
});

test('the line of the 401 names another cluster than the default one, and only reads after a GET', async () => {
  const target = await up('two', '--quorum', '1');
  const [line = ''] = await linesOfRefusal(target, 'GET');
  expect(await paste('bash', line, target)).toEqual({ write_quorum: 1, previous: 1 });
});

test('the line of the 401 works in a cluster of a database', async (ctx) => {
  requireEngine(ctx, 'redis');
  const target = await up('cache', '--engine', 'redis');
  await expectEachSetsQuorum(await linesOfRefusal(target, 'POST'), target);
});

test('the lines work for nodes that have the token from their environment, as in Compose', async () => {
  await using cluster = await startHere({ followers: 2 });
  const { token, leader } = cluster;
  const target = { home: homeOfTest(), url: leader.url, token, variables: { CLUSTER_TOKEN: token } };
  await expectEachSetsQuorum([...(await linesOfRefusal(target, 'POST')), ...(await documentedLines(target, '$CLUSTER_TOKEN'))], target);
});

test('the documented line works for nodes without a token', async () => {
  await using cluster = await startHere({ followers: 2, environment: { CLUSTER_TOKEN: '' } });
  const target = { home: homeOfTest(), url: cluster.leader.url, token: cluster.token, variables: { CLUSTER_TOKEN: '' } };
  const [line = ''] = await documentedLines(target, '$CLUSTER_TOKEN');
  await paste('bash', line.replace('"write_quorum":2', '"write_quorum":1'), target);
  expect(await paste('bash', line, target)).toEqual({ write_quorum: 2, previous: 1 });
});
