/**
 * Text on its way to the terminal: colours, control characters and line breaks.
 *
 * Much of what kvctl prints was written by others, such as keys, values and messages of servers. It could contain codes that control the
 * terminal. All output passes `sanitize`, which makes such characters visible, also in pipes, and lets only the colours of `painter`
 * through.
 */
import { stripVTControlCharacters, styleText } from 'node:util';
import { Help } from 'commander';
import { displayWidth } from '../../io/display-width.ts';
import { isCommandName } from '../../lib/suggested-command.ts';
import { visible, visibleLines } from '../../lib/text.ts';
import { COMMAND_LIST } from '../command-list.ts';

export type ColorMode = 'auto' | 'always' | 'never';
export type Style = Parameters<typeof styleText>[0];
/** Returns the text in a style, or unchanged if there are no colours. The result must pass `sanitize`. */
export type Paint = (style: Style, text: string) => string;

/**
 * Ends each colour code of kvctl until `sanitize` removes it. The numbers are chosen again in each process, so that no server can write a
 * code that passes. Libraries that measure text treat the result as an ordinary colour code.
 */
const SIGNATURE = `;${fourDigits()};${fourDigits()}m`;
const SIGNED = new RegExp(`(\\u001b\\[\\d+${SIGNATURE})`);

function fourDigits(): number {
  return 1_000 + Math.floor(Math.random() * 9_000);
}

/**
 * Returns whether text is coloured. The option decides first, then NO_COLOR (https://no-color.org: set and not empty), then FORCE_COLOR (0
 * and false mean no). Without any of them, terminals get colours.
 */
export function wantsColor(mode: ColorMode, isTty: boolean, env: NodeJS.ProcessEnv): boolean {
  if (mode !== 'auto') return mode === 'always';
  if (isSet(env['NO_COLOR'])) return false;
  if (isSet(env['FORCE_COLOR'])) return env['FORCE_COLOR'] !== '0' && env['FORCE_COLOR'] !== 'false';
  return isTty && env['TERM'] !== 'dumb';
}

export function painter(hasColor: boolean): Paint {
  if (!hasColor) return (_style, text) => text;
  return (style, text) => {
    const [open, close] = styleText(style, ' ', { validateStream: false }).replaceAll('m', SIGNATURE).split(' ');
    return `${open}${text}${close}`;
  };
}

/** Makes all control characters visible, except line feeds, tabs and the colours of `painter`. */
export function sanitize(text: string): string {
  return mapParts(text, visibleLines, (code) => code.replace(SIGNATURE, 'm'));
}

/** Makes line feeds visible too, so that a table cell stays on one line. The result must still pass `sanitize`. */
export function visibleCell(text: string): string {
  return mapParts(text, visible, (code) => code);
}

function mapParts(text: string, ofText: (part: string) => string, ofCode: (code: string) => string): string {
  return text
    .split(SIGNED)
    .map((part, index) => (index % 2 === 0 ? ofText(part) : ofCode(part)))
    .join('');
}

function isSet(value: string | undefined): boolean {
  return value !== undefined && value !== '';
}

const OTHER_COMMAND_LINE = /^\s*(?:curl|echo|eval|export|unset|sh -c|-H|ALTER SYSTEM|synchronous_standby_names =) /;
/** A sentence can begin with "kvctl" too, so the next word decides. */
const WORD_AFTER_KVCTL = /^\s*(?:npx |node bin\/)?kvctl ([\w-]+)/;
/** A statement for a database begins with a word in capitals. */
const QUOTED_COMMAND = /`(?:kvctl|npx|node|cmd|(?:docker|podman)(?:-compose)?|kubectl|kill|systemctl|[A-Z]{3,9}) [^`]*`/g;
/** Stands for a space at which a line must not be broken. No sanitized text contains this character. */
const NO_BREAK = '\u0000';

const help = Object.assign(new Help(), { displayWidth });

interface TextOptions {
  /** Number of columns; by default that of the terminal. If stdout is not a terminal, lines are not wrapped. */
  readonly width?: number;
  /** The column at which the first line continues if it is too long; by default see `wrap`. */
  readonly indentation?: number | undefined;
}

/** Writes a text for people. All messages pass through here, and lines break between words. */
export function printText(
  stream: NodeJS.WriteStream,
  text: string,
  { width = stream.isTTY ? stream.columns : 0, indentation }: TextOptions = {},
): void {
  const lines = sanitize(text).split('\n');
  const wrapLine = (line: string, index: number): string => wrap(line, width, index === 0 ? indentation : undefined);
  stream.write((width > 0 ? lines.map(wrapLine) : lines).join('\n'));
}

/** Returns how many lines `printText` makes of the text. */
export function heightOf(text: string, width: number): number {
  return text.split('\n').flatMap((line) => wrap(line, width).split('\n')).length;
}

/** True for a line that people copy into a shell or a configuration file, where a line feed would end the command. */
function isCommandLine(line: string): boolean {
  const word = WORD_AFTER_KVCTL.exec(line)?.[1];
  if (word === undefined) return OTHER_COMMAND_LINE.test(line);
  return Object.hasOwn(COMMAND_LIST, word) || isCommandName(word) || word === 'COMMAND' || word === '--help';
}

/**
 * Breaks a line between words. The next lines are indented to the second column of the text, which begins after two spaces, or else like
 * the first line.
 */
function wrap(line: string, width: number, column?: number): string {
  if (displayWidth(line) <= width || isCommandLine(stripVTControlCharacters(line))) return line;
  const starts = [/^\s*\S.*?\s{2,}/, /^\s*/].flatMap((start) => start.exec(line) ?? []);
  if (column !== undefined) starts.unshift(line.slice(0, column));
  const start = starts.find((start) => displayWidth(start) <= width / 2) ?? '';
  const indentation = displayWidth(start);
  const text = line.slice(start.length).replace(QUOTED_COMMAND, (command) => command.replaceAll(' ', NO_BREAK));
  const wrapped = help.boxWrap(text, width - indentation);
  return start + wrapped.replaceAll('\n', `\n${' '.repeat(indentation)}`).replaceAll(NO_BREAK, ' ');
}
