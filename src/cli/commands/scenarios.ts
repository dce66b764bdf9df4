/** `kvctl scenarios`: lists the scenarios that come with kvctl. */

import { dirname } from 'node:path';
import type { Command } from 'commander';
import { readScenario, SCENARIO_SCHEMA, scenarioNames } from '../../bench/scenario/files.ts';
import { planScenario } from '../../bench/scenario/plan-scenario.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { oneLine } from '../../lib/text.ts';
import type { Context } from '../context.ts';
import { examples } from '../options/parsers.ts';
import { withInitialWarmUp } from '../options/warm-up.ts';

const GROUPS = ['Begin with', 'Experiments of five solutions of one lab assignment', 'Faults and anomalies'] as const;

export function describe(command: Command): void {
  command.addHelpText('after', examples('kvctl scenarios', 'kvctl run lab-2', 'kvctl run lab-2 --dry-run'));
}

export async function run({ out }: Context): Promise<void> {
  const files = await Promise.all(scenarioNames().map((name) => readScenario(name)));
  const rows = files.map((loaded) => {
    const { name, description, target, steps } = loaded.scenario;
    const plan = planScenario(loaded, { clusterName: name, target: null, seed: null });
    return {
      name,
      why: oneLine(description),
      target,
      steps: steps.length,
      expected_ms: plan.ok ? Math.round(withInitialWarmUp(plan.value, undefined).expectedMs) : null,
      file: loaded.file,
    };
  });
  // The first sentence says what the scenario is, and `run --dry-run` shows the others.
  const lineOf = ({ name, why, expected_ms: ms }: (typeof rows)[number]) => {
    const start = `${name.padEnd(nameWidth)}  ${estimateOf(ms).padEnd(estimateWidth)}  `;
    return `  ${start}${why.replace(/(?<=[.?]) .*/, '')}`;
  };
  const nameWidth = Math.max(...rows.map(({ name }) => name.length));
  const estimateWidth = Math.max(...rows.map(({ expected_ms: ms }) => estimateOf(ms).length));
  const groups = Map.groupBy(rows, ({ name }) => groupOf(name));
  const table = () => GROUPS.flatMap((group) => [out.paint('bold', `${group}:`), ...(groups.get(group) ?? []).map(lineOf)]).join('\n');
  out.result({ table, json: { schema: SCENARIO_SCHEMA, scenarios: rows }, rows });
  out.note(
    `\n${suggest('run NAME')} runs one, and with --dry-run only shows its plan; for one of your own copy a file of ${dirname(SCENARIO_SCHEMA)}`,
  );
}

function estimateOf(ms: number | null): string {
  return ms === null ? '' : `${Math.ceil(ms / 1000)} s`;
}

function groupOf(name: string): (typeof GROUPS)[number] {
  if (name === 'quick') return 'Begin with';
  return name.startsWith('lab-') ? 'Experiments of five solutions of one lab assignment' : 'Faults and anomalies';
}
