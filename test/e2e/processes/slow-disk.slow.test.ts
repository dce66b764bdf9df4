/** Which clusters wait for the disk, and what `bench` says if it is slow. */
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import type { BenchResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { accessTo } from '../../../src/cluster/inspect/cluster-ref.ts';
import { loadState } from '../../../src/cluster/state/state-file.ts';
import { KvClient } from '../../../src/store/client/kv-client.ts';
import type { Home } from '../../cli/kvctl.ts';
import { freePorts } from '../../cluster/sandbox.ts';
import { homeOfTest } from '../home-per-test.ts';

async function measure(home: Home, line: string): Promise<BenchResult> {
  return JSON.parse((await home.kvctl(`${line} --writes 20 --initial-warmup 0 -o json`.split(' '))).stdout);
}

test('on a cluster that keeps data, bench names a slow disk, and its command measures without fsync', async () => {
  const home = homeOfTest();
  await home.kvctl(`up --followers 1 --delay 5 --set FAULT_INJECTION=on --port ${await freePorts(2)}`.split(' '));
  const state = loadState('default', home.path);
  for (const { url } of state.nodes) await new KvClient(accessTo(state)).setFaults(url, { disk_delay: '150' });
  const { cluster, results } = await measure(home, 'bench');
  expect(cluster).not.toHaveProperty('fsync');
  const reasons = results.flatMap((row) => row.reasons).join('\n');
  expect(reasons).not.toContain('longer delays');
  const command = /the disk is slow.*kvctl ([^`]+)`/.exec(reasons)?.[1] ?? expect.fail(reasons);
  expect((await measure(home, command)).cluster).toMatchObject({ followers: 1, delay: '5', store: 'sqlite', fsync: false });
});

test('a temporary cluster syncs if the user chose its store', async () => {
  expect((await measure(homeOfTest(), 'bench --followers 1 --delay 5 --store sqlite')).cluster).not.toHaveProperty('fsync');
});

test('SQLite has synchronous=FULL until fsync is disabled', async () => {
  const store = new URL('../../../src/store/node/store', import.meta.url);
  const program = `import { disableFsync } from '${store}/fsync.ts';
    import { openWriter } from '${store}/sqlite-format.ts';
    const level = () => ['OFF', 'NORMAL', 'FULL'][openWriter(process.argv[1]).prepare('PRAGMA synchronous').get()[0]];
    const before = level();
    disableFsync();
    console.log(before, level());`;
  expect((await execa(process.execPath, ['-e', program, join(homeOfTest().path, 'data.sqlite')])).stdout).toBe('FULL OFF');
});

test('a leader has a writer thread only if it syncs', async () => {
  const store = new URL('../../../src/store/node/store', import.meta.url);
  const program = `import { disableFsync } from '${store}/fsync.ts';
    import { openSqliteStore } from '${store}/sqlite.ts';
    let threads = 0;
    process.on('worker', () => threads++);
    async function threadsAfterLeading(hasWriterThread) {
      const store = await openSqliteStore({ dataDir: process.argv[2], hasWriterThread });
      store.lead();
      await store.close();
      return threads;
    }
    const counts = [await threadsAfterLeading(true), await threadsAfterLeading(false)];
    disableFsync();
    console.log(...counts, await threadsAfterLeading(true), await threadsAfterLeading(false));`;
  const file = join(homeOfTest().path, 'lead.mjs');
  writeFileSync(file, program);
  expect((await execa(process.execPath, [file, join(dirname(file), 'data')])).stdout).toBe('1 2 2 2');
});
