/** Tells whether a submission has changed since it was graded: by the names and the contents of its files, and not by their times. */
import { createHash, type Hash } from 'node:crypto';
import { closeSync, type Dirent, openSync, readdirSync, readlinkSync, readSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** What changes without the submission: the history of its versions, and what programs write when they run. */
const IGNORED = new Set(['.git', '.DS_Store', '__pycache__', '.pytest_cache']);
const CHUNK_BYTES = 2 ** 20;

/** Returns a text that is equal for directories with the same files. */
export function filesDigest(root: string): string {
  const hash = createHash('sha256');
  addDirectory(hash, root, '');
  return hash.digest('hex');
}

function addDirectory(hash: Hash, root: string, path: string): void {
  for (const entry of entriesOf(join(root, path))) {
    const name = join(path, entry.name);
    // A name cannot contain this character, so that no two lists of files give the same text.
    hash.update(`${name}\0`);
    if (entry.isDirectory()) addDirectory(hash, root, name);
    else if (entry.isSymbolicLink()) hash.update(readlinkSync(join(root, name)));
    else if (entry.isFile()) addFile(hash, join(root, name));
    hash.update('\0');
  }
}

/** A directory that cannot be read counts as an empty one. */
function entriesOf(directory: string): readonly Dirent[] {
  try {
    const entries = readdirSync(directory, { withFileTypes: true }).filter(({ name }) => !IGNORED.has(name));
    return entries.sort((a, b) => (a.name < b.name ? -1 : 1));
  } catch {
    return [];
  }
}

function addFile(hash: Hash, file: string): void {
  let descriptor: number;
  try {
    descriptor = openSync(file, 'r');
  } catch {
    hash.update('closed');
    return;
  }
  try {
    const { size, mode } = statSync(file);
    hash.update(`${size} ${mode & 0o111}\0`);
    const chunk = Buffer.alloc(Math.min(CHUNK_BYTES, size));
    for (let count = readSync(descriptor, chunk); count > 0; count = readSync(descriptor, chunk)) hash.update(chunk.subarray(0, count));
  } finally {
    closeSync(descriptor);
  }
}
