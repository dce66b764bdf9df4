/** A TCP proxy with half of a round trip in each direction, as between two data centres. A `ProxyLink` delays only one direction. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';

export interface TwoWayLink extends Disposable {
  readonly port: number;
}

interface Options {
  /** By default a free one. */
  readonly port?: number;
  /** Returns how much longer the next chunk of the server takes. All chunks behind it wait. */
  readonly stallMs?: () => number;
}

export async function twoWayLink(target: number, roundTripMs: number, { port = 0, stallMs = () => 0 }: Options = {}): Promise<TwoWayLink> {
  const sockets = new Set<Socket>();
  const forward = (from: Socket, to: Socket, extraMs: () => number): void => {
    let queue: Promise<unknown> = Promise.resolve();
    const later = (delayMs: number, action: () => unknown): void => {
      queue = Promise.all([queue, delayMs > 0 && pause(delayMs)]).then(action);
    };
    sockets.add(from);
    from.on('data', (data) => later(roundTripMs / 2 + extraMs(), () => to.write(data)));
    from.on('error', () => undefined).on('close', () => later(0, () => to.end()));
  };
  const server = createServer({ noDelay: true }, (client) => {
    const upstream = connect({ host: '127.0.0.1', port: target, noDelay: true });
    forward(client, upstream, () => 0);
    forward(upstream, client, stallMs);
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    [Symbol.dispose]: () => {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
