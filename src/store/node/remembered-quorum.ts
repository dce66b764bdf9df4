/**
 * Stores the WRITE_QUORUM of a node's last start in its data directory, so that the next start can tell whether it has changed.
 *
 * Unlike the loss of the hard state, that of this file endangers no write.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseJson } from '../../lib/text.ts';
import { formatVersion, parseVersion, type Version } from '../core/version.ts';
import { replaceFile, untilFilesOpen } from './store/directory.ts';

const FILE = 'write-quorum.json';

export interface RememberedQuorum {
  readonly quorum: number;
  /** While the value is not applied yet: `setAt` of the cluster's setting that it is to replace. Otherwise null. */
  readonly replaces: Version | null;
}

/** Returns null if there is no file. Throws if it cannot be read, or is damaged. */
export async function loadRememberedQuorum(dataDir: string): Promise<RememberedQuorum | null> {
  const file = join(dataDir, FILE);
  const text = await readFile(file, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return null;
    throw error;
  });
  if (text === null) return null;
  const { write_quorum: quorum, replaces } = (parseJson(text) ?? {}) as Readonly<Record<string, unknown>>;
  const version = typeof replaces === 'string' ? parseVersion(replaces) : null;
  if (typeof quorum === 'number' && Number.isInteger(quorum) && (replaces === null || version !== null))
    return { quorum, replaces: version };
  throw new Error(`${file} is damaged`);
}

/** Resolves when the value is durable. After a crash, the file has either the old or the new one. */
export async function saveRememberedQuorum(dataDir: string, { quorum, replaces }: RememberedQuorum): Promise<void> {
  await untilFilesOpen(() =>
    replaceFile(join(dataDir, FILE), `${JSON.stringify({ write_quorum: quorum, replaces: replaces && formatVersion(replaces) })}\n`),
  );
}
