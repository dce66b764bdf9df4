import { expect, test } from 'vitest';
import { versionOf } from '../../../../src/cluster/model/key-verdict.ts';
import { RowSample, WriteFates } from '../../../../src/extensions/pages/model/write-fates.ts';
import { traitsOf } from '../../../../src/traits/traits.ts';
import { makeWrite } from '../browser/lines.ts';

// The leader of epoch 2 is asked for write 1.5, whose key is `a`. A row like `-a@1.6` is a tombstone.
test.for([
  ['has it', 'sqlite', 'a@1.5', 'kept', 'kept'],
  ['has an older value', 'sqlite', 'a@1.4', 'lost', 'lost'],
  ['lacks the key, and has later writes', 'sqlite', 'b@1.6', 'lost', 'unknown'],
  ['has a later value', 'sqlite', 'a@1.6', 'kept', 'unknown'],
  ['has a later delete', 'sqlite', '-a@1.6', 'kept', 'unknown'],
  ['has overwritten it', 'sqlite', 'a@2.6', 'unknown', 'unknown'],
  ['has used its number again', 'sqlite', 'a@2.9 b@2.5', 'lost', 'lost'],
  ['is a database whose numbers begin again', 'postgres', 'a@2.1', 'unknown', 'unknown'],
  ['lacks the key, and keeps no tombstones', 'etcd', 'b@1.4', 'unknown', 'unknown'],
] as const)('the fate of an own write and of another client’s, if the leader %s', ([, store, rows, ofOwn, ofOther]) => {
  const fateOf = (isOwn: boolean): string => {
    const [fates, shown] = [new WriteFates(), [makeWrite(5, 0, [1], 1)]];
    if (isOwn) fates.noteAcknowledged('a', '1.5');
    const open = fates.openIn(2, shown);
    const sample = new RowSample(open);
    for (const [key = '', version = ''] of rows.split(' ').map((row) => row.split('@')))
      sample.add([{ key: key.replace('-', ''), version: versionOf(version), value: key.startsWith('-') ? null : '1' }]);
    const { kept, lost } = fates.judge(open, sample.rows, shown, traitsOf(store));
    expect(fates.lostIn(2)).toBe(kept.length + lost.length === 0 ? null : lost.length);
    expect(fates.openIn(2, shown)).toEqual([]);
    return [...kept.map(() => 'kept'), ...lost.map(() => 'lost')].join() || 'unknown';
  };
  expect([fateOf(true), fateOf(false)]).toEqual([ofOwn, ofOther]);
});
