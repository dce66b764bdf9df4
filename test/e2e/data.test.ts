/** Commands that read and write data, on real nodes. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { up } from '../../src/cluster/cluster.ts';
import { kill, pause } from '../../src/cluster/faults.ts';
import { parseSpec } from '../../src/cluster/plan/spec.ts';
import type { ClusterState } from '../../src/cluster/state.ts';
import { KvClient } from '../../src/store/client/kv-client.ts';
import { runHere } from '../cli/here.ts';
import { finished, KVCTL, NODE, type Ran } from '../cli/kvctl.ts';
import { freePorts } from '../cluster/sandbox.ts';
import { sharedHome } from './home-per-test.ts';

const home = sharedHome();
/** Tests prepare their data with this state and this client, because each run of the executable takes half a second. */
let state: ClusterState;
let client: KvClient;
let leader: string;

beforeAll(async () => {
  const spec = parseSpec({ name: 'default', followers: 2, delay: '0', port: await freePorts(3) });
  ({ state } = await up(spec, { home: home.path }));
  client = new KvClient({ token: state.token });
  leader = state.nodes[0]!.url;
});
afterAll(() => client.close());

const document = (ran: Ran) => JSON.parse(ran.stdout);

/** Runs a command that must succeed, and returns its output. */
async function run(args: readonly string[]): Promise<string> {
  const { stdout, stderr, exitCode } = await runHere(home, args);
  expect({ stderr, exitCode }).toEqual({ stderr: '', exitCode: 0 });
  return stdout;
}

test('put --from writes what list -o ndjson prints, the last value of a key wins, and a wrong entry is named', async () => {
  const lines = Array.from({ length: 1_200 }, (_, i) => `{"key":"many/${i % 1_000}","value":{"i":${i}},"version":"1.1"}\n`).join('');
  expect(document(await home.kvctl(['put', '--from', '-', '-o', 'json'], { stdin: lines }))).toMatchObject({ keys: 1_200 });
  const listed = await run(['list', 'many/', '-o', 'ndjson']);
  const items = listed
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
  expect(items).toHaveLength(1_000);
  expect(items.find(({ key }) => key === 'many/7').value).toEqual({ i: 1_007 });
  const file = join(home.path, 'keys.ndjson');
  writeFileSync(file, `{"key":"many/7","value":"again"}\n{"key":"many/8"}\n`);
  const refused = await runHere(home, ['put', '--from', file]);
  expect(refused).toMatchObject({
    exitCode: 2,
    stderr: expect.stringMatching(/keys\.ndjson: entry 2: expected .*\n1 key of .* was written/),
  });
  expect(await run(['get', 'many/7'])).toBe('again\n');
});

test('Ctrl-C while put waits for stdin ends it with 105 and writes nothing', async () => {
  const child = home.start(['put', 'never', '-']);
  // This is more than a pipe holds, so once all of it is written, the process is reading.
  await new Promise<void>((resolve) => child.stdin?.write('x'.repeat(1_000_000), () => resolve()));
  const ended = once(child, 'close');
  child.kill('SIGINT');
  expect(await ended).toEqual([105, null]);
  await expect(client.get(leader, 'never')).rejects.toMatchObject({ code: 'key_not_found' });
});

test('put - stops at the largest value, and refuses what is not text instead of storing something else (failure 109)', async () => {
  const piped = spawn('sh', ['-c', 'yes | "$@"', 'sh', NODE, KVCTL, 'put', 'much', '-'], { env: home.env(), stdio: 'pipe' });
  expect(await finished(piped)).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining('the value from stdin: expected at most 1 MiB, got more'),
  });
  const stored = async (bytes: Uint8Array) => {
    const child = home.start(['put', 'text', '-', '-q']);
    child.stdin?.end(bytes);
    return new Promise((resolve) => child.on('close', resolve));
  };
  expect(await stored(Buffer.from('\ufeff"ș"', 'utf16le'))).toBe(0);
  expect(await client.get(leader, 'text')).toMatchObject({ value: 'ș' });
  // The last line feed does not belong to the value, which may have 1 MiB with its quotes.
  expect(await stored(Buffer.from(`"${'x'.repeat(2 ** 20 - 2)}"\n`))).toBe(0);
  expect(await stored(Buffer.from('"ș"'))).toBe(0);
  expect(await stored(Buffer.from([0x22, 0xe9, 0x22]))).toBe(2);
  expect(await client.get(leader, 'text')).toMatchObject({ value: 'ș' });
});

test('parity ends with 1 when replicas are unreachable, and does not wait long for one that is paused', async () => {
  await kill('default', ['n3'], 'SIGKILL', { home: home.path });
  // The process accepts the connection and never answers, so without a limit the dump would wait for 30 s.
  await pause('default', ['n2'], { home: home.path });
  const startMs = performance.now();
  const ran = await runHere(home, ['parity', '-o', 'json']);
  expect([ran.exitCode, document(ran).parity]).toMatchObject([1, [{ status: 'unreachable' }, { status: 'unreachable' }]]);
  expect(performance.now() - startMs).toBeLessThan(25_000);
});
