/** Refuses the parts of kvctl that this system lacks. Only Windows lacks any. */
import { KvctlError } from '../../lib/errors.ts';
import { host } from './host.ts';
import type { Feature } from './types.ts';

/** What the user types to use each feature. */
export const FEATURE_USES: Readonly<Record<Feature, readonly string[]>> = {
  databases: ['--engine', '--database'],
  programs: ['exec', 'check', 'your own program'],
  compose: ['--target compose'],
  pause: ['pause'],
};

export function hasFeature(feature: Feature): boolean {
  return !host.missingFeatures.includes(feature);
}

/**
 * Throws `usage` if the feature is missing.
 * @param typed names it in the user's words, like `--engine redis`
 */
export function requireFeature(feature: Feature, typed: string, alternative?: string): void {
  if (hasFeature(feature)) return;
  const advice = alternative === undefined ? '' : `, or ${alternative}`;
  throw new KvctlError('usage', `${typed} is not available on Windows: run kvctl in WSL 2${advice}`, { feature });
}
