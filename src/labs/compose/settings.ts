/** Finds out which environment variables of a submission's leader set the write quorum and the delays. Pure. */

import type { ComposeNames } from '../api/mapping-file.ts';
import type { SourceFile, SourceVariable } from '../submission/source-settings.ts';
import { asMapping, type YamlMapping } from './sandbox.ts';

export type Variables = Readonly<Record<string, string>>;

export const MS_OF = { ms: 1, s: 1000 };
export type Unit = keyof typeof MS_OF;

/** The environment variables of the leader that the course's task asks for. */
export interface ComposeSettings {
  /** null if neither the file nor the sources name such a variable. */
  readonly quorum: { readonly name: string; readonly value: number | null } | null;
  /** null if the program has no such variables, or they have unusual names. */
  readonly delay: DelaySettings | null;
  /** Those of these variables that the sources only seem to read (submission/source-settings.ts), or that are assumed. */
  readonly guessed: readonly string[];
  /** True if the quorum's variable was taken only because no other one can be a quorum. */
  readonly isQuorumAssumed?: boolean;
}

export interface DelaySettings {
  readonly min: string;
  /** The same as `min` if one variable holds a range. */
  readonly max: string;
  /** The text between the bounds of such a range in the file. */
  readonly separator?: string;
  /** What follows the number of the least and of the greatest delay in the file, such as `ms`. Absent if both are bare numbers. */
  readonly suffixes?: readonly [min: string, max: string];
  /** The unit, if the names or values tell it; null if it has to be measured. */
  readonly unit: Unit | null;
  /** The file sets them to these values, in that unit; null if it does not set both. */
  readonly range: readonly [min: number, max: number] | null;
}

/** A quorum of something else than writes, or something else about the quorum. */
const OTHER_QUORUM = /(^|_)(R|READS?|TIMEOUT|WAIT|INTERVAL|DELAY|RETRY|RETRIES|MS|MILLIS\w*|SECS?|SECONDS|ENABLED?|STRICT|MODE|TYPE)(_|$)/i;
const WRITES = /(^|_)(W|WRITES?)(_|$)/i;
const DELAY = /(DELAY|LATENCY|(^|_)LAG)(_|$)/i;
/** Delays of something else than replication. */
const OTHER_DELAY = /BACKOFF|RETRY|RETRIES|TIMEOUT|CONNECT|ELECTION|HEARTBEAT|START|SHUTDOWN|READ|POLL/i;
/** A greater number must be milliseconds, because replicas are not delayed by that many seconds. */
const MAX_SECONDS = 20;
/** Two bounds in one variable, like `0-1000`, `0.1,0.5` or `0ms-1s`. */
export const RANGE = /^(\d+(?:\.\d+)?(?: ?m?s)?)( ?(?:[-,: ]|\.\.) ?)(\d+(?:\.\d+)?(?: ?m?s)?)$/;
const SUFFIX = /(?<=\d) ?m?s$/;

/**
 * Returns the leader's settings. `service` is the leader's, and `sources` are the variables that the submission's sources
 * read, for those that the file leaves at their defaults.
 */
export function settingsOf(service: unknown, sources: readonly SourceVariable[], named: ComposeNames = {}): ComposeSettings {
  const own = variablesOf(asMapping(service));
  const given = new Map(sources.flatMap(({ name, value }) => (value === null ? [] : [[name, value] as const])));
  const environment = new Map([...given, ...own]);
  const certain = [...variablesIn(named), ...own.keys(), ...sources.filter(({ isCertain }) => isCertain).map(({ name }) => name)];
  const all = [...new Set([...certain, ...sources.map(({ name }) => name)])];
  const isQuorum = (name: string) => /QUORUM/i.test(name) && !OTHER_QUORUM.test(name);
  // What is certain comes before what only may be read, however well its name fits.
  const detected = [certain, all]
    .map((names) => names.filter(isQuorum))
    .flatMap((names) => names.find((name) => WRITES.test(name)) ?? names)[0];
  const quorum = named.quorum === null ? undefined : (named.quorum ?? detected);
  const value = Number(environment.get(quorum ?? '') || Number.NaN);
  const pair = named.delay ?? [certain, all].flatMap(delayPairs)[0];
  return {
    quorum: quorum === undefined ? null : { name: quorum, value: Number.isInteger(value) ? value : null },
    delay: pair === undefined ? null : delaySettingsOf(pair, environment),
    guessed: [quorum, pair?.min, pair?.max].filter((name) => name !== undefined).filter((name) => !certain.includes(name)),
  };
}

