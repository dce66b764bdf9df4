/** What a submission is graded by, as a list for students and teachers. It is made from the checks, so that it is never out of date. */

import { markdownText } from '../../../../lib/text.ts';
import { ASKED_OF_FILE } from '../../labs/compose/services.ts';
import { CHECKS } from '../checks/all.ts';
import { type Check, PART_TITLES } from '../harness/check.ts';

export function checksIn(part: Check['part']): readonly Check[] {
  return CHECKS.filter((check) => check.part === part);
}

/** Returns the list as a page of Markdown. */
export function requirementsPage(): string {
  return [
    '# The checks of `kvctl check`',
    '`kvctl check my-lab` starts the servers of the directory `my-lab`, and makes these checks. Only the checks that the assignment requires decide whether it passes.',
    ...partOf('task'),
    'The Compose file needs:',
    Object.values(ASKED_OF_FILE)
      .map((line) => `- ${line}`)
      .join('\n'),
    ...partOf('files'),
    ...partOf('beyond'),
    '',
  ].join('\n\n');
}

function partOf(part: Check['part']): string[] {
  const items = checksIn(part).map(({ id, title, about }) => `- **${markdownText(title)}** (\`${id}\`). ${markdownText(about)}`);
  return [`## ${PART_TITLES[part]}`, items.join('\n')];
}
