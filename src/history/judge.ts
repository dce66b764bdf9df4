/**
 * Checks a recorded history: `judgeHistory` runs all checkers ("judges") and combines their results. Each key is checked alone, because
 * linearizability is local (Herlihy and Wing, 1990).
 *
 *   read.ts             turns a file into the operations of history.ts
 *   model.ts            the register with which the operations are compared
 *   linearizability.ts  decides linearizability by a search, which memoises in configurations.ts
 *   zones.ts            decides it a second time by Gibbons and Korach's zones, where that applies
 *   guarantees.ts       checks read your writes, monotonic reads, lost acknowledged writes, and effects of failed writes
 *   earliest.ts         finds the first violation of a key
 *   shrink.ts           finds a small part of the history that shows a violation
 *   explain.ts          puts violations into words; judgement.ts is the resulting document
 *
 * Invariants: the verdict is ok only if something was read and, where linearizability was asked for, it was decided for every key. If the
 * two judges of linearizability contradict each other, one of them has a bug, and the program ends.
 */
import { assert } from '../lib/assert.ts';
import { list } from '../lib/text.ts';
import { type EarliestViolation, earliestViolation } from './earliest.ts';
import { explainUnlinearizable, faultBefore } from './explain.ts';
import {
  isAcknowledgedWrite,
  judgeAcknowledgedWrites,
  judgeDefiniteErrors,
  judgeMonotonicReads,
  judgeReadYourWrites,
  type Regression,
} from './guarantees.ts';
import type { History, Operation, Values } from './history.ts';
import {
  type HistoryVerdict,
  JUDGES,
  type Judgement,
  type JudgeName,
  type JudgeRow,
  type JudgeVerdict,
  type ShownOrder,
} from './judgement.ts';
import { judgeLinearizability, type Linearizability } from './linearizability.ts';
import { demandOf, isObservation, isRefusal, isRequired } from './model.ts';
import { findRecordingMistake } from './recording-mistakes.ts';
import { operationText, showOperations, valueText } from './show-operations.ts';
import { judgeZones } from './zones.ts';

export interface JudgeOptions {
  /** The judges to run; all of them if absent. */
  readonly only?: readonly JudgeName[];
  /** Polled during long searches. Once it returns true, undecided keys become `unknown`, and violations are not shrunk any further. */
  readonly shouldStop?: () => boolean;
}

/** The operations of one key. */
interface KeyHistory {
  readonly key: string;
  readonly operations: readonly Operation[];
  readonly values: Values;
  readonly shouldStop: () => boolean;
  /** The smallest part that shows the earliest violation of linearizability; null until it was looked for. */
  smallest: EarliestViolation | null;
}

/** The result of one checker for one key. */
interface CheckResult {
  readonly verdict: JudgeVerdict;
  readonly why: string;
  /** The operations that show the violation. `isSmallest` is true if none of them can be left out. */
  readonly evidence: readonly Operation[];
  readonly isSmallest: boolean;
  /** The operation whose response completes the violation. */
  readonly last: Operation | null;
}

interface KeyFinding extends CheckResult {
  readonly judge: JudgeName;
  readonly keyHistory: KeyHistory;
}

/**
 * Step limits of the search. Each round gives the undecided keys `STEP_LIMIT_FACTOR` times as many steps as the one before, so that a
 * hard key does not delay the others.
 */
const FIRST_STEP_LIMIT = 1 << 18;
const STEP_LIMIT_FACTOR = 8;
/** Limit of each search while a violation is shrunk, in steps. */
const SHRINK_STEPS = 1 << 20;
/** An example of a valid order is shown only up to this number of operations per key, and up to this number of keys. */
const MAX_OPERATIONS_PER_ORDER = 30;
const MAX_ORDERS = 20;

