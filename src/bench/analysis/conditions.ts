/**
 * The conditions under which a row was measured. Each has one entry in `CONDITIONS`, and row-conditions.ts records its value.
 * Captions, titles, tables and `compare` use `sharedConditions` and `differingConditions`.
 */

import { count } from '../../lib/text.ts';
import { exactPercent } from '../../lib/units.ts';
import { ALL_SETTINGS } from '../../traits/setting-names.ts';

/**
 * The settings and faults under which a row ran, such as its delay and the nodes that were down, as texts by name. A condition is absent if
 * it is unknown, and null if there is none, as for the rate of a closed loop.
 */
export type Conditions = Readonly<Partial<Record<ConditionName, string | null | undefined>>>;

interface Condition {
  readonly of: 'load' | 'cluster';
  /** Its name in a heading, and in `compare`. */
  readonly noun: string;
  readonly unit?: string;
  readonly isNumber?: true;
  /** Present if it is a count that the run measures. Rows with different counts still ran under the same condition, and share their range. */
  readonly isMeasured?: true;
  /** A caption leaves out this value. */
  readonly default?: string;
  /**
   * Returns the words for the value in a caption, such as `on 10 keys`. `others` has the other conditions of that caption. Returns null if
   * the phrase of another condition already says it, or if captions never show it.
   */
  readonly phrase: (value: string, others: Readonly<Record<string, string | null | undefined>>) => string | null;
}

/** The value of `rate` or `concurrency` if a load changes it in stages. */
export const CHANGING = 'changing';

const SETTING_PREFIX = 'settings.';
/** The failover has a parameter of its own. */
type SweptSetting = Exclude<(typeof ALL_SETTINGS)[number], 'FAILOVER_MS'>;
export type SettingParameter = `${typeof SETTING_PREFIX}${SweptSetting}`;

/** The names under which a sweep varies a setting. A setting that is not swept is a part of the condition `settings`. */
export const SETTING_PARAMETERS = ALL_SETTINGS.filter((name) => name !== 'FAILOVER_MS').map(
  (name): SettingParameter => `${SETTING_PREFIX}${name}`,
);

/** Returns the name of the setting that a parameter of a sweep varies; null for any other parameter. */
export function settingOfParameter(parameter: string): string | null {
  return parameter.startsWith(SETTING_PREFIX) ? parameter.slice(SETTING_PREFIX.length) : null;
}

/** Returns a record with an entry for each swept setting. */
export function bySettingParameter<Entry>(entryOf: (name: string) => Entry): Record<SettingParameter, Entry> {
  const entries = SETTING_PARAMETERS.map((parameter) => [parameter, entryOf(`${settingOfParameter(parameter)}`)]);
  return Object.fromEntries(entries);
}

