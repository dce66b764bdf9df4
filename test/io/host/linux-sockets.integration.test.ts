/** What the operating system shows of a listening socket, with real processes. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { mayListen } from '../../../src/io/host/linux-sockets.ts';
import { needs } from '../../support/capabilities.ts';

/** Prints its port. */
const SERVER = `
  const server = require('node:net').createServer();
  server.listen(0, process.env.ADDRESS, () => console.log(server.address().port));
`;

async function listen(environment: Readonly<Record<string, string>>): Promise<{ child: ChildProcess; pid: number; port: number }> {
  const child = spawn(process.execPath, ['-e', SERVER], {
    env: { ADDRESS: '127.0.0.1', ...environment },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  onTestFinished(() => void child.kill('SIGKILL'));
  const [port] = await once(child.stdout, 'data');
  return { child, pid: child.pid as number, port: Number(`${port}`) };
}

describe('on Linux', () => {
  beforeEach((ctx) => needs(ctx, '/proc'));

  test.each(['127.0.0.1', '::'])('a process that listens at %s has its own port, and not that of another process', async (ADDRESS) => {
    const [node, stranger] = [await listen({ ADDRESS }), await listen({ ADDRESS })];
    expect([mayListen(node.pid, node.port), mayListen(node.pid, stranger.port)]).toEqual([true, false]);
  });

  test('a process that has ended does not listen, which is found without the table of all connections', async () => {
    const { child, pid, port } = await listen({});
    const reads = vi.spyOn(fs, 'readFileSync');
    syncBuiltinESMExports();
    onTestFinished(() => {
      reads.mockRestore();
      syncBuiltinESMExports();
    });
    const tableReads = () => reads.mock.calls.filter(([path]) => path === '/proc/net/tcp').length;
    expect([mayListen(pid, port), tableReads()]).toEqual([true, 1]);
    child.kill('SIGKILL');
    await once(child, 'exit');
    expect([mayListen(pid, port), tableReads()]).toEqual([false, 1]);
  });
});
