/** The files that released commits stored, other than runs and data directories, keep their meaning. test/e2e/processes/released.test.ts starts a stored cluster. */

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test, vi } from 'vitest';
import { readBackup } from '../../src/cluster/admin/backup-store.ts';
import type { Cluster } from '../../src/cluster/inspect/cluster-ref.ts';
import { Leadership } from '../../src/databases/gateway/leadership.ts';
import { openRecords } from '../../src/databases/gateway/records.ts';
import { readTerm } from '../../src/databases/gateway/term.ts';
import { Gaps } from '../../src/databases/mariadb/gaps.ts';
import { readAppendOnlyFile } from '../../src/databases/redis/append-only-file.ts';
import { Logs } from '../../src/databases/redis/logs.ts';
import { listCopies } from '../../src/databases/replaced-data.ts';
import { thisProcess } from '../../src/io/process.ts';
import { readMapping } from '../../src/labs/api/mapping-file.ts';
import { Home } from '../cli/kvctl.ts';

const testdata = fileURLToPath(new URL('testdata', import.meta.url));

test('the records that a gateway of de57c11 wrote keep their meaning', () => {
  const dataRoot = join(testdata, 'gateway');
  expect(openRecords(join(dataRoot, 'term.json'), 2, 0).diverged.value).toEqual([1]);
  const gaps = new Gaps(dataRoot);
  expect([2, 3, 1_000_001, 1_000_002].map((position) => gaps.has(position))).toEqual([false, true, true, false]);
  const logs = new Logs(dataRoot);
  const ids: { id: string }[] = JSON.parse(readFileSync(join(dataRoot, 'logs.json'), 'utf8'));
  expect(ids.map(({ id }) => logs.positionOf(id, 7))).toEqual([1, 1, 2, 2, 3].map((log) => log * 2 ** 40 + 7));
});

test('the term and the copy that a gateway of 7dde95c wrote keep their meaning', async () => {
  const dataRoot = join(testdata, 'promoted');
  const { term } = openRecords(join(dataRoot, 'term.json'), 2, 1);
  const { roles, quorum } = new Leadership(term, 1, () => undefined);
  expect([roles, quorum]).toEqual([{ primary: 1, source: 1, epoch: 2 }, 1]);
  expect(readTerm(join(dataRoot, 'term-before-opening.json'), 2)).toEqual({ primary: 1, epoch: 2, promotedAtPosition: 42 });
  const copy = join(dataRoot, 'n1.replaced');
  expect(listCopies(join(dataRoot, 'n1'))).toEqual([copy]);
  expect((await readAppendOnlyFile(copy, new Set(['incr'])))?.sections.at(-1)).toMatchObject({ epoch: 1, writes: 1 });
});

test('the quorum and the numbered copy that a gateway of 43dcb5b wrote keep their meaning', async () => {
  const dataRoot = join(testdata, 'numbered');
  expect(readTerm(join(dataRoot, 'term.json'), 2)).toEqual({ primary: 1, epoch: 2, quorum: 0 });
  const copy = join(dataRoot, 'n1.replaced.1');
  expect(listCopies(join(dataRoot, 'n1'))).toEqual([copy]);
  expect((await readAppendOnlyFile(copy, new Set(['incr'])))?.sections.at(-1)).toMatchObject({ epoch: 1, writes: 1 });
});

test('the backup of a remote cluster that a benchmark of 508242e wrote is found, and has its settings', () => {
  const file = 'c41f1b928c5d90ec.json';
  const sample = JSON.parse(readFileSync(join(testdata, 'backups', file), 'utf8'));
  using home = new Home();
  // A backup counts only while its benchmark runs, so this process takes its place.
  mkdirSync(join(home.path, 'backups'));
  writeFileSync(join(home.path, 'backups', file), JSON.stringify({ ...sample, ...thisProcess() }));
  vi.stubEnv('KVCTL_HOME', home.path);
  onTestFinished(() => void vi.unstubAllEnvs());
  const cluster = { target: 'remote', name: 'remote', lineage: 'f0cb05bda4b88179', nodes: [] } as unknown as Cluster;
  expect(readBackup(cluster)).toMatchObject({ leader: 'n1', quorum: 2, seed: 1, links: sample.links });
});

test('the mapping that 508242e wrote keeps its meaning', async () => {
  const { parts } = await readMapping(join(testdata, 'mapping', 'kvctl-mapping.yaml'));
  expect(parts).toEqual({
    leader: 'primary',
    followers: ['a', 'b'],
    quorum: 'ACKS',
    delay: { min: 'LAG_MIN', max: 'LAG_MAX', unit: 's' },
    write: { method: 'POST', path: '/set', body: { k: '{key}', v: '{value}' }, ok: { status: 201, body: { done: true } } },
    read: { method: 'GET', path: '/get/{key}', ok: { status: 200, body: { v: '{value}' } } },
  });
});
