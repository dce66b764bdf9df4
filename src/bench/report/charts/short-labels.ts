/** Shortens the labels of one chart so that they stay distinct. */
import { short } from '../format.ts';

/** A part ends with a space, a comma, or the hyphen of a name. */
const BETWEEN_PARTS = /(?<=[ ,]|[a-z]-)/;
const GAP = '…';

/**
 * Returns the labels with at most `most` characters each, in their order. Long labels lose the parts that they share, and then their ends.
 * A label stays longer if it would otherwise equal that of a different text.
 */
export function shortLabels(texts: readonly string[], most: number): string[] {
  const long = [...new Set(texts.filter((text) => text.length > most))];
  const reduced = withoutSharedParts(long, most);
  const cut = reduced.map((text) => short(text, most));
  const isDistinct = (label: string, among: readonly string[]): boolean => among.indexOf(label) === among.lastIndexOf(label);
  return texts.map((text) => {
    const index = long.indexOf(text);
    if (index === -1) return text;
    const forms = [cut, reduced].find((labels) => isDistinct(labels[index] as string, labels));
    return forms?.[index] ?? text;
  });
}

/** Leaves out equal parts from left to right, until all texts fit. The first and the last part stay: often a noun and its unit. */
function withoutSharedParts(texts: readonly string[], most: number): string[] {
  const all = texts.map((text) => text.split(BETWEEN_PARTS));
  const joined = (): string[] => all.map((parts) => parts.join('').replaceAll(/…+/g, GAP));
  const [first = [], second] = all;
  if (second === undefined) return [...texts];
  for (let index = 1; index < first.length - 1 && joined().some(({ length }) => length > most); index++) {
    const isShared = all.every((parts) => parts[index] === first[index]);
    if (isShared) for (const parts of all) parts[index] = GAP;
  }
  return joined();
}
