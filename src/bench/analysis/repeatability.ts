/**
 * A report prints a command that repeats its run on a new cluster. If the run used a running cluster, that command cannot express every
 * condition, such as another leader than n1. This file converts the delays for the command, and names what the command leaves out.
 */
import { describeDeviations, type SettingsInForce } from '../../cluster/model/settings-in-force.ts';
import { type DelayPlan, delaysByNode, formatDelayMap, formatDelays, recordedDelays } from '../../lib/delay-plan.ts';
import type { BenchCluster } from './schemas/result-schema.ts';

/**
 * Returns a value of `--delay` that fits both this cluster and a new one, in which n1 leads: the present leader takes the delay of n1.
 * Returns null if the delays differ between followers whose names a new cluster does not have.
 */
export function portableDelay(plan: DelayPlan, followers: readonly string[]): string | null {
  const delays = delaysByNode(plan, followers);
  const text = formatDelayMap(delays);
  const areAllEqual = !text.includes('=');
  if (areAllEqual) return text;
  const newIds = ['n1', ...followers.map((_, index) => `n${index + 2}`)];
  if (followers.some((id) => !newIds.includes(id))) return null;
  return formatDelays({ all: delays.get('n1') ?? null, perNode: new Map([...delays].filter(([id]) => id !== 'n1')) });
}

/** Returns the remark beside the command; null if the command expresses everything. */
export function describeUnrepeated(settings: SettingsInForce, { leader, delay }: BenchCluster): string | null {
  const lacking: string[] = [];
  if (leader !== 'n1') lacking.push(`${leader} as the leader`);
  if (portableDelay(recordedDelays(delay), Object.keys(settings.links)) === null) lacking.push(`delay ${delay} ms`);
  lacking.push(...describeDeviations(settings));
  return lacking.length === 0 ? null : `On a new cluster, the command does not repeat these conditions: ${lacking.join(', ')}.`;
}
