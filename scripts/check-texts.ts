/** `npm run check:texts`: prints what the linter of the code cannot find in texts, and exits with 1 if there is anything. */
import { wrongFailureNumbers } from './lint/failure-numbers.ts';
import { brokenLinks } from './lint/links.ts';
import { unusualPhrases } from './lint/phrases.ts';

const findings = [...brokenLinks(), ...unusualPhrases(), ...wrongFailureNumbers()];
for (const finding of findings) console.error(finding);
process.exitCode = findings.length === 0 ? 0 : 1;
