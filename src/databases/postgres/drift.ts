/** Finds the settings of a PostgreSQL that kvctl has started, and an administrator has changed. */
import type { Client, QueryResult } from 'pg';
import type { SettingDrift } from '../engine.ts';
import { parseStandbyNames } from './outage.ts';

interface SettingsRow {
  readonly fsync: string;
  readonly names: string;
  /** The server's `synchronous_commit`; null if it is the default, or that of a user or a database. */
  readonly level: string | null;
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

/** The connection has its own level, which the first statement lifts until the end of the second. */
const READ = `
select set_config('synchronous_commit', null, true);
select current_setting('fsync') as fsync, current_setting('synchronous_standby_names') as names,
  case when current_setting('synchronous_commit') <> 'on'
    then (select setting from pg_settings where name = 'synchronous_commit' and source = 'configuration file') end as level,
  array(select application_name from pg_stat_replication where sync_state <> 'async') as counted`;

/** @param expected null for a standby */
export async function readDrifts(client: Client, expected: ExpectedQuorum | null): Promise<SettingDrift[]> {
  const [, { rows }] = (await client.query(READ)) as unknown as [QueryResult, QueryResult<SettingsRow>];
  const { fsync, names, level, counted } = rows[0] as SettingsRow;
  const { quorum = 0, members = [] } = expected ?? {};
  const skipsStandbys = level === 'off' || level === 'local';
  const settings = [switchOf('fsync', fsync, 0), switchOf('synchronous_commit', level ?? 'on', skipsStandbys ? quorum : 0)];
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

function switchOf(name: string, value: string, missingCopies: number): SettingDrift {
  return { name, value, expected: 'on', missingCopies, restore: `ALTER SYSTEM SET ${name} = on; SELECT pg_reload_conf();` };
}
