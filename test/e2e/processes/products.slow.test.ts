/** The grader and the pages are products of their own: without them, the rest is complete. Neither imports the other (.dependency-cruiser.mjs). */
import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { packageRoot } from '#entry';
import { NODE } from '../../cli/kvctl.ts';

const PRODUCTS = ['grader', 'pages'];
const IN_PRODUCT = new RegExp(`^(?:src|test)/(?:${PRODUCTS.join('|')})/`);
/** browser.ts opens the playground. */
const IMPORTS_PRODUCT = new RegExp(`from '[./]+(?:src/)?(?:${PRODUCTS.join('/|')}/|browser\\.ts)`);

/** The directory of an end-to-end test says what it needs, so only its imports show that it tests a product. */
function isOfProduct(file: string): boolean {
  return IN_PRODUCT.test(file) || (file.startsWith('test/e2e/') && IMPORTS_PRODUCT.test(readFileSync(join(packageRoot, file), 'utf8')));
}

/** Returns a copy of this checkout without the products and their commands. */
function copyWithoutProducts(): string {
  const copy = mkdtempSync(join(tmpdir(), 'kvctl-without-'));
  onTestFinished(() => rmSync(copy, { recursive: true }));
  const list = execFileSync('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], {
    cwd: packageRoot,
    encoding: 'utf8',
  });
  for (const file of list.split('\0').filter((name) => name !== '' && !isOfProduct(name))) {
    mkdirSync(dirname(join(copy, file)), { recursive: true });
    copyFileSync(join(packageRoot, file), join(copy, file));
  }
  symlinkSync(join(packageRoot, 'node_modules'), join(copy, 'node_modules'));
  const commands = join(copy, 'src', 'commands.ts');
  const lines = readFileSync(commands, 'utf8').split('\n');
  writeFileSync(commands, lines.filter((line) => !PRODUCTS.some((product) => line.includes(`'./${product}/`))).join('\n'));
  return copy;
}

test('without src/extensions/programs/grader, src/extensions/pages and their lines in the list of commands, the rest has all types and imports, and runs', () => {
  const cwd = copyWithoutProducts();
  const run = (...words: readonly string[]) => {
    const { status, stdout, stderr } = spawnSync(NODE, words, { cwd, encoding: 'utf8' });
    return { status, output: stdout + stderr };
  };
  expect(run('node_modules/typescript/bin/tsc', '-p', 'tsconfig.json')).toEqual({ status: 0, output: '' });
  const help = run('bin/kvctl', '--help');
  expect(help).toEqual({ status: 0, output: expect.stringContaining('  bench ') });
  expect(help.output).not.toMatch(/^ {2}(check|dashboard) /m);
}, 600_000);
