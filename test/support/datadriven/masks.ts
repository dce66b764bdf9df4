/** What differs between runs: names for paths and ports, and masks for measured values. All masks of golden files are defined here. */
import { GoldenMistake } from './file.ts';

/** Values by their names, such as `$HOME` or `http://n1`. An input gets the value, and a result shows the name. */
export type Names = Readonly<Record<string, string>>;

/** A result shows `<label>` instead of what the pattern matches. Quotes are not matched, so a JSON string stays a string. */
export type Mask = readonly [label: 'time' | 'number' | 'id' | 'version' | 'host' | 'text', pattern: RegExp];

/** They depend on the time zone, too. */
export const TIMES_OF_DAY: readonly Mask[] = [['time', /\b(?:\d{4}-\d\d-\d\d[ T])?\d\d:\d\d(?::[\d.]+Z?)?\b/g]];

/** For everything that runs on the real clock. */
export const MEASURED: readonly Mask[] = [
  ['time', /(?<=(?:written in|deleted in|anyway in|ready after|again after|mean|took) )[\d.]+ m?s\b/g],
  ...TIMES_OF_DAY,
  ['time', /(?<="\w*(?:latency|elapsed|timestamp|now|silent|at|stored|ended|sent|acked|wall_clock)_ms": ?)[\d.e-]+/g],
  ['time', /(?<=quorum;dur=|"replication_latencies":\[)[\d.]+/g],
  ['host', /(?<="host": ")[^"]*/g],
  ['id', /[\da-f]{8}-[\da-f-]{27}|(?<=checkkey)[\da-f]+|(?<=kvctl_bench_)[\da-f]{6}(?=_key)/g],
  ['number', /(?<=pid |"pid": ?)[1-9]\d*|(?<=had blocked )\d+ messages?|(?<=^seed \d+ of the random delays, used for )\d+ writes?/gm],
];

/** The versions of writes, if they depend on what happened at the same time. */
export const VERSIONS: readonly Mask[] = [['version', /(?<=version |is at |"version": ?"| {2})\d+\.\d+(?="|$|[,:; ])/gm]];

/** Whether a digest is enough to compare a replica depends on how far the replica was at that moment. */
export const COMPARED_BY: readonly Mask[] = [['text', /(?<=^n\d +match +)(?:digest|rows {2})/gm]];

/** Errors of Node and of the system, whose words differ between their versions. */
export const SYSTEM_ERRORS: readonly Mask[] = [
  ['text', /(?<=HPE_)\w+|(?<=EISDIR)[^"\\]*/g],
  ['text', /(?<=self.signed certificate|does not match certificate).*/g],
];

/** The keys and tables of a run, and errors whose words differ between the versions of a database. */
export const DATABASE_RUN: readonly Mask[] = [
  ['id', /(?<=kvctl_bench[_:/])[\da-f]{8}/g],
  ['text', /(?<=NOAUTH|NOPERM)[^;\n]*|[A-Z][A-Z, ]+ command denied[^;\n]*/g],
];

/** The version, the free space and the counters of a real database. */
export const DATABASE_SERVER: readonly Mask[] = [
  ['version', /(?<=PostgreSQL |MySQL |MariaDB |"etcd )\d+\.[\d.]*\d|(?:Redis|Valkey) \d[\d.]+/g],
  ['number', /(?<=freeBytes"?: ?)\d+|\d+(?= commits succeeded)/g],
];

/** After a promotion PostgreSQL skips some numbers. A connection to a killed server may break or be refused. */
export const GATEWAY: readonly Mask[] = [
  ['number', /(?<="2\.|"blocked":)\d+/g],
  ['time', /(?<="lag_ms":)[\d.e-]+/g],
  ['text', /(?<=it does not \(|apply the log \()(?!nothing came).*(?=\)[:;] )|(?<=WRONGTYPE)[^"]*/g],
];

const COLOURS = { '1m': '‹bold ', '31m': '‹red ', '32m': '‹green ', '33m': '‹yellow ', '22m': '›', '39m': '›', '2J': '‹clear›', H: '' };

/** Shows a colour as `‹red text›`. */
export const withColours = (text: string): string =>
  Object.entries(COLOURS).reduce((rest, [code, name]) => rest.replaceAll(`\u001b[${code}`, name), text);

/** Matches a whole name or value, so that the port 2400 is not found in 24001. */
function patternOf(texts: readonly string[]): RegExp {
  const sources = texts
    .toSorted((a, b) => b.length - a.length)
    .map((text) => `${/^\d/.test(text) ? '(?<![\\d.])' : ''}${RegExp.escape(text)}${/\d$/.test(text) ? '(?!\\d)' : ''}`);
  return new RegExp(sources.join('|') || '(?!)', 'g');
}

/** Returns an input with the values of its names, and with 1025 letters for `‹k*1025›`. */
export function expand(input: string, names: Names = {}): string {
  const lookUp = (name: string): string => {
    const value = names[name];
    if (value === undefined) throw new GoldenMistake(`unknown name ${name}: there are ${Object.keys(names).join(', ') || 'none'}`);
    return value;
  };
  const others = Object.keys(names).filter((name) => !name.startsWith('$'));
  return input
    .replace(new RegExp(`\\$[A-Z][A-Z\\d]*|${patternOf(others).source}`, 'g'), lookUp)
    .replace(/‹(.)\*(\d+)›/gu, (_, character: string, count: string) => character.repeat(Number(count)));
}

/** Returns an output as a golden file shows it. */
export function mask(output: string, names: Names = {}, masks: readonly Mask[] = []): string {
  // JSON doubles the backslashes of a path of Windows.
  const spellingsOf = (value: string) => [value, value.replaceAll('\\', '\\\\')];
  const nameOf = new Map(Object.entries(names).flatMap(([name, value]) => spellingsOf(value).map((text) => [text, name] as const)));
  const named = withColours(output).replace(patternOf([...nameOf.keys()]), (value) => `${nameOf.get(value)}`);
  return masks
    .reduce((text, [label, pattern]) => text.replace(pattern, `<${label}>`), named)
    .replace(/([^\s─])\1{59,}/gu, (run, character: string) => `‹${character}*${[...run].length}›`)
    .replace(/[ \t]+$/gm, '')
    .replace(/^\n+|\n+$/g, '');
}
