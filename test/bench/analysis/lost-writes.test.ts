import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { LostWrites } from '../../../src/bench/analysis/lost-writes.ts';
import type { Mark } from '../../../src/bench/analysis/result-schema.ts';
import { countUnprotected } from '../../../src/bench/analysis/unprotected-writes.ts';
import type { Sample } from '../../../src/store/client/sample.ts';

interface Write {
  readonly key: string;
  readonly epoch: number;
  readonly seq: number;
}

function acknowledged({ key, epoch, seq }: Write): Sample {
  const time = { intendedMs: seq, startMs: seq, endMs: seq + 1 };
  const answer = { ok: true, status: 200, error: null, version: `${epoch}.${seq}`, acks: 1, storeMs: null, quorumMs: null, floorMs: null };
  return { quorum: 1, index: seq, phase: 'load', op: 'put', key, ...time, ...answer };
}

const countLost = (acks: readonly Write[], rows: readonly Write[]) => {
  const samples = acks.map(acknowledged);
  // Reads and failed writes cannot be lost.
  const others = samples.flatMap((each) => [
    { ...each, op: 'get' as const },
    { ...each, ok: false, version: null },
  ]);
  const lost = LostWrites.ofLoad([...samples, ...others]);
  for (const { key, ...version } of rows) lost.add({ key, version });
  return lost.all().length;
};

test('after any number of leaders, each of which missed the last writes of the one before, exactly those are lost', async () => {
  const terms = fc.array(fc.record({ keys: fc.array(fc.constantFrom('a', 'b', 'c'), { minLength: 1, maxLength: 8 }), missed: fc.nat(4) }), {
    minLength: 1,
    maxLength: 4,
  });
  await fc.assert(
    fc.property(terms, (made) => {
      const all: Write[] = [];
      let kept: Write[] = [];
      for (const [i, { keys, missed }] of made.entries()) {
        const own = keys.map((key, n) => ({ key, epoch: i + 1, seq: kept.length + n + 1 }));
        all.push(...own);
        const isLast = i === made.length - 1;
        kept = [...kept, ...own].slice(0, isLast ? undefined : -missed || undefined);
      }
      expect(countLost(all, kept)).toBe(all.length - kept.length);
    }),
  );
});

function writtenAt(startMs: number, seq: number, epoch = 1): Sample {
  return { ...acknowledged({ key: 'a', epoch, seq }), startMs, endMs: startMs + 10 };
}

test('a version that was acknowledged twice proves that its first write is lost, with or without a leader', () => {
  const wiped = [{ ...writtenAt(900, 1), phase: 'warmup' as const }, writtenAt(0, 2)];
  const lost = LostWrites.ofLoad([writtenAt(500, 1), writtenAt(510, 2), writtenAt(520, 3), ...wiped]);
  expect(lost.provenByVersions()).toEqual(wiped);
  lost.add({ key: 'a', version: { epoch: 1, seq: 3 } });
  expect(lost.all()).toEqual(wiped);
});

test('a write without a version is lost only if its key is missing', () => {
  const lost = LostWrites.ofLoad(['a', 'a', 'b'].map((key) => ({ ...writtenAt(0, 1), key, version: null })));
  lost.add({ key: 'a', version: { epoch: 1, seq: 1 } });
  expect(lost.all().map(({ key }) => key)).toEqual(['b']);
});

/** The load begins at 1,000 ms of the run, and an action takes 50 ms. */
function actionAt(ms: number, more: Partial<Mark>): Mark {
  return { kind: '', text: '', nodes: [], began_ms: 1_000 + ms, at_ms: 1_050 + ms, until_ms: null, ...more };
}

test.each<[string, number, Mark[], number[]]>([
  ['quorum 1 protects every write', 1, [actionAt(150, { is_forced: false })], []],
  ['quorum 0 protects none', 0, [], [100, 200, 300, 400]],
  ['a later quorum 0 excuses no earlier write', 1, [actionAt(295, { quorum: 0 })], [300, 400]],
  ['a raised quorum protects the writes after it', 0, [actionAt(190, { quorum: 1 })], [100, 200]],
  ['a forced promotion excuses the writes of the old leader', 1, [actionAt(150, { is_forced: true })], [100, 200, 300]],
  ['it also excuses those of earlier leaders', 1, [actionAt(450, { is_forced: true })], [100, 200, 300, 400]],
  ['the actions of an earlier step excuse nothing', 1, [actionAt(-500, { is_forced: true }), actionAt(-400, { quorum: 0 })], []],
])('%s', (_, quorum, marks, unprotectedMs) => {
  const samples = [writtenAt(100, 1), writtenAt(200, 2), writtenAt(300, 3), writtenAt(400, 2, 2)];
  const unprotected = samples.filter((write) => countUnprotected([write], { beganMs: 1_000, quorum, samples, marks }) === 1);
  expect(unprotected.map(({ startMs }) => startMs)).toEqual(unprotectedMs);
});
