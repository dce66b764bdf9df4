// Finds the program's modules. There are the sources, which Node can run directly, and the build that scripts/build.mjs makes of them. An
// installed package has only the build, because Node strips no types below node_modules.
//
//   import { resolveEntry } from '#entry';
//   resolveEntry('node/main')  ->  <root>/src/store/node/main.ts  or  <root>/dist/<build>/node-main.js
//
// In a checkout, `kvctl` runs the build, too, because it starts in half the time. Invariant: it does so only if no file of src/ and no package
// has changed since, and else it runs the sources. The nodes that it starts run from the same place as itself.
// Everything else in a checkout, as the tests, uses the sources.
//
// This file and programs.mjs keep their paths, because a released command that runs during an upgrade looks for them there.

import { ownCache } from './bootstrap/cache-dir.cjs';
import descriptors from './bootstrap/descriptors.cjs';
import { PROGRAMS } from './programs.mjs';

// An `import` of these would read all their members, and so load much that most commands do not need.
const { existsSync, readdirSync, readFileSync, statSync } = process.getBuiltinModule('node:fs');
const { createRequire, registerHooks } = process.getBuiltinModule('node:module');
const { basename, dirname, join } = process.getBuiltinModule('node:path');
const { fileURLToPath, pathToFileURL } = process.getBuiltinModule('node:url');

/** The absolute path of the package's root directory, which holds package.json, Dockerfile and scenarios/. */
export const packageRoot = dirname(dirname(fileURLToPath(import.meta.url)));

export const { inheritedStdio } = descriptors;

const isCheckout = existsSync(join(packageRoot, 'src', 'cli'));

/** The directory of the build that this process runs; null if it runs the sources. */
let build = isCheckout ? null : join(packageRoot, 'dist', readPointer().directory);

/** Lets this process run the build if it is as new as the sources. Must be called before resolveEntry. */
export function preferBuild() {
  if (!isCheckout) return;
  try {
    const { directory, inputs } = readPointer();
    if (inputs.every(isUnchanged)) build = join(packageRoot, 'dist', directory);
  } catch {
    // There is no build, or only a part of one.
  }
}

/** @param {[path: string, size: number, changedMs: number]} file */
function isUnchanged([path, size, changedMs]) {
  // Not `join`, which takes longer than all the rest.
  const now = statSync(`${packageRoot}/${path}`, { throwIfNoEntry: false });
  // Programs can set the time of the last modification, but not that of the last change (ctime).
  return now !== undefined && now.size === size && now.ctimeMs === changedMs;
}

/**
 * Throws if there is no build.
 * @returns {{ directory: string, inputs: [path: string, size: number, changedMs: number][] }}
 */
function readPointer() {
  return JSON.parse(readFileSync(join(packageRoot, 'dist', 'build.json'), 'utf8'));
}

let keepsModules = false;

/** Only modules that the command line loads when it needs them have such names. The other files are programs of their own. */
const CHUNK = /-[\w-]{8}\.js$/;

/**
 * Keeps the modules of the command line in memory. A command that runs for long calls this at its start, because an upgrade may remove the files before
 * it has needed the last of them.
 *
 * It does nothing for a command line that runs from the sources. They import packages, and with any hook, Node 24.4 cannot load a CommonJS
 * package that requires an ES module.
 * @param {string} directory that of the calling module
 */
export function keepModules(directory) {
  if (directory !== build || keepsModules) return;
  keepsModules = true;
  /** @type {Map<string, Buffer>} */
  const kept = new Map();
  /**
   * Whether a file is still there can change at any moment, so it is tried.
   * @template T
   * @param {string} url
   * @param {() => T} next
   * @param {() => T} ours
   * @returns {T}
   */
  const orKept = (url, next, ours) => {
    try {
      return next();
    } catch (error) {
      if (!kept.has(url) || existsSync(fileURLToPath(url))) throw error;
      return ours();
    }
  };
  registerHooks({
    resolve(specifier, context, next) {
      const url = URL.parse(specifier, context.parentURL)?.href ?? specifier;
      return orKept(
        url,
        () => next(specifier, context),
        () => ({ url, format: 'module', shortCircuit: true }),
      );
    },
    load(url, context, next) {
      return orKept(
        url,
        () => next(url, context),
        () => ({ format: 'module', source: kept.get(url), shortCircuit: true }),
      );
    },
  });
  try {
    // All files at once: on a busy machine, an upgrade could replace some of them while they are read one after the other.
    for (const file of readdirSync(directory).filter((name) => CHUNK.test(name)))
      kept.set(pathToFileURL(join(directory, file)).href, readFileSync(join(directory, file)));
  } catch {
    // The upgrade has come already.
  }
}

/** Returns the directory of the build, or of the one that an upgrade has put in its place; null in a process that runs the sources. */
function presentBuild() {
  if (build !== null && !existsSync(build)) build = join(packageRoot, 'dist', readPointer().directory);
  return build;
}

/**
 * Returns the absolute path of a program of programs.mjs. Does not check that the file exists.
 * @param {string} name
 * @returns {string}
 */
export function resolveEntry(name) {
  const build = presentBuild();
  return build === null ? join(packageRoot, 'src', `${PROGRAMS[name]}.ts`) : join(build, `${name.replaceAll('/', '-')}.js`);
}

/**
 * Returns the absolute path of a file of a package, which is read and not imported. scripts/build.mjs has the list of those that are in a build.
 * @param {string} file
 * @returns {string}
 */
export function resolveAsset(file) {
  const build = presentBuild();
  return build === null ? createRequire(import.meta.url).resolve(file) : join(build, 'assets', basename(file));
}

/**
 * Returns the directory of Node's compile cache, which halves the time to load the modules, or null if none can be used. Node's default, in the shared
 * temporary directory, is not safe.
 * @param {NodeJS.ProcessEnv} environment
 * @returns {string | null}
 */
export function compileCache(environment) {
  return environment['NODE_COMPILE_CACHE'] || ownCache(environment);
}
