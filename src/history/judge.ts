/**
 * Judges a recorded history: judgeHistory runs all judges and combines their results. Each key is judged alone, which is sound because
 * linearizability is local (Herlihy and Wing, 1990).
 *
 *   read.ts             turns a file into the operations of history.ts
 *   model.ts            the register with which the operations are compared
 *   linearizability.ts  decides linearizability by a search, whose memory is configurations.ts
 *   zones.ts            decides it a second time by another algorithm, where that applies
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
import { explainByRecorder, explainUnlinearizable, faultBefore, operationText, showOperations, valueText } from './explain.ts';
import { judgeAcknowledgedWrites, judgeDefiniteErrors, judgeMonotonicReads, judgeReadYourWrites, type Regression } from './guarantees.ts';
import type { History, Operation, Values } from './history.ts';
import { JUDGES, type Judgement, type JudgeName, type JudgeRow, type JudgeVerdict, type ShownOrder, type Verdict } from './judgement.ts';
import { judgeLinearizability, type Linearizability } from './linearizability.ts';
import { demandOf, isObservation, isRefusal, isRequired } from './model.ts';
import { judgeZones } from './zones.ts';

export interface JudgeOptions {
  /** The judges to run; all of them if absent. */
  readonly only?: readonly JudgeName[];
  /** Polled during long searches. Once it returns true, undecided keys become `unknown`, and violations are not shrunk any further. */
  readonly shouldStop?: () => boolean;
}

interface Case {
  readonly key: string;
  readonly operations: readonly Operation[];
  readonly values: Values;
  readonly shouldStop: () => boolean;
  /** The smallest part that shows the earliest violation of linearizability; null until it was looked for. */
  smallest: EarliestViolation | null;
}

interface Opinion {
  readonly verdict: JudgeVerdict;
  readonly why: string;
  /** The operations that show the violation. `isSmallest` is true if none of them can be left out. */
  readonly evidence: readonly Operation[];
  readonly isSmallest: boolean;
  /** The operation whose response completes the violation. */
  readonly last: Operation | null;
}

interface CaseFinding extends Opinion {
  readonly judge: JudgeName;
  readonly of: Case;
}

/**
 * Limits of the search in steps. Every key first gets few steps and then eight times as
 * many, so that a hard key does not delay the others.
 */
const FIRST_STEPS = 1 << 18;
const MORE_STEPS = 8;
/** Limit of each search while a violation is shrunk, in steps. */
const SHRINK_STEPS = 1 << 20;
/** An example of a valid order is shown only up to this number of operations per key, and up to this number of keys. */
const MAX_ORDERED = 30;
const MAX_ORDERS = 20;

