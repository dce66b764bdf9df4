/**
 * Sends requests to the other nodes, with a small pool of connections for each. A call ends with an answer or the reason why
 * there is none. Nothing is repeated here, because the core decides when to send something again.
 *
 * Invariant: with a token, no request is written to a connection before the program there has shown that it knows the token
 * (store/handshake).
 */
import type { Socket } from 'node:net';
import { buildConnector, Pool } from 'undici';
import { encodeRequest, FROM_HEADER, INTERNAL_PATHS, MAX_ROWS_BYTES, STREAM_PROTOCOL, TO_HEADER } from '../api/internal.ts';
import { decodeResponse } from '../api/internal-responses.ts';
import type { NodeId, PeerRequest, PeerResponse } from '../core/message.ts';
import type { Member } from '../core/record.ts';
import { NewProcessError, VerifiedConnections } from '../handshake/connections.ts';
import { ReplicationStream } from './replication-stream.ts';

export interface PeersOptions {
  /** Returns this node's name. */
  readonly nodeId: () => NodeId;
  readonly members: readonly Member[];
  readonly knowsEveryNode: boolean;
  readonly token: string | null;
  readonly requestTimeoutMs: number;
  /** How long a leader may be silent before a failover; 0 if automatic failover is off. */
  readonly failoverMs: number;
  /**
   * Number of connections to each node. It is one more than the number of stream
   * requests in flight, so that other requests do not have to wait for them.
   */
  readonly connections: number;
  /** Takes a sentence for the log. */
  readonly warn: (message: string) => void;
}

interface Peer {
  readonly pool: Pool;
  readonly headers: readonly string[];
  /** Null without a token, and if the address is one of https: then the certificate shows who answers. */
  readonly connections: VerifiedConnections | null;
  stream: ReplicationStream | null;
  /** True while a stream is open or being opened, and for good if the node does not offer any. */
  hasStream: boolean;
}

/** Largest answer in bytes, except for pages of rows. */
const MAX_ANSWER_BYTES = 1024 * 1024;
const CONNECT_TIMEOUT_MS = 1_000;

export class Peers {
  readonly #options: PeersOptions;
  readonly #urls = new Map<NodeId, string>();
  readonly #peers = new Map<NodeId, Peer>();
  /** The nodes that have proved that they know the token. They never get the token itself. */
  readonly #proven = new Set<NodeId>();

  constructor(options: PeersOptions) {
    this.#options = options;
    this.learn(options.members);
  }