/** Returns the variables that a mapping file names. */
export function variablesIn({ quorum, delay }: ComposeNames): string[] {
  return [...new Set([quorum ?? [], delay?.min ?? [], delay?.max ?? []].flat())];
}

function delaySettingsOf(names: NonNullable<ComposeNames['delay']>, environment: ReadonlyMap<string, string>): DelaySettings {
  const { min, max } = names;
  const [least, most] = boundTextsIn(environment, names);
  const separator = RANGE.exec(environment.get(min) ?? '')?.[2];
  // Zero needs no unit, but the value that replaces it does. A range in one variable may have its unit only at the end.
  const suffixes = [suffixOf(Number(least) === 0 && min !== max ? most : least), suffixOf(most)] as const;
  const writtenUnit = unitOfSuffix(suffixes[1]) ?? unitOfSuffix(suffixes[0]);
  const unit = writtenUnit ?? names.unit ?? unitOf(max, most);
  const [low, high] = boundsIn(environment, { min, max, unit });
  return {
    min,
    max,
    ...(separator && { separator }),
    ...(writtenUnit && { suffixes }),
    unit,
    range: low >= 0 && high > low ? [low, high] : null,
  };
}

function boundTextsIn(environment: ReadonlyMap<string, string>, { min, max }: Pick<DelaySettings, 'min' | 'max'>): [string, string] {
  if (min !== max) return [environment.get(min) ?? '', environment.get(max) ?? ''];
  const [, least = '', , most = ''] = RANGE.exec(environment.get(min) ?? '') ?? [];
  return [least, most];
}

/** Returns the least and the greatest delay of these variables, in the unit of the settings. A bound that is not set is NaN. */
export function boundsIn(
  environment: ReadonlyMap<string, string>,
  settings: Pick<DelaySettings, 'min' | 'max' | 'unit'>,
): [number, number] {
  const { unit } = settings;
  const numberOf = (text: string): number => convert(Number(text.replace(SUFFIX, '') || Number.NaN), unitOfSuffix(suffixOf(text)), unit);
  const [least, most] = boundTextsIn(environment, settings);
  return [numberOf(least), numberOf(most)];
}

/** Returns the variables that set these bounds, which are in the unit of the settings. Each bound has the form that it has in the file. */
export function withBounds(
  { min, max, separator = '-', suffixes = ['', ''], unit }: DelaySettings,
  least: number,
  most: number,
): Variables {
  const textOf = (bound: number, suffix: string): string => `${convert(bound, unit, unitOfSuffix(suffix))}${suffix}`;
  const [low, high] = [textOf(least, suffixes[0]), textOf(most, suffixes[1])];
  return min === max ? { [min]: `${low}${separator}${high}` } : { [min]: low, [max]: high };
}

function suffixOf(bound: string): string {
  return SUFFIX.exec(bound)?.[0] ?? '';
}

function unitOfSuffix(suffix: string): Unit | null {
  return suffix === '' ? null : (suffix.trim() as Unit);
}

/** A program may accept only whole milliseconds, and 1.001 * 1000 is not exactly 1001. So the result is rounded. */
function convert(value: number, from: Unit | null, to: Unit | null): number {
  if (from === null || to === null || from === to) return value;
  return Number(((value * MS_OF[from]) / MS_OF[to]).toPrecision(12));
}

