import { expect, test } from 'vitest';
import type { StepProgress } from '../../../../src/bench/execute/execute-plan.ts';
import { LAB_LOAD } from '../../../../src/bench/plan/load.ts';
import { openLab } from '../../../../src/extensions/programs/labs/lab.ts';
import type { LabServers } from '../../../../src/extensions/programs/labs/servers.ts';
import { compareFollowers } from '../../../../src/extensions/programs/testbed/compare-replicas.ts';
import { sendLoad } from '../../../../src/extensions/programs/testbed/load.ts';
import { settle } from '../../../../src/extensions/programs/testbed/settle.ts';
import { LAB_1 } from '../../../../src/store/api/labs/lab-1.ts';
import { member, type Store, startStore, stopClock, usual } from '../labs/small-store.ts';

/** Each of the keys a to d is written twice: a1, then a2. */
const WRITES = [...'abcdabcd'].map((key, index) => {
  const value = `${key}${index < 4 ? 1 : 2}`;
  return { key, value, version: `1.${index}`, sentMs: 100 + index, answeredMs: 150 + index, ok: true };
});
const holding =
  (values: Readonly<Record<string, string>>): Store =>
  ({ query }) => {
    const value = values[query.get('key') ?? ''];
    return value === undefined ? [404] : [200, { key: query.get('key'), value }];
  };

test.each([
  [true, 'mismatch', ['lost-update', 'lost-update', 'corruption', 'phantom']],
  [false, 'lag', ['lag', 'lag', 'corruption', 'lag']],
])(
  'each difference of a follower has its kind, and is lag until all delays have passed (passed: %s)',
  async (isSettled, status, reasons) => {
    const right = holding({ a: 'a2', b: 'b2', c: 'c2' });
    const stores: Store[] = [right, right, holding({ a: 'a1', c: 'other', d: 'd2' }), () => [500], () => null];
    const [leader, ...followers] = await Promise.all(stores.map((store, index) => startStore(store, { name: `n${index}` })));
    const servers = { mapping: LAB_1, leader, followers, timeoutMs: 20_000 } as unknown as LabServers;
    const { rows, example: difference } = await compareFollowers({ servers }, WRITES, isSettled, new AbortController().signal);
    expect(rows).toMatchObject([
      { node: 'n1', status: 'match', keys: [], compared_keys: 4 },
      { node: 'n2', status, missing: 1, stale: 1, extra: 1, corrupt: 1, keys: [...'abcd'], reasons: reasons.map((reason) => ({ reason })) },
      { node: 'n3', status: 'unknown', why: 'it answers reads with 500', compared_by: null },
      { node: 'n4', status: 'unreachable', compared_by: null },
    ]);
    expect(rows[1]?.reasons[0]).toMatchObject({ key: 'a', leader: '1.4', replica: '1.0' });
    const writes = [0, 4].map((ms, index) => ({ value: `a${index + 1}`, sent_ms: ms, answered_ms: ms + 50, ok: true }));
    expect(difference).toEqual({ node: 'n2', key: 'a', leader: 'a2', follower: 'a1', writes });
  },
);

test('no follower is blamed if the leader responds to reads with an error', async () => {
  const [leader, follower] = [await startStore(() => [500]), await startStore(holding({ a: 'a2' }), { name: 'f1' })];
  const servers = { mapping: LAB_1, leader, followers: [follower], timeoutMs: 20_000 } as unknown as LabServers;
  const compared = await compareFollowers({ servers }, WRITES, true, new AbortController().signal);
  expect(compared).toMatchObject({ rows: [{ node: 'leader', status: 'unknown' }], differences: [], example: null });
});

test('a follower whose workers have different data is a mismatch, although its differences change from reading to reading', async () => {
  const right = holding({ a: 'a2', b: 'b2', c: 'c2', d: 'd2' });
  let reads = 0;
  // One of three workers has no data, and a reading has four keys.
  const split: Store = (request, data) => (++reads % 3 === 0 ? [404] : right(request, data));
  const [leader, follower] = [await startStore(right), await startStore(split, { name: 'f1' })];
  const servers = { mapping: LAB_1, leader, followers: [follower], timeoutMs: 20_000 } as unknown as LabServers;
  const { settled, example } = await settle({ servers, longestDelayMs: 0, hasSplitNode: true }, WRITES, new AbortController().signal);
  expect([settled[0]?.status, example]).toEqual(['mismatch', null]);
});

test('a load has keys of its own, and a follower that keeps the first value of a key differs when nothing changes any more', async () => {
  stopClock();
  const [data, first, steps] = [new Map<string, unknown>(), new Map<string, unknown>(), new Set<string>()];
  let count = 0;
  const serve: Store = (request) => {
    const key = `${member(request.body, 'key')}`;
    if (key.startsWith('bench') && ++count > 23) return count === 24 ? [500] : null;
    if (key.startsWith('check') || !first.has(key)) void usual(request, first);
    return usual(request, data);
  };
  const servers = { leader: await startStore(serve), followers: [await startStore(usual, { name: 'f1', data: first })], control: null };
  const signal = new AbortController().signal;
  const options = { timeout: 20_000, delay: null, signal, onStep: (step: string) => steps.add(step) };
  const lab = await openLab(
    { ...servers, quorum: 1, delay: null, isDurable: false },
    { quorum: 1, command: null, onFailedOutput: () => {} },
    options,
  );
  const refusal = { ok: false, message: 'the servers were started with quorum 1; --quorum-cmd sets others' };
  expect([await lab.setQuorum(1), await lab.setQuorum(2)]).toEqual([{ ok: true, value: null }, refusal]);
  const progress = (doing: StepProgress) => steps.add('text' in doing ? `${doing.phase}: ${doing.text}` : doing.phase);
  const load = { ...LAB_LOAD, writes: 4, warmup: 1, concurrency: 1, keys: 1 };
  const { samples, writes } = await sendLoad(lab, { quorum: 1, load, seed: 1, signal, progress });
  const outcomes = samples.slice(20).map(({ phase, status, error, version }) => `${phase} ${status} ${error} ${version}`);
  expect(outcomes).toEqual([
    'warmup 200 null 1.21',
    'load 200 null 1.22',
    'load 200 null 1.23',
    'load 500 http_500 null',
    'load 0 unreachable null',
  ]);
  const { atLastAck, settled, settleMs, method, example: difference } = await settle(lab, writes, signal);
  expect([atLastAck[0]?.status, settled[0]?.status, settleMs]).toEqual(['lag', 'mismatch', null]);
  expect(method?.source).toBe('read');
  expect(method?.waited_ms).toBeGreaterThan(5_000 + (method?.read_after_ms as number));
  expect(difference?.key).toMatch(/^bench[\da-f]{6}\w+$/);
  // The value of the follower, and the last eight.
  expect(difference?.writes.map(({ value }) => value)).toEqual([writes[0], ...writes.slice(-8)].map((write) => write?.value));
  expect([...steps]).toEqual(['detecting their HTTP API', 'warmup', 'load']);
});
