/** The syntax of cases and recordings: paragraphs of lines, each with an optional indented body. */
import { hash } from 'node:crypto';

export interface Line {
  readonly text: string;
  readonly body: readonly string[];
}

const INDENT = '  ';

export interface Paragraph {
  /** The number of its first line. */
  readonly start: number;
  /** The line of comment directly above it. */
  readonly comment: string | undefined;
  readonly lines: readonly Line[];
}

export function parseParagraphs(content: string): Paragraph[] {
  const paragraphs: Paragraph[] = [];
  let lines: { text: string; body: string[] }[] = [];
  const texts = content.split('\n');
  for (const [index, text] of texts.entries()) {
    if (text === '') lines = [];
    if (text === '' || text.startsWith('#')) continue;
    const above = lines.at(-1);
    if (above === undefined) paragraphs.push({ start: index + 1, comment: texts[index - 1]?.match(/^# (.*)/)?.[1], lines });
    if (!text.startsWith(INDENT)) lines.push({ text, body: [] });
    else if (above === undefined) throw new Error(`line ${index + 1}: expected a body directly below its step, got ${text}`);
    else above.body.push(text.slice(INDENT.length));
  }
  return paragraphs;
}

export function formatLine({ text, body }: Line): string {
  return [text, ...body.map((line) => INDENT + line)].join('\n');
}

/** Returns a short name that changes with the content. */
export function idOf(content: unknown): string {
  return hash('sha256', JSON.stringify(content)).slice(0, 8);
}
