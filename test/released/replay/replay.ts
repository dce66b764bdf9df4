/** Runs a file of cases with today's build, or with the commit in `KVCTL_TEST_COMMIT`. It never writes a recording. */
import { packageRoot } from '#entry';
import { formatReleases } from '../commits.ts';
import type { CaseFile } from './cases.ts';
import { type ComparedFact, compareCase, isEnding } from './compare.ts';
import { covers, type Exception, readExceptions } from './exceptions.ts';
import { factsOfCase } from './facts.ts';
import { install } from './program.ts';
import { readRecordings } from './recordings.ts';
import { runCases } from './session.ts';

/** Returns a text for each step that breaks the promise of compatibility. */
export async function replay(file: CaseFile): Promise<string[]> {
  const commit = process.env['KVCTL_TEST_COMMIT'];
  const root = commit === undefined ? packageRoot : install(commit);
  const recordings = readRecordings(file);
  const exceptions = readExceptions();
  const failures: string[] = [];
  for await (const [each, observations] of runCases(root, file, file.cases)) {
    const recording = recordings.get(each.id);
    if (recording === undefined) throw new Error(`${each.source} has no recording: run \`npm run test:record ${file.name}\``);
    const compared = compareCase(file, each, recording, factsOfCase(each, observations));
    for (const [step, facts] of Map.groupBy(compared, (fact) => fact.step)) {
      const problems = problemsOf(facts, exceptions);
      if (problems.length === 0) continue;
      const { outcome, responses } = observations[step] ?? {};
      const said = (outcome?.stderr ?? responses?.at(-1)?.text ?? '').slice(-400);
      failures.push([`${facts[0]?.place} (${each.source})`, ...problems, said].join('\n  '));
    }
  }
  return failures;
}

/** Returns each problem of one step once, with the releases that it concerns. */
export function problemsOf(facts: readonly ComparedFact[], exceptions: readonly Exception[]): string[] {
  const byProblem = Map.groupBy(facts, (fact) => problemOf(fact, exceptions));
  byProblem.delete(null);
  return [...byProblem].map(([problem, same]) => `${formatReleases(same.map(({ release }) => release))}: ${problem}`);
}

function problemOf(compared: ComparedFact, exceptions: readonly Exception[]): string | null {
  const { fact, state, today } = compared;
  if (state === 'unknown') return null;
  const exception = exceptions.find((each) => covers(each, compared));
  if (state === 'holds')
    return exception === undefined ? null : `${fact} holds today, so remove it from the exception "${exception.reason}"`;
  const isIntended = exception !== undefined && (exception.today === undefined || today.includes(exception.today));
  if (isIntended) return null;
  const instead = today.filter((each) => subjectOf(each) === subjectOf(fact));
  return `${fact}; today: ${instead.join(', ') || 'missing'}`;
}

const subjectOf = (fact: string): string | undefined => (isEnding(fact) ? 'ending' : fact.split(/ = |: | begins with /)[0]);
