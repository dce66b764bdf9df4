// Runs `kvctl bench --durability` on nodes that promote unsafely, which it must find. test/cli/experiment/run-experiment.slow.test.ts has right ones.
import { readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';
import { HELD } from '../../support/gate.ts';
import { home, homePerTest } from '../home-per-test.ts';

homePerTest();

const fileOf = (file: string) => join(realpathSync(join(home.path, 'runs', 'latest')), file);

test('nodes that promote with their own data only and call it safe are found out: 3, with the write that was lost', async () => {
  const entry = join(packageRoot, 'test', 'support', 'broken', 'promotes-alone.ts');
  const ran = await home.kvctl(
    ['bench', '--durability', '--followers', '2', '--delay', `n2=${HELD},n3=0`, '--seed', '84', '--quorums', '1', '--trials', '1'],
    { env: { KVCTL_NODE_ENTRY: entry } },
  );
  expect(ran.exitCode, `${ran.stderr}\n${ran.stdout}`).toBe(3);
  expect(ran.stdout).toMatch(/^violation: n2 was promoted safely and lost the acknowledged write \d+\.\d+ of "quorum-1-safe-\d"$/m);
  expect(JSON.parse(readFileSync(fileOf('outcome.json'), 'utf8'))).toMatchObject({ ending: 'complete', exit_code: 3 });
});
