/** Watermarks of records that arrive in any order. Whether a node holds everything up to its watermark is checked at each step of the simulator. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { EMPTY_POSITION } from '../../../src/store/core/record.ts';
import { Watermark } from '../../../src/store/core/watermark.ts';

const at = (epoch: number, seq: number) => ({ epoch, seq });

test('a stream that arrives in any order moves the watermark as far as it has no gap (failure 20)', async () => {
  await fc.assert(
    fc.property(fc.shuffledSubarray(Array.from({ length: 100 }, (_, i) => i + 1)), (seqs) => {
      const tracker = new Watermark({ ...EMPTY_POSITION, watermark: at(1, 0) }, 1);
      const arrived = new Set<number>();
      for (const seq of seqs) {
        tracker.stream(at(1, seq));
        arrived.add(seq);
        let through = 0;
        while (arrived.has(through + 1)) through += 1;
        expect(tracker.watermark).toEqual(at(1, through));
      }
    }),
  );
});

test('a cursor of an older epoch is worth nothing, and nor is what an older leader streamed', () => {
  const restarted = new Watermark({ ...EMPTY_POSITION, watermark: at(1, 5), cursor: at(1, 9), movedInEpoch: 1 }, 2);
  expect(restarted.position().cursor).toEqual(at(1, 5));
  restarted.stream(at(2, 6));
  expect(restarted.watermark).toEqual(at(1, 5));
  const tracker = new Watermark({ ...EMPTY_POSITION, watermark: at(1, 5) }, 1);
  tracker.stream(at(1, 7));
  tracker.enterEpoch(2);
  expect(tracker.hasReachedEpoch).toBe(false);
  tracker.stream(at(1, 6));
  tracker.page({ since: at(1, 5), coversTo: at(2, 5), head: at(2, 5) });
  expect(tracker.watermark).toEqual(at(2, 5));
  // Seq 7 arrived from the previous leader. The new one has not written its own seq 7 yet.
  tracker.stream(at(2, 6));
  expect(tracker.watermark).toEqual(at(2, 6));
});
