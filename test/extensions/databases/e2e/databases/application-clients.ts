/** What an application does with each database, through the client library that applications use. */
import { createClient } from '@redis/client';
import mysql from 'mysql2/promise';
import pg from 'pg';
import { onTestFinished } from 'vitest';

/** One connection, which is not made again if it breaks. */
export interface Notes {
  migrate(): Promise<unknown>;
  add(text: string): Promise<unknown>;
  has(text: string): Promise<boolean>;
  /** Returns true if a replica reports that it lacks something, as a guard against lag would ask it. */
  isLagging?(): Promise<boolean>;
  /** Returns the text in lower case, as the server computes it. */
  lower?(text: string): Promise<unknown>;
  setting?(name: string): Promise<unknown>;
}

/** The usual query. It returns null on a standby that has replayed no commit since its start. */
const POSTGRES_LAG = `
select case when pg_last_wal_receive_lsn() = pg_last_wal_replay_lsn() then 0
  else extract(epoch from now() - pg_last_xact_replay_timestamp()) end::float8 as seconds`;

export const CLIENTS = {
  async postgres(url: string): Promise<Notes> {
    const client = new pg.Client({ connectionString: url }).on('error', () => undefined);
    await client.connect();
    onTestFinished(() => client.end());
    return {
      migrate: () => client.query('create table notes (text text)'),
      add: (text) => client.query('insert into notes values ($1)', [text]),
      has: async (text) => (await client.query('select from notes where text = $1', [text])).rows.length > 0,
      isLagging: async () => (await client.query(POSTGRES_LAG)).rows[0].seconds !== 0,
      lower: async (text) => (await client.query('select lower($1) as text', [text])).rows[0].text,
      setting: async (name) => (await client.query('select current_setting($1) as value', [name])).rows[0].value,
    };
  },

  async mariadb(url: string): Promise<Notes> {
    const client = await mysql.createConnection(url);
    client.on('error', () => undefined);
    onTestFinished(() => client.destroy());
    const rowsOf = async (query: string, text: string) => (await client.query<mysql.RowDataPacket[]>(query, [text]))[0];
    return {
      migrate: () => client.query('create table notes (text text)'),
      add: (text) => client.query('insert into notes values (?)', [text]),
      has: async (text) => (await rowsOf('select 1 from notes where text = ?', text)).length > 0,
      isLagging: async () => (await rowsOf('show slave status', ''))[0]?.['Seconds_Behind_Master'] === null,
      lower: async (text) => (await rowsOf('select lower(?) as text', text))[0]?.['text'],
    };
  },

  async redis(url: string): Promise<Notes> {
    const client = createClient({ url, socket: { reconnectStrategy: false } }).on('error', () => undefined);
    await client.connect();
    onTestFinished(() => (client.isOpen ? client.destroy() : undefined));
    return {
      migrate: () => client.del('notes'),
      add: (text) => client.sAdd('notes', text),
      has: async (text) => (await client.sIsMember('notes', text)) === 1,
    };
  },
} as const;

/** What the server says to a write on a replica. */
export const READ_ONLY = { postgres: /read-only transaction/, mariadb: /--read-only/, redis: /READONLY/ } as const;

/** What the clients say if their connection was closed. */
export const BROKEN = /terminat|not queryable|closed|ECONNRESET|EPIPE/;

export function catchUp(kvctlUrl: string, timeoutMs = 60_000): Promise<Response> {
  return fetch(`${kvctlUrl}/catch-up?timeout_ms=${timeoutMs}`, { method: 'POST' });
}
