/**
 * The settings that a user can give to a database that kvctl starts, and what kvctl's calculations need to know of them.
 *
 * The list is closed, and each value is checked and written anew, because other settings can run programs or open ports, and users pass
 * scenario files around. Settings that weaken a sync to the disk stay out, because they can lose acknowledged writes.
 */

import { fail, ok, type Result } from '../lib/result.ts';
import { jsonStart, list } from '../lib/text.ts';
import { type Ms, parseDuration } from '../lib/units.ts';

/** Settings by name, with their values as a server takes them. */
export type Settings = Readonly<Record<string, string>>;

/** Returns the value as the server takes it, or says what was expected. */
type SettingParser = (text: string) => Result<string>;

const COMMIT_LEVELS = ['remote_write', 'on', 'remote_apply'];
/** With `remote_apply`, a commit waits for this delay, and must still fit into the quorum timeout. */
const MAX_REPLAY_DELAY_MS: Ms = 3_000;
const MAX_SEMI_SYNC_TIMEOUT_MS: Ms = 24 * 3_600_000;

const PARSERS = {
  synchronous_commit: (text) => {
    if (COMMIT_LEVELS.includes(text)) return ok(text);
    const advice = text === 'off' || text === 'local' ? '. For commits that wait for no standby, use quorum 0' : '';
    return fail(`expected ${list(COMMIT_LEVELS, 'or')}, got ${jsonStart(text)}${advice}`);
  },
  recovery_min_apply_delay: (text) => {
    const delayMs = wholeMsIn(text, 0, MAX_REPLAY_DELAY_MS);
    return delayMs === null ? fail(`expected a duration from 0 to 3s, like 200ms, got ${jsonStart(text)}`) : ok(`${delayMs}ms`);
  },
  rpl_semi_sync_master_timeout: (text) => {
    const timeoutMs = wholeMsIn(text, 1, MAX_SEMI_SYNC_TIMEOUT_MS);
    return timeoutMs === null ? fail(`expected a duration from 1ms to 24h, like 500ms, got ${jsonStart(text)}`) : ok(`${timeoutMs}`);
  },
} as const satisfies Record<string, SettingParser>;

export type DatabaseSetting = keyof typeof PARSERS;
export const DATABASE_SETTINGS = Object.keys(PARSERS) as readonly DatabaseSetting[];

export function parseDatabaseSetting(name: DatabaseSetting, text: string): Result<string> {
  return PARSERS[name](text);
}

/** Returns those of these variables that are settings of a database. */
export function databaseSettingsIn(variables: Settings): Settings {
  return Object.fromEntries(Object.entries(variables).filter(([name]) => Object.hasOwn(PARSERS, name)));
}

/**
 * The election timeout of a store that elects its leader. etcd refuses less than five heartbeats. An election can take twice the timeout,
 * and kvctl waits 10 s for one. The default exceeds the delays of the labs, so that followers do not take a slow leader for a dead one.
 */
export const ELECTION_TIMEOUT_MS = { least: 500, most: 4_000, default: 2_500 } as const;

/** The values that are in force without a setting. */
export const DATABASE_DEFAULTS: Settings = {
  synchronous_commit: 'on',
  recovery_min_apply_delay: '0ms',
  rpl_semi_sync_master_timeout: '10000',
  FAILOVER_MS: `${ELECTION_TIMEOUT_MS.default}`,
} satisfies Record<DatabaseSetting | 'FAILOVER_MS', string>;

/** Returns the value of a setting in a cluster with these given ones. */
export function settingIn(given: Settings | undefined, name: DatabaseSetting): string {
  return given?.[name] ?? `${DATABASE_DEFAULTS[name]}`;
}

/** @param settings those of a cluster of etcd */
export function electionTimeoutMs(settings: Settings): Ms {
  return Number(settings['FAILOVER_MS'] ?? ELECTION_TIMEOUT_MS.default);
}

/** Returns how long after a commit a follower applies it, at the earliest. */
export function replayDelayMs(settings: Settings = {}): Ms {
  return wholeMsIn(settings['recovery_min_apply_delay'] ?? '0', 0, Number.POSITIVE_INFINITY) ?? 0;
}

/**
 * Returns how long kvctl waits at most for a follower to catch up. A delay of the replay that was set by hand can last for hours, so it
 * counts only up to the longest that `--set` accepts. After that time, the follower is reported as lagging.
 * @param graceMs the time for the work of the follower
 */
export function catchUpLimitMs(
  graceMs: Ms,
  { delayMs = 0, replayMs = 0 }: { readonly delayMs?: Ms; readonly replayMs?: Ms | undefined },
): Ms {
  return graceMs + delayMs + Math.min(replayMs, MAX_REPLAY_DELAY_MS);
}

/** Words the time after which a commit of MariaDB or MySQL stops waiting, like `100 ms`; null if these settings do not have it. */
export function semiSyncTimeoutText(settings: Settings): string | null {
  const value = settings['rpl_semi_sync_master_timeout'] ?? settings['rpl_semi_sync_source_timeout'];
  if (value === undefined) return null;
  return Number(value) < 1000 ? `${value} ms` : `${Number(value) / 1000} s`;
}

/** Returns true if a commit waits until its followers have applied it. kvctl's model of the latency does not know that cost. */
export function waitsForReplay(settings: Settings = {}): boolean {
  return settings['synchronous_commit'] === 'remote_apply';
}

/** As in both databases, a number without a unit is in ms. Returns null for anything but whole ms within the limits. */
function wholeMsIn(text: string, least: Ms, most: Ms): Ms | null {
  const parsed = parseDuration(/^\d+$/.test(text) ? `${text}ms` : text);
  return parsed.ok && Number.isInteger(parsed.value) && parsed.value >= least && parsed.value <= most ? parsed.value : null;
}
