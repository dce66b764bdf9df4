/**
 * What a release has stored is whole after today's `down` and `up`. Each commit is the first with its shape.
 * test/extensions/databases/e2e/databases/upgrade.slow.test.ts has the databases of the latest release.
 */
import { execa } from 'execa';
import { expect, onTestFinished, test } from 'vitest';
import { Home } from '../cli/kvctl.ts';
import { HISTORY } from '../released/data-samples.ts';
import { answerOf, expectDatabaseUpgrade, expectEverywhere, requireRelease, upgradeAfter } from '../released/upgrade.ts';
import { copyClone, copySources } from '../support/compose-clone.ts';
import { composeCommand, docker } from '../support/docker.ts';
import { requireDocker } from '../support/require.ts';

test.for(['9ffc147', '86ef929', 'b4417dc', '108c129', '5cd5ba0', 'b76411a', '4f2ad0c'])(
  'the data directories of %s',
  async (commit, ctx) => {
    const home = await upgradeAfter(await requireRelease(ctx, commit), [], HISTORY);
    expect(await answerOf(home, 'status')).toMatchObject({ leader: 'n2', write_quorum: 2 });
    expect(await answerOf(home, 'list', '--rolled-back', '--node', 'n1')).toMatchObject({
      items: [{ key: 'lost', value: 9, version: '1.5' }],
    });
    expect(await answerOf(home, 'get', 'a')).toMatchObject({ version: '2.6' });
    await expectEverywhere(home, { a: 2, b: { x: [1, 2] }, text: 'ș ü' });
  },
);

test.for([
  { engine: 'redis', commit: '108c129', shape: 'has no digests' },
  { engine: 'redis', commit: 'de57c11', shape: 'has no index of keys' },
  { engine: 'mariadb', commit: '43dcb5b', shape: 'begins its log with another statement' },
] as const)('$engine of $commit, which $shape', ({ engine, commit }, ctx) => expectDatabaseUpgrade(ctx, engine, commit));

test('the containers that `up --target compose` of b76411a has started', async (ctx) => {
  requireDocker(ctx);
  const commands = HISTORY.slice(0, 4);
  const home = await upgradeAfter(await requireRelease(ctx, 'b76411a'), ['--target', 'compose'], commands);
  onTestFinished(async () => void (await answerOf(home, 'down', '--purge')));
  await expectEverywhere(home, { a: 1, text: 'ș ü' });
});

test('the volumes of the Compose file of b76411a', async (ctx) => {
  requireDocker(ctx);
  const release = await requireRelease(ctx, 'b76411a');
  // Its directory is also that of the Compose file.
  const home = new Home();
  const project = `kvctl-upgrade-${process.pid}`;
  const [program = '', ...prefix] = composeCommand() ?? [];
  const compose = (...words: string[]) => execa(program, [...prefix, ...words], { cwd: home.path });
  await copyClone(home.path, project, ['DELAY=0'], release.root);
  onTestFinished(async () => {
    await compose('down', '--volumes', '--timeout', '1');
    docker('rmi', '--no-prune', project);
    home[Symbol.dispose]();
  });
  await compose('up', '--build', '--detach');
  for (const words of [...HISTORY.slice(0, 4), ['quorum', '2']]) expect(await release.kvctl(home, words)).toMatchObject({ exitCode: 0 });

  await compose('down');
  copySources(home.path);
  await compose('up', '--build', '--detach');
  await expectEverywhere(home, { a: 1, text: 'ș ü' });
  expect(await answerOf(home, 'status')).toMatchObject({ write_quorum: 2 });
  // Only a node of today's image has migrated its volume.
  const { stdout } = await compose('exec', '-T', 'n6', 'cat', '/data/hard-state.json');
  expect(JSON.parse(stdout)).toMatchObject({ format: 3 });
});
