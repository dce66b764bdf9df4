/**
 * Serves the HTTP API of a lab from its description (api/labs/dialect.ts). The calls use
 * the same core, limits and errors as kvctl's own API; only their form is different.
 *
 * kvctl's own calls remain available at all paths that the lab does not use, and at every path with the header in api/dialect-header.ts.
 * Calls between nodes are always kvctl's own. Values are always strings, as in the labs.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { pipeline } from 'node:stream';
import { KvctlError } from '../../lib/errors.ts';
import { jsonStart } from '../../lib/text.ts';
import type { Ms } from '../../lib/units.ts';
import { DIALECT_HEADER, NATIVE } from '../api/dialect-header.ts';
import { checkedKey } from '../api/key.ts';
import { callText, matchPath, matchRequest, successTemplate } from '../api/labs/call.ts';
import { type Dialect, type DialectCall, type DialectResponse, PLACEHOLDERS } from '../api/labs/dialect.ts';
import { type Bindings, type Piece, piecesOf, renderPieces, type Texts } from '../api/labs/template.ts';
import { storedText } from '../api/value.ts';
import type { WriteSuccess } from '../core/message.ts';
import type { Version } from '../core/version.ts';
import { fail, type NodeContext } from './context.ts';
import { dumpText, type FollowerDump, findFollowers } from './dialect-dump.ts';
import { maxBodyBytes, type RouteHandler } from './fast-path.ts';
import { type ErrorFormat, send } from './response.ts';
import { mustBeQuorum } from './routes/admin.ts';
import { healthOf } from './routes/status.ts';
import { serverTiming, writeError } from './routes/write.ts';
import type { Runtime } from './runtime.ts';

const KINDS = ['write', 'read', 'remove', 'dump', 'health', 'status', 'setQuorum'] as const;

interface LabRoute {
  readonly kind: (typeof KINDS)[number];
  readonly call: DialectCall;
  /** The template for the body of a success. */
  readonly pieces: readonly Piece[];
}

interface Exchange extends LabRoute {
  readonly values: Bindings;
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
}

export class DialectRoutes {
  readonly #dialect: Dialect;
  readonly #node: NodeContext;
  readonly #routes: readonly LabRoute[];

