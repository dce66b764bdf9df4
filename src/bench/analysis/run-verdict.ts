/**
 * Derives the verdict of every kind of run, and with it the exit code.
 *
 * The worst finding decides, in this order: acknowledged data that is lost or wrong; an interrupt, because its results are
 * incomplete; an error that ended the run; an expectation that is not met; a figure that is not reliable.
 */
import { count } from '../../lib/text.ts';
import { reasonsWhere } from './caveats.ts';
import { expectsLatency, isFailureExpected, isLossExpected, unexpectedFailures } from './failed-writes.ts';
import { loadsOf, lostIn, type MeasuredLoad, totalOf } from './loads.ts';
import type { ExpectationResult, RunResult } from './result-schema.ts';

/** The `detail` of a step that Ctrl-C ended. */
export const INTERRUPTED = 'interrupted';

export interface Ending {
  readonly isInterrupted: boolean;
  /** What ended it early; null: nothing, or the user. */
  readonly error: { readonly message: string } | null;
}

/** What the plan itself says is not a fault of the run. */
export interface Accepted {
  /** Failed writes: whether writes should fail is what the expectations of a scenario are for. */
  readonly failures: boolean;
  readonly inconclusive: boolean;
  /** A missed threshold that depends on the speed of the machine is inconclusive. */
  readonly slowMachine?: boolean;
}

export type Conclusion = Pick<RunResult, 'verdict' | 'reason'>;
type Findings = Omit<RunResult, keyof Conclusion>;

export function conclude(found: Findings, { isInterrupted, error }: Ending, accepted: Accepted): Conclusion {
  const violations = violationsOf(found);
  if (violations.length > 0) return { verdict: 'violation', reason: firstOf(violations) };
  if (isInterrupted) return { verdict: 'interrupted', reason: 'the results are incomplete' };
  if (error !== null) return { verdict: 'failed', reason: error.message };
  const unmet = unmetOf(found);
  // Chaos always requires that the replicas become equal. That is not a threshold of the user.
  if (unmet.length > 0) return { verdict: found.chaos === null ? 'threshold' : 'failed', reason: firstOf(unmet.map(describeUnmet)) };
  const rows = found.sweeps.flatMap(({ results }) => results);
  // A program that takes none of the quorums was not measured.
  const refusals = rows.map(({ not_set: why }) => why);
  if (refusals.length > 0 && refusals.every((why) => why !== undefined)) return { verdict: 'failed', reason: refusals[0] ?? '' };
  const failed = rows.reduce((sum, row) => sum + row.fails + (row.reads?.fails ?? 0), 0);
  if (failed > 0 && !accepted.failures) return { verdict: 'failed', reason: `${count(failed, 'request')} failed` };
  const tooSlow = found.expectations.filter(({ is_inconclusive: isInconclusive }) => isInconclusive);
  const failing = accepted.inconclusive ? [] : unexpectedFailures(found);
  const caveats = [
    ...failing.map(
      ({ name, rows: own }) => `${name}: ${count(totalOf(own, 'fails'), 'write')} failed, and the scenario does not expect that`,
    ),
    ...tooSlow.map((each) => `this machine may be too slow or too busy: ${describeUnmet(each)}`),
    ...(accepted.inconclusive ? [] : loadsOf(found).flatMap((load) => loadCaveats(load, found))),
    ...otherCaveats(found),
  ];
  return caveats.length > 0 ? { verdict: 'inconclusive', reason: firstOf(caveats) } : { verdict: 'ok', reason: praise(found) };
}

/** The mean of a load whose failures are its expected result does not matter, unless a threshold needs it. */
function loadCaveats(load: MeasuredLoad, found: Findings): string[] {
  const needsMean = !isFailureExpected(load, found) || expectsLatency(load, found);
  return load.rows.flatMap((row) =>
    reasonsWhere(row, ({ code }) => (needsMean ? code !== 'failed_writes' : code === 'late_fault')).map((why) => `${row.row}: ${why}`),
  );
}

/** Returns false if the run has nothing to draw. */
export function hasFindings({ steps, sweeps, durability, chaos }: RunResult): boolean {
  const isMeasured = sweeps.some(({ results }) => results.length > 0) || (durability?.results.length ?? 0) > 0 || chaos !== null;
  return isMeasured || steps.some(({ status, kind }) => status === 'done' && kind !== 'durability');
}

/** Returns the expectations that fail the run. */
export function unmetOf({ expectations }: Pick<RunResult, 'expectations'>): readonly ExpectationResult[] {
  return expectations.filter((expectation) => !expectation.is_met && !expectation.is_inconclusive);
}

/** `lab-2 quorum=3: expected p(95)<900, got 1010.2`. */
export function describeUnmet({ step, threshold, got }: ExpectationResult): string {
  return `${step}: expected ${threshold}, got ${describeGot(got)}`;
}

export function describeGot(got: ExpectationResult['got']): string {
  if (got === null) return 'nothing to compare (no sample, or no model of it)';
  return typeof got === 'number' ? `${Number(got.toPrecision(6))}` : got;
}

