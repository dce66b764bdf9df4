/** Finds what is missing on pages that list all things of a kind. */
import { FAULT_KINDS } from '../../src/cluster/model/action.ts';
import { COMMANDS } from '../../src/commands.ts';
import { DELAY_KINDS } from '../../src/lib/distribution.ts';
import { faultsRequest } from '../../src/store/api/api.ts';
import { filesLike, textOf } from './project-files.ts';

export function incompleteLists(): string[] {
  const delayKinds = wordsOf(DELAY_KINDS).filter((word) => DELAY_KINDS.includes(`${word}:`));
  // The generated page has every command anyway.
  const pages = filesLike('README.md', 'docs/*.md').filter((page) => page !== 'docs/commands.md');
  const manual = pages.map(textOf).join('\n');
  const code = manual.match(/`[^`\n]*`/g) ?? [];
  return [
    ...missingOn('docs/histories.md', 'fault', FAULT_KINDS),
    ...missingOn('docs/measuring.md', 'kind of delay', delayKinds),
    ...missingOn('test/README.md', 'member of /admin/faults', Object.keys(faultsRequest.shape)),
    ...missingOn('docs', 'command', Object.keys(COMMANDS), code.join(' ')),
  ];
}

function missingOn(page: string, kind: string, names: readonly string[], text = textOf(page)): string[] {
  if (names.length === 0) throw new Error(`expected at least one ${kind} in the sources`);
  const named = new Set(wordsOf(text));
  return names.filter((name) => !named.has(name)).map((name) => `${page}: the ${kind} "${name}" is not mentioned`);
}

function wordsOf(text: string): string[] {
  return text.split(/[^\w-]+/);
}
