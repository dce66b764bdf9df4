/** The settings of a running cluster as its nodes report them, and the words for those that differ from the defaults. */
import * as z from 'zod/mini';
import { formatDelaysByNode } from '../../lib/delay-plan.ts';
import type { Document } from '../../lib/document.ts';
import { list, visible } from '../../lib/text.ts';
import { exactPercent } from '../../lib/units.ts';

export const settingsInForceSchema = z.object({
  /** Null without a leader. */
  quorum: z.nullable(z.int()),
  /** The leader's links, by follower. Empty without a leader. */
  links: z.record(z.string(), z.object({ delay: z.string(), loss: z.number() })),
  /** The pairs of nodes that a partition separates, like `n1-n2`. */
  cuts: z.array(z.string()),
  /** The delay of each slow disk, by node. */
  slow_disks: z.record(z.string(), z.string()),
  /** True if the followers of a database apply writes only on request, as with `kvctl exec --hold`. */
  is_held: z.boolean(),
  /** The nodes that are stopped, paused or failed, or that nobody reaches. */
  down: z.array(z.string()),
  /** Those of them that are known not to run. Absent if there are none, or if they were not recorded. */
  stopped: z.optional(z.array(z.string())),
  /** Those of them that are paused. Absent if there are none, or if they were not recorded. */
  paused: z.optional(z.array(z.string())),
  /** The variables of `--set`, or a database's settings, that differ from their defaults. If nodes disagree, the leader's value. */
  changed: z.record(z.string(), z.string()),
});
export type SettingsInForce = Document<z.infer<typeof settingsInForceSchema>>;

/** Returns the delays in the notation of `--delay`; null if no link is known. */
export function delayInForce({ links }: SettingsInForce): string | null {
  const delays = new Map(Object.entries(links).map(([id, { delay }]) => [id, delay]));
  if (delays.size === 0) return null;
  // The usual form begins with the most frequent delay, as in `10,n4=50`. If no delay is repeated, each follower is named: `n2=10,n3=50`.
  const areAllDifferent = delays.size > 1 && new Set(delays.values()).size === delays.size;
  return areAllDifferent ? [...delays].map(([id, delay]) => `${id}=${delay}`).join(',') : formatDelaysByNode(delays);
}

/** Returns a phrase for each difference from a new cluster, except for the quorum and the delays. */
export function describeDeviations(settings: SettingsInForce): string[] {
  const byState = Map.groupBy(settings.down, (id) => (settings.paused?.includes(id) ? 'paused' : 'down'));
  const away = [...byState].map(([state, ids]) => `${list(ids)} ${state}`);
  return [...describeTuning(settings), ...describeCutsAndHold(settings), ...away];
}

/** Returns the losses, slow disks and changed settings: the deviations that `kvctl status` does not show in the states of the nodes. */
export function describeTuning(settings: SettingsInForce): string[] {
  const losses = describeLosses(settings.links).map((loss) => `loss ${loss}`);
  const changed = Object.entries(settings.changed).map(([name, value]) => describeSetting(name, value));
  return [...losses, ...describeSlowDisks(settings), ...changed].map(visible);
}

type Faults = Pick<SettingsInForce, 'cuts' | 'slow_disks' | 'is_held'>;

/** Returns the faults of nodes that are up. */
export function describeFaults(settings: Faults): string[] {
  return [...describeSlowDisks(settings), ...describeCutsAndHold(settings)];
}

function describeSlowDisks({ slow_disks: slowDisks }: Faults): string[] {
  return Object.entries(slowDisks).map(([id, delay]) => `disk delay ${delay} ms at ${id}`);
}

function describeCutsAndHold({ cuts, is_held: isHeld }: Faults): string[] {
  const phrases = cuts.length === 0 ? [] : [`${list(cuts)} cut`];
  return isHeld ? [...phrases, 'followers held'] : phrases;
}

function describeSetting(name: string, value: string): string {
  return name === 'FAILOVER_MS' ? `failover after ${Number(value) / 1000} s` : `${name}=${value}`;
}

/** Returns the simulated loss, like `7 % to n3`; null if there is none. */
export function lossInForce(links: SettingsInForce['links']): string | null {
  return describeLosses(links).join(', ') || null;
}

function describeLosses(links: SettingsInForce['links']): string[] {
  const byLoss = Map.groupBy(Object.keys(links), (id) => links[id]?.loss ?? 0);
  const lossy = [...byLoss].filter(([loss]) => loss > 0);
  return lossy.map(([loss, ids]) => (byLoss.size === 1 ? exactPercent(loss) : `${exactPercent(loss)} to ${list(ids)}`));
}
