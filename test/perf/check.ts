/**
 * `npm run bench check` measures what it costs a node to check its data file when it starts, with a million keys, as processor time. The goal is at most
 * four times what reading the rows costs, which is measured in the same round. Each is the median of five rounds.
 *
 * The times of a whole start are for information only, because they depend on the machine.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { checkFile } from '../../src/store/node/store/check.ts';
import { openSqliteStore } from '../../src/store/node/store/sqlite.ts';
import { DATA_FILE, openWriter, queryNumber, ROW_COLUMNS } from '../../src/store/node/store/sqlite-format.ts';
import { median } from './cluster.ts';
import { MISSED_TARGET } from './targets.ts';

const ROUNDS = 5;
const BATCH = 100_000;
const GOAL = 4;

const { values: options } = parseArgs({ options: { keys: { type: 'string', default: '1000000' } } });
const keys = Number(options.keys);
const directory = mkdtempSync(join(tmpdir(), 'kvctl-check-'));
try {
  await fill();
  const database = openWriter(join(directory, DATA_FILE));
  const times: Record<'counting' | 'reading' | 'checking', number[]> = { counting: [], reading: [], checking: [] };
  for (let round = 0; round < ROUNDS; round += 1) {
    times.counting.push(cpuMs(() => queryNumber(database, 'SELECT count(*) FROM kv')));
    times.reading.push(
      cpuMs(() => {
        for (const _ of database.prepare(`SELECT ${ROW_COLUMNS} FROM kv`).iterate());
      }),
    );
    times.checking.push(cpuMs(() => checkFile(database)));
  }
  database.close();
  const startMs = await timeOpening();
  for (const [name, each] of Object.entries(times))
    process.stdout.write(`${name.padEnd(10)} ${median(each).toFixed(0).padStart(6)} ms of processor time\n`);
  process.stdout.write(`opening the store took ${startMs.toFixed(0)} ms\n`);
  const ratio = median(times.checking.map((ms, round) => ms / (times.reading[round] as number)));
  process.stdout.write(
    `checking ${keys} keys takes ${ratio.toFixed(1)} × reading them, goal ${GOAL}: ${ratio <= GOAL ? 'met' : 'missed'}\n`,
  );
  process.exitCode = ratio <= GOAL ? 0 : MISSED_TARGET;
} finally {
  rmSync(directory, { recursive: true, force: true });
}

async function fill(): Promise<void> {
  const store = await openSqliteStore({ dataDir: directory, hasWriterThread: false });
  for (let first = 0; first < keys; first += BATCH) {
    const records = Array.from({ length: Math.min(BATCH, keys - first) }, (_, index) => {
      const seq = first + index + 1;
      // In random order, because the check then finds each row in another page.
      const key = `key${Math.imul(seq, 2_654_435_761) >>> 0}`;
      return { key, value: '"sixteen bytes ok"', version: { epoch: 1, seq }, quorum: 3, timestampMs: 1_700_000_000_000 + seq };
    });
    await store.commit({ records });
  }
  await store.close();
}

async function timeOpening(): Promise<number> {
  const begun = performance.now();
  const store = await openSqliteStore({ dataDir: directory, hasWriterThread: false });
  const took = performance.now() - begun;
  await store.close();
  return took;
}

function cpuMs(work: () => void): number {
  const before = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000;
}
