/** Another program listens on the port of a node that is down. It gets neither the cluster's token nor a value, and the cluster goes on when the node is back. */
import { createServer, type Socket } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { databasePortOf } from '../../../../../src/cluster/spec/node-plan.ts';
import { loadState } from '../../../../../src/cluster/state/state-file.ts';
import { runHere } from '../../../../cli/here.ts';
import { freePorts, until } from '../../../../cluster/sandbox.ts';
import { homeOfTest } from '../../../../e2e/home-per-test.ts';
import { needs } from '../../../../support/capabilities.ts';
import { expectOk } from '../../../../support/expect-error.ts';
import { put } from '../../../../support/raw-http.ts';
import { RealCluster, type RealNode, TOKEN } from '../../../../support/real-node.ts';
import { requireEngine } from '../../../../support/require.ts';

/** Listens on a port of this machine, answers every request in the same way, and keeps all that it gets. */
class Stranger {
  text = '';
  connections = 0;
  readonly #sockets = new Set<Socket>();
  readonly #server = createServer((socket) => {
    this.connections += 1;
    this.#sockets.add(socket);
    socket
      .on('error', () => undefined)
      .on('data', (chunk) => {
        this.text += chunk.toString('latin1');
        socket.write(this.#response);
      });
  });
  readonly #response: string;

  constructor(status: number, body: object | string) {
    const text = typeof body === 'string' ? body : JSON.stringify(body);
    this.#response = `HTTP/1.1 ${status} Text\r\ncontent-length: ${text.length}\r\n\r\n${text}`;
  }

  get requests(): number {
    return this.text.split(' HTTP/1.1\r\n').length - 1;
  }

  async listen(port: number): Promise<void> {
    onTestFinished(() => this.close());
    await new Promise<void>((resolve, reject) => this.#server.once('error', reject).listen(port, '127.0.0.1', resolve));
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    if (this.#server.listening) await new Promise((resolve) => this.#server.close(resolve));
  }
}

const write = async ({ port }: RealNode, value: string) => expectOk(await put(port, '/kv/city', JSON.stringify({ value })));

test.each([
  ['a program of another kind', () => new Stranger(200, 'hello')],
  ['a program that has no proof', () => new Stranger(404, { error: 'not_found', message: 'no such path' })],
])('a leader tells %s nothing', async (_, strangerFor) => {
  // A request that hangs would fail the test.
  const cluster = await RealCluster.start({ followers: 2, quorum: 1, environment: { REQUEST_TIMEOUT: '100' } });
  onTestFinished(() => cluster[Symbol.asyncDispose]());
  const { leader } = cluster;
  const follower = cluster.follower(1);
  await follower.kill();
  const stranger = strangerFor();
  await stranger.listen(follower.port);
  await write(leader, 'Graz');
  await until('the leader has asked several times', () => stranger.requests > 3);
  await write(leader, 'Linz');
  await stranger.close();
  follower.start();
  await cluster.isReady();
  expect(stranger.text).toMatch(/^GET \/proof\?/);
  expect(stranger.text).not.toMatch(new RegExp(`${TOKEN}|authorization|Graz|Linz`, 'i'));
});

test('no command tells it anything', async () => {
  const home = homeOfTest();
  const port = await freePorts(3);
  const run = (line: string) => runHere(home, line.split(' '));
  expect((await run(`up --followers 2 --quorum 1 --delay 0 --port ${port}`)).exitCode).toBe(0);
  const { token } = loadState('default', home.path);
  await run('kill n3');
  const stranger = new Stranger(404, { error: 'not_found', message: 'no such path' });
  await stranger.listen(port + 2);
  const verbs = 'put city Graz|network --delay 0-1|quorum 1|status|parity|partition n2|heal|promote n2|put city Linz';
  for (const line of verbs.split('|')) {
    const { exitCode, stderr } = await run(line);
    expect({ line, exitCode, stderr }).toMatchObject({ exitCode: line === 'parity' ? 1 : 0 });
  }
  await until('a node has asked', () => stranger.requests > 0);
  await stranger.close();
  expect(stranger.text).not.toMatch(new RegExp(`${token}|authorization|Graz|Linz`, 'i'));
});

test('the password of a database does not reach it from the gateway, nor from a replica', async (ctx) => {
  requireEngine(ctx, 'redis');
  needs(ctx, '/proc');
  const home = homeOfTest();
  const port = await freePorts(12);
  const run = (line: string) => runHere(home, line.split(' '));
  expect((await run(`up --engine redis --followers 2 --quorum 1 --delay 0 --port ${port}`)).exitCode).toBe(0);
  const { token, nodes } = loadState('default', home.path);
  for (const id of ['n3', 'n1']) {
    await run(`kill ${id}`);
    const stranger = new Stranger(200, 'hello');
    await stranger.listen(databasePortOf(nodes.find((node) => node.id === id)?.port as number, nodes.length));
    await until('it was called', async () => (await run('status')).exitCode === 0 && stranger.connections > 1);
    expect(stranger.text).not.toContain(token);
    await stranger.close();
  }
});
