/** The links between a primary and its replicas, on real sockets. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { ProxyLink } from '../../../src/extensions/databases/engines/gateway/link.ts';
import { EtcdEngine } from '../../../src/extensions/databases/etcd/engine.ts';
import { freePorts, until } from '../../cluster/sandbox.ts';

let primary: Server;
let link: ProxyLink;
/** The primary's ends of the connections, in the order in which they were made. */
let accepted: Socket[];
let replica: Socket;
let received: string;

beforeEach(async () => {
  accepted = [];
  received = '';
  primary = createServer((socket) => accepted.push(socket.on('error', () => undefined)));
  await once(primary.listen(0, '127.0.0.1'), 'listening');
  link = new ProxyLink(await freePorts(1), () => (primary.address() as AddressInfo).port);
  await link.open();
  replica = connect(link.port, '127.0.0.1').on('error', () => undefined);
  replica.on('data', (data) => {
    received += data;
  });
  await until('the primary has the connection', () => accepted.length === 1);
});

afterEach(() => {
  link.close();
  primary.close();
  replica.destroy();
});

test('what the primary sends arrives after the delay, and in order although the delay became shorter meanwhile', async () => {
  link.delayMs = 100;
  const sentMs = performance.now();
  accepted[0]?.write('first ');
  await new Promise((resolve) => setImmediate(resolve));
  await until('the link has the first part', () => accepted[0]?.writableLength === 0);
  await new Promise((resolve) => setTimeout(resolve, 10));
  link.delayMs = 0;
  accepted[0]?.write('second');
  await until('something arrives', () => received !== '');
  expect(performance.now() - sentMs).toBeGreaterThanOrEqual(100);
  await until('all arrives', () => received === 'first second');
});

test('a freeze stops the delay of the present connection, and not that of a later one', async () => {
  link.delayMs = 60_000;
  link.setFrozen(true);
  accepted[0]?.write('first');
  await until('the link has the chunk', () => link.chunks === 1);
  expect(link.remainingDelayMs).toBeCloseTo(60_000, 5);
  link.isDelaySkipped = true;
  const later = connect(link.port, '127.0.0.1');
  onTestFinished(() => void later.destroy());
  await until('the primary has the second connection', () => accepted.length === 2);
  accepted[1]?.write('second');
  expect([`${(await once(later, 'data'))[0]}`, received]).toEqual(['second', '']);
  link.setFrozen(false);
  await until('the chunk arrives', () => received === 'first');
});

test('what the replica answers is not delayed by the link', async () => {
  link.delayMs = 3_600_000;
  const answer = once(accepted[0] as Socket, 'data');
  replica.write('ack');
  expect(`${(await answer)[0]}`).toBe('ack');
});

test('of what a frozen replica does not read the link takes a part only, and all of it arrives when the replica goes on (failure 90)', async () => {
  const part = Buffer.alloc(2 ** 22);
  const parts = 25;
  let taken = 0;
  const send = () => {
    accepted[0]?.write(part, () => {
      taken += 1;
      if (taken < parts) send();
    });
  };
  replica.removeAllListeners('data').pause();
  send();
  let before = 0;
  let looks = 0;
  await until('the link takes no more', () => {
    looks = taken === before ? looks + 1 : 0;
    before = taken;
    return taken === parts || looks === 25;
  });
  expect(taken).toBeLessThan(parts);
  let arrived = 0;
  replica.on('data', ({ length }) => {
    arrived += length;
  });
  replica.resume();
  await until('all arrives', () => arrived === parts * part.length);
});

test('a replica that comes before its primary is sent away, so that it tries again', async () => {
  const { port } = primary.address() as AddressInfo;
  const early = new ProxyLink(await freePorts(1), () => port);
  await early.open();
  primary.close();
  await new Promise((resolve) =>
    connect(early.port, '127.0.0.1')
      .on('error', () => undefined)
      .on('close', resolve),
  );
  early.close();
});

test('a connection between members of etcd has the cuts of the member that made it, as its first bytes tell', async () => {
  const engine = new EtcdEngine({ ports: [], linkPorts: [7001, 7002], password: '' });
  const { port } = primary.address() as AddressInfo;
  const ownerOf = (greeting: string) => (engine.peerOf(greeting) === 1 ? link : null);
  const other = new ProxyLink(await freePorts(1), () => port, { ownerByGreeting: ownerOf });
  onTestFinished(() => other.close());
  await other.open();
  link.isCut = true;
  const member = connect(other.port, '127.0.0.1').on('error', () => undefined);
  member.write('GET /raft HTTP/1.1\r\nX-PeerURLs: http://127.0.0.1:7002\r\n');
  await until('the greeting has arrived', () => accepted[1]?.read() != null);
  accepted[1]?.write('entry');
  await until('the cut holds it back', () => link.blocked === 1);
  link.isCut = false;
  expect([`${await once(member, 'data')}`, engine.peerOf('X-PeerURLs: http://127.0.0.1:7003')]).toEqual(['entry', null]);
});

test('a program that has the port of the primary gets nothing of what a replica sends', async () => {
  let isOwn = false;
  const isAsked = () => isOwn;
  const guarded = new ProxyLink(await freePorts(1), () => (primary.address() as AddressInfo).port, { isManagedServer: isAsked });
  onTestFinished(() => guarded.close());
  await guarded.open();
  const send = async () => {
    const sender = connect(guarded.port, '127.0.0.1').on('error', () => undefined);
    onTestFinished(() => void sender.destroy());
    sender.write('password');
    return sender;
  };
  const refused = await send();
  await once(refused, 'close');
  isOwn = true;
  await send();
  await until('the primary has both connections', () => accepted.length === 3);
  const [[text]] = await Promise.all([once(accepted[2] as Socket, 'data')]);
  expect(`${text}`).toBe('password');
  expect(accepted[1]?.read()).toBe(null);
});
