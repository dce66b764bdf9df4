import { expect, test } from 'vitest';
import { formatMs, parseDuration, percent } from '../../src/lib/units.ts';

test.each([
  ['500ms', 500],
  ['30s', 30_000],
  ['1.5m', 90_000],
  ['16.1s', 16_100],
  ['4.1m', 246_000],
  ['0.25ms', 0.25],
  ['0.00025s', 0.25],
  [' 0s ', 0],
  ['1m30s', 90_000],
  ['1h 5ms', 3_600_005],
  ['2 min 5 s', 125_000],
])('"%s" is %d ms', (text, ms) => {
  expect(parseDuration(text)).toEqual({ ok: true, value: ms });
});

test.each(['', '30', 's', '-5s', '1e3s', '5 minutes', '30s1m', '1m30', '1s2s', 'Infinitys'])('"%s" is not a duration', (text) => {
  expect(parseDuration(text)).toEqual({ ok: false, message: expect.stringContaining(`got ${JSON.stringify(text)}`) });
});

test('people read three digits in the unit that suits the size', () => {
  expect([0, 0.4236, 0.9999, 1.234, 12.34, 99.96, 999.4].map(formatMs).join(', ')).toBe(
    '0 ms, 0.424 ms, 1.00 ms, 1.23 ms, 12.3 ms, 100 ms, 999 ms',
  );
  expect([999.5, 1234, 59_940, 59_960, 125_000, -5, Number.NaN].map(formatMs).join(', ')).toBe(
    '1.00 s, 1.23 s, 59.9 s, 1 min, 2 min 5 s, -5.00 ms, n/a',
  );
});

test('a percentage has a decimal only if it is below 10 and not whole', () => {
  expect([0, 0.042, 0.05, 0.07, 0.426, 1].map((share) => percent(share))).toEqual(['0 %', '4.2 %', '5 %', '7 %', '43 %', '100 %']);
});
