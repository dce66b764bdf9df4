/** The paths of results, as the command line prints them. */

import { isAbsolute, relative } from 'node:path';
import { host } from '../../io/host/host.ts';
import { workingDirectory } from '../../io/working-directory.ts';

/** Returns a path below the current directory as a relative one, so that it fits a line. */
export function shortPath(path: string): string {
  const directory = workingDirectory();
  if (directory === null) return path;
  const short = relative(directory, path);
  return short === '' || /^[.-]/.test(short) || isAbsolute(short) ? path : short;
}

/** Returns a folder as a word of a command. */
export function folderWord(dir: string): string {
  return host.quoteForShell(shortPath(dir));
}
