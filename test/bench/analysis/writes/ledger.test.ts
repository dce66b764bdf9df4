import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { LossCount } from '../../../../src/bench/analysis/schemas/result-schema.ts';
import { lossDoubts, lossesByStep, totalLosses } from '../../../../src/bench/analysis/writes/loss-total.ts';
import { versionOf } from '../../../../src/cluster/model/key-verdict.ts';
import type { StoreName } from '../../../../src/store/api/store.ts';
import { Story } from './story.ts';

function totalsOf({ audit }: Story): number[] {
  const { acknowledged, lost } = totalLosses(audit, []);
  const unknown = audit.steps.reduce((sum, step) => sum + step.own.unknown + step.later.unknown + step.ofEarlierRows.unknown, 0);
  return [acknowledged, lost, unknown];
}

test.each<[string, StoreName, string, [acknowledged: number, lost: number, unknown: number]]>([
  ['an older or a missing row is a loss', 'postgres', 'put a 1.1, put a 1.2, put b 1.3, force, read 2 a=1.1', [3, 2, 0]],
  ['a loss is counted once', 'sqlite', 'put a 1.1, force, read 2, put a 2.1, force, read 3 a=2.1', [2, 1, 0]],
  ['a write of a warm-up counts only if it is lost', 'sqlite', 'warm a 1.1, warm c 1.2, put b 1.3, force, read 2 a=1.1', [2, 2, 0]],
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
  ['a lower quorum than that of the cluster proves nothing', 'sqlite', 'low a 1.1, promote, safe a 2.2, read 2 a=2.2', [2, 0, 1]],
  ['a kept write can still be lost', 'redis', 'put a 1.1, put a 1.2, promote, read 2 a=1.2, force, read 3 a=1.1', [2, 1, 0]],
  ['or be hidden', 'sqlite', 'put a 1.1, safe a 1.2, promote, read 2 a=1.2, promote, put a 3.3, read 3 a=3.3', [3, 0, 1]],
  [
    'a restart hides no write whose key stays the same',
    'redis',
    'put a 1.1, safe a 1.2, restart, read 1 a=1.2, restart, read 1 a=1.2',
    [2, 0, 0],
  ],
  [
    'a number that is given out again proves a loss',
    'memory',
    'put a 1.1, promote, read 2 a=1.1, restart, put b 1.1, put a 1.2, read 1 a=1.2 b=1.1',
    [3, 1, 0],
  ],
  ['an epoch before a restart without data is no later one', 'memory', 'put a 2.1, restart, put b 1.1, put b 1.2, read 1 b=1.2', [3, 1, 0]],
  ['a reading that is not final settles nothing', 'sqlite', 'put a 1.1, restart, peek 1, read 2 a=1.1', [1, 0, 0]],
])('%s', (_, store, story, expected) => {
  expect(totalsOf(new Story(store, story))).toEqual(expected);
});

test('after any number of leaders, each of which missed the last writes of the one before, exactly those are lost', async () => {
  const term = fc.record({
    keys: fc.array(fc.constantFrom('a', 'b', 'c'), { minLength: 1, maxLength: 8 }),
    missed: fc.nat(4),
    isRead: fc.boolean(),
  });
  await fc.assert(
    fc.property(fc.array(term, { minLength: 1, maxLength: 5 }), (terms) => {
      const events: string[] = [];
      let kept: string[] = [];
      const reading = (epoch: number): string => ['read', epoch, ...kept.map((write) => write.replace(' ', '='))].join(' ');
      for (const [index, { keys, missed, isRead }] of terms.entries()) {
        const own = keys.map((key, place) => `${key} ${index + 1}.${kept.length + place + 1}`);
        kept = [...kept, ...own].slice(0, -missed || undefined);
        events.push(...own.map((write) => `put ${write}`), 'force');
        if (isRead || index === terms.length - 1) events.push(reading(index + 2));
      }
      const [acknowledged = 0, lost = 0, unknown = 0] = totalsOf(new Story('sqlite', events.join(', ')));
      const trulyLost = acknowledged - kept.length;
      // A write whose fate was unknown once is not judged again.
      expect(lost).toBeLessThanOrEqual(trulyLost);
      expect(lost + unknown).toBeGreaterThanOrEqual(trulyLost);
      if (terms.every(({ isRead }) => isRead) || !terms.some(({ isRead }) => isRead)) expect(lost).toBe(trulyLost);
    }),
  );
});

