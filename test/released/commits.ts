import { readFileSync } from 'node:fs';

/** The released commits, the oldest first. */
export const RELEASED: readonly string[] = readFileSync(new URL('commits.txt', import.meta.url), 'utf8').match(/^[\da-f]{7}/gm) ?? [];

/** Returns this commit, which brought a feature, and the later ones. */
export function releasedSince(commit: string): readonly string[] {
  if (!RELEASED.includes(commit)) throw new Error(`expected ${commit} in commits.txt: name the oldest commit there that has the feature`);
  return RELEASED.slice(RELEASED.indexOf(commit));
}
