/**
 * Shortens the labels of one chart so that they stay distinct. With room for 16 characters, `delay n2=10,n3=10,n4=50 ms` and `delay
 * n2=10,n3=10,n4=90 ms` become `delay …n4=50 ms` and `delay …n4=90 ms`.
 */
import { shortened } from '../../../lib/text.ts';

/** A part ends with a space, a comma, or the hyphen of a name. */
const BETWEEN_PARTS = /(?<=[ ,]|[a-z]-)/;
const GAP = '…';

/**
 * Returns the labels with at most `maxLength` characters each, in their order. Long labels lose the parts that they have in common, and
 * then their ends. A label stays longer if it would otherwise equal the label of a different text.
 */
export function shortLabels(texts: readonly string[], maxLength: number): string[] {
  const long = [...new Set(texts.filter((text) => text.length > maxLength))];
  const withoutShared = withoutSharedParts(long, maxLength);
  const cut = withoutShared.map((text) => shortened(text, maxLength - 1));
  const isDistinct = (label: string, among: readonly string[]): boolean => among.indexOf(label) === among.lastIndexOf(label);
  return texts.map((text) => {
    const index = long.indexOf(text);
    if (index === -1) return text;
    for (const labels of [cut, withoutShared]) {
      const label = labels[index] as string;
      if (isDistinct(label, labels)) return label;
    }
    return text;
  });
}

/** Leaves out equal parts from left to right, until all texts fit. The first and the last part stay: often a noun and its unit. */
export function withoutSharedParts(texts: readonly string[], maxLength: number): string[] {
  const all = texts.map((text) => text.split(BETWEEN_PARTS));
  const joined = (): string[] => all.map((parts) => parts.join('').replaceAll(/…+/g, GAP));
  const [firstParts = []] = all;
  if (all.length < 2) return [...texts];

  for (let index = 1; index < firstParts.length - 1; index++) {
    if (joined().every(({ length }) => length <= maxLength)) break;

    const isShared = all.every((parts) => parts[index] === firstParts[index]);
    if (!isShared) continue;
    for (const parts of all) parts[index] = GAP;
  }
  return joined();
}