describe('the snapshots of promotions', () => {
  const TWO_EPOCHS = 'put a 1.1, put a 1.2, force, put a 2.2, force';

  test.each<[string, string, [acknowledged: number, lost: number, unknown: number]]>([
    ['show that an overwritten write has survived', 'put a 1.1, promote, put a 2.2, snapshot 2 a=1.1, read 2 a=2.2', [2, 0, 0]],
    [
      'prove an overwritten loss',
      'put a 1.1, put a 1.2, put b 1.3, force, put a 2.2, put b 2.3, snapshot 2 a=1.1, read 2 a=2.2 b=2.3',
      [5, 2, 0],
    ],
    ['decide by the head, too', 'put a 1.1, put b 1.2, force, put a 2.2, put b 2.3, head 2 1.1, read 2 a=2.2 b=2.3', [4, 1, 0]],
    ['lead back through two promotions', `${TWO_EPOCHS}, put a 3.3, snapshot 2 a=1.1, snapshot 3 a=2.2, read 3 a=3.3`, [4, 1, 0]],
    ['follow a node that has missed an epoch', `${TWO_EPOCHS}, put a 3.3, snapshot 2, snapshot 3 a=1.2, read 3 a=3.3`, [4, 1, 0]],
    ['leave a doubt if the first is missing', `${TWO_EPOCHS}, put a 3.3, snapshot 3 a=2.2, read 3 a=3.3`, [4, 0, 2]],
    ['leave a doubt if the last is missing', `${TWO_EPOCHS}, put a 3.3, snapshot 2 a=1.2, read 3 a=3.3`, [4, 0, 3]],
    ['say nothing about a key that was written first', 'put a 1.1, force, put a 2.2, snapshot 2 a=2.2, read 2 a=2.2', [2, 0, 1]],
    ['do not cover a later restart', 'put a 1.1, force, restart, put a 2.2, snapshot 2 a=1.1, read 2 a=2.2', [2, 0, 1]],
    ['judge a kept write', 'put a 1.1, put a 1.2, force, read 2 a=1.2, force, put a 3.2, snapshot 3 a=1.1, read 3 a=3.2', [3, 1, 0]],
    ['judge a late write of the replaced leader', 'force, put a 2.1, put a 1.5 n1, snapshot 2, read 2 a=2.1', [2, 1, 0]],
  ])('%s', (_, story, expected) => {
    expect(totalsOf(new Story('postgres', story))).toEqual(expected);
  });

  test('prove a loss without a leader', () => {
    const story = new Story('postgres', 'put a 1.1, put a 1.2, force, put a 2.2, kill, snapshot 2 a=1.1');
    const lost = story.ledger.closeLost(story.ledger.judge(null));
    expect(lost.map(({ version }) => version)).toEqual([versionOf('1.2')]);
  });

  test('make the count exact, whichever earlier log each leader begins with', async () => {
    const term = fc.record({ keys: fc.array(fc.constantFrom('a', 'b', 'c'), { maxLength: 6 }), source: fc.nat(), missed: fc.nat(4) });
    await fc.assert(
      fc.property(fc.array(term, { minLength: 1, maxLength: 5 }), fc.boolean(), (terms, hasHeads) => {
        const events: string[] = [];
        /** The log of each leader so far, with entries like `a=1.1`. */
        const logs: string[][] = [];
        for (const [index, { keys, source, missed }] of terms.entries()) {
          const epoch = index + 1;
          const sourceLog = logs[source % epoch] ?? logs.at(-1) ?? [];
          const inherited = sourceLog.slice(0, Math.max(0, sourceLog.length - missed));
          const snapshot = hasHeads ? ['head', epoch, inherited.at(-1)?.slice(2) ?? '1.0'] : ['snapshot', epoch, ...inherited];
          if (epoch > 1) events.push('force', snapshot.join(' '));
          const own = keys.map((key, place) => `${key}=${epoch}.${inherited.length + place + 1}`);
          events.push(...own.map((write) => `put ${write.replace('=', ' ')}`));
          logs.push([...inherited, ...own]);
        }
        const lastLog = logs.at(-1) ?? [];
        events.push(['read', terms.length, ...lastLog].join(' '));
        const written = terms.flatMap(({ keys }) => keys).length;
        expect(totalsOf(new Story('redis', events.join(', ')))).toEqual([written, written - lastLog.length, 0]);
      }),
    );
  });
});

