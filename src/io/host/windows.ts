/** Windows, without WSL and without the rights of an administrator. */
import { lstatSync, promises, symlinkSync, unlinkSync } from 'node:fs';
import { userInfo } from 'node:os';
import { isAbsolute, join } from 'node:path';
import { visible } from '../../lib/text.ts';
import { outputOf } from './program-output.ts';
import type { Host, PortOwner } from './types.ts';
import { findProcesses, register, signal } from './windows-processes.ts';

export const windows: Host = {
  missingFeatures: ['databases', 'programs', 'compose', 'pause'],
  // The id is in the registry, and reading it would start a program in every command.
  machineId: () => '',
  isRenamedByNetwork: false,
  cpuQuota: () => null,
  processorWaitMs: () => 0,
  timerTickMs: 1000 / 64,
  quoteForShell,
  // PowerShell has no `<`, and its pipes change the encoding and the ends of lines.
  withInputFile: (command, file) => `cmd /c ${command} '<' ${quoteForShell(file)}`,
  exportLine: (name, value) => `$env:${name} = ${singleQuoted(value)}`,
  failingLine: null,
  // https://github.com/nodejs/node/issues/61397
  endOfInputKey: null,

  register,
  findProcesses,
  signal,
  childrenOf: unavailable,
  processorTimeOfTree: () => null,
  processGroupOf: unavailable,
  hasParentEnded,
  // execa gives a child with pipes a hidden console of its own. A detached child has none, so its children would open windows.
  sharesCtrlC: false,
  isUnderNohup: () => false,
  inheritedFiles: () => [],

  homeDirectory,
  stateDirectory,
  // Node cannot read owners or access control lists. The list of a user's profile excludes other users.
  isForeign: () => false,
  isWritableForAll: () => false,
  isReservedName: (name) => /^(?:con|prn|aux|nul|com\d|lpt\d)$/i.test(name),
  // Windows documents no way to sync a directory. NTFS records changes of names in its journal, on which SQLite relies, too.
  syncDirectory: async () => {},
  syncDirectoryNow: () => {},
  syncRename,
  linkDirectory,
  processesUsing: () => null,
  processesWithDeletedLog: () => null,
  // A directory is not empty while a deleted file in it is still open.
  busyFileCodes: ['EPERM', 'EACCES', 'EBUSY', 'ENOTEMPTY'],
  plainTarOptions: [],

  // The path is absolute, because Windows would search the current directory first.
  portOwner: (port) => parseNetstat(outputOf(join(process.env['SystemRoot'] ?? 'C:\\Windows', 'System32', 'netstat.exe'), ['-ano']), port),
  hiddenPortOwner: 'it is in use, or Windows has reserved it (`netsh interface ipv4 show excludedportrange protocol=tcp`)',
  mayListen: () => true,
};

function unavailable(): never {
  throw new Error('a feature that Windows lacks was not refused');
}

/**
 * Double quotes work in PowerShell and in cmd, unless the word has a character that one of them interprets there. Such a word is quoted
 * for PowerShell, which also treats typographic quotes as quotes.
 */
function quoteForShell(word: string): string {
  if (visible(word) !== word) return `"${Array.from(word, escapeInDoubleQuotes).join('')}"`;
  // PowerShell splits a word like -a.b into two arguments.
  if (/^[\w+=:./\\-]+$/.test(word) && !/^-\w.*[.:]/.test(word)) return word;
  return /[$`"%“-„]|\\$/.test(word) ? singleQuoted(word) : `"${word}"`;
}

/** Writes a control character as an expression, because PowerShell 5.1 has escapes for only a few. */
function escapeInDoubleQuotes(character: string): string {
  return visible(character) === character ? character.replace(/[$`"“-„]/, '`$&') : `$([char]${character.charCodeAt(0)})`;
}

function singleQuoted(word: string): string {
  return `'${word.replace(/['‘-‛]/g, '$&$&')}'`;
}

/** `process.ppid` does not change when the parent ends. Signal 0 only tests whether a process exists. */
function hasParentEnded(pid: number): boolean {
  try {
    return !process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ESRCH';
  }
}

function homeDirectory({ USERPROFILE: profile = '' }: NodeJS.ProcessEnv): string {
  return isAbsolute(profile) ? profile : userInfo().homedir;
}

function stateDirectory(environment: NodeJS.ProcessEnv): string {
  const local = environment['LOCALAPPDATA'] ?? '';
  return isAbsolute(local) ? local : join(homeDirectory(environment), 'AppData', 'Local');
}

/** Flushing a file also writes its metadata. It must be open for writing. */
async function syncRename(file: string): Promise<void> {
  const handle = await promises.open(file, 'r+');
  await handle.sync().finally(() => handle.close());
}

/** A junction needs no privilege, unlike a symbolic link. A rename cannot replace it. */
function linkDirectory(link: string, directory: string): void {
  if (lstatSync(link, { throwIfNoEntry: false })?.isSymbolicLink()) unlinkSync(link);
  symlinkSync(directory, link, 'junction');
}

/** Parses lines like `TCP  127.0.0.1:8000  0.0.0.0:0  LISTENING  412`. The state is translated, but only a listener has the remote port 0. */
export function parseNetstat(text: string, port: number): PortOwner | null {
  const rows = text.split('\n').map((line) => line.trim().split(/\s+/));
  const row = rows.find(([protocol, local, remote]) => protocol === 'TCP' && local?.endsWith(`:${port}`) && remote?.endsWith(':0'));
  const pid = Number(row?.at(-1));
  return pid > 0 ? { pid, command: 'a process' } : null;
}
