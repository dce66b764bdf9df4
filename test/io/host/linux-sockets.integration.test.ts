/** What the operating system shows of the other end of a connection, with real processes. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { connect, type Socket } from 'node:net';
import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { findInode, isPeerStartedWith, mayListen } from '../../../src/io/host/linux-sockets.ts';
import { needs } from '../../support/capabilities.ts';

const TOKEN = 'a-token-of-this-test';
const VARIABLE = `CLUSTER_TOKEN=${TOKEN}`;
/** Prints its port. It accepts no connection before a line arrives. */
const SERVER = `
  const server = require('node:net').createServer({ pauseOnConnect: true }, (socket) => console.log('accepted'));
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

async function connectTo(port: number, host = '127.0.0.1'): Promise<Socket> {
  const socket = connect(port, host);
  onTestFinished(() => void socket.destroy());
  await once(socket, 'connect');
  return socket;
}

describe('on Linux', () => {
  beforeEach((ctx) => needs(ctx, '/proc'));

  test.each(['127.0.0.1', '::'])('a process that listens at %s is found, before and after it accepts the connection', async (ADDRESS) => {
    const { child, pid, port } = await listen({ ADDRESS, CLUSTER_TOKEN: TOKEN });
    child.kill('SIGSTOP');
    const socket = await connectTo(port);
    expect(await isPeerStartedWith(VARIABLE, pid, socket)).toBe(true);
    const accepted = once(child.stdout as NonNullable<typeof child.stdout>, 'data');
    child.kill('SIGCONT');
    await accepted;
    expect(await isPeerStartedWith(VARIABLE, pid, socket)).toBe(true);
  });

  test('a process with another token, and one that has the token but not the connection, are not', async () => {
    const [node, stranger] = [await listen({ CLUSTER_TOKEN: TOKEN }), await listen({ CLUSTER_TOKEN: `${TOKEN}-2` })];
    const socket = await connectTo(stranger.port);
    expect(await isPeerStartedWith(VARIABLE, stranger.pid, socket)).toBe(false);
    expect(await isPeerStartedWith(VARIABLE, node.pid, socket)).toBe(false);
    expect(await isPeerStartedWith(VARIABLE, 2 ** 30, socket)).toBe(false);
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

const ends = { localAddress: '127.0.0.1', localPort: 0xc001, remoteAddress: '127.0.0.1', remotePort: 0x1f40 };
const row = (own: string, other: string, state: string, inode: number) =>
  `   0: ${own} ${other} ${state} 00000000:00000000 00:00000000 00000000  1000        0 ${inode} 1 0 20 4 30 10 -1\n`;
const [NODE, CLIENT, NONE] = ['0100007F:1F40', '0100007F:C001', '00000000:0000'];

test.each([
  ['an accepted connection', row(CLIENT, NODE, '01', 7) + row(NODE, CLIENT, '01', 8), '8'],
  ['one over IPv6', row(`0000000000000000FFFF0000${NODE}`, `0000000000000000FFFF0000${CLIENT}`, '01', 9), '9'],
  ['one that waits for the process', row(NODE, NONE, '0A', 5) + row(NODE, CLIENT, '01', 0), '5'],
  ['one that waits for a process that listens everywhere', row('00000000:1F40', NONE, '0A', 6) + row(NODE, CLIENT, '01', 0), '6'],
  ['one of another client', row(NODE, '0100007F:C002', '01', 8), null],
  ['one that is over', row(NODE, CLIENT, '06', 0), null],
])('the table of connections has the inode of %s', (_, table, inode) => {
  expect(findInode(table, ends)).toBe(inode);
});
