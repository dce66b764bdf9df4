// Each loaded file makes a command slower and harder to read. Files for errors and rare options are loaded on demand.
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';

const PROGRAM = `
import { registerHooks } from 'node:module';
const files = [];
registerHooks({
  load(url, context, next) {
    if (url.includes('/src/')) files.push(url.replace(/.*\\/src\\//, ''));
    return next(url, context);
  },
});
await import(process.argv[1]);
process.stdout.write(JSON.stringify(files));
`;

test.each(['put', 'get', 'status', 'parity'])('`kvctl %s` loads neither the benchmark nor the code for programs of users', async (name) => {
  const module = join(packageRoot, 'src', 'cli', 'commands', `${name}.ts`);
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', PROGRAM, module]);
  const files: string[] = JSON.parse(stdout);
  expect(files).toContain(`cli/commands/${name}.ts`);
  expect(files.filter((file) => /^(bench\/(run-experiment|execute|testbeds)|labs\/(lab|submission))\b/.test(file))).toEqual([]);
});