/** Returns the leader's variables with a whole number from 1 to the number of followers, except those that tell the nodes apart. */
export function quorumCandidates(leader: unknown, followers: readonly unknown[]): [name: string, value: string][] {
  const ofFollowers = followers.map((service) => variablesOf(asMapping(service)));
  return [...variablesOf(asMapping(leader))].filter(([name, value]) => {
    const differs = ofFollowers.some((variables) => (variables.get(name) ?? value) !== value);
    return /^[1-9]\d*$/.test(value) && Number(value) <= followers.length && !differs;
  });
}

/** Returns the settings with a quorum if exactly one of the candidates is in the program, and is not named like a time. */
export function withAssumedQuorum(
  settings: ComposeSettings,
  candidates: readonly (readonly [name: string, value: string])[],
  sources: readonly SourceFile[],
): ComposeSettings {
  const { quorum, delay, guessed } = settings;
  const programs = sources.filter(({ name }) => !/dockerfile|\.env$/i.test(name));
  const isRead = (name: string) => programs.some(({ text }) => mentions(text.toUpperCase(), name.toUpperCase()));
  const isDelay = (name: string) => DELAY.test(inWords(name)) || name === delay?.min || name === delay?.max;
  // WAIT_FOR may count followers, unlike QUORUM_WAIT.
  const isOther = (name: string) => OTHER_QUORUM.test(inWords(name).replace(/WAIT(?=_)/i, '')) || unitOf(name, undefined) !== null;
  const [only, ...more] = candidates.filter(([name]) => isRead(name) && !isDelay(name) && !isOther(name));
  if (quorum !== null || only === undefined || more.length > 0) return settings;
  const [name, value] = only;
  return { delay, quorum: { name, value: Number(value) }, guessed: [...guessed, name], isQuorumAssumed: true };
}

/** Returns true if the text has the name, or both its prefix and the rest, as in `env['KV_' + name]`. */
export function mentions(text: string, name: string): boolean {
  const has = (word: string) => new RegExp(`\\b${RegExp.escape(word)}\\b`).test(text);
  const end = name.indexOf('_') + 1;
  return has(name) || (end > 0 && has(name.slice(0, end)) && has(name.slice(end)));
}

/** Returns `Min_Delay_Ms` for `MinDelayMs`. */
function inWords(name: string): string {
  return name.replace(/(?<=[a-z])(?=[A-Z])/g, '_');
}

function delayPairs(names: readonly string[]): { readonly min: string; readonly max: string }[] {
  const delays = names.filter((name) => DELAY.test(inWords(name)) && !OTHER_DELAY.test(name));
  return delays.flatMap((min) => {
    const max = delays.find((name) => name !== min && withoutBound(name) === withoutBound(min) && /MAX/i.test(name));
    return /MIN/i.test(min) && max !== undefined ? [{ min, max }] : [];
  });
}

/** Returns what the names of the least and the greatest of something have in common. */
function withoutBound(name: string): string {
  return name.replace(/MIN(IMUM)?|MAX(IMUM)?/i, '');
}

function unitOf(name: string, value: string | undefined): DelaySettings['unit'] {
  if (/_(MS|MILLIS\w*)$/i.test(inWords(name))) return 'ms';
  if (/_(S|SECS?|SECONDS)$/i.test(inWords(name))) return 's';
  return Number(value) > MAX_SECONDS ? 'ms' : null;
}

/** Returns the variables of a service, whose file has them as a list or by name. */
export function variablesOf({ environment }: YamlMapping): ReadonlyMap<string, string> {
  const pairs = Array.isArray(environment)
    ? environment.map((line): [string, unknown] => [String(line).replace(/=.*/s, ''), /=(.*)/s.exec(String(line))?.[1]])
    : Object.entries(asMapping(environment));
  return new Map(pairs.map(([variable, value]) => [variable, String(value ?? '')]));
}
