/** Creates the role and the database of applications. That copies 7 MB to each standby, so it is done only when they are needed. */
import type { Client } from 'pg';
import type { Ms } from '../../../lib/units.ts';
import { APPLICATION, applicationPassword } from '../engines/application.ts';
import { managedClient } from './client.ts';

const CONNECT_MS: Ms = 10_000;

/**
 * kvctl's servers have no locale, with which `lower('Ä')` returns `Ä`. The empty templates get the character classes of UTF-8, so that
 * the databases which test frameworks create have them, too. No statement changes them, and no index of a template depends on them.
 */
const UTF8_TEMPLATES = `
update pg_database set datctype = locale.collctype
from (select collctype from pg_collation where collname ~* '^(C|en_US)\\.utf-?8$' order by collname limit 1) locale
where datname in ('template0', 'template1')`;

/** Shows the state of replication. `pg_monitor` would also show all settings, and with them the password in `primary_conninfo`. */
const MONITOR = 'pg_read_all_stats';

/** Returns false if nothing was missing. */
export async function createApplication(port: number, token: string): Promise<boolean> {
  const client = managedClient(port, token, CONNECT_MS);
  await client.connect();
  try {
    // The lock lasts for the session. It lets a second `kvctl env` wait for the first.
    await client.query(`set synchronous_commit = local; select pg_advisory_lock(hashtext('kvctl application'))`);
    if (!(await exists(client, 'select from pg_roles where rolname = $1')))
      await client.query(`create role ${APPLICATION} login createdb password '${applicationPassword(token)}'`);
    const mayMonitor = await exists(client, `select where pg_has_role($1, '${MONITOR}', 'member')`);
    if (!mayMonitor) await client.query(`grant ${MONITOR} to ${APPLICATION}`);
    if (await exists(client, 'select from pg_database where datname = $1')) return !mayMonitor;
    await client.query(UTF8_TEMPLATES);
    await client.query(`create database ${APPLICATION} owner ${APPLICATION}`);
    return true;
  } finally {
    await client.end();
  }
}

async function exists(client: Client, query: string): Promise<boolean> {
  return (await client.query(query, [APPLICATION])).rows.length > 0;
}
