/**
 * Splits a text in JSON or EDN into its records: objects or maps that follow each other, or that are the elements of one list. A record
 * may span lines, and a line may contain many. This file only matches brackets; a parser reads each record.
 *
 * Invariant: each character is read once, and text outside of a record is an error unless it is a separator or a comment.
 * A map after EDN's `#_` is not a record.
 */
import { fail, ok, type Result } from './result.ts';
import { jsonStart } from './text.ts';

export type RecordSyntax = 'json' | 'edn';

export interface TextRecord {
  readonly text: string;
  /** The line in which the record begins, from 1. */
  readonly line: number;
}

const CLOSING: Readonly<Record<string, string>> = { '{': '}', '[': ']', '(': ')' };
const SEPARATORS = ' \t\r,\ufeff';
/** What may precede a map in EDN: `#_`, or its type, as in `#jepsen.history.Op{`. */
const PREFIX = /#_|#[a-z][\w./-]*/iy;
/** Deeper values would overflow the stack of functions that compare or print them. */
const MAX_DEPTH = 1_000;

export class RecordSplitter {
  readonly #syntax: RecordSyntax;
  readonly #maxDepth: number;
  /** The closing brackets that the current record still needs. */
  readonly #open: string[] = [];
  /** The earlier lines of the current record. */
  #parts: string[] = [];
  #isInString = false;
  /** How many of the next maps are discarded. */
  #discards = 0;
  #line = 0;
  #firstLine = 0;
  /** The list around the records, until it is closed. */
  #list: { readonly closing: string; readonly line: number } | null = null;

  constructor(syntax: RecordSyntax, maxDepth: number = MAX_DEPTH) {
    this.#maxDepth = maxDepth;
    this.#syntax = syntax;
  }

  /** True if the last record is an element of a list that is not closed yet. */
  get isInList(): boolean {
    return this.#list !== null;
  }

  /** Takes the next line, without its line feed. Yields the records that end in it, and stops after an error, which names the line. */
  *read(line: string): Generator<Result<TextRecord>> {
    this.#line += 1;
    for (let index = 0; index < line.length || this.#open.length > 0; ) {
      const start = this.#open.length > 0 ? ok(index) : this.#findStart(line, index);
      if (!start.ok) return yield start;
      if (this.#open.length === 0) {
        if (start.value === line.length) return;
        this.#firstLine = this.#line;
      }
      const end = this.#findEnd(line, start.value);
      if (!end.ok) return yield end;
      this.#parts.push(line.slice(start.value, end.value));
      if (this.#open.length > 0) return;
      if (this.#discards > 0) this.#discards -= 1;
      else yield ok({ text: this.#parts.join('\n'), line: this.#firstLine });
      this.#parts = [];
      index = end.value;
    }
  }

  /** Returns an error message if the text must not end here. */
  end(): string | null {
    if (this.#open.length > 0) return `line ${this.#firstLine}: the { is never closed: ${jsonStart(this.#parts[0], 60)}`;
    if (this.#discards > 0) return `line ${this.#line}: #_ has no map to discard`;
    return this.#list === null ? null : `line ${this.#list.line}: the list is never closed, so the end of the file may be missing`;
  }

  /** Returns the index of the next `{`, or the length of the line. */
  #findStart(line: string, from: number): Result<number> {
    const isEdn = this.#syntax === 'edn';
    for (let index = from; index < line.length; index++) {
      const character = line.charAt(index);
      if (character === '{') return ok(index);
      if (SEPARATORS.includes(character)) continue;
      if (isEdn && character === ';') break;
      PREFIX.lastIndex = index;
      const prefix = isEdn ? PREFIX.exec(line)?.[0] : undefined;
      if (prefix === '#_') this.#discards += 1;
      if (prefix !== undefined) index += prefix.length - 1;
      else if (this.#discards > 0 || !this.#matchListBracket(character))
        return this.#fail(`expected ${isEdn ? 'an EDN map' : 'a JSON object'}, got ${jsonStart(line.slice(index).trimEnd(), 60)}`);
    }
    return ok(line.length);
  }

  /** Returns true if the character opens or closes the list around the records. */
  #matchListBracket(character: string): boolean {
    const isOpening = character === '[' || (this.#syntax === 'edn' && character === '(');
    if (this.#list === null ? !isOpening : character !== this.#list.closing) return false;
    this.#list = isOpening ? { closing: CLOSING[character] as string, line: this.#line } : null;
    return true;
  }

  /** Returns the index after the end of the current record, or the length of the line. */
  #findEnd(line: string, from: number): Result<number> {
    const isEdn = this.#syntax === 'edn';
    for (let index = from; index < line.length; index++) {
      const character = line.charAt(index);
      if (character === '\\') index += 1;
      else if (character === '"') this.#isInString = !this.#isInString;
      else if (this.#isInString) continue;
      else if (isEdn && character === ';') break;
      else {
        const mistake = this.#matchBracket(character);
        if (mistake !== null) return this.#fail(mistake);
        if (this.#open.length === 0) return ok(index + 1);
      }
    }
    return this.#isInString && !isEdn ? this.#fail('a string is not closed at the end of the line') : ok(line.length);
  }

  #matchBracket(character: string): string | null {
    if (character === '{' || character === '[' || character === '(') {
      this.#open.push(CLOSING[character] as string);
      return this.#open.length > this.#maxDepth ? `a value is nested more than ${this.#maxDepth} levels deep` : null;
    }
    if (character !== '}' && character !== ']' && character !== ')') return null;
    const expected = this.#open.pop();
    return character === expected ? null : `expected ${expected}, got ${character}`;
  }

  #fail(message: string): Result<never> {
    return fail(`line ${this.#line}: ${message}`);
  }
}
