import type { CheckFinding } from '../../../../src/extensions/programs/grader/harness/check.ts';
import { CAUSES } from '../../../../src/extensions/programs/grader/harness/failure-hints.ts';
import { count } from '../../../../src/lib/text.ts';

/** Returns what a finding has besides its verdict and its evidence, like `[cause: no version; follows from late-writes]`. */
function remarksOn({ cause, followsFrom = [], race, output, outputOf, isUnclear, isNotApplicable, isPrevented }: CheckFinding): string {
  const remarks = [
    cause && `cause: ${Object.entries(CAUSES).find(([, text]) => text === cause)?.[0]}`,
    followsFrom.length > 0 && `follows from ${followsFrom}`,
    race && `repeated by ${count(race.writes, 'write')} ${race.gapMs} ms apart${race.isDeleted ? ', and a delete' : ''}`,
    output && `${outputOf} printed ${JSON.stringify(output)}`,
    isUnclear && 'unclear',
    isNotApplicable && 'does not apply',
    isPrevented && 'prevented',
  ].filter(Boolean);
  return remarks.length === 0 ? '' : `[${remarks.join('; ')}]`;
}

/** Returns a finding as golden files show it: its verdict, and below it the reason, the remarks and further lines. */
export function findingText(id: string, finding: CheckFinding, more: readonly string[]): string {
  const lines = [finding.why, remarksOn(finding), ...more].filter((line) => line !== '');
  return [`  ${id}: ${finding.verdict}`, ...lines].join('\n    ');
}
