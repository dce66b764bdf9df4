// The user's directory for what kvctl can make again: the compiled modules, and a newer Node. Node 18 can read this file.
'use strict';
const { lstatSync, mkdirSync } = require('node:fs');
const { userInfo } = require('node:os');
const { join } = require('node:path');

/**
 * Returns the directory, or null if none can be used. kvctl runs what it finds there, so it must belong to this user and be closed to others.
 * @param {NodeJS.ProcessEnv} environment
 * @returns {string | null}
 */
function ownCache(environment) {
  const xdg = environment['XDG_CACHE_HOME'];
  const home = environment['HOME'];
  try {
    // An empty variable would mean the current directory.
    const own = home?.startsWith('/') ? home : userInfo().homedir;
    const directory = join(xdg?.startsWith('/') ? xdg : join(own, '.cache'), 'kvctl');
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    // lstat checks the name itself, because another user could change where a symbolic link leads a moment later.
    const { uid, mode } = lstatSync(directory);
    return uid === process.getuid?.() && (mode & 0o077) === 0 ? directory : null;
  } catch {
    return null;
  }
}

module.exports = { ownCache };
