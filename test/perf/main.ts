/**
 * `npm run bench NAME [-- OPTIONS]` runs one of the benchmarks of README.md in this directory. `npm run bench each` runs each of them once
 * and briefly, and fails only if one is broken, because short runs on a shared machine say nothing about speed.
 */
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { execaNode } from 'execa';
import { MISSED_TARGET } from './targets.ts';

const ONE_ROUND = ['--rounds', '1'];
const ONE_SECOND = [...ONE_ROUND, '--seconds', '1'];

/** The benchmarks, with their options for a short run. */
const BENCHMARKS: Readonly<Record<string, readonly string[]>> = {
  alarm: [],
  catchup: [],
  check: ['--keys', '10000'],
  compare: ['--runs', '2', '--', '--writes', '20'],
  delay: [],
  disk: [process.execPath],
  etcd: [],
  exec: [],
  existing: ['--count', '1'],
  failover: ONE_ROUND,
  'first-row': ['--runs', '1'],
  gateway: ONE_SECOND,
  import: [...ONE_ROUND, '--keys', '1000'],
  'in-use': ONE_ROUND,
  ledger: [],
  overhead: ONE_ROUND,
  page: ONE_SECOND,
  parity: [],
  peers: [...ONE_SECOND, '--connections', '10'],
  playground: ['--minutes', '1'],
  profile: ['--seconds', '1'],
  promotion: [...ONE_ROUND, '--keys', '10'],
  reading: ['--keys', '1000'],
  reconnect: ONE_ROUND,
  'redis-list': [],
  refill: ['--keys', '1000'],
  requests: [...ONE_SECOND, '--connections', '10', '--stores', 'memory', '--warm', '1'],
  scale: [],
  'semi-sync': [],
  space: [],
  start: [],
  sweep: ONE_ROUND,
  tables: [...ONE_ROUND, '--keys', '1000'],
  'warm-up': [],
  write: [...ONE_SECOND, '--connections', '10'],
};

/** Ends a benchmark that hangs, so that the others still run. */
const SHORT_RUN_TIMEOUT_MS = 15 * 60_000;

async function run(name: string, options: readonly string[], timeout = 0): Promise<number> {
  // A benchmark that needs an extension lies with the tests of that extension.
  const [found = ''] = globSync([`${name}.ts`, `../extensions/*/perf/${name}.ts`], { cwd: import.meta.dirname });
  const file = join(import.meta.dirname, found);
  return (await execaNode(file, options, { stdio: 'inherit', ipc: false, reject: false, timeout })).exitCode ?? 1;
}

async function runEach(names: readonly string[]): Promise<number> {
  const broken: string[] = [];
  for (const name of names) {
    const options = BENCHMARKS[name] ?? [];
    console.log(`\n=== npm run bench ${[name, '--', ...options].join(' ')}`);
    const startMs = performance.now();
    const isBroken = ![0, MISSED_TARGET].includes(await run(name, options, SHORT_RUN_TIMEOUT_MS));
    console.log(`=== ${name} ${isBroken ? 'is broken' : 'has run'} (${Math.round((performance.now() - startMs) / 1000)} s)`);
    if (isBroken) broken.push(name);
  }
  if (broken.length > 0) console.error(`\nbroken benchmarks: ${broken.join(', ')}`);
  return broken.length === 0 ? 0 : 1;
}

const NAMES = Object.keys(BENCHMARKS);
const [name = '', ...options] = process.argv.slice(2);
const unknown = (name === 'each' ? options : [name]).find((each) => !NAMES.includes(each));
if (unknown !== undefined) {
  console.error(`expected the name of a benchmark (${NAMES.join(', ')}), got "${unknown}"`);
  process.exitCode = 2;
} else process.exitCode = name === 'each' ? await runEach(options.length > 0 ? options : NAMES) : await run(name, options);
