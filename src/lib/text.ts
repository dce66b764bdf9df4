/** Formats text from outside, such as keys, values and log lines, so that it can be shown in a terminal. */
import { asWritten } from './exact.ts';

const SHORT_ESCAPES: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };

// biome-ignore lint/suspicious/noControlCharactersInRegex: finding them is the point
const CONTROL = /[\u0000-\u001f\u007f-\u009f\u2028\u2029\u202a-\u202e\u2066-\u2069]/g;
// biome-ignore lint/suspicious/noControlCharactersInRegex: finding them is the point
const CONTROL_IN_LINES = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u2028\u2029\u202a-\u202e\u2066-\u2069]/g;

/**
 * Returns the text in one line that cannot control a terminal: control characters, line separators and marks that change the writing
 * direction become escapes like `\n`. These are the escapes of JSON, so a JSON document keeps its meaning.
 */
export function visible(text: string): string {
  return text.replace(CONTROL, escaped);
}

/** Does the same for text of several lines: line feeds and tabs stay. */
export function visibleLines(text: string): string {
  return text.replace(CONTROL_IN_LINES, escaped);
}

function escaped(character: string): string {
  return SHORT_ESCAPES[character] ?? `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
}

/** Quotes a word, if necessary, so that a shell reads it as one word. */
export function shellWord(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}

/** Like `shellWord`, for a command that is shown in a terminal. Control characters become escapes that bash and zsh read. */
export function shownShellWord(word: string): string {
  if (visible(word) === word) return shellWord(word);
  const asBytes = (character: string): string => encodeURIComponent(character).replaceAll('%', '\\x');
  const escapes = word.replaceAll('\\', '\\\\').replaceAll("'", '\\x27').replace(CONTROL, asBytes);
  return `$'${escapes}'`;
}

/**
 * Returns the items of a typed list like `n5,n6`. A space between two words also separates them, because PowerShell passes that list
 * through npm's scripts as `n5 n6`.
 */
export function listItems(text: string): string[] {
  return text.split(text.includes(',') ? ',' : /(?<=[\w/]) (?=\w)/).map((item) => item.trim());
}

/** Undoes what word processors, PDF files and chats do to typed values: long dashes for a hyphen, and spaces that do not break. */
export function plainTyped(text: string): string {
  return text.replace(/[\u2010-\u2015\u2212]/g, '-').replace(/[\u00a0\u2009\u202f]/g, ' ');
}

/** Returns the text in one line, with each run of white space replaced by one space. */
export function oneLine(text: string): string {
  return text.trim().replaceAll(/\s+/g, ' ');
}

/** Returns `a`, `a and b` or `a, b and c`. */
export function list(items: readonly string[], word: 'and' | 'or' = 'and'): string {
  return items.length < 2 ? (items[0] ?? '') : `${items.slice(0, -1).join(', ')} ${word} ${items.at(-1)}`;
}

/** Returns `1 write` or `2 writes`. */
export function count(n: number, singular: string, plural = `${singular}s`): string {
  return `${n} ${n === 1 ? singular : plural}`;
}

/** Makes the first letter a capital, unless the text begins with an identifier such as `synchronous_commit`. */
export function capitalised(text: string): string {
  return /^[a-z]+_/.test(text) ? text : text.charAt(0).toUpperCase() + text.slice(1);
}

/** What Markdown would not show as it is. An underscore within a word stays. */
const ALIVE = /[\\|<>*`[\]&~]|(?<![\p{L}\p{N}])_|_(?![\p{L}\p{N}])/gu;

/** What GitHub makes a link of by itself. */
const ADDRESS = /(?<=\bwww)\.|(?<=\b(?:https?|ftp)):(?=\/\/)/gi;
/** What makes a heading or a list of a line. */
const OPENING = /^(\s*\d*)([#+.)-])(?=[\s#])/;

/** Escapes text from outside for Markdown, so that it cannot end a table cell or begin a tag, a link, a heading or a list. */
export function markdownText(text: string): string {
  const quiet = text.replace(ALIVE, '\\$&').replace(ADDRESS, '\\$&').replace(OPENING, '$1\\$2');
  return visible(quiet.replace(/\r?\n/g, ' '));
}

/** Returns undefined if the text is not JSON. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Returns the first `kept` characters and `…`, or the whole text if it is no longer than that. An emoji is not cut in half. */
export function shortened(text: string, kept: number): string {
  return text.length <= kept + 1 ? text : `${text.slice(0, kept).replace(/[\ud800-\udbff]$/, '')}…`;
}

/** Returns the beginning of a value as JSON, for messages. It never throws. */
export function jsonStart(value: unknown, maxLength = 120): string {
  let text: string;
  try {
    text = JSON.stringify(value, asWritten) ?? 'nothing';
  } catch {
    // JSON.parse accepts deeper nesting than JSON.stringify can write without a stack overflow.
    return 'something that is nested too deeply to be shown';
  }
  return shortened(text, maxLength);
}

/**
 * Longest YAML text that is parsed, in characters. Files that people write are much
 * shorter, and a parser may need minutes to look for duplicate keys in very long ones.
 */
export const MAX_YAML_CHARACTERS = 128 * 1024;

/** Returns the length of the text in UTF-8 bytes. It is there for what a browser runs, too, which has no `Buffer`. */
export function utf8Length(text: string): number {
  let length = text.length;
  for (let index = 0; index < text.length; index++) {
    const unit = text.charCodeAt(index);
    if (unit < 0x80) continue;
    // Each half of a pair of surrogates stands for two of its four bytes.
    length += unit < 0x800 || (unit >= 0xd800 && unit < 0xe000) ? 1 : 2;
  }
  return length;
}

/** Breaks a text at its spaces into lines of at most `width` characters. A longer word gets a line of its own. */
export function wrapWords(text: string, width: number): string[] {
  const lines: string[] = [];
  for (const word of text.split(' ')) {
    const last = lines.at(-1);
    if (last !== undefined && last.length + 1 + word.length <= width) lines[lines.length - 1] = `${last} ${word}`;
    else lines.push(word);
  }
  return lines;
}
