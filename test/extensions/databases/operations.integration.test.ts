/** The operations of a node. test/extensions/databases/e2e/databases/servers/operations.slow.test.ts expects the same of a database's gateway. */
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import * as api from '../../../src/store/api/api.ts';
import { ALL_OPERATIONS, OPERATIONS, type Operation, type SchemaName } from '../../../src/store/api/operations.ts';
import { type ChangeName, SAMPLES } from '../../store/api/variations.ts';
import { startHere } from '../../support/nodes-here.ts';
import { call } from '../../support/raw-http.ts';
import { TOKEN } from '../../support/real-node.ts';
import {
  CHANGES,
  expectLimitsOnValues,
  expectNothingDropped,
  expectOneWinner,
  expectReadsToReport,
  senderFor,
} from './operation-checks.ts';

const ONLY_GATEWAY: readonly ChangeName[] = ['catchUp', 'hold', 'endHold', 'getStamps', 'turnSnapshotsOn', 'collectSnapshot'];
const CONDITIONAL = { 'If-None-Match': '"9.9"' };

test.each(CHANGES)('the sample of %s has every parameter of the table', (name) => {
  const { query = {}, body }: Operation = OPERATIONS[name];
  expect(Object.keys(SAMPLES[name].query)).toEqual(Object.keys(query));
  const schemas = api as Record<SchemaName, object> as Record<SchemaName, { shape: object }>;
  if (typeof body === 'object') expect(Object.keys(SAMPLES[name].body)).toEqual(Object.keys(schemas[body.schema].shape));
});

test('a node drops no part of a request, with or without a conditional header', async () => {
  await using cluster = await startHere({ followers: 2, quorum: 1, environment: { FAULT_INJECTION: 'on', STORE: 'sqlite' } });
  const send = senderFor(cluster, TOKEN);
  for (const name of CHANGES.filter((each) => !ONLY_GATEWAY.includes(each))) await expectNothingDropped(send, name);
  await expectNothingDropped(send, 'putKey', CONDITIONAL);
  await expectReadsToReport(send);
});

test('an unused body is refused for a condition, for its size, and unless it is a JSON object', async () => {
  await using cluster = await startHere({ followers: 1, quorum: 1, environment: { MAX_VALUE_BYTES: '1', REQUEST_TIMEOUT: '60' } });
  const send = senderFor(cluster, TOKEN);
  const outcomeOf = async (body: string | Buffer, headers: object): Promise<string> => {
    const { ignored, message } = JSON.parse((await send('DELETE', '/kv/a', body, headers)).text);
    return message ?? `ignored ${ignored}`;
  };
  const condition = '{"if_version":"9.9"}';
  expect(await outcomeOf(condition, {})).toMatch(/^the condition if_version/);
  expect(await outcomeOf(Buffer.from(`\ufeff${condition}`, 'utf16le'), {})).toMatch(/^the condition if_version/);
  expect(await outcomeOf('{"reason":"old"}', {})).toBe('ignored reason');
  expect(await outcomeOf(gzipSync(condition), { 'content-encoding': 'gzip' })).toMatch(/^expected no body or a JSON object/);
  for (const body of ['if_version=9.9', '[{"if_version":"9.9"}]', '{broken'])
    expect(await outcomeOf(body, {})).toBe(`expected no body or a JSON object, got ${JSON.stringify(body)}`);
  for (const headers of [{}, { 'transfer-encoding': 'chunked' }])
    expect(await outcomeOf(' '.repeat(70_000), headers)).toBe('expected a body of at most 65544 bytes, got more');
});

test('the limits of a node apply to a value, and not to its spelling', async () => {
  await using cluster = await startHere({ followers: 0, environment: { REQUEST_TIMEOUT: '60' } });
  await expectLimitsOnValues(senderFor(cluster, TOKEN));
});

test('a response lists a dry run that is turned off, and up to 100 ignored names of 100 characters', async () => {
  await using cluster = await startHere({ followers: 0 });
  const send = senderFor(cluster, TOKEN);
  const ignoredOf = async (names: readonly string[], headers: object): Promise<unknown> => {
    const body = JSON.stringify({ value: 1, ...Object.fromEntries(names.map((name) => [name, false])) });
    return JSON.parse((await send('PUT', '/kv/a', body, headers)).text).ignored;
  };
  expect(await ignoredOf(['dry_run'], { 'x-dry-run': 'false' })).toEqual(['x-dry-run', 'dry_run']);
  expect(await send('DELETE', '/kv/a', '', { 'x-dry-run': ['false', 'true'] })).toMatchObject({ status: 400 });
  const names = Array.from({ length: 100 }, (_, index) => `${index}`.padEnd(100, 'x'));
  for (const headers of [{}, CONDITIONAL]) {
    expect(await ignoredOf(names, headers)).toEqual(names);
    expect(await ignoredOf([...names, 'a'], headers)).toEqual([...names, '…']);
    expect(await ignoredOf([`${names[0]}x`], headers)).toEqual([`${names[0]}…`]);
  }
});

test('of concurrent writes that expect the same version, one succeeds on a node', async () => {
  await using cluster = await startHere({ followers: 1, quorum: 1 });
  await expectOneWinner(senderFor(cluster, TOKEN));
});

test('the description has an absolute address, and nothing that importers and generators misread', async () => {
  await using cluster = await startHere({ followers: 0 });
  const { text } = await call(cluster.leader.port, { path: '/openapi.json' });
  const { servers, paths, components } = JSON.parse(text);
  expect(servers).toEqual([{ url: cluster.leader.url }]);
  expect(JSON.stringify(components.schemas)).not.toMatch(/"default":|"const":(true|false)/);
  expect(text).not.toContain('"example":');
  for (const [, { method, path }] of ALL_OPERATIONS) expect(paths[path][method.toLowerCase()]).toHaveProperty('security');
});
