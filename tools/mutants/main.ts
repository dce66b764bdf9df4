/**
 * `npm run test:mutants`: makes small mistakes in the sources, one at a time, runs the tests that cover the place, and lists the mistakes that no
 * test notices. StrykerJS makes the mistakes and runs the tests. CONTRIBUTING.md says how to read the result.
 *
 *   npm run test:mutants                              the lines that were changed since the branch was pushed, or else in the last commit
 *   npm run test:mutants -- src/store/core src/store/api/key.ts   whole modules or files
 *   npm run test:mutants -- src/store/api/key.ts:40-52             some lines, for example to see that a new test notices a mistake
 *
 * Options: --sample N (120) makes at most N mistakes, chosen at random; --seed N (1) chooses others; --since REF compares with another commit;
 * --constants also makes those in constants of modules, for each of which nearly all tests run: a fifth of the mistakes takes most of the time;
 * --jobs N (2) runs the tests of N mistakes at a time; --least P fails if fewer than P per cent are noticed; --tests runs all tests of each mistake, and lists what each of them noticed. Exit codes: 0 done, 1 too few were noticed, 2 wrong options.
 */
import { execFileSync } from 'node:child_process';
import { globSync, readFileSync, statSync } from 'node:fs';
import { parseArgs } from 'node:util';
import type { LogLevel, Mutant, MutantResult } from '@stryker-mutator/api/core';
import { Stryker } from '@stryker-mutator/core';
import { Instrumenter } from '@stryker-mutator/instrumenter';
import { Prng } from '../../src/lib/prng.ts';
import { isSurvivor, nameOf } from './plugins.ts';

/** Lines of a file, both included. */
interface Place {
  readonly file: string;
  readonly first: number;
  readonly last: number;
}

interface Options {
  readonly paths: readonly string[];
  readonly sample: number;
  readonly seed: number;
  readonly since: string | null;
  readonly least: number;
  readonly tests: boolean;
  readonly constants: boolean;
  readonly jobs: number;
}

const options = readOptions();
const places = options.paths.length > 0 ? options.paths.flatMap(filesAt) : changedSince(options.since ?? baseOfChange());
const possible = (await Promise.all(places.map(mutantsAt))).flat();
const chosen = drawFrom(possible, options);
console.log(`${chosen.length} of ${possible.length} possible mistakes, in ${filesOf(chosen).length} files`);
const results = chosen.length === 0 ? [] : await testAll(chosen, options);
if (options.tests) listTests(results);
if (results.length < chosen.length)
  console.log(`\n${chosen.length - results.length} mistakes in constants were not made: --constants makes them`);
if (results.length > 0) report(results, options.least);

/** Returns the mistakes that StrykerJS can make there. */
async function mutantsAt({ file, first, last }: Place): Promise<Mutant[]> {
  const none = () => undefined;
  const log = { isTraceEnabled: () => false, isDebugEnabled: () => false, isInfoEnabled: () => false, isWarnEnabled: () => false };
  const silent = { ...log, isErrorEnabled: () => false, isFatalEnabled: () => false, trace: none, debug: none, info: none, warn: none };
  const instrumenter = new Instrumenter({ ...silent, error: none, fatal: none });
  const source = { name: file, content: readFileSync(file, 'utf8'), mutate: true };
  const { mutants } = await instrumenter.instrument([source], { plugins: null, excludedMutations: [], ignorers: [] });
  // Lines count from 0 there.
  return mutants.filter(({ location: { start, end } }) => start.line + 1 >= first && end.line + 1 <= last);
}

/** Each mistake has the same chance, so the share of a sample is an estimate for all. */
function drawFrom(mutants: readonly Mutant[], { sample, seed }: Options): Mutant[] {
  const prng = new Prng(seed);
  const drawn = mutants.map((mutant) => ({ mutant, order: prng.next() })).sort((a, b) => a.order - b.order);
  return drawn.slice(0, sample).map(({ mutant }) => mutant);
}

function filesOf(mutants: readonly Mutant[]): string[] {
  return [...new Set(mutants.map(({ fileName }) => fileName))];
}

/** Returns the results of the mistakes that were made. */
async function testAll(mutants: readonly Mutant[], { tests, jobs, constants }: Options): Promise<MutantResult[]> {
  const stryker = new Stryker({
    mutate: mutants.map(
      ({ fileName, location: { start, end } }) => `${fileName}:${start.line + 1}:${start.column}-${end.line + 1}:${end.column}`,
    ),
    testRunner: 'vitest',
    vitest: { configFile: 'tools/mutants/vitest.config.ts', related: true },
    coverageAnalysis: 'perTest',
    disableBail: tests,
    ignoreStatic: !constants,
    concurrency: jobs,
    timeoutMS: 20_000,
    dryRunTimeoutMinutes: 20,
    appendPlugins: [`${import.meta.dirname}/plugins.ts`],
    checkers: ['drawn'],
    reporters: [process.stdout.isTTY ? 'progress' : 'progress-append-only', 'survivors'],
    tempDirName: '.mutants',
    // It would be rewritten with functions that TypeScript 7 does not have. The tests need no types.
    tsconfigFile: 'none.json',
    disableTypeChecks: false,
    ignorePatterns: ['dist', '/runs', '.mutants'],
    logLevel: 'warn' as LogLevel,
  });
  process.env['KVCTL_TEST_DRAWN'] = mutants.map(nameOf).join();
  process.env['KVCTL_TEST_DRAWN_FILES'] = filesOf(mutants).join();
  const results = await stryker.runMutationTest();
  return results.filter(({ status }) => status !== 'CompileError' && status !== 'Ignored');
}

