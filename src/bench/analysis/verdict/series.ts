/** The verdict of `--runs`, which is that of the worst run. */
import { EXIT, type KvctlError } from '../../../lib/errors.ts';
import type { RunResult } from '../schemas/result-schema.ts';
import { type Decision, worstRuns } from './decide.ts';
import { runFinding } from './finding.ts';

interface SeriesRun {
  readonly result: Pick<RunResult, 'verdict' | 'reason' | 'findings'>;
  readonly exitCode: number;
}

interface SeriesEnding {
  readonly isInterrupted: boolean;
  /** If numbered directories are read as a series, a number that is missing among them, such as 2 for the directories 1 and 3. */
  readonly missingNumber?: number | null;
  /** The error that kept the next run from starting. */
  readonly error: Pick<KvctlError, 'message' | 'exitCode'> | null;
}

interface SeriesOutcome extends Decision {
  readonly reason: string;
  readonly exitCode: number;
}

export function concludeSeries(runs: readonly SeriesRun[], { isInterrupted, missingNumber = null, error }: SeriesEnding): SeriesOutcome {
  const outcomes = runs.map(({ result: { verdict, reason, findings = [] }, exitCode }, index): SeriesOutcome => {
    return { verdict, reason: `run ${index + 1}: ${reason}`, findings, exitCode };
  });
  if (isInterrupted) {
    const reason = 'the series is incomplete';
    outcomes.push({ verdict: 'interrupted', reason, findings: [runFinding('interrupted', reason)], exitCode: EXIT.interrupted });
  }
  if (missingNumber !== null) {
    const reason = missingNumberText(missingNumber);
    outcomes.push({ verdict: 'inconclusive', reason, findings: [runFinding('undecided', reason)], exitCode: EXIT.inconclusive });
  }
  if (error !== null) {
    const reason = `run ${runs.length + 1}: ${error.message}`;
    outcomes.push({ verdict: 'failed', reason, findings: [runFinding('error', reason)], exitCode: error.exitCode });
  }
  // Errors have their own exit codes. Taking the highest makes the result independent of the order of the runs.
  const [worst] = worstRuns(outcomes).sort((a, b) => b.exitCode - a.exitCode);
  return worst ?? { verdict: 'ok', reason: 'every run passed', findings: [], exitCode: EXIT.ok };
}

export function missingNumberText(number: number): string {
  return `the numbered directories are read as a series, but number ${number} is missing`;
}
