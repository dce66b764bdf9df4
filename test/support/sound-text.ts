/** What must be true of every text for users, whatever its wording. No update of a golden file can overwrite it. */
import { expect } from 'vitest';

export function expectSoundText({ text }: { readonly text: string }): void {
  expect(text.match(/^.*(?:\bundefined\b|\bNaN\b|\bInfinity\b|\[object ).*/m)?.[0], 'a value of JavaScript').toBeUndefined();
  const plural = /^.*(?<![\w.,=-]|quorum )1 (followers|replicas|nodes|keys|writes|copies|failures)\b.*/m;
  expect(text.match(plural)?.[0], 'a plural after 1').toBeUndefined();
  for (const [share, part, whole] of text.matchAll(/(?<![\w.,:])(?<![Qq]uorum )(\d+) of (?:the )?(\d+)\b(?![.,]\d)/g))
    expect(Number(part), `the part in "${share}"`).toBeLessThanOrEqual(Number(whole));
}
