/** test/e2e/databases/upgrade.test.ts tries more cases, with one released commit. */
import { expect, onTestFinished, test } from 'vitest';
import { Installation } from '../support/installation.ts';
import { hasCommit, pack, packOfToday } from '../support/packed.ts';
import { requireOrSkip } from '../support/require.ts';

const RELEASED = ['9ffc147', '73e7965', '86ef929', 'e8ae87c', 'b4417dc', '108c129', 'de57c11'];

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
