/** One connection of an application that keeps a set of ids, with the usual driver of each store. */
import { createClient } from '@redis/client';
import { createConnection } from 'mysql2/promise';
import { Client } from 'pg';
import type { Store } from './exceptions.ts';

export interface Session {
  /** Creates what `add` needs. */
  prepare(): Promise<unknown>;
  /** Resolves only if the write was acknowledged with this quorum. */
  add(id: string, quorum: number): Promise<unknown>;
  clear(quorum: number): Promise<unknown>;
  all(): Promise<string[]>;
  /** Returns the rows of a statement, or the response to a command of Redis. */
  run(statement: string): Promise<unknown>;
  close(): void;
}

const TABLE = 'create table if not exists ids (id varchar(40) primary key)';
/** Longer than the application waits for anything. */
const WAIT_MS = 60_000;

export const OPEN_SESSION: Readonly<Record<Store, (url: string) => Promise<Session>>> = {
  async postgres(url) {
    const client = new Client(url).on('error', () => undefined);
    await client.connect();
    return {
      prepare: () => client.query(TABLE),
      add: (id) => client.query('insert into ids values ($1)', [id]),
      clear: () => client.query('truncate ids'),
      all: async () => (await client.query('select id from ids')).rows.map(({ id }) => id),
      run: async (statement) => (await client.query(statement)).rows,
      close: () => void client.end().catch(() => undefined),
    };
  },

  async mariadb(url) {
    const client = await createConnection(url);
    client.on('error', () => undefined);
    const rowsOf = async (text: string): Promise<Record<string, string>[]> => (await client.query(text))[0] as Record<string, string>[];
    const write = async (text: string, quorum: number): Promise<void> => {
      await client.query(text);
      if (quorum === 0) return;
      const [status] = await rowsOf(`show status like 'Rpl_semi_sync_master_status'`);
      if (status?.['Value'] !== 'ON') throw new Error('it has stopped waiting');
    };
    return {
      prepare: () => client.query(TABLE),
      add: (id, quorum) => write(`insert into ids values ('${id}')`, quorum),
      clear: (quorum) => write('truncate ids', quorum),
      all: async () => (await rowsOf('select id from ids')).map(({ id }) => `${id}`),
      run: rowsOf,
      close: () => client.destroy(),
    };
  },

  async redis(url) {
    const client = await createClient({ url, RESP: 2, socket: { reconnectStrategy: false } })
      .on('error', () => undefined)
      .connect();
    const write = async (command: string[], quorum: number): Promise<void> => {
      await client.sendCommand(command);
      if (quorum > 0 && (await client.sendCommand<number>(['WAIT', `${quorum}`, `${WAIT_MS}`])) < quorum)
        throw new Error('too few replicas');
    };
    return {
      prepare: async () => undefined,
      add: (id, quorum) => write(['SADD', 'ids', id], quorum),
      clear: (quorum) => write(['FLUSHDB'], quorum),
      all: () => client.sendCommand<string[]>(['SMEMBERS', 'ids']),
      run: (statement) => client.sendCommand(statement.split(' ')),
      close: () => void (client.isOpen && client.destroy()),
    };
  },

  async kvctl(url) {
    const closed = new AbortController();
    const send = async (path: string, init: RequestInit = {}): Promise<unknown> => {
      const response = await fetch(url + path, { ...init, signal: AbortSignal.any([closed.signal]) });
      const body = await response.json();
      if (!response.ok) throw new Error(JSON.stringify(body));
      return body;
    };
    return {
      prepare: async () => undefined,
      add: (id) => send(`/kv/${id}`, { method: 'PUT', body: '{"value":1}', headers: { 'content-type': 'application/json' } }),
      clear: () => Promise.reject(new Error('see exceptions.ts')),
      all: async () => {
        const ids: string[] = [];
        for (let after: string | null = ''; after !== null; ) {
          const page = (await send(`/kv?limit=1000&after=${after}`)) as { items: { key: string }[]; next: string | null };
          ids.push(...page.items.map(({ key }) => key));
          after = page.next;
        }
        return ids;
      },
      run: () => Promise.reject(new Error('see exceptions.ts')),
      close: () => closed.abort(),
    };
  },
};
