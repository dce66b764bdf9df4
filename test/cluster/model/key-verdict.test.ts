import { describe, expect, test } from 'vitest';
import {
  type ComparedRow,
  type FollowerContext,
  judgeKey,
  type KeyVerdict,
  type RowPair,
  versionOf,
} from '../../../src/cluster/model/key-verdict.ts';
import { Prng } from '../../../src/lib/prng.ts';

/** The checkpoint is at 2.10, and the leader writes up to 2.20. */
const DATABASE: FollowerContext = {
  checkpoint: { epoch: 2, head: versionOf('2.10') },
  acknowledgedStart: null,
  lastHead: versionOf('2.20'),
  watermark: null,
  isStuckBehind: false,
  keepsTombstones: true,
  mayShowPendingCommit: false,
};
const STORES = {
  store: { ...DATABASE, watermark: versionOf('2.9') },
  'store in an old epoch': { ...DATABASE, watermark: versionOf('1.9') },
  database: DATABASE,
  'database without quorum': { ...DATABASE, mayShowPendingCommit: true },
  'database that has the start': { ...DATABASE, acknowledgedStart: versionOf('2.9') },
  'stuck database': { ...DATABASE, isStuckBehind: true },
  etcd: { ...DATABASE, keepsTombstones: false },
} satisfies Record<string, FollowerContext>;

/** Parses the leader's row and the follower's. `2.5a` has the value a, `2.5` is a tombstone, and `-` is no row. */
function pairOf(text: string): RowPair {
  const [leader, follower] = text.split(' ').map((row): ComparedRow | undefined => {
    const [, version, content] = /^([\d.]+)([a-z])?$/.exec(row) ?? [];
    return version === undefined ? undefined : { version: versionOf(version), content: content ?? null };
  });
  return { leader, follower };
}

type Case = [what: string, store: keyof typeof STORES, first: string, second: string | null, inPlace: boolean | null, verdict: KeyVerdict];

