/** Runs the cases of one golden file. Every failure names the file and the line. */

import { readFileSync, writeFileSync } from 'node:fs';
import { relative } from 'node:path';
import { packageRoot } from '#entry';
import { pollFor } from '../../../src/io/wait.ts';
import { KvctlError } from '../../../src/lib/errors.ts';
import { comparable, isWindows } from '../windows.ts';
import { assignmentsOf, type Commands, type Output, type Result } from './command.ts';
import { type Case, formatGolden, GoldenMistake, parseGolden, type Step } from './file.ts';
import { filterOf, headLinesOf } from './filters.ts';
import { expand, type Mask, mask, type Names } from './masks.ts';
import { splitPipeline } from './words.ts';

/** What the cases of one file run on. `names` and `masks` are read at every step, so commands may add to them. */
export interface Fixture {
  readonly commands: Commands;
  readonly names?: Names;
  readonly masks?: readonly Mask[];
  /** Asserts what must be true of every output, whatever its wording. It runs before filters, and also during an update. */
  readonly checkOutput?: (output: Output, words: readonly string[]) => void;
  /** Asserts what must be true after the last case. */
  readonly checkEnd?: () => unknown;
}

export interface RunOptions {
  readonly isUpdate: boolean;
  /** How long `eventually` waits. An update waits just as long, so that it does not record an intermediate state. */
  readonly timeoutMs?: number;
}

/** Begins the comment of the cases that are skipped on Windows. The reason follows. */
const POSIX_ONLY = /^# POSIX only(?: \((\d+) cases\))?: /m;
/** Such a step needs no comment if kvctl refuses it. */
const NEEDS_WSL = /kvctl (?:check|exec|pause|resume)(?: |$)|--(?:engine|database|target|follower) /;
const TIMEOUT_MS = 40_000;

/** Vitest shows `actual` and `expected` as a diff. */
class Difference extends Error {
  readonly actual: string;
  readonly expected: string;

  constructor(message: string, actual: string, expected: string) {
    super(message);
    this.actual = actual;
    this.expected = expected;
  }
}

function outputOf(result: Result): Output {
  return typeof result === 'object' ? result : { status: null, text: result ?? '' };
}

/** An error of the product is a result. Any other error fails the test. */
function outputOfError(error: unknown): Output {
  if (!(error instanceof KvctlError)) throw error;
  return { status: `error ${error.code}`, text: error.message };
}

/** Checks a step, and returns the function that runs it. */
function prepare({ text, body }: Step, fixture: Fixture): { isRepeated: boolean; run(): Promise<string> } {
  const [written = [], ...filterWords] = splitPipeline(text);
  const isRepeated = written[0] === 'eventually';
  const all = written.slice(isRepeated ? 1 : 0).map((word) => expand(word, fixture.names));
  const start = all.findIndex((word) => !/^\w+=/.test(word));
  const [name = '', ...words] = start === -1 ? [] : all.slice(start);
  const command = Object.hasOwn(fixture.commands, name) ? fixture.commands[name] : undefined;
  if (command === undefined) {
    const known = Object.entries(fixture.commands).map(([each, { usage }]) => `  ${each} ${usage}`.trimEnd());
    throw new GoldenMistake(`unknown command "${name}". This file can use:\n${known.join('\n')}`);
  }
  const filters = filterWords.map(filterOf);
  const bound = command.bind({
    name,
    words,
    body: body === null ? null : expand(body, fixture.names),
    variables: assignmentsOf(all.slice(0, start)),
    headLines: filterWords[0]?.[0] === 'head' ? headLinesOf(filterWords[0].slice(1)) : undefined,
  });
  if (isRepeated && !bound.isRead) throw new GoldenMistake('eventually repeats only reads: wait for a condition, then act once');
  const run = async (): Promise<string> => {
    const output = await bound.run().then(outputOf, outputOfError);
    fixture.checkOutput?.(output, [name, ...words]);
    // `pick` needs JSON, which a mask may break. `grep` sees what the file shows.
    const picks = filterWords[0]?.[0] === 'pick' ? 1 : 0;
    const picked = filters.slice(0, picks).reduce((rest, filter) => filter(rest), output.text.trimEnd());
    const shown = filters.slice(picks).reduce((rest, filter) => filter(rest), mask(picked, fixture.names, fixture.masks));
    return [output.status === null ? '' : `[${output.status}]`, mask(shown)].filter((part) => part !== '').join('\n');
  };
  return { isRepeated, run };
}

