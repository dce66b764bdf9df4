// The user's directory for what kvctl can make again: the compiled modules, and a newer Node. Node 18 can read this file.
'use strict';
const { lstatSync, mkdirSync } = require('node:fs');
const { system } = require('./system.cjs');

/**
 * Returns the directory, or null if none can be used. kvctl runs what it finds there, so it must belong to this user and be closed to others.
 * @param {NodeJS.ProcessEnv} environment
 * @returns {string | null}
 */
function ownCache(environment) {
  try {
    const directory = system.cacheDirectory(environment);
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    // lstat checks the name itself, because another user could change where a symbolic link leads a moment later.
    return system.isPrivate(lstatSync(directory)) ? directory : null;
  } catch {
    return null;
  }
}

module.exports = { ownCache };
