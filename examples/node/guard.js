import pg from 'pg';

/** Throws unless `database`, the application's own pool or client, leads to kvctl's cluster. */
export async function requireKvctlCluster(database) {
  const url = process.env.N1_DATABASE_URL;
  if (!url) throw new Error('N1_DATABASE_URL is not set: run the tests with `kvctl exec`');
  const n1 = new pg.Pool({ connectionString: url });
  const idOf = async (server) => (await server.query('select system_identifier from pg_control_system()')).rows[0].system_identifier;
  const [actual, expected] = await Promise.all([idOf(database), idOf(n1).finally(() => n1.end())]);
  if (actual !== expected) throw new Error("the application's database is not kvctl's cluster");
}
