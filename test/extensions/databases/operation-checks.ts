/** Goes through the table of operations: each mistake in a request is obeyed, refused with the state unchanged, or reported. */
import { isDeepStrictEqual } from 'node:util';
import { expect } from 'vitest';
import { ALL_OPERATIONS, OPERATIONS } from '../../../src/store/api/operations.ts';
import { expectDescribed } from '../../store/api/conformance.ts';
import { bodyText, type ChangeName, queryText, SAMPLES, type Variation, validRequest, variationsOf } from '../../store/api/variations.ts';
import { type Answer, call, JSON_BODY } from '../../support/raw-http.ts';

export const CHANGES = Object.keys(SAMPLES) as ChangeName[];

type Send = (method: string, path: string, body?: string | Buffer, headers?: object) => Promise<Answer>;
type Cluster = { readonly nodes: readonly { readonly port: number }[] };

/** A promotion goes to a follower, and all other requests go to the leader. */
export function senderFor({ nodes }: Cluster, token: string): Send {
  return async (method, path, body = '', headers = {}) => {
    const port = nodes[path.startsWith('/admin/promote') ? 1 : 0]?.port as number;
    const answer = await call(port, { method, path, body, headers: { ...JSON_BODY, authorization: `Bearer ${token}`, ...headers } });
    expectDescribed(method, path, answer);
    return answer;
  };
}

async function stateOf(send: Send): Promise<object> {
  const answers = await Promise.all(['/kv/a', '/status', '/admin/network', '/admin/faults'].map((path) => send('GET', path)));
  const [{ value }, status, { seed, nodes }, { clock_offset_ms, disk_delay }] = answers.map(({ text }) => JSON.parse(text));
  const { leader, epoch, write_quorum, is_held } = status;
  return { value, leader, epoch, write_quorum, is_held, seed, nodes, clock_offset_ms, disk_delay };
}

/** The requests that make the state which the sample changes. */
const PREPARATIONS: Partial<Record<ChangeName, Parameters<Send>>> = {
  putKey: ['PUT', '/kv/a', '{"value":"old"}'],
  deleteKey: ['PUT', '/kv/a', '{"value":"old"}'],
  setQuorum: ['POST', '/admin/quorum', '{"write_quorum":1}'],
  setNetwork: ['POST', '/admin/network', '{"seed":1,"nodes":{"n2":{"delay":"0"}}}'],
  setFaults: ['POST', '/admin/faults', '{"clock_offset_ms":0,"disk_delay":null}'],
  hold: ['DELETE', '/admin/hold'],
  endHold: ['POST', '/admin/hold'],
};

export async function expectNothingDropped(send: Send, name: ChangeName, headers: object = {}): Promise<void> {
  const { method, path } = OPERATIONS[name];
  const preparation = PREPARATIONS[name];
  const prepare = async () => preparation && expect(await send(...preparation)).toMatchObject({ status: 200 });
  const attempt = async (variation: Variation) => {
    const target = `${path.replace('{key}', 'a')}?${queryText(variation)}`;
    const { status, text } = await send(method, target, bodyText(variation), { ...headers, ...variation.headers });
    const state = await stateOf(send);
    if (status === 200) await prepare();
    return { status, state, ignored: JSON.parse(text).ignored };
  };
  await prepare();
  const before = await stateOf(send);
  const obeyed = await attempt(validRequest(SAMPLES[name]));
  expect(obeyed, name).toMatchObject({ status: 200, ignored: undefined });
  expect(isDeepStrictEqual(obeyed.state, before), name).toBe(preparation === undefined);
  for (const variation of variationsOf(SAMPLES[name])) {
    const outcome = await attempt(variation);
    const what = `${name} with ${JSON.stringify(variation)}`;
    if (outcome.status === 200 && variation.mayObey) expect(outcome, what).toEqual(obeyed);
    else if (outcome.status === 200 && variation.mayReport) expect(outcome.ignored, what).toEqual([variation.mayReport]);
    else expect(outcome, what).toEqual({ status: expect.toBeOneOf([400, 412, 415, 422]), state: before });
  }
}

/** Also checks each response against the description. */
export async function expectReadsToReport(send: Send): Promise<void> {
  for (const [name, { method, path, only }] of ALL_OPERATIONS) {
    if (method !== 'GET') continue;
    const query = name === 'getProof' ? `?challenge=${'0'.repeat(32)}` : '';
    const { status, headers, text } = await send(method, path.replace('{key}', 'a') + query, '{"unknown":1}');
    if (status !== 404 || only === undefined) expect(headers['kvctl-ignored'] ?? JSON.parse(text).ignored?.join(), name).toBe('unknown');
  }
}

export async function expectLimitsOnValues(send: Send): Promise<void> {
  const statusOf = async (value: string, key = 'a'): Promise<number> => (await send('PUT', `/kv/${key}`, `{"value":${value}}`)).status;
  const nested = (levels: number, value: string): string => '['.repeat(levels) + value + ']'.repeat(levels);
  for (const character of ['<', '\\u003c', '1']) {
    expect(await statusOf(`"${character.repeat(2 ** 20 - 2)}"`)).toBe(200);
    expect(await statusOf(`"${character.repeat(2 ** 20 - 1)}"`)).toBe(413);
  }
  for (const value of ['"id 12345678901234567890"', '"\\",12345678901234567890"', '12345678901234567890.5']) {
    expect(await statusOf(`${nested(4_400, value)},"other":12345678901234567890`)).toBe(200);
    // Between these depths, the size of the stack decides.
    expect(await statusOf(nested(100_000, value))).toBe(400);
  }
  expect(await statusOf(nested(4_400, '9007199254740992'))).toBe(200);
  expect(await statusOf(nested(4_400, '9007199254740993'))).toBe(400);
  expect(await statusOf('1', '%6B'.repeat(1_024))).toBe(200);
  expect(await statusOf('1', '%6B'.repeat(1_025))).toBe(400);
  const longestSpelling = '1'.padEnd(8 * 2 ** 20 + 65_536 - '{"value":}'.length);
  expect(await statusOf(longestSpelling)).toBe(200);
  expect(await statusOf(`${longestSpelling} `)).toBe(413);
}

export async function expectOneWinner(send: Send): Promise<void> {
  const race = async (headers: object): Promise<number[]> => {
    const answers = await Promise.all([1, 2, 3, 4].map((value) => send('PUT', '/kv/lock', JSON.stringify({ value }), headers)));
    return answers.map(({ status }) => status).sort();
  };
  expect(await race({ 'if-none-match': '*' })).toEqual([200, 412, 412, 412]);
  const { headers } = await send('GET', '/kv/lock');
  expect(await race({ 'if-match': headers.etag })).toEqual([200, 412, 412, 412]);
  expect(await race({ 'if-match': '*' })).toEqual([200, 200, 200, 200]);
}
