import { expect, test } from 'vitest';
import { ContactMeter } from '../../../src/store/core/contact-meter.ts';

type Request = readonly [atMs: number, head: number, watermark: number];

test.for<readonly [title: string, requests: readonly Request[], lagMs: number]>([
  ['a follower that has everything has no lag', [[900, 5, 5]], 0],
  ['a new follower has not caught up before it has reached a head', [[900, 5, 4]], Number.POSITIVE_INFINITY],
  [
    'under load, the lag is the time to reach a head',
    [
      [0, 5, 0],
      [300, 8, 4],
      [700, 9, 5],
    ],
    700,
  ],
  [
    'the lag grows while a head is not reached',
    [
      [0, 5, 5],
      [100, 6, 5],
      [900, 7, 5],
    ],
    900,
  ],
  [
    'after a silence, the follower must catch up again',
    [
      [-3000, 5, 5],
      [900, 9, 5],
    ],
    Number.POSITIVE_INFINITY,
  ],
])('%s', ([, requests, lagMs]) => {
  const meter = new ContactMeter();
  expect(meter.status(0)).toBeNull();
  for (const [atMs, head, watermark] of requests) meter.onRequest({ epoch: 1, seq: head }, { epoch: 1, seq: watermark }, atMs);
  expect(meter.status(1000)).toEqual({ silentMs: 1000 - (requests.at(-1)?.[0] ?? 0), lagMs });
});
