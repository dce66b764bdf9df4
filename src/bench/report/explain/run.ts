/** Explains the failed steps of a run, and collects the sentences about a sweep from the other files of this directory. */
import { count, list } from '../../../lib/text.ts';
import { type BenchResult, INTERRUPTED, type RunResult } from '../../analysis/schemas/result-schema.ts';
import { analyseSweep, type SweepFacts } from '../sweep-analysis.ts';
import { explainSurprises } from './engine.ts';
import { explainModel, explainQuorumZero, explainReplication } from './latency.ts';
import { explainBelowFloor, explainLoss, explainOverhead } from './model.ts';
import { explainJump } from './recommendation.ts';

/** Longest list in a sentence. The tables have all entries. */
const MAX_LISTED = 3;

/** Returns the sentences about steps that failed or never began. */
export function explainSteps(result: RunResult): readonly string[] {
  return [explainFailedSteps(result), explainSkippedSteps(result)].filter((sentence) => sentence !== null);
}

/** Leaves out a step that was only interrupted, because the verdict of the run reports that. */
function explainFailedSteps({ steps }: RunResult): string | null {
  const failed = steps.filter((step) => step.status === 'failed' && step.detail !== INTERRUPTED);
  if (failed.length === 0) return null;
  const descriptions = failed.slice(0, MAX_LISTED).map((step) => (step.detail === '' ? step.step : `${step.step} (${step.detail})`));
  return `${failed.length === 1 ? 'A step' : `${failed.length} steps`} failed: ${list(descriptions)}.`;
}

function explainSkippedSteps({ steps }: RunResult): string | null {
  const skipped = steps.filter((step) => step.status === 'skipped').length;
  if (skipped === 0) return null;
  return `The run ended early: ${skipped} of ${count(steps.length, 'step')} never began.`;
}

/** Returns the sentences that explain the model of a sweep, and why the latency jumps or else differs from it. */
export function explainLatency(sweep: BenchResult): readonly string[] {
  return applyExplanations(sweep, [explainModel, (facts) => explainJump(sweep.answer) ?? explainOverhead(facts)]);
}

/** Returns what the tables of a sweep do not show. */
export function explainDetails(sweep: BenchResult): readonly string[] {
  return applyExplanations(sweep, [explainReplication, explainQuorumZero, explainBelowFloor, explainLoss, explainSurprises]);
}

function applyExplanations(sweep: BenchResult, rules: readonly ((facts: SweepFacts) => string | null)[]): string[] {
  const facts = analyseSweep(sweep);
  return rules.flatMap((rule) => rule(facts) ?? []);
}