export function judgeHistory(history: History, { only = JUDGES, shouldStop = () => false }: JudgeOptions = {}): Judgement {
  const { operations, values } = history;
  const keyHistories = [...Map.groupBy(operations, ({ key }) => key)].map(
    ([key, ofKey]): KeyHistory => ({ key, operations: ofKey, values, shouldStop, smallest: null }),
  );
  const judges = JUDGES.filter((judge) => only.includes(judge));
  const findings = runJudges(keyHistories, judges).sort((a, b) => detectionTime(a) - detectionTime(b));
  const rows = judges.map((judge) =>
    summarizeJudge(
      judge,
      findings.filter((each) => each.judge === judge),
    ),
  );
  const { verdict, why } = conclude(history, rows, findings);
  const isLinearizable = verdict === 'ok' && (judges.includes('linearizability') || judges.includes('zones'));
  return {
    verdict,
    why,
    ops: operations.length,
    keys: keyHistories.length,
    judges: rows,
    violations: distinctViolations(findings).map(({ judge, keyHistory, why, evidence, isSmallest, last }) => ({
      judge,
      key: keyHistory.key,
      why,
      ops: keyHistory.operations.length,
      is_smallest: isSmallest,
      hint: isSmallest ? findRecordingMistake(evidence, keyHistory.operations, values) : null,
      ...showOperations(evidence, history),
      fault_before: last === null ? null : faultBefore(last, history),
    })),
    orders: isLinearizable ? findExampleOrders(keyHistories, history) : [],
    undecided: findings
      .filter(({ verdict }) => verdict === 'unknown')
      .map(({ judge, keyHistory, why }) => ({ judge, key: keyHistory.key, why })),
    time_unit: history.hasTimes ? 'ns' : 'position',
    assumptions: history.assumptions,
    ignored_fields: history.ignoredFields,
    acknowledged_writes: operations.filter(isAcknowledgedWrite).length,
  };
}

/** Violations are ordered by the time at which they became visible, and come before all other findings. */
function detectionTime({ last }: CheckResult): number {
  return last?.end ?? Number.MAX_SAFE_INTEGER;
}

/** Searches again for an order of the short keys, because the first search keeps no orders and the zones find none. */
function findExampleOrders(keyHistories: readonly KeyHistory[], history: History): ShownOrder[] {
  const short = keyHistories.filter(({ operations }) => operations.length <= MAX_OPERATIONS_PER_ORDER).slice(0, MAX_ORDERS);
  return short.flatMap(({ key, operations, shouldStop }) => {
    const found = judgeLinearizability(operations, { shouldStop });
    if (found.verdict !== 'ok') return [];
    return [{ key, order: found.order.map((operation) => operations.indexOf(operation)), ...showOperations(operations, history) }];
  });
}

/** Runs the judges. The search comes last, because it may take all the time that is left. */
function runJudges(keyHistories: readonly KeyHistory[], judges: readonly JudgeName[]): KeyFinding[] {
  const findings = judges.flatMap((judge) => {
    if (judge === 'linearizability') return [];
    return keyHistories.map((keyHistory): KeyFinding => ({ judge, keyHistory, ...QUICK_JUDGES[judge](keyHistory) }));
  });
  if (!judges.includes('linearizability')) return findings;
  const found = searchAllKeys(keyHistories);
  for (const { judge, keyHistory, verdict } of findings)
    if (judge === 'zones') assertAgreement(keyHistory.key, found.get(keyHistory)?.verdict, verdict);
  return [
    ...keyHistories.map(
      (keyHistory): KeyFinding => ({
        judge: 'linearizability',
        keyHistory,
        ...resultOfSearch(keyHistory, found.get(keyHistory) as Linearizability),
      }),
    ),
    ...findings,
  ];
}

const QUICK_JUDGES: Readonly<Record<Exclude<JudgeName, 'linearizability'>, (keyHistory: KeyHistory) => CheckResult>> = {
  zones: (keyHistory) => {
    const result = judgeZones(keyHistory.operations);
    if (result.verdict === 'violation') return explainViolation(keyHistory);
    return result.verdict === 'ok' ? OK : resultWithoutViolation('not_applicable', result.why);
  },
  'read-your-writes': (keyHistory) => resultOfSession(keyHistory, judgeReadYourWrites(keyHistory.operations)),
  'monotonic-reads': (keyHistory) => resultOfSession(keyHistory, judgeMonotonicReads(keyHistory.operations)),
  'acknowledged-writes': ({ operations, values }) => {
    const result = judgeAcknowledgedWrites(operations);
    if (result.verdict === 'ok') return OK;
    if (result.verdict === 'not_applicable') return resultWithoutViolation('not_applicable', result.why);
    const { write, read } = result;
    const why =
      `${operationText(write, values)}${atVersion(write)} (line ${write.line}) was acknowledged, ` +
      `but a read after the last write returned the older value ${valueText(read.value, values)}${atVersion(read)} (line ${read.line})`;
    return violation(why, withWrites([write, read], operations), read);
  },
  'definite-errors': ({ operations, values }) => {
    const resurrection = judgeDefiniteErrors(operations);
    if (resurrection === null) return OK;
    const { write, observer } = resurrection;
    const why =
      `${operationText(observer, values)} (line ${observer.line}) saw the value ` +
      `of ${operationText(write, values)} (line ${write.line})`;
    return violation(why, [write, observer], observer);
  },
};

