/** How a submission's integration test is run, and what its result means. */
import { expect, test } from 'vitest';
import { findingOf } from '../../../src/grader/checks/deliverables.ts';
import { planTest, testFiles } from '../../../src/grader/submission/integration-test.ts';
import { expectPlay } from '../../support/play.ts';

test('test files are told by their names', () => {
  const files = ['app.py', 'latest.py', 'tests/__init__.py', 'tests/cluster.py', 'test_store.js', 'integration-test.sh', 'test/data.json'];
  expect(testFiles(files)).toEqual(['tests/cluster.py', 'test_store.js', 'integration-test.sh']);
});

test('tests.txt', async () => {
  const seen = new Set<string>();
  // A long line of a script is shown once, and then only its beginning.
  const shown = (line: string) => (line.length > 80 && seen.has(line) ? `${line.slice(0, 30)}…` : seen.add(line) && line);
  await expectPlay('test/grader/plays/tests.txt', async (input) => {
    const parts = input.split(' + ').map((part) => /^('.*?'|\S+) ?(.*)$/s.exec(part.replaceAll('¶', '\n')) ?? []);
    const files = parts.map(([, name = '', text = '']) => ({ name: name.replaceAll("'", ''), text }));
    const { tests = [], packages = [] } = Object.groupBy(files, ({ name }) => (name.endsWith('.json') ? 'packages' : 'tests'));
    const plan = planTest(input === 'nothing' ? [] : tests, packages);
    if (plan.kind !== 'program') return Object.values(plan).flat().join(': ');
    return `${plan.language} runs ${plan.files.join(', ')}: ${plan.script.split('\n').map(shown).join('¶')}`;
  });
});

test('test-results.txt', async () => {
  await expectPlay('test/grader/plays/test-results.txt', async (input) => {
    const [, code = '', unmet, output = ''] = /^(\S+)(?: without (\w+))? ?(.*)$/s.exec(input.replaceAll('¶', '\n')) ?? [];
    const finding = findingOf('test.py', { exitCode: JSON.parse(code), output, seconds: 7 }, unmet?.split(','));
    expect(finding.output).toBe(finding.verdict === 'fail' ? output : undefined);
    return `${finding.verdict}${finding.isPrevented ? ', prevented' : ''}: ${finding.why}`;
  });
});

// With a search that takes quadratic time, each of these takes minutes.
test.each(['\n', '/*', '# ', '\\"', '$("', '<<a\n'])('a file of 256 kB with nothing but %j is read quickly', (part) => {
  const text = part.repeat((256 * 1024) / part.length);
  expect(planTest([{ name: 'test.sh', text }], [])).toMatchObject({ kind: 'program' });
  expect(planTest([{ name: 'test_store.py', text }], [])).toMatchObject({ kind: 'program', files: ['test_store.py'] });
});
