import { expect, test } from 'vitest';
import { compareFollowers } from '../../../src/bench/lab/replicas.ts';
import type { LabServers } from '../../../src/labs/servers.ts';
import { LAB_1 } from '../../../src/store/api/labs/lab-1.ts';
import { type Store, startStore } from '../../labs/small-store.ts';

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
    const stores: Store[] = [right, right, holding({ a: 'a1', c: 'other', d: 'd2' }), () => [500]];
    const [leader, ...followers] = await Promise.all(
      stores.map(async (store, index) => ({ ...(await startStore(store)), name: `n${index}` })),
    );
    const servers = { mapping: LAB_1, leader, followers, timeoutMs: 20_000 } as unknown as LabServers;
    const { rows, difference } = await compareFollowers({ servers }, WRITES, isSettled, new AbortController().signal);
    expect(rows).toMatchObject([
      { node: 'n1', status: 'match', keys: [] },
      { node: 'n2', status, missing: 1, stale: 1, extra: 1, corrupt: 1, keys: [...'abcd'], reasons: reasons.map((reason) => ({ reason })) },
      { node: 'n3', status: 'unknown', why: 'it answers reads with 500' },
    ]);
    expect(rows[1]?.reasons[0]).toMatchObject({ key: 'a', leader: '1.4', replica: '1.0' });
    const writes = [0, 4].map((ms, index) => ({ value: `a${index + 1}`, sent_ms: ms, answered_ms: ms + 50, ok: true }));
    expect(difference).toEqual({ node: 'n2', key: 'a', leader: 'a2', follower: 'a1', writes });
  },
);
