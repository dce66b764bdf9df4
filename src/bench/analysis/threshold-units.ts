/** Rewrites the short forms that options and scenario files accept in thresholds: `p95`, `200ms`, `1.5s` and `failed<1%`. */

const NUMBER = String.raw`(?<![\w.])(\d+(?:\.\d+)?)`;
const TIME = new RegExp(String.raw`${NUMBER} ?(ms|s)\b`, 'g');
const PERCENTILE = /\bp(\d{1,3}(?:\.\d{1,9})?)\b/g;
const FAILED_PERCENT = new RegExp(`^ *failed *([<>]=?|[=!]=) *${NUMBER} *% *$`);

/** Returns the threshold with times in ms and without units. */
export function withoutUnits(text: string): string {
  return text
    .replace(TIME, (_, number: string, unit: string) => (unit === 'ms' ? number : `${Number(`${number}e3`)}`))
    .replace(PERCENTILE, 'p($1)')
    .replace(FAILED_PERCENT, (_, operator: string, percent: string) => `failed_share${operator}${Number(`${percent}e-2`)}`);
}
