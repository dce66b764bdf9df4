/**
 * Serves the HTTP API of a lab assignment (a "dialect") from its description in api/labs/dialect.ts. Its routes use the same core, limits
 * and errors as kvctl's native API; only the paths and bodies differ. Response bodies are templates with placeholders.
 *
 * The native API remains available at all paths that the lab does not use, and at every path with the header in api/dialect-header.ts.
 * Requests between nodes are always native. Values are always strings, as in the labs.
 */
import type { IncomingMessage } from 'node:http';
import type Koa from 'koa';
import { KvctlError } from '../../lib/errors.ts';
import { jsonStart } from '../../lib/text.ts';
import type { Ms } from '../../lib/units.ts';
import { DIALECT_HEADER, NATIVE } from '../api/dialect-header.ts';
import { checkedKey } from '../api/key.ts';
import { callText, matchRequest, successTemplate } from '../api/labs/call.ts';
import { type Dialect, type DialectCall, type DialectResponse, PLACEHOLDERS } from '../api/labs/dialect.ts';
import { type Bindings, type Piece, piecesOf, renderPieces, type Texts } from '../api/labs/template.ts';
import { conditionHeaders, refuseConditions, refuseConditionsInBody } from '../api/misplaced-conditions.ts';
import { quorumIn } from '../api/parameters.ts';
import { maxBodyBytes, storedText } from '../api/value.ts';
import type { Version } from '../core/version.ts';
import { routerOf } from './api-app.ts';
import { errorFor, type NodeContext } from './context.ts';
import { dumpText, type FollowerDump, fetchFollowerDumps } from './dialect-dump.ts';
import { type ErrorFormat, keyNotFound, reply, replyWithError } from './response.ts';
import { commit } from './routes/kv.ts';
import { healthOf } from './routes/status.ts';
import { serverTiming, writeError } from './routes/write.ts';
import type { Runtime } from './runtime.ts';

const ROUTE_KINDS = ['write', 'read', 'remove', 'dump', 'health', 'status', 'setQuorum'] as const;

interface LabRoute {
  readonly kind: (typeof ROUTE_KINDS)[number];
  readonly call: DialectCall;
  /** The template for the body of a success. */
  readonly pieces: readonly Piece[];
}

/** A request that has matched a route. */
interface Exchange extends LabRoute {
  /** The key, value or quorum that the request contains. */
  readonly values: Bindings;
  readonly context: Koa.Context;
}

export class DialectRoutes {
  readonly #dialect: Dialect;
  readonly #node: NodeContext;
  readonly #routes: readonly LabRoute[];

