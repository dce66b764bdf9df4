/** The cases of the replay that need a database or a long load. test/released/README.md describes it. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { packageRoot } from '#entry';
import { RELEASED } from '../released/commits.ts';
import { caseFilesOf, TESTDATA } from '../released/replay/cases.ts';
import { replay } from '../released/replay/replay.ts';
import { hasCommit } from '../support/packed.ts';
import { requireEngine, requireOrSkip } from '../support/require.ts';

const git = (...words: string[]): string => execFileSync('git', words, { cwd: packageRoot, encoding: 'utf8' });

function withoutProse(scenario: string): string {
  const { why, description, shows, ...fields } = parse(scenario);
  return JSON.stringify(fields);
}

test.for(RELEASED)('a case runs each scenario file of %s', (commit, ctx) => {
  requireOrSkip(ctx, 'history', hasCommit(commit), `this clone lacks the commit ${commit}`);
  const steps = caseFilesOf('long').flatMap(({ cases }) => cases.flatMap((each) => each.steps));
  const copies = steps.flatMap(({ text }) => /^copy (scenarios\S+)/.exec(text)?.[1] ?? []);
  const covered = copies.map((path) => withoutProse(readFileSync(join(TESTDATA, path), 'utf8')));
  const shipped = git('ls-tree', '--name-only', commit, 'scenarios/').match(/^.*\.yaml$/gm) ?? [];
  expect(shipped).not.toEqual([]);
  expect(shipped.filter((path) => !covered.includes(withoutProse(git('show', `${commit}:${path}`))))).toEqual([]);
});

test.concurrent.for(caseFilesOf('long'))(
  'the cases of $name give the results of the releases',
  { timeout: 3_600_000 },
  async (file, ctx) => {
    if (file.engine !== null) requireEngine(ctx, file.engine);
    expect((await replay(file)).join('\n')).toBe('');
  },
);
