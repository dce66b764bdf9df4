/**
 * Defaults and ranges of a node's simple settings, by the name of their environment variable. The node reads them when it starts, and the
 * command line checks settings with them before it starts or describes a node.
 */
import { NATIVE } from './dialect-header.ts';
import { DIALECTS } from './labs/all.ts';

export interface NumberSetting {
  readonly kind: 'integer' | 'number';
  readonly default: number;
  readonly min: number;
  readonly max: number;
  /** True if 0 is allowed, too, and switches off what the setting is about. */
  readonly hasOff?: boolean;
}

export interface NodeSetting extends NumberSetting {
  /** What it does, for docs/http.md. */
  readonly meaning: string;
}

export const NUMBER_SETTINGS = {
  REQUEST_TIMEOUT: { kind: 'number', default: 5, min: 0.05, max: 3_600, meaning: 'timeout of a request between nodes, in seconds' },
  QUORUM_TIMEOUT_MS: {
    kind: 'number',
    default: 5_000,
    min: 1,
    max: 600_000,
    meaning: 'how long a write waits for its quorum, unless the request has its own timeout',
  },
  FAIL_EARLY_MS: {
    kind: 'number',
    default: 250,
    min: 1,
    max: 600_000,
    meaning: 'how long a write waits if too few followers are reachable',
  },
  FAILOVER_MS: {
    kind: 'number',
    default: 0,
    min: 100,
    max: 600_000,
    hasOff: true,
    meaning: 'how long the leader may be silent before [automatic failover](recovery.md#automatic-failover)',
  },
  RETRANSMIT_MS: { kind: 'number', default: 200, min: 1, max: 60_000, meaning: 'time after which a lost record is sent again' },
  BATCH_MAX: { kind: 'integer', default: 256, min: 1, max: 100_000, meaning: 'maximum number of records per request to a follower' },
  // A window of 1 makes larger batches, but takes 4 % more CPU time (sqlite, 64 connections).
  WINDOW: { kind: 'integer', default: 2, min: 1, max: 64, meaning: 'maximum number of requests in flight to a follower' },
  MAX_VALUE_BYTES: {
    kind: 'integer',
    default: 1024 * 1024,
    min: 1,
    max: 64 * 1024 * 1024,
    meaning: 'maximum size of a value, as JSON',
  },
} as const satisfies Record<string, NodeSetting>;

/** The range of MIN_DELAY_MS and MAX_DELAY_MS. */
export const DELAY_BOUND = { kind: 'number', min: 0, max: 3_600_000 } as const;

/** Returns the value of MAX_DELAY_MS if only MIN_DELAY_MS is set. */
export function defaultMaxDelayMs(minMs: number): number {
  return Math.max(1000, minMs);
}

export const LOG_LEVELS = ['fatal', 'error', 'warn', 'info', 'debug', 'trace', 'silent'] as const;

const DIALECT_NAMES = [NATIVE, ...DIALECTS.keys()];

const TEXT_DEFAULTS = { LOG_LEVEL: 'info', ALLOWED_HOSTS: '', DIALECT: NATIVE, FAULT_INJECTION: 'off' } as const;

/** Returns the simple settings that differ from their defaults. An empty variable counts as unset. */
export function changedSettings(environment: Readonly<Record<string, string | undefined>>): Record<string, string> {
  const numbers = Object.entries(NUMBER_SETTINGS).filter(([name, setting]) => Number(environment[name]) !== setting.default);
  const texts = Object.entries(TEXT_DEFAULTS).filter(([name, fallback]) => environment[name]?.toLowerCase() !== fallback);
  return Object.fromEntries([...numbers, ...texts].flatMap(([name]) => (environment[name] ? [[name, environment[name]]] : [])));
}

const HOSTS = /^ *[\w.-]+ *(, *[\w.-]+ *)*$/;

const SHAPES = { integer: /^\d{1,16}$/, number: /^\d+(\.\d+)?(e[+-]?\d+)?$/i } as const;

/** Returns the number, or null if the text is not a number in the range. */
export function parseNumberSetting(text: string, { kind, min, max, hasOff }: NumberSetting): number | null {
  const value = SHAPES[kind].test(text) ? Number(text) : Number.NaN;
  return (value >= min && value <= max) || (hasOff === true && value === 0) ? value : null;
}

/** Returns for example `an integer from 1 to 64`. */
export function describeNumberSetting({ kind, min, max, hasOff }: NumberSetting): string {
  return `${kind === 'integer' ? 'an integer' : 'a number'} from ${min} to ${max}${hasOff ? ', or 0 for never' : ''}`;
}

/**
 * Returns what was expected of this setting if the text is invalid. Returns null if it is valid or empty.
 */
export function expectedOfSetting(name: string, text: string): string | null {
  if (text === '') return null;
  if (name === 'FAULT_INJECTION') return text === 'on' || text === 'off' ? null : 'on or off';
  if (name === 'LOG_LEVEL') return LOG_LEVELS.some((level) => level === text.toLowerCase()) ? null : `one of ${LOG_LEVELS.join(', ')}`;
  if (name === 'DIALECT') return DIALECT_NAMES.includes(text) ? null : `one of ${DIALECT_NAMES.join(', ')}`;
  if (name === 'ALLOWED_HOSTS') return HOSTS.test(text) ? null : 'names of hosts like kv.example,kv2.example, without ports';
  const range = Object.hasOwn(NUMBER_SETTINGS, name) ? NUMBER_SETTINGS[name as keyof typeof NUMBER_SETTINGS] : null;
  return range === null || parseNumberSetting(text, range) !== null ? null : describeNumberSetting(range);
}
