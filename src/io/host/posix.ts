/** What Linux and macOS have in common. */
import { closeSync, fsyncSync, openSync, promises, renameSync, rmSync, symlinkSync } from 'node:fs';
import { userInfo } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { shellWord, shownShellWord } from '../../lib/text.ts';
import type { Host } from './types.ts';

export const posix = {
  missingFeatures: [],
  timerTickMs: 0,
  quoteForShell: shownShellWord,
  withInputFile: (command, file) => `${command} < ${shownShellWord(file)}`,
  exportLine: (name: string, value: string) => `export ${name}=${shellWord(value)}`,
  failingLine: 'false',
  endOfInputKey: 'Ctrl-D',

  // The kernel records the start time of every process.
  register: () => {},
  signal: ({ pid }, signal) => void process.kill(pid, signal),
  sharesCtrlC: true,
  hasParentEnded: (pid) => process.ppid !== pid,

  homeDirectory,
  stateDirectory,
  isForeign: ({ uid }) => uid !== process.getuid?.(),
  isWritableForAll: ({ mode }) => (mode & 0o002) !== 0,
  isReservedName: () => false,
  syncDirectory,
  syncDirectoryNow,
  syncRename: (file) => syncDirectory(dirname(file)),
  linkDirectory,
  busyFileCodes: [],

  hiddenPortOwner: 'it is in use, and kvctl cannot see by what',
} satisfies Partial<Host>;

/** A service manager may set an empty HOME, which would mean the current directory. */
function homeDirectory({ HOME: home }: NodeJS.ProcessEnv): string {
  return home?.startsWith('/') ? home : userInfo().homedir;
}

/** The XDG specification says that a relative path is to be ignored. */
function stateDirectory(environment: NodeJS.ProcessEnv): string {
  const xdg = environment['XDG_STATE_HOME'];
  return xdg?.startsWith('/') ? xdg : join(homeDirectory(environment), '.local', 'state');
}

async function syncDirectory(directory: string): Promise<void> {
  const handle = await promises.open(directory, 'r');
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

function syncDirectoryNow(directory: string): void {
  const descriptor = openSync(directory, 'r');
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

/** The link is replaced atomically. It is relative, so both can be moved together. */
function linkDirectory(link: string, directory: string): void {
  const tempFile = join(dirname(link), `.${basename(link)}.${basename(directory)}`);
  rmSync(tempFile, { force: true });
  symlinkSync(basename(directory), tempFile);
  renameSync(tempFile, link);
}
