import { expect, test } from 'vitest';
import { segmentsOf } from '../../../../src/bench/testbeds/cluster/load-segments.ts';
import type { Sample } from '../../../../src/store/client/sample.ts';

const sampleAt = (ms: number, phase: Sample['phase'] = 'load') =>
  ({ index: ms, phase, op: 'put', intendedMs: ms, startMs: ms, endMs: ms + 50, ok: true, version: `1.${ms}` }) as Sample;
const samples = [sampleAt(5, 'warmup'), sampleAt(0), sampleAt(90), sampleAt(100), sampleAt(190)];
const trace = samples.map(({ version }) => ({ version: version as string, need: 1, storedMs: 1, followers: {} }));
const load = { samples, trace, elapsedMs: 240 };

test('each write belongs to the settings that were in force when it was due, and counts from the beginning of its part', () => {
  const parts = segmentsOf('a', [{ plannedMs: 80, fromMs: 100, found: 'b' }], load);
  const texts = parts.map((part) => {
    const times = part.samples.map(({ index, intendedMs, startMs, endMs }) => `${index} at ${intendedMs}/${startMs}-${endMs}`);
    return `${part.found} ${part.fromMs}-${part.toMs}: ${times.join(', ')}; ${part.trace.map(({ version }) => version)}`;
  });
  expect(texts).toEqual([
    'a 0-100: 5 at 5/5-55, 0 at 0/0-50, 90 at 90/90-140; 1.5,1.0,1.90',
    'b 100-240: 100 at 0/0-50, 190 at 90/90-140; 1.100,1.190',
  ]);
});

test('changes of the same planned time begin one part, and a change at 0 ms replaces the first settings', () => {
  const changes = [
    { plannedMs: 0, fromMs: 3, found: 'b' },
    { plannedMs: 80, fromMs: 85, found: 'c' },
    { plannedMs: 80, fromMs: 95, found: 'd' },
  ];
  expect(segmentsOf('a', changes, load).map(({ found, fromMs }) => `${found} ${fromMs}`)).toEqual(['b 0', 'd 95']);
});

test('a load is not split if nothing changed before its last write', () => {
  expect(segmentsOf('a', [], load)).toEqual([]);
  expect(segmentsOf('a', [{ plannedMs: 180, fromMs: 191, found: 'b' }], load)).toEqual([]);
});
