/**
 * Serves the HTTP API of a lab assignment (a "dialect") from its description in api/labs/dialect.ts. Its routes use the same core, limits
 * and errors as kvctl's native API; only the paths and bodies differ. Response bodies are templates with placeholders.
 *
 * The native API remains available at all paths that the lab does not use, and at every path with the header in api/dialect-header.ts.
 * Requests between nodes are always native. Values are always strings, as in the labs.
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
import { conditionHeaders, refuseConditions, refuseConditionsInBody } from '../api/misplaced-conditions.ts';
import { quorumIn } from '../api/parameters.ts';
import { maxBodyBytes, storedText } from '../api/value.ts';
import type { WriteSuccess } from '../core/message.ts';
import type { Version } from '../core/version.ts';
import { fail, type NodeContext } from './context.ts';
import { dumpText, type FollowerDump, fetchFollowerDumps } from './dialect-dump.ts';
import type { RouteHandler } from './fast-path.ts';
import { type ErrorFormat, send } from './response.ts';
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

/** A request that has matched a route, and its response. */
interface Exchange extends LabRoute {
  /** The key, value or quorum that the request contains. */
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

  /** Returns the methods that the lab's API has at this path, or none if the request asks for kvctl's own API. */
  methodsAt(request: IncomingMessage, path: string): string[] {
    if (isNative(request)) return [];
    return this.#routes.filter(({ call }) => matchPath(call.path, path) !== null).map(({ call }) => call.method);
  }

  /** Returns false if the request matches no route of the lab. */
  readonly serve: RouteHandler = (request, response) => {
    if (isNative(request)) return false;
    const [path = '', query = ''] = (request.url ?? '').split(/\?(.*)/s, 2);
    const method = request.method === 'HEAD' ? 'GET' : request.method;
    const route = this.#routes.find(({ call }) => call.method === method && matchPath(call.path, path) !== null);
    if (route === undefined) return false;
    const { call } = route;
    const { bodies, config, log } = this.#node;
    const readValues = async (): Promise<Bindings> => {
      const maxBytes = maxBodyBytes(config.maxValueBytes);
      const body = await (call.body === undefined ? bodies.unusedText(request, maxBytes) : bodies.text(request, maxBytes));
      const values = matchRequest(call, { path, query, body });
      if (method !== 'GET') {
        // The labs' APIs have no conditions, and their responses have no place for other input that is ignored.
        refuseConditions(conditionHeaders(request.headers), 'headers');
        refuseConditionsInBody(body);
      }
      return values;
    };
    // The handler runs outside of `readValues`, so that the body is released while the request waits.
    readValues()
      .then((values) => this.#handlers[route.kind]({ ...route, values, request, response }))
      .catch((thrown) => fail(response, thrown, log, (error) => this.#formatError(error, call)));
    return true;
  };

  readonly #handlers: Readonly<Record<LabRoute['kind'], (exchange: Exchange) => Promise<void> | void>> = {
    write: async (exchange) => {
      const key = parseKey(exchange.values);
      const value = this.#parseValue(exchange);
      const written = await this.#put(exchange, key, value);
      this.#respond(exchange, { ...written.texts, value }, written.headers);
    },
    remove: async (exchange) => {
      const key = parseKey(exchange.values);
      const { result, texts, headers } = await this.#put(exchange, key, null);
      // The delete was replicated anyway, but the client only learns that the key did not exist.
      if (!result.existed && exchange.call.keyNotFound !== undefined) throw this.#notFound(key);
      this.#respond(exchange, texts, headers);
    },
    read: async (exchange) => {
      const { runtime } = this.#node;
      const key = parseKey(exchange.values);
      const isLeading = runtime.replica.role === 'leader';
      if (isLeading) runtime.assertServingLeader();
      const record = isLeading ? await runtime.readCommitted(key) : runtime.store.get(key);
      if (record === null || record.value === null) throw this.#notFound(key);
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

  /** Writes the value, and resolves to the placeholder values and headers for the response. Rejects if the write fails. */
  #put({ response }: Exchange, key: string, value: string | null): Promise<WriteOutcome> {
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

  #parseValue({ call, values: { value } }: Exchange): string {
    if (typeof value === 'string') return storedText(value, this.#node.config.maxValueBytes);
    throw new KvctlError(
      'bad_request',
      `expected the value of ${call.method} ${call.path} to be a string, got ${jsonStart(value)}; ` +
        "put it in quotes (kvctl's own API takes any JSON value)",
    );
  }

  #respond({ call, pieces, response }: Exchange, texts: Texts, headers: Record<string, string> = {}): void {
    send(response, call.ok.status, renderPieces(pieces, { ...this.#commonPlaceholders(), ...texts }), headers);
  }

  async #sendDump({ call, pieces, request, response }: Exchange): Promise<void> {
    const { runtime, streams } = this.#node;
    const hasReplicas = pieces.some((piece) => typeof piece !== 'string' && piece.name === 'replicas');
    const followers = hasReplicas ? await this.#fetchFollowerDumps() : [];
    if (response.destroyed) return;
    const view = runtime.store.dump({ tombstones: false });
    const texts = { ...this.#commonPlaceholders(), count: `${view.content.live}` };
    const body = streams.body(response, dumpText(pieces, texts, view, followers), () => view.close());
    response.writeHead(call.ok.status, { 'content-type': 'application/json; charset=utf-8' });
    if (request.method === 'HEAD') {
      body.destroy();
      response.end();
    } else pipeline(body, response, () => {});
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
    const { role, members, leaderId, leading } = this.#node.runtime.replica.status(performance.now());
    return {
      ...NULL_PLACEHOLDERS,
      node: JSON.stringify(this.#name),
      role: JSON.stringify(role),
      isLeader: `${role === 'leader'}`,
      port: `${this.#node.config.port}`,
      leader: JSON.stringify(members.find((member) => member.id === leaderId)?.url ?? null),
      quorum: JSON.stringify(leading?.quorum ?? null),
    };
  }
}

interface WriteOutcome {
  readonly result: WriteSuccess;
  readonly texts: Texts;
  readonly headers: Record<string, string>;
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
