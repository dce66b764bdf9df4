/** The commands of golden tests that start an existing database, and act as its administrator. `$S0` and `$P0` are the address and the port of the primary. */
import { cpSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, type TestContext } from 'vitest';
import { z } from 'zod';
import { connectPostgres } from '../../../../src/extensions/databases/postgres/client.ts';
import { freePorts } from '../../../cluster/sandbox.ts';
import { makeCertificate } from '../../../support/certificate.ts';
import { type Commands, command, number, text } from '../../../support/datadriven/command.ts';
import { wordsOf } from '../../../support/datadriven/words.ts';
import { requireEngine } from '../../../support/require.ts';
import { startMariadb } from '../existing-mariadb.ts';
import { PASSWORD as POSTGRES_PASSWORD, startPostgres } from '../existing-postgres.ts';
import { PASSWORD, startRedis } from '../existing-redis.ts';
import { addressOf, DELAYS, type Stage } from './existing-fixture.ts';

const NO_OPENSSL = 'needs openssl, which makes the certificate';

interface Server {
  query(statement: string, port: number): Promise<unknown>;
  killReplica(): Promise<void>;
  /** The links through which the replicas follow. */
  readonly links: readonly { delayMs: number; reset(): void }[];
}

async function redis(stage: Stage, context: TestContext): Promise<Server> {
  context.skip(!makeCertificate(stage.home.path), NO_OPENSSL);
  const server = await startRedis(DELAYS);
  onTestFinished(() => server.stop());
  const settings = () => server.ask<string[]>(['CONFIG', 'GET', '[^t]*']);
  const before = await settings();
  stage.checks.push(async () => expect(await settings(), 'kvctl changes no setting').toEqual(before));
  stage.use([server.port, ...server.replicaPorts, await freePorts(1)], { REDISCLI_AUTH: PASSWORD });
  return { query: (statement, port) => server.ask(wordsOf(statement), port), killReplica: () => server.kill(1), links: server.links };
}

async function mariadb(stage: Stage): Promise<Server> {
  const server = await startMariadb('mariadb', [DELAYS[0]]);
  onTestFinished(() => server.stop());
  stage.use([server.port, ...server.standbyPorts, ...server.links.map(({ port }) => port)], { MYSQL_PWD: PASSWORD });
  return { query: server.query, killReplica: () => server.kill(0), links: server.links };
}

async function postgres(stage: Stage, context: TestContext): Promise<Server> {
  const server = await startPostgres({ standbys: { near: DELAYS[0], far: DELAYS[1] }, settings: ['wal_level = logical'] });
  onTestFinished(() => server.stop());
  context.skip(server.certificate === null, NO_OPENSSL);
  for (const file of ['server.crt', 'server.key']) cpSync(join(dirname(`${server.certificate}`), file), join(stage.home.path, file));
  stage.names['$SOCKET'] = server.socket;
  stage.use([server.port, ...server.standbyPorts], { PGPASSWORD: POSTGRES_PASSWORD, PGSYSCONFDIR: stage.home.path });
  return { query: server.query, killReplica: () => server.kill(1), links: server.links };
}

/** Returns how PostgreSQL sees a connection. */
async function describeConnection(url: string): Promise<string> {
  const client = await connectPostgres(addressOf(url));
  const facts = `user, current_database(), application_name, 'from ' || host(client_addr), case when ssl then 'encrypted' end, client_dn`;
  const query = `select concat_ws(', ', ${facts}) as facts from pg_stat_activity join pg_stat_ssl using (pid) where pid = pg_backend_pid()`;
  return (await client.query(query).finally(() => client.end())).rows[0].facts;
}

export function serverCommands(stage: Stage, context: TestContext): Commands {
  let server: Server;
  const setDelay = (ms: number): void => {
    for (const link of server.links) link.delayMs = ms;
  };
  return {
    server: command({
      args: { engine: z.enum(['postgres', 'mariadb', 'redis']) },
      run: async ({ engine }) => {
        requireEngine(context, engine);
        server = await { postgres, mariadb, redis }[engine](stage, context);
      },
    }),
    on: command({ args: { port: number }, body: 'required', run: async ({ port, body }) => void (await server.query(body, port)) }),
    ask: command({
      args: { port: number },
      body: 'required',
      isRead: ({ body }) => /^(select count|show)\b[^;]*$/.test(body),
      run: async ({ port, body }) => JSON.stringify(await server.query(body, port)),
    }),
    // Does not wait for the commit.
    send: command({ args: { port: number }, body: 'required', run: ({ port, body }) => void server.query(body, port).catch(() => null) }),
    'kill-replica': command({ run: () => server.killReplica() }),
    delay: command({ args: { ms: number }, run: ({ ms }) => setDelay(ms) }),
    // Discards what the delay holds back.
    'reset-links': command({
      run: () => {
        setDelay(0);
        for (const link of server.links) link.reset();
      },
    }),
    connect: command({
      args: { url: text },
      hasVariables: true,
      run: ({ url, variables }) => {
        stage.setVariables(variables);
        return describeConnection(url);
      },
    }),
    copy: command({ args: { from: text, to: text }, run: ({ from, to }) => cpSync(from, to) }),
  };
}