export function judgeHistory(history: History, { only = JUDGES, shouldStop = () => false }: JudgeOptions = {}): Judgement {
  const { operations, values } = history;
  const cases = [...Map.groupBy(operations, ({ key }) => key)].map(
    ([key, own]): Case => ({ key, operations: own, values, shouldStop, smallest: null }),
  );
  const judges = JUDGES.filter((judge) => only.includes(judge));
  const findings = findAll(cases, judges).sort((a, b) => rankOf(a) - rankOf(b));
  const rows = judges.map((judge) =>
    rowOf(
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
    keys: cases.length,
    judges: rows,
    violations: toShow(findings).map(({ judge, of, why, evidence, isSmallest, last }) => ({
      ...{ judge, key: of.key, why, ops: of.operations.length, is_smallest: isSmallest },
      hint: isSmallest ? explainByRecorder(evidence, of.operations, values) : null,
      ...showOperations(evidence, history),
      fault_before: last === null ? null : faultBefore(last, history),
    })),
    orders: isLinearizable ? ordersOf(cases, history) : [],
    undecided: findings.filter(({ verdict }) => verdict === 'unknown').map(({ judge, of, why }) => ({ judge, key: of.key, why })),
    time_unit: history.hasTimes ? 'ns' : 'position',
    assumptions: history.assumptions,
    ignored_fields: history.ignoredFields,
  };
}

/** Violations are ordered by the time at which they became visible, and come before all other findings. */
function rankOf({ last }: Opinion): number {
  return last?.end ?? Number.MAX_SAFE_INTEGER;
}

/** Searches again for an order of the short keys, because the first search keeps no orders and the zones find none. */
function ordersOf(cases: readonly Case[], history: History): ShownOrder[] {
  const short = cases.filter(({ operations }) => operations.length <= MAX_ORDERED).slice(0, MAX_ORDERS);
  return short.flatMap(({ key, operations, shouldStop }) => {
    const found = judgeLinearizability(operations, { shouldStop });
    if (found.verdict !== 'ok') return [];
    return [{ key, order: found.order.map((operation) => operations.indexOf(operation)), ...showOperations(operations, history) }];
  });
}

/** Runs the judges. The search comes last, because it may take all the time that is left. */
function findAll(cases: readonly Case[], judges: readonly JudgeName[]): CaseFinding[] {
  const findings = judges.flatMap((judge) => {
    if (judge === 'linearizability') return [];
    return cases.map((of): CaseFinding => ({ judge, of, ...QUICK_JUDGES[judge](of) }));
  });
  if (!judges.includes('linearizability')) return findings;
  const found = search(cases);
  for (const { judge, of, verdict } of findings) if (judge === 'zones') assertAgreement(of.key, found.get(of)?.verdict, verdict);
  return [
    ...cases.map((of): CaseFinding => ({ judge: 'linearizability', of, ...judgeSearch(of, found.get(of) as Linearizability) })),
    ...findings,
  ];
}

const QUICK_JUDGES: Readonly<Record<Exclude<JudgeName, 'linearizability'>, (of: Case) => Opinion>> = {
  zones: (of) => {
    const result = judgeZones(of.operations);
    if (result.verdict === 'violation') return unlinearizable(of);
    return result.verdict === 'ok' ? OK : opinion('not_applicable', result.why);
  },
  'read-your-writes': (of) => judgeSession(of, judgeReadYourWrites(of.operations)),
  'monotonic-reads': (of) => judgeSession(of, judgeMonotonicReads(of.operations)),
  'acknowledged-writes': ({ operations, values }) => {
    const result = judgeAcknowledgedWrites(operations);
    if (result.verdict === 'ok') return OK;
    if (result.verdict === 'not_applicable') return opinion('not_applicable', result.why);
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

const OK = opinion('ok', '');

function opinion(verdict: Exclude<JudgeVerdict, 'violation'>, why: string): Opinion {
  return { verdict, why, evidence: [], isSmallest: false, last: null };
}

function violation(why: string, evidence: readonly Operation[], last: Operation): Opinion {
  return { verdict: 'violation', why, evidence: [...new Set(evidence)].sort((a, b) => a.call - b.call), isSmallest: true, last };
}

function judgeSession({ operations, values }: Case, regression: Regression | null): Opinion {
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
function withWrites(few: readonly Operation[], all: readonly Operation[]): readonly Operation[] {
  const writes = few
    .filter(({ f }) => f === 'read')
    .flatMap(({ value }) => {
      const of = all.filter((each) => each.f !== 'read' && each.outcome !== 'fail' && each.value === value);
      return of.length === 1 ? of : [];
    });
  return [...few, ...writes];
}

function search(cases: readonly Case[]): ReadonlyMap<Case, Linearizability> {
  const found = new Map<Case, Linearizability>();
  let open = cases;
  for (let maxSteps = FIRST_STEPS; open.length > 0; maxSteps *= MORE_STEPS) {
    for (const of of open) found.set(of, searchCase(of, maxSteps));
    open = open.filter((of) => {
      const result = found.get(of);
      return result?.verdict === 'unknown' && result.limit === 'steps' && !of.shouldStop();
    });
  }
  return found;
}

/**
 * First searches without the refused cas operations. They change nothing, so a violation without them is also one with them, and
 * it is found much sooner, because a refused cas rules out most shortcuts of the search.
 */
function searchCase({ operations, shouldStop }: Case, maxSteps: number): Linearizability {
  const others = operations.filter((operation) => !isRefusal(operation));
  const found = others.length < operations.length ? judgeLinearizability(others, { shouldStop, maxSteps }) : null;
  return found?.verdict === 'violation' ? found : judgeLinearizability(operations, { shouldStop, maxSteps });
}

function judgeSearch(of: Case, result: Linearizability): Opinion {
  if (result.verdict === 'ok') return OK;
  if (result.verdict === 'violation') return unlinearizable(of);
  const limit = result.limit === 'memory' ? 'memory' : 'time';
  return opinion('unknown', `not decided in the ${limit} given (${result.steps} steps of the search)`);
}

function assertAgreement(key: string, bySearch: Verdict | undefined, byZones: JudgeVerdict): void {
  const isDecided = bySearch !== 'unknown' && byZones !== 'not_applicable';
  assert(
    !isDecided || bySearch === byZones,
    `two judges agree on key ${JSON.stringify(key)}: the search says ${bySearch}, the zones ${byZones}`,
  );
}

function unlinearizable(of: Case): Opinion {
  of.smallest ??= smallestPart(of);
  const { operations: evidence, isSmallest, last } = of.smallest;
  const why = isSmallest
    ? explainUnlinearizable(evidence, of.operations, of.values)
    : 'no order of these operations explains all responses';
  return { verdict: 'violation', why, evidence, isSmallest, last };
}

/**
 * Returns the smallest part of the key's operations that is not linearizable. The zones decide most
 * parts, because they are much faster than the search.
 */
function smallestPart({ operations, shouldStop }: Case): EarliestViolation {
  const isViolation = (part: readonly Operation[]): boolean => {
    const byZones = judgeZones(part).verdict;
    if (byZones !== 'not_applicable') return byZones === 'violation';
    return judgeLinearizability(part, { shouldStop, maxSteps: SHRINK_STEPS }).verdict === 'violation';
  };
  return earliestViolation(operations, isViolation, shouldStop);
}

/** Combines the verdicts on all keys: the worst one counts, and not_applicable only if it holds for every key. */
function rowOf(judge: JudgeName, findings: readonly CaseFinding[]): JudgeRow {
  const count = (verdict: JudgeVerdict) => findings.filter((each) => each.verdict === verdict).length;
  const keys = { ok: count('ok'), violation: count('violation'), unknown: count('unknown'), not_applicable: count('not_applicable') };
  const verdict = (['violation', 'unknown', 'ok'] as const).find((each) => keys[each] > 0) ?? 'not_applicable';
  const why = findings.find((each) => each.verdict === verdict)?.why ?? 'the history is empty';
  return { judge, verdict, why, keys };
}

function conclude(
  { operations }: History,
  rows: readonly JudgeRow[],
  findings: readonly CaseFinding[],
): { readonly verdict: Verdict; readonly why: string } {
  // Zones are another way to decide linearizability, not another property.
  const broken = new Set(
    rows.filter(({ verdict }) => verdict === 'violation').map(({ judge }) => (judge === 'zones' ? 'linearizability' : judge)),
  );
  if (broken.size > 0)
    return { verdict: 'violation', why: `the history fails the ${broken.size === 1 ? 'check' : 'checks'} ${list([...broken])}` };
  if (operations.length === 0) return { verdict: 'unknown', why: 'the history is empty' };
  const ofLinearizability = findings.filter(({ judge }) => judge === 'linearizability' || judge === 'zones');
  const decided = new Set(ofLinearizability.filter(({ verdict }) => verdict === 'ok').map(({ of }) => of));
  const open = new Set(ofLinearizability.map(({ of }) => of)).difference(decided);
  const [first] = open;
  if (first !== undefined) {
    const reason = findings.find(({ of, verdict }) => of === first && verdict !== 'ok')?.why ?? '';
    return { verdict: 'unknown', why: `linearizability of ${open.size} of the keys is not decided: ${reason}` };
  }
  if (!operations.some((each) => isRequired(each) && (isObservation(each) || demandOf(each) !== null))) {
    return { verdict: 'unknown', why: 'the history has no read to check' };
  }
  if (rows.every(({ verdict }) => verdict === 'not_applicable'))
    return { verdict: 'unknown', why: rows[0]?.why ?? 'no check was selected' };
  return { verdict: 'ok', why: ofLinearizability.length > 0 ? 'every key is linearizable' : 'no violation was found' };
}

/** Leaves out violations found by the zones if the search found them, too. */
function toShow(findings: readonly CaseFinding[]): CaseFinding[] {
  const violations = findings.filter(({ verdict }) => verdict === 'violation');
  const found = new Set(violations.filter(({ judge }) => judge === 'linearizability').map(({ of }) => of));
  return violations.filter(({ judge, of }) => judge !== 'zones' || !found.has(of));
}
