/** The connection on which a leader streams its records, from both ends: raw lines to a real follower, and a leader that is overheard. */
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { beforeEach, expect, onTestFinished, test } from 'vitest';
import { encodeRequest, INTERNAL_PATHS } from '../../../src/store/api/internal.ts';
import type { InstallRequest, VoteRequest } from '../../../src/store/core/message.ts';
import { ZERO } from '../../../src/store/core/version.ts';
import { freePorts, until } from '../../cluster/sandbox.ts';
import { needs } from '../../support/capabilities.ts';
import { expectOk } from '../../support/expect-error.ts';
import { put, RawConnection, requestText } from '../../support/raw-http.ts';
import { RealCluster, RealNode, TOKEN } from '../../support/real-node.ts';

beforeEach((context) => needs(context, 'shouldUpgradeCallback of Node 24.9'));

const upgrade = (headers: Readonly<Record<string, string>> = {}) => {
  const all = { host: '127.0.0.1', connection: 'upgrade', upgrade: 'kvctl-replication', 'kvctl-from': 'n1', 'kvctl-to': 'n2', ...headers };
  const lines = Object.entries(all).map(([name, value]) => `${name}: ${value}\r\n`);
  return `GET /internal/4/replicate HTTP/1.1\r\n${lines.join('')}\r\n`;
};

const PROBE = { from: 'n1', lineage: 'l', epoch: 1, incarnation: null, start: null, members: [], head: '1.0', committedThrough: '1.0' };
const lineOf = (order: number) =>
  `${JSON.stringify({ ...PROBE, order, quorum: 1, quorumSetAt: '1.0', kMin: 1, page: null, history: null, peers: null, records: [] })}\n`;

async function startFollower(): Promise<RealNode> {
  const port = await freePorts(1);
  const nodes = `n1=http://127.0.0.1:1,n2=http://127.0.0.1:${port}`;
  const node = new RealNode({ ROLE: 'follower', STORE: 'memory', NODE_ID: 'n2', PORT: `${port}`, NODES: nodes, CLUSTER_TOKEN: TOKEN });
  node.start();
  onTestFinished(async () => void (await node.kill()));
  await node.reaches('runs', () => true);
  return node;
}

function connectionTo({ port }: RealNode): RawConnection {
  const connection = new RawConnection(port);
  onTestFinished(() => connection.close());
  return connection;
}

test('a follower answers a stream line by line, and ends it with its own end', async () => {
  const node = await startFollower();
  const authorization = `Bearer ${TOKEN}`;
  const stream = connectionTo(node).send(upgrade({ authorization }));
  expect((await stream.one()).status).toBe(101);
  // The second line arrives in two pieces.
  const [first, second] = [lineOf(7), lineOf(8)];
  stream.send(first + second.slice(0, 50));
  await until('the first answer', () => stream.rest.includes('\n'));
  stream.send(second.slice(50));
  await until('both answers', () => stream.rest.split('\n').length === 3);
  const answers = stream.rest.trim().split('\n');
  expect(answers.map((line) => JSON.parse(line))).toMatchObject([7, 8].map((order) => ({ order, t: 'replicated', isBlank: true })));
  expect(await node.kill('SIGTERM')).toEqual({ exitCode: 0, signal: null });
  expect(stream.isEnded).toBe(true);
});

test('a node answers the request behind one for which it had to read its store, though nothing else comes', async () => {
  const node = await startFollower();
  const { incarnation = null } = (await node.status()) ?? {};
  const requestOf = (message: VoteRequest | InstallRequest) => {
    const body = encodeRequest(message);
    const headers = { authorization: `Bearer ${TOKEN}`, 'kvctl-from': 'n1', 'kvctl-to': 'n2' };
    return requestText('POST', INTERNAL_PATHS[message.t], body, headers);
  };
  const leader = { from: 'n1', lineage: 'l', members: [], incarnation, start: null };
  const vote = { t: 'vote', ...leader, peers: new Map() } as const;
  const connection = connectionTo(node).send(requestOf({ ...vote, epoch: 1, isBootstrap: true }));
  const { start } = expectOk<{ start: number }>(await connection.one());
  const install = { t: 'install', ...leader, start, epoch: 1, history: [], after: ZERO, rows: new Map() } as const;
  connection.send(requestOf(install) + requestOf({ ...vote, epoch: 2, isBootstrap: false }));
  const [, installed, promised] = await connection.first(3);
  expect([installed, promised].map((answer) => JSON.parse(answer?.text ?? ''))).toMatchObject([{ t: 'installed' }, { promisedEpoch: 2 }]);
});

test('a leader streams its records, and begins again with requests when a stream is not granted, breaks or stays without answers', async () => {
  const cluster = await RealCluster.plan({ followers: 1 });
  onTestFinished(() => cluster[Symbol.asyncDispose]());
  const wire = await overhear(cluster.follower().port);
  const nodes = `n1=${cluster.leader.url},n2=http://127.0.0.1:${wire.port}`;
  cluster.follower().start();
  cluster.leader.start({ NODES: nodes, WRITE_QUORUM: '0', REQUEST_TIMEOUT: '1' });
  await cluster.isReady();

  const isStreamed = async (value: string) => {
    await put(cluster.leader.port, '/kv/city', JSON.stringify({ value }));
    return wire.connections.some(({ text }) => text.includes('GET /internal/4/replicate') && text.includes(value));
  };
  await until('a record in a stream', () => isStreamed('Graz'));
  for (const { socket } of wire.connections.splice(0)) socket.destroy();
  await until('a record in another stream', () => isStreamed('Linz'));
  for (const { socket, target } of wire.connections.splice(0)) target.unpipe(socket);
  await until('a record in a third stream', () => isStreamed('Wels'));
});

/** Passes connections on to the port, and keeps what is sent to it. The first request for a stream gets no response. */
async function overhear(to: number) {
  let unanswered = 1;
  const connections: { readonly socket: Socket; readonly target: Socket; text: string }[] = [];
  const server = createServer((socket) => {
    const target = connect(to, '127.0.0.1');
    const heard = { socket, target, text: '' };
    connections.push(heard);
    socket.on('data', (chunk: Buffer) => {
      heard.text += chunk.toString('latin1');
      if (unanswered > 0 && heard.text.includes('GET /internal/4/replicate')) {
        unanswered -= 1;
        target.unpipe(socket);
      }
    });
    socket.pipe(target).pipe(socket);
    for (const [one, other] of [
      [socket, target],
      [target, socket],
    ] as const)
      one.on('error', () => other.destroy()).on('close', () => other.destroy());
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => {
    server.close();
    for (const { socket } of connections) socket.destroy();
  });
  return { port: (server.address() as AddressInfo).port, connections };
}
