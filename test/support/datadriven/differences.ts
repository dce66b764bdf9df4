/** Lets a golden file have one whole output of each layout. Each later case of that layout shows only how it differs from the first. */
import { stripVTControlCharacters } from 'node:util';

/** Of more removed lines in a row, only the first is shown, because the first case has them all. */
const MAX_REMOVED_LINES = 3;

/** Returns a function for the cases of one file. It returns what a case with this layout and this output shows. */
export function wholeOnce(): (layout: string, output: string) => string {
  const firstOutputs = new Map<string, string>();
  return (layout, output) => {
    const first = firstOutputs.get(layout);
    if (first !== undefined) return [`(compared with the first ${layout})`, ...differences(first, output)].join('\n');
    firstOutputs.set(layout, stripVTControlCharacters(output));
    return output;
  };
}

/** Returns the removed lines with `-`, and the added ones with `+`. Each group of them follows the last equal line, which says where it is. */
export function differences(before: string, after: string): string[] {
  const [old, now] = [before, after].map((text) => text.split('\n').filter((line) => line !== '')) as [string[], string[]];
  const shown: string[] = [];
  let [oldAt, nowAt] = [0, 0];
  for (const [oldEnd, nowEnd] of [...equalLines(old, now), [old.length, now.length] as const]) {
    const removed = old.slice(oldAt, oldEnd);
    const added = now.slice(nowAt, nowEnd);
    if (removed.length + added.length > 0 && oldAt > 0) shown.push(`  ${old[oldAt - 1]}`);
    const listed = removed.length > MAX_REMOVED_LINES ? [removed[0], `… and the next ${removed.length - 1} lines`] : removed;
    shown.push(...listed.map((line) => `- ${line}`), ...added.map((line) => `+ ${line}`));
    [oldAt, nowAt] = [oldEnd + 1, nowEnd + 1];
  }
  return shown;
}

/** Returns the indexes of a longest common subsequence. */
function equalLines(a: readonly string[], b: readonly string[]): (readonly [number, number])[] {
  const lengths = new Uint16Array((a.length + 1) * (b.length + 1));
  const placeOf = (i: number, j: number): number => i * (b.length + 1) + j;
  const lengthFrom = (i: number, j: number): number => lengths[placeOf(i, j)] as number;
  for (let i = a.length - 1; i >= 0; i--)
    for (let j = b.length - 1; j >= 0; j--)
      lengths[placeOf(i, j)] = a[i] === b[j] ? lengthFrom(i + 1, j + 1) + 1 : Math.max(lengthFrom(i + 1, j), lengthFrom(i, j + 1));
  const pairs: (readonly [number, number])[] = [];
  for (let [i, j] = [0, 0]; i < a.length && j < b.length; ) {
    if (a[i] === b[j]) pairs.push([i++, j++]);
    else if (lengthFrom(i + 1, j) >= lengthFrom(i, j + 1)) i++;
    else j++;
  }
  return pairs;
}
