/** A PostgreSQL that kvctl did not start, as a play (own-play.ts). */
import { cpSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { onTestFinished, test } from 'vitest';
import { connectPostgres } from '../../../src/databases/postgres/client.ts';
import { home, homePerTest } from '../../e2e/home-per-test.ts';
import { wordsOf } from '../../support/play.ts';
import { requireEngine } from '../../support/require.ts';
import { PASSWORD, startPostgres } from '../existing-postgres.ts';
import { addressOf, administration, DELAYS, expectOwnPlay } from '../own-play.ts';

homePerTest();

test('postgres.txt', { timeout: 120_000 }, async (ctx) => {
  requireEngine(ctx, 'postgres');
  const server = await startPostgres({ standbys: { near: DELAYS[0], far: DELAYS[1] }, settings: ['wal_level = logical'] });
  onTestFinished(() => server.stop());
  ctx.skip(server.certificate === null, 'needs openssl, which makes the certificate');
  for (const file of ['server.crt', 'server.key']) cpSync(join(dirname(`${server.certificate}`), file), join(home.path, file));
  const connect = async (typed: string) => {
    const client = await connectPostgres(addressOf(typed));
    const facts = `user, current_database(), application_name, 'from ' || host(client_addr), case when ssl then 'encrypted' end, client_dn`;
    const text = `select concat_ws(', ', ${facts}) as facts from pg_stat_activity join pg_stat_ssl using (pid) where pid = pg_backend_pid()`;
    return (await client.query(text).finally(() => client.end())).rows[0].facts;
  };
  const verbs = {
    ...administration(server.query),
    connect: (typed: string) => connect(typed.replace('SOCKET', server.socket)),
    copy: (rest: string) => cpSync(...(wordsOf(rest) as [string, string])),
    kill: () => server.kill(1),
  };
  const ports = [server.port, ...server.standbyPorts];
  await expectOwnPlay('postgres', { ports, verbs, usual: { PGPASSWORD: PASSWORD, PGSYSCONFDIR: home.path } });
});
