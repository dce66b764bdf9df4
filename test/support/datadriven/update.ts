/** `npm run test:update [PATH…]`: runs `vitest -u`. A path is that of a test file, a directory or a golden file. Without one it runs the tests that need only Node. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import { packageRoot } from '#entry';
import { ownersOf } from './owner.ts';

const paths = process.argv.slice(2);
const filters = paths.flatMap((path) => (ownersOf(path).length > 0 ? ownersOf(path) : [path]));
// The title of a golden test begins with the name of its file. A snapshot has no test of its own.
const isGoldenTest = (path: string): boolean =>
  path.endsWith('.txt') && !path.endsWith('.snap.txt') && existsSync(path) && ownersOf(path).length > 0;
const titles = paths.map((path) => `(^|/)${RegExp.escape(basename(path))}`).join('|');
const selection =
  paths.length === 0
    ? ['--project', 'unit', '--project', 'integration', '--project', 'extended']
    : [...filters, ...(paths.every(isGoldenTest) ? ['-t', titles] : [])];
const vitest = join(packageRoot, 'node_modules', 'vitest', 'vitest.mjs');
process.exitCode = spawnSync(process.execPath, [vitest, 'run', ...selection, '--update'], { stdio: 'inherit' }).status ?? 1;
