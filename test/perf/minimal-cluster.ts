/**
 * The reference of `npm run bench overhead`: a leader and five followers that use only node:http, and keep no data. The leader sends each
 * write to each follower after a random delay, and responds at the quorum's ack. Arguments: MIN_MS MAX_MS WRITES CLIENTS.
 *
 * Prints the mean overhead for the quorums 1 to 5 as JSON. The overhead of a write is its latency less the time at which the leader sent
 * the message that completes the quorum if the messages take no time. So a late timer is not counted, whereas kvctl counts it.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { Agent, createServer, type IncomingMessage, request } from 'node:http';
import type { AddressInfo } from 'node:net';

interface Write {
  readonly quorum: number;
  readonly minMs: number;
  readonly maxMs: number;
}

const FOLLOWERS = 5;
const WARM_UP_WRITES = 1_500;
const agent = new Agent({ keepAlive: true });

function onBody<T>(message: IncomingMessage, use: (body: T) => void): void {
  let text = '';
  message.on('data', (piece: Buffer) => {
    text += piece;
  });
  message.on('end', () => use(JSON.parse(text)));
}

function call<T>(port: number, body: object): Promise<T> {
  return new Promise((resolve, reject) => {
    const sent = request({ host: '127.0.0.1', port, method: 'POST', agent }, (response) => onBody(response, resolve));
    sent.on('error', reject).end(JSON.stringify(body));
  });
}

function listen(handle: (write: Write, respond: (body: object) => void) => void): void {
  const server = createServer({ keepAliveTimeout: 60_000 }, (incoming, response) =>
    onBody<Write>(incoming, (write) => handle(write, (body) => response.end(JSON.stringify(body)))),
  );
  server.listen(0, '127.0.0.1', () => process.send?.((server.address() as AddressInfo).port));
  process.on('disconnect', () => process.exit());
}

function lead(followerPorts: readonly number[]): void {
  listen(({ quorum, minMs, maxMs }, respond) => {
    const receivedAt = performance.now();
    const sentAfterMs: number[] = [];
    let acks = 0;
    const send = async (port: number): Promise<void> => {
      sentAfterMs.push(performance.now() - receivedAt);
      await call(port, { key: 'key', value: 'value-of-16-byte' });
      acks += 1;
      if (acks === quorum) respond({ floorMs: sentAfterMs[quorum - 1] });
    };
    for (const port of followerPorts) setTimeout(send, minMs + Math.random() * (maxMs - minMs), port);
  });
}

async function startNode(...args: string[]): Promise<number> {
  const [port] = await once(fork(import.meta.filename, args), 'message');
  return port;
}

async function sweep([minMs = 0, maxMs = 0, writes = 0, clients = 0]: readonly number[]): Promise<number[]> {
  const followerPorts = await Promise.all(Array.from({ length: FOLLOWERS }, () => startNode('follower')));
  const leaderPort = await startNode('leader', ...followerPorts.map(String));
  const meanOverheadMs = async (count: number, write: Write): Promise<number> => {
    let [started, sumMs] = [0, 0];
    const runClient = async (): Promise<void> => {
      while (started++ < count) {
        const sentAt = performance.now();
        const { floorMs } = await call<{ floorMs: number }>(leaderPort, write);
        sumMs += performance.now() - sentAt - floorMs;
      }
    };
    await Promise.all(Array.from({ length: clients }, runClient));
    return sumMs / count;
  };
  await meanOverheadMs(WARM_UP_WRITES, { quorum: FOLLOWERS, minMs: 0, maxMs: 2 });
  const means: number[] = [];
  for (let quorum = 1; quorum <= FOLLOWERS; quorum++) {
    means.push(await meanOverheadMs(writes, { quorum, minMs, maxMs }));
    // kvctl waits for its followers between two rows, too.
    await call(leaderPort, { quorum: FOLLOWERS, minMs: maxMs, maxMs });
  }
  return means;
}

const args = process.argv.slice(2);
if (args[0] === 'follower') listen((_, respond) => respond({}));
else if (args[0] === 'leader') lead(args.slice(1).map(Number));
else {
  console.log(JSON.stringify(await sweep(args.map(Number))));
  process.exit();
}
