/**
 * Translates the environment variables of a lab's program into kvctl's own.
 *
 * node/config.ts parses and checks the result. This file checks only what it has to
 * read itself: the role, the form of the list of followers, and delays in another unit.
 *
 * Invariant: STORE, DATA_DIR and HOST stay as they are given. The lab is often a guess, and a wrong guess must not move the data of a node
 * into memory or open its port to the network. In a container, the image sets HOST and DATA_DIR.
 */

import { parseJson } from '../../../lib/text.ts';
import { parseDuration } from '../../../lib/units.ts';
import { LAB_ENVIRONMENTS } from './all.ts';
import type { LabDelay, LabEnvironment } from './lab-environment.ts';
import { contradictions, type Environment, hasLabDelays, isGiven, recognise, variableOfLeader } from './recognise.ts';

export interface Translation {
  /** `native` for kvctl's own API, or the name of a lab's dialect. */
  readonly dialect: string;
  /** The variables by which the environment was recognised, for messages. */
  readonly recognisedBy: string;
  /** The environment in kvctl's own variables. */
  readonly environment: Environment;
  /** The lab's names for kvctl's variables, if they differ, so that error messages can use the name that the user gave. */
  readonly givenAs: ReadonlyMap<string, string>;
  /** A sentence for each variable that has no effect, because another one is set. */
  readonly overrides: readonly string[];
  /** One line for each error: the variable, what was expected, and what it was. */
  readonly errors: readonly string[];
  /** False if it is not clear to which program the environment belongs. `environment` is then not translated. */
  readonly isClear: boolean;
}

const MAX_DELAY_S = 3600;

/** For each unit, what a delay has to look like, and a function that converts it into ms as text, or returns null if it is invalid. */
const UNITS: Readonly<Record<LabDelay['unit'], { readonly expected: string; readonly toMs: (text: string) => string | null }>> = {
  'whole ms': { expected: 'an integer of milliseconds', toMs: (text) => (/^\d{1,16}$/.test(text) ? text : null) },
  ms: { expected: 'milliseconds', toMs: (text) => text },
  s: {
    expected: `a number of seconds from 0 to ${MAX_DELAY_S}`,
    // Appending an exponent is exact, while 1.001 * 1000 is not.
    toMs: (text) => (/^\d+(\.\d+)?$/.test(text) && Number(text) <= MAX_DELAY_S ? String(Number(`${text}e3`)) : null),
  },
};

type Wrong = (name: string, expected: string) => void;

export function translateEnvironment(given: Environment): Translation {
  const recognised = recognise(given);
  const { dialect, lab, by } = recognised;
  const errors = contradictions(given, recognised);
  const isClear = errors.length === 0;
  const untouched = { dialect, recognisedBy: by, environment: given, givenAs: new Map<string, string>(), overrides: [], errors, isClear };
  if (isClear && hasLabDelays(given)) return { ...untouched, ...translateDelays(dialect, given) };
  return isClear && lab !== null ? { ...untouched, ...translate(lab, by, given) } : untouched;
}

/**
 * Chooses the bounds of the delay for the command line and for kvctl's own containers, and returns them as MIN_DELAY_MS and MAX_DELAY_MS.
 * Each bound is chosen separately, and its name with `_MS` wins.
 *
 * MIN_DELAY and MAX_DELAY are seconds in two labs, and whole milliseconds in a third. Without such a dialect, a fraction in either of them
 * means seconds for both, even if that one is overridden.
 */
export function translateDelays(
  dialect: string,
  given: Environment,
): Pick<Translation, 'environment' | 'givenAs' | 'overrides' | 'errors'> {
  const names = ['MIN_DELAY', 'MAX_DELAY'].filter((name) => isGiven(given, name));
  const { used = [], overridden = [] } = Object.groupBy(names, (name) => (isGiven(given, `${name}_MS`) ? 'overridden' : 'used'));
  const ofDialect = LAB_ENVIRONMENTS.find(({ name, delay }) => name === dialect && delay.min === 'MIN_DELAY')?.delay.unit;
  const { expected, toMs } = UNITS[ofDialect ?? (names.some((name) => /^\d*\.\d*$/.test(given[name] ?? '')) ? 's' : 'whole ms')];
  const msOf = (name: string): string | null => durationInMs(given[name]) ?? toMs(given[name] ?? '');
  return {
    environment: { ...given, ...Object.fromEntries(used.map((name) => [`${name}_MS`, msOf(name) ?? ''])) },
    givenAs: new Map(used.map((name) => [`${name}_MS`, name])),
    overrides: overridden.map((name) => `${name} is not used, because ${name}_MS is set`),
    errors: used.flatMap((name) => (msOf(name) === null ? `${name}: expected ${expected}, got ${JSON.stringify(given[name])}` : [])),
  };
}

