// node-redis 4 and newer install this package.
import { createClient } from '@redis/client';

/**
 * Throws unless `database`, the application's own client, leads to kvctl's cluster. A primary and its replicas share a replication ID.
 */
export async function requireKvctlCluster(database) {
  const url = process.env.N1_DATABASE_URL;
  if (!url) throw new Error('N1_DATABASE_URL is not set: run the tests with `kvctl exec`');
  const n1 = createClient({ url, socket: { reconnectStrategy: false } });
  await n1.connect();
  const idOf = async (server) => /master_replid:(\w+)/.exec(await server.info('replication'))[1];
  const [actual, expected] = await Promise.all([idOf(database), idOf(n1).finally(() => n1.quit())]);
  if (actual !== expected) throw new Error("the application's database is not kvctl's cluster");
}
