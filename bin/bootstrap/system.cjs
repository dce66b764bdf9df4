// What differs between operating systems before src/io/host can be loaded. Node 18 can read this file.
'use strict';
const { copyFileSync, linkSync, renameSync, symlinkSync } = require('node:fs');
const { userInfo } = require('node:os');
const { dirname, isAbsolute, join, relative } = require('node:path');

/**
 * @typedef {object} System
 * @property {string} oldestNode the oldest version that runs kvctl
 * @property {number[]} brokenMajors newer major versions that do not
 * @property {Record<string, string>} variables set for every command
 * @property {string} nodeFile the name of Node's program
 * @property {boolean} hasSignals true if a process can replace its program, and forward signals
 * @property {(environment: NodeJS.ProcessEnv) => string} cacheDirectory
 * @property {(stats: import('node:fs').Stats) => boolean} isPrivate
 * @property {(args: string[]) => [string, string[]]} npmCommand the arguments must not need quotes
 * @property {(program: string, link: string) => void} linkProgram
 */

/** @type {System} */
const POSIX = {
  oldestNode: require('../../package.json').config.node,
  brokenMajors: [],
  variables: {},
  nodeFile: 'node',
  hasSignals: true,
  cacheDirectory: ({ XDG_CACHE_HOME, HOME }) =>
    join(absolute(XDG_CACHE_HOME) ?? join(absolute(HOME) ?? userInfo().homedir, '.cache'), 'kvctl'),
  isPrivate: ({ uid, mode }) => uid === process.getuid?.() && (mode & 0o077) === 0,
  npmCommand: (args) => ['npm', args],
  linkProgram: (program, link) => symlinkSync(relative(dirname(link), program), link),
};

/** @type {System} */
const WINDOWS = {
  // In earlier versions of 24 and 25, `rmSync` crashes or deletes nothing if a path has accents (https://github.com/nodejs/node/pull/61108).
  oldestNode: '24.14.0',
  brokenMajors: [25],
  // Otherwise a `docker.exe` in the current directory would be preferred to the one in PATH.
  variables: { NoDefaultCurrentDirectoryInExePath: '1' },
  nodeFile: 'node.exe',
  hasSignals: false,
  cacheDirectory: ({ LOCALAPPDATA }) => join(absolute(LOCALAPPDATA) ?? join(userInfo().homedir, 'AppData', 'Local'), 'kvctl', 'cache'),
  // The access control list of a user's profile excludes other users.
  isPrivate: () => true,
  // npm is a batch file, which only cmd can run.
  npmCommand: (args) => [process.env['ComSpec'] ?? 'cmd.exe', ['/d', '/c', 'npm', ...args]],
  // A symbolic link needs a privilege.
  linkProgram: linkOrCopy,
};

/**
 * An empty or relative variable would mean the current directory.
 * @param {string | undefined} path
 */
function absolute(path) {
  return path !== undefined && isAbsolute(path) ? path : undefined;
}

/**
 * Creates a hard link, or a copy on another file system.
 * @param {string} file
 * @param {string} target
 */
function linkOrCopy(file, target) {
  try {
    linkSync(file, target);
  } catch {
    copyFileSync(file, `${target}.unfinished`);
    renameSync(`${target}.unfinished`, target);
  }
}

module.exports = { linkOrCopy, system: process.platform === 'win32' ? WINDOWS : POSIX };