test.each<Case>([
  ['the same row', 'store', '2.5a 2.5a', null, false, 'verified'],
  ['a write above the watermark', 'store', '2.10b 2.5a', null, false, 'lag'],
  ['a missing write at the watermark', 'store', '2.9a -', null, false, 'wrong'],
  ['an older row below the watermark', 'store', '2.8b 2.5a', null, false, 'wrong'],
  ['another value of the same version', 'store', '2.5a 2.5b', null, false, 'wrong'],
  ['a value instead of a tombstone', 'store', '2.5 2.5a', null, false, 'wrong'],
  ['a version from before the checkpoint that the leader lacks', 'store', '- 2.10a', null, false, 'wrong'],
  ['a version that the leader writes meanwhile', 'store', '2.5a 2.20b', null, false, 'unverified'],
  ['a version that the leader never writes', 'store', '2.5a 2.21b', null, false, 'wrong'],
  ['a write that is still to be rolled back', 'store in an old epoch', '1.5a 1.30b', null, false, 'lag'],
  ['the row of the checkpoint after the wait', 'store', '2.10b 2.5a', '2.15c 2.10b', false, 'verified'],
  ['the newest row after the wait', 'store', '2.10b 2.5a', '2.15c 2.15c', false, 'verified'],
  ['a row between those of the leader', 'store', '2.10b 2.5a', '2.15d 2.12c', false, 'unverified'],
  ['an older row of a key that is being rewritten', 'store', '2.10b 2.5a', '2.15c 2.5a', false, 'wrong'],
  ['any difference before the checkpoint is reached', 'database', '2.5a 2.5b', null, null, 'lag'],
  ['an older row of a key that is being rewritten', 'database', '2.10b 2.1a', '2.15c 2.1a', null, 'wrong'],
  ['no row of a key that is being rewritten', 'database', '2.10b -', '2.15c -', null, 'wrong unless restored'],
  ['no row of a key that is being rewritten', 'store', '2.10b -', '2.15c -', false, 'wrong'],
  ['a row that a native client deletes before kvctl writes it', 'database', '2.5a 2.4a', '2.15c -', true, 'unverified'],
  ['no row of a key that is being deleted and written', 'etcd', '2.10b -', '2.15c -', false, 'unverified'],
  ['no row of a key that has not changed', 'etcd', '2.10b -', '2.10b -', false, 'wrong'],
  ['a key that is created and deleted meanwhile', 'etcd', '- 2.12a', '- 2.12a', false, 'unverified'],
  ['a version that the leader still lacks', 'database', '- 2.21a', '- 2.21a', null, 'wrong'],
  ['the same, while the key is being rewritten', 'database', '2.5a 2.99b', '2.15c 2.99b', null, 'wrong'],
  ['the same, while a commit waits', 'database without quorum', '2.5a 2.21b', '2.5a 2.21b', false, 'unverified'],
  ['an older row, while a commit waits', 'database without quorum', '2.5b 2.1a', '2.5b 2.1a', false, 'wrong'],
  ['another value, while a commit waits', 'database without quorum', '2.5a 2.5b', '2.5a 2.5b', false, 'wrong'],
  ['no row, while a commit waits', 'database without quorum', '2.5a -', '2.5a -', false, 'wrong'],
  ['a write after the start', 'database that has the start', '2.10b 2.5a', null, null, 'unverified'],
  ['a write before the start', 'database that has the start', '2.9b 2.5a', null, null, 'lag'],
  ['an older row', 'stuck database', '2.9b 2.5a', '2.9b 2.5a', false, 'lag'],
  ['another value of the same version', 'stuck database', '2.5a 2.5b', '2.5a 2.5b', false, 'wrong'],
  ['another value of a key that has not changed', 'database', '2.5a 2.5b', '2.5a 2.5b', false, 'wrong'],
  ['another value of a key that has changed', 'database', '2.5a 2.5b', '2.5c 2.5b', null, 'unverified'],
  ['another value of a key that has changed and returned', 'database', '2.5a 2.5b', '2.5a 2.5b', true, 'unverified'],
  ['another value, where the database cannot tell', 'database', '2.5a 2.5b', '2.5a 2.5b', null, 'wrong unless restored'],
  ['values that change on the follower', 'database', '2.5a 2.5b', '2.5a 2.5c', null, 'unverified'],
  ['no row of a key that a native client inserts again', 'database', '2.5a -', '2.5a -', true, 'unverified'],
  ['versions that begin again after a flush', 'database', '2.10a 2.9b', '2.2d 2.3c', true, 'unverified'],
])('%s (%s): %s, then %s', (_what, store, first, second, wasWrittenInPlace, verdict) => {
  const readings = { first: pairOf(first), second: second === null ? null : pairOf(second), wasWrittenInPlace };
  expect(judgeKey(readings, STORES[store])).toBe(verdict);
});

test('a follower may lack a row that the leader also lacked between its readings', () => {
  const readings = { first: pairOf('2.5a -'), second: pairOf('2.15b -'), wasWrittenInPlace: true, wasAbsent: true };
  expect(judgeKey(readings, DATABASE)).toBe('unverified');
});

interface Model {
  readonly hasWatermark: boolean;
  readonly keepsTombstones: boolean;
  readonly inPlace: 'never' | 'with stamps' | 'without stamps';
}
const FAULTS = ['applies nothing', 'alters values', 'invents a version'] as const;
type Fault = (typeof FAULTS)[number];
type Row = ComparedRow | undefined;

