// Makes dist/: the programs of kvctl, each with the packages that it needs. So an installed kvctl brings no tree of packages, and starts
// quickly. Packages are bundled as they are: nothing edits them.
//
//   node scripts/build.mjs            also: npm run build
//   node scripts/build.mjs TARGET     only what the image of a node has, into the directory TARGET (Dockerfile)
//
//   dist/build.json                   the name of the newest build, and what it was made of, so that a checkout never runs old code (bin/entry.mjs)
//   dist/BUILD/cli-main.js, …         the command line, with chunks that it loads when it needs them
//   dist/BUILD/node-main.js, …        what a cluster runs, each program in one file
//   dist/BUILD/assets/                fonts
//   dist/BUILD/LICENSES.txt           the licences of the packages in the programs
//
// A build gets its own directory, and build.json names it when it is complete. So a killed build, or two at a time, do no harm.
//
// Invariant: a program of a cluster, and each thread, loads no file after its start, because it runs on when an upgrade removes this directory.
import { randomUUID } from 'node:crypto';
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { basename, dirname, join, relative } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { PROGRAMS } from '../bin/programs.mjs';
import { licencesOf } from './licences.mjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const dist = join(root, 'dist');
const require = createRequire(import.meta.url);

/** It loads most commands and packages on demand. */
const COMMAND_LINE = 'cli/main';

/**
 * Node takes longer to load many small files than one large file, so the code that runs most often is kept in three chunks. Each has
 * the modules that match, and all that they import. A single chunk would double the time of `kvctl --help`.
 * @type {import('rolldown').CodeSplittingGroup[]}
 */
const CHUNK_GROUPS = [
  { name: 'start', tags: ['$initial'] },
  { name: 'requests', test: /[\\/]src[\\/]cli[\\/](?:commands[\\/](?:get|put)|output[\\/]output)\.ts$/ },
  { name: 'inspection', test: /[\\/]src[\\/]cli[\\/](?:commands[\\/]status|other-clusters)\.ts$/ },
];

/** A node, and the thread in which it writes. */
const NODE = ['node/main', 'node/store/sqlite-worker'];

/** What runs for long, so that an upgrade may come meanwhile. */
const SINGLE_FILES = Object.keys(PROGRAMS).filter((program) => program !== COMMAND_LINE);

/** The files of packages that are read and not imported, as `resolveAsset` names them. */
const ASSETS = ['dejavu-fonts-ttf/ttf/DejaVuSansCondensed.ttf', 'dejavu-fonts-ttf/ttf/DejaVuSansCondensed-Bold.ttf'];

/** `#entry` is bin/entry.mjs itself. resvg has a binary for each system. The others are optional parts of packages, which do without them. */
const NOT_BUNDLED = ['#entry', '@resvg/resvg-js', 'canvas', 'pg-native'];

/** Koa's packages install four copies of this table of media types, 0.2 MB each. A program gets only the one that npm has put at the top. */
const MEDIA_TYPES = join(root, 'node_modules', 'mime-db');
const ALIASES = existsSync(MEDIA_TYPES) ? { 'mime-db': MEDIA_TYPES } : {};

/** Decide about a build, besides the sources. npm writes the last one whenever it changes a package. */
const RECIPE = [
  'package.json',
  'tsconfig.json',
  'scripts/build.mjs',
  'scripts/licences.mjs',
  'bin/programs.mjs',
  'node_modules/.package-lock.json',
];

/** Keeps a build that was replaced out of the package. */
const REPLACED = '.npmignore';

/** How long a build is kept after it was replaced. */
const KEPT_MS = 24 * 3_600_000;

/** Some file systems note the time of a change in steps of two seconds. */
const COARSEST_MS = 2_000;

