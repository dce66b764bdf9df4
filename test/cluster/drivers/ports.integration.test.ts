import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { choosePorts, isPortFree, portTaken, seldomUsedPort } from '../../../src/cluster/drivers/ports.ts';
import { host } from '../../../src/io/host/host.ts';
import { isListening } from '../../../src/io/listening.ts';
import { MAX_FOLLOWERS } from '../../../src/store/core/quorum.ts';
import { freePorts, occupy } from '../sandbox.ts';

const none = new Map<number, string>();

test('a server that is too busy to accept a connection does not answer, and has its port anyway', async () => {
  const port = await freePorts(1);
  const busy = `require('net').createServer().listen({ host: '127.0.0.1', port: ${port}, backlog: 1 }, () => {
    require('fs').writeSync(1, 'listens');
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
  })`;
  const server = spawn(process.execPath, ['-e', busy], { stdio: ['ignore', 'pipe', 'inherit'] });
  onTestFinished(() => void server.kill('SIGKILL'));
  await once(server.stdout, 'data');
  // These fill its backlog: Linux accepts both connections for it, and macOS one.
  const waiting = [1, 2].map(() => connect(port, '127.0.0.1').on('error', () => undefined));
  onTestFinished(() => {
    for (const socket of waiting) socket.destroy();
  });
  await Promise.any(waiting.map((socket) => once(socket, 'connect')));
  expect([await isListening(port), await isPortFree(port)]).toEqual([false, false]);
});

test('a busy port in the block that was asked for is an error that names the owner', async () => {
  const port = await freePorts(3);
  await occupy(port + 2);
  const attempt = choosePorts({ count: 3, port, reserved: none });
  await expect(attempt).rejects.toThrow(`expected port ${port + 2} to be free, but`);
  await expect(attempt).rejects.toMatchObject({ code: 'port_taken', exitCode: 1, detail: { port: port + 2, pid: process.pid } });
  const reserved = new Map([[port + 2, 'node n1 of cluster "two"']]);
  await expect(choosePorts({ count: 3, port, reserved })).rejects.toThrow('node n1 of cluster "two"');
});

test('a port without a visible owner is blamed on no process, and a port in the ephemeral range gets a hint', async () => {
  // Nothing listens on the port, as when an outgoing connection holds it.
  const port = await freePorts(1);
  const { message } = portTaken(port, 'choose other ports with --port');
  expect(message).toBe(`expected port ${port} to be free, but ${host.hiddenPortOwner}: choose other ports with --port`);
  expect(message).not.toMatch(/process|user/);
  expect(portTaken(65_535, null).message).toContain('prefer a port below 32768');
});

test('without a requested port, a block with a busy or a reserved port is passed over as a whole', async () => {
  const firstPort = await freePorts(12);
  const options = { count: 4, port: null, firstPort };
  const reserved = new Map([[firstPort + 3, 'another']]);
  expect(await choosePorts({ ...options, reserved: none })).toBe(firstPort);
  expect(await choosePorts({ ...options, reserved })).toBe(firstPort + 4);
  await occupy(firstPort + 5);
  expect(await choosePorts({ ...options, reserved })).toBe(firstPort + 8);
});

test('the first port of a temporary cluster is above those of the tests, and below those that Linux gives to outgoing connections', () => {
  const firstOutgoingPort = 32_768;
  expect(seldomUsedPort(0)).toBeGreaterThan(19_999);
  expect(seldomUsedPort(1) + MAX_FOLLOWERS).toBeLessThan(firstOutgoingPort);
  expect(seldomUsedPort(1) - seldomUsedPort(0)).toBeGreaterThan(10_000);
});
