/** Reads the cases. ../README.md describes their format. */
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ENGINES, type EngineName } from '../../../src/store/api/store.ts';
import { wordsOf } from '../../support/datadriven/words.ts';
import { RELEASED, releasedSince } from '../commits.ts';
import { idOf, type Line, parseParagraphs } from './paragraphs.ts';

export const TESTDATA = fileURLToPath(new URL('../testdata', import.meta.url));

export interface Case {
  /** Changes with the steps of the case, and with the cluster and the preparation of its file. */
  readonly id: string;
  /** The file and the line. */
  readonly source: string;
  readonly comment?: string | undefined;
  readonly steps: readonly Line[];
}

export interface CaseFile {
  /** For example `quick/import`. */
  readonly name: string;
  readonly releases: readonly string[];
  /** The options of `kvctl up` for the cluster that the cases share. */
  readonly cluster: readonly string[] | null;
  readonly engine: EngineName | null;
  readonly beforeEach: readonly Line[];
  readonly cases: readonly Case[];
}

export function caseFilesOf(suite: 'quick' | 'long'): CaseFile[] {
  return readdirSync(join(TESTDATA, 'cases', suite)).map((file) => readCaseFile(`${suite}/${basename(file, '.txt')}`));
}

export const allCaseFiles = (): CaseFile[] => [...caseFilesOf('quick'), ...caseFilesOf('long')];

const HEADING = /^(?:cluster|since|only|include|before-each) /;

function readCaseFile(name: string): CaseFile {
  const paragraphs = parseParagraphs(readFileSync(join(TESTDATA, 'cases', `${name}.txt`), 'utf8'));
  const hasHead = paragraphs[0]?.lines.every(({ text }) => HEADING.test(text));
  const head = paragraphs.splice(0, hasHead ? 1 : 0).flatMap(({ lines }) => lines);
  const linesAfter = (word: string): Line[] =>
    head.filter(({ text }) => text.startsWith(`${word} `)).map(({ text, body }) => ({ text: text.slice(word.length + 1), body }));
  const wordsAfter = (word: string): string[] | null => linesAfter(word).map(({ text }) => wordsOf(text))[0] ?? null;

  const cluster = wordsAfter('cluster');
  const beforeEach = linesAfter('before-each');
  const included = linesAfter('include').flatMap(({ text }) => readCaseFile(text).cases);
  const own = paragraphs.map(({ start, comment, lines }) => ({ source: `${name}.txt:${start}`, comment, steps: lines }));
  const cases = [...included, ...own].map((each) => ({ ...each, id: idOf([cluster, beforeEach, each.steps]) }));
  const repeated = cases.find(({ id }, index) => cases.findIndex((other) => other.id === id) < index);
  if (repeated !== undefined) throw new Error(`${repeated.source} repeats an earlier case`);
  const releases = wordsAfter('only') ?? wordsAfter('since')?.flatMap(releasedSince) ?? RELEASED;
  const engine = ENGINES.find((each) => cluster?.includes(each)) ?? null;
  return { name, releases, cluster, engine, beforeEach, cases };
}

export interface ParsedStep {
  /** A refusal protects the user, and must stay. */
  readonly isGuard: boolean;
  /** The exit code of this run does not depend on the machine. */
  readonly isStrict: boolean;
  readonly variables: Readonly<Record<string, string>>;
  readonly verb: string;
  readonly words: readonly string[];
}

export function parseStep(text: string): ParsedStep {
  const all = wordsOf(text);
  const isGuard = all[0] === 'guard';
  const isStrict = all[0] === 'strict';
  const rest = all.slice(isGuard || isStrict ? 1 : 0);
  const verbAt = rest.findIndex((word) => !word.includes('='));
  const variables = Object.fromEntries(rest.slice(0, verbAt).map((word) => word.split(/=(.*)/s)));
  return { isGuard, isStrict, variables, verb: rest[verbAt] ?? '', words: rest.slice(verbAt + 1) };
}
