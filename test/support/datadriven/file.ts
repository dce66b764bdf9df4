/** The text of a golden file (test/golden-tests.md): reads its cases, and writes it again with other results. */

/** A mistake in a golden file, as opposed to a wrong result. */
export class GoldenMistake extends Error {
  /** Begins with 1. Null if the runner adds it. */
  readonly line: number | null;

  constructor(message: string, line: number | null = null) {
    super(message);
    this.line = line;
  }
}

export interface Step {
  readonly line: number;
  readonly text: string;
  /** The indented lines below it. */
  readonly body: string | null;
}

export interface Case {
  /** The comments and blank lines before the case, and its steps, as they are written. */
  readonly source: readonly string[];
  readonly steps: readonly Step[];
  readonly expected: string;
}

export interface GoldenFile {
  readonly cases: readonly Case[];
  /** The comments after the last case. */
  readonly end: readonly string[];
}

const SEPARATOR = '----';
const INDENT = '  ';

export function parseGolden(text: string): GoldenFile {
  const lines = text.replace(/\n+$/, '').split('\n');
  const cases: Case[] = [];
  let start = 0;
  for (;;) {
    const first = lines.findIndex((line, index) => index >= start && line !== '' && !line.startsWith('#'));
    if (first === -1) return { cases, end: lines.slice(start) };
    const separator = lines.indexOf(SEPARATOR, first);
    if (separator === -1) throw new GoldenMistake(`expected a line ${SEPARATOR} below this command`, first + 1);
    const { expected, next } = readResult(lines, separator + 1);
    cases.push({ source: lines.slice(start, separator), steps: readSteps(lines, first, separator), expected });
    start = next;
  }
}

function readSteps(lines: readonly string[], first: number, end: number): Step[] {
  if (first === end || lines[first]?.startsWith(' ')) throw new GoldenMistake('expected a command at the beginning of the line', first + 1);
  const steps: Step[] = [];
  let index = first;
  while (index < end) {
    const line = index + 1;
    const text = lines[index++] ?? '';
    if (text.startsWith('#')) continue;
    if (text.startsWith(' ')) throw new GoldenMistake('expected a body to be indented by two spaces, directly below its command', line);
    const body: string[] = [];
    while (index < end && (lines[index] === '' || lines[index]?.startsWith(INDENT))) body.push(`${lines[index++]}`.slice(INDENT.length));
    if (body.at(-1) === '') throw new GoldenMistake(`expected a line ${SEPARATOR} below this command, got a blank line`, line);
    steps.push({ line, text, body: body.length === 0 ? null : body.join('\n') });
  }
  return steps;
}

/** Returns the result that begins at this index, and the index after it. */
function readResult(lines: readonly string[], start: number): { expected: string; next: number } {
  if (lines[start] === SEPARATOR) {
    const end = lines.findIndex((line, index) => index > start && line === SEPARATOR && lines[index + 1] === SEPARATOR);
    if (end === -1) throw new GoldenMistake(`expected two lines ${SEPARATOR} at the end of this result`, start);
    return { expected: lines.slice(start + 1, end).join('\n'), next: end + 2 };
  }
  const blank = lines.indexOf('', start);
  const end = blank === -1 ? lines.length : blank;
  // Otherwise an update would take the next case for a part of this result, and delete it.
  const swallowed = lines.slice(start, end).indexOf(SEPARATOR);
  if (swallowed !== -1) throw new GoldenMistake(`expected a blank line before the case that ends here`, start + swallowed + 1);
  return { expected: lines.slice(start, end).join('\n'), next: end };
}

function resultLines(result: string): string[] {
  if (result === '') return [SEPARATOR];
  const lines = result.split('\n');
  if (!lines.includes('') && !lines.includes(SEPARATOR)) return [SEPARATOR, ...lines];
  if (`\n${result}\n${SEPARATOR}`.includes(`\n${SEPARATOR}\n${SEPARATOR}`))
    throw new GoldenMistake(`a result cannot end with a line ${SEPARATOR}, or have two of them in a row`);
  return [SEPARATOR, SEPARATOR, ...lines, SEPARATOR, SEPARATOR];
}

/** Returns the text of the file with one result for each case. */
export function formatGolden({ cases, end }: GoldenFile, results: readonly string[]): string {
  const lines = cases.flatMap(({ source }, index) => {
    const gap = index > 0 && source[0] !== '' ? [''] : [];
    return [...gap, ...source, ...resultLines(results[index] ?? '')];
  });
  return `${[...lines, ...end].join('\n')}\n`;
}
