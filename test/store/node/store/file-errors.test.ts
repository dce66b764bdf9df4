import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { storageError } from '../../../../src/store/node/store/file-errors.ts';
import { makeTempDirectory } from './model.ts';

const DIRECTORY = '/home/ada/clusters/two/data/n2';
const FILE = `${DIRECTORY}/data.sqlite`;

/** An error as Node throws it: SQLite's have a number, which may be an extended code, and the others a name. */
function thrown(code: number | string): Error {
  return Object.assign(new Error('in its words'), typeof code === 'number' ? { code: 'ERR_SQLITE_ERROR', errcode: code } : { code });
}

test.each([
  [13, 'the disk is full: free some space on it'],
  ['ENOSPC', 'the disk is full: free some space on it'],
  [5, 'another program has this file open: close it there'],
  [517, 'another program has this file open: close it there'],
  [1034, 'the disk reports errors: check it, or move the data to another disk'],
  [778, 'a disk quota is exceeded, or the disk is faulty: free some space, or check the disk'],
  ['EIO', 'the disk reports errors: check it, or move the data to another disk'],
  ['EROFS', 'the file system is read-only: mount it writable'],
  ['EACCES', 'this user has no permission: correct the owner and the mode of the file and its directory'],
  ['EMFILE', 'too many files are open: raise the limit that `ulimit -n` shows'],
])('error %s names its own cause, and what helps against it', (code, words) => {
  const { message } = storageError('write', FILE, thrown(code));
  expect(message).toBe(`expected to write ${FILE}, got "in its words" because ${words}, then run \`kvctl restart -n two n2\``);
});

test('a damaged file is named by its node, with the command that fills it again', () => {
  expect(storageError('read', FILE, thrown(11)).message).toBe(
    `the data of n2 are damaged: in its words (${FILE}). Remove them with \`kvctl restart -n two n2 --purge\`, and the other nodes send them again`,
  );
});

test('if SQLite cannot open a file and does not say why, the system is asked', async () => {
  const directory = join(await makeTempDirectory(), 'data');
  const error = () => storageError('open', join(directory, 'data.sqlite'), thrown(14)).message;
  expect(error()).toContain('because the file or its directory is missing: put it back, then restart the node');
  mkdirSync(directory);
  expect(error()).toContain('because the file or its directory is missing');
});
