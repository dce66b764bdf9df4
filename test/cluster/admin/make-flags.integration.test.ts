import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { makeFlagsKeeping } from '../../../src/cluster/admin/make-flags.ts';
import { findInPath } from '../../../src/io/find-in-path.ts';
import { Home } from '../../cli/kvctl.ts';

const MAKEFILE = `include .env
export
print:
\t@printf '%s|%s|%s' "$$URL" "$$EMPTIED" "$$OTHER"
nested:
\t@$(MAKE) -s print
converted: override URL := mysql2:$(URL)
converted: print
`;

test.for([
  { way: 'make', line: 'make', printed: 'cluster||file' },
  { way: 'a nested make', line: 'make nested', printed: 'cluster||file' },
  { way: 'an export before make', line: 'export URL="mysql2:$URL"; make nested', printed: 'mysql2:cluster||file' },
  { way: 'an argument of make', line: 'make nested URL=typed', printed: 'typed||file' },
  { way: 'the directive override', line: 'make converted', printed: 'mysql2:cluster||file' },
  { way: 'a value with special characters', line: "URL='a $b#c\\d' make", printed: 'a $b#c\\d||file' },
  { way: 'a flag of an outer make', flags: 'n', line: 'make', printed: `printf '%s|%s|%s' "$URL" "$EMPTIED" "$OTHER"` },
  { way: 'assignments of an outer make', flags: 's -- URL=outer OTHER=a\\ URL=b', line: 'make', printed: 'cluster||a URL=b' },
])('with $way, a Makefile that includes .env gets $printed', async ({ flags, line, printed }, ctx) => {
  if (findInPath('make') === null) ctx.skip('needs make');
  using project = new Home();
  writeFileSync(join(project.path, 'Makefile'), MAKEFILE);
  writeFileSync(join(project.path, '.env'), 'URL=file\nEMPTIED=file\nOTHER=file\n');
  const env = { URL: 'cluster', EMPTIED: '', OTHER: 'shell', MAKEFLAGS: makeFlagsKeeping(['URL', 'EMPTIED'], flags) };
  expect(await execa('sh', ['-c', line], { cwd: project.path, env })).toMatchObject({ stdout: printed, stderr: '' });
});