/** Returns the loads whose lost writes are a violation. Quorum 0 and a forced promotion promise nothing. */
export function unexpectedLosses(found: Findings): MeasuredLoad[] {
  const waivers = found.marks.filter((mark) => mark.is_forced || mark.quorum === 0);
  const isWaived = ({ rows: [{ quorum, began_ms: began }] }: MeasuredLoad): boolean => {
    // A step lasts until its last action, which can come after its load.
    const ended = found.steps.find((step) => (step.ended_ms ?? 0) > began)?.ended_ms ?? Number.POSITIVE_INFINITY;
    return quorum === 0 || waivers.some(({ at_ms: at }) => began <= at && at <= ended);
  };
  return loadsOf(found).filter((load) => (lostIn(load) ?? 0) > 0 && !isWaived(load) && !isLossExpected(load, found));
}

function violationsOf(found: Findings): string[] {
  const { parity, durability, chaos } = found;
  const wrong = new Set(parity.flatMap(({ rows }) => rows.filter(({ status }) => status === 'mismatch').map(({ node }) => node)));
  return [
    ...unexpectedLosses(found).map(
      (load) => `${load.name}: ${lostIn(load)} acknowledged ${lostIn(load) === 1 ? 'write is' : 'writes are'} lost`,
    ),
    ...(chaos?.judgement?.verdict === 'violation' ? [`${whatHappened(chaos.judgement)}${causeOf(chaos)}`] : []),
    ...(chaos?.local_reads?.violations ?? []),
    ...(durability?.results ?? []).filter(({ verdict }) => verdict === 'violation').flatMap(({ reasons }) => reasons),
    ...(wrong.size > 0 ? [`${[...wrong].join(', ')} had other data than the leader`] : []),
  ];
}

/** Says what became of the data, where a judge knows it: that is what a reader has to hear first. */
function whatHappened({ why, judges }: NonNullable<NonNullable<RunResult['chaos']>['judgement']>): string {
  const lost = judges.find(({ judge, verdict }) => judge === 'acknowledged-writes' && verdict === 'violation');
  return lost === undefined ? why : `acknowledged writes were lost: ${lost.why}`;
}

function causeOf({ promotes_alone: isAlone, faults }: NonNullable<RunResult['chaos']>): string {
  if (!isAlone || !faults.some(({ kind, took_effect: isDone }) => kind === 'promote' && isDone)) return '';
  const cause = 'a replica was promoted that lacked writes which clients had been told of, and they are lost';
  return `; ${cause}; with --gather all it first receives what the others have`;
}

const NOTHING_WRONG = 'no answer was wrong, no acknowledged write is lost';

function otherCaveats({ durability, chaos }: Findings): string[] {
  const rows = (durability?.results ?? []).filter(({ verdict }) => verdict === 'inconclusive').flatMap(({ reasons }) => reasons);
  return [...rows, ...(chaos === null ? [] : historyCaveats(chaos))];
}

function historyCaveats({ judgement, faults }: NonNullable<RunResult['chaos']>): string[] {
  if (judgement === null || judgement.verdict === 'unknown') return [judgement?.why ?? 'the history was not judged'];
  // That no acknowledged write is lost is only known of a history that reads after its last write.
  const kept = judgement.judges.find(({ judge }) => judge === 'acknowledged-writes');
  const kinds = new Set(faults.map(({ kind }) => kind));
  const idle = [...kinds].filter((kind) => !faults.some((fault) => fault.kind === kind && fault.took_effect));
  return [
    ...(kept?.verdict === 'ok' ? [] : [`whether acknowledged writes are kept: ${kept?.why ?? 'not judged'}`]),
    // A correct history proves little if nothing went wrong while it was recorded.
    ...(idle.length === 0 ? [] : [`${NOTHING_WRONG}; but no fault of the kind ${idle.join(', ')} took effect: try a longer --for`]),
  ];
}

function praise({ durability, chaos, expectations, sweeps }: Findings): string {
  if (chaos !== null) {
    const done = chaos.faults.filter((fault) => fault.took_effect).length;
    return `${count(done, 'fault')} took effect, ${NOTHING_WRONG}, and the replicas are equal`;
  }
  if (durability !== null) {
    const safe = durability.results.reduce((sum, row) => sum + row.safe.trials, 0);
    const outside = durability.results.filter((row) => row.alone.is_expected === false).map(({ quorum }) => quorum);
    const within =
      outside.length === 0
        ? 'the expected share of lost writes lies within the 95 % interval at every quorum'
        : `the expected share of lost writes lies outside the 95 % interval at quorum ${outside.join(', ')}, ` +
          'as it does in one row of twenty by chance';
    return `none of ${safe} safe promotions lost an acknowledged write; for unsafe promotions, ${within}`;
  }
  const rows = sweeps.flatMap(({ results }) => results);
  const areAcknowledged = rows.some(({ requests }) => requests > 0) && rows.every(({ fails }) => fails === 0);
  if (expectations.length === 0) return areAcknowledged ? 'all writes were acknowledged' : 'the run has no expectations';
  return expectations.length === 1 ? 'the expectation is met' : `all ${expectations.length} expectations are met`;
}

function firstOf(reasons: readonly string[]): string {
  return `${reasons[0]}${reasons.length > 1 ? `, and ${reasons.length - 1} more` : ''}`;
}
