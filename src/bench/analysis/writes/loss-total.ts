/**
 * Turns the tallies of the steps into what a result says about its lost writes: the total, the part of each load, and the doubts.
 */
import { TRAITS } from '../../../cluster/model/action.ts';
import { count } from '../../../lib/text.ts';
import type { Contradiction, LoadLosses, LossTotal, Mark } from '../schemas/result-schema.ts';
import { beginningOf } from '../timeline.ts';
import { type Doubt, type Finding, lostWrites, runFinding, wholeStep } from '../verdict/finding.ts';
import type { StepTally } from './entry.ts';
import type { LossCounts, LossPeriod } from './ledger.ts';

/** What the ledgers of all clusters of a run have found so far. */
export interface Audit {
  readonly steps: readonly StepTally[];
  /** False until the last step has ended, and after a step has failed. */
  readonly isComplete: boolean;
  /** True if the leader was killed, restarted or replaced after a write. */
  readonly isDisturbed: boolean;
  readonly hasEndedWithoutLeader: boolean;
  readonly lossPeriods: readonly LossPeriod[];
  /** For each cluster, the lost writes that the metric `lost` of no load includes. */
  readonly otherLosses: readonly LossCounts[];
  /** The failovers between two steps. They are not among the marks of the run. */
  readonly takeovers: readonly Mark[];
  /** For each `get` step that missed an acknowledged write, by its name: why it did. */
  readonly contradictions: ReadonlyMap<string, Contradiction>;
}

/** The reasons why the metric `lost` of a load may be too low. The report lists them under "Not checked". */
export const LOAD_DOUBTS = {
  unread: { code: 'leader_not_read', doubt: 'whether the leader has all acknowledged writes: it did not respond' },
  later: { code: 'later_loss', doubt: 'whether a later step lost writes of this load' },
} as const satisfies Record<string, Doubt>;
/** For each code of a doubt about a load, the part of its tally that the doubt is about. If that part is exact, the doubt is removed. */
const TALLY_PART_OF_DOUBT = { overwritten_loss: 'own', leader_not_read: 'own', later_loss: 'later' } as const;
const NO_LEADER = 'whether acknowledged writes were lost: the cluster ended without a leader';

const LASTING_FAULTS = Object.entries(TRAITS).flatMap(([kind, { endedBy }]) => (endedBy.length > 0 ? [kind] : []));
const FAULTS = [...LASTING_FAULTS, 'restart', 'promote', 'takeover'];

export function totalLosses(audit: Audit, marks: readonly Mark[]): LossTotal {
  const { steps, isDisturbed, lossPeriods, takeovers } = audit;
  // True if a fault was in force at some time between the last sighting of a lost write and the change of the leader that lost it.
  const precedesLoss = (mark: Mark): boolean => {
    const endMs = mark.until_ms ?? mark.at_ms;
    return lossPeriods.some(({ fromMs, toMs }) => endMs >= fromMs && beginningOf(mark) <= toMs);
  };
  const lost = totalOf(steps, 'lost');
  const faults = lost === 0 ? [] : [...marks, ...takeovers].filter((mark) => FAULTS.includes(mark.kind) && precedesLoss(mark));
  return {
    acknowledged: steps.reduce((sum, step) => sum + step.acknowledged, 0),
    lost,
    is_exact: isSettled(audit) && totalOf(steps, 'unknown') === 0,
    after: [...new Set(faults.sort((a, b) => a.at_ms - b.at_ms).map(({ text }) => text))],
    ...(!isDisturbed && { is_undisturbed: true }),
  };
}

/** Returns a finding of the whole run for the lost writes that have none in their load. Only a threshold on `lost_total` covers it. */
export function otherLossFindings({ otherLosses }: Audit): Finding[] {
  const sum = (field: keyof LossCounts): number => otherLosses.reduce((total, losses) => total + losses[field], 0);
  return lostWrites(wholeStep(''), sum('lost'), sum('unprotected'));
}

/** Returns true if no step can follow, and each cluster has ended with a leader that kvctl could read. */
export function isSettled({ isComplete, hasEndedWithoutLeader }: Audit): boolean {
  return isComplete && !hasEndedWithoutLeader;
}

/** Returns the counts of lost writes for each step, by the name of the step. */
export function lossesByStep(audit: Audit): Map<string, LoadLosses> {
  const hasUnknown = totalOf(audit.steps, 'unknown') > 0;
  const parts = audit.steps.map(({ name, acknowledged, own, later, ofEarlierRows, isPending }): [string, LoadLosses] => {
    // If all writes of the step are lost, its counts cannot be too low.
    const isAllLost = own.lost + later.lost === acknowledged;
    // The fate `unknown` is final, so such a write is never counted as lost. If a later step has lost some writes of this step, it may also
    // have lost those that were `unknown` by then.
    const mayHideLaterLosses = later.lost !== 0 && hasUnknown;
    const isLaterExact = isSettled(audit) && later.unknown === 0 && !mayHideLaterLosses;
    const part = {
      own: { lost: own.lost, is_exact: isAllLost || (!isPending && own.unknown === 0) },
      later: { lost: later.lost, is_exact: isAllLost || isLaterExact },
      of_earlier_rows: { lost: ofEarlierRows.lost, is_exact: !isPending && ofEarlierRows.unknown === 0 },
    };
    return [name, part];
  });
  return new Map(parts);
}

/** Removes the doubts about loads whose counts have turned out to be exact, and adds a doubt if the total of the run is not exact. */
export function withDoubts(findings: readonly Finding[], audit: Audit): Finding[] {
  const losses = lossesByStep(audit);
  const isResolved = ({ step, code }: Finding): boolean => {
    if (code === undefined) return false;
    return losses.get(step)?.[TALLY_PART_OF_DOUBT[code]].is_exact === true;
  };
  const open = findings.filter((finding) => !isResolved(finding));
  if (!audit.hasEndedWithoutLeader) return [...open, ...overwrittenDoubt(audit.steps)];
  // The doubt of a load whose leader did not respond already says that writes may be lost.
  const isAlreadyReported = open.some(({ code }) => code === 'leader_not_read');
  return isAlreadyReported ? open : [...open, runFinding('unchecked', NO_LEADER)];
}

/** A loss that is proven in one row says nothing about the overwritten writes of another, so it does not remove this doubt. */
function overwrittenDoubt(steps: readonly StepTally[]): Finding[] {
  const unknown = totalOf(steps, 'unknown');
  if (unknown === 0) return [];
  const doubt = `whether the change of the leader lost any of ${count(unknown, 'write')} whose keys were written again`;
  // More keys make it rarer that a load overwrites its own writes. They do not help against a later load, which draws the same keys.
  const advice = steps.every(({ later }) => later.unknown === 0) ? ': use more `keys`' : '';
  return [runFinding('unchecked', doubt + advice)];
}

function totalOf(steps: readonly StepTally[], fate: 'lost' | 'unknown'): number {
  return steps.reduce((sum, { own, later, ofEarlierRows }) => sum + own[fate] + later[fate] + ofEarlierRows[fate], 0);
}
