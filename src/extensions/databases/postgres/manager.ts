/** Recognises a program that manages a PostgreSQL, by the names that it gives to its connections, slots, roles and settings. */
import type { Topology } from '../../../traits/advice/topology.ts';

/** How these names begin, in lower case. */
const PREFIXES: Readonly<Record<string, string>> = {
  Patroni: 'patroni',
  CloudNativePG: 'cnpg',
  pg_auto_failover: 'pgautofailover',
  stolon: 'stolon',
  repmgr: 'repmgr',
};

export interface ManagerColumns {
  readonly managerSigns: readonly (readonly [kind: string, name: string])[];
}

/** Every user may read these names. */
export const MANAGER_COLUMN = `
array(select array[kind, name] from (
    select 'connection' as kind, application_name as name from pg_stat_activity
    union select 'replication slot', slot_name::text from pg_replication_slots
    union select 'role', rolname::text from pg_roles
    union select 'setting', 'cnpg.config_sha256' where current_setting('cnpg.config_sha256', true) is not null
  ) names where name ~* '^(${Object.values(PREFIXES).join('|')})' order by 1) as "managerSigns"`;

export function managerOf({ managerSigns: [first] }: ManagerColumns): Topology['manager'] {
  const [kind, found] = first ?? ['', ''];
  const [name] = Object.entries(PREFIXES).find(([, prefix]) => found.toLowerCase().startsWith(prefix)) ?? [];
  return name === undefined ? undefined : { name, sign: `the ${kind} ${JSON.stringify(found)}`, owns_setting: true };
}