/** In the order of a caption. */
const ENTRIES = {
  writes: { of: 'load', noun: 'planned writes', isNumber: true, phrase: (value) => count(Number(value), 'write') },
  writes_per_client: {
    of: 'load',
    noun: 'writes per client',
    isNumber: true,
    phrase: (value) => `${count(Number(value), 'write')} per client`,
  },
  duration_s: {
    of: 'load',
    noun: 'duration',
    unit: 's',
    isNumber: true,
    // A load with a number of writes can end before its duration.
    phrase: (value, { writes, writes_per_client: perClient }) => ((writes ?? perClient) ? `at most ${value} s` : `${value} s`),
  },
  concurrency: {
    of: 'load',
    noun: 'concurrency',
    isNumber: true,
    phrase: (value) => (value === CHANGING ? 'at a changing concurrency' : `${value} at a time`),
  },
  rate: {
    of: 'load',
    noun: 'rate',
    unit: '/s',
    isNumber: true,
    // The reads of `read_after` are sent in addition to the rate.
    phrase: (value, { used_keys: readsBack }) =>
      value === CHANGING ? 'at a changing rate' : `${count(Number(value), readsBack ? 'write' : 'request')} per second`,
  },
  stages: { of: 'load', noun: 'stages', phrase: (value) => value },
  keys: { of: 'load', noun: 'keys', isNumber: true, phrase: (value) => `on ${count(Number(value), 'key')}` },
  // A load with `read_after` has this in place of `keys`, because it adds a key whenever all are in use.
  used_keys: { of: 'load', noun: 'keys in turn', isMeasured: true, phrase: (value) => `on ${value} ${value === '1' ? 'key' : 'keys'}` },
  value_bytes: {
    of: 'load',
    noun: 'value size',
    unit: 'bytes',
    isNumber: true,
    default: '16',
    phrase: (value) => `values of ${count(Number(value), 'byte')}`,
  },
  read_share: {
    of: 'load',
    noun: 'read fraction',
    isNumber: true,
    default: '0',
    phrase: (value, { read_from: selector }) => `${exactPercent(Number(value))} ${selector ? readsAt(selector) : 'reads'}`,
  },
  read_after: {
    of: 'load',
    noun: 'read after',
    unit: 'ms',
    isNumber: true,
    phrase: (value) => `a read ${value === '0' ? 'right' : `${value} ms`} after each write`,
  },
  min_version: { of: 'load', noun: 'min_version', default: 'false', phrase: () => 'with min_version' },
  read_from: {
    of: 'load',
    noun: 'place of the reads',
    default: 'leader',
    // If the caption has a read fraction, the phrase of `read_share` already names the place.
    phrase: (value, { read_share: share }) => (Number(share) > 0 ? null : readsAt(value)),
  },
  read_quorum: { of: 'load', noun: 'read quorum', isNumber: true, default: '1', phrase: (value) => `read quorum ${value}` },
  warmup: { of: 'load', noun: 'warm-up writes', isNumber: true, default: '0', phrase: (value) => count(Number(value), 'warm-up write') },
  // Tables and charts show each action at its time.
  actions: { of: 'load', noun: 'actions during the load', phrase: () => null },
  after: { of: 'load', noun: 'steps after the load', phrase: () => null },
  quorum: { of: 'cluster', noun: 'write quorum', isNumber: true, phrase: (value) => `quorum ${value}` },
  followers: { of: 'cluster', noun: 'followers', isNumber: true, phrase: (value) => count(Number(value), 'follower') },
  down: { of: 'cluster', noun: 'nodes down', phrase: (value) => `${value} down` },
  faults: { of: 'cluster', noun: 'faults', phrase: (value) => value },
  delay: { of: 'cluster', noun: 'delay', unit: 'ms', phrase: describeDelay },
  loss: { of: 'cluster', noun: 'loss', phrase: (value) => `loss ${value}` },
  failover: {
    of: 'cluster',
    noun: 'failover',
    isNumber: true,
    phrase: (value, { store }) => (store?.startsWith('etcd') ? `election timeout ${value}` : `failover after ${value}`),
  },
  store: { of: 'cluster', noun: 'store', phrase: (value) => value },
  program: { of: 'cluster', noun: 'program', default: 'kvctl', phrase: (value) => value },
  target: { of: 'cluster', noun: 'target', phrase: () => null },
  settings: { of: 'cluster', noun: 'settings', phrase: (value) => value },
  ...bySettingParameter((name): Condition => ({ of: 'cluster', noun: name, phrase: (value) => `${name}=${value}` })),
  // A report has the seed below its title, and in the command that repeats the run.
  seed: { of: 'cluster', noun: 'seed', isNumber: true, phrase: () => null },
} as const satisfies Record<string, Condition>;

export type ConditionName = keyof typeof ENTRIES;
export const CONDITIONS: Readonly<Record<ConditionName, Condition>> = ENTRIES;
export const CONDITION_NAMES = Object.keys(ENTRIES) as readonly ConditionName[];

export interface Conditioned {
  readonly conditions: Conditions;
}

