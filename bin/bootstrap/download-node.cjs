// Downloads a Node with npm, which knows the user's registry, proxy and certificates. Node 18 can read this file.
//
// Invariant: a Node is in its place only if it is complete, has the checksum that kvctl was released with, and starts on this machine. So several
// commands may download at a time, and each may be interrupted or killed.
'use strict';
const { execFile } = require('node:child_process');
const { createHash } = require('node:crypto');
const { mkdirSync, mkdtempSync, readdirSync, readFileSync, statSync, writeFileSync } = require('node:fs');
const { rm } = require('node:fs/promises');
const { basename, dirname, join } = require('node:path');
const { moveInPlace, npmEnvironment, system } = require('./system.cjs');

/** @typedef {{ name: string, version: string, integrity: string }} NodePackage */

/** A download has this name until it is complete. */
const UNFINISHED = 'unfinished-node-';

/** A download that is older was killed. */
const LONGEST_MS = 3_600_000;

/** npm also unpacks the archive, so that no other program is needed. */
const UNPACK_OPTIONS = ['--prefix=.', '--no-global', '--no-save', '--no-bin-links', '--no-audit', '--no-package-lock-only', '--offline'];

/** Without a network, npm would wait for more than a minute between its attempts. */
const NPM_OPTIONS = [
  '--json',
  '--ignore-scripts',
  '--no-dry-run',
  '--no-workspaces',
  '--no-update-notifier',
  '--fetch-retry-maxtimeout=1000',
  '--fetch-retry-mintimeout=500',
];

const SIGNALS = ['SIGINT', 'SIGHUP', 'SIGTERM'];

/** `EXIT.interrupted` of src/lib/errors.ts. */
const INTERRUPTED = 105;

/**
 * Puts the Node of a package at the path `node`, below the directory `cache`. Throws an error that says why this failed.
 * @param {NodePackage} wanted
 * @param {string} cache
 * @param {string} node
 * @returns {Promise<void>}
 */
async function downloadNode(wanted, cache, node) {
  await removeKilled(cache);
  const directory = mkdtempSync(join(cache, UNFINISHED));
  const interrupt = new AbortController();
  const onSignal = () => interrupt.abort();
  for (const name of SIGNALS) process.on(name, onSignal);
  try {
    const program = await fetchProgram(wanted, directory, interrupt.signal);
    mkdirSync(dirname(node), { recursive: true });
    await moveInPlace(program, node);
  } finally {
    await tryRemove(directory);
    for (const name of SIGNALS) process.off(name, onSignal);
    if (interrupt.signal.aborted) process.exit(INTERRUPTED);
  }
}

/**
 * Downloads, checks and unpacks the package in an empty directory. Returns the path of its program.
 * @param {NodePackage} wanted
 * @param {string} directory
 * @param {AbortSignal} signal
 * @returns {Promise<string>}
 */
async function fetchProgram({ name, version, integrity }, directory, signal) {
  const options = { cwd: directory, env: npmEnvironment(), signal };
  // Without this file, npm would use the settings of a project in a directory above.
  writeFileSync(join(directory, 'package.json'), '{}');
  const args = ['pack', `${name}@${version}`, '--pack-destination=.', ...NPM_OPTIONS];
  await run('npm could not download one', ...system.npmCommand(args), options).catch((error) => {
    throw new Error(`${error.message}. npm does not read a project's .npmrc for this; npm_config_registry selects another registry`);
  });
  const archive = join(directory, `${name}-${version}.tgz`);
  const found = `sha512-${createHash('sha512').update(readFileSync(archive)).digest('base64')}`;
  if (found !== integrity) throw new Error(`the package ${name}@${version} of npm's registry has a wrong checksum`);
  const unpack = ['install', `./${basename(archive)}`, ...UNPACK_OPTIONS, ...NPM_OPTIONS];
  await run('npm could not unpack the downloaded one', ...system.npmCommand(unpack), options);
  const program = join(directory, 'node_modules', name, 'bin', system.nodeFile);
  const needs = system.nodeNeeds === undefined ? '' : `, which needs ${system.nodeNeeds} or newer,`;
  await run(`the downloaded one${needs} does not start`, program, ['--version'], options);
  return program;
}

/**
 * Runs a program. If it fails, throws `failure` with the reason.
 * @param {string} failure
 * @param {string} program
 * @param {string[]} args
 * @param {{ cwd: string, env: NodeJS.ProcessEnv, signal: AbortSignal }} options
 * @returns {Promise<void>}
 */
function run(failure, program, args, options) {
  return new Promise((resolve, reject) => {
    // npm lists all files of the package. It does not end on SIGTERM while it waits for the network.
    execFile(program, args, { ...options, maxBuffer: Number.POSITIVE_INFINITY, killSignal: 'SIGKILL' }, (error, stdout, stderr) => {
      if (error === null) return resolve();
      const reason = summaryOf(stdout) ?? (stderr.trim() || error.message);
      reject(new Error(`${failure} (${reason.split('\n')[0]})`));
    });
  });
}

/**
 * Returns the error that `npm --json` printed; undefined for any other output.
 * @param {string} stdout
 * @returns {string | undefined}
 */
function summaryOf(stdout) {
  try {
    return JSON.parse(stdout).error.summary;
  } catch {
    return undefined;
  }
}

/** @param {string} cache */
async function removeKilled(cache) {
  for (const name of readdirSync(cache).filter((name) => name.startsWith(UNFINISHED))) {
    const path = join(cache, name);
    const stats = statSync(path, { throwIfNoEntry: false });
    if (stats !== undefined && stats.mtimeMs < Date.now() - LONGEST_MS) await tryRemove(path);
  }
}

/**
 * What is left is removed by a later download. This does not use `rmSync`, which is broken in some old Nodes (system.cjs).
 * @param {string} directory
 */
function tryRemove(directory) {
  return rm(directory, { recursive: true, force: true, maxRetries: 3 }).catch(() => undefined);
}

module.exports = { downloadNode };
