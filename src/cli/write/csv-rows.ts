/** Passes the lines of a CSV file to its parser, which would need half a minute to reach the limit of a cell that never ends. */
import { usage } from '../options/parsers.ts';
import { ROOM_CHARACTERS } from './memory.ts';
import { MAX_CHARACTERS } from './read-lines.ts';

const MAX_CELL_CHARACTERS = Math.min(MAX_CHARACTERS, ROOM_CHARACTERS);

/**
 * Yields the lines with their line feeds. The further lines of a quoted cell are held back until the cell has ended within the limit.
 * Its first line is not, so that the parser can report a quote in a wrong place.
 */
export async function* rowTexts(batches: AsyncIterable<readonly string[]>): AsyncGenerator<string> {
  let lineNumber = 0;
  let cell: OpenCell | null = null;
  for await (const lines of batches) {
    for (const line of lines) {
      lineNumber += 1;
      if (cell === null) yield `${line}\n`;
      else cell.add(line);
      if (!hasOddQuotes(line)) continue;
      if (cell !== null) yield* cell.texts();
      cell = cell === null ? new OpenCell(lineNumber) : null;
    }
  }
  if (cell !== null) yield* cell.texts();
}

export function hasOddQuotes(line: string): boolean {
  let isOdd = false;
  for (let at = line.indexOf('"'); at !== -1; at = line.indexOf('"', at + 1)) isOdd = !isOdd;
  return isOdd;
}

/** Short lines take much more memory one by one. */
const JOINED_CHARACTERS = 65_536;

class OpenCell {
  readonly #firstLine: number;
  readonly #joined: string[] = [];
  #lines: string[] = [];
  #characters = 0;
  #joinedCharacters = 0;

  constructor(firstLine: number) {
    this.#firstLine = firstLine;
  }

  add(line: string): void {
    this.#lines.push(line);
    this.#characters += line.length + 1;
    if (this.#characters > MAX_CELL_CHARACTERS)
      throw usage(
        `invalid CSV: the quote in line ${this.#firstLine} is not closed within ${Math.floor(MAX_CELL_CHARACTERS / 2 ** 20)} MiB`,
      );
    if (this.#characters - this.#joinedCharacters >= JOINED_CHARACTERS) this.#join();
  }

  texts(): readonly string[] {
    this.#join();
    return this.#joined;
  }

  #join(): void {
    this.#joined.push([...this.#lines, ''].join('\n'));
    this.#lines = [];
    this.#joinedCharacters = this.#characters;
  }
}
