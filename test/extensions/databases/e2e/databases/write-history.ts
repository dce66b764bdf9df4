/**
 * Reads which writes a database has ever applied, including those that were overwritten. On PostgreSQL and MariaDB, a trigger copies each
 * write to a table, in the same transaction. On Redis, the append-only file has them. This uses no code with which kvctl counts lost writes.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createClient } from '@redis/client';
import { expect } from 'vitest';
import type { ExperimentCluster } from '../../../../../src/bench/testbeds/cluster/open-cluster.ts';
import { databasePortOf } from '../../../../../src/cluster/spec/node-plan.ts';
import { clusterPaths } from '../../../../../src/cluster/state/paths.ts';
import { Connection } from '../../../../../src/extensions/databases/mariadb/connection.ts';
import { managedClient } from '../../../../../src/extensions/databases/postgres/client.ts';

export interface Server {
  readonly port: number;
  readonly password: string;
  readonly directory: string;
}

export function primaryOf({ name, nodes, leader, access }: ExperimentCluster): Server {
  const port = databasePortOf(Number(new URL(leader.url).port), nodes.length);
  return { port, password: access.token ?? '', directory: join(clusterPaths(name).dataRoot, leader.id) };
}

export interface WriteHistory {
  /** Call it for the first primary, before the first load. */
  begin(primary: Server): Promise<void>;
  /** Returns a text like `key3 1.17` for each write of the last load that the primary has, and perhaps for earlier ones. */
  read(primary: Server): Promise<Set<string>>;
}

interface HistoryRow {
  readonly name: string;
  readonly seq: number | string;
}

const TIMEOUT_MS = 20_000;

const POSTGRES_TRIGGER = `
set synchronous_commit = local;
create table history (name text, seq bigint);
create function add_to_history() returns trigger language plpgsql as
  'begin insert into history values (new.key, new.seq); return null; end';
create trigger add_to_history after insert or update on kv for each row execute function add_to_history()`;

const MARIADB_TRIGGERS = [
  'create table history (name varbinary(1024), seq bigint, primary key (name, seq))',
  'create trigger after_insert after insert on kv for each row insert into history values (new.name, new.seq)',
  'create trigger after_update after update on kv for each row insert into history values (new.name, new.seq)',
];

/** kvctl's script stores the number of each write with this command. */
const REDIS_WRITE = /HSET\r\n\$14\r\nkvctl:versions\r\n\$\d{1,4}\r\n(key\d{1,9})\r\n\$\d{1,2}\r\n(\d{1,18})\r\n/g;

export const WRITE_HISTORIES = {
  postgres: {
    begin: async (primary) => void (await queryPostgres(primary, POSTGRES_TRIGGER)),
    read: async (primary) => toTexts(await queryPostgres(primary, 'select name, seq from history')),
  },
  mariadb: {
    begin: async (primary) => {
      for (const statement of MARIADB_TRIGGERS) await queryMariadb(primary, statement);
    },
    read: async (primary) => toTexts(await queryMariadb(primary, 'select name, seq from history')),
  },
  redis: { begin: async () => undefined, read: readAppendOnlyFile },
} satisfies Record<string, WriteHistory>;

async function queryPostgres({ port, password }: Server, text: string): Promise<HistoryRow[]> {
  const client = managedClient(port, password, TIMEOUT_MS);
  await client.connect();
  return (await client.query(text).finally(() => client.end())).rows;
}

export async function queryMariadb({ port, password }: Server, text: string): Promise<HistoryRow[]> {
  const place = { host: '127.0.0.1', port };
  const client = await Connection.open({ place, user: 'root', password, database: 'kvctl', timeoutMs: TIMEOUT_MS });
  return client.query<HistoryRow>(text).finally(() => client.close());
}

/** The commands begin where the server last got a copy of all data. That is before the load, because the replicas were in sync then. */
async function readAppendOnlyFile({ port, password, directory }: Server): Promise<Set<string>> {
  const client = await createClient({ socket: { host: '127.0.0.1', port }, password }).connect();
  const persistence = () => client.info('persistence');
  await expect
    .poll(persistence, { timeout: TIMEOUT_MS })
    .toContain('aof_buffer_length:0\r')
    .finally(() => client.destroy());
  const readFile = (name: string): string => readFileSync(join(directory, 'appendonlydir', name), 'latin1');
  const names = readFile('appendonly.aof.manifest').match(/appendonly\.aof\.\d{1,9}\.incr\.aof/g) ?? [];
  const commands = names.map(readFile).join('');
  return toTexts([...commands.matchAll(REDIS_WRITE)].map(([, name = '', seq = '']) => ({ name, seq })));
}

/** A database stores version 2.17 as 1,000,000,017. */
function toTexts(rows: readonly HistoryRow[]): Set<string> {
  return new Set(rows.map(({ name, seq }) => `${name} ${Math.floor(Number(seq) / 1e9) + 1}.${Number(seq) % 1e9}`));
}
