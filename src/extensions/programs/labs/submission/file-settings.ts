/** The write quorum and the delays with which a submission runs if kvctl changes nothing. Pure. */
import type { Distribution } from '../../../../lib/distribution.ts';
import type { Ms } from '../../../../lib/units.ts';
import { boundsIn, type ComposeSettings, convert, type DelaySettings, type Variables } from '../compose/settings.ts';

/** The delays of a lab's program: each is between two bounds. */
export type DelayRange = Extract<Distribution, { kind: 'uniform' | 'constant' }>;

export interface FileSettings {
  /** Null unless the Compose file sets it to a whole number. */
  readonly quorum: number | null;
  /** Null unless the Compose file sets both bounds, and their unit is known. */
  readonly delay: DelayRange | null;
  /** An upper bound of the delays, which counts an unknown unit as seconds; 0 if there is none. */
  readonly longestDelayMs: Ms;
  /** The variables for the quorum and for the delays that the Compose file sets, with their values. */
  readonly quorumVariables: Variables;
  readonly delayVariables: Variables;
}

/** The shortest and the longest delay, in the unit of the settings. A bound is null unless the file sets it to a number. */
interface Bounds {
  readonly least: number | null;
  readonly most: number | null;
}

/** The variables of the leader in the Compose file. */
type Environment = ReadonlyMap<string, string>;

/** A setting is unknown if several variables may be meant. */
export function fileSettingsOf({ quorum, delay, choices = {} }: ComposeSettings, environment: Environment): FileSettings {
  const quorums = (choices.quorum ?? [quorum]).map((each) => readQuorum(each, environment));
  const delays = (choices.delay ?? [delay]).map((each) => readDelay(each, environment));
  return {
    quorum: quorums.length === 1 ? (quorums[0]?.quorum ?? null) : null,
    quorumVariables: Object.assign({}, ...quorums.map(({ quorumVariables }) => quorumVariables)),
    delay: delays.length === 1 ? (delays[0]?.delay ?? null) : null,
    longestDelayMs: Math.max(...delays.map(({ longestDelayMs: ms }) => ms)),
    delayVariables: Object.assign({}, ...delays.map(({ delayVariables }) => delayVariables)),
  };
}

function readQuorum(setting: ComposeSettings['quorum'], environment: Environment): Pick<FileSettings, 'quorum' | 'quorumVariables'> {
  if (setting === null) return { quorum: null, quorumVariables: {} };
  const quorumVariables = variablesWithValues([setting.name], environment);
  const isSet = setting.name in quorumVariables;
  return { quorum: isSet ? setting.value : null, quorumVariables };
}

function readDelay(settings: DelaySettings | null, environment: Environment): Omit<FileSettings, 'quorum' | 'quorumVariables'> {
  if (settings === null) return { delay: null, longestDelayMs: 0, delayVariables: {} };
  const delayVariables = variablesWithValues([settings.min, settings.max], environment);
  const bounds = readBounds(settings, delayVariables);
  return { delay: delayRange(settings, bounds), longestDelayMs: longestDelayMs(settings, bounds), delayVariables };
}

/** An empty variable counts as not set. */
function variablesWithValues(names: readonly string[], environment: Environment): Variables {
  const entries = names.map((name) => [name, environment.get(name) ?? ''] as const);
  return Object.fromEntries(entries.filter(([, value]) => value !== ''));
}

function readBounds(settings: DelaySettings, variables: Variables): Bounds {
  const [least, most] = boundsIn(new Map(Object.entries(variables)), settings);
  return { least: Number.isNaN(least) ? null : least, most: Number.isNaN(most) ? null : most };
}

function delayRange({ unit }: DelaySettings, { least, most }: Bounds): DelayRange | null {
  if (unit === null || least === null || most === null) return null;
  const isValid = least >= 0 && most >= least && Number.isFinite(most);
  if (!isValid) return null;
  const [min, max] = [convert(least, unit, 'ms'), convert(most, unit, 'ms')];
  return min === max ? { kind: 'constant', value: min } : { kind: 'uniform', min, max };
}

function longestDelayMs({ unit, range }: DelaySettings, { most }: Bounds): Ms {
  const longest = most ?? range?.[1] ?? null;
  if (longest === null || longest <= 0 || !Number.isFinite(longest)) return 0;
  return convert(longest, unit ?? 's', 'ms');
}
