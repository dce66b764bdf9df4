import { describe, expect, test } from 'vitest';
import type { Mark } from '../../../src/bench/analysis/result-schema.ts';
import { type LedgerWrite, WriteLedger } from '../../../src/bench/analysis/write-ledger.ts';
import { versionOf } from '../../../src/cluster/model/key-verdict.ts';
import { traitsOf } from '../../../src/databases/traits.ts';
import type { StoreName } from '../../../src/store/api/store.ts';

/**
 * Tells the ledger a story, one event every 10 ms:
 * - `put a 1.1`, `del a 1.2`, `warm a 1.1`, `counted a 1.1` (lost by the count of its load), `safe a 1.1` (with a quorum), `failed-del a`
 * - `promote`, `force`, `restart`, `partition`, `heal`
 * - `read 2 a=1.1 b=2.2`: the leader of epoch 2 has these rows
 */
function ledgerAfter(store: StoreName, story: string): WriteLedger {
  const ledger = new WriteLedger(traitsOf(store));
  const marks: Mark[] = [];
  const flags: Record<string, Partial<LedgerWrite>> = {
    put: {},
    del: { isDelete: true },
    warm: { isWarmUp: true },
    counted: { isLost: true },
    safe: { hasQuorum: true },
  };
  for (const [index, event] of story.split(', ').entries()) {
    const atMs = 10 * index;
    const [verb = '', key = '', ...others] = event.split(' ');
    const mark = { kind: verb, text: verb, nodes: [], at_ms: atMs, until_ms: null };
    if (verb in flags)
      ledger.add([{ key, version: `${others[0]}`, sentMs: atMs, acknowledgedMs: atMs + 1, hasQuorum: false, ...flags[verb] }]);
    else if (verb === 'failed-del') ledger.addDeleteAttempt(key);
    else if (verb === 'partition') marks.push({ ...mark, until_ms: Number(key) });
    else if (verb === 'read') {
      const judge = ledger.judge();
      for (const [row = '', version = ''] of others.map((each) => each.split('='))) judge.add({ key: row, version: versionOf(version) });
      ledger.settle(judge, { atMs, epoch: Number(key), marks });
    } else {
      marks.push(verb === 'force' ? { ...mark, kind: 'promote', is_forced: true } : mark);
      ledger.addChange({ beganMs: atMs, doneMs: atMs, isRestart: verb === 'restart' });
      ledger.closeCountedLosses(marks);
    }
  }
  return ledger;
}

test.each<[string, StoreName, string, [acknowledged: number, lost: number, hidden: number]]>([
  ['an older or a missing row is a loss', 'postgres', 'put a 1.1, put a 1.2, put b 1.3, force, read 2 a=1.1', [3, 2, 0]],
  ['a loss is counted once', 'sqlite', 'put a 1.1, force, read 2, put a 2.1, force, read 3 a=2.1', [2, 1, 0]],
  ['a loss that a load has counted stays', 'sqlite', 'counted a 1.1, force, read 2 a=1.1', [1, 1, 0]],
  ['a warm-up is not counted', 'sqlite', 'warm a 1.1, put b 1.2, force, read 2', [1, 1, 0]],
  ['a delete is lost if the value is back', 'redis', 'put a 1.1, del a 1.2, force, read 2 a=1.1', [2, 1, 0]],
  ['a delete is lost with its tombstone', 'sqlite', 'put a 1.1, del a 1.2, force, read 2', [2, 2, 0]],
  ['a deleted key has no row in etcd', 'etcd', 'put a 1.1, del a 1.2, put b 1.3, failed-del b, promote, read 2', [3, 0, 0]],
  ['the versions prove an overwritten loss', 'sqlite', 'put a 1.1, put a 1.2, force, put a 2.2, read 2 a=2.2', [3, 1, 1]],
  ['those of a database prove nothing', 'redis', 'safe a 1.1, safe a 1.2, promote, safe a 2.2, read 2 a=2.2', [3, 0, 2]],
  ['a quorum protects an overwritten write', 'sqlite', 'safe a 1.1, promote, safe a 2.2, read 2 a=2.2', [2, 0, 0]],
  ['but not against force', 'sqlite', 'safe a 1.1, force, safe a 2.2, read 2 a=2.2', [2, 0, 1]],
  ['nor against a restart without data', 'memory', 'safe a 1.1, restart, safe a 2.2, read 2 a=2.2', [2, 0, 1]],
  ['a write that was seen is not hidden', 'redis', 'put a 1.1, force, read 2 a=1.1, put a 2.2, force, read 3 a=2.2', [2, 0, 0]],
  ['a write may be overwritten before a restart', 'redis', 'put a 1.1, put a 1.2, restart, read 1 a=1.2', [2, 0, 0]],
  ['after the restart that hides it', 'redis', 'put a 1.1, restart, put a 1.2, read 1 a=1.2', [2, 0, 1]],
  ['an earlier epoch 2 says nothing about a new epoch 1', 'memory', 'put a 2.1, restart, put b 1.1, read 1 b=1.1', [2, 1, 0]],
])('%s', (_, store, story, expected) => {
  const { acknowledged, lost, hidden } = ledgerAfter(store, story).totals;
  expect([acknowledged, lost, hidden]).toEqual(expected);
});

test('the faults of a loss are those from its write to the change of the leader', () => {
  const { faults } = ledgerAfter('sqlite', 'restart, partition 99, put a 1.1, force, read 2, promote, read 3').totals;
  expect(faults).toEqual(['partition', 'force']);
  expect(ledgerAfter('sqlite', 'partition 5, put a 1.1, force, read 2').totals.faults).toEqual(['force']);
});

test('only a change after a write needs a reading, and a replaced leader is not read', () => {
  const stories = ['force, put a 2.1', 'put a 1.1, force', 'put a 1.1, force, read 2 a=1.1'];
  expect(stories.map((story) => ledgerAfter('sqlite', story).needsReading)).toEqual([false, true, false]);
  expect([1, 2].map((epoch) => ledgerAfter('sqlite', 'put a 2.1, force').isOutdated(epoch))).toEqual([true, false]);
  expect(ledgerAfter('memory', 'put a 2.1, restart').isOutdated(1)).toBe(false);
});

describe('a read of the key a', () => {
  test.each<[string, string | null, string | null]>([
    ['put b 1.1', null, null],
    ['put a 1.1, put a 1.2', '1.2', null],
    ['put a 1.1', '1.2', null],
    ['put a 1.1, put a 1.2', '1.1', 'stale'],
    ['put a 1.1', null, 'stale'],
    ['put a 1.1, failed-del a', null, null],
    ['put a 1.1, del a 1.2', null, null],
    ['put a 1.1, del a 1.2', '1.1', 'deleted'],
    ['put a 1.1, force', null, 'stale_or_lost'],
    ['put a 1.1, force, read 2', null, 'lost'],
    ['put a 1.1, force, read 2 a=1.1', null, 'stale'],
    ['put a 1.1, del a 1.2, force, read 2 a=1.1', '1.1', 'lost_delete'],
    ['put a 1.1, put a 1.2, restart, read 1, put a 1.1', '1.1', null],
    ['put a 2.1, put a 1.5, force, read 2 a=2.1', '2.1', 'lost'],
  ])('after "%s" that returns %s contradicts: %s', (story, version, expected) => {
    expect(ledgerAfter('sqlite', story).contradictionOf('a', version)).toBe(expected);
  });
});
