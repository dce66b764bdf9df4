/** Counts the lost writes of a load, after its last action. */
import { traitsOf } from '../../../databases/traits.ts';
import { LostWrites } from '../../analysis/lost-writes.ts';
import { ROW_METRICS } from '../../analysis/metrics/row-metrics.ts';
import type { QuorumResult } from '../../analysis/result-schema.ts';
import { termsIn } from '../../analysis/threshold.ts';
import { countUnprotected, type LoadHistory } from '../../analysis/unprotected-writes.ts';
import { findingAt, wholeStep } from '../../analysis/verdict/finding.ts';
import type { ExperimentPlan, MeasureStep, Step } from '../../plan/plan.ts';
import type { StepContext } from './step-context.ts';

/** Empty if the losses were not counted. */
export type Losses = Pick<QuorumResult, 'lost' | 'lost_unprotected'>;

interface EndedLoad extends Omit<LoadHistory, 'marks'> {
  readonly hasNewLeader: boolean;
}

/** The actions by which a cluster can lose writes. */
const LOSING_ACTIONS: readonly string[] = ['kill', 'restart', 'promote'];

export async function countLost(context: StepContext, step: MeasureStep, load: EndedLoad): Promise<Losses> {
  const { cluster, plan, recorder } = context;
  const isDatabase = traitsOf(cluster.store).hasGateway;
  const isDisturbed = step.during.length > 0 || load.hasNewLeader;
  // A fault can lose a write whose key is written again later. Only the versions of kvctl's own nodes show that.
  if (isDisturbed && isDatabase) return {};
  const isAsked = hasThresholdOnLoss(plan, step);
  const mayLoseLater = laterSteps(plan, step).some(mayLoseWrites);
  // On a load without a fault, `lost==0` would seem to be about the later fault, which this count does not cover.
  if (!isDisturbed && (!isAsked || mayLoseLater)) return {};
  const noteUnchecked = (text: string): void => recorder.recordFindings([findingAt(wholeStep(step.step), 'unchecked', text)]);
  if (isAsked && mayLoseLater) noteUnchecked('whether a later step lost writes of this load');

  const writes = new LostWrites(isDatabase ? load.samples.map((sample) => ({ ...sample, version: null })) : load.samples);
  const isRead = await readLeader(context, writes);
  const lost = isRead ? writes.all() : writes.provenByVersions();
  if (!isRead) {
    noteUnchecked('whether the leader has all acknowledged writes: it did not respond');
    if (lost.length === 0) return {};
  }
  const unprotected = countUnprotected(lost, { ...load, marks: recorder.marks.list(context.nowMs()) });
  return unprotected === 0 ? { lost: lost.length } : { lost: lost.length, lost_unprotected: unprotected };
}

/** The other rows of a sweep repeat its experiment, and do not count. */
function laterSteps({ steps }: ExperimentPlan, own: MeasureStep): Step[] {
  const later = steps.slice(steps.findIndex(({ step }) => step === own.step) + 1);
  return later.filter((step) => step.kind !== 'measure' || step.sweep !== own.sweep);
}

function mayLoseWrites(step: Step): boolean {
  const kinds = step.kind === 'measure' ? step.during.map(({ action }) => action.kind) : [step.kind];
  return kinds.some((kind) => LOSING_ACTIONS.includes(kind));
}

function hasThresholdOnLoss({ expectations }: ExperimentPlan, { step: name }: MeasureStep): boolean {
  const own = expectations.filter(({ subject }) => subject === name);
  return own.flatMap(({ threshold }) => termsIn(threshold.text, ROW_METRICS)).some(({ covers }) => covers === 'lost_writes');
}

/** Returns false if the leader did not send all its rows. */
async function readLeader({ cluster: { client, leader } }: StepContext, writes: LostWrites): Promise<boolean> {
  try {
    const { batches } = await client.openDump(leader.url);
    for await (const batch of batches) for (const row of batch) writes.add(row);
    return true;
  } catch {
    return false;
  }
}
