/** `npm run bench NAME [-- OPTIONS]` runs one of the benchmarks of README.md in this directory. */
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { execaNode } from 'execa';

const NAMES =
  'alarm catchup check compare delay disk etcd exec existing failover first-row gateway import in-use ledger overhead page parity peers playground profile promotion reading reconnect redis-list refill requests scale semi-sync space start sweep tables warm-up write'.split(
    ' ',
  );

const [name = '', ...options] = process.argv.slice(2);
if (NAMES.includes(name)) {
  // A benchmark that needs an extension lies with the tests of that extension.
  const [found = ''] = globSync([`${name}.ts`, `../extensions/*/perf/${name}.ts`], { cwd: import.meta.dirname });
  const file = join(import.meta.dirname, found);
  process.exitCode = (await execaNode(file, options, { stdio: 'inherit', ipc: false, reject: false })).exitCode ?? 1;
} else {
  console.error(`expected the name of a benchmark (${NAMES.join(', ')}), got "${name}"`);
  process.exitCode = 2;
}
