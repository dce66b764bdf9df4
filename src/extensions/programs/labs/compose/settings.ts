/** Finds out which environment variables of a submission's leader set the write quorum and the delays. Pure. */

import type { ComposeNames } from '../api/mapping-file.ts';
import type { SourceFile, SourceVariable } from '../submission/source-settings.ts';
import { asMapping, type YamlMapping } from './sandbox.ts';
import {
  type DelayNames,
  delayPairs,
  isAboutWrites,
  isAssigned,
  isNamedQuorum,
  isNamedQuorumLimit,
  joinedDelayPairs,
  MS_OF,
  mayCountFollowers,
  type Unit,
  unitInName,
} from './variable-names.ts';

export type Variables = Readonly<Record<string, string>>;

/** The environment variables of the leader that the course's task asks for. */
export interface ComposeSettings {
  /** null if neither the file nor the sources name such a variable. */
  readonly quorum: QuorumSetting | null;
  /** null if the program has no such variables, or they have unusual names. */
  readonly delay: DelaySettings | null;
  /** Those of these variables that the sources only seem to read (submission/source-settings.ts), or that are the first of `choices`. */
  readonly guessed: readonly string[];
  /**
   * The variables that may be meant, the likeliest first, for each setting that names and values do not settle. Any of them may set
   * something else, such as a timeout, so submission/confirm-settings.ts tries them.
   */
  readonly choices?: { readonly quorum?: readonly QuorumSetting[]; readonly delay?: readonly DelaySettings[] };
}

export interface QuorumSetting {
  readonly name: string;
  /** null unless it is set to a whole number. */
  readonly value: number | null;
}

export interface DelaySettings extends DelayNames {
  /** The text between the bounds of such a range in the file. */
  readonly separator?: string;
  /** What follows the number of the least and of the greatest delay in the file, such as `ms`. Absent if both are bare numbers. */
  readonly suffixes?: readonly [min: string, max: string];
  /** The unit, if the names or values tell it; null if it has to be measured. */
  readonly unit: Unit | null;
  /** The file sets them to these values, in that unit; null if it does not set both. */
  readonly range: readonly [min: number, max: number] | null;
}

/** A greater number must be milliseconds, because replicas are not delayed by that many seconds. */
const MAX_SECONDS = 20;
/** Two bounds in one variable, like `0-1000`, `0.1,0.5` or `0ms-1s`. */
export const RANGE = /^(\d+(?:\.\d+)?(?: ?[mnuµ]?s)?)( ?(?:[-,: ]|\.\.) ?)(\d+(?:\.\d+)?(?: ?[mnuµ]?s)?)$/;
const SUFFIX = /(?<=\d) ?[mnuµ]?s$/;

/**
 * Returns the leader's settings. `service` is the leader's, and `sources` are the variables that the submission's sources
 * read, for those that the file leaves at their defaults. `nodes` is the number of nodes, with the leader.
 */
export function settingsOf(
  service: unknown,
  sources: readonly SourceVariable[],
  named: ComposeNames = {},
  nodes = Infinity,
): ComposeSettings {
  const own = variablesOf(asMapping(service));
  const given = new Map(sources.flatMap(({ name, value }) => (value === null ? [] : [[name, value] as const])));
  const environment = new Map([...given, ...own]);
  const certain = [...variablesIn(named), ...own.keys(), ...sources.filter(({ isCertain }) => isCertain).map(({ name }) => name)];
  const all = [...new Set([...certain, ...sources.map(({ name }) => name)])];
  // What is certain comes before what only may be read, however well its name fits.
  const isCertain = (name: string): boolean => certain.includes(name);
  const quorumNames =
    named.quorum === undefined ? preferred(all.filter(isNamedQuorum), isCertain, isAssigned) : [named.quorum ?? []].flat();
  const hasPlausibleValue = (name: string): boolean => mayBeQuorum(environment.get(name) ?? '', nodes);
  const isPlausible = (name: string): boolean => hasPlausibleValue(name) && !isNamedQuorumLimit(name);
  // An implausible variable stays a candidate: the quorum may be `majority`, or be named DEFAULT_QUORUM.
  const quorums = sortedBy(quorumNames, hasPlausibleValue, isAboutWrites, isPlausible).map((name) =>
    quorumSettingOf(name, environment.get(name)),
  );
  const joinedPairs = joinedDelayPairs(all);
  const pairs = preferred(
    named.delay === undefined ? [...delayPairs(all), ...joinedPairs] : [named.delay],
    ({ min, max }) => isCertain(min) && isCertain(max),
    ({ max }) => isAssigned(max),
  );
  const delays = pairs.map((pair) => delaySettingsOf(pair, environment));
  const [quorum = null] = quorums;
  const [delay = null] = delays;
  const isQuorumOpen = quorums.length > 1 || quorumNames.some((name) => name !== named.quorum && !isAssigned(name) && !isPlausible(name));
  const isDelayOpen = delays.length > 1 || pairs.some((pair) => joinedPairs.includes(pair));
  return {
    quorum,
    delay,
    guessed: [
      ...(quorum === null ? [] : [quorum.name]).filter((name) => isQuorumOpen || !isCertain(name)),
      ...(delay === null ? [] : [delay.min, delay.max]).filter((name) => isDelayOpen || !isCertain(name)),
    ],
    choices: { ...(isQuorumOpen && { quorum: quorums }), ...(isDelayOpen && { delay: delays }) },
  };
}

