/** Commands and clients that read and write data, on nodes in this process. */
import { afterAll, beforeAll, expect, test } from 'vitest';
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
  const keys = Array.from({ length: 4 }, (_, index) => `page/${index}`);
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
  expect(some.stderr).toBe(`there are more keys: \`kvctl list --leader ${leader} page/ --limit 2 --after page/2 -o ndjson\`\n`);
});

test('put --from writes what list -o ndjson prints, and the last value of a key wins', async () => {
  const stdin = Array.from({ length: 150 }, (_, i) => `{"key":"many/${i % 3}","value":${i},"version":"1.1"}\n`).join('');
  expect((await runHere(home, ['put', '--from', '-', '--leader', leader], { stdin })).stdout).toMatch(/^150 records written/);
  expect((await client.list(leader, { prefix: 'many/' })).items.map(({ value }) => value)).toEqual([147, 148, 149]);
});

test('a key that looks like a command is printed as it was typed', async () => {
  const { stdout } = await runHere(home, ['put', '--leader', leader, 'kvctl status', 'hello'], {
    env: { npm_config_user_agent: 'npm/11' },
  });
  expect(stdout).toMatch(/^kvctl status: written /);
});

test.each(['json', 'ndjson', 'csv', 'dump'])('put --from writes what kvctl exports as %s to another cluster', async (format) => {
  await using source = await startHere({ followers: 0, quorum: 0 });
  const values = [1.5, true, { a: ['x,"y"', null] }, 'two\r\nlines\n\n', '007', '', ' é;\u2028'];
  const entries = values.map((value, i) => ({ key: `${format}/${i},"`, value }));
  for (const { key, value } of entries) await client.put(source.leader.url, key, JSON.stringify(value));
  const stdin =
    format === 'dump'
      ? await (await fetch(`${source.leader.url}/dump`, { headers: { authorization: `Bearer ${TOKEN}` } })).text()
      : (await runHere(home, ['list', '-o', format, '--leader', source.leader.url])).stdout;
  const { stdout, stderr } = await runHere(home, ['put', '--from', '-', '--leader', leader], { stdin });
  expect(stdout).toMatch(/^7 records written/);
  expect(stderr).toContain('the versions in the file are not kept');
  expect(stderr.includes('warning: stdin: CSV has no types: 3 values')).toBe(format === 'csv');
  expect((await client.list(leader, { prefix: `${format}/` })).items).toMatchObject(entries);
});

test.each([2_000_000, 5_000_000])('put --from names the limit of the cluster for a value of %i bytes', async (bytes) => {
  const stdin = JSON.stringify({ key: 'large', value: 'v'.repeat(bytes - 2) });
  const { exitCode, stderr } = await runHere(home, ['put', '--from', '-', '--leader', leader], { stdin });
  expect(exitCode).toBe(1);
  expect(stderr).toContain(`entry 1: the value has ${bytes} bytes, more than the cluster accepts (MAX_VALUE_BYTES, 1 MiB by default)`);
});
