/** Finds the line of a syntax error in a record that spans many lines, such as an indented JSON object. */
import type { TextRecord } from './records.ts';

/** `JSON.parse` counts from the beginning of the record, and not from that of the file. */
const POSITION = / at position (\d+)(?: \(line \d+ column \d+\))?$/;

/** For an unexpected token, `JSON.parse` gives no position, but quotes the text around the token. */
const EXCERPT = /, \.\.\."(.*)"(?:\.\.\.)? is not valid JSON$/s;
const CHARACTERS_BEFORE_TOKEN = 10;

/**
 * Returns the parser's message after its place in the file: `line 1502: …`. If the message does not reveal the place, all lines of
 * the record are named: `lines 1 to 1601: …`.
 */
export function withErrorLine({ text, line: firstLine }: TextRecord, message: string): string {
  const lineAt = (position: number): number => firstLine + countLineFeeds(text, position);
  const position = findPosition(text, message);
  const lastLine = lineAt(text.length);
  let place = `lines ${firstLine} to ${lastLine}`;
  if (position !== null) place = `line ${lineAt(position)}`;
  else if (lastLine === firstLine) place = `line ${firstLine}`;
  // The excerpt may contain line feeds of the file.
  return `${place}: ${message.replace(POSITION, '').replace(/\n */g, ' ')}`;
}

function findPosition(text: string, message: string): number | null {
  const position = POSITION.exec(message)?.[1];
  if (position !== undefined) return Number(position);
  const excerpt = EXCERPT.exec(message)?.[1];
  if (excerpt === undefined) return null;
  const start = text.indexOf(excerpt);
  const isUnique = start !== -1 && start === text.lastIndexOf(excerpt);
  return isUnique ? start + CHARACTERS_BEFORE_TOKEN : null;
}

function countLineFeeds(text: string, end: number): number {
  let count = 0;
  for (let index = text.indexOf('\n'); index !== -1 && index < end; index = text.indexOf('\n', index + 1)) count += 1;
  return count;
}
