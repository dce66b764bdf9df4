/** Finds the settings of a PostgreSQL that kvctl has started, and an administrator has changed. */
import type { Client, QueryResult } from 'pg';
import type { SettingDrift } from '../../../traits/setting-drift.ts';
import { parseStandbyNames } from './outage.ts';

interface SettingsRow {
  readonly fsync: string;
  readonly names: string;
  /** The server's `synchronous_commit`; null if it is the default, or that of a user or a database. */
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
  case when current_setting('synchronous_commit') <> 'on'
    then (select setting from pg_settings where name = 'synchronous_commit' and source = 'configuration file') end as level,
  (${OWN_LEVEL}) as own,
  array(select application_name from pg_stat_replication where sync_state <> 'async') as counted`;

/** @param expected null for a standby */
export async function readDrifts(client: Client, expected: ExpectedQuorum | null): Promise<SettingDrift[]> {
  const [, { rows }] = (await client.query(READ)) as unknown as [QueryResult, QueryResult<SettingsRow>];
  const row = rows[0] as SettingsRow;
  const { fsync, names, counted } = row;
  const { quorum = 0, members = [] } = expected ?? {};
  const settings = [switchOf('fsync', fsync, 0), commitLevelOf(row, expected)];
  if (expected !== null) {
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

function commitLevelOf({ level, own }: SettingsRow, expected: ExpectedQuorum | null): SettingDrift {
  const name = 'synchronous_commit';
  if (level === 'off' || level === 'local') return switchOf(name, level, expected?.quorum ?? 0);
  if (own === null || expected === null) return switchOf(name, level ?? 'on', 0);
  // kvctl's writes raise a weaker default of a user or a database to `on`.
  const value = own.level === 'remote_apply' ? own.level : 'on';
  return { ...switchOf(name, value, 0), restore: `ALTER ${own.scope} RESET ${name};` };
}

function switchOf(name: string, value: string, missingCopies: number): SettingDrift {
  return { name, value, expected: 'on', missingCopies, restore: `ALTER SYSTEM SET ${name} = on; SELECT pg_reload_conf();` };
}
