/** Decides whether the failed and lost writes of a load are a result that its scenario expects. */
import { loadsOf, lostIn, type MeasuredLoad, totalOf } from './loads.ts';
import { METRICS } from './metrics.ts';
import type { ExpectationResult, RunResult } from './result-schema.ts';

type Judged = Pick<RunResult, 'sweeps' | 'expectations'>;

const LATENCIES = METRICS.flatMap(({ isLatency, names = [] }) => (isLatency ? names : []));
const ABOUT_LATENCY = new RegExp(`\\b(?:min|${LATENCIES.join('|')})\\b|\\bp\\(`);
const ABOUT_FAILURES = /\bfailed(?:_share|_max)?\b/;
const ABOUT_LOSS = /\blost\b/;

/** Returns whether an expectation needs reliable latencies, and settings that do not change. */
export function isAboutLatency(threshold: string): boolean {
  return ABOUT_LATENCY.test(threshold);
}

export function expectsLatency(load: MeasuredLoad, run: Judged): boolean {
  return expectationsOf(load, run).some(({ threshold }) => isAboutLatency(threshold));
}

/** Returns true if writes were lost, and a threshold about lost writes is met even so. */
export function isLossExpected(load: MeasuredLoad, run: Judged): boolean {
  return (lostIn(load) ?? 0) > 0 && meetsOne(ABOUT_LOSS, load, run);
}

/** Returns true if writes failed or were lost, and a threshold about such writes is met even so. */
export function isFailureExpected(load: MeasuredLoad, run: Judged): boolean {
  return isLossExpected(load, run) || (totalOf(load.rows, 'fails') > 0 && meetsOne(ABOUT_FAILURES, load, run));
}

/**
 * Returns the loads whose failed writes make a scenario inconclusive. Other expectations also accept failed writes: any one if no
 * write succeeded, and under planned actions those that need no latency.
 */
export function unexpectedFailures(run: Judged): MeasuredLoad[] {
  return loadsOf(run).filter((load) => {
    if (isFailureExpected(load, run)) return false;
    const hasExpectation = expectationsOf(load, run).length > 0;
    const isAboutActions = hasExpectation && load.rows[0].leaders !== undefined && !expectsLatency(load, run);
    return load.rows.some(({ requests, successes, caveats }) =>
      requests > 0 && successes === 0 ? !hasExpectation : !isAboutActions && caveats.some(({ code }) => code === 'failed_writes'),
    );
  });
}

function meetsOne(about: RegExp, load: MeasuredLoad, run: Judged): boolean {
  return expectationsOf(load, run).some(({ threshold, is_met: isMet }) => isMet && about.test(threshold));
}

function expectationsOf({ name, rows }: MeasuredLoad, { expectations }: Judged): ExpectationResult[] {
  return expectations.filter(({ step }) => step === name || rows.some(({ row }) => row === step));
}
