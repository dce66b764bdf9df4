/**
 * Detects whether an environment was written for kvctl or for one of the five labs.
 *
 * kvctl's own API is that of lab 2, and two labs have the same variables, so kvctl's own is the choice in doubt. If a lab is
 * detected by mistake, the log says so, and DIALECT=native corrects it. Until then, only the form of requests and some defaults
 * are wrong, but not the place of the data or the listening address (environment.ts).
 *
 * Invariant: an environment with NODES, which every cluster started by kvctl has, is always kvctl's own.
 */
import { DIALECTS, describeDialect, LAB_ENVIRONMENTS } from './all.ts';
import type { LabEnvironment } from './lab-environment.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

export interface Recognised {
  /** `native` for kvctl's own API, or the name of a lab's dialect. */
  readonly dialect: string;
  /** The lab whose variables these are; null if they are kvctl's own. */
  readonly lab: LabEnvironment | null;
  /** The variables by which this was recognised, for messages. */
  readonly by: string;
}

/** The variables that kvctl reads and not every lab has. */
const NATIVE_READS = ['ROLE', 'NODES', 'FOLLOWER_URLS', 'MIN_DELAY_MS', 'MAX_DELAY_MS'];

/**
 * Variables that no lab has. HOST, DATA_DIR, PUBLIC_URL, ALLOWED_HOSTS and LOG_LEVEL are not in the list, because kvctl's container image
 * sets them, or a user may add them to a lab's environment.
 */
const NATIVE_ONLY = [
  'CLUSTER_TOKEN',
  'DELAY',
  'SEED',
  'STORE',
  'QUORUM_TIMEOUT_MS',
  'FAIL_EARLY_MS',
  'RETRANSMIT_MS',
  'BATCH_MAX',
  'WINDOW',
  'MAX_VALUE_BYTES',
];

/** Applies the first rule that matches. */
export function recognise(given: Environment): Recognised {
  const has = (name: string) => isGiven(given, name);
  const asked = given['DIALECT'];
  if (asked) return { ...recognisedAs(asked, 'DIALECT'), ...(has('NODES') ? { lab: null } : {}) };
  if (has('NODES')) return recognisedAs('native', 'NODES');
  if (has('IS_LEADER')) return recognisedAs('lab-1', 'IS_LEADER');
  if (has('NODE_TYPE')) return recognisedAs('lab-3', 'NODE_TYPE');
  if (has('FOLLOWER_ID')) return recognisedAs('lab-5', 'FOLLOWER_ID');
  const nativeOnly = NATIVE_ONLY.find(has);
  if (nativeOnly !== undefined) return recognisedAs('native', nativeOnly);
  return has('ROLE') ? recogniseByRole(given, has) : recogniseWithoutRole(given);
}

function recogniseByRole(given: Environment, has: (name: string) => boolean): Recognised {
  if (has('NODE_ID')) {
    const isLocal = /^(127\.|localhost$|::1$)/.test(given['HOST'] ?? '');
    const host = has('HOST') && !isLocal ? 'HOST' : undefined;
    const more = has('REQUEST_TIMEOUT') ? 'REQUEST_TIMEOUT' : host;
    return more === undefined ? recognisedAs('native', 'ROLE and NODE_ID') : recognisedAs('lab-2', `ROLE, NODE_ID and ${more}`);
  }
  if (has('REQUEST_TIMEOUT')) return recognisedAs('native', 'ROLE');
  if (given['ROLE'] === 'follower') return recognisedAs('lab-4', 'ROLE without NODE_ID');
  const more = ['WRITE_QUORUM', 'MIN_DELAY_MS', 'MAX_DELAY_MS'].find(has);
  const isLab4 = given['ROLE'] === 'leader' && has('FOLLOWER_URLS') && more !== undefined;
  return isLab4 ? recognisedAs('lab-4', `ROLE, FOLLOWER_URLS and ${more} without NODE_ID`) : recognisedAs('native', 'ROLE');
}

function recogniseWithoutRole(given: Environment): Recognised {
  const variable = variableOfLeader(given) ?? (isGiven(given, 'PORT') ? 'PORT' : undefined);
  return variable === undefined || isGiven(given, 'NODE_ID')
    ? recognisedAs('native', 'nothing')
    : recognisedAs('lab-5', `${variable} without a role`);
}

/**
 * Lab 5 has one program for each role instead of a variable. Only its leader reads these variables, so one that is set shows that the node
 * is the leader. Returns its name, or undefined for a follower.
 */
export function variableOfLeader(given: Environment): string | undefined {
  if (isGiven(given, 'FOLLOWER_ID')) return undefined;
  return ['FOLLOWER_URLS', 'WRITE_QUORUM', 'MIN_DELAY', 'MAX_DELAY'].find((name) => isGiven(given, name));
}

function recognisedAs(dialect: string, by: string): Recognised {
  return { dialect, lab: LAB_ENVIRONMENTS.find((each) => each.name === dialect) ?? null, by };
}

/** Returns one line for an unknown dialect, or for each variable that belongs to another program and would be ignored. */
export function contradictions(given: Environment, { lab, dialect, by }: Recognised): string[] {
  const spoken = DIALECTS.get(dialect);
  if (spoken === undefined && dialect !== 'native') {
    const names = [...DIALECTS.values()].map(describeDialect);
    return [`DIALECT: expected native or one of ${names.join('; ')}; got ${JSON.stringify(dialect)}`];
  }
  const own = lab === null ? nativeReads(given) : readsOf(lab);
  const all = new Set([...NATIVE_READS, ...LAB_ENVIRONMENTS.flatMap(readsOf)]);
  const strangers = [...all].filter((name) => isGiven(given, name) && !own.includes(name));
  const whose = lab === null || spoken === undefined ? "kvctl's own API" : describeDialect(spoken);
  return strangers.map(
    (name) =>
      `${name}: expected ${own.join(', ')} alone, the variables of ${whose}, recognised by ${by}; ` +
      `got one of another API: take out ${name}, or what contradicts it`,
  );
}

/** With NODES, as in kvctl's Compose file, the bounds of the delay may have the names of any lab. */
function nativeReads(given: Environment): readonly string[] {
  return hasLabDelays(given) ? [...NATIVE_READS, 'MIN_DELAY', 'MAX_DELAY'] : NATIVE_READS;
}

export function hasLabDelays(given: Environment): boolean {
  return isGiven(given, 'NODES') && (isGiven(given, 'MIN_DELAY') || isGiven(given, 'MAX_DELAY'));
}

function readsOf({ role, followerName, followers, delay }: LabEnvironment): string[] {
  return [role, followerName, ...Object.keys(followers), delay.min, delay.max].filter((name) => typeof name === 'string');
}

/** A variable with an empty value counts as not set. */
export function isGiven(given: Environment, name: string): boolean {
  return Boolean(given[name]);
}
