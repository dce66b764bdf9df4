import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { expect, onTestFinished, test } from 'vitest';
import { createApiServer, waitForSlowReader } from '../../../src/store/node/api-server.ts';
import { RawConnection, requestText } from '../../support/raw-http.ts';

test('a client that has stopped reading a long response is disconnected, and the log says why (failure 70)', async () => {
  const logged: unknown[] = [];
  const closed = Promise.withResolvers<void>();
  const server = createApiServer({
    checkHost: () => null,
    requestTimeoutMs: 600_000,
    serve: (_request, response) => {
      waitForSlowReader(response, { warn: (...line: unknown[]) => void logged.push(...line) }, 50);
      // In pieces, as a dump is sent. Windows would accept a single write whole.
      Readable.from(Array(1024).fill(Buffer.alloc(64 * 1024))).pipe(response.once('close', closed.resolve));
    },
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const connection = new RawConnection((server.address() as AddressInfo).port);
  onTestFinished(() => {
    connection.close();
    server.close();
  });
  connection.send(requestText('GET', '/dump')).socket.pause();
  await closed.promise;
  expect(logged).toEqual([{ url: '/dump', stalled_ms: 50 }, 'disconnected a client that has stopped reading']);
});
