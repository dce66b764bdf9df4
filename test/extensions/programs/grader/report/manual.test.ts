/** Generates the list of checks in docs/grading.md. */
import { test } from 'vitest';
import { PART_TITLES } from '../../../../../src/extensions/programs/grader/harness/check.ts';
import { checksIn } from '../../../../../src/extensions/programs/grader/report/requirements.ts';
import { ASKED_OF_FILE } from '../../../../../src/extensions/programs/labs/compose/services.ts';
import { expectGeneratedTable } from '../../../../docs/generated-table.ts';
import { table } from '../../../../docs/markdown.ts';

function partOf(part: keyof typeof PART_TITLES): string[] {
  const rows = checksIn(part).map(({ id, title }) => [`\`${id}\``, title]);
  return [`### ${PART_TITLES[part]}`, '', ...table(['check', 'what it asks for'], rows), ''];
}

test('the manual lists every check', () => {
  const needs = Object.values(ASKED_OF_FILE).map((line) => `- ${line}`);
  const lines = [...partOf('task'), 'The Compose file needs:', '', ...needs, '', ...partOf('files'), ...partOf('beyond')];
  expectGeneratedTable({ page: 'grading.md', name: 'checks', source: 'src/extensions/programs/grader/checks', table: lines });
});
