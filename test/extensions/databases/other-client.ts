/** A client of a database that kvctl started, which connects to the server itself and not to the gateway. */
import { createClient } from '@redis/client';
import { Connection } from '../../../src/extensions/databases/mariadb/connection.ts';
import { managedClient } from '../../../src/extensions/databases/postgres/client.ts';
import type { EngineName } from '../../../src/store/api/store.ts';
import { wordsOf } from '../../support/datadriven/words.ts';

export interface OtherClient {
  /** Only PostgreSQL's first value is returned. */
  send(text: string): Promise<unknown>;
  close(): unknown;
}

/** Sends one command on a connection of its own. */
export async function sendPast(name: EngineName, port: number, password: string, text: string): Promise<unknown> {
  const client = await connectPast(name, port, password);
  return client.send(text).finally(client.close);
}

export async function connectPast(name: EngineName, port: number, password: string): Promise<OtherClient> {
  const place = { host: '127.0.0.1', port };
  if (name === 'postgres') {
    const client = managedClient(port, password, 20_000);
    await client.connect();
    return { send: async (text) => (await client.query({ text, rowMode: 'array' })).rows?.[0]?.[0], close: () => client.end() };
  }
  if (name === 'redis') {
    const client = await createClient({ socket: place, password }).connect();
    return { send: async (text) => void (await client.sendCommand(wordsOf(text))), close: () => client.destroy() };
  }
  const login = { user: 'root', password, database: 'kvctl' };
  const client = await Connection.open({ place, ...login, multipleStatements: true, timeoutMs: 20_000 });
  return { send: async (text) => void (await client.query(text)), close: () => client.close() };
}
