/** The kinds of query parameters in operations.ts. Each kind has its parser beside its JSON Schema, so that the two agree. */
import { KvctlError } from '../../lib/errors.ts';
import { jsonStart } from '../../lib/text.ts';
import { parseVersion, type Version, ZERO } from '../core/version.ts';
import { NO_VERSION } from './key.ts';
import { integerParameter, wordParameter } from './query.ts';

export interface Parameter<Value = unknown> {
  readonly meaning: string;
  readonly schema: Readonly<Record<string, unknown>>;
  /** Throws a KvctlError for an invalid text. */
  readonly parse: (text: string, name: string) => Value;
  /** The value if the request lacks the parameter. */
  readonly absent: Value;
}

const VERSION_PATTERN = String.raw`\d+\.\d+`;

export function withDefault<Value>(absent: NoInfer<Value>, parameter: Parameter<Value | null>): Parameter<Value> {
  return { ...(parameter as Parameter<Value>), schema: { ...parameter.schema, default: absent }, absent };
}

export function anyText(meaning: string): Parameter<string | null> {
  return { meaning, schema: { type: 'string' }, parse: (text) => text, absent: null };
}

export function integer(minimum: number, maximum: number, meaning: string): Parameter<number | null> {
  const parse = (text: string, name: string): number => integerParameter(name, text, minimum, maximum);
  return { meaning, schema: { type: 'integer', minimum, maximum }, parse, absent: null };
}

export function oneOf<const Word extends string>(words: readonly Word[], meaning: string): Parameter<Word | null> {
  return { meaning, schema: { type: 'string', enum: words }, parse: (text, name) => wordParameter(name, text, words), absent: null };
}

export function flag(meaning: string): Parameter<boolean | null> {
  const parse = (text: string, name: string): boolean => {
    if (['1', 'true', 'yes'].includes(text)) return true;
    if (['0', 'false', 'no'].includes(text)) return false;
    throw new KvctlError('bad_request', `expected ${name} to be 0 or 1, got ${JSON.stringify(text)}`);
  };
  return { meaning, schema: { type: 'boolean' }, parse, absent: null };
}

export function version(meaning: string): Parameter<Version | null> {
  const parse = (text: string, name: string): Version => {
    const parsed = parseVersion(text);
    if (parsed !== null) return parsed;
    const got = JSON.stringify(text.slice(0, 40));
    throw new KvctlError('bad_request', `expected ${name} to be a version that a write returned, like 1.42, got ${got}`);
  };
  return { meaning, schema: { type: 'string', pattern: `^${VERSION_PATTERN}$` }, parse, absent: null };
}

/** The version of a key. It is ZERO for a key without a value. */
export function versionOrNone(meaning: string): Parameter<Version | null> {
  const parse = (text: string, name: string): Version => {
    if (text === NO_VERSION) return ZERO;
    const parsed = parseVersion(text);
    if (parsed !== null && parsed.epoch > 0 && parsed.seq > 0) return parsed;
    const expected = `a version that a read or a write returned, like 1.42, or ${NO_VERSION} for a key without a value`;
    throw new KvctlError('bad_request', `expected ${name} to be ${expected}, got ${JSON.stringify(text.slice(0, 40))}`);
  };
  return { meaning, schema: { type: 'string', pattern: `^(${VERSION_PATTERN}|${NO_VERSION})$` }, parse, absent: null };
}

/** The leader checks whether there are enough followers. */
export function quorum(meaning: string): Parameter<number | null> {
  const parse = (text: string, name: string): number => {
    if (/^\d{1,6}$/.test(text)) return Number(text);
    const message = `expected ${name} to be an integer from 0 to the number of followers, got ${JSON.stringify(text)}`;
    throw new KvctlError('invalid_quorum', message, { got: text });
  };
  return { meaning, schema: { type: 'integer', minimum: 0 }, parse, absent: null };
}

/** Returns the quorum in a body. Throws `invalid_quorum` if it is not an integer. */
export function quorumIn(body: Readonly<Record<string, unknown>>): number {
  const asked = body['write_quorum'];
  if (typeof asked === 'number' && Number.isSafeInteger(asked)) return asked;
  throw new KvctlError(
    'invalid_quorum',
    `expected {"write_quorum": n} with an integer from 0 to the number of followers, got ${jsonStart(body)}`,
    // An object is left out, because it may be nested too deeply to be written as JSON.
    { got: typeof asked === 'object' ? null : (asked ?? null) },
  );
}
