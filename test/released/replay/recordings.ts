/**
 * The recorded results of one file of cases. Facts that the same releases share are stored as one group, and each distinct group once:
 *
 *     case ID RELEASES LAST-STEP     the releases that ran the case
 *       STEP RELEASES GROUP…         what these releases showed in the step with this number
 *
 *     group ID
 *       FACT
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatReleases, parseReleases } from '../commits.ts';
import { type CaseFile, TESTDATA } from './cases.ts';
import { formatLine, idOf, type Line, parseParagraphs } from './paragraphs.ts';

/** For each release, the facts of each step. A step without facts may be missing. */
export type Recording = Map<string, (string[] | undefined)[]>;

const pathOf = ({ name }: CaseFile): string => join(TESTDATA, 'recordings', `${name}.txt`);

/** Returns the recordings by the ids of their cases. */
export function readRecordings(file: CaseFile): Map<string, Recording> {
  if (!existsSync(pathOf(file))) return new Map();
  const [cases = [], groups = []] = parseParagraphs(readFileSync(pathOf(file), 'utf8')).map(({ lines }) => lines);
  const factsById = new Map(groups.map(({ body }) => [idOf(body), body]));
  const factsOf = (id: string): readonly string[] => {
    const facts = factsById.get(id);
    if (facts === undefined) throw new Error(`the group ${id} of ${pathOf(file)} was edited: restore it, and add an exception instead`);
    return facts;
  };
  return new Map(cases.map((line) => parseRecording(line, factsOf)));
}

function parseRecording({ text, body }: Line, factsOf: (group: string) => readonly string[]): [string, Recording] {
  const [, id = '', recorded = ''] = text.split(' ');
  const recording: Recording = new Map(parseReleases(recorded).map((release) => [release, []]));
  for (const line of body) {
    const [step, releases = '', ...groups] = line.split(' ');
    const index = Number(step) - 1;
    for (const release of parseReleases(releases)) {
      const steps = recording.get(release) ?? [];
      steps[index] = [...(steps[index] ?? []), ...groups.flatMap(factsOf)];
    }
  }
  return [id, recording];
}

/** Leaves out the recordings of cases that the file no longer has. */
export function writeRecordings(file: CaseFile, recordings: ReadonlyMap<string, Recording>): void {
  const groups = new Set<string>();
  const store = (facts: readonly string[]): string => {
    groups.add(formatLine({ text: `group ${idOf(facts)}`, body: facts }));
    return idOf(facts);
  };
  const cases = file.cases.flatMap(({ id, steps }) => {
    const recording = recordings.get(id);
    if (recording === undefined) return [];
    const text = `case ${id} ${formatReleases([...recording.keys()])} ${steps.at(-1)?.text.slice(0, 60).trimEnd()}`;
    return formatLine({ text, body: steps.flatMap((_, index) => formatStep(recording, index, store)) });
  });
  writeFileSync(pathOf(file), ['# Written by `npm run test:record`. Do not edit.', ...cases, '', ...[...groups].sort(), ''].join('\n'));
}

function formatStep(recording: Recording, index: number, store: (facts: readonly string[]) => string): string[] {
  const shown = [...recording].flatMap(([release, steps]) => (steps[index] ?? []).map((fact) => ({ release, fact })));
  const byFact = Map.groupBy(shown, ({ fact }) => fact);
  const releasesOf = (fact: string): string => formatReleases(byFact.get(fact)?.map(({ release }) => release) ?? []);
  return [...Map.groupBy([...byFact.keys()].sort(), releasesOf)].map(([releases, facts]) => {
    const ids = [...Map.groupBy(facts, topicOf).values()].map(store);
    return `${index + 1} ${releases} ${ids.join(' ')}`;
  });
}

/** The output of a fact, and its large part, such as `stdout .sweeps[].results`. */
const PART = /^\S+(?: \.\w+\[\]\.\w+(?=[.[]))?/;

/** Many cases differ in one part, or only in values, and can share the other groups. */
const topicOf = (fact: string): string => `${PART.exec(fact)?.[0]} ${fact.includes(' = ')}`;
