/**
 * Sends requests to the other nodes, with a small pool of connections for each. A call ends with a response or the reason why
 * there is none. Nothing is retried here, because the core decides when to send something again.
 *
 * With a token, no request is written to a connection before the server has proved that it knows the token (store/handshake).
 * The exception is a server whose HTTPS certificate is valid, which gets the token itself.
 */
import type { Socket } from 'node:net';
import { buildConnector, Pool } from 'undici';
import { encodeRequest, FROM_HEADER, INTERNAL_PATHS, MAX_ROWS_BYTES, STREAM_PROTOCOL, TO_HEADER } from '../api/internal.ts';
import { decodeResponse } from '../api/internal-responses.ts';
import { describeOtherProtocol } from '../api/protocol.ts';
import type { NodeId, PeerRequest, PeerResponse } from '../core/message.ts';
import type { Member } from '../core/record.ts';
import { NewProcessError, VerifiedConnections } from '../handshake/connections.ts';
import { OtherTokenError } from '../handshake/handshake.ts';
import { ReplicationStream } from './replication-stream.ts';

export interface PeersOptions {
  /** Returns this node's name. */
  readonly nodeId: () => NodeId;
  readonly members: readonly Member[];
  /** True if this node was given the variable NODES, which lists all nodes. The others are then assumed to have it, too. */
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
  /** Logs a warning. */
  readonly warn: (message: string) => void;
}

interface Peer {
  readonly id: NodeId;
  readonly pool: Pool;
  readonly headers: readonly string[];
  /** Performs the token handshake on each connection. Null without a token, and for HTTPS, where the certificate identifies the server. */
  readonly verifiedConnections: VerifiedConnections | null;
  stream: ReplicationStream | null;
  /** When a stream may be requested next, by `performance.now()`; Infinity while one is open or being opened. */
  nextUpgradeAtMs: number;
  /** How long to wait if the next request for a stream is refused. */
  upgradeBackoffMs: number;
}

/** Largest response in bytes, except for pages of rows. */
const MAX_RESPONSE_BYTES = 1024 * 1024;
const CONNECT_TIMEOUT_MS = 1_000;
/** The wait after a refused stream doubles from the first value to the second, because some nodes and proxies never grant one. */
const MIN_UPGRADE_BACKOFF_MS = 500;
const MAX_UPGRADE_BACKOFF_MS = 60_000;

export class Peers {
  readonly #options: PeersOptions;
  readonly #urls = new Map<NodeId, string>();
  readonly #peers = new Map<NodeId, Peer>();
  /** The nodes whose last response showed another protocol. The log has a line about each. */
  readonly #refusing = new Set<NodeId>();
  /** The nodes whose last response showed that they have another token. */
  readonly #withOtherToken = new Set<NodeId>();

  constructor(options: PeersOptions) {
    this.#options = options;
    this.learn(options.members);
  }

