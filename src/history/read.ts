/**
 * Reads a history in kvctl's format or in Jepsen's.
 *
 * Invariant: whatever the file leaves open is listed in `assumptions`, and whatever no check uses in `ignoredFields`.
 */
import type { RecordSyntax } from '../lib/records.ts';
import { fail, ok, type Result } from '../lib/result.ts';
import { withErrorLine } from '../lib/syntax-error.ts';
import { count } from '../lib/text.ts';
import { type Fields, isPair, parseJsonFields, shortText } from './data.ts';
import { parseEdnFields } from './edn.ts';
import { type ClientEvent, isNemesis, type NemesisEvent, parseClientEvent, parseNemesisEvent } from './event.ts';
import { compareVersions } from './guarantees.ts';
import type { History, HistoryMark } from './history.ts';
import { ignoredFieldsOf, looksLikeKey } from './ignored-fields.ts';
import { hasKeysInValues, otherModelOf } from './jepsen.ts';
import { OperationBuilder } from './operations.ts';
import { OtherTimes } from './other-times.ts';
import { findRecords, type Source } from './source.ts';

/** Where the keys are: in the field `key`, in values of the form `[key value]`, or nowhere because there is one register. */
type KeyPlace = 'field' | 'value' | 'none';
/** What orders the events. */
type Clock = 'time' | 'index' | 'line';

const ONLY_KEY = 'register';
const PARSERS: Readonly<Record<RecordSyntax, (text: string) => Result<Fields>>> = { json: parseJsonFields, edn: parseEdnFields };

/** An error message names the line. */
export function parseHistory(lines: Iterable<string>): Result<History> {
  const source = findRecords(lines);
  if (!source.ok) return source;
  const { syntax, records, isRenumbered } = source.value;
  const { keyPlace, parsed } = findKeys(source.value);
  const reader = new Reader(keyPlace, syntax, findClock(source.value, parsed));
  const unit = isRenumbered ? 'event' : 'line';
  for (const [index, { text, line }] of records.entries()) {
    const fields = parsed[index] ?? PARSERS[syntax](text);
    if (!fields.ok && !isRenumbered) return fail(withErrorLine({ text, line }, fields.message));
    const mistake = fields.ok ? reader.add(fields.value, line) : fields.message;
    if (mistake !== null) return fail(`${unit} ${line}: ${mistake}`);
  }
  const contradiction = reader.otherTimes.contradiction(unit);
  return contradiction === null ? ok(reader.finish(isRenumbered)) : fail(contradiction);
}

/** Parses only as many records as are needed to find the keys, and returns them. */
function findKeys({ syntax, records }: Source): { readonly keyPlace: KeyPlace; readonly parsed: readonly Result<Fields>[] } {
  const parsed: Result<Fields>[] = [];
  const calls: Fields[] = [];
  for (const { text } of records) {
    const fields = PARSERS[syntax](text);
    parsed.push(fields);
    if (!fields.ok) break;
    if (isNemesis(fields.value)) continue;
    if ((fields.value['key'] ?? null) !== null) return { keyPlace: 'field', parsed };
    if (otherModelOf(fields.value) !== null) break;
    if (fields.value['type'] === 'invoke') calls.push(fields.value);
  }
  return { keyPlace: hasKeysInValues(calls) ? 'value' : 'none', parsed };
}

/** The first event decides whether there are times. Without them, `index` orders the events only if each event has one. */
function findClock({ syntax, records }: Source, parsed: readonly Result<Fields>[]): Clock {
  let clock: Clock = 'line';
  for (const [position, { text }] of records.entries()) {
    const fields = parsed[position] ?? PARSERS[syntax](text);
    if (!fields.ok) break;
    if (isNemesis(fields.value)) continue;
    const { time = null, index = null } = fields.value;
    if (time !== null && clock === 'line') return 'time';
    if (index === null) return 'line';
    clock = 'index';
  }
  return clock;
}

class Reader {
  readonly otherTimes = new OtherTimes();
  readonly #keyPlace: KeyPlace;
  /** In Jepsen, a failed operation only did not happen. In kvctl's format, a cas that fails without an error found another value. */
  readonly #isJepsen: boolean;
  readonly #builder = new OperationBuilder();
  readonly #faults: { readonly event: NemesisEvent; readonly line: number; readonly timeBefore: number }[] = [];
  readonly #ignoredFields = new Set<string>();
  readonly #clock: Clock;
  #lastIndex = Number.NEGATIVE_INFINITY;
  #lastTime = 0;
  #failedCasCount = 0;
  #unorderedVersion: string | null = null;

  constructor(keyPlace: KeyPlace, syntax: RecordSyntax, clock: Clock) {
    this.#clock = clock;
    this.#keyPlace = keyPlace;
    this.#isJepsen = syntax === 'edn' || keyPlace !== 'field';
  }

