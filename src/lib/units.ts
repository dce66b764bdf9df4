/**
 * Converts durations between text and milliseconds. Inside the program
 * every time is a real number of milliseconds, and its name ends in `Ms`.
 */
import { fail, ok, type Result } from './result.ts';
import { plainTyped } from './text.ts';

/** A time in milliseconds, a real number. */
export type Ms = number;

export const SECOND_MS: Ms = 1000;

/** Converts a number of units to ms. In floating point, 16.1 * 1000 is 16100.000000000002, so the product is rounded to 15 digits. */
export function toMs(count: number, unitMs: Ms): Ms {
  return Number((count * unitMs).toPrecision(15));
}

/** The units of a duration from the largest to the smallest. */
const PARTS = [
  ['h', 3_600_000],
  ['m(?:in)?(?!s)', 60_000],
  ['s', SECOND_MS],
  ['ms', 1],
] as const;

/** Each unit at most once, the largest first. */
const DURATION = new RegExp(`^(?=\\d)${PARTS.map(([unit]) => `(?:(\\d+(?:\\.\\d+)?) ?${unit} ?)?`).join('')}$`);

/**
 * Parses `500ms`, `30s`, `1.5m`, `2h`, `1m30s` or `2 min 5 s`. The unit is required, because a bare
 * `30` could mean seconds or milliseconds. The result is finite and not negative.
 */
export function parseDuration(text: string): Result<Ms> {
  const counts = DURATION.exec(plainTyped(text).trim())?.slice(1) ?? [Number.NaN];
  let ms = 0;
  for (const [index, [, unitMs]] of PARTS.entries()) ms += toMs(Number(counts[index] ?? 0), unitMs);
  if (Number.isFinite(ms)) return ok(ms);
  return fail(`expected a duration with its unit, like 500ms, 30s, 2m or 1h, got ${JSON.stringify(text)}`);
}

/** Returns a duration for people, with three significant digits and a suitable unit: `0.42 ms`, `12.3 ms`, `1.23 s`, `2 min 5 s`. */
export function formatMs(ms: Ms): string {
  if (!Number.isFinite(ms)) return 'n/a';
  if (Math.abs(ms) < 0.0005) return '0 ms';
  if (ms < 0) return `-${formatMs(-ms)}`;
  if (ms < 999.5) return `${significant(ms)} ms`;
  if (ms < 59_950) return `${significant(ms / 1000)} s`;
  const seconds = Math.round(ms / 1000);
  const minutes = Math.floor(seconds / 60);
  const rest = seconds % 60;
  return rest === 0 ? `${minutes} min` : `${minutes} min ${rest} s`;
}

/** Returns three significant digits, but at most three decimals, because no clock used here is more exact than a microsecond. */
function significant(value: number): string {
  if (value >= 99.95) return value.toFixed(0);
  if (value >= 9.995) return value.toFixed(1);
  return value >= 0.9995 ? value.toFixed(2) : value.toFixed(3);
}

/** Formats a share from 0 to 1, like `42 %` or `4.2 %`. With `digits`, it has at most this many significant digits instead. */
export function percent(share: number, { digits }: { readonly digits?: number } = {}): string {
  // 0.07 * 100 is not exactly 7.
  const value = Number((share * 100).toPrecision(12));
  if (digits !== undefined) return `${Number(value.toPrecision(digits))} %`;
  const hasDecimal = value < 9.95 && !Number.isInteger(value);
  return `${value.toFixed(hasDecimal ? 1 : 0)} %`;
}

/** Formats a share that the user has set, with all its digits: 0.075 is `7.5 %`. */
export function exactPercent(share: number): string {
  return percent(share, { digits: 12 });
}
