/**
 * Holds the answers of the scripted databases against real servers. A real server must know each request, and report every field that a scripted answer has.
 * The values are what the tests make up.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { Connection } from '../../../../../../src/extensions/databases/mariadb/connection.ts';
import { parseJson } from '../../../../../../src/lib/text.ts';
import { parseGolden } from '../../../../../support/datadriven/file.ts';
import { wordsOf } from '../../../../../support/datadriven/words.ts';
import { requireEngine, requireOrSkip } from '../../../../../support/require.ts';
import { ORDINARY, type Protocol } from '../../../existing/scripted.ts';
import { startEtcd } from '../../../existing-etcd.ts';
import { hasMysql, startMariadb } from '../../../existing-mariadb.ts';
import { startRedis } from '../../../existing-redis.ts';

type Answer = readonly [beginning: string, answer: string];

function answersOf(protocol: Protocol): Answer[] {
  const { cases } = parseGolden(readFileSync(join(import.meta.dirname, '../../../existing/golden/scripted', `${protocol}.txt`), 'utf8'));
  const steps = cases.flatMap((each) => each.steps).filter(({ text }) => text.startsWith('answer '));
  return [
    ...Object.entries(ORDINARY[protocol]),
    ...steps.map(({ text, body }): Answer => [`${wordsOf(text)[2]}`, `${body}`.replaceAll('$P', '')]),
  ];
}

/** Returns the paths of all members, like `members.ID`. */
function pathsOf(value: unknown, prefix = ''): string[] {
  if (Array.isArray(value)) return value.flatMap((item) => pathsOf(item, prefix));
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([name, member]) => [`${prefix}${name}`, ...pathsOf(member, `${prefix}${name}.`)]);
}

/** Returns the scripted fields that no real server reports. There must be some to compare. */
async function inventedFields(
  answers: readonly Answer[],
  fieldsOf: (answer: string) => readonly string[],
  realFieldsOf: (beginning: string) => Promise<readonly string[]>,
): Promise<string[]> {
  const invented = new Set<string>();
  const described = answers.filter(([, answer]) => fieldsOf(answer).length > 0);
  expect(described.length).toBeGreaterThan(5);
  for (const [beginning, answer] of described) {
    const real = await realFieldsOf(beginning);
    for (const field of fieldsOf(answer)) if (!real.includes(field)) invented.add(field);
  }
  return [...invented].sort();
}

test('a real Redis reports what the scripted one does', async (context) => {
  requireEngine(context, 'redis');
  const server = await startRedis([0, 0, 0], ['--min-replicas-to-write', '1']);
  onTestFinished(() => server.stop());
  const namesIn = (info: string) => info.match(/\b\w+(?=[:=])/g) ?? [];
  const realFieldsOf = async (request: string) => {
    const infos = [server.port, ...server.replicaPorts].map((port) => server.ask<string>(request.split(' '), port));
    return (await Promise.all(infos)).flatMap(namesIn);
  };
  const infos = answersOf('redis').filter(([beginning]) => beginning.startsWith('INFO '));
  const invented = await inventedFields(infos, namesIn, realFieldsOf);
  // Valkey and Redis each have their own names.
  expect(invented.filter((name) => !['valkey_version', 'server_mode', 'redis_mode'].includes(name))).toEqual([]);

  const requests = [
    'PING',
    'CLIENT SETNAME a',
    'WAIT 0 1',
    'EXISTS a',
    'UNLINK a',
    'CONFIG GET save',
    'CONFIG GET min-replicas-to-write',
    'PUBSUB NUMSUB __sentinel__:hello',
  ];
  const kindOf = (value: unknown): string => (Array.isArray(value) ? `${value[0]} and ${typeof value[1]}` : typeof value);
  for (const request of requests) {
    const real = await server.ask(request.split(' '));
    const scripted = answersOf('redis').filter(([beginning, answer]) => request.startsWith(beginning) && !answer.startsWith('-'));
    expect(new Set(scripted.map(([, answer]) => kindOf(parseJson(answer) ?? answer))), request).toEqual(new Set([kindOf(real)]));
  }
});

test('a real etcd reports what the scripted one does', async (context) => {
  requireEngine(context, 'etcd');
  const server = await startEtcd();
  onTestFinished(() => server.stop());
  const get = async (path: string) => (await fetch(`http://127.0.0.1:${server.ports[0]}${path}`)).text();
  const fieldsOf = (answer: string) => (/^\d/.test(answer) ? [] : [...pathsOf(parseJson(answer)), ...(answer.match(/^etcd_\w+/gm) ?? [])]);
  const realFieldsOf = async (path: string) =>
    path.startsWith('/') ? fieldsOf(await get(path)) : pathsOf(await server.ask(path, path === 'lease/grant' ? { TTL: 60 } : {}));
  const answers = answersOf('etcd').filter(([beginning]) => !beginning.startsWith('auth'));
  const invented = await inventedFields(answers, fieldsOf, realFieldsOf);
  // etcd leaves out an empty list and false, and reports its quota since 3.6. The last name tests that kvctl reads no longer one.
  const expected = ['errors', 'members.isLearner', 'dbSizeQuota', 'etcd_server_quota_backend_bytes_other'];
  expect(invented.filter((name) => !expected.includes(name))).toEqual([]);
  expect(await server.ask('kv/put', { key: btoa('a'), lease: '1' }), 'the form of an error').toMatchObject({
    code: 5,
    message: expect.any(String),
  });
});

test('a real MySQL reports what the scripted one does', async (context) => {
  requireOrSkip(context, 'mysql', hasMysql(), 'there is no mysqld of MySQL on the PATH');
  const server = await startMariadb('mysql', [0]);
  onTestFinished(() => server.stop());
  const fieldsOf = (answer: string) => (parseJson(answer) === undefined ? (answer.match(/\w+(?==)/g) ?? []) : pathsOf(parseJson(answer)));
  const realFieldsOf = async (beginning: string) => {
    const request = beginning.replace(/ (where|like).*/, '');
    const rows = await Promise.all(
      [server.port, ...server.standbyPorts].map((port) => server.query<{ Variable_name?: string }>(request, port)),
    );
    return rows.flat().flatMap((row) => row.Variable_name ?? Object.keys(row));
  };
  // The columns of a `select` have the names that kvctl gives them.
  const answers = answersOf('mysql').filter(([beginning]) => beginning.startsWith('show '));
  // The older plugin has the words master and slave. The others belong to Aurora, Group Replication and Galera.
  const newNames = answers.map(
    ([beginning, answer]): Answer => [beginning, answer.replaceAll('_master_', '_source_').replaceAll('_slave_', '_replica_')],
  );
  expect(await inventedFields(newNames, fieldsOf, realFieldsOf)).toEqual(['aurora_version', 'group_replication_group_name', 'wsrep_on']);

  await server.query('create user guest@localhost');
  const guest = await Connection.open({ place: { host: '127.0.0.1', port: server.port }, user: 'guest', timeoutMs: 20_000 });
  onTestFinished(() => guest.close());
  for (const request of ['show replica status', 'show replicas', 'show binary log status', 'create table app.a (a int)']) {
    const refusal = await guest.query(request).catch((error: { errno: number }) => `${error.errno}`);
    const scripted = answersOf('mysql').flatMap(([beginning, answer]) => (request.startsWith(beginning) ? answer : []));
    expect(scripted, `the error for ${request} without the right`).toContain(refusal);
  }
});
