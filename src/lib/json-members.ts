/** Finds the members of a JSON text, including the repeated ones. JSON.parse keeps the last of those without a word. */

export interface Member {
  readonly name: string;
  /** 1 in the outermost object. */
  readonly depth: number;
  readonly isRepeated: boolean;
  /** The index after the colon. */
  readonly valueAt: number;
}

/** Returns the names of the repeated members. The parameters are those of `membersIn`. */
export function repeatedMembers(text: string, maxDepth: number): string[] {
  const repeated = membersIn(text, maxDepth).filter(({ isRepeated }) => isRepeated);
  return [...new Set(repeated.map(({ name }) => name))];
}

/**
 * Yields the members in the order of the text.
 * @param text valid JSON
 * @param maxDepth 1 looks only at the outermost object
 */
export function* membersIn(text: string, maxDepth: number): Generator<Member, undefined> {
  /** The names so far, of each open object up to `maxDepth`. */
  const names: Set<string>[] = [];
  let depth = 0;
  let stringStart = 0;
  for (let at = 0; at < text.length; at += 1) {
    const character = text[at];
    if (character === '"') {
      stringStart = at;
      at = closingQuote(text, at);
    } else if (character === '{') {
      depth += 1;
      if (depth <= maxDepth) names[depth] = new Set();
    } else if (character === '}') {
      depth -= 1;
    } else if (character === ':' && depth <= maxDepth) {
      const name: string = JSON.parse(text.slice(stringStart, at));
      yield { name, depth, isRepeated: names[depth]?.has(name) === true, valueAt: at + 1 };
      names[depth]?.add(name);
    }
  }
}

/** Returns the index of the quote that ends a string of JSON, or the length of the text. */
export function closingQuote(text: string, opening: number): number {
  let at = text.indexOf('"', opening + 1);
  while (isEscaped(text, at)) at = text.indexOf('"', at + 1);
  return at === -1 ? text.length : at;
}

function isEscaped(text: string, at: number): boolean {
  let backslashes = 0;
  while (text[at - backslashes - 1] === '\\') backslashes += 1;
  return backslashes % 2 === 1;
}
