/** test/e2e/databases/upgrade.slow.test.ts tries more cases, with one released commit. */

import { expect, onTestFinished, test } from 'vitest';
import { freePorts } from '../cluster/sandbox.ts';
import { RELEASED, releasedSince } from '../released/commits.ts';
import { Installation } from '../support/installation.ts';
import { hasCommit, pack, packOfToday } from '../support/packed.ts';
import { requireEngine, requireOrSkip } from '../support/require.ts';

/** The first commit that kept copies did not number them. */
const [UNNUMBERED, ...NUMBERED] = releasedSince('7dde95c');
/** By commit: the name of the first copy of n1. */
const COPIES = { [`${UNNUMBERED}`]: /n1\.replaced$/, ...Object.fromEntries(NUMBERED.map((commit) => [commit, /n1\.replaced\.1$/])) };

test.for(RELEASED)('a running cluster of %s survives the upgrade, and its data a restart of all nodes', async (commit, ctx) => {
  requireOrSkip(ctx, 'history', hasCommit(commit), `this clone lacks the commit ${commit}`);
  const installation = new Installation();
  onTestFinished(() => installation[Symbol.dispose]());
  const today = await packOfToday();
  const home = await installation.startCluster(pack(installation.directory, commit));
  await installation.upgradeUnder(home, today);
  await installation.kvctl(home, 'restart all');
  expect((await installation.kvctl(home, 'get a')).answer).toMatchObject({ value: 1 });
});

test.for(
  (['postgres', 'mariadb', 'redis'] as const).flatMap((engine) => Object.entries(COPIES).map((entry) => [engine, ...entry] as const)),
)('%s of %s keeps its primary, its quorum and its copy, running and stopped', async ([engine, commit, copy], ctx) => {
  requireOrSkip(ctx, 'history', hasCommit(commit), `this clone lacks the commit ${commit}`);
  requireEngine(ctx, engine);
  const installation = new Installation();
  onTestFinished(() => installation[Symbol.dispose]());
  const patient = '--wait-timeout 100s';
  const options = `--engine ${engine} --followers 1 --quorum 1 --port ${await freePorts(8)} ${patient}`;
  const home = await installation.startCluster(pack(installation.directory, commit), options);
  const run = async (line: string) => (await installation.kvctl(home, line)).answer;
  for (const line of ['put a 1', 'quorum 0', 'partition n2', 'put a 2', 'kill n1', 'heal', 'promote n2 --force', `restart n1 ${patient}`])
    await run(line);
  installation.upgrade(await packOfToday());
  for (const lines of [[`restart n1 ${patient}`], ['down', `up ${patient}`]]) {
    for (const line of lines) await run(line);
    const { copies, ...status } = await run('status');
    expect(status).toMatchObject({ leader: 'n2', epoch: 2, write_quorum: 0, trouble: null });
    expect(copies[0]).toEqual({ node: 'n1', directory: expect.stringMatching(copy), bytes: expect.any(Number) });
    expect(await run('get a --node n1')).toMatchObject({ value: 1 });
  }
});
