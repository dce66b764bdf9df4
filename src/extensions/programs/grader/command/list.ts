/** What `kvctl check` looks for, as it is listed before the first run: in the help, in the terminal, and as a page for students. */
import type { CommandResult, Output } from '../../../../cli/output/output.ts';
import { wrapWords } from '../../../../lib/text.ts';
import { ASKED_OF_FILE } from '../../labs/compose/services.ts';
import { CHECKS } from '../checks/all.ts';
import { type Check, PART_TITLES } from '../harness/check.ts';
import { checksIn, requirementsPage } from '../report/requirements.ts';

const WIDTH = 80;
const INDENT = 2 + Math.max(...CHECKS.map(({ id }) => id.length)) + 2;

export function showList(out: Output): CommandResult {
  return {
    table: () => listText((heading) => out.paint('bold', heading)),
    json: { checks: rows(), compose_file: Object.values(ASKED_OF_FILE) },
    rows: rows(),
    md: requirementsPage,
  };
}

export function checksHelp(): string {
  return listText((heading) => `${heading}:`);
}

function rows(): Pick<Check, 'id' | 'part' | 'title' | 'about'>[] {
  return CHECKS.map(({ id, part, title, about }) => ({ id, part, title, about }));
}

function listText(headingOf: (text: string) => string): string {
  const partText = (part: Check['part']) =>
    [headingOf(PART_TITLES[part]), ...checksIn(part).map(({ id, title }) => `  ${id}`.padEnd(INDENT) + wrapped(title))].join('\n');
  return (['task', 'files', 'beyond'] as const).map(partText).join('\n\n');
}

/** Breaks a text into lines that fit beside the names. */
function wrapped(text: string): string {
  return wrapWords(text, WIDTH - INDENT).join(`\n${' '.repeat(INDENT)}`);
}
