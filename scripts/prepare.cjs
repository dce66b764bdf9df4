// npm runs this after `npm ci`, before `npm pack`, and when it installs kvctl from git. It builds kvctl. If the machine's Node is too old, it
// first links a newer one as node_modules/.bin/node, which `npm run` and `npx` then use. Node 18 can read this file.
'use strict';
const { spawnSync } = require('node:child_process');
const { existsSync, mkdirSync, promises } = require('node:fs');
const { basename, delimiter, dirname, join } = require('node:path');
const { CLONE_DIRECTORY, isNewEnough, newerNode, tooOldMessage } = require('../bin/bootstrap/find-node.cjs');
const { linkOrCopy, npmEnvironment, system } = require('../bin/bootstrap/system.cjs');

const ROOT = dirname(__dirname);
const BIN = join(ROOT, 'node_modules', '.bin');

/** @returns {Promise<number>} the exit code */
async function prepare() {
  // An installed package has a build, and no sources.
  if (!existsSync(join(ROOT, 'src', 'cli'))) return 0;
  // Without packages, the build only says how to install them.
  if (isNewEnough() || !existsSync(BIN)) return build(process.execPath);
  mkdirSync(CLONE_DIRECTORY, { recursive: true });
  const downloaded = await newerNode(CLONE_DIRECTORY).catch((error) => {
    throw new Error(tooOldMessage(error));
  });
  const node = await linkIntoClone(downloaded);
  return installSkippedPackages(node) || build(node);
}

/**
 * Returns the path in the clone. That is a hard link or a copy, so the clone still works after the cache was deleted.
 * @param {string} downloaded
 */
async function linkIntoClone(downloaded) {
  const node = join(CLONE_DIRECTORY, basename(dirname(downloaded)), system.nodeFile);
  if (!existsSync(node)) {
    mkdirSync(dirname(node), { recursive: true });
    await linkOrCopy(downloaded, node);
  }
  await promises.rm(join(BIN, system.nodeFile), { force: true });
  await system.linkProgram(node, join(BIN, system.nodeFile));
  return node;
}

/**
 * npm skips optional packages that require a newer Node than its own, such as the bundler's binary on Node 18. Returns the exit code.
 * @param {string} node
 */
function installSkippedPackages(node) {
  if (spawnSync(node, ['--eval', 'import("rolldown")'], { cwd: ROOT }).status === 0) return 0;
  const options = ['--no-save', '--no-global', '--no-dry-run', '--include=dev', '--ignore-scripts', '--no-audit', '--no-fund'];
  process.env['PATH'] = `${dirname(node)}${delimiter}${process.env['PATH']}`;
  const args = ['install', '--prefix=.', ...options];
  const script = process.env['npm_execpath'] ?? '';
  // On Windows, the command `npm` would use the old Node beside it, whatever PATH says.
  const [program, words] = basename(script) === 'npm-cli.js' ? [node, [script, ...args]] : system.npmCommand(args);
  return spawnSync(program, words, { cwd: ROOT, env: npmEnvironment(), stdio: ['ignore', 'ignore', 'inherit'] }).status ?? 1;
}

/** @param {string} node */
function build(node) {
  return spawnSync(node, [join(__dirname, 'build.mjs')], { stdio: 'inherit' }).status ?? 1;
}

prepare().then(
  (exitCode) => {
    process.exitCode = exitCode;
  },
  (error) => {
    process.stderr.write(`kvctl: ${error.message}\n`);
    process.exitCode = 1;
  },
);