const OK = resultWithoutViolation('ok', '');

function resultWithoutViolation(verdict: Exclude<JudgeVerdict, 'violation'>, why: string): CheckResult {
  return { verdict, why, evidence: [], isSmallest: false, last: null };
}

function violation(why: string, evidence: readonly Operation[], last: Operation): CheckResult {
  return { verdict: 'violation', why, evidence: [...new Set(evidence)].sort((a, b) => a.call - b.call), isSmallest: true, last };
}

function resultOfSession({ operations, values }: KeyHistory, regression: Regression | null): CheckResult {
  if (regression === null) return OK;
  const { before, read } = regression;
  const known = `${operationText(before, values)}${atVersion(before)} (line ${before.line})`;
  const why =
    `client ${read.process} read the older value ${valueText(read.value, values)}${atVersion(read)} (line ${read.line}) ` +
    `after its ${known}`;
  return violation(why, withWrites([before, read], operations), read);
}

function atVersion({ version }: Operation): string {
  return version === null ? '' : ` at version ${version}`;
}

/** Adds the writes whose values the reads returned, as far as each value was written only once. */
function withWrites(evidence: readonly Operation[], all: readonly Operation[]): readonly Operation[] {
  const writes = evidence
    .filter(({ f }) => f === 'read')
    .flatMap(({ value }) => {
      const producers = all.filter((each) => each.f !== 'read' && each.outcome !== 'fail' && each.value === value);
      return producers.length === 1 ? producers : [];
    });
  return [...evidence, ...writes];
}

function searchAllKeys(keyHistories: readonly KeyHistory[]): ReadonlyMap<KeyHistory, Linearizability> {
  const found = new Map<KeyHistory, Linearizability>();
  let undecided = keyHistories;
  for (let maxSteps = FIRST_STEP_LIMIT; undecided.length > 0; maxSteps *= STEP_LIMIT_FACTOR) {
    for (const keyHistory of undecided) found.set(keyHistory, searchKey(keyHistory, maxSteps));
    undecided = undecided.filter((keyHistory) => {
      const result = found.get(keyHistory);
      return result?.verdict === 'unknown' && result.limit === 'steps' && !keyHistory.shouldStop();
    });
  }
  return found;
}

/**
 * First searches without the cas operations whose comparison failed. They change nothing, so a violation without them is also one with
 * them. It is found much sooner, because such a cas rules out most shortcuts of the search.
 */
function searchKey({ operations, shouldStop }: KeyHistory, maxSteps: number): Linearizability {
  const others = operations.filter((operation) => !isRefusal(operation));
  const found = others.length < operations.length ? judgeLinearizability(others, { shouldStop, maxSteps }) : null;
  return found?.verdict === 'violation' ? found : judgeLinearizability(operations, { shouldStop, maxSteps });
}

function resultOfSearch(keyHistory: KeyHistory, result: Linearizability): CheckResult {
  if (result.verdict === 'ok') return OK;
  if (result.verdict === 'violation') return explainViolation(keyHistory);
  const limit = result.limit === 'memory' ? 'memory' : 'time';
  return resultWithoutViolation('unknown', `not decided in the ${limit} given (${result.steps} steps of the search)`);
}

function assertAgreement(key: string, bySearch: HistoryVerdict | undefined, byZones: JudgeVerdict): void {
  const isDecided = bySearch !== 'unknown' && byZones !== 'not_applicable';
  assert(
    !isDecided || bySearch === byZones,
    `two judges agree on key ${JSON.stringify(key)}: the search says ${bySearch}, the zones ${byZones}`,
  );
}

