/** Words the line of progress of a step: before it begins, while it runs, and when it has ended. */
import type { Row } from '../../bench/analysis/schemas/result-schema.ts';
import type { StepProgress } from '../../bench/execute/execute-plan.ts';
import { waitsForFollowers } from '../../bench/plan/follower-waits.ts';
import { totalWrites } from '../../bench/plan/load.ts';
import { type ExperimentPlan, isScenario, type Step as PlannedStep } from '../../bench/plan/plan.ts';
import { formatMs } from '../../lib/units.ts';

/** The expected duration is not shown for shorter steps. */
const MIN_TOLD_MS = 1_000;

export function titleOf(step: PlannedStep, plan: ExperimentPlan): string {
  const wait = isScenario(plan) && waitsForFollowers(step) ? ', then wait for followers' : '';
  const title = sweepPrefix(step, plan) + step.title + wait;
  const showsTime = step.kind === 'measure' ? step.expectedMs > 0 : step.expectedMs >= MIN_TOLD_MS;
  return showsTime ? `${title}, about ${formatMs(Math.ceil(step.expectedMs / 100) * 100)}` : title;
}

/** Returns `one-down, ` for a row of that sweep, if the scenario has other sweeps. The label of a single load has its name already. */
export function sweepPrefix(step: PlannedStep, plan: ExperimentPlan): string {
  if (plan.kind !== 'run' || step.kind !== 'measure' || step.sweep === null) return '';
  const names = plan.sweeps.map(({ name, scenarioStep }) => scenarioStep ?? name);
  const own = names[step.sweep];
  const isNamed = own === step.step || step.label.startsWith(`${own}: `);
  const ofSweeps = names.filter((name) => !plan.steps.some((each) => each.step === name));
  return isNamed || new Set(ofSweeps).size < 2 ? '' : `${own}, `;
}

export function describeDoing(doing: StepProgress, step: PlannedStep | undefined): string {
  if ('text' in doing) return doing.text;
  if (doing.phase === 'warmup') return `${doing.done} warm-up writes done`;
  const unsent = doing.dropped ? `, ${doing.dropped} not sent: lower the rate` : '';
  return describeCount(doing.done, doing.writes ?? 0, step) + unsent;
}

/** Counts towards the number that ends the load. Without a constant rate, a load that ends after a time has no such number. */
function describeCount(requests: number, writes: number, step: PlannedStep | undefined): string {
  if (step?.kind === 'stale-reads') return `${writes}/${step.writes} writes`;
  if (step?.kind !== 'measure') return `${requests} requests done`;
  const planned = totalWrites(step.load);
  if (planned !== null) return `${writes}/${planned} writes`;
  const { rate, durationMs } = step.load;
  if (rate === null || durationMs === null) return `${requests} requests done`;
  return `${requests}/${Math.ceil((rate * durationMs) / 1000)} requests`;
}

/** The outcome of these steps is their title with more detail, as `quorum 3 → 2` is for `quorum 2`. */
const NAMED_BY_OUTCOME: readonly PlannedStep['kind'][] = ['cluster', 'quorum', 'network', 'partition', 'heal', 'slow-disk', 'mend-disk'];

export function withOutcome({ kind, title }: Pick<PlannedStep, 'kind' | 'title'>, outcome: string): string {
  if (outcome === '') return title;
  return NAMED_BY_OUTCOME.includes(kind) ? outcome : `${title}: ${outcome}`;
}

export function summaryOf(label: string, row: Row): string {
  if (row.avg_latency_ms === null) return `${label}: ${row.successes === 0 ? 'no write succeeded' : 'not timed'}`;
  const failed = row.fails === 0 ? '' : `, ${row.fails} failed`;
  return `${label}: mean ${formatMs(row.avg_latency_ms)}, ${row.writes_per_s.toFixed(1)} writes/s${failed}`;
}
