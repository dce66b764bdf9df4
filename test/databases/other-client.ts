/** A client of a database that kvctl started, which connects to the server itself and not to the gateway. */
import { createClient } from '@redis/client';
import { Connection } from '../../src/databases/mariadb/connection.ts';
import { managedClient } from '../../src/databases/postgres/client.ts';
import type { EngineName } from '../../src/store/api/store.ts';
import { wordsOf } from '../support/datadriven/words.ts';

/** Sends a command to a database itself. Only PostgreSQL's first value is returned. */
export async function sendPast(name: EngineName, port: number, password: string, text: string): Promise<unknown> {
  const place = { host: '127.0.0.1', port };
  if (name === 'postgres') {
    const client = managedClient(port, password, 20_000);
    await client.connect();
    return (await client.query({ text, rowMode: 'array' }).finally(() => client.end())).rows?.[0]?.[0];
  }
  if (name === 'redis') {
    const client = await createClient({ socket: place, password }).connect();
    return void (await client.sendCommand(wordsOf(text)).finally(() => client.destroy()));
  }
  const login = { user: 'root', password, database: 'kvctl' };
  const client = await Connection.open({ place, ...login, multipleStatements: true, timeoutMs: 20_000 });
  return void (await client.query(text).finally(() => client.close()));
}
