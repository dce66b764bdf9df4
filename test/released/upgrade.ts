/** Takes over the running cluster of a release with today's `down` and `up`. */
import { expect, type TestContext } from 'vitest';
import { portCount } from '../../src/cluster/spec/spec.ts';
import type { EngineName } from '../../src/store/api/store.ts';
import type { Home, Ran } from '../cli/kvctl.ts';
import { freePorts } from '../cluster/sandbox.ts';
import { homeOfTest } from '../e2e/home-per-test.ts';
import { hasCommit } from '../support/packed.ts';
import { requireEngine, requireOrSkip } from '../support/require.ts';
import { Release } from './release.ts';

const PATIENT = ['--wait-timeout', '100s'];

export async function requireRelease(ctx: TestContext, commit: string): Promise<Release> {
  requireOrSkip(ctx, 'history', hasCommit(commit), `this clone lacks the commit ${commit}`);
  return Release.install(commit);
}

function requireSuccess(words: readonly string[], { exitCode, stderr }: Ran): void {
  expect(exitCode, `kvctl ${words.join(' ')}\n${stderr}`).toBe(0);
}

/** Runs a command of today's kvctl, which must succeed, and returns its document. */
export async function answerOf(home: Home, ...words: string[]) {
  const ran = await home.kvctl([...words, '-o', 'json']);
  requireSuccess(words, ran);
  return JSON.parse(ran.stdout);
}

/** Lets the release start a cluster with two followers and run these commands. Returns when today's kvctl has started it again. */
export async function upgradeAfter(release: Release, options: readonly string[], commands: readonly (readonly string[])[]): Promise<Home> {
  const home = homeOfTest();
  // A database needs the most ports.
  const port = await freePorts(portCount({ followers: 2, store: 'redis' }));
  const up = ['up', '--followers', '2', '--quorum', '1', '--delay', '0', '--port', `${port}`, ...options, ...PATIENT];
  for (const words of [up, ...commands]) requireSuccess(words, await release.kvctl(home, words));
  await answerOf(home, 'down');
  await answerOf(home, 'up', ...PATIENT);
  return home;
}

/** Requires every node to have exactly these keys and values, also after a further write. */
export async function expectEverywhere(home: Home, values: Readonly<Record<string, unknown>>): Promise<void> {
  await answerOf(home, 'put', 'later', '7');
  await answerOf(home, 'parity', '--full', '--wait', '60s');
  for (const node of ['n1', 'n2', 'n3']) {
    const { items }: { items: { key: string; value: unknown }[] } = await answerOf(home, 'list', '--node', node);
    expect(Object.fromEntries(items.map(({ key, value }) => [key, value])), node).toEqual({ ...values, later: 7 });
  }
}

/** A database keeps its keys, its promoted primary and its quorum, and can fill an emptied replica. */
export async function expectDatabaseUpgrade(ctx: TestContext, engine: EngineName, commit: string): Promise<void> {
  requireEngine(ctx, engine);
  const commands = ['put a 1', 'put gone 3', 'del gone', 'promote n2', 'restart n1', 'put b two', 'quorum 0'].map((line) =>
    line.split(' '),
  );
  // etcd always waits for a majority, and elects its leader again after a restart.
  const isElected = engine === 'etcd';
  const possible = commands.filter(([verb]) => !isElected || verb !== 'quorum');
  const home = await upgradeAfter(await requireRelease(ctx, commit), ['--engine', engine], possible);
  if (!isElected) expect(await answerOf(home, 'status')).toMatchObject({ leader: 'n2', epoch: 2, write_quorum: 0, trouble: null });
  await expectEverywhere(home, { a: 1, b: 'two' });
  const { leader } = await answerOf(home, 'status');
  await answerOf(home, 'restart', leader === 'n3' ? 'n1' : 'n3', '--purge', ...PATIENT);
  await expectEverywhere(home, { a: 1, b: 'two' });
}
