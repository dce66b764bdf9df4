/** Migrates a hard state from format 2 to format 3, in memory, because commands also read the file of a node that runs. */
import { checksumOfHardState } from '../checksum.ts';

type Document = Readonly<Record<string, unknown>>;

/**
 * From b4417dc on, format 2 had its checksum as a third name in `openings`, like `checksum:123`. That checksum is moved, and not computed
 * again, so the caller verifies it. Only a file that never had one gets a new one.
 */
export function fromFormat2({ format: _format, ledEpoch: _ledEpoch, openings, ...state }: Document): Document {
  // A file of format 3 in which the number was changed.
  if (!Array.isArray(openings) || 'checksum' in state) return { format: 2 };
  const hasChecksum = openings.length > 2 || String(openings.at(-1)).startsWith('checksum:');
  if (!hasChecksum) return { ...state, format: 3, openings, checksum: checksumOfHardState(openings, state) };
  const checksum = Number(/^checksum:(\d+)$/.exec(openings.at(-1))?.[1]);
  return { ...state, format: 3, openings: openings.slice(0, -1), checksum };
}
