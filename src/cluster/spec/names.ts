/** How users say which cluster they mean, and where its nodes run. */
import { KvctlError } from '../../lib/errors.ts';

export const TARGETS = ['local', 'compose'] as const;

export const DEFAULT_NAME = 'default';
const NAME = /^[a-z0-9][a-z0-9_-]{0,39}$/;

/** Returns the name if it is safe as a directory name, also on file systems that ignore case. Throws `usage`. */
export function parseName(name: string, source = '--name'): string {
  if (NAME.test(name)) return name;
  throw new KvctlError(
    'usage',
    `${source}: expected 1 to 40 of a-z, 0-9, "-" and "_", beginning with a letter or digit, got ${JSON.stringify(name)}; ` +
      `try ${JSON.stringify(suggestName(name))}`,
  );
}

/** Returns the option ` -n NAME` for commands shown in messages, or nothing for the default cluster. */
export function nameOption(name: string): string {
  return name === DEFAULT_NAME ? '' : ` -n ${name}`;
}

function suggestName(name: string): string {
  const folded = name.toLowerCase().replace(/[^a-z0-9_-]+/g, '-');
  return folded.replace(/^[-_]+/, '').slice(0, 40) || 'lab';
}
