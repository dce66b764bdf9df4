/**
 * Finds submissions of a course with the same program. Comments, white space and the names of files do not count, so a
 * renamed copy is found. Names of variables and the division into files do count. Pure.
 */
import { createHash } from 'node:crypto';
import type { SourceFile } from '../../labs/submission/source-settings.ts';

/** Shorter programs may be the same by chance, or because the course gave them out. */
const MIN_CHARACTERS = 400;
const SETTINGS = /dockerfile|\.(env|properties|ya?ml)$/i;
const COMMENTS = /\/\*[\s\S]*?\*\/|"""[\s\S]*?"""|(^|\s)(#|\/\/).*$/gm;

/** Returns a text that is equal for equal programs; null if there is too little to compare. */
export function fingerprintOf(sources: readonly SourceFile[]): string | null {
  const parts = sources.filter(({ name }) => !SETTINGS.test(name)).map(({ text }) => text.replace(COMMENTS, '').replace(/\s+/g, ''));
  const whole = parts.filter((part) => part !== '').sort();
  if (whole.join('').length < MIN_CHARACTERS) return null;
  return createHash('sha256').update(whole.join('\n')).digest('hex');
}

export function samePrograms(submissions: readonly { readonly name: string; readonly fingerprint: string | null }[]): string[][] {
  const known = submissions.filter(({ fingerprint }) => fingerprint !== null);
  const groups = [...Map.groupBy(known, ({ fingerprint }) => fingerprint).values()];
  return groups.filter(({ length }) => length > 1).map((group) => group.map(({ name }) => name));
}