/** Shrinks the violation of a key, once for both checkers of linearizability, and explains it. */
function explainViolation(keyHistory: KeyHistory): CheckResult {
  keyHistory.smallest ??= shrinkViolation(keyHistory);
  const { operations: evidence, isSmallest, last } = keyHistory.smallest;
  const why = isSmallest
    ? explainUnlinearizable(evidence, keyHistory.operations, keyHistory.values)
    : 'no order of these operations explains all responses';
  return { verdict: 'violation', why, evidence, isSmallest, last };
}

/**
 * Returns the smallest part of the key's operations that is not linearizable. The zones decide most
 * parts, because they are much faster than the search.
 */
function shrinkViolation({ operations, shouldStop }: KeyHistory): EarliestViolation {
  const isViolation = (part: readonly Operation[]): boolean => {
    const byZones = judgeZones(part).verdict;
    if (byZones !== 'not_applicable') return byZones === 'violation';
    return judgeLinearizability(part, { shouldStop, maxSteps: SHRINK_STEPS }).verdict === 'violation';
  };
  return earliestViolation(operations, isViolation, shouldStop);
}

/** Combines the verdicts on all keys: the worst one counts, and not_applicable only if it holds for every key. */
function summarizeJudge(judge: JudgeName, findings: readonly KeyFinding[]): JudgeRow {
  const count = (verdict: JudgeVerdict) => findings.filter((each) => each.verdict === verdict).length;
  const keys = { ok: count('ok'), violation: count('violation'), unknown: count('unknown'), not_applicable: count('not_applicable') };
  const verdict = (['violation', 'unknown', 'ok'] as const).find((each) => keys[each] > 0) ?? 'not_applicable';
  const why = findings.find((each) => each.verdict === verdict)?.why ?? 'the history is empty';
  return { judge, verdict, why, keys };
}

function conclude(
  { operations }: History,
  rows: readonly JudgeRow[],
  findings: readonly KeyFinding[],
): { readonly verdict: HistoryVerdict; readonly why: string } {
  // Zones are another way to decide linearizability, not another property.
  const failedChecks = new Set(
    rows.filter(({ verdict }) => verdict === 'violation').map(({ judge }) => (judge === 'zones' ? 'linearizability' : judge)),
  );
  if (failedChecks.size > 0)
    return {
      verdict: 'violation',
      why: `the history fails the ${failedChecks.size === 1 ? 'check' : 'checks'} ${list([...failedChecks])}`,
    };
  if (operations.length === 0) return { verdict: 'unknown', why: 'the history is empty' };
  const ofLinearizability = findings.filter(({ judge }) => judge === 'linearizability' || judge === 'zones');
  const decided = new Set(ofLinearizability.filter(({ verdict }) => verdict === 'ok').map(({ keyHistory }) => keyHistory));
  const undecided = new Set(ofLinearizability.map(({ keyHistory }) => keyHistory)).difference(decided);
  const [first] = undecided;
  if (first !== undefined) {
    const reason = findings.find(({ keyHistory, verdict }) => keyHistory === first && verdict !== 'ok')?.why ?? '';
    return { verdict: 'unknown', why: `linearizability of ${undecided.size} of the keys is not decided: ${reason}` };
  }
  const hasObservation = operations.some((each) => isRequired(each) && (isObservation(each) || demandOf(each) !== null));
  if (!hasObservation) {
    return { verdict: 'unknown', why: 'the history has no read to check' };
  }
  if (!operations.some(isAcknowledgedWrite)) return { verdict: 'unknown', why: 'the history has no acknowledged write to check' };
  if (rows.every(({ verdict }) => verdict === 'not_applicable'))
    return { verdict: 'unknown', why: rows[0]?.why ?? 'no check was selected' };
  return { verdict: 'ok', why: ofLinearizability.length > 0 ? 'every key is linearizable' : 'no violation was found' };
}

/** Leaves out violations found by the zones if the search found them, too. */
function distinctViolations(findings: readonly KeyFinding[]): KeyFinding[] {
  const violations = findings.filter(({ verdict }) => verdict === 'violation');
  const found = new Set(violations.filter(({ judge }) => judge === 'linearizability').map(({ keyHistory }) => keyHistory));
  return violations.filter(({ judge, keyHistory }) => judge !== 'zones' || !found.has(keyHistory));
}
