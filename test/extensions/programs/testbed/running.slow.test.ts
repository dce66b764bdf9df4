/** `bench` on a user's program that is already running, and its options. programs.slow.test.ts has programs that kvctl starts. */

import { cpSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Row } from '../../../../src/bench/analysis/schemas/result-schema.ts';
import { cliFixture } from '../../../cli/fixture.ts';
import { runHere } from '../../../cli/here.ts';
import { Home } from '../../../cli/kvctl.ts';
import { goldenTests } from '../../../support/datadriven/golden-tests.ts';
import { directoryWith } from '../labs/directory.ts';
import { service, startDocker } from '../labs/small-programs.ts';
import { pass, placesOfStores, startStore, stopClock, usual } from '../labs/small-store.ts';

test('servers that run are measured at each quorum that a command sets', { timeout: 60_000 }, async () => {
  using home = new Home();
  const data = new Map<string, unknown>();
  const [leader, follower] = [await startStore(usual, { data }), await startStore(usual, { data })];
  const servers = ['--leader', leader.url, '--follower', `f=${follower.url}`, '--quorum-cmd', 'test {quorum} = 1'];
  const options = [...'--quorums 0,1 --writes 20 -o json --out'.split(' '), join(home.path, 'run')];
  const { stdout } = await runHere(home, ['bench', ...servers, ...options]);
  const { results, parity, lab, cluster } = JSON.parse(stdout);
  expect(results).toMatchObject([
    { quorum: 0, requests: 0, verdict: 'ok', reasons: [], not_set: '--quorum-cmd failed (exit 1)' },
    { quorum: 1, requests: 20, successes: 20, may_be_away: 0 },
  ]);
  const api = 'POST /write and GET /read?key={key}';
  expect(lab).toEqual({
    name: leader.url,
    is_submission: false,
    api,
    has_known_delays: false,
    set_with: { quorum: '--quorum-cmd', delays: [] },
    warm_up_writes: 20,
    remarks: [],
    differences: [],
  });
  expect(cluster).toMatchObject({ name: leader.url, followers: 1, store: 'lab', delay: '0', loss: 0 });
  expect(parity).toMatchObject([{ node: 'f', url: follower.url, status: 'match', compared_by: 'rows', altered: [] }]);
});

test.for([
  { form: 'two words', words: (command: string) => ['--quorum-cmd', command] },
  { form: 'one word', words: (command: string) => [`--quorum-cmd=${command}`] },
])('no file of a run has the token of a --quorum-cmd in $form, even if it prints the token', { timeout: 60_000 }, async ({ words }) => {
  using home = new Home();
  const data = new Map<string, unknown>();
  const [leader, follower] = [await startStore(usual, { data }), await startStore(usual, { data })];
  const folder = join(home.path, 'run');
  const servers = ['--leader', leader.url, '--follower', follower.url, ...words('echo Bearer s3cr3t; test {quorum} = 1')];
  const { stderr } = await home.kvctl(['bench', ...servers, ...'--quorums 0,1 --writes 20 --out'.split(' '), folder]);
  expect(stderr).toContain('warning: --quorum-cmd printed: Bearer s3cr3t');
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const filesWith = (text: string): string[] =>
    files.filter(({ parentPath, name }) => readFileSync(join(parentPath, name), 'utf8').includes(text)).map(({ name }) => name);
  expect(filesWith('s3cr3t')).toEqual([]);
  expect(filesWith('--quorum-cmd COMMAND')).toEqual(expect.arrayContaining(['report.html', 'summary.md']));
});

test.for([
  { effect: 'no effect', stepMs: 0, marked: 2 },
  { effect: 'an effect', stepMs: 100, marked: 0 },
])('a command with $effect on the latency leaves $marked rows marked', { timeout: 60_000 }, async ({ stepMs, marked }) => {
  using home = new Home();
  stopClock();
  const file = join(directoryWith({ quorum: '0' }), 'quorum');
  const shared = { data: new Map<string, unknown>(), againMs: 0 };
  const leader = await startStore((request, data) => {
    pass(10 + stepMs * Number(readFileSync(file, 'utf8')));
    return usual(request, data);
  }, shared);
  const follower = await startStore(usual, shared);
  const servers = ['--leader', leader.url, '--follower', follower.url, '--quorum-cmd', `echo {quorum} > '${file}'`];
  const options = [...'--quorums 0,1 --writes 20 --concurrency 1 -o json --out'.split(' '), join(home.path, 'run')];
  const { stdout, exitCode } = await runHere(home, ['bench', ...servers, ...options]);
  const isMarked = ({ caveats }: Row) => caveats.some(({ code }) => code === 'quorum_unconfirmed');
  expect(JSON.parse(stdout).results.filter(isMarked)).toHaveLength(marked);
  const summary = readFileSync(join(home.path, 'run', 'summary.md'), 'utf8');
  expect(summary).toContain('kvctl requested quorums 0 and 1');
  expect(summary.includes('shows no clear effect')).toBe(marked > 0);
  if (marked > 0) expect(exitCode).toBe(5);
});

function filesOfLabs(): string {
  const fileOf = (leader: string) =>
    `services: { a: ${service(`ROLE: leader, ${leader}`)}, f1: ${service('ROLE: follower')}, f2: ${service('ROLE: follower')} }`;
  const files = { 'lab/compose.yaml': fileOf('QUORUM: 1, MIN_DELAY: 0, MAX_DELAY: 30'), 'fixed/compose.yaml': fileOf('') };
  return directoryWith({ ...files, 'compose.yaml': '' });
}

goldenTests(import.meta, async () => {
  const fixture = cliFixture();
  cpSync(filesOfLabs(), fixture.home.path, { recursive: true });
  fixture.env['PATH'] = (await startDocker()).path;
  Object.assign(fixture.names, await placesOfStores());
  return fixture;
});

test('in a directory with a Compose file, bench says how to measure its program', async () => {
  using home = new Home();
  cpSync(filesOfLabs(), home.path, { recursive: true });
  expect((await runHere(home, ['bench', '--dry-run'])).stderr).toContain('`kvctl bench .` measures its program');
});