  /** Learns addresses from a message. Addresses that are known already are kept. */
  learn(members: readonly Member[]): void {
    for (const { id, url } of members) if (!this.#urls.has(id)) this.#urls.set(id, url);
  }

  /** Replaces the addresses that have changed. Requests to an old address fail, and the core retries them. */
  update(members: readonly Member[]): void {
    for (const { id, url } of members) {
      if (this.#urls.get(id) === url) continue;
      this.#urls.set(id, url);
      const peer = this.#peers.get(id);
      this.#peers.delete(id);
      if (peer !== undefined) void closePeer(peer);
    }
  }

  /** Returns why the node refuses all requests, if the token is the reason; otherwise null. */
  tokenRefusalOf(id: NodeId): string | null {
    if (!this.#withOtherToken.has(id)) return null;
    return `${id} refuses the token of ${this.#options.nodeId()}: start all nodes with the same CLUSTER_TOKEN`;
  }

  /** Sends a request, and calls `done` exactly once: with the response, or with null and the reason for the failure. */
  call(to: NodeId, message: PeerRequest, done: (response: PeerResponse | null, reason: string) => void): void {
    const peer = this.#getOrCreatePeer(to);
    if (peer === null) {
      setImmediate(() => done(null, `the address of ${to} is not known`));
      return;
    }
    const isForStream = message.t === 'replicate' && message.page === null;
    if (isForStream && peer.stream?.isOpen) {
      peer.stream.send(message, done);
      return;
    }
    this.#sendOverHttp(peer, message, isForStream, done);
  }

  #sendOverHttp(
    peer: Peer,
    message: PeerRequest,
    isForStream: boolean,
    done: (response: PeerResponse | null, reason: string) => void,
  ): void {
    const chunks: Buffer[] = [];
    const maxBytes = message.t === 'rows' ? MAX_ROWS_BYTES : MAX_RESPONSE_BYTES;
    let bytes = 0;
    const path = INTERNAL_PATHS[message.t];
    const text = encodeRequest(message);
    const { failoverMs, requestTimeoutMs } = this.#options;
    // A pre-vote is repeated after each election timeout, so with a longer timeout they would pile up at a node that hangs.
    const timeout = message.t === 'preVote' && failoverMs > 0 ? Math.min(failoverMs, requestTimeoutMs) : requestTimeoutMs;
    const request =
      message.t === 'rows' ? ({ path: `${path}?${text}`, method: 'GET' } as const) : ({ path, method: 'POST', body: text } as const);
    // undici's timeouts start when it writes the request. This timer covers the handshake before that, in which a node may hang, too.
    let hasTimedOut = false;
    const timer = setTimeout(() => {
      hasTimedOut = true;
      done(null, 'no answer in time');
    }, timeout);
    peer.pool.dispatch(
      { ...request, headers: headersOf(peer), headersTimeout: timeout, bodyTimeout: timeout },
      {
        onRequestStart: () => clearTimeout(timer),
        onResponseStart: (_controller, status) => {
          this.#checkProtocol(peer, status);
          this.#recordToken(peer, status === 401);
        },
        onResponseData(controller, chunk) {
          bytes += chunk.length;
          if (bytes > maxBytes) controller.abort(new Error(`expected an answer of at most ${maxBytes} bytes`));
          else chunks.push(chunk);
        },
        onResponseEnd: () => {
          if (isForStream && performance.now() >= peer.nextUpgradeAtMs) this.#openStream(peer);
          if (hasTimedOut) return;
          const refusal = this.tokenRefusalOf(peer.id);
          if (refusal === null) decodeAndDeliver(Buffer.concat(chunks).toString(), done);
          else done(null, refusal);
        },
        onResponseError: (_controller, error) => {
          clearTimeout(timer);
          this.#recordToken(peer, error instanceof OtherTokenError);
          if (hasTimedOut) return;
          // The peer has restarted, and the request was not written. Send it again once the pool has dropped the failed connection.
          if (error instanceof NewProcessError) queueMicrotask(() => this.#sendOverHttp(peer, message, isForStream, done));
          else done(null, this.tokenRefusalOf(peer.id) ?? error.message);
        },
      },
    );
  }

  /** Closes all connections at once. Running calls fail. */
  async close(): Promise<void> {
    await Promise.all([...this.#peers.values()].map(closePeer));
  }

  /** Opens a replication stream in the background. Until it is open, or if the node offers none, all messages are ordinary requests. */
  #openStream(peer: Peer): void {
    const onClosed = () => {
      peer.nextUpgradeAtMs = 0;
    };
    const onRefused = () => {
      peer.nextUpgradeAtMs = performance.now() + peer.upgradeBackoffMs;
      peer.upgradeBackoffMs = Math.min(2 * peer.upgradeBackoffMs, MAX_UPGRADE_BACKOFF_MS);
    };
    const { requestTimeoutMs } = this.#options;
    peer.nextUpgradeAtMs = Number.POSITIVE_INFINITY;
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
          peer.upgradeBackoffMs = MIN_UPGRADE_BACKOFF_MS;
          socket.once('close', onClosed);
        },
        onResponseStart() {},
        onResponseData() {},
        onResponseEnd: onRefused,
        onResponseError: onClosed,
      },
    );
  }

  #getOrCreatePeer(to: NodeId): Peer | null {
    const known = this.#peers.get(to);
    if (known !== undefined) return known;
    const url = this.#urls.get(to);
    if (url === undefined) return null;
    const { token, knowsEveryNode, requestTimeoutMs } = this.#options;
    const host = knowsEveryNode ? undefined : 'localhost';
    const headers = ['content-type', 'application/json', FROM_HEADER, this.#options.nodeId(), TO_HEADER, to];
    // Without NODES, the other node does not know its host name, and would reject a Host header with dots (auth.ts).
    if (host !== undefined) headers.push('host', host);
    // A proxy in front of a node may offer HTTP/2, which does not support the upgrade to a stream.
    const connector = buildConnector({ timeout: CONNECT_TIMEOUT_MS, allowH2: false });
    const verifiedConnections =
      token === null || url.startsWith('https:')
        ? null
        : new VerifiedConnections(connector, { token, url, node: to, host, timeoutMs: requestTimeoutMs });
    if (token !== null && verifiedConnections === null) headers.push('authorization', `Bearer ${token}`);
    const pool = new Pool(url, {
      connections: this.#options.connections,
      pipelining: 1,
      connect: verifiedConnections?.connect ?? connector,
      keepAliveTimeout: 60_000,
      allowH2: false,
    });
    const peer: Peer = {
      id: to,
      pool,
      headers,
      verifiedConnections,
      stream: null,
      nextUpgradeAtMs: 0,
      upgradeBackoffMs: MIN_UPGRADE_BACKOFF_MS,
    };
    this.#peers.set(to, peer);
    return peer;
  }

  #recordToken({ id }: Peer, isRefused: boolean): void {
    if (isRefused) this.#withOtherToken.add(id);
    else this.#withOtherToken.delete(id);
  }

  /** Warns once if the response shows that the node has no route for this protocol. */
  #checkProtocol({ id }: Peer, status: number): void {
    if (status !== 404) this.#refusing.delete(id);
    else if (!this.#refusing.has(id)) {
      this.#refusing.add(id);
      this.#options.warn(describeOtherProtocol(id));
    }
  }
}

function headersOf({ headers, verifiedConnections }: Peer): string[] {
  const authorization = verifiedConnections?.authorization ?? null;
  return authorization === null ? [...headers] : [...headers, 'authorization', authorization];
}

function closePeer({ pool, stream, verifiedConnections }: Peer): Promise<void> {
  stream?.close();
  verifiedConnections?.close();
  return pool.destroy();
}

function decodeAndDeliver(text: string, done: (response: PeerResponse | null, reason: string) => void): void {
  let response: PeerResponse;
  try {
    response = decodeResponse(text);
  } catch (error) {
    done(null, (error as Error).message);
    return;
  }
  done(response, '');
}
