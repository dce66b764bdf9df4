/** A cluster that the first release wrote goes on: with all of its data, its quorum, and what it had rolled back; and it answers the calls of that release. */
import { cpSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, expect, test } from 'vitest';
import { loadState } from '../../../src/cluster/state/state-file.ts';
import { succeed } from '../../cli/here.ts';
import { freePorts } from '../../cluster/sandbox.ts';
import { sharedHome } from '../home-per-test.ts';

const home = sharedHome();
const sample = fileURLToPath(new URL('../../released/testdata/cluster', import.meta.url));
const SAMPLE_PORT = 31_710;

/** Runs a verb that must succeed, and returns its document. */
const document = async (...words: string[]) => JSON.parse(await succeed(home, ...words, '-o', 'json'));

beforeAll(async () => {
  const copy = join(home.path, 'clusters', 'default');
  cpSync(sample, copy, { recursive: true });
  // A temporary cluster of another test may have the ports of the sample. `up --port` would test a move instead of an ordinary start.
  const offset = (await freePorts(3)) - SAMPLE_PORT;
  for (const file of globSync(join(copy, '**/*.json'))) {
    const text = readFileSync(file, 'utf8').replace(/\b3171[0-2]\b/g, (port) => `${Number(port) + offset}`);
    writeFileSync(file, text);
  }
  await document('up');
});

test('it has every value with its version, a deleted key is not back, and the replicas are equal', async () => {
  const { items } = await document('list');
  expect(items).toMatchObject([
    { key: 'a', value: 1, version: '1.1' },
    { key: 'b', value: { x: [1, 2] }, version: '2.5' },
    { key: 'c', value: 5, version: '3.6' },
    { key: 'text', value: 'ș ', version: '1.2' },
  ]);
  expect((await document('list', '--rolled-back', '--node', 'n2')).items).toMatchObject([{ key: 'lost', value: 9, version: '2.6' }]);
  expect(await document('parity', '--full', '--wait', '20s')).toMatchObject({ parity: [{ status: 'match' }, { status: 'match' }] });
  expect(await document('status')).toMatchObject({ leader: 'n1', write_quorum: 1 });
  expect(await document('put', 'a', '2')).toMatchObject({ version: '4.7' });
});

test.each([
  ['PUT', '/kv/x', { value: 1 }],
  ['GET', '/kv/x'],
  ['DELETE', '/kv/x'],
  ['GET', '/kv'],
  ['GET', '/health'],
  ['GET', '/ready'],
  ['GET', '/status'],
  ['GET', '/metrics'],
  ['GET', '/dump?rows=0'],
  ['GET', '/admin/quorum'],
  ['POST', '/admin/quorum', { write_quorum: 1 }],
  ['GET', '/admin/network'],
  ['POST', '/admin/network', {}],
  ['GET', '/admin/replica-status'],
  ['GET', '/admin/trace'],
  ['GET', '/admin/rolled-back'],
  ['POST', '/admin/promote', { dry_run: true }],
])('%s %s is answered', async (method, path, body?: object) => {
  const { nodes, token } = loadState('default', home.path);
  const headers = { authorization: `Bearer ${token}`, ...(body === undefined ? {} : { 'content-type': 'application/json' }) };
  const response = await fetch(`${nodes[0]?.url}${path}`, {
    method,
    headers,
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  });
  expect([response.status, await response.text()]).toEqual([200, expect.stringMatching(/./)]);
});
