import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { keepInMake } from '../../../../src/extensions/databases/applications/make-variables.ts';
import { findInPath } from '../../../../src/io/find-in-path.ts';
import { Home } from '../../../cli/kvctl.ts';

const MAKEFILE = `include .env
export
print:
\t@printf '%s|%s|%s' "$$URL" "$$EMPTIED" "$$OTHER"
nested:
\t@$(MAKE) -s print
converted: override URL := mysql2:$(URL)
converted: print
nested-converted: override URL := mysql2:$(URL)
nested-converted: nested
replica:
\t@URL="$$REPLICA" $(MAKE) -s print
targeted: override URL = $(REPLICA)
targeted: print
literal: export URL = other
literal: print
nested-literal:
\t@$(MAKE) -s literal
replica-literal:
\t@URL="$$REPLICA" $(MAKE) -s nested-literal
parsing:
\t@echo '$(PARSED)'
PARSED := $(if $(filter parsing,$(MAKECMDGOALS)),$(shell $(MAKE) -s literal))
arguments:
\t@echo $(MAKEOVERRIDES)
files:
\t@echo $(MAKEFILE_LIST) $(MINE)
.PHONY: converted nested-converted targeted literal
Makefile .env mine.mk force: ;
%: force
\t@echo remade $@
`;

test.for([
  { way: 'make', line: 'make', printed: 'cluster||file' },
  { way: 'a nested make', line: 'make nested', printed: 'cluster||file' },
  { way: 'an export before make', line: 'export URL="mysql2:$URL"; make nested', printed: 'mysql2:cluster||file' },
  { way: 'an argument of make', line: 'make nested URL=typed', printed: 'typed||file' },
  { way: 'the directive override', line: 'make converted', printed: 'mysql2:cluster||file' },
  { way: 'a value with special characters', line: "URL='a $b#c\\d' make", printed: 'a $b#c\\d||file' },
  { way: 'the same value in a nested make', line: "URL='pa$word #' make nested", printed: 'pa$word #||file' },
  { way: 'an assignment in a recipe', line: 'make replica', printed: 'replica||file' },
  { way: 'an argument with a reference', line: "make nested URL='$(REPLICA)'", printed: 'replica||file' },
  { way: 'override before a nested make', line: 'make nested-converted', printed: 'mysql2:cluster||file' },
  { way: 'override for a target', line: 'make targeted', printed: 'replica||file' },
  { way: 'a variable of a target', line: 'make literal', printed: 'cluster||file' },
  { way: 'a variable of a target in a nested make', line: 'make nested-literal', printed: 'cluster||file' },
  { way: 'a variable of a target after an assignment in a recipe', line: 'make replica-literal', printed: 'replica||file' },
  { way: 'a variable of a target and emptied MAKEOVERRIDES', line: 'make nested-literal MAKEOVERRIDES=', printed: 'cluster||file' },
  { way: 'a variable of a target and make -e', line: 'make -e replica-literal', printed: 'replica||shell' },
  { way: 'a variable of a target in $(shell make)', line: 'make parsing', printed: 'cluster||file' },
  { way: 'white space in a value', line: "URL='a  $b\\ \tc\nd ' make replica OTHER='x  $$y'", printed: 'replica||x  $y' },
  { way: 'a recipe that uses MAKEOVERRIDES', line: 'make arguments OTHER=typed', printed: 'OTHER=typed' },
  { way: 'make without GNUMAKEFLAGS, as version 3.81', line: 'GNUMAKEFLAGS= make', printed: 'cluster||file' },
  { way: 'emptied MAKEOVERRIDES', line: 'make nested MAKEOVERRIDES=', printed: 'cluster||file' },
  { way: 'make -e', line: 'make -e nested', printed: 'cluster||shell' },
  { way: 'a variable that is unset', line: 'unset URL; make nested', printed: 'file||file' },
  { way: "the user's MAKEFILES", files: 'mine.mk', line: 'make files', printed: 'mine.mk Makefile .env mine' },
  { way: 'an odd state directory', directory: 'a#c$d:e%f', line: 'make nested', printed: 'cluster||file' },
  { way: 'a state directory with a space', directory: 'a b', flags: 's -- OTHER=outer', line: 'make nested', printed: 'cluster||outer' },
  { way: 'a flag of an outer make', flags: 'n', line: 'make', printed: `printf '%s|%s|%s' "$URL" "$EMPTIED" "$OTHER"` },
  { way: 'assignments of an outer make', flags: 's -- URL=outer OTHER=a\\ URL=b', line: 'make', printed: 'cluster||a URL=b' },
])('with $way, a Makefile that includes .env gets $printed', async ({ flags, files, directory = 'state', line, printed }, ctx) => {
  if (findInPath('make') === null) ctx.skip('needs make');
  using project = new Home();
  writeFileSync(join(project.path, 'Makefile'), MAKEFILE);
  writeFileSync(join(project.path, '.env'), 'URL=file\nEMPTIED=file\nOTHER=file\n');
  writeFileSync(join(project.path, 'mine.mk'), 'MINE=mine\n');
  const kept = keepInMake(['URL', 'EMPTIED'], join(project.path, directory), { MAKEFLAGS: flags, MAKEFILES: files });
  const env = { URL: 'cluster', REPLICA: 'replica', EMPTIED: '', OTHER: 'shell', ...kept };
  expect(await execa('sh', ['-c', line], { cwd: project.path, env })).toMatchObject({ stdout: printed, stderr: '' });
});
