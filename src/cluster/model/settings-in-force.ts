/** The settings of a running cluster as its nodes report them, and the words for those that differ from the defaults. */
import * as z from 'zod/mini';
import { formatDelaysByNode } from '../../lib/delay-plan.ts';
import type { Document } from '../../lib/document.ts';
import { list, visible } from '../../lib/text.ts';

export const settingsInForceSchema = z.object({
  /** Null without a leader. */
  quorum: z.nullable(z.int()),
  /** The leader's links, by follower. Empty without a leader. */
  links: z.record(z.string(), z.object({ delay: z.string(), loss: z.number() })),
  /** The pairs of nodes that a partition separates, like `n1-n2`. */
  cuts: z.array(z.string()),
  /** The delay of each slow disk, by node. */
  slow_disks: z.record(z.string(), z.string()),
  is_held: z.boolean(),
  /** The nodes that are stopped, paused or failed, or that nobody reaches. */
  down: z.array(z.string()),
  /** The variables of `--set`, or a database's settings, that differ from their defaults. If nodes disagree, the leader's value. */
  changed: z.record(z.string(), z.string()),
});
export type SettingsInForce = Document<z.infer<typeof settingsInForceSchema>>;

/** Returns the delays in the notation of `--delay`; null if no link is known. */
export function delayInForce({ links }: SettingsInForce): string | null {
  const delays = new Map(Object.entries(links).map(([id, { delay }]) => [id, delay]));
  if (delays.size === 0) return null;
  const areAllDifferent = delays.size > 1 && new Set(delays.values()).size === delays.size;
  return areAllDifferent ? [...delays].map(([id, delay]) => `${id}=${delay}`).join(',') : formatDelaysByNode(delays);
}

/** Returns a phrase for each difference from a new cluster, except for the quorum and the delays. */
export function describeDeviations(settings: SettingsInForce): string[] {
  const { cuts, down, is_held: isHeld } = settings;
  return [
    ...describeTuning(settings),
    ...(cuts.length === 0 ? [] : [`${list(cuts)} cut`]),
    ...(isHeld ? ['followers held'] : []),
    ...(down.length === 0 ? [] : [`${list(down)} down`]),
  ];
}

/** Returns the deviations that the states of the nodes do not show. */
export function describeTuning({ links, slow_disks: slowDisks, changed }: SettingsInForce): string[] {
  return [
    ...describeLoss(links),
    ...Object.entries(slowDisks).map(([id, delay]) => `disk delay ${delay} ms at ${id}`),
    ...Object.entries(changed).map(([name, value]) => describeSetting(name, value)),
  ].map(visible);
}

function describeSetting(name: string, value: string): string {
  return name === 'FAILOVER_MS' ? `failover after ${Number(value) / 1000} s` : `${name}=${value}`;
}

function describeLoss(links: SettingsInForce['links']): string[] {
  const byLoss = Map.groupBy(Object.keys(links), (id) => links[id]?.loss ?? 0);
  return [...byLoss].flatMap(([loss, ids]) => {
    const percent = Number((loss * 100).toPrecision(6));
    return loss === 0 ? [] : [`loss ${percent} %${byLoss.size === 1 ? '' : ` to ${list(ids)}`}`];
  });
}
