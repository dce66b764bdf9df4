/**
 * `npm run bench exec` compares `kvctl exec --engine postgres -- true` with Debian's `pg_virtualenv true`, which starts one server
 * without a replica. The two take turns, and the median counts. It also times a write with its `/catch-up` against the write alone.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { median, withRange } from '../../../perf/cluster.ts';
import { kvctl } from '../../../perf/command.ts';

const ROUNDS = 7;
const WRITES = 200;
const WAYS_TO_LAG = [['--hold'], ['--delay', '200'], ['--delay', '60000']];

/** Prints the times of writes alone, and of writes with their /catch-up. */
const WRITING = `
const url = process.env.DATABASE_URL;
const connect = {
  postgres: async () => new (await import('pg')).Pool({ connectionString: url }),
  mysql: async () => (await import('mysql2/promise')).createConnection(url),
  redis: async () => (await import('@redis/client')).createClient({ url }).connect(),
};
const client = await connect[url.split(':')[0]]();
await client.query?.('create table notes (n int)');
const write = () => (url.startsWith('redis') ? client.incr('notes') : client.query('insert into notes values (1)'));
const catchUp = async () => {
  const response = await fetch(process.env.KVCTL_URL + '/catch-up', { method: 'POST' });
  const text = await response.text();
  if (!response.ok) throw new Error(text);
};
const times = { alone: [], both: [] };
for (let turn = 0; turn < ${WRITES}; turn++) {
  const begun = performance.now();
  await write();
  times.alone.push(performance.now() - begun);
  await catchUp();
  times.both.push(performance.now() - begun);
}
console.log(JSON.stringify(times));
process.exit(0);`;

const home = mkdtempSync(join(tmpdir(), 'kvctl-exec-'));

async function exec(options: readonly string[], ...command: string[]): Promise<{ readonly ms: number; readonly stdout: string }> {
  const outcome = await kvctl(['exec', '--quiet', ...options, '--', ...command], { KVCTL_HOME: home });
  if (outcome.code !== 0) throw new Error(`kvctl exec ended with ${outcome.code}`);
  return outcome;
}

try {
  const [own, debian]: [number[], number[]] = [[], []];
  for (let round = 0; round < ROUNDS; round++) {
    own.push((await exec(['--engine', 'postgres'], 'true')).ms);
    debian.push((await execa('pg_virtualenv', ['true'])).durationMs);
  }
  const [ownMs, debianMs] = [median(own), median(debian)];
  console.log(`kvctl exec ${withRange(own, 0)} ms, pg_virtualenv ${withRange(debian, 0)} ms: ratio ${(ownMs / debianMs).toFixed(2)}`);
  for (const engine of ['postgres', 'mariadb', 'redis'])
    for (const lag of WAYS_TO_LAG) {
      const { stdout } = await exec(['--engine', engine, ...lag], process.execPath, '--input-type=module', '--eval', WRITING);
      const { alone, both } = JSON.parse(stdout) as Record<'alone' | 'both', number[]>;
      const [aloneMs, bothMs] = [median(alone), median(both)];
      const times = `write and /catch-up ${bothMs.toFixed(1)} ms, write ${aloneMs.toFixed(1)} ms`;
      console.log(`${engine} ${lag.join(' ')}: ${times}: ratio ${(bothMs / aloneMs).toFixed(1)}`);
    }
} finally {
  rmSync(home, { recursive: true, force: true });
}
