/** Commands that read and write data, on real nodes. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { kill, pause } from '../../../src/cluster/faults/process-faults.ts';
import { up } from '../../../src/cluster/lifecycle/up.ts';
import { parseSpec } from '../../../src/cluster/spec/spec.ts';
import { KvClient } from '../../../src/store/client/kv-client.ts';
import { runHere } from '../../cli/here.ts';
import { finished, KVCTL, NODE } from '../../cli/kvctl.ts';
import { freePorts } from '../../cluster/sandbox.ts';
import { engines } from '../../support/engines.ts';
import { sharedHome } from '../home-per-test.ts';

const home = sharedHome();
const client = new KvClient();
let leader: string;

beforeAll(async () => {
  const { state } = await up(parseSpec({ followers: 2, delay: '0', port: await freePorts(3) }), { engines, home: home.path });
  leader = state.nodes[0]!.url;
});
afterAll(() => client.close());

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
  await kill('default', ['n3'], 'SIGKILL', { engines, home: home.path });
  // The process accepts the connection and never answers, so without a limit the dump would wait for 30 s.
  await pause('default', ['n2'], { engines, home: home.path });
  const startMs = performance.now();
  const ran = await runHere(home, ['parity', '-o', 'json']);
  expect([ran.exitCode, JSON.parse(ran.stdout).parity]).toMatchObject([1, [{ status: 'unreachable' }, { status: 'unreachable' }]]);
  expect(performance.now() - startMs).toBeLessThan(25_000);
});
