import { expect, test } from 'vitest';
import { choosePace } from '../../../../src/extensions/programs/labs/polling-intervals.ts';

test.each([
  [1, 40, false, { pollMs: 5, watchMs: 160, concurrency: 1, marginMs: 8, overheadMs: 16, settleMs: 5_200, visibleMs: 50 }],
  [0.1, 400, false, { pollMs: 10, concurrency: 5, marginMs: 5, overheadMs: 40 }],
  [4, 1_000, false, { pollMs: 80, concurrency: 4, visibleMs: 200 }],
  [1, 1_000, true, { pollMs: 5, concurrency: 1 }],
  [200, 1_000, false, { overheadMs: 3_200, visibleMs: 8_000 }],
])('the pace for reads of %s ms and delays to %s ms (one write at a time: %s)', (ms, longestMs, isSerial, pace) => {
  expect(choosePace({ followers: 5, quickReadMs: ms, readMs: 2 * ms, slowReadMs: 3 * ms, longestMs, isSerial })).toMatchObject(pace);
});
