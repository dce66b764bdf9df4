/**
 * `npm run check:core`: shows that the core of kvctl is complete without its extensions.
 *
 * It copies the project without src/extensions, test/extensions and the lines that name them. In the copy it checks the types, looks for
 * files that only an extension reaches, builds, and runs the main commands on real nodes.
 * With `--tests`, it then runs the tests of the core that need only Node. The working tree is not changed.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { packageRoot } from '#entry';
import { EXIT } from '../src/lib/errors.ts';

const OF_EXTENSION = /^(?:src|test)\/extensions\//;
/** The files that name an extension, each in one line: the list of the extensions, and that of the programs of a build. */
const LISTS = ['src/commands.ts', 'bin/programs.mjs'];
/** Only the pages import these files, but the tests of the store use them, too. */
const SIMULATION = 'src/cluster/simulation/**';
/** A busy machine makes a measurement inconclusive. */
const MEASURED = [EXIT.ok, EXIT.inconclusive];

/** These files test the manual, or go through every command and option that the help of the whole program lists. */
const FILES_OF_WHOLE_PROGRAM = [
  'test/released/manual-names.test.ts',
  'test/cli/advised-commands.test.ts',
  'test/cli/options/remote.test.ts',
  'test/cli/select-cluster.integration.test.ts',
  'test/cli/used-options.integration.test.ts',
  'test/cli/golden/used-options',
];
/** The tests whose names begin with these words compare the text of the help. */
const TESTS_OF_WHOLE_PROGRAM = ['docs/commands.md', 'short-help.txt', 'usage.txt'];

const { values: options } = parseArgs({ options: { tests: { type: 'boolean', default: false } } });

function copyCore(copy: string): void {
  const files = execFileSync('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], {
    cwd: packageRoot,
    encoding: 'utf8',
  });
  for (const file of files.split('\0')) {
    const source = join(packageRoot, file);
    if (file !== '' && !OF_EXTENSION.test(file) && existsSync(source)) cpSync(source, join(copy, file));
  }
  symlinkSync(join(packageRoot, 'node_modules'), join(copy, 'node_modules'), 'junction');
  for (const list of LISTS.map((file) => join(copy, file))) {
    const lines = readFileSync(list, 'utf8').split('\n');
    const kept = lines.filter((line) => !/'(?:\.\/)?extensions\//.test(line)).join('\n');
    writeFileSync(list, kept.replace(/(?<=Extension\[\] = )\[.*\]/, '[]'));
  }
}

/** Runs Node in the copy, and throws unless it ends with one of `exitCodes`. */
function run(copy: string, words: string, exitCodes: readonly number[] = [EXIT.ok]): void {
  process.stdout.write(`\n=== node ${words}\n`);
  // The variables of the user would select another cluster, or change its settings.
  const env = { PATH: process.env['PATH'], KVCTL_HOME: join(copy, 'home'), KVCTL_TEST_PORTS: process.env['KVCTL_TEST_PORTS'] };
  const { status, signal, error } = spawnSync(process.execPath, words.split(' '), { cwd: copy, env, stdio: 'inherit' });
  if (status === null || !exitCodes.includes(status))
    throw new Error(`without the extensions, \`node ${words}\` ended with ${error?.message ?? signal ?? status}`);
}

/** Without the extensions, a file that only they reach is unused. Tests and scripts do not count as users. */
function requireNoFileOfExtensions(copy: string): void {
  const { entry }: { entry: string[] } = JSON.parse(readFileSync(join(copy, 'knip.json'), 'utf8')).workspaces['.'];
  const programs = entry.filter((pattern) => /^(?:bin|src)\//.test(pattern) && !OF_EXTENSION.test(pattern));
  const project = ['src/**/*.ts', `!${SIMULATION}`];
  // The plug-in for Vitest would add the tests as entries.
  writeFileSync(join(copy, 'knip.json'), JSON.stringify({ entry: programs, project, vitest: false }));
  execFileSync(process.execPath, ['tools/install.ts', 'check'], { cwd: packageRoot, stdio: 'inherit' });
  symlinkSync(join(packageRoot, 'tools/check/node_modules'), join(copy, 'tools/check/node_modules'), 'junction');
  run(copy, 'tools/check/node_modules/knip/bin/knip.js --include files --no-config-hints');
}

function checkCore(copy: string): void {
  copyCore(copy);
  run(copy, 'node_modules/typescript/bin/tsc -p tsconfig.json');
  requireNoFileOfExtensions(copy);
  run(copy, 'scripts/build.mjs');
  const [firstTestPort] = process.env['KVCTL_TEST_PORTS']?.split('-') ?? [];
  try {
    run(copy, `bin/kvctl up --followers 2 --quorum 1 --delay 0-200${firstTestPort ? ` --port ${firstTestPort}` : ''}`);
    for (const words of ['put greeting hello', 'get greeting', 'quorum 2', 'parity --wait']) run(copy, `bin/kvctl ${words}`);
    run(copy, 'bin/kvctl bench --quorums 1-2 --writes 20', MEASURED);
    run(copy, 'bin/kvctl run quick', MEASURED);
  } finally {
    run(copy, 'bin/kvctl down --purge');
  }
  if (!options.tests) return;
  // Vitest ignores --exclude in a project that has exclusions of its own.
  for (const file of FILES_OF_WHOLE_PROGRAM) rmSync(join(copy, file), { recursive: true });
  const tests = `--testNamePattern ^(?!${TESTS_OF_WHOLE_PROGRAM.join('|')})`;
  run(copy, `node_modules/vitest/vitest.mjs run --project unit --project integration --project extended ${tests}`);
}

const copy = mkdtempSync(join(tmpdir(), 'kvctl-core-'));
try {
  checkCore(copy);
  process.stdout.write('\nThe core builds and runs without its extensions.\n');
} catch (error) {
  process.stderr.write(`\n${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = EXIT.error;
} finally {
  rmSync(copy, { recursive: true, force: true });
}
