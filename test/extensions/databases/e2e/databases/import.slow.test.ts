/** `kvctl put --from` while the cluster changes. The input is a pipe, so each test decides when the next entries come. */
import { createServer } from 'node:net';
import { createClient } from '@redis/client';
import { expect, onTestFinished, test } from 'vitest';
import { runHere } from '../../../../cli/here.ts';
import { finished, type Ran } from '../../../../cli/kvctl.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { home, homePerTest } from '../../../../e2e/home-per-test.ts';
import { requireEngine } from '../../../../support/require.ts';

homePerTest();

async function run(line: string): Promise<string> {
  const { exitCode, stdout, marked } = await runHere(home, line.split(' '));
  expect(exitCode, marked).toBe(0);
  return stdout;
}

/** Starts a cluster, and an import that has written one key. `finish` sends 100 more. */
async function beginImport(options: string): Promise<{ readonly port: number; readonly finish: () => Promise<Ran> }> {
  const port = await freePorts(20);
  await run(`up --followers 2 --quorum 1 --delay 0 --port ${port} --wait-timeout 100s ${options}`.trim());
  const child = home.start(['put', '--from', '-']);
  onTestFinished(() => void child.kill());
  child.stdin?.write('{"key":"first","value":"Graz"}\n');
  await expect.poll(async () => (await runHere(home, ['get', 'first'])).stdout).toBe('Graz\n');
  const rest = Array.from({ length: 100 }, (_, index) => `{"key":"k${index}","value":"Linz"}\n`).join('');
  return { port, finish: () => finished(child, rest) };
}

test('with failover, it continues at a new leader', async () => {
  const { finish } = await beginImport('--failover 60s');
  await run('promote n2');
  expect(await finish()).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/^101 records written/) });
  expect((await run('list -o ndjson')).match(/Linz/g)).toHaveLength(100);
});

test('another program on the port of the leader gets no value', async () => {
  const { port, finish } = await beginImport('');
  await run('kill n1');
  let received = '';
  const stranger = createServer((socket) =>
    socket
      .on('error', () => undefined)
      .on('data', (chunk) => {
        received += chunk;
        socket.end('HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\n{}');
      }),
  );
  await new Promise<void>((resolve) => stranger.listen(port, '127.0.0.1', resolve));
  const ran = await finish().finally(() => stranger.close());
  expect(ran).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('1 record was written') });
  expect(received).toMatch(/^GET \/proof\?/);
  expect(received).not.toContain('Linz');
});

test("it has the token, so it replaces an application's value in Redis", async (ctx) => {
  requireEngine(ctx, 'redis');
  const { finish } = await beginImport('--engine redis');
  const { variables } = JSON.parse(await run('env -o json'));
  const application = await createClient({ url: variables.DATABASE_URL }).connect();
  await application.set('k7', 'Wien').finally(() => application.destroy());
  expect(await finish()).toMatchObject({ exitCode: 0 });
  expect(await run('get k7')).toBe('Linz\n');
});
