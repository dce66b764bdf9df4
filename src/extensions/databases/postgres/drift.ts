/** Finds the settings of a PostgreSQL that kvctl has started, and an administrator has changed. */
import type { Client, QueryResult } from 'pg';
import { type Settings, settingIn } from '../../../traits/database-settings.ts';
import type { SettingDrift } from '../../../traits/setting-drift.ts';
import { parseStandbyNames } from './outage.ts';

interface SettingsRow {
  readonly fsync: string;
  readonly names: string;
  /** `recovery_min_apply_delay`, like `200ms`. */
  readonly delay: string;
  /** The `synchronous_commit` of the configuration files; null if it is `on`, or if a user or a database has its own. */
  readonly level: string | null;
  /** The default of kvctl's user or database, which hides the server's in new sessions. `scope` follows the word ALTER. */
  readonly own: { readonly level: string; readonly scope: string } | null;
  /** The connected standbys whose acknowledgements count. */
  readonly counted: readonly string[];
}

export interface ExpectedQuorum {
  readonly quorum: number;
  /** `synchronous_standby_names`. */
  readonly names: string;
  /** The names of the cluster's nodes. */
  readonly members: readonly string[];
}

/** A session does not notice a later ALTER ROLE or ALTER DATABASE, so this reads the catalog, in PostgreSQL's order of precedence. */
const OWN_LEVEL = `
select json_build_object('level', lower(split_part(setting, '=', 2)), 'scope', case
  when setrole = 0 then coalesce('DATABASE ' || datname, 'ROLE ALL')
  else concat('ROLE ', session_user, ' IN DATABASE ' || datname) end)
from pg_db_role_setting left join pg_database on pg_database.oid = setdatabase, unnest(setconfig) setting
where starts_with(setting, 'synchronous_commit=')
  and (setrole = 0 or pg_get_userbyid(setrole) = session_user) and (setdatabase = 0 or datname = current_database())
order by setrole desc, setdatabase desc limit 1`;

/** The connection has its own level, which the first statement lifts until the end of the second. */
const READ = `
select set_config('synchronous_commit', null, true);
select current_setting('fsync') as fsync, current_setting('synchronous_standby_names') as names,
  extract(epoch from current_setting('recovery_min_apply_delay')::interval * 1000)::bigint || 'ms' as delay,
  case when current_setting('synchronous_commit') <> 'on'
    then (select setting from pg_settings where name = 'synchronous_commit' and source = 'configuration file') end as level,
  (${OWN_LEVEL}) as own,
  array(select application_name from pg_stat_replication where sync_state <> 'async') as counted`;

/**
 * @param expected null for a standby
 * @param given the settings that the user has given to the cluster
 */
export async function readDrifts(client: Client, expected: ExpectedQuorum | null, given: Settings | undefined): Promise<SettingDrift[]> {
  const [, { rows }] = (await client.query(READ)) as unknown as [QueryResult, QueryResult<SettingsRow>];
  const row = rows[0] as SettingsRow;
  const { fsync, names, counted } = row;
  const { quorum = 0, members = [] } = expected ?? {};
  const settings = [driftOf('fsync', fsync, 'on'), commitLevelOf(row, expected, settingIn(given, 'synchronous_commit'))];
  if (expected === null) settings.push(driftOf('recovery_min_apply_delay', row.delay, settingIn(given, 'recovery_min_apply_delay')));
  else {
    const awaited = parseStandbyNames(names)?.count ?? 0;
    const external = counted.filter((name) => !members.includes(name)).length;
    const missingCopies = Math.max(0, quorum - awaited + external);
    settings.push({
      name: 'synchronous_standby_names',
      value: `'${names}'`,
      expected: `'${expected.names}'`,
      missingCopies,
      restore: null,
    });
  }
  return settings.filter(({ value, expected }) => value !== expected);
}

function commitLevelOf({ level, own }: SettingsRow, expected: ExpectedQuorum | null, wanted: string): SettingDrift {
  const name = 'synchronous_commit';
  if (level === 'off' || level === 'local') return { ...driftOf(name, level, wanted), missingCopies: expected?.quorum ?? 0 };
  if (own === null || expected === null) return driftOf(name, level ?? (own === null ? 'on' : wanted), wanted);
  // kvctl's writes raise a weaker default of a user or a database to `on`.
  const value = own.level === 'remote_apply' ? own.level : 'on';
  return { ...driftOf(name, value, wanted), restore: `ALTER ${own.scope} RESET ${name};` };
}

/** The configuration file has the expected value. Another `ALTER SYSTEM SET` would hide a later `--set`. */
function driftOf(name: string, value: string, expected: string): SettingDrift {
  const change = name === 'fsync' ? `SET ${name} = ${expected}` : `RESET ${name}`;
  return { name, value, expected, missingCopies: 0, restore: `ALTER SYSTEM ${change}; SELECT pg_reload_conf();` };
}