/** Keeps the items that meet the first preference, then those of them that meet the next. A preference that none meets is skipped. */
function preferred<T>(items: readonly T[], ...preferences: readonly ((item: T) => boolean)[]): readonly T[] {
  return preferences.reduce((left, isMet) => (left.some(isMet) ? left.filter(isMet) : left), items);
}

/** Puts the items that meet the first preference first. The next preference decides among equals. */
function sortedBy<T>(items: readonly T[], ...preferences: readonly ((item: T) => boolean)[]): readonly T[] {
  return preferences.reduceRight((sorted, isMet) => sorted.toSorted((a, b) => Number(isMet(b)) - Number(isMet(a))), items);
}

/** A leader that counts itself may have the number of all nodes. A variable without a value has a default in the program. */
function mayBeQuorum(value: string, nodes: number): boolean {
  return value === '' || (/^\d+$/.test(value) && Number(value) <= nodes);
}

function quorumSettingOf(name: string, text: string | undefined): QuorumSetting {
  const value = Number(text || Number.NaN);
  return { name, value: Number.isInteger(value) ? value : null };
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
  const unit = writtenUnit ?? names.unit ?? unitInName(max) ?? (Number(most) > MAX_SECONDS ? 'ms' : null);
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
  return suffix === '' ? null : (suffix.trim().replace('µ', 'u') as Unit);
}

/** A program may accept only whole milliseconds, and 1.001 * 1000 is not exactly 1001. So the result is rounded. */
export function convert(value: number, from: Unit | null, to: Unit | null): number {
  if (from === null || to === null || from === to) return value;
  return Number(((value * MS_OF[from]) / MS_OF[to]).toPrecision(12));
}

/** Returns the leader's variables with a whole number from 1 to the number of nodes, except those that tell the nodes apart. */
export function quorumCandidates(leader: unknown, followers: readonly unknown[]): [name: string, value: string][] {
  const ofFollowers = followers.map((service) => variablesOf(asMapping(service)));
  return [...variablesOf(asMapping(leader))].filter(([name, value]) => {
    const differs = ofFollowers.some((variables) => (variables.get(name) ?? value) !== value);
    return /^[1-9]\d*$/.test(value) && mayBeQuorum(value, followers.length + 1) && !differs;
  });
}

/** Returns the settings with a quorum if exactly one of the candidates is in the program, and is not named like a time. */
export function withAssumedQuorum(
  settings: ComposeSettings,
  candidates: readonly (readonly [name: string, value: string])[],
  sources: readonly SourceFile[],
): ComposeSettings {
  const { quorum, delay, guessed, choices } = settings;
  const programs = sources.filter(({ name }) => !/dockerfile|\.env$/i.test(name));
  const isRead = (name: string) => programs.some(({ text }) => mentions(text.toUpperCase(), name.toUpperCase()));
  const [only, ...more] = candidates.filter(
    ([name]) => isRead(name) && mayCountFollowers(name) && name !== delay?.min && name !== delay?.max,
  );
  if (quorum !== null || only === undefined || more.length > 0) return settings;
  const assumed = quorumSettingOf(...only);
  return { delay, quorum: assumed, guessed: [...guessed, assumed.name], choices: { ...choices, quorum: [assumed] } };
}

/** Returns true if the text has the name, or both its prefix and the rest, as in `env['KV_' + name]`. */
export function mentions(text: string, name: string): boolean {
  const has = (word: string) => new RegExp(`\\b${RegExp.escape(word)}\\b`).test(text);
  const end = name.indexOf('_') + 1;
  return has(name) || (end > 0 && has(name.slice(0, end)) && has(name.slice(end)));
}

/** Returns the variables of a service, whose file has them as a list or by name. */
export function variablesOf({ environment }: YamlMapping): ReadonlyMap<string, string> {
  const pairs = Array.isArray(environment)
    ? environment.map((line): [string, unknown] => [String(line).replace(/=.*/s, ''), /=(.*)/s.exec(String(line))?.[1]])
    : Object.entries(asMapping(environment));
  return new Map(pairs.map(([variable, value]) => [variable, String(value ?? '')]));
}