test('the faults of a loss are those from its write to the change of the leader', () => {
  const faultsOf = (text: string): readonly string[] => {
    const { audit, marks } = new Story('sqlite', text);
    return totalLosses(audit, marks).after;
  };
  expect(faultsOf('restart, partition 99, put a 1.1, force, read 2, promote, read 3')).toEqual(['partition', 'force']);
  expect(faultsOf('partition 5, put a 1.1, force, read 2')).toEqual(['force']);
});

test('only a change after a counted write leaves the account pending, and a replaced leader is not read', () => {
  const stories = ['force, put a 2.1', 'fill a 1.1, force', 'put a 1.1, force', 'put a 1.1, force, read 2 a=1.1'];
  expect(stories.map((story) => new Story('sqlite', story).ledger.isCountPending)).toEqual([false, false, true, false]);
  expect([1, 2].map((epoch) => new Story('sqlite', 'put a 2.1, force').ledger.isOutdated(epoch))).toEqual([true, false]);
  expect(new Story('memory', 'put a 2.1, restart').ledger.isOutdated(1)).toBe(false);
});

describe('`lost` of a load', () => {
  test.each<[string, string, [lost: number, unprotected: number]]>([
    ['a quorum protects a write', 'safe a 1.1, promote, read 2', [1, 0]],
    ['quorum 0 does not', 'put a 1.1, promote, read 2', [1, 1]],
    ['a later quorum 0 excuses no earlier write', 'safe a 1.1, quorum 0, promote, read 2', [1, 0]],
    ['force excuses the writes of earlier leaders', 'safe a 1.1, promote, safe b 2.2, force, read 3', [2, 2]],
    ['and the late writes of the replaced one, but no others', 'force, safe a 1.1 n1, safe b 2.1, restart, read 3', [2, 1]],
    ['the actions of an earlier step excuse nothing', 'force, quorum 0, step l, safe a 2.1, promote, read 3', [1, 0]],
    ['the warm-up counts', 'warm a 1.1, put b 1.2, promote, read 2 b=1.2', [1, 1]],
    ['the writes of earlier steps do not', 'put a 1.1, step l, put b 1.2, promote, read 2', [1, 1]],
    ['a leader that may still collect writes proves no loss', 'safe a 1.1, restart, peek 1', [0, 0]],
    ['without a leader, the versions prove a loss', 'safe a 1.1, safe b 1.2, restart, safe c 1.1, kill, end', [1, 0]],
  ])('%s', (_, story, expected) => {
    const { lost, unprotected } = new Story('memory', story).fates;
    expect([lost, unprotected]).toEqual(expected);
  });

  test('the account includes what it has counted, also of the warm-up', () => {
    const story = new Story('sqlite', 'warm a 1.1, put b 1.2, restart, read 1');
    expect(totalsOf(story)).toEqual([2, 2, 0]);
  });
});