function report(results: readonly MutantResult[], least: number): void {
  const shareOf = (some: readonly MutantResult[]) => {
    const noticed = some.filter((result) => !isSurvivor(result)).length;
    const percent = some.length === 0 ? 100 : (100 * noticed) / some.length;
    return { percent, text: `${noticed} of ${some.length} (${percent.toFixed(0)} %)` };
  };
  const timeouts = results.filter(({ status }) => status === 'Timeout').length;
  console.log(`\nnoticed: ${shareOf(results).text}, ${timeouts} of them because the tests did not end`);
  console.log(
    `of the mistakes within one line: ${shareOf(results.filter(({ location }) => location.start.line === location.end.line)).text}`,
  );
  if (shareOf(results).percent < least) process.exitCode = 1;
}

/** Lists the tests that ran a line with a mistake, those first that noticed the fewest. */
function listTests(results: readonly MutantResult[]): void {
  const tests = new Map<string, { runs: number; noticed: number; alone: number }>();
  for (const { coveredBy = [], killedBy = [] } of results) {
    for (const test of coveredBy) {
      const seen = tests.get(test) ?? { runs: 0, noticed: 0, alone: 0 };
      const isNoticed = killedBy.includes(test);
      const isAlone = isNoticed && killedBy.length === 1;
      tests.set(test, { runs: seen.runs + 1, noticed: seen.noticed + Number(isNoticed), alone: seen.alone + Number(isAlone) });
    }
  }
  const sorted = [...tests].sort(([, a], [, b]) => a.noticed - b.noticed || a.alone - b.alone);
  console.log('\nmistakes run, noticed, noticed by no other test');
  for (const [test, { runs, noticed, alone }] of sorted) console.log(`${runs}\t${noticed}\t${alone}\t${test}`);
}

/** Returns the files of a module, the file itself, or the lines after its colon. */
function filesAt(path: string): Place[] {
  const [, file, first, last = first] = /^(.+):(\d+)(?:-(\d+))?$/.exec(path) ?? [];
  if (file !== undefined) return [{ file, first: Number(first), last: Number(last) }];
  const files = statSync(path).isDirectory() ? globSync(`${path.replace(/\/$/, '')}/**/*.ts`) : [path];
  return files.map((file) => ({ file, first: 1, last: Number.POSITIVE_INFINITY }));
}

/** Returns the lines that differ from the commit, uncommitted changes included. */
function changedSince(ref: string): Place[] {
  const diff = git('diff', '--unified=0', '--diff-filter=d', ref, '--', 'src');
  const places: Place[] = [];
  let file = '';
  for (const line of diff.split('\n')) {
    if (line.startsWith('+++ b/')) file = line.slice('+++ b/'.length);
    const [, first, count = '1'] = /^@@ -\S+ \+(\d+)(?:,(\d+))? @@/.exec(line) ?? [];
    if (first !== undefined && file.endsWith('.ts')) places.push({ file, first: Number(first), last: Number(first) + Number(count) - 1 });
  }
  return places;
}

/** Returns the last commit that was pushed, or else the one before the newest. */
function baseOfChange(): string {
  try {
    return git('merge-base', 'HEAD', '@{upstream}').trim();
  } catch {
    return 'HEAD~1';
  }
}

function git(...words: readonly string[]): string {
  return execFileSync('git', words, { encoding: 'utf8', maxBuffer: 2 ** 28, stdio: ['ignore', 'pipe', 'ignore'] });
}

function readOptions(): Options {
  const text = { type: 'string' } as const;
  const flag = { type: 'boolean', default: false } as const;
  try {
    const { values, positionals } = parseArgs({
      options: { sample: text, seed: text, since: text, least: text, jobs: text, tests: flag, constants: flag },
      allowPositionals: true,
    });
    const integer = (name: 'sample' | 'seed' | 'least' | 'jobs', otherwise: number): number => {
      const value = Number(values[name] ?? otherwise);
      if (!Number.isInteger(value) || value < 0) throw new Error(`expected --${name} to be a whole number from 0 on, got ${values[name]}`);
      return value;
    };
    const numbers = { sample: integer('sample', 120), seed: integer('seed', 1), least: integer('least', 0), jobs: integer('jobs', 2) };
    return { paths: positionals, since: values.since ?? null, tests: values.tests, constants: values.constants, ...numbers };
  } catch (error) {
    console.error(error instanceof Error ? error.message : error);
    process.exit(2);
  }
}