  constructor(dialect: Dialect, node: NodeContext) {
    this.#dialect = dialect;
    this.#node = node;
    this.#routes = ROUTE_KINDS.flatMap((kind) => {
      const call = dialect[kind];
      return call === undefined ? [] : [{ kind, call, pieces: piecesOf(successTemplate(call)) }];
    });
  }

  get name(): string {
    return this.#dialect.name;
  }

  /** Returns the routes of the API as text, for error messages. */
  get routeList(): string {
    return this.#routes.map(({ call }) => callText(call)).join(', ');
  }

  /** Formats errors that belong to none of the lab's routes. */
  readonly formatError: ErrorFormat = (error) => this.#formatError(error, null);

  /** Returns the middleware that serves the lab's routes. It passes on all other requests, and those that ask for kvctl's own API. */
  middleware(): Koa.Middleware {
    const routes = this.#routes.map((route) => ({ ...route.call, serve: (context: Koa.Context) => this.#serve(route, context) }));
    const serve = routerOf(routes).routes() as Koa.Middleware;
    return (context, next) => (isNative(context.req) ? next() : serve(context, next));
  }

  async #serve({ kind, call, pieces }: LabRoute, context: Koa.Context): Promise<void> {
    try {
      await this.#handlers[kind]({ kind, call, pieces, context, values: await this.#readValues(call, context.req) });
    } catch (thrown) {
      replyWithError(context, errorFor(thrown, this.#node.log), (error) => this.#formatError(error, call));
    }
  }

  /** This is a function of its own, so that the body is released while the request waits. */
  async #readValues(call: DialectCall, request: IncomingMessage): Promise<Bindings> {
    const { bodies, config } = this.#node;
    const [path = '', query = ''] = (request.url ?? '').split(/\?(.*)/s, 2);
    const maxBytes = maxBodyBytes(config.maxValueBytes);
    const body = await (call.body === undefined ? bodies.unusedText(request, maxBytes) : bodies.text(request, maxBytes));
    const values = matchRequest(call, { path, query, body });
    if (call.method !== 'GET') {
      // The labs' APIs have no conditions, and their responses have no place for other input that is ignored.
      refuseConditions(conditionHeaders(request.headers), 'headers');
      refuseConditionsInBody(body);
    }
    return values;
  }

  readonly #handlers: Readonly<Record<LabRoute['kind'], (exchange: Exchange) => Promise<void> | void>> = {
    write: (exchange) => this.#write(exchange, parseKey(exchange.values), this.#parseValue(exchange)),
    remove: (exchange) => this.#write(exchange, parseKey(exchange.values), null),
    read: async (exchange) => {
      const { runtime } = this.#node;
      const key = parseKey(exchange.values);
      const isLeading = runtime.replica.role === 'leader';
      if (isLeading) runtime.assertServingLeader();
      const record = isLeading ? await runtime.readCommitted(key) : runtime.store.get(key);
      if (record === null || record.value === null) throw keyNotFound(key, this.#name);
      this.#respond(exchange, { key: JSON.stringify(key), value: record.value, version: `${record.version.seq}` });
    },
    dump: (exchange) => this.#sendDump(exchange),
    health: (exchange) => {
      // Throws if the node is unhealthy.
      healthOf(this.#node.runtime, this.#name);
      this.#respond(exchange, {});
    },
    status: (exchange) => this.#sendDump(exchange),
    setQuorum: async (exchange) => {
      const quorum = quorumIn({ write_quorum: exchange.values.quorum });
      if (quorum < 1) throw new KvctlError('invalid_quorum', `expected a write quorum of at least 1, got ${quorum}`);
      const result = await this.#node.runtime.setQuorum(quorum, false);
      if (!result.ok) throw writeError(result);
      this.#respond(exchange, { quorum: `${result.quorum}` });
    },
  };

  get #name(): string {
    return this.#node.nodeName();
  }

  /** @param value JSON text; null for a delete */
  #write(exchange: Exchange, key: string, value: string | null): Promise<void> {
    const { runtime } = this.#node;
    return commit(runtime, { key, value, quorum: null, timeoutMs: null, ifVersion: null }, exchange.context.res, (result) => {
      // The delete was replicated anyway, but the client only learns that the key did not exist.
      if (value === null && !result.existed && exchange.call.keyNotFound !== undefined) throw keyNotFound(key, this.#name);
      const latencies = ackLatencies(runtime, result.version);
      const mean = latencies.reduce((sum, each) => sum + each, 0) / latencies.length;
      const texts = {
        key: JSON.stringify(key),
        value: value ?? 'null',
        version: `${result.version.seq}`,
        acks: `${result.acks}`,
        required: `${result.quorum}`,
        latency: result.quorumMs.toFixed(3),
        latencies: `[${latencies.map((each) => each.toFixed(3)).join(',')}]`,
        meanLatency: latencies.length === 0 ? 'null' : mean.toFixed(3),
      };
      this.#respond(exchange, texts, { 'server-timing': serverTiming(result) });
    });
  }

  #parseValue({ call, values: { value } }: Exchange): string {
    if (typeof value === 'string') return storedText(value, this.#node.config.maxValueBytes);
    throw new KvctlError(
      'bad_request',
      `expected the value of ${call.method} ${call.path} to be a string, got ${jsonStart(value)}; ` +
        "put it in quotes (kvctl's own API takes any JSON value)",
    );
  }

  #respond({ call, pieces, context }: Exchange, texts: Texts, headers: Record<string, string> = {}): void {
    reply(context, call.ok.status, renderPieces(pieces, { ...this.#commonPlaceholders(), ...texts }), headers);
  }

  async #sendDump({ call, pieces, context }: Exchange): Promise<void> {
    const { runtime, streams } = this.#node;
    const hasReplicas = pieces.some((piece) => typeof piece !== 'string' && piece.name === 'replicas');
    const followers = hasReplicas ? await this.#fetchFollowerDumps() : [];
    if (context.res.destroyed) return;
    const view = runtime.store.dump({ tombstones: false });
    const texts = { ...this.#commonPlaceholders(), count: `${view.content.live}` };
    context.body = streams.body(context.res, dumpText(pieces, texts, view, followers), () => view.close());
    context.type = 'application/json';
    context.status = call.ok.status;
  }

  /** Requests the dumps of all followers. Rejects if this node is not the leader. */
  async #fetchFollowerDumps(): Promise<FollowerDump[]> {
    const { runtime, config } = this.#node;
    runtime.assertServingLeader();
    const { members, nodeId } = runtime.replica;
    const dumpRequest = {
      path: this.#dialect.dump?.path ?? '',
      // A follower that does not know the addresses of the nodes refuses a host name with dots; see peers.ts.
      headers: config.knowsEveryNode ? {} : { host: 'localhost' },
      timeoutMs: config.requestTimeoutMs,
    };
    return fetchFollowerDumps(members.filter(({ id }) => id !== nodeId).map(({ url }) => ({ url, ...dumpRequest })));
  }

  /** Uses the response that the lab specifies for this error, or else its generic error body. */
  #formatError(error: KvctlError, call: DialectCall | null): ReturnType<ErrorFormat> {
    const specified: DialectResponse | undefined = {
      not_leader: call?.notLeader,
      quorum_not_met: call?.quorumNotMet,
      key_not_found: call?.keyNotFound,
    }[error.code as string];
    const { follower_acks: acks = null, required = null, key = null, leader_url: leader = null } = error.detail;
    const texts = Object.entries({ acks, required, key, leader, message: error.message });
    const placeholders = {
      ...this.#commonPlaceholders(),
      ...Object.fromEntries(texts.map(([name, value]) => [name, JSON.stringify(value)])),
    };
    const body = renderPieces(piecesOf(specified?.body ?? this.#dialect.errorBody), placeholders);
    // In the labs' APIs, an invalid quorum is an ordinary bad request.
    return { status: specified?.status ?? (error.code === 'invalid_quorum' ? 400 : error.status), body };
  }

  /** Returns values for the placeholders that every response may use. What this node does not know is null. */
  #commonPlaceholders(): Texts {
    const { role, members, leaderId, leader } = this.#node.runtime.replica;
    return {
      ...NULL_PLACEHOLDERS,
      node: JSON.stringify(this.#name),
      role: JSON.stringify(role),
      isLeader: `${role === 'leader'}`,
      port: `${this.#node.config.port}`,
      leader: JSON.stringify(members.find((member) => member.id === leaderId)?.url ?? null),
      quorum: JSON.stringify(leader?.quorum ?? null),
    };
  }
}

/** The JSON text `null` for every placeholder. */
const NULL_PLACEHOLDERS: Texts = Object.fromEntries(PLACEHOLDERS.map((name) => [name, 'null']));

export function isNative(request: IncomingMessage): boolean {
  return request.headers[DIALECT_HEADER] === NATIVE;
}

function parseKey({ key }: Bindings): string {
  if (typeof key === 'string') return checkedKey(key);
  throw new KvctlError('bad_request', `expected the key to be a string, got ${jsonStart(key)}`);
}

/** Returns the latency of each follower that has acked the write, since the write arrived at the leader. */
function ackLatencies({ replica }: Runtime, { epoch, seq }: Version): Ms[] {
  const [row] = replica.trace({ epoch, seq: seq - 1 }, 1);
  return row?.followers.flatMap(({ ackedMs }) => ackedMs ?? []) ?? [];
}
