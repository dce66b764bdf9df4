/** The list of intended differences, ../exceptions.yaml. An exception may cover only facts that differ, and each part of it must cover one. */
import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import { z } from 'zod';
import { parseReleases } from '../commits.ts';
import type { RecordedFact } from './compare.ts';

/** A text in which `*` stands for anything. */
const pattern = z.string().transform((text) => {
  const expression = new RegExp(`^${text.split('*').map(RegExp.escape).join('.*')}$`, 's');
  return { text, matches: (other: string): boolean => expression.test(other) };
});

const difference = z.strictObject({
  releases: z.string().transform(parseReleases),
  steps: z.array(z.string()).nonempty(),
  facts: z.array(pattern).nonempty(),
  today: z.string().optional(),
});

const entry = z.strictObject({
  kind: z.enum(['corrected result', 'releases disagree']),
  reason: z.string().nonempty(),
  differences: z.array(difference).nonempty(),
});

export type Exception = z.infer<typeof difference> & { readonly reason: string };

export function readExceptions(text: string = readFileSync(new URL('../exceptions.yaml', import.meta.url), 'utf8')): Exception[] {
  const entries = z.array(entry).parse(parse(text));
  return entries.flatMap(({ reason, differences }) => differences.map((each) => ({ reason, ...each })));
}

export function covers({ releases, steps, facts }: Exception, { release, place, caseName, fact }: RecordedFact): boolean {
  return (
    releases.includes(release) && facts.some(({ matches }) => matches(fact)) && steps.some((name) => name === place || name === caseName)
  );
}

/** Returns the releases and patterns of an exception that cover no recorded fact. */
export function unusedPartsOf(exception: Exception, recorded: readonly RecordedFact[]): string[] {
  const covered = recorded.filter((fact) => covers(exception, fact));
  return [
    ...exception.releases.filter((each) => !covered.some(({ release }) => release === each)),
    ...exception.steps.filter((name) => !covered.some(({ place, caseName }) => name === place || name === caseName)),
    ...exception.facts.filter(({ matches }) => !covered.some(({ fact }) => matches(fact))).map(({ text }) => text),
  ];
}
