/** Counts the lost writes of a load, after its last action. */
import { traitsOf } from '../../../databases/traits.ts';
import type { Sample } from '../../../store/client/sample.ts';
import { LostWrites } from '../../analysis/lost-writes.ts';
import { ROW_METRICS } from '../../analysis/metrics/row-metrics.ts';
import type { QuorumResult } from '../../analysis/result-schema.ts';
import { termsIn } from '../../analysis/threshold.ts';
import { countUnprotected, type LoadHistory } from '../../analysis/unprotected-writes.ts';
import type { ExperimentPlan, MeasureStep, Step } from '../../plan/plan.ts';
import type { StepContext } from './step-context.ts';
import { LEADER_UNREAD, mayLoseWrites, readLeader } from './write-audit.ts';

/** Empty if the losses were not counted. */
export type Losses = Pick<QuorumResult, 'lost' | 'lost_unprotected'>;

interface EndedLoad extends Omit<LoadHistory, 'marks'> {
  readonly hasNewLeader: boolean;
}

/** Also passes the writes of the load to the audit of the run. */
export async function countLost(context: StepContext, step: MeasureStep, load: EndedLoad): Promise<Losses> {
  const lost = await findLost(context, step, load);
  context.audit.addLoad(context, load, lost ?? []);
  if (lost === null) return {};
  const unprotected = countUnprotected(lost, { ...load, marks: context.recorder.marks.list(context.nowMs()) });
  return unprotected === 0 ? { lost: lost.length } : { lost: lost.length, lost_unprotected: unprotected };
}

/** Returns null if the losses of this load are not counted. */
async function findLost(context: StepContext, step: MeasureStep, load: EndedLoad): Promise<Sample[] | null> {
  const { cluster, plan, audit } = context;
  const isDatabase = traitsOf(cluster.store).hasGateway;
  const isDisturbed = step.during.length > 0 || load.hasNewLeader;
  // A fault can lose a write whose key is written again later. Only the versions of kvctl's own nodes show that.
  if (isDisturbed && isDatabase) return null;
  const isAsked = hasThresholdOnLoss(plan, step);
  const mayLoseLater = laterSteps(plan, step).some(mayLoseWrites);
  // On a load without a fault, `lost==0` would seem to be about the later fault, which this count does not cover.
  if (!isDisturbed && (!isAsked || mayLoseLater)) return null;
  if (isAsked && mayLoseLater) audit.addDoubt(step.step, 'whether a later step lost writes of this load');

  const writes = LostWrites.ofLoad(isDatabase ? load.samples.map((sample) => ({ ...sample, version: null })) : load.samples);
  if ((await readLeader(context, writes)) !== null) return writes.all();
  audit.addDoubt(step.step, LEADER_UNREAD);
  const proven = writes.provenByVersions();
  return proven.length === 0 ? null : proven;
}

/** The other rows of a sweep repeat its experiment, and do not count. */
function laterSteps({ steps }: ExperimentPlan, own: MeasureStep): Step[] {
  const later = steps.slice(steps.findIndex(({ step }) => step === own.step) + 1);
  return later.filter((step) => step.kind !== 'measure' || step.sweep !== own.sweep);
}

function hasThresholdOnLoss({ expectations }: ExperimentPlan, { step: name }: MeasureStep): boolean {
  const own = expectations.filter(({ subject }) => subject === name);
  return own.flatMap(({ threshold }) => termsIn(threshold.text, ROW_METRICS)).some(({ covers }) => covers === 'lost_writes');
}
