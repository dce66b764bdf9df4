/** What the extensions add to the command line, as far as it needs neither a database nor a container. */
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';
import { cliFixture } from '../cli/fixture.ts';
import { nodeCommands } from '../cli/node-commands.ts';
import { homeOfTest } from '../e2e/home-per-test.ts';
import { goldenTests } from '../support/datadriven/golden-tests.ts';

goldenTests(import.meta, () => cliFixture(nodeCommands));

test('`kvctl check` in the directory of kvctl says what it grades', async () => {
  // A whole grading would first read every file of node_modules, to compare it with the last one.
  const { stderr } = await homeOfTest().kvctl(['check', '--print-mapping'], { cwd: packageRoot, env: { PATH: '/nonexistent' } });
  expect(stderr).toMatch(/^this directory is kvctl itself, so its own nodes are graded\n/);
});
