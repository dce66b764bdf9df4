/**
 * The options of a cluster: their defaults, their ranges, and how two sets of them differ. Untrusted input becomes a ClusterSpec only
 * here, so all other code may rely on the ranges below.
 */

import { checkDelays, type DelayPlan, formatDelays, parseDelays } from '../../lib/delay-plan.ts';
import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { jsonStart, list } from '../../lib/text.ts';
import { expectedOfSetting, NUMBER_SETTINGS } from '../../store/api/settings.ts';
import { BUILTIN_STORES, isEngine, type StoreName } from '../../store/api/store.ts';
import { DATABASE_DEFAULTS, ELECTION_TIMEOUT_MS, parseDatabaseSetting } from '../../traits/database-settings.ts';
import { ALL_SETTINGS, SETTINGS } from '../../traits/setting-names.ts';
import { quorumLimit, type StoreTraits, traitsOf, whyQuorumRefused } from '../../traits/traits.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { DEFAULT_NAME, parseName, TARGETS } from './names.ts';

/** The options of a cluster, which its state file keeps. */
export type ClusterSpec = Readonly<ClusterState['spec']>;

/** `fsync` follows from the kind of the cluster, and is no option. */
type Option = Exclude<keyof ClusterSpec, 'fsync'>;

/** The options as the user gave them, not yet checked. */
export type ClusterSpecInput = {
  readonly [Name in Option]?: (Name extends 'store' | 'target' ? string : ClusterSpec[Name]) | undefined;
};

/** How each option is compared between two clusters. A new option does not compile until it has its entry, and `parseSpec` returns it. */
const COMPARISONS: Readonly<Record<Option, 'by value' | 'by setting' | 'not compared'>> = {
  name: 'not compared',
  followers: 'by value',
  quorum: 'by value',
  delay: 'by value',
  store: 'by value',
  port: 'by value',
  seed: 'by value',
  target: 'by value',
  settings: 'by setting',
};

export const DEFAULT_FOLLOWERS = 5;
export const DEFAULT_QUORUM = 3;
/** The delay range that the course lab prescribes, in ms. */
export const DEFAULT_DELAY = '0-1000';
export const DEFAULT_BASE_PORT = 8000;
/**
 * A fixed seed, so that the same command always gives the same delays, and repeating an `up` asks for the same cluster. Its draw is typical:
 * in the default benchmark, the delays of each quorum have a mean within about 10 ms of the model.
 */
export const DEFAULT_SEED = 10;
/** Each follower is a process. With more of them a benchmark would measure the operating system's scheduler, not replication. */
const MAX_FOLLOWERS = 31;
/** How long closing the connections and the store may take after the response to the last write, in seconds. */
const CLOSE_S = 10;

/** Checks the options and adds the defaults. Throws `usage`, which says what was expected. */
export function parseSpec(input: ClusterSpecInput): ClusterSpec {
  const name = parseName(input.name ?? DEFAULT_NAME);
  const delays = parseDelayOption(input.delay);
  const followers = integer('--followers', input.followers ?? followersNamed(delays) ?? DEFAULT_FOLLOWERS, 0, MAX_FOLLOWERS);
  const store = parseStore(input.store ?? 'sqlite');
  // Set for a store whose quorum follows from the number of followers, as that of etcd does.
  const { onlyQuorum } = traitsOf(store);
  const { most } = quorumLimit(store, followers);
  const quorum = input.quorum ?? onlyQuorum?.(followers) ?? Math.min(DEFAULT_QUORUM, most);
  requireQuorum(store, followers, quorum);
  const port = input.port ?? null;
  // Ports below 1024 need root, and the last port must exist, too.
  if (port !== null) integer('--port', port, 1024, 65_536 - portCount({ followers, store }));
  const target = oneOf('--target', input.target ?? 'local', TARGETS);
  const given = input.settings ?? {};
  const settings = traitsOf(store).hasGateway ? parseDatabaseSettings(traitsOf(store), given) : parseSettings(given);
  return {
    name,
    followers,
    quorum,
    delay: formatDelays(requireDelayPerFollower(delays, followers)),
    store,
    port,
    seed: integer('--seed', input.seed ?? DEFAULT_SEED, 0, Number.MAX_SAFE_INTEGER),
    target,
    settings,
  } satisfies Record<Option, unknown>;
}

/**
 * Like `parseSpec`, for a cluster that is deleted after its run, and so need not survive a power failure. Unless the user chose a store,
 * its nodes do not sync their files: they share one disk, whose queue would hide the cost of the quorum.
 */
export function parseTemporarySpec(input: ClusterSpecInput): ClusterSpec {
  const spec = parseSpec(input);
  return input.store === undefined ? { ...spec, fsync: false } : spec;
}