/** Returns the conditions that are known and equal in all rows, as they are stored. */
export function equalConditions(rows: readonly Conditioned[]): Conditions {
  const first = rows[0]?.conditions ?? {};
  const shared = pickConditions(first, (name) => rows.every(({ conditions }) => compared(name, conditions) === compared(name, first)));
  const measured = CONDITION_NAMES.filter((name) => CONDITIONS[name].isMeasured && shared[name] != null);
  return { ...shared, ...Object.fromEntries(measured.map((name) => [name, rangeOf(rows.map(({ conditions }) => `${conditions[name]}`))])) };
}

function compared(name: ConditionName, conditions: Conditions): Conditions[ConditionName] {
  return CONDITIONS[name].isMeasured ? conditions[name] && 'measured' : conditions[name];
}

/** Returns a text like `10 to 14` for counts, or for such ranges. */
function rangeOf(values: readonly string[]): string {
  const counts = values.flatMap((value) => value.split(' to ')).map(Number);
  return [...new Set([Math.min(...counts), Math.max(...counts)])].join(' to ');
}

/**
 * Returns the same as a caption shows them. A row stores the `synchronous_commit` of its cluster, but a write with quorum 0 commits with
 * `local`. So rows at quorum 0 and 1 share `synchronous_commit=on (local at quorum 0)`.
 */
export function sharedConditions(rows: readonly Conditioned[]): Conditions {
  const shared = equalConditions(rows);
  if (!rows.some(({ conditions }) => conditions.quorum === '0')) return shared;
  const levelShown = (level: string): string => (shared.quorum === '0' ? 'local' : `${level} (local at quorum 0)`);
  const { settings, 'settings.synchronous_commit': swept } = shared;
  return {
    ...shared,
    ...(settings && { settings: settings.replace(/(?<=\bsynchronous_commit=)\w+/, levelShown) }),
    ...(swept && { 'settings.synchronous_commit': levelShown(swept) }),
  };
}

/** Returns the conditions of one row as a table or a caption shows them. */
export function shownConditions(row: Conditioned): Conditions {
  return sharedConditions([row]);
}

/** Returns the conditions that have several values. An unknown value is no difference. */
export function differingConditions(rows: readonly Conditioned[]): ConditionName[] {
  return CONDITION_NAMES.filter((name) => {
    const known = rows.map(({ conditions }) => compared(name, conditions)).filter((value) => value !== undefined);
    return new Set(known).size > 1;
  });
}

export function pickConditions(conditions: Conditions, isKept: (name: ConditionName) => boolean): Conditions {
  const names = CONDITION_NAMES.filter((name) => conditions[name] !== undefined && isKept(name));
  return Object.fromEntries(names.map((name) => [name, conditions[name]]));
}

/**
 * Returns a phrase for each condition that does not have its default.
 * @param all the conditions of which these are a part; they decide whether a rate counts only writes
 */
export function describeConditions(conditions: Conditions, all = conditions): string[] {
  return CONDITION_NAMES.flatMap((name) => {
    const value = conditions[name];
    if (value == null || value === CONDITIONS[name].default) return [];
    return CONDITIONS[name].phrase(value, { ...conditions, used_keys: all.used_keys }) ?? [];
  });
}

/** Words `400,n2=100` as `delay 400 ms (100 ms at n2)`. A value that does not begin with a common delay, as `n2=100,n3=50`, is kept. */
function describeDelay(value: string): string {
  const commaBeforeNodeEntry = /,(?=[^,=]*=)/;
  const [usual = '', ...exceptions] = value.split(commaBeforeNodeEntry);
  if (exceptions.length === 0 || usual.includes('=')) return `delay ${value} ms`;
  const ofNodes = exceptions.map((entry) => entry.replace(/^([^=]*)=(.*)/, '$2 ms at $1'));
  return `delay ${usual} ms (${ofNodes.join(', ')})`;
}

function readsAt(selector: string): string {
  return `reads at ${readPlaceText(selector)}`;
}

/** Words a value of `read_from`, like `the leader` or `n2`. */
export function readPlaceText(selector: string): string {
  if (selector === 'all') return 'all nodes';
  return selector === 'leader' || selector === 'followers' ? `the ${selector}` : selector;
}
