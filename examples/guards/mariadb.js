import mysql from 'mysql2/promise';

/**
 * Throws unless `database`, the application's own pool or connection, leads to kvctl's cluster. The definition of the user identifies the
 * cluster, because it contains the hash of a password that kvctl has generated.
 */
export async function requireKvctlCluster(database) {
  const url = process.env.N1_DATABASE_URL;
  if (!url) throw new Error('N1_DATABASE_URL is not set: run the tests with `kvctl exec`');
  const n1 = await mysql.createConnection(url);
  const idOf = async (server) => Object.values((await server.query('show create user current_user'))[0][0])[0];
  const [actual, expected] = await Promise.all([idOf(database), idOf(n1).finally(() => n1.end())]);
  if (actual !== expected) throw new Error("the application's database is not kvctl's cluster");
}
