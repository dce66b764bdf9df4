/** Describes the plan of a scenario, for people and for programs. */
import { describeExpectedTime } from '../../bench/plan/command-plans.ts';
import { waitsForFollowers } from '../../bench/plan/follower-waits.ts';
import { describeLoad } from '../../bench/plan/load.ts';
import { type ClusterExperiment, describeCluster, type MeasureStep, type Step } from '../../bench/plan/plan.ts';
import { certainWritesOf, describeWarmUp, warmUpOf } from '../../bench/plan/warm-up.ts';
import type { LoadedScenario } from '../../bench/scenario/loader.ts';
import { type Action, describeAction } from '../../cluster/model/action.ts';
import { oneLine } from '../../lib/text.ts';
import { formatMs } from '../../lib/units.ts';
import type { ExperimentOptions } from '../experiment/run-and-print.ts';
import { timeoutNotes } from './timeouts.ts';

/** Returns the plan in words, and what the file expects in the file's own. */
export function describeScenario(plan: ClusterExperiment, { expect = {} }: LoadedScenario['scenario'], runs = 1): string[] {
  const rules = Object.entries(expect).map(([selector, thresholds]) => `${selector}: ${thresholds.join(', ')}`);
  return [
    ...labelled('scenario', plan.why === '' ? [plan.name] : [plan.name, oneLine(plan.why)]),
    `cluster   ${describeCluster(plan)}`,
    describeWarmUp(plan, runs),
    ...labelled('steps', plan.steps.flatMap(describeStep)),
    ...labelled('expects', rules),
    describeExpectedTime(plan, runs),
  ];
}

/** Returns what the options say of how a run begins and ends, one line each. */
export function afterwards({
  waitTimeout,
  out,
  report = true,
  openReport = false,
}: Pick<ExperimentOptions, 'waitTimeout' | 'out' | 'report' | 'openReport'>): string[] {
  return [
    ...(waitTimeout === undefined ? [] : [`nodes     ready within ${formatMs(waitTimeout)}`]),
    ...(out === undefined ? [] : [`kept      in ${out}`]),
    ...(report ? [] : ['report    none']),
    ...(openReport ? ['then      the report is opened in the browser'] : []),
  ];
}

/** Returns what is printed before a run. The steps are left out, because the progress lists them. */
export function announceScenario(plan: ClusterExperiment, runs = 1): string[] {
  return [
    `cluster   ${describeCluster(plan)}`,
    describeWarmUp(plan, runs),
    `${describeExpectedTime(plan, runs)}${runs === 1 ? `, ${plan.steps.length === 1 ? 'one step' : `${plan.steps.length} steps`}` : ''} (--dry-run prints the whole plan)`,
  ];
}

export function planDocument(plan: ClusterExperiment, runs = 1) {
  return {
    scenario: plan.name,
    why: plan.why,
    cluster: plan.testbed.kind === 'temporary' ? plan.testbed.spec : plan.testbed.view.name,
    seed: plan.seed,
    initial_warmup_writes: certainWritesOf(warmUpOf(plan)),
    initial_warmup_max_writes: warmUpOf(plan).maxWrites,
    steps: plan.steps.map((step) => ({
      step: step.step,
      kind: step.kind,
      title: step.title,
      after_row: step.afterRow ?? null,
      expected_ms: Math.round(step.expectedMs),
      model_ms: step.kind === 'measure' ? step.modelMs : null,
      settings: step.kind === 'measure' ? describeSettings(step) : null,
      waits_for_followers: waitsForFollowers(step),
    })),
    expectations: plan.expectations.map(({ subject, threshold }) => ({ step: subject, threshold: threshold.text })),
    expected_ms: Math.round(runs * plan.expectedMs),
  };
}

/** The load is only described at the first row of a sweep. */
function describeStep(step: Step, index: number, steps: readonly Step[]): string[] {
  if ('action' in step) return [`${step.step}: ${step.title}${explainPartition(step.action)}`];
  if (step.kind === 'parity' && step.followsRow) return [`${step.step}: ${step.title}`, '  counts from the last response of the load'];
  if (step.kind !== 'measure') return [`${step.step}: ${step.title}`, ...describeRestores(step), ...describeWait(step)];
  const isFirst = steps.findIndex((each) => each.kind === 'measure' && each.sweep === step.sweep) === index;
  const cause = step.waitsForReplay ? 'a commit waits for the replay' : 'of the earlier faults';
  const model =
    step.modelMs === null ? ` (no prediction, because ${cause})` : ` (the model predicts a latency of ${formatMs(step.modelMs)})`;
  const during = step.during.map(({ atMs, action }) => `  at ${formatMs(atMs)}: ${describeAction(action)}${explainPartition(action)}`);
  const timeouts = timeoutNotes([step]).map((note) => `  ${note}`);
  return [
    `${step.step}${model}`,
    ...describeRestores(step),
    `  ${describeSettings(step)}`,
    ...(step.kills === undefined ? [] : [`  before the load: ${describeAction(step.kills)}`]),
    ...(isFirst ? [`  ${describeLoad(step.load)}`] : []),
    ...during,
    ...timeouts,
    ...describeWait(step),
  ];
}

function describeRestores(step: Step): string[] {
  const restores = 'restores' in step ? (step.restores ?? []) : [];
  return restores.map((action) => `  first, as before the sweep: ${describeAction(action)}`);
}

function describeWait(step: Step): string[] {
  return waitsForFollowers(step) ? ['  then waits for the followers'] : [];
}

function describeSettings({ quorum, quorumFrom, network }: MeasureStep): string {
  return [
    `quorum ${quorum}${quorumFrom === undefined ? '' : ` (left by step "${quorumFrom}")`}`,
    ...(network?.delay ? [`delay ${network.delay} ms`] : []),
    ...(network?.loss ? [`loss ${network.loss}`] : []),
  ].join(', ');
}

function labelled(label: string, lines: readonly string[]): string[] {
  return lines.map((line, index) => `${index === 0 ? label.padEnd(10) : ' '.repeat(10)}${line}`);
}

/** Returns the end of a line that says whom a partition separates, because `[n2, n3]` and `[[n2, n3]]` look alike. */
function explainPartition(action: Action): string {
  if (action.kind !== 'partition') return '';
  const [first, second, ...more] = action.groups;
  if (second === undefined) return ` (cuts ${first} off from all other nodes)`;
  const cut = more.length === 0 ? `cuts ${first} off from ${second}` : `cuts these ${action.groups.length} groups off from each other`;
  return ` (${cut}, and keeps all other links)`;
}
