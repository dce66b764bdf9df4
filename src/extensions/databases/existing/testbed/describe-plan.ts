/** Describes the server and the plan of `bench --database` before the run. */

import { describeLoad } from '../../../../bench/plan/load.ts';
import { describeThresholds, formatEstimate } from '../../../../bench/plan/plan.ts';
import { count, visible } from '../../../../lib/text.ts';
import type { FoundDatabase } from '../existing.ts';
import { type DatabasePlan, forecastsFromLag, OBSERVED_WRITES } from './plan.ts';

/** Returns sentences on what the run cannot do, because of the server (`limits`) or of the plan. */
export function remarksOf({ limits }: Pick<FoundDatabase, 'limits'>, { writers, steps }: DatabasePlan): readonly string[] {
  const isReduced = steps.some(({ load }) => load.concurrency < writers);
  return [...limits, ...(isReduced ? ['the run makes one write at a time, because --concurrency applies only with --separate-loads'] : [])];
}

/** Returns what was found and what the run would do, one line each. */
export function describeDatabase(found: FoundDatabase, plan: DatabasePlan, runs = 1): string[] {
  return [...describeServer(found), ...describeRun(found, plan, runs)];
}

function describeServer(found: FoundDatabase): string[] {
  const lines: string[] = [];
  // kvctl refuses to run if writes fail or block now (`outage`), or are not known to be harmless (`unverified`).
  const refusal = found.outage ?? found.unverified;
  if (refusal !== undefined) lines.push(visible(`${refusal} A run would write nothing.`));
  if (found.risk !== null) lines.push(visible(found.risk));
  lines.push(`database  ${found.version} at ${found.address}`);
  lines.push(...labelled('replicas', describeReplicas(found)));
  const settings = Object.entries(found.settings).map(([name, value]) => `${name} = ${value}`);
  lines.push(...labelled('settings', settings));
  const manager = found.topology?.manager;
  if (manager !== undefined) lines.push(...labelled('manager', [`${manager.name}, judging by ${manager.sign}`]));
  return lines;
}

/** The topology lists the replicas that are measured first, and then any others. */
function describeReplicas({ replicas, topology, hidesReplicas }: FoundDatabase): string[] {
  const unmeasured = (topology?.replicas ?? []).slice(replicas.length).map(({ id, name, condition }) => ({ id, name, state: condition }));
  const all = [...replicas, ...unmeasured];
  if (all.length === 0) return [hidesReplicas ? 'not visible to this user' : 'none'];
  return all.map(({ id, name, state }) => (name === id ? `${id}: ${state}` : `${id} ${name}: ${state}`));
}

function describeRun({ hidesReplicas, limits, makes, topology, untimed }: FoundDatabase, plan: DatabasePlan, runs: number): string[] {
  const lines = labelled('warm-up', describeUnmeasured(plan));
  const [first] = plan.steps;
  if (first !== undefined) lines.push(`load      per measured row ${describeLoad(first.load)}`);
  lines.push(`makes     ${makes}`, 'changes   no setting');
  lines.push(...labelled('remarks', remarksOf({ limits }, plan)));
  if (untimed !== undefined) lines.push(...labelled('estimates', [`none, because ${untimed}`]));
  // `obstacle` is the reason why kvctl cannot compare settings. If the replicas are hidden, the remarks already explain that.
  if (topology?.obstacle !== undefined && !hidesReplicas)
    lines.push(...labelled('compares', [`no settings, because ${topology.obstacle}`]));
  if (plan.expectations.length > 0) lines.push(`expects   ${describeThresholds(plan)}`);
  const scope = runs === 1 ? '' : `${runs} runs of `;
  const measuredRows = plan.steps.filter(({ method }) => method !== 'forecast').length;
  lines.push(
    `expected  about ${formatEstimate(runs * plan.expectedMs)} for ${scope}${count(measuredRows, 'measured row')}, ` +
      'and longer the further away the replicas are',
  );
  return lines;
}

function describeUnmeasured({ initialWarmUp: writes, steps }: DatabasePlan): string[] {
  return [
    writes === 0 ? 'none' : `${count(writes, 'unmeasured write')} before each load (--initial-warmup 0 turns it off)`,
    ...(steps.some(forecastsFromLag) ? [`up to ${OBSERVED_WRITES} single writes before quorum 0, to measure the lag of each replica`] : []),
  ];
}

/** Puts the label before the first line, and indents the others. */
function labelled(label: string, lines: readonly string[]): string[] {
  return lines.map((line, i) => `${(i === 0 ? label : '').padEnd(10)}${visible(line)}`);
}
