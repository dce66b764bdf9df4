/** Refuses a swept number with a leading zero. A comma separates swept values, so `[100, 1,024]` would run 100, 1 and 24. */

import type { Path, YamlSource } from '../../io/yaml.ts';

/** Returns null for a value such as `0`, `0.5` or `0-100`. */
export function leadingZeroMistake(value: string): string | null {
  if (!/^0\d/.test(value)) return null;
  return `expected a number without a leading zero, got ${value}: a comma separates two values, so write 1024 instead of 1,024`;
}

/** YAML reads `024` as the number 24, so only the text of the file shows the zero. `sweepValues` checks the values that are texts. */
export function leadingZeroMistakes(source: YamlSource): { readonly path: Path; readonly message: string }[] {
  return source.respelledNumbers().flatMap(({ path, source: text }) => {
    const message = isSwept(path) ? leadingZeroMistake(text) : null;
    return message === null ? [] : { path, message };
  });
}

function isSwept(path: Path): boolean {
  const [section, , kind, field] = path.filter((member) => member !== '<<');
  return section === 'steps' && (kind === 'sweep' || (kind === 'stale-reads' && (field === 'quorum' || field === 'read_quorum')));
}
