import { readFileSync } from 'node:fs';

/** The released commits, the oldest first. */
export const RELEASED: readonly string[] = readFileSync(new URL('commits.txt', import.meta.url), 'utf8').match(/^[\da-f]{7}/gm) ?? [];

/** Returns this commit, which brought a feature, and the later ones. */
export function releasedSince(commit: string): readonly string[] {
  if (!RELEASED.includes(commit)) throw new Error(`expected ${commit} in commits.txt: name the oldest commit there that has the feature`);
  return RELEASED.slice(RELEASED.indexOf(commit));
}

/** Reads a list such as `9ffc147..86ef929,b4417dc`, in which a range includes both ends. */
export function parseReleases(text: string): string[] {
  return text.split(',').flatMap((range) => {
    const [first = '', last = first] = range.split('..');
    const later = releasedSince(last).slice(1);
    return releasedSince(first).filter((commit) => !later.includes(commit));
  });
}

export function formatReleases(commits: readonly string[]): string {
  const has = (index: number): boolean => commits.includes(RELEASED[index] ?? '');
  const firsts = RELEASED.filter((_, index) => has(index) && !has(index - 1));
  const lasts = RELEASED.filter((_, index) => has(index) && !has(index + 1));
  return firsts.map((first, index) => (first === lasts[index] ? first : `${first}..${lasts[index]}`)).join(',');
}
