/**
 * Compares the order of a history without `time` with the fields that look like a time, such as `timestamp`. They never order events,
 * because they may come from several clocks.
 *
 * Only a call and a completion can contradict each other, because no verdict depends on the order of two calls or of two completions.
 */
import { type Fields, shortText } from './data.ts';
import { type ClientEvent, compareTimes, parseTime, type Time } from './event.ts';
import { ignoredFieldsOf, looksLikeTime } from './ignored-fields.ts';

interface Stamp {
  readonly field: string;
  readonly time: Time;
  readonly line: number;
  /** The index of the event, or else its line. */
  readonly position: number;
  readonly isEnd: boolean;
}

const DECIMAL = /^\d+\.\d+$/;
const CLOCK_TIME = /^(?:(\d{4}[-/]\d\d[-/]\d\d)[T ])?(\d\d:\d\d(?::\d\d)?)(?:[.,](\d+))? ?(Z|[+-]\d\d:?\d\d)?/;

export class OtherTimes {
  readonly #stamps: Stamp[] = [];

  /** Of several times, the latest counts: a completion may have both `start` and `end`. */
  add(fields: Fields, { type, index }: ClientEvent, line: number): void {
    // The operation may still happen after an info.
    if (type === 'info') return;
    const stamps = ignoredFieldsOf(fields).flatMap((field): Stamp[] => {
      const time = looksLikeTime(field, fields[field]) ? timeIn(fields[field]) : null;
      return time === null ? [] : [{ field, time, line, position: index ?? line, isEnd: type !== 'invoke' }];
    });
    const [latest] = stamps.sort((a, b) => compareTimes(b.time, a.time));
    if (latest !== undefined) this.#stamps.push(latest);
  }

  /** Returns an error message, or null. `unit` is what messages call a line. */
  contradiction(unit: string): string | null {
    const latestByIsEnd = new Map<boolean, Stamp>();
    for (const stamp of this.#stamps.sort((a, b) => a.position - b.position || Number(a.isEnd) - Number(b.isEnd))) {
      const opposite = latestByIsEnd.get(!stamp.isEnd);
      if (opposite !== undefined && compareTimes(stamp.time, opposite.time) < 0) {
        return (
          `${unit} ${stamp.line}: the field ${shortText(stamp.field, 40)} puts this event before ${unit} ${opposite.line}, ` +
          'but only "time" orders events: rename the field, or remove it to keep the order'
        );
      }
      const latest = latestByIsEnd.get(stamp.isEnd) ?? stamp;
      if (compareTimes(stamp.time, latest.time) >= 0) latestByIsEnd.set(stamp.isEnd, stamp);
    }
    return null;
  }
}

/** Reads a number, or a time of ISO 8601 with or without its date. */
function timeIn(value: unknown): Time | null {
  if (typeof value === 'string' && DECIMAL.test(value)) return parseTime(Number(value));
  const match = typeof value === 'string' ? CLOCK_TIME.exec(value) : null;
  if (match === null) return parseTime(value);
  const [, date = '1970-01-01', clock, fraction = '0', zone = 'Z'] = match;
  // biome-ignore lint/style/noRestrictedGlobals: parsing a date with its zone reads no clock
  const rounded = Date.parse(`${date.replaceAll('/', '-')}T${clock}${zone}`);
  return Number.isNaN(rounded) ? null : { rounded, remainder: Number(`0.${fraction}`) };
}
