/** The records of a gateway of every release keep their meaning. */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { clusterPaths } from '../../../src/cluster/state/paths.ts';
import { requireTerm } from '../../../src/extensions/databases/engines/drivers/reseed.ts';
import { openRecords } from '../../../src/extensions/databases/engines/gateway/records.ts';
import { readTerm } from '../../../src/extensions/databases/engines/gateway/term.ts';
import { migrateDirectory } from '../../../src/extensions/databases/engines/migration.ts';
import { listCopies } from '../../../src/extensions/databases/engines/replaced-data.ts';
import { Gaps } from '../../../src/extensions/databases/mariadb/gaps.ts';
import { readAppendOnlyFile } from '../../../src/extensions/databases/redis/append-only-file.ts';
import { Logs } from '../../../src/extensions/databases/redis/logs.ts';
import { Home } from '../../cli/kvctl.ts';
import { stateOf } from '../../cluster/sandbox.ts';

const NODES = 3;

/** Returns a copy of the sample, as it is when today's gateway starts. */
function migrated(sample: string): { readonly directory: string; readonly termFile: string } {
  const directory = mkdtempSync(join(tmpdir(), 'gateway-'));
  cpSync(new URL(`../../released/testdata/gateway/${sample}`, import.meta.url), directory, { recursive: true });
  const termFile = join(directory, 'term.json');
  migrateDirectory(termFile, readTerm(termFile, NODES));
  return { directory, termFile };
}

const RAISED_FROM_1 = { recent: 2, earlier: [{ quorum: 1, through: 2_199_023_256_993 }] };

test.each([
  { sample: '9ffc147', quorums: { recent: 1, earlier: [] }, complete: [] },
  { sample: '108c129', quorums: { recent: 2, earlier: [{ quorum: 1, through: 1_000_000_002 }] }, complete: [] },
  // The third replica has no goal yet.
  { sample: 'de57c11', quorums: { recent: 1, earlier: [] }, complete: [0, 1] },
  { sample: '7dde95c', quorums: { recent: 1, earlier: [] }, complete: [] },
  { sample: '43dcb5b', quorum: 0, quorums: { recent: 0, earlier: [] }, complete: [] },
  { sample: 'b76411a', quorum: 2, quorums: RAISED_FROM_1, complete: [0, 1, 2] },
  { sample: 'format-2', quorum: 2, quorums: RAISED_FROM_1, complete: [0, 1, 2] },
])('the directory of $sample has its primary, its quorums and its complete replicas', ({ sample, quorum, quorums, complete }) => {
  const { directory, termFile } = migrated(sample);
  const records = openRecords(termFile, NODES, 1);
  expect(records.term.value).toEqual({ primary: 1, epoch: 2, quorum });
  expect(records.quorums.value).toEqual(quorums);
  expect(records.refills.value).toMatchObject(complete.map((node) => ({ node, isComplete: true })));
  expect(readFileSync(join(directory, 'format.json'), 'utf8')).toBe('{"format":2}');
  rmSync(termFile);
  expect(() => readTerm(termFile, NODES)).toThrow('the file is missing, although a promotion has written it');
});

test('the diverged replicas, the gaps and the logs that a gateway of de57c11 wrote keep their meaning', () => {
  const { directory, termFile } = migrated('de57c11-diverged');
  expect(openRecords(termFile, NODES, 0).diverged.value).toEqual([1]);
  const gaps = new Gaps(directory);
  expect([2, 3, 1_000_001, 1_000_002].map((position) => gaps.has(position))).toEqual([false, true, true, false]);
  const logs = new Logs(directory);
  const ids: { id: string }[] = JSON.parse(readFileSync(join(directory, 'logs.json'), 'utf8'));
  expect(ids.map(({ id }) => logs.positionOf(id, 7))).toEqual([1, 1, 2, 2, 3].map((log) => log * 2 ** 40 + 7));
});

test('a promotion that a gateway of 7dde95c had not completed keeps its position', () => {
  const { directory } = migrated('7dde95c');
  expect(readTerm(join(directory, 'term-before-opening.json'), NODES)).toEqual({ primary: 1, epoch: 2, promotedAtPosition: 42 });
});

test.each([
  ['7dde95c', 'n1.replaced'],
  ['43dcb5b', 'n1.replaced.1'],
])('the copy that %s has set aside stays at %s, and has its write', async (sample, name) => {
  const { directory } = migrated(sample);
  const copy = join(directory, name);
  expect(listCopies(join(directory, 'n1'))).toEqual([copy]);
  expect((await readAppendOnlyFile(copy, new Set(['incr'])))?.sections.at(-1)).toMatchObject({ epoch: 1, writes: 1 });
});

test('no node starts on a directory of a higher format', () => {
  using home = new Home();
  const paths = clusterPaths('lab', home.path);
  cpSync(migrated('format-2').directory, paths.dataRoot, { recursive: true });
  writeFileSync(join(paths.dataRoot, 'format.json'), '{"format":3}');
  expect(() => requireTerm(stateOf('lab', home.path), paths)).toThrow(
    `${paths.dataRoot} has format 3, and this kvctl reads formats up to 2: use the newer kvctl that wrote it`,
  );
});