  constructor(dialect: Dialect, node: NodeContext) {
    this.#dialect = dialect;
    this.#node = node;
    this.#routes = KINDS.flatMap((kind) => {
      const call = dialect[kind];
      return call === undefined ? [] : [{ kind, call, pieces: piecesOf(successTemplate(call)) }];
    });
  }

  /** Returns the calls of the API, for messages. */
  get title(): string {
    return this.#routes.map(({ call }) => callText(call)).join(', ');
  }

  /** Writes errors that belong to none of the lab's calls. */
  readonly formatError: ErrorFormat = (error) => this.#formatError(error, null);

  /** Returns the methods that the lab's API has at this path, or none if the request asks for kvctl's own API. */
  methodsAt(request: IncomingMessage, path: string): string[] {
    if (isNative(request)) return [];
    return this.#routes.filter(({ call }) => matchPath(call.path, path) !== null).map(({ call }) => call.method);
  }

  readonly serve: RouteHandler = (request, response) => {
    if (isNative(request)) return false;
    const [path = '', query = ''] = (request.url ?? '').split(/\?(.*)/s, 2);
    const method = request.method === 'HEAD' ? 'GET' : request.method;
    const found = this.#routes.find(({ call }) => call.method === method && matchPath(call.path, path) !== null);
    if (found === undefined) return false;
    const { call } = found;
    const { bodies, config, log } = this.#node;
    const run = async () => {
      const body = call.body === undefined ? '' : await bodies.text(request, maxBodyBytes(config));
      await this.#handlers[found.kind]({ ...found, values: matchRequest(call, { path, query, body }), request, response });
    };
    run().catch((thrown) => fail(response, thrown, log, (error) => this.#formatError(error, call)));
    return true;
  };

  readonly #handlers: Readonly<Record<LabRoute['kind'], (exchange: Exchange) => Promise<void> | void>> = {
    write: async (exchange) => {
      const key = keyIn(exchange.values);
      const value = this.#valueIn(exchange);
      const written = await this.#put(exchange, key, value);
      this.#answer(exchange, { ...written.texts, value }, written.headers);
    },
    remove: async (exchange) => {
      const key = keyIn(exchange.values);
      const { result, texts, headers } = await this.#put(exchange, key, null);
      // The delete was replicated anyway, but the client only learns that the key did not exist.
      if (!result.existed && exchange.call.keyNotFound !== undefined) throw this.#notFound(key);
      this.#answer(exchange, texts, headers);
    },
    read: async (exchange) => {
      const { runtime } = this.#node;
      const key = keyIn(exchange.values);
      const isLeading = runtime.replica.role === 'leader';
      if (isLeading) runtime.mustServeCommitted();
      const record = isLeading ? await runtime.committed(key) : runtime.store.get(key);
      if (record === null || record.value === null) throw this.#notFound(key);
      this.#answer(exchange, { key: JSON.stringify(key), value: record.value, version: `${record.version.seq}` });
    },
    dump: (exchange) => this.#dump(exchange),
    health: (exchange) => {
      healthOf(this.#node.runtime, this.#name);
      this.#answer(exchange, {});
    },
    status: (exchange) => this.#dump(exchange),
    setQuorum: async (exchange) => {
      const { quorum } = exchange.values;
      mustBeQuorum(quorum, { write_quorum: quorum });
      if (quorum < 1) throw new KvctlError('invalid_quorum', `expected a write quorum of at least 1, got ${quorum}`);
      const result = await this.#node.runtime.setQuorum(quorum, false);
      if (!result.ok) throw writeError(result);
      this.#answer(exchange, { quorum: `${result.quorum}` });
    },
  };

  get #name(): string {
    return this.#node.nodeName();
  }

  /** Writes the value, and resolves to what the response may contain. Rejects if the write fails. */
  #put({ response }: Exchange, key: string, value: string | null): Promise<Written> {
    const { runtime } = this.#node;
    return new Promise((resolve, reject) => {
      runtime.put({ key, value, quorum: null, timeoutMs: null, ifVersion: null }, response, (result) => {
        if (!result.ok) return reject(writeError(result));
        const { version, acks, quorum, quorumMs } = result;
        // The latencies are read now, because more followers may ack the write later than were counted for the response.
        const latencies = ackLatencies(runtime, version);
        const mean = latencies.reduce((sum, each) => sum + each, 0) / latencies.length;
        const texts = {
          key: JSON.stringify(key),
          version: `${version.seq}`,
          acks: `${acks}`,
          required: `${quorum}`,
          latency: quorumMs.toFixed(3),
          latencies: `[${latencies.map((each) => each.toFixed(3)).join(',')}]`,
          meanLatency: latencies.length === 0 ? 'null' : mean.toFixed(3),
        };
        resolve({ result, texts, headers: { 'server-timing': serverTiming(result) } });
      });
    });
  }

  #notFound(key: string): KvctlError {
    return new KvctlError('key_not_found', `${JSON.stringify(key)} has no value on ${this.#name}`, { key });
  }

  #valueIn({ call, values: { value } }: Exchange): string {
    if (typeof value === 'string') return storedText(value, this.#node.config.maxValueBytes);
    throw new KvctlError(
      'bad_request',
      `expected the value of ${call.method} ${call.path} to be a string, got ${jsonStart(value)}; ` +
        "put it in quotes (kvctl's own API takes any JSON value)",
    );
  }

  #answer({ call, pieces, response }: Exchange, texts: Texts, headers: Record<string, string> = {}): void {
    send(response, call.ok.status, renderPieces(pieces, { ...this.#common(), ...texts }), headers);
  }

  async #dump({ call, pieces, request, response }: Exchange): Promise<void> {
    const { runtime, streams } = this.#node;
    const hasReplicas = pieces.some((piece) => typeof piece !== 'string' && piece.name === 'replicas');
    const followers = hasReplicas ? await this.#followers() : [];
    if (response.destroyed) return;
    const view = runtime.store.dump({ tombstones: false });
    const texts = { ...this.#common(), count: `${view.content.live}` };
    const body = streams.body(response, dumpText(pieces, texts, view, followers), () => view.close());
    response.writeHead(call.ok.status, { 'content-type': 'application/json; charset=utf-8' });
    if (request.method === 'HEAD') {
      body.destroy();
      response.end();
    } else pipeline(body, response, () => {});
  }

  /** Rejects if this node is not the leader. */
  async #followers(): Promise<FollowerDump[]> {
    const { runtime, config } = this.#node;
    runtime.mustServeCommitted();
    const { members, nodeId } = runtime.replica;
    const how = {
      path: this.#dialect.dump?.path ?? '',
      // A follower that does not know the addresses of the nodes refuses a host name with dots; see peers.ts.
      headers: config.knowsEveryNode ? {} : { host: 'localhost' },
      timeoutMs: config.requestTimeoutMs,
    };
    return findFollowers(members.filter(({ id }) => id !== nodeId).map(({ url }) => ({ url, ...how })));
  }

  #formatError(error: KvctlError, call: DialectCall | null): ReturnType<ErrorFormat> {
    const promised: DialectResponse | undefined = {
      not_leader: call?.notLeader,
      quorum_not_met: call?.quorumNotMet,
      key_not_found: call?.keyNotFound,
    }[error.code as string];
    const { follower_acks: acks = null, required = null, key = null, leader_url: leader = null } = error.detail;
    const texts = Object.entries({ acks, required, key, leader, message: error.message });
    const known = { ...this.#common(), ...Object.fromEntries(texts.map(([name, value]) => [name, JSON.stringify(value)])) };
    const body = renderPieces(piecesOf(promised?.body ?? this.#dialect.errorBody), known);
    // In the labs' APIs, an invalid quorum is an ordinary bad request.
    return { status: promised?.status ?? (error.code === 'invalid_quorum' ? 400 : error.status), body };
  }

  /** Returns values for the placeholders that every response may use. What this node does not know is null. */
  #common(): Texts {
    const { role, members, leaderId, leading } = this.#node.runtime.replica.status(performance.now());
    return {
      ...NOTHING,
      node: JSON.stringify(this.#name),
      role: JSON.stringify(role),
      isLeader: `${role === 'leader'}`,
      port: `${this.#node.config.port}`,
      leader: JSON.stringify(members.find((member) => member.id === leaderId)?.url ?? null),
      quorum: JSON.stringify(leading?.quorum ?? null),
    };
  }
}

interface Written {
  readonly result: WriteSuccess;
  readonly texts: Texts;
  readonly headers: Record<string, string>;
}

const NOTHING: Texts = Object.fromEntries(PLACEHOLDERS.map((name) => [name, 'null']));

export function isNative(request: IncomingMessage): boolean {
  return request.headers[DIALECT_HEADER] === NATIVE;
}

function keyIn({ key }: Bindings): string {
  if (typeof key === 'string') return checkedKey(key);
  throw new KvctlError('bad_request', `expected the key to be a string, got ${jsonStart(key)}`);
}

/** Returns the latency of each follower that has acked the write, since the write arrived at the leader. */
function ackLatencies({ replica }: Runtime, { epoch, seq }: Version): Ms[] {
  const [row] = replica.trace({ epoch, seq: seq - 1 }, 1);
  return row?.followers.flatMap(({ ackedMs }) => ackedMs ?? []) ?? [];
}