async function build() {
  // An installed package has a build, and no sources.
  if (!existsSync(join(root, 'src', 'cli'))) return;
  if (!existsSync(join(root, 'node_modules', 'rolldown'))) {
    // The context of the image lacks this file.
    const { default: bootstrap } = await import('../bin/bootstrap/system.cjs');
    process.stderr.write(
      `kvctl cannot be built, because the packages for development are missing: run \`${bootstrap.system.typedNpm} ci --include=dev\`\n`,
    );
    process.exitCode = 1;
    return;
  }
  const directory = join(dist, `build-${randomUUID().slice(0, 8)}`);
  mkdirSync(directory, { recursive: true });
  try {
    // The clock of a file server may differ from that of this machine.
    const begunMs = statSync(directory).ctimeMs;
    const begunAt = performance.now();
    const packages = await writePrograms(directory);
    writeFileSync(join(directory, 'LICENSES.txt'), licencesOf(packages));
    const inputs = stampsOf([...filesIn(join(root, 'src')), ...RECIPE.map((path) => join(root, path))]);
    const newest = inputs.reduce((newest, input) => (input[2] > newest[2] ? input : newest));
    if (newest[2] >= begunMs) throw new Error(`${newest[0]} was changed during the build: run it again`);
    // A file that was changed just before could be changed again without getting another time.
    await delay(Math.max(0, newest[2] + COARSEST_MS - begunMs - (performance.now() - begunAt)));
    publish(basename(directory), inputs);
  } catch (error) {
    rmSync(directory, { recursive: true, force: true });
    throw error;
  }
}

/**
 * Writes what an image has: the program of a node, made of the sources or taken from the build of an installed package, and its health check.
 * @param {string} target
 */
async function writeImage(target) {
  const programs = join(target, 'node');
  mkdirSync(programs, { recursive: true });
  if (existsSync(join(root, 'src', 'store', 'node'))) {
    const files = [];
    for (const program of NODE) files.push(...(await bundle(programs, program)));
    writeFileSync(join(target, 'LICENSES.txt'), licencesOf(files));
  } else {
    const { directory } = JSON.parse(readFileSync(join(dist, 'build.json'), 'utf8'));
    for (const file of NODE.map((program) => `${nameOf(program)}.js`)) copyFileSync(join(dist, directory, file), join(programs, file));
    copyFileSync(join(dist, directory, 'LICENSES.txt'), join(target, 'LICENSES.txt'));
  }
  // People's own manifests name this path.
  renameSync(join(programs, 'node-main.js'), join(programs, 'main.js'));
  const { name, version, license } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  writeFileSync(
    join(target, 'package.json'),
    `${JSON.stringify({ name: `${name}-node`, version, license, private: true, type: 'module' })}\n`,
  );
  copyFileSync(join(root, 'docker', 'health'), join(target, 'health'));
  // Sets the mode explicitly, because file systems without modes (a checkout on Windows) lose it.
  chmodSync(join(target, 'health'), 0o755);
}

/**
 * Writes the programs and assets. Returns the files that are in them.
 * @param {string} directory
 * @returns {Promise<string[]>}
 */
async function writePrograms(directory) {
  const files = await bundle(directory, COMMAND_LINE);
  for (const program of SINGLE_FILES) files.push(...(await bundle(directory, program)));
  mkdirSync(join(directory, 'assets'));
  for (const asset of ASSETS) {
    const file = require.resolve(asset);
    copyFileSync(file, join(directory, 'assets', basename(asset)));
    files.push(file);
  }
  return files;
}

/**
 * Returns the files that were bundled.
 * @param {string} directory
 * @param {string} program
 * @returns {Promise<string[]>}
 */
