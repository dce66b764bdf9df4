// What differs between operating systems before src/io/host can be loaded. Node 18 can read this file.
'use strict';
const { copyFileSync, existsSync, linkSync, renameSync, symlinkSync } = require('node:fs');
const { userInfo } = require('node:os');
const { dirname, isAbsolute, join, relative } = require('node:path');

/**
 * @typedef {object} System
 * @property {string} oldestNode the oldest version that runs kvctl
 * @property {number[]} brokenMajors newer major versions that do not
 * @property {Record<string, string>} variables set for every command
 * @property {string} [nodeNeeds] the oldest version of the system on which the downloaded Node starts
 * @property {string} nodeFile the name of Node's program
 * @property {string} typedNpm how a user starts npm
 * @property {boolean} hasSignals true if a process can replace its program, and forward signals
 * @property {(environment: NodeJS.ProcessEnv) => string} cacheDirectory
 * @property {(stats: import('node:fs').Stats) => boolean} isPrivate
 * @property {(args: string[]) => [string, string[]]} npmCommand the arguments must not need quotes
 * @property {(program: string, link: string) => void | Promise<void>} linkProgram
 */

/** @type {System} */
const POSIX = {
  oldestNode: require('../../package.json').config.node,
  brokenMajors: [],
  variables: {},
  nodeFile: 'node',
  typedNpm: 'npm',
  hasSignals: true,
  cacheDirectory: ({ XDG_CACHE_HOME, HOME }) =>
    join(absolute(XDG_CACHE_HOME) ?? join(absolute(HOME) ?? userInfo().homedir, '.cache'), 'kvctl'),
  isPrivate: ({ uid, mode }) => uid === process.getuid?.() && (mode & 0o077) === 0,
  npmCommand: (args) => ['npm', args],
  linkProgram: (program, link) => symlinkSync(relative(dirname(link), program), link),
};

/** @type {System} */
const UNIX = process.platform === 'darwin' ? { ...POSIX, nodeNeeds: 'macOS 13.5' } : POSIX;

/** @type {System} */
const WINDOWS = {
  // In earlier versions of 24 and 25, `rmSync` crashes or deletes nothing if a path has accents (https://github.com/nodejs/node/pull/61108).
  // Before 24.16, opening a connection can crash the process (https://github.com/nodejs/node/issues/63620).
  oldestNode: '24.16.0',
  brokenMajors: [25],
  // Otherwise a `docker.exe` in the current directory would be preferred to the one in PATH.
  variables: { NoDefaultCurrentDirectoryInExePath: '1' },
  nodeFile: 'node.exe',
  // By default, PowerShell refuses to run npm.ps1.
  typedNpm: 'npm.cmd',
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
async function linkOrCopy(file, target) {
  try {
    linkSync(file, target);
  } catch {
    copyFileSync(file, `${target}.unfinished`);
    await moveInPlace(`${target}.unfinished`, target);
  }
}

/**
 * Another command may have been faster. A virus scanner may block a new program for some seconds.
 * @param {string} program
 * @param {string} node
 */
async function moveInPlace(program, node) {
  for (let attempt = 1; !existsSync(node); attempt += 1) {
    try {
      renameSync(program, node);
    } catch (error) {
      if (attempt === 50) throw error;
      await new Promise((resolve) => setTimeout(resolve, 200));
    }
  }
}

/**
 * Returns the variables for an npm that a script of npm starts. npm passes `allow-scripts` of an .npmrc to scripts as a variable, and
 * `npm install` refuses it in this form (https://github.com/npm/cli/issues/9783).
 * @returns {NodeJS.ProcessEnv}
 */
function npmEnvironment() {
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^npm_config_allow[-_]scripts$/i.test(name)));
}

module.exports = { linkOrCopy, moveInPlace, npmEnvironment, system: process.platform === 'win32' ? WINDOWS : UNIX };
