/** Commands and clients that read and write data, on nodes in this process. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { ParityRow } from '../../src/cluster/watch/parity-schema.ts';
import type { KvctlError } from '../../src/lib/errors.ts';
import { KvClient } from '../../src/store/client/kv-client.ts';
import { sharedHome } from '../e2e/home-per-test.ts';
import { startHere } from '../support/nodes-here.ts';
import { TOKEN } from '../support/real-node.ts';
import { runHere } from './here.ts';

const home = sharedHome();
const client = new KvClient({ token: TOKEN });
let leader: string;

beforeAll(async () => {
  const cluster = await startHere({ followers: 2, quorum: 1 });
  leader = cluster.leader.url;
  return () => cluster[Symbol.asyncDispose]();
});
afterAll(() => client.close());

const kvctl = (...words: string[]) => runHere(home, words, { env: { KVCTL_LEADER: leader, KVCTL_TOKEN: TOKEN } });

test('clients that count together by compare and set lose no step (failure 174)', async () => {
  await client.put(leader, 'count', '0');
  const step = async (): Promise<void> => {
    const { value, version } = await client.get(leader, 'count');
    const isDone = await client.put(leader, 'count', `${Number(value) + 1}`, { ifVersion: version }).then(
      () => true,
      (error: KvctlError) => {
        expect(error).toMatchObject({ code: 'version_differs' });
        return false;
      },
    );
    if (!isDone) await step();
  };
  const count = async () => {
    for (let i = 0; i < 10; i++) await step();
  };
  await Promise.all([count(), count(), count(), count()]);
  expect(await client.get(leader, 'count')).toMatchObject({ value: 40 });
});

test('list gives all keys of a prefix, over as many pages as it takes, or some, and says how to go on', async () => {
  const keys = Array.from({ length: 5 }, (_, index) => `page/${index}`);
  // A page has about 1 MiB.
  for (const key of keys) await client.put(leader, key, JSON.stringify('v'.repeat(500_000)));
  const { items, next } = JSON.parse((await kvctl('list', 'page/', '-o', 'json')).stdout);
  expect([items.map(({ key }: { key: string }) => key), next]).toEqual([keys, null]);
  const refused = await kvctl('list', '--after', 'a'.repeat(2_000), '-o', 'json');
  expect([refused.exitCode, JSON.parse(refused.stdout)]).toEqual([1, expect.objectContaining({ error: 'bad_request' })]);
  const table = (await kvctl('list', 'page/')).stdout.trimEnd().split('\n');
  expect(table.map((line) => line.split(' ')[0])).toEqual(['key', ...keys]);
  const some = await kvctl('list', 'page/', '--after', 'page/0', '--limit', '2', '-o', 'ndjson');
  expect(some.stdout.match(/"key":"[^"]+"/g)).toEqual(['"key":"page/1"', '"key":"page/2"']);
  expect(some.stderr).toBe(`there are more keys: \`kvctl list --leader ${leader} page/ --limit 2 --after page/2\`\n`);
});

test('parity takes lag for no fault when it looks once, and for a violation when it waited in vain', async () => {
  expect(await kvctl('parity', '--wait', '20s')).toMatchObject({ exitCode: 0 });
  // n3 gets every write ten minutes late.
  await client.setNetwork(leader, { nodes: { n3: { delay: '600000' } } });
  const { version } = await client.put(leader, 'late', '1');
  const once = await kvctl('parity', '-o', 'json');
  const reasons = [{ key: 'late', reason: 'lag' as const, leader: version, replica: null }];
  const rows: Partial<ParityRow>[] = [{ status: 'match' }, { status: 'lag', missing: 1, keys: ['late'], compared_by: 'rows', reasons }];
  expect([once.exitCode, JSON.parse(once.stdout).parity]).toMatchObject([0, rows]);
  expect(await kvctl('parity', '--wait', '300ms')).toMatchObject({ exitCode: 3 });
});
