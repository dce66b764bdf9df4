import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { LostWrites } from '../../../src/bench/analysis/lost-writes.ts';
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
  const lost = new LostWrites([...samples, ...others]);
  for (const { key, ...version } of rows) lost.add({ key, version });
  return lost.count();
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
