/** Databases that kvctl did not start, as plays (own-play.ts). test/e2e/own-*.test.ts interrupts runs on them. */
import { expect, onTestFinished, test } from 'vitest';
import { Connection } from '../../src/databases/mariadb/connection.ts';
import { dialectOf, withOldNames } from '../../src/databases/mariadb/existing/dialect.ts';
import { roleOf } from '../../src/databases/mariadb/roles.ts';
import { freePorts } from '../cluster/sandbox.ts';
import { home, homePerTest } from '../e2e/home-per-test.ts';
import { wordsOf } from '../support/play.ts';
import { requireEngine } from '../support/require.ts';
import { startMariadb } from './existing-mariadb.ts';
import { makeCertificate } from './existing-postgres.ts';
import { PASSWORD, startRedis } from './existing-redis.ts';
import { administration, DELAYS, expectOwnPlay } from './own-play.ts';
import { Scripted } from './scripted.ts';

homePerTest();

const SLOW = { timeout: 120_000 };

test('redis.txt', SLOW, async (ctx) => {
  requireEngine(ctx, 'redis');
  ctx.skip(!makeCertificate(home.path), 'needs openssl, which makes the certificate');
  const server = await startRedis(DELAYS);
  onTestFinished(() => server.stop());
  const settings = () => server.ask<string[]>(['CONFIG', 'GET', '[^t]*']);
  const before = await settings();
  const verbs = { ...administration((text, port) => server.ask(wordsOf(text), port)), kill: () => server.kill(1) };
  const ports = [server.port, ...server.replicaPorts, await freePorts(1)];
  await expectOwnPlay('redis', { ports, verbs, usual: { REDISCLI_AUTH: PASSWORD } });
  expect(await settings()).toEqual(before);
});

test('mariadb.txt', SLOW, async (ctx) => {
  requireEngine(ctx, 'mariadb');
  const server = await startMariadb('mariadb', [DELAYS[0]]);
  onTestFinished(() => server.stop());
  const delay = (ms: string): void => {
    for (const link of server.links) link.delayMs = Number(ms);
  };
  /** Ends the delay, and discards what it holds back. */
  const unlink = (): void => {
    delay('0');
    for (const link of server.links) link.reset();
  };
  /** Sends a statement to the primary, and does not wait for its commit. */
  const send = (text: string): void => void server.query(text).catch(() => null);
  const verbs = { ...administration(server.query), delay, unlink, send, kill: () => server.kill(0) };
  await expectOwnPlay('mariadb', {
    ports: [server.port, ...server.standbyPorts, ...server.links.map(({ port }) => port)],
    verbs,
    usual: { MYSQL_PWD: PASSWORD },
  });
});

/** `always P0 REQUEST => ANSWER` tells a server how to answer what begins so. What `now` and `and` tell it holds until the next `now`. */
test.each(['redis', 'etcd', 'mysql'] as const)('scripted-%s.txt', SLOW, async (protocol) => {
  const servers = await Promise.all([0, 1, 2].map(() => Scripted.start(protocol)));
  const tell = (rest: string, isLasting = false) => {
    const [, port, beginning = '', answer = ''] = /^(\d+) (.*?) => ?(.*)$/.exec(rest) ?? [];
    servers.find((server) => `${server.port}` === port)?.answers.push({ beginning, answer, isLasting });
  };
  const now = (rest: string) => {
    for (const server of servers) server.forget();
    tell(rest);
  };
  /** Takes the variables of a primary, and rows of replicas. Shows whether each has the last commit, and whether it is applied. */
  const follow = async (rest: string) => {
    const [variables = '', ...rows] = rest.split(' | ');
    const server = await Connection.open({ place: { host: '127.0.0.1', port: servers[0]?.port ?? 0 }, user: 'a', timeoutMs: 20_000 });
    const mark = await dialectOf(new Map(variables.split(' ').map((pair) => pair.split('=') as [string, string]))).markOf(server);
    const received = rows.map((row) => mark.isReceived(withOldNames(JSON.parse(row))));
    return { received, applied: await mark.untilApplied(server, { channel_name: 'c' }).finally(() => server.close()) };
  };
  const heard = (pattern: string) => [...(servers[0]?.heard ?? [])].filter((request) => request.match(pattern)).join('\n');
  const verbs = { always: (rest: string) => tell(rest, true), now, and: tell, heard, follow };
  await expectOwnPlay(`scripted-${protocol}`, { ports: servers.map(({ port }) => port), verbs });
});

test.each([
  [0, false],
  [1, true],
  ['OFF', false],
  ['ON', true],
  ['NO_LOCK', true],
])('a MariaDB that reports read_only as %j is read-only: %s', async (readOnly, isReadOnly) => {
  const scripted = await Scripted.start('mysql');
  scripted.answers.push({ beginning: 'select', answer: JSON.stringify([{ readOnly, logged: '', applied: '' }]), isLasting: true });
  const server = await Connection.open({ place: { host: '127.0.0.1', port: scripted.port }, user: 'a', timeoutMs: 20_000 });
  expect(await roleOf(server).finally(() => server.close())).toMatchObject({ isReadOnly });
});