/**
 * Returns how many consecutive ports a cluster takes. A node of an engine has four: for kvctl's API, for the engine's clients, for the link
 * by which it reaches the primary, and for the engine's other nodes.
 */
export function portCount({ followers, store }: Pick<ClusterSpec, 'followers' | 'store'>): number {
  return (followers + 1) * (traitsOf(store).hasGateway ? 4 : 1);
}

/** Throws `usage`. */
function requireQuorum(store: StoreName, followers: number, quorum: number): void {
  const refusal = whyQuorumRefused(store, followers, quorum);
  if (refusal === null) return;
  const isFixed = traitsOf(store).onlyQuorum !== null;
  throw usage('--quorum', isFixed ? `${refusal}: omit --quorum, and change the number of members with --followers 2,4,6` : refusal);
}

/** Returns the settings in a fixed order, with their values as the server takes them. Throws `usage`. */
function parseDatabaseSettings(traits: StoreTraits, given: ClusterSpec['settings']): ClusterSpec['settings'] {
  const { FAILOVER_MS: failover, ...others } = given;
  const settings: Record<string, string> = failover === undefined ? {} : { FAILOVER_MS: parseElectionTimeout(traits, failover) };
  const unknown = Object.keys(others).find((name) => !traits.databaseSettings.some((allowed) => allowed === name));
  if (unknown !== undefined) throw usage('--set', explainRefusedSetting(traits, unknown), unknown);
  for (const name of traits.databaseSettings) {
    const text = others[name];
    if (text === undefined) continue;
    const parsed = parseDatabaseSetting(name, text);
    if (!parsed.ok) throw usage('--set', `${name}: ${parsed.message}`, name);
    settings[name] = parsed.value;
  }
  return settings;
}

/** Throws `usage`. */
function parseElectionTimeout({ title, successor, failoverBy }: StoreTraits, text: string): string {
  if (successor !== 'elected') throw usage('--failover', `expected none with ${title}: ${failoverBy}`);
  const { least, most } = ELECTION_TIMEOUT_MS;
  const timeoutMs = /^\d+$/.test(text) ? Number(text) : Number.NaN;
  if (timeoutMs >= least && timeoutMs <= most) return `${timeoutMs}`;
  const expected = `expected an election timeout of ${title} from ${least}ms to ${most / 1000}s`;
  if (timeoutMs === 0) throw usage('--failover', `${expected}, got off: its members always elect a leader`);
  throw usage('--failover', `${expected}, got ${Number.isNaN(timeoutMs) ? jsonStart(text) : `${timeoutMs}ms`}`);
}

/** Lists the settings that a database takes, and says how its others are changed. */
export function explainRefusedSetting({ title, databaseSettings, settingStatement }: StoreTraits, name: string): string {
  const allowed = databaseSettings.length === 0 ? 'no setting' : list(databaseSettings, 'or');
  const refusal = `expected ${allowed} with ${title}, got ${jsonStart(name)}`;
  if (settingStatement === null) return refusal;
  const remedy = `connect to each node with the URLs of ${suggest('env --admin')}, and run \`${settingStatement}\``;
  return `${refusal}. To change a setting of ${title} by hand, ${remedy}; see docs/engines.md#change-a-setting-of-the-database`;
}

/**
 * Returns one sentence per difference between an existing cluster and the requested one; empty if there is none. The port only counts if
 * one was asked for, because without `--port` any port will do.
 */
export function describeDifferences(existing: ClusterSpec, existingPort: number | null, wanted: ClusterSpec): string[] {
  const comparesPorts = wanted.port !== null && existingPort !== null;
  const current = { ...existing, port: comparesPorts ? existingPort : wanted.port };
  const options = (Object.keys(COMPARISONS) as Option[]).filter((name) => COMPARISONS[name] === 'by value');
  // A cluster keeps its quorum and its delay only with the same number of followers. After `kvctl up --followers 5 --quorum 4`, the command
  // `kvctl up --followers 3` asks for the default quorum, 3. The user has not typed that quorum, so only the number of followers is
  // reported as a difference.
  const isReset = (name: string): boolean => {
    if (current.followers === wanted.followers) return false;
    // A delay other than the default was typed, so it is still compared.
    if (name === 'delay') return wanted.delay === DEFAULT_DELAY;
    return name === 'quorum';
  };
  const compared = [
    ...options.filter((name) => !isReset(name)).map((name) => [name, current[name], wanted[name]]),
    ...ALL_SETTINGS.map((name) => [name, comparableSetting(existing, name), comparableSetting(wanted, name)]),
  ];
  return compared
    .filter(([, actual, requested]) => actual !== requested)
    .map(([name, actual, requested]) => `${name}: it has ${actual}, asked for ${requested}`);
}

