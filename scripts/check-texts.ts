/** `npm run check:texts`: prints what the linter of the code cannot find in texts, and exits with 1 if there is anything. */
import { wrongFailureNumbers } from './lint/failure-numbers.ts';
import { invalidForms } from './lint/github-files.ts';
import { brokenLinks, missingNamedPages, missingSecurityTests } from './lint/links.ts';
import { incompleteLists } from './lint/lists.ts';
import { missingRealCases } from './lint/real-cases.ts';
import { backtrackingExpressions } from './lint/regular-expressions.ts';
import { testsThatNeverRun } from './lint/test-sets.ts';

const checks = [
  brokenLinks,
  missingNamedPages,
  missingSecurityTests,
  wrongFailureNumbers,
  incompleteLists,
  testsThatNeverRun,
  missingRealCases,
  invalidForms,
  backtrackingExpressions,
];
const findings = (await Promise.all(checks.map((check) => check()))).flat();
for (const finding of findings) console.error(finding);
process.exitCode = findings.length === 0 ? 0 : 1;
