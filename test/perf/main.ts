/** `npm run bench NAME [-- OPTIONS]` runs one of the benchmarks of README.md in this directory. */
import { join } from 'node:path';
import { execaNode } from 'execa';

const OF_PAGES = ['page', 'playground'];
const NAMES = [
  ...'after alarm catchup check compare delay disk etcd exec existing failover first-row gateway import in-use ledger overhead parity peers profile promotion reading reconnect redis-list refill requests scale semi-sync space start sweep tables warm-up write'.split(
    ' ',
  ),
  ...OF_PAGES,
];

const [name = '', ...options] = process.argv.slice(2);
if (NAMES.includes(name)) {
  const file = join(import.meta.dirname, OF_PAGES.includes(name) ? '../extensions/pages/perf' : '.', `${name}.ts`);
  process.exitCode = (await execaNode(file, options, { stdio: 'inherit', ipc: false, reject: false })).exitCode ?? 1;
} else {
  console.error(`expected the name of a benchmark (${NAMES.toSorted().join(', ')}), got "${name}"`);
  process.exitCode = 2;
}