/** Returns the same text for a setting that is absent and for one that is given with its default. */
function comparableSetting({ settings, store }: ClusterSpec, name: string): string {
  const text = settings[name];
  if (traitsOf(store).hasGateway) return text === undefined || text === DATABASE_DEFAULTS[name] ? 'its default' : text;
  const defaultValue = Object.hasOwn(NUMBER_SETTINGS, name) ? NUMBER_SETTINGS[name as keyof typeof NUMBER_SETTINGS].default : null;
  return text === undefined || (defaultValue !== null && Number(text) === defaultValue) ? 'its default' : text;
}

/**
 * How long a container may take to end after SIGTERM, in seconds. A node first answers the writes it
 * has accepted, which takes at most the quorum timeout.
 */
export function graceSeconds(settings: Readonly<Record<string, string>>): number {
  const quorumTimeoutMs = Number(settings['QUORUM_TIMEOUT_MS']) || NUMBER_SETTINGS.QUORUM_TIMEOUT_MS.default;
  return Math.ceil(quorumTimeoutMs / 1000) + CLOSE_S;
}

export function nodeIds(followers: number): string[] {
  return Array.from({ length: followers + 1 }, (_, index) => `n${index + 1}`);
}

/** An engine comes from `--engine`, which the command line has checked. */
export function parseStore(name: string): StoreName {
  return isEngine(name) ? name : oneOf('--store', name, BUILTIN_STORES);
}

/**
 * Returns the number of followers in `n2=0.4,n3=0.9,n4=12`, a list of them all. Returns null for a single entry, which
 * more likely means that the user forgot the delay of the other followers.
 */
export function followersNamed({ all, perNode }: DelayPlan): number | null {
  if (all !== null || perNode.size < 2) return null;
  const followers = nodeIds(perNode.size).slice(1);
  return followers.every((id) => perNode.has(id)) ? followers.length : null;
}

/** Parses the option `--delay`. Throws `usage`. */
export function parseDelayOption(text = DEFAULT_DELAY): DelayPlan {
  const parsed = parseDelays(text);
  if (!parsed.ok) throw usage('--delay', `${parsed.message}`);
  return parsed.value;
}

/** Returns the delays of a spec, which has them in the text form of the state file. Throws `io` if that file was damaged. */
export function specDelays({ name, delay }: Pick<ClusterSpec, 'name' | 'delay'>): DelayPlan {
  const parsed = parseDelays(delay);
  if (!parsed.ok) throw new KvctlError('io', `the state file of cluster "${name}" has an invalid delay: ${parsed.message}`);
  return parsed.value;
}

/** Returns the election timeout of kvctl's own nodes; 0 without their automatic failover, and so for a database. */
export function specFailoverMs({ settings, store }: Pick<ClusterSpec, 'settings' | 'store'>): number {
  return traitsOf(store).hasGateway ? 0 : Number(settings['FAILOVER_MS'] ?? 0);
}

function requireDelayPerFollower(delays: DelayPlan, followers: number): DelayPlan {
  const ids = nodeIds(followers);
  const unknownId = [...delays.perNode.keys()].find((id) => !ids.includes(id));
  if (unknownId !== undefined) throw usage('--delay', `expected nodes among ${ids.join(', ')}, got ${JSON.stringify(unknownId)}`);
  // n1 needs none. If it becomes a follower, it gets the most frequent delay of the others (node/config.ts).
  const checked = checkDelays(delays, ids.slice(1));
  if (!checked.ok) throw usage('--delay', `${checked.message}`);
  return delays;
}

function parseSettings(settings: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  for (const [name, text] of Object.entries(settings)) {
    oneOf('--set', name, SETTINGS);
    const expected = expectedOfSetting(name, text);
    if (expected !== null) throw usage('--set', `${name}: expected ${expected}, got ${JSON.stringify(text)}`, name);
  }
  const ordered: Record<string, string> = {};
  for (const name of SETTINGS) {
    const text = settings[name];
    if (text !== undefined) ordered[name] = text;
  }
  return ordered;
}

function integer(option: string, value: number, min: number, max: number): number {
  if (Number.isInteger(value) && value >= min && value <= max) return value;
  throw usage(option, `expected an integer from ${min} to ${max}, got ${value}`);
}

function oneOf<T extends string>(option: string, value: string, allowed: readonly T[]): T {
  const found = allowed.find((item) => item === value);
  if (found !== undefined) return found;
  throw usage(option, `expected ${list(allowed, 'or')}, got ${JSON.stringify(value)}`);
}

function usage(option: string, finding: string, setting?: string): KvctlError {
  const detail = setting ? { option, setting } : { option };
  return new KvctlError('usage', { finding, message: `${option}: ${finding}` }, detail);
}
