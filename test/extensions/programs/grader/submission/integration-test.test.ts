/** How a submission's integration test is run, and what its result means. */

import { expect, test } from 'vitest';
import { z } from 'zod';
import { findingOf } from '../../../../../src/extensions/programs/grader/checks/deliverables.ts';
import { planTest, testFiles } from '../../../../../src/extensions/programs/grader/submission/integration-test.ts';
import { command, list, number } from '../../../../support/datadriven/command.ts';
import { goldenTests } from '../../../../support/datadriven/golden-tests.ts';
import { filesOf } from '../../../../support/datadriven/values.ts';

test('test files are told by their names', () => {
  const files = ['app.py', 'latest.py', 'tests/__init__.py', 'tests/cluster.py', 'test_store.js', 'integration-test.sh', 'test/data.json'];
  expect(testFiles(files)).toEqual(['tests/cluster.py', 'test_store.js', 'integration-test.sh']);
});

/** The body has the files of a submission. */
const plan = command({
  body: 'optional',
  run: ({ body }) => {
    const { tests = [], packages = [] } = Object.groupBy(filesOf(body), ({ name }) => (name.endsWith('.json') ? 'packages' : 'tests'));
    const planned = planTest(tests, packages);
    if (planned.kind !== 'program') return Object.values(planned).flat().join(': ');
    return `${planned.language} runs ${planned.files.join(', ')}:\n${planned.script}`;
  },
});

/** The body is the output of the test. `without` has the services that it needs and that were not started. */
const result = command({
  args: { exitCode: z.union([z.literal('none'), number]) },
  options: { without: list.optional() },
  body: 'optional',
  run: ({ exitCode, without, body: output }) => {
    const finding = findingOf('test.py', { exitCode: exitCode === 'none' ? null : exitCode, output, seconds: 7 }, without);
    expect(finding.output).toBe(finding.verdict === 'fail' ? output : undefined);
    expect(finding.verdict === 'pass', 'a test passes only with exit code 0').toBe(exitCode === 0);
    return `${finding.verdict}${finding.isPrevented ? ', prevented' : ''}: ${finding.why}`;
  },
});

goldenTests(import.meta, () => ({ commands: { plan, result } }));

// With a search that takes quadratic time, each of these takes minutes.
test.each(['\n', '/*', '# ', '\\"', '$("', '<<a\n'])('a file of 256 kB with nothing but %j is read quickly', (part) => {
  const text = part.repeat((256 * 1024) / part.length);
  expect(planTest([{ name: 'test.sh', text }], [])).toMatchObject({ kind: 'program' });
  expect(planTest([{ name: 'test_store.py', text }], [])).toMatchObject({ kind: 'program', files: ['test_store.py'] });
});
