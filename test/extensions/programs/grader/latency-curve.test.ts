import { expect, test } from 'vitest';
import { z } from 'zod';
import { compareCurves } from '../../../../src/extensions/programs/grader/inference/latency-curve.ts';
import { slopeOf } from '../../../../src/extensions/programs/grader/inference/robust-stats.ts';
import { command, list, number } from '../../../support/datadriven/command.ts';
import { goldenTests } from '../../../support/datadriven/golden-tests.ts';

/** Latencies by quorum, beginning with quorum 1. `-` leaves one out. */
const curve = list
  .pipe(z.array(z.union([z.literal('-'), number])))
  .transform((all) => new Map(all.flatMap((ms, index) => (ms === '-' ? [] : [[index + 1, ms] as const]))));

const compare = command({
  options: { analysis: curve, measured: curve, spread: z.union([z.literal('unknown'), number]).default(100) },
  run: ({ analysis, measured, spread }) =>
    Object.values(compareCurves(analysis, measured, spread === 'unknown' ? null : spread)).join(': '),
});

goldenTests(import.meta, () => ({ commands: { compare } }));

test('the slope of a line is found although one point is far off', () => {
  expect(slopeOf([1, 1, 3, 5, 7, 9].map((x) => [x, x === 5 ? 1_000 : 20 * x + 3]))).toBe(20);
});