  /** Returns an error message, or null. */
  add(fields: Fields, line: number): string | null {
    if (isNemesis(fields)) {
      const fault = parseNemesisEvent(fields);
      if (fault.ok) this.#faults.push({ event: fault.value, line, timeBefore: this.#lastTime });
      return fault.ok ? null : fault.message;
    }
    const model = otherModelOf(fields);
    if (model !== null)
      return `this is a history of ${model} ("f" is ${shortText(fields['f'])}); kvctl checks only registers, with read, write, cas and delete`;
    const keyed = this.#withKey(fields);
    const event = keyed.ok ? parseClientEvent(keyed.value) : keyed;
    if (!event.ok) return event.message;
    const ordered = this.#clock === 'line' ? { ...event.value, index: null } : event.value;
    if (ordered.time === null) this.otherTimes.add(fields, ordered, line);
    return this.#noteIgnored(fields) ?? this.#clockMistake(event.value) ?? this.#addEvent(ordered, line);
  }

  finish(isRenumbered: boolean): History {
    const operations = this.#builder.finish();
    const marks = this.#faults.map(({ event, line, timeBefore }): HistoryMark => {
      const time = { time: event.time?.rounded, index: event.index, line }[this.#clock];
      return { time: time ?? timeBefore, line, text: event.text };
    });
    return {
      operations,
      marks: marks.sort((a, b) => a.time - b.time),
      values: this.#builder.values,
      hasTimes: this.#clock === 'time',
      assumptions: operations.length === 0 ? [] : this.#assumptions(isRenumbered),
      ignoredFields: [...this.#ignoredFields],
    };
  }

  #withKey(fields: Fields): Result<Fields> {
    const { type, f, value } = fields;
    if (this.#keyPlace === 'none') return ok({ ...fields, key: ONLY_KEY });
    if (this.#keyPlace === 'field')
      return type === 'invoke' && (fields['key'] ?? null) === null ? fail('the event has no "key", but other events have one') : ok(fields);
    if (isPair(value)) return ok({ ...fields, key: value[0] ?? 'null', value: value[1] });
    const mayLackKey = type !== 'ok' || (f !== 'read' && (value ?? null) === null);
    return mayLackKey ? ok(fields) : fail(`"value": expected [key, value] as in the invoke, got ${shortText(value)}`);
  }

  #noteIgnored(fields: Fields): string | null {
    for (const name of ignoredFieldsOf(fields)) {
      if (this.#ignoredFields.has(name)) continue;
      if (this.#keyPlace === 'none' && looksLikeKey(name))
        return `the field ${shortText(name, 40)} looks like a key, but only "key" separates registers: rename it, or remove it to check one register`;
      this.#ignoredFields.add(name);
    }
    return null;
  }

  #clockMistake({ time, index }: ClientEvent): string | null {
    if (time !== null && this.#clock !== 'time') return 'the event has "time", but the events before it do not';
    if (time === null && this.#clock === 'time') return 'the event has no "time", but the events before it do';
    if (index === null || this.#clock !== 'line') return null;
    if (index < this.#lastIndex)
      return '"index" contradicts the order of the file, but some events have none: give every event an index, or remove it';
    this.#lastIndex = index;
    this.#ignoredFields.add('index');
    return null;
  }

  #addEvent(event: ClientEvent, line: number): string | null {
    const time = event.time ?? { rounded: event.index ?? line, remainder: 0 };
    this.#lastTime = time.rounded;
    if (event.version !== null && compareVersions(event.version, '0') === null) this.#unorderedVersion ??= event.version;
    const isFailedCas = this.#isJepsen && event.f === 'cas' && event.type === 'fail' && event.error === null;
    if (isFailedCas) this.#failedCasCount += 1;
    return this.#builder.add(isFailedCas ? { ...event, error: '' } : event, time, line);
  }

  #assumptions(isRenumbered: boolean): string[] {
    const candidates: readonly (readonly [boolean, string])[] = [
      [this.#clock === 'line', 'no "time": events happened in the order of the file'],
      [this.#clock === 'index', 'no "time": events happened in the order of "index"'],
      [this.#keyPlace === 'none', `no "key": all operations use one key, shown as "${ONLY_KEY}"`],
      [this.#keyPlace === 'value', 'no "key": each value is [key, value], as in jepsen.independent'],
      [this.#failedCasCount > 0, `as in Jepsen, a failed cas says nothing about the value (${count(this.#failedCasCount, 'operation')})`],
      [this.#unorderedVersion !== null, `versions like ${shortText(this.#unorderedVersion, 40)} have no order, so they are not compared`],
      [isRenumbered, 'several events share a line, so "line 7" means the 7th event'],
    ];
    return candidates.filter(([holds]) => holds).map(([, text]) => text);
  }
}