async function bundle(directory, program) {
  const { rolldown } = await import('rolldown');
  /** @type {string[]} */
  const files = [];
  const made = await rolldown({
    cwd: root,
    input: { [nameOf(program)]: sourceOf(program) },
    platform: 'node',
    external: NOT_BUNDLED,
    resolve: { alias: ALIASES },
    preserveEntrySignatures: 'allow-extension',
    plugins: [
      program === COMMAND_LINE && lazyBuiltins(),
      {
        name: 'list-files',
        buildEnd() {
          files.push(...this.getModuleIds());
        },
      },
    ],
    // A package makes functions with given names by `eval`. A module that one program needs at once, another may need late.
    checks: { eval: false, ineffectiveDynamicImport: false },
    // Otherwise the build succeeds, and the command that needs the package fails.
    onLog(level, log, print) {
      if (log.code === 'UNRESOLVED_IMPORT') throw new Error(`a package is missing: run \`npm ci\`\n${log.message}`);
      print(level, log);
    },
  });
  await made.write({
    dir: directory,
    entryFileNames: '[name].js',
    chunkFileNames: '[name]-[hash].js',
    codeSplitting: program === COMMAND_LINE && { groups: CHUNK_GROUPS },
    // Node says nothing of old functions that packages call, but takes a package in a program for the program.
    banner: ({ isEntry }) => (isEntry ? 'process.noDeprecation = true;' : ''),
    // With any other character, the text of a program takes twice the memory.
    charset: 'ascii',
    minify: 'dce-only',
    comments: false,
  });
  await made.close();
  return files;
}

/**
 * An `import` of a module of Node reads all its members, and some members load more code when they are read: `WebSocket` of
 * `node:http` loads Node's own copy of undici. This plugin resolves such imports to a CommonJS module, whose members are read only
 * when they are used.
 * @returns {import('rolldown').Plugin}
 */
function lazyBuiltins() {
  const prefix = '\0builtin:';
  return {
    name: 'lazy-builtins',
    resolveId(specifier, _importer, { kind }) {
      // The bundler's own helpers import `node:module` before any CommonJS module can run.
      const isReplaced = kind === 'import-statement' && isBuiltin(specifier) && specifier !== 'node:module';
      return isReplaced ? `${prefix}${specifier}` : null;
    },
    load: (id) => (id.startsWith(prefix) ? `module.exports = process.getBuiltinModule('${id.slice(prefix.length)}');` : null),
  };
}

/** @param {string} program */
function sourceOf(program) {
  return join(root, 'src', `${PROGRAMS[program]}.ts`);
}

/**
 * Returns the name by which a program is found: by resolveEntry, or, for a thread, beside the module that starts it.
 * @param {string} program
 */
function nameOf(program) {
  return program.endsWith('-worker') ? basename(program) : program.replaceAll('/', '-');
}

/** @param {string} directory */
function filesIn(directory) {
  const entries = readdirSync(directory, { recursive: true, withFileTypes: true });
  return entries.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
}

/**
 * Returns path, size and time of the last change of each file that exists.
 * @param {readonly string[]} files
 * @returns {[path: string, size: number, changedMs: number][]}
 */
function stampsOf(files) {
  return files.flatMap((file) => {
    const stats = statSync(file, { throwIfNoEntry: false });
    return stats === undefined ? [] : [[relative(root, file), stats.size, stats.ctimeMs]];
  });
}

/**
 * Makes this the newest build. Others stay for a day after they were replaced, because a command that runs may still load parts of them, or a
 * build be under way.
 * @param {string} name
 * @param {ReturnType<typeof stampsOf>} inputs
 */
function publish(name, inputs) {
  rmSync(join(dist, name, REPLACED), { force: true });
  const unfinished = join(dist, name, 'build.json');
  writeFileSync(unfinished, `${JSON.stringify({ directory: name, inputs })}\n`);
  renameSync(unfinished, join(dist, 'build.json'));
  for (const file of readdirSync(dist).filter((file) => file !== name && file !== 'build.json')) {
    const path = join(dist, file);
    const changedMs = statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? Date.now();
    if (changedMs < Date.now() - KEPT_MS) rmSync(path, { recursive: true, force: true });
    else if (existsSync(path)) writeFileSync(join(path, REPLACED), '*\n');
  }
}

const [target] = process.argv.slice(2);
await (target === undefined ? build() : writeImage(target));