/** Compares one key between random steps of its writers and of its follower. */
function simulate({ hasWatermark, keepsTombstones, inPlace }: Model, fault: Fault | null, seed: number) {
  const prng = new Prng(seed);
  const upTo = (limit: number): number => Math.floor(prng.next() * limit);
  const version = (seq: number) => ({ epoch: 1, seq });
  /** The leader's row and head after each write, of this key or of another one. */
  const log: { row: Row; head: number }[] = [1, 2].map((head) => ({ row: { version: version(head), content: 'a' }, head }));
  const leader = () => log.at(-1)!;
  const isBusy = upTo(3) > 0;
  let [applied, writes] = [0, 0];
  const write = (): void => {
    const { row, head } = leader();
    const content = ['a', 'b', null][upTo(3)] ?? null;
    if (!isBusy || upTo(3) === 0) return void log.push({ row, head: head + 1 });
    writes += 1;
    if (inPlace !== 'never' && upTo(2) === 0) return void log.push({ row: row && { ...row, content }, head });
    log.push({ row: content === null && !keepsTombstones ? undefined : { version: version(head + 1), content }, head: head + 1 });
  };
  const after = <T>(read: () => T): T => {
    for (let steps = upTo(4); steps > 0; steps -= 1) {
      if (upTo(2) === 0) write();
      else applied = Math.min(applied + 1, log.length - 1);
    }
    return read();
  };
  const follower = (): Row => {
    if (fault === 'applies nothing') return log[0]!.row;
    if (fault === 'invents a version') return { version: version(1000), content: 'a' };
    const { row } = log[applied]!;
    return fault === 'alters values' ? { version: row?.version ?? version(2), content: 'x' } : row;
  };

  const checkpoint = after(leader);
  const first = { leader: checkpoint.row, follower: after(follower) };
  const watermark = hasWatermark ? version(log[applied]!.head) : null;
  const stamp = after(() => writes);
  const hasReached = upTo(5) > 0;
  if (hasReached) applied = log.length - 1;
  const second = { follower: after(follower), leader: after(leader).row };
  const wasWrittenInPlace = { never: false, 'with stamps': after(() => writes) > stamp, 'without stamps': null }[inPlace];
  const lastHead = version(after(leader).head);
  const circumstances = { ...DATABASE, checkpoint: { epoch: 1, head: version(checkpoint.head) }, lastHead, watermark, keepsTombstones };
  const verdict = judgeKey({ first, second: hasReached ? second : null, wasWrittenInPlace }, circumstances);
  return { seed, verdict, hasReached, isBusy, hasRow: checkpoint.row !== undefined && second.leader !== undefined };
}

describe.each<[string, Model]>([
  ["kvctl's store", { hasWatermark: true, keepsTombstones: true, inPlace: 'never' }],
  ['etcd', { hasWatermark: false, keepsTombstones: false, inPlace: 'never' }],
  ['PostgreSQL and Redis', { hasWatermark: false, keepsTombstones: true, inPlace: 'with stamps' }],
  ['MariaDB', { hasWatermark: false, keepsTombstones: true, inPlace: 'without stamps' }],
])('a model of %s with writers and lag', (_name, model) => {
  const runs = (fault: Fault | null) => Array.from({ length: 5_000 }, (_, seed) => simulate(model, fault, seed));

  test('a correct follower is never wrong, and verified if it has caught up with a key that is not written', () => {
    const results = runs(null);
    const doubt = model.inPlace === 'without stamps' ? ['wrong unless restored'] : [];
    expect([...new Set(results.map(({ verdict }) => verdict))].sort()).toEqual(['lag', 'unverified', 'verified', ...doubt]);
    expect(results.find(({ verdict, hasReached, isBusy }) => hasReached && !isBusy && verdict !== 'verified')).toBeUndefined();
  });

  test.each(FAULTS)('a follower that %s is never verified', (fault) => {
    expect(runs(fault).find(({ verdict }) => verdict === 'verified')).toBeUndefined();
  });

  test.each(['applies nothing', 'invents a version'] as const)('a follower that %s is wrong, however often the key is written', (fault) => {
    expect(runs(fault).find(({ verdict, hasReached, hasRow }) => hasReached && hasRow && verdict !== 'wrong')).toBeUndefined();
  });
});