/** Returns the expected result as soon as it comes, and otherwise the last one. */
async function repeat(run: () => Promise<string>, expected: string, withinMs: number): Promise<string> {
  const attempt = () => run().catch((error: Error) => error);
  const isFinal = (result: string | Error) =>
    typeof result === 'string' ? comparable(result) === comparable(expected) : result instanceof GoldenMistake;
  const last = await pollFor(attempt, isFinal, { withinMs, everyMs: 10, slowingToMs: 200 });
  if (last instanceof Error) throw last;
  return last;
}

function located(error: unknown, file: string, line: number): Error {
  const cause = error instanceof Error ? error : new Error(`${error}`);
  // A command has skipped the test.
  if ('code' in cause && cause.code === 'VITEST_PENDING') return cause;
  const place = `${file}:${(cause instanceof GoldenMistake ? cause.line : null) ?? line}`;
  return cause instanceof GoldenMistake ? new Error(`${place}: ${cause.message}`) : new Error(`${place}: ${cause.message}`, { cause });
}

async function runCase({ steps, expected }: Case, fixture: Fixture, file: string, timeoutMs: number): Promise<string> {
  let result = '';
  for (const step of steps) {
    const isLast = step === steps.at(-1);
    try {
      const { isRepeated, run } = prepare(step, fixture);
      if (isRepeated && !isLast) throw new GoldenMistake('eventually must be the last step of its case, because it waits for the result');
      result = await (isRepeated ? repeat(run, expected, timeoutMs) : run());
      if (!isLast && result !== '')
        throw new GoldenMistake(`only the last step of a case may print something, but this one printed:\n${result}`);
    } catch (error) {
      throw located(error, file, step.line);
    }
  }
  return result;
}

/** Stops at the first difference, because later cases depend on earlier ones. An update writes the file only if every case has run. */
export async function runGolden(path: string, fixture: Fixture, { isUpdate, timeoutMs = TIMEOUT_MS }: RunOptions): Promise<void> {
  const file = path.startsWith(packageRoot) ? relative(packageRoot, path) : path;
  const written = readFileSync(path, 'utf8');
  let golden: ReturnType<typeof parseGolden>;
  try {
    golden = parseGolden(written);
    if (golden.cases.length === 0) throw new GoldenMistake('expected at least one case');
  } catch (error) {
    throw located(error, file, 1);
  }
  const results: string[] = [];
  let skippedUntil = 0;
  for (const [index, each] of golden.cases.entries()) {
    const marker = isWindows ? POSIX_ONLY.exec(each.source.join('\n')) : null;
    if (marker !== null) skippedUntil = index + Number(marker[1] ?? 1);
    const actual = index < skippedUntil ? each.expected : await runCase(each, fixture, file, timeoutMs);
    const isRefused = isWindows && actual.includes('run kvctl in WSL 2') && each.steps.some(({ text }) => NEEDS_WSL.test(text));
    const result = isRefused || comparable(actual) === comparable(each.expected) ? each.expected : actual;
    const { line, text } = each.steps.at(-1) as Step;
    if (!isUpdate && result !== each.expected) {
      const message = `${file}:${line}: the result of \`${text}\` differs. If the new one is right: npm run test:update ${file}`;
      throw new Difference(message, result, each.expected);
    }
    results.push(result);
  }
  await fixture.checkEnd?.();
  const updated = formatGolden(golden, results);
  if (isUpdate && updated !== written) writeFileSync(path, updated);
}
