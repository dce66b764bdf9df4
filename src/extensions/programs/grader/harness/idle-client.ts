/** Finds servers that serve one connection at a time. An idle connection, as browsers open in advance, blocks all their clients. */
import { once } from 'node:events';
import { connect } from 'node:net';
import type { LabExchange } from '../../labs/api/exchange.ts';
import type { LabNode } from '../../labs/servers.ts';
import type { SystemUnderTest } from './system-under-test.ts';

/** How often a read must fail with such a connection, and succeed without it. */
const ATTEMPTS = 2;

/** Returns the reads that were not answered while another connection was open, one of each node that it blocks. */
export async function blockedReads(subject: SystemUnderTest): Promise<readonly LabExchange[]> {
  const blocked = await Promise.all(subject.peers.map((peer) => blockedRead(subject, peer)));
  return blocked.filter((read) => read !== null);
}

async function blockedRead(subject: SystemUnderTest, peer: LabNode): Promise<LabExchange | null> {
  const { hostname, port, protocol } = new URL(peer.url);
  const read = () => subject.api.read(peer, subject.newKey('idle'));
  let last: LabExchange | null = null;
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const socket = connect({ host: hostname.replace(/^\[|\]$/g, ''), port: Number(port) || (protocol === 'https:' ? 443 : 80) });
    // The server may close a connection that sends nothing.
    socket.on('error', () => {});
    try {
      await once(socket, 'connect', { signal: subject.signal });
      last = await read();
    } catch (error) {
      subject.signal.throwIfAborted();
      if (!(error instanceof Error)) throw error;
      return null;
    } finally {
      socket.destroy();
    }
    // A server that does not answer without that connection either is not blocked by it.
    if (last.status !== null || (await read()).status === null) return null;
  }
  return last;
}
