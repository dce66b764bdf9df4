/** Connections to a Redis or Valkey, and what it reports of itself. */
import { createClient, type RedisClientOptions } from '@redis/client';

export type Client = ReturnType<typeof createClient>;

/** `createClient` builds a class with all commands whenever its options change, which takes longer than a connection does. */
let template: Client | undefined;

/** Returns a connection that is not open yet. If it breaks, it is not made again, and callers that wait for a response get the error. */
export function clientOf(socket: object, options: RedisClientOptions): Client {
  template ??= createClient({ RESP: 2 }) as unknown as Client;
  const client = template.duplicate({ ...options, socket: { ...socket, reconnectStrategy: false }, RESP: 2 });
  client.on('error', () => undefined);
  return client as Client;
}

/** Returns sections of INFO by field; null if this user may not read it. */
export async function infoOf(client: Client, ...sections: readonly string[]): Promise<ReadonlyMap<string, string> | null> {
  const text = await client.sendCommand<string>(['INFO', ...sections]).catch((error: Error) => {
    if (/^NOPERM/.test(error.message)) return null;
    throw error;
  });
  return text === null
    ? null
    : new Map([...text.matchAll(/^([^:#\r\n\u2028\u2029]+):(.*)/gm)].map(([, field = '', value = '']) => [field, value]));
}

/** Returns the names of the commands that a replica accepts only from its primary, in lower case and without their subcommands. */
export async function writeCommandsOf(client: Client): Promise<ReadonlySet<string>> {
  const names = await client.sendCommand<string[]>(['ACL', 'CAT', 'write']);
  return new Set(names.map((name) => name.toLowerCase().split('|')[0] as string));
}

/** @param server the section `server` of INFO */
export function versionIn(server: Awaited<ReturnType<typeof infoOf>>): string {
  const valkey = server?.get('valkey_version');
  return valkey === undefined ? `Redis ${server?.get('redis_version') ?? ''}`.trim() : `Valkey ${valkey}`;
}
