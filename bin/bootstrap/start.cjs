// Runs the command line: with this Node, or, if it is too old, with a newer one. Node 18 can read this file; entry.mjs, which finds the
// program, may need a newer one.
'use strict';
const { closeSync, existsSync, fstatSync } = require('node:fs');
const { dirname, join } = require('node:path');
const { isatty } = require('node:tty');
const { inheritedStdio } = require('./descriptors.cjs');
const fail = require('./fail.cjs');
const { isNewEnough, newerNode, tooOldMessage } = require('./find-node.cjs');
const { system } = require('./system.cjs');

const ROOT = dirname(dirname(__dirname));

function start() {
  process.on('exit', leaveLostTerminal);
  Object.assign(process.env, system.variables);
  // Bun reports a version of Node, but lacks parts of Node that kvctl uses.
  if (process.versions['bun'] !== undefined)
    return refuse('Bun cannot run kvctl, which needs Node.js: install Node.js, and start kvctl without `--bun`');
  if (isBare())
    return refuse(`expected a clone with its packages, got one without: run \`${system.typedNpm} ci --include=dev\` in ${ROOT}`);
  if (isNewEnough()) return run();
  return newerNode().then(runWith, refuseOldNode);
}

/** @param {Error} error says why a newer Node is not available */
function refuseOldNode(error) {
  refuse(tooOldMessage(error));
}

/**
 * Closes what is left of a terminal that was closed. At its end, Node restores the settings of the terminal, and some versions abort if that fails. So kvctl would end with
 * SIGABRT, although it has cleaned up.
 */
function leaveLostTerminal() {
  for (const descriptor of [0, 1, 2]) {
    try {
      // A lost terminal is still a device, but does not answer as a terminal. Closing /dev/null, which is the same, does no harm.
      if (fstatSync(descriptor).isCharacterDevice() && !isatty(descriptor)) closeSync(descriptor);
    } catch {
      // It was closed before.
    }
  }
}

/** Tells a clone in which the packages are missing that the sources import. An installed package has no sources of the command line. */
function isBare() {
  return existsSync(join(ROOT, 'src', 'cli')) && !existsSync(join(ROOT, 'node_modules', 'commander'));
}

/** Returns true for a package from a git URL whose script `prepare` has not run. It has neither sources nor a build. */
function isUnbuilt() {
  return !existsSync(join(ROOT, 'src', 'cli')) && !existsSync(join(ROOT, 'dist', 'build.json'));
}

/** @param {string} message */
function refuse(message) {
  process.stderr.write(`kvctl: ${message}\n`);
  fail();
}

/** Node before 24.15 warns that its SQLite is experimental, which does not concern users of kvctl. */
function hideSqliteWarning() {
  const printers = process.listeners('warning');
  process.removeAllListeners('warning');
  process.on('warning', (warning) => {
    if (warning.name !== 'ExperimentalWarning' || !warning.message.startsWith('SQLite')) for (const print of printers) print(warning);
  });
}

async function run() {
  if (isUnbuilt())
    return refuse(
      'npm has installed kvctl without building it, as it does with the setting ignore-scripts. ' +
        `Run \`${system.typedNpm} ci --no-ignore-scripts\` in your project, which also runs the scripts of its other packages`,
    );
  hideSqliteWarning();
  const { compileCache, preferBuild, resolveEntry } = await import('../entry.mjs');
  const cache = compileCache(process.env);
  if (cache !== null) require('node:module').enableCompileCache(cache);
  preferBuild();
  const { pathToFileURL } = require('node:url');
  const { main } = await import(pathToFileURL(resolveEntry('cli/main')).href);
  process.exitCode = await main(process.argv.slice(2));
}

/**
 * Runs kvctl with another Node and the same arguments, and ends as it does.
 * @param {string} node
 */
function runWith(node) {
  const args = [join(ROOT, 'bin', 'kvctl'), ...process.argv.slice(2)];
  const stdio = inheritedStdio();
  // execve closes all descriptors above 2.
  if (system.hasSignals && process.execve !== undefined && stdio.length === 3) {
    // Node warns that this function is experimental, which does not concern users of kvctl.
    process.removeAllListeners('warning');
    process.execve(node, [node, ...args], process.env);
  }
  // By this variable kvctl knows that it has to end with this process (src/cli/signals.ts).
  const env = { ...process.env, KVCTL_WRAPPER: `${process.pid}` };
  const child = require('node:child_process').spawn(node, args, { stdio, env });
  // What a terminal sends arrives twice, as under npm; src/cli/signals.ts counts it once. On Windows, the console sends
  // Ctrl-C to the child itself, and `kill` would end it without its clean-up.
  for (const signal of /** @type {const} */ (['SIGINT', 'SIGHUP', 'SIGTERM']))
    process.on(signal, () => system.hasSignals && child.kill(signal));
  child.on('error', (error) => refuseOldNode(new Error(`the newer one does not start (${error.message})`)));
  child.on('exit', (code, signal) => {
    if (signal === null) process.exit(code);
    process.removeAllListeners(signal);
    process.kill(process.pid, signal);
  });
}

start();