/** Returns null unless the text has its own unit, like `500ms`, which takes precedence over that of a lab. */
function durationInMs(text = ''): string | null {
  const duration = parseDuration(text);
  return duration.ok ? `${Number(duration.value.toFixed(6))}` : null;
}

function translate(lab: LabEnvironment, by: string, given: Environment): Pick<Translation, 'environment' | 'givenAs' | 'errors'> {
  const errors: string[] = [];
  const wrong = (name: string, expected: string) => {
    // Another lab may have the same variable in another form, so the message says which variable decided between them.
    const because = name === by ? '' : ` (because of ${by})`;
    errors.push(`${name}: expected ${expected}${because}, got ${isGiven(given, name) ? JSON.stringify(given[name]) : 'nothing'}`);
  };
  const { delay, followerName = 'NODE_ID' } = lab;
  const role = roleOf(lab, given, wrong);
  // The followers of the labs do not know each other. If all nodes share one environment, its list of followers is for the leader only.
  const followers = role === 'follower' ? [] : followersOf(lab, given, wrong);
  const defaults = {
    WRITE_QUORUM: `${role === 'follower' ? lab.quorum : Math.min(lab.quorum, followers.length)}`,
    PORT: `${lab.port}`,
  };
  const { expected, toMs } = UNITS[delay.unit];
  const delayIn = (name: string, fallback: string): string => {
    const ms = durationInMs(given[name]) ?? toMs(given[name] || fallback);
    if (ms === null) wrong(name, expected);
    // The error is already reported. An empty variable counts as not set, so that it is not reported again.
    return ms ?? '';
  };
  const missing = Object.entries(defaults).filter(([name]) => !isGiven(given, name));
  const environment = {
    ...given,
    ...Object.fromEntries(missing),
    ROLE: role,
    NODE_ID: given[followerName] || given['NODE_ID'],
    FOLLOWER_URLS: followers.join(','),
    MIN_DELAY_MS: delayIn(delay.min, delay.defaults[0]),
    MAX_DELAY_MS: delayIn(delay.max, delay.defaults[1]),
  };
  const names: readonly (readonly [ours: string, theirs: string | null | undefined])[] = [
    ['ROLE', lab.role],
    ['NODE_ID', isGiven(given, followerName) ? followerName : null],
    ['FOLLOWER_URLS', Object.keys(lab.followers).find((name) => isGiven(given, name))],
    ['MIN_DELAY_MS', delay.min],
    ['MAX_DELAY_MS', delay.max],
  ];
  const givenAs = new Map(names.flatMap(([ours, theirs]) => (theirs && theirs !== ours ? [[ours, theirs]] : [])));
  return { environment, givenAs, errors };
}

function roleOf(lab: LabEnvironment, given: Environment, wrong: Wrong): string | undefined {
  if (lab.role === null) return variableOfLeader(given) === undefined ? 'follower' : 'leader';
  const text = given[lab.role]?.toLowerCase();
  switch (lab.role) {
    case 'ROLE':
      return given['ROLE'];
    case 'NODE_TYPE':
      if (text === 'leader' || text === 'follower') return text;
      wrong('NODE_TYPE', 'leader or follower');
      return 'follower';
    default:
      if (text === 'true' || text === 'false') return text === 'true' ? 'leader' : 'follower';
      wrong('IS_LEADER', 'true or false');
      return 'follower';
  }
}

/** Returns the followers' URLs. node/config.ts checks whether they are valid. */
function followersOf(lab: LabEnvironment, given: Environment, wrong: Wrong): readonly string[] {
  const [name, second] = Object.keys(lab.followers).filter((each) => isGiven(given, each));
  if (name === undefined) return lab.fixedFollowers ?? [];
  if (second !== undefined) wrong(second, `the followers once, and ${name} tells them`);
  const text = given[name] ?? '';
  if (lab.followers[name] === 'json') {
    const urls = jsonList(text);
    if (urls === null) wrong(name, 'a JSON list of URLs like ["http://follower1:8001", "http://follower2:8002"]');
    return urls ?? [];
  }
  const parts = text.split(',').map((part) => part.trim());
  if (lab.followers[name] === 'urls') return parts;
  const isHosts = parts.every((part) => /^([^\s:/?#@[\]]+|\[[0-9a-f:.]+\]):\d{1,5}$/i.test(part));
  if (!isHosts) wrong(name, 'host:port,host:port,… like follower1:5000,follower2:5000');
  return isHosts ? parts.map((part) => `http://${part}`) : [];
}

function jsonList(text: string): readonly string[] | null {
  const list = parseJson(text);
  return Array.isArray(list) && list.every((each) => typeof each === 'string') ? list : null;
}
