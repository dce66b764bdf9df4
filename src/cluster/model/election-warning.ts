/** Says if the simulated delays leave a store that elects its leader without a lasting one. */
import type { Distribution } from '../../lib/distribution.ts';
import type { MeasuredStore } from '../../store/api/store.ts';
import { electionTimeoutMs, type Settings } from '../../traits/database-settings.ts';
import { delayAtRank } from '../../traits/stream-delay.ts';
import { traitsOf } from '../../traits/traits.ts';

export interface ElectingCluster {
  readonly store: MeasuredStore;
  readonly settings: Settings;
  /** All followers, in the order of their ids. */
  readonly followers: readonly { readonly delay: Distribution; readonly isAvailable: boolean }[];
}

/**
 * A leader steps down unless a majority responds within the election timeout. Returns null if it does, and also if no majority is
 * available, because the delays are then not the cause.
 * @param option the name under which the user sets the timeout
 */
export function electionWarning({ store, settings, followers }: ElectingCluster, option: string): string | null {
  const { title, successor, onlyQuorum } = traitsOf(store);
  if (successor !== 'elected' || onlyQuorum === null) return null;
  const delaysMs = followers.flatMap(({ delay, isAvailable }, index) =>
    isAvailable ? delayAtRank(delay, index + 1, followers.length + 1) : [],
  );
  const majorityMs = delaysMs.sort((a, b) => a - b)[onlyQuorum(followers.length) - 1];
  const timeoutMs = electionTimeoutMs(settings);
  if (majorityMs === undefined || majorityMs < timeoutMs) return null;
  const cause = `the delay of ${Math.round(majorityMs)} ms to a majority is not below the election timeout of ${timeoutMs} ms`;
  return `${title} cannot keep a leader: ${cause} (${option})`;
}