  /** Learns addresses from a message. Addresses that are known already are kept. */
  learn(members: readonly Member[]): void {
    for (const { id, url } of members) if (!this.#urls.has(id)) this.#urls.set(id, url);
  }

  /** Takes over the addresses that this node has now. Calls to an old address fail, and the core repeats them. */
  update(members: readonly Member[]): void {
    for (const { id, url } of members) {
      if (this.#urls.get(id) === url) continue;
      this.#urls.set(id, url);
      const peer = this.#peers.get(id);
      this.#peers.delete(id);
      if (peer !== undefined) void close(peer);
    }
  }

  /** Calls back exactly once. */
  call(to: NodeId, message: PeerRequest, done: (answer: PeerResponse | null, reason: string) => void): void {
    const peer = this.#peer(to);
    if (peer === null) {
      setImmediate(() => done(null, `the address of ${to} is not known`));
      return;
    }
    const isForStream = message.t === 'replicate' && message.page === null;
    if (isForStream && peer.stream?.isOpen) {
      peer.stream.send(message, done);
      return;
    }
    this.#send(peer, message, isForStream, done);
  }

  #send(peer: Peer, message: PeerRequest, isForStream: boolean, done: (answer: PeerResponse | null, reason: string) => void): void {
    const chunks: Buffer[] = [];
    const maxBytes = message.t === 'rows' ? MAX_ROWS_BYTES : MAX_ANSWER_BYTES;
    let bytes = 0;
    const path = INTERNAL_PATHS[message.t];
    const text = encodeRequest(message);
    const { failoverMs, requestTimeoutMs } = this.#options;
    // A node that misses its leader looks around again and again, and its requests would pile up before a node that hangs.
    const timeout = message.t === 'look' && failoverMs > 0 ? Math.min(failoverMs, requestTimeoutMs) : requestTimeoutMs;
    const call =
      message.t === 'rows' ? ({ path: `${path}?${text}`, method: 'GET' } as const) : ({ path, method: 'POST', body: text } as const);
    // undici measures the time from when it writes the request. Before that, a node that hangs may not introduce itself.
    let isLate = false;
    const timer = setTimeout(() => {
      isLate = true;
      done(null, 'no answer in time');
    }, timeout);
    peer.pool.dispatch(
      { ...call, headers: headersOf(peer), headersTimeout: timeout, bodyTimeout: timeout },
      {
        onRequestStart: () => clearTimeout(timer),
        onResponseStart() {},
        onResponseData(controller, chunk) {
          bytes += chunk.length;
          if (bytes > maxBytes) controller.abort(new Error(`expected an answer of at most ${maxBytes} bytes`));
          else chunks.push(chunk);
        },
        onResponseEnd: () => {
          if (isForStream && !peer.hasStream) this.#openStream(peer);
          if (!isLate) finish(Buffer.concat(chunks).toString(), done);
        },
        onResponseError: (_controller, error) => {
          clearTimeout(timer);
          if (isLate) return;
          // The pool still has the client that failed.
          if (error instanceof NewProcessError) queueMicrotask(() => this.#send(peer, message, isForStream, done));
          else done(null, error.message);
        },
      },
    );
  }

  /** Closes all connections at once. Running calls fail. */
  async close(): Promise<void> {
    await Promise.all([...this.#peers.values()].map(close));
  }

  /** Opens a replication stream in the background. Until it is open, or if the node offers none, all messages are ordinary requests. */
  #openStream(peer: Peer): void {
    const closed = () => {
      peer.hasStream = false;
    };
    const { requestTimeoutMs } = this.#options;
    peer.hasStream = true;
    peer.pool.dispatch(
      {
        path: INTERNAL_PATHS.replicate,
        method: 'GET',
        headers: headersOf(peer),
        upgrade: STREAM_PROTOCOL,
        headersTimeout: requestTimeoutMs,
      },
      {
        onRequestStart() {},
        onRequestUpgrade: (_controller, _status, _headers, socket) => {
          peer.stream = new ReplicationStream(socket as Socket, requestTimeoutMs);
          socket.once('close', closed);
        },
        onResponseStart() {},
        onResponseData() {},
        onResponseEnd() {},
        onResponseError: closed,
      },
    );
  }

  #peer(to: NodeId): Peer | null {
    const known = this.#peers.get(to);
    if (known !== undefined) return known;
    const url = this.#urls.get(to);
    if (url === undefined) return null;
    const { token, knowsEveryNode } = this.#options;
    const headers = ['content-type', 'application/json', FROM_HEADER, this.#options.nodeId(), TO_HEADER, to];
    // If NODES is not set, the other node does not know by which name it is called, and would refuse a name with dots (auth.ts).
    if (!knowsEveryNode) headers.push('host', 'localhost');
    // A proxy in front of a node may offer HTTP/2, by which there is no upgrade to a stream.
    const open = buildConnector({ timeout: CONNECT_TIMEOUT_MS, allowH2: false });
    const connections = token === null || url.startsWith('https:') ? null : this.#introduced(to, url, token, open);
    if (token !== null && connections === null) headers.push('authorization', `Bearer ${token}`);
    const pool = new Pool(url, {
      connections: this.#options.connections,
      pipelining: 1,
      connect: connections?.connect ?? open,
      keepAliveTimeout: 60_000,
      allowH2: false,
    });
    const peer: Peer = { pool, headers, connections, stream: null, hasStream: false };
    this.#peers.set(to, peer);
    return peer;
  }

  #introduced(to: NodeId, url: string, token: string, open: ReturnType<typeof buildConnector>): VerifiedConnections {
    const { knowsEveryNode, requestTimeoutMs, warn } = this.#options;
    let isReported = false;
    // Otherwise a cluster on several machines could not be updated one node after the other.
    const isTrusted = (isLocal: boolean) => {
      if (isLocal || this.#proven.has(to)) return false;
      if (!isReported)
        warn(`${to} at ${url} cannot prove that it knows the cluster's token, as an older kvctl: it gets the token until it is updated`);
      isReported = true;
      return true;
    };
    const host = knowsEveryNode ? undefined : 'localhost';
    return new VerifiedConnections(open, { token, url, node: to, host, isTrusted, timeoutMs: requestTimeoutMs }, ({ isProven }) => {
      if (isProven) this.#proven.add(to);
    });
  }
}

function headersOf({ headers, connections }: Peer): string[] {
  const authorization = connections?.authorization ?? null;
  return authorization === null ? [...headers] : [...headers, 'authorization', authorization];
}

function close({ pool, stream, connections }: Peer): Promise<void> {
  stream?.close();
  connections?.close();
  return pool.destroy();
}

function finish(text: string, done: (answer: PeerResponse | null, reason: string) => void): void {
  let answer: PeerResponse;
  try {
    answer = decodeResponse(text);
  } catch (error) {
    done(null, (error as Error).message);
    return;
  }
  done(answer, '');
}
