/** The versions of a database prove no loss, so a scenario must read the new leader before a step overwrites a lost write. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { homeOfTest } from '../../../../e2e/home-per-test.ts';
import { requireEngine } from '../../../../support/require.ts';

const SCENARIO = `name: overwritten
cluster: { followers: 2, quorum: 0, delay: 0, store: redis }
steps:
  - partition: n1
  - put: { key: a, value: 1 }
  - kill: n1
  - promote: { node: n2, force: true }
  - put: { key: a, value: 2 }
`;

test('a write that Redis has lost is counted, although a later step writes its key again', async (context) => {
  requireEngine(context, 'redis');
  const home = homeOfTest();
  writeFileSync(join(home.path, 's.yaml'), SCENARIO);
  const { exitCode, stdout, stderr } = await home.kvctl(['run', 's.yaml', '--initial-warmup', '0', '--no-report', '--json']);
  expect(exitCode, stderr).toBe(0);
  expect(JSON.parse(stdout).lost_writes).toMatchObject({ acknowledged: 2, lost: 1, is_exact: true });
});