describe('the rows of a sweep', () => {
  const FIRST_ROW = 'row x, put a 1.1, put b 1.2, force, read 2 a=1.1';

  /** Returns the own, the later and the destroyed writes of each row, with `+` after a lower bound. */
  function partsOf(story: string): string[] {
    const [, ...parts] = lossesByStep(new Story('redis', story).audit).values();
    return parts.map(({ lost_writes: part = {} }) =>
      Object.values<LossCount>(part)
        .map(({ lost, is_exact: isExact }) => `${lost}${isExact ? '' : '+'}`)
        .join(' '),
    );
  }

  test.each([
    ['a row does not put the keys of another in doubt', 'row y, force, put a 3.3, read 3 a=3.3', ['1 0 0', '0 0 0']],
    ['but a later step does', 'step y, force, put a 3.3, read 3 a=3.3', ['1 0+ 0', '0 0 0']],
    ['what a row destroys of another is charged to neither', 'row y, put c 2.3, restart, read 2', ['1 0 0', '1 0 1']],
    ['a later step can lose the writes that survived', 'row y, put c 2.3, step z, restart, read 2', ['1 1 0', '0 1 0', '0 0 0']],
    ['a row that ends without a leader leaves the count of the first', 'row y, put c 2.3, kill', ['1 0+ 0', '0+ 0+ 0+']],
  ])('%s', (_, rest, expected) => {
    expect(partsOf(`${FIRST_ROW}, ${rest}`)).toEqual(expected);
  });

  test('a later step that loses writes of a row may also have lost those whose fate was unknown', () => {
    expect(partsOf('row x, put a 1.1, force, put a 2.2, read 2 a=2.2, step z, restart, read 2')).toEqual(['0+ 1+ 0', '0 0 0']);
  });

  test('a row that has destroyed writes of another may have overwritten more of them', () => {
    expect(partsOf('row x, put a 1.1, put b 1.2, row y, force, put a 2.3, read 2 a=2.3')).toEqual(['0 0+ 0', '0 0 1+']);
  });

  test.each([
    ['its own load', 'row x, put a 1.1, force, read 2', 1],
    ['a later step', 'row x, put a 1.1, step z, force, read 2', 1],
    ['a later row', 'row x, put a 1.1, row y, force, read 2', 1],
    ['a later step, even of its warm-up', 'row x, warm a 1.1, put b 1.2, step z, force, read 2', 2],
    ['nothing, and is unknown if the run ends without a leader', 'row x, put a 1.1, step z, kill', undefined],
  ])('`lost` of a row counts what is lost by %s', (_, story, lost) => {
    expect(lossesByStep(new Story('redis', story).audit).get('x')?.lost).toBe(lost);
  });
});

test.each([
  ['put a 1.1, promote, put a 2.2, read 2 a=2.2', true],
  ['put a 1.1, step l, promote, put a 2.2, read 2 a=2.2', false],
])('after "%s", more keys are advised: %s', (story, isAdvised) => {
  const { audit } = new Story('redis', story);
  const [doubt] = lossDoubts(audit);
  expect(doubt?.text.endsWith('use more `keys`')).toBe(isAdvised);
});

test('a proven loss in one row keeps the doubt about another row, and its remedy', () => {
  const { audit } = new Story('redis', 'row x, put a 1.1, force, put a 2.2, read 2 a=2.2, row y, put b 2.3, force, read 3 a=2.2');
  expect(totalLosses(audit, [])).toMatchObject({ lost: 1, is_exact: false });
  expect(lossDoubts(audit).map(({ text }) => text)).toEqual([expect.stringMatching(/any of 1 write .*: use more `keys`$/)]);
});

describe('a read of the key a', () => {
  test.each<[string, string | null, string | null]>([
    ['put b 1.1', null, null],
    ['put a 1.1, put a 1.2', '1.2', null],
    ['put a 1.1', '1.2', null],
    ['put a 1.1, put a 1.2', '1.1', 'stale'],
    ['put a 1.1', null, 'stale'],
    ['fill a 1.1', null, null],
    ['force, put a 1.1 n1', null, 'stale_or_lost'],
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
    expect(new Story('sqlite', story).ledger.contradictionOf('a', version === null ? null : versionOf(version))).toBe(expected);
  });
});
