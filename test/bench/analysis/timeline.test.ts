import { expect, test } from 'vitest';
import { cutLoad } from '../../../src/bench/analysis/timeline.ts';
import type { Sample } from '../../../src/store/client/sample.ts';

const dueAt = (ms: number, phase: Sample['phase'] = 'load') => ({ phase, intendedMs: ms, startMs: ms + 20, endMs: ms + 50 }) as Sample;

test('a request belongs to the time in which it was due, however late it was sent, and the warm-up to the beginning', () => {
  const requests = [dueAt(500, 'warmup'), dueAt(0), dueAt(90), dueAt(99.999_999), dueAt(190)];
  const parts = cutLoad(requests, [{ fromMs: 0 }, { fromMs: 100 }, { fromMs: 110 }, { fromMs: 200 }]);
  expect(parts.map((part) => part.requests.map(({ intendedMs }) => intendedMs))).toEqual([[500, 0, 90], [99.999_999], [190], []]);
});

test('a success counts under a fault only if it was sent after the fault was done, and a failure from its beginning', () => {
  const requests = [
    { ...dueAt(110), ok: true },
    { ...dueAt(120), ok: false },
    { ...dueAt(160), ok: true },
    { ...dueAt(290), ok: true },
    { ...dueAt(390), ok: true },
  ];
  const parts = cutLoad(requests, [{ fromMs: 0 }, { fromMs: 100, faultsDoneMs: 300 }, { fromMs: 150, faultsDoneMs: 400 }]);
  expect(parts.map((part) => part.requests.map(({ intendedMs }) => intendedMs))).toEqual([[110, 160], [120, 290], [390]]);
});
