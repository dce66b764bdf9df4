/**
 * Serves kvctl's HTTP API in front of an engine: the calls of docs/http.md that an engine supports, with the same responses and errors.
 * Each node has a separate port.
 */
import { createServer, type Server } from 'node:http';
import { Readable } from 'node:stream';
import Router from '@koa/router';
import Koa from 'koa';
import type * as z from 'zod/mini';
import type { Log } from '../../io/log.ts';
import { KvctlError } from '../../lib/errors.ts';
import {
  type healthResponse,
  type logStatusResponse,
  MAX_LOG_WAIT_MS,
  networkRequest,
  promoteRequest,
  quorumRequest,
  type quorumResponse,
  type replicaStatusResponse,
  type roleConnectionsResponse,
  type TraceResponse,
} from '../../store/api/api.ts';
import { keyInUrl } from '../../store/api/key.ts';
import { integerParameter, parseQuery, READ_MODES, wordParameter } from '../../store/api/query.ts';
import { NUMBER_SETTINGS } from '../../store/api/settings.ts';
import { parseWriteBody } from '../../store/api/value.ts';
import { parseVersion } from '../../store/core/version.ts';
import { PROOF_PATH, Prover } from '../../store/handshake/proof.ts';
import { authorizer, hostChecker, needsToken, proofFor } from '../../store/node/auth.ts';
import { Bodies } from '../../store/node/body.ts';
import { BrokenRequests } from '../../store/node/broken-requests.ts';
import { inOrder } from '../../store/node/in-order.ts';
import { METRICS_TYPE } from '../../store/node/metrics.ts';
import { nativeErrorFormat, sendError } from '../../store/node/response.ts';
import { parseBody } from '../../store/node/routes/body.ts';
import { ignoredMembers, MAX_TIMEOUT_MS, parseWriteOptions } from '../../store/node/routes/write.ts';
import { EPOCH_SIZE, formatSeq } from '../engine.ts';
import { dumpText, itemText, listRows } from './dump.ts';
import { type Gateway, NODE_STATUS_TIMEOUT_MS } from './gateway.ts';
import { catchUp, logStatusOf } from './log-status.ts';
import { promoteReplica } from './promotion.ts';

const ANY_KEY = /^\/kv\/.*$/s;
const MAX_CONTROL_BYTES = 64 * 1024;
const MAX_VALUE_BYTES = NUMBER_SETTINGS.MAX_VALUE_BYTES.default;
/** A request body may be larger than the stored value, because of JSON escapes and whitespace. */
const MAX_WRITE_BYTES = 8 * MAX_VALUE_BYTES;
const MAX_BODIES_BYTES = 64 * 1024 * 1024;
/** How long a database may take to answer a read by default. */
const READ_MS = 5_000;
const READ_PARAMETERS = ['read', 'min_version', 'timeout_ms'] as const;
const LIST_LIMIT = 100;
const MAX_LIST_LIMIT = 1_000;
const CATCH_UP_MS = 10_000;
const MAX_DUMPS = 16;
/** How long a client may read nothing of a dump that waits for it, before the connection is closed. */
const STALLED_DUMP_MS = 30_000;
const KEEP_ALIVE_MS = 65_000;
/** How long a request may take to arrive whole, and how often that is checked. */
const REQUEST_MS = 1_000 * NUMBER_SETTINGS.REQUEST_TIMEOUT.default;
const CHECK_MS = 500;
const HOST = '127.0.0.1';

/** Returns a server for each node, in their order; none of them listens yet. */
export function createServers(gateway: Gateway, token: string, log: Log, cluster: string | null = null): Server[] {
  const prover = new Prover(token);
  const authorize = authorizer(token, prover, cluster);
  const checkHost = hostChecker({ publicUrl: `http://${HOST}`, publicUrls: new Map(), members: [], allowedHosts: [] });
  return gateway.config.members.map((_, node) => {
    const app = new Koa();
    app.silent = true;
    app.use(async (context, next) => {
      try {
        const wrongHost = checkHost(context.req.headers.host);
        if (wrongHost !== null) throw wrongHost;
        // An absolute URL could name another host than the header does, and the key is taken from the path.
        if (!context.url.startsWith('/')) throw new KvctlError('bad_request', 'expected a request for a path, got one for a whole URL');
        if (needsToken(context.path)) authorize(context.req);
        await next();
        if (context.body == null)
          throw new KvctlError('not_found', `no such call of ${gateway.title}'s gateway: ${context.method} ${context.path}`);
      } catch (thrown) {
        context.respond = false;
        sendError(context.res, logAndTranslate(thrown, gateway, node, log));
      }
    });
    app.use(createRouter(gateway, node, prover).routes());
    // Pipelined requests are served one at a time: they would use different database connections, and could be reordered there.
    const serve = inOrder(new BrokenRequests(nativeErrorFormat), app.callback());
    const limits = { headersTimeout: REQUEST_MS, requestTimeout: REQUEST_MS, connectionsCheckingInterval: CHECK_MS };
    return createServer({ ...limits, keepAliveTimeout: KEEP_ALIVE_MS, requireHostHeader: false, joinDuplicateHeaders: true }, serve);
  });
}

function logAndTranslate(thrown: unknown, gateway: Gateway, node: number, log: Log): KvctlError {
  if (!(thrown instanceof KvctlError) || thrown.code === 'internal') log.warn({ err: thrown, node: gateway.idOf(node) }, 'request failed');
  return gateway.translateError(node, thrown);
}

/** What the routes of a node share. */
interface RouteContext {
  readonly router: Router;
  readonly gateway: Gateway;
  readonly node: number;
  readonly id: string;
  readonly bodies: Bodies;
}

function createRouter(gateway: Gateway, node: number, prover: Prover): Router {
  const router = new Router({ strict: true, sensitive: true });
  const routed = { router, gateway, node, id: gateway.idOf(node), bodies: new Bodies(MAX_BODIES_BYTES) };
  addKeyRoutes(routed);
  addStatusRoutes(routed, prover);
  addAdminRoutes(routed);
  return router;
}

function addKeyRoutes({ router, gateway, node, id, bodies }: RouteContext): void {
  router.put(ANY_KEY, async (context) => {
    const { value, others: otherMembers } = parseWriteBody(await bodies.text(context.req, MAX_WRITE_BYTES), MAX_VALUE_BYTES);
    await write(context, value, otherMembers);
  });
  router.delete(ANY_KEY, (context) => write(context, null, null));

  /**
   * The response is assembled as text, because `value` already is JSON text.
   * @param value null deletes the key
   * @param otherMembers the members of the request body besides `value`; the response lists them as ignored
   */
  async function write(context: Koa.Context, value: string | null, otherMembers: Readonly<Record<string, unknown>> | null): Promise<void> {
    gateway.requireLeader(node);
    const key = keyInUrl(context.req.url);
    const beganMs = performance.now();
    const options = parseWriteOptions(context.querystring);
    const { seq, acks, existed, required, floorMs } = await gateway.write(key, value, options);
    const floor = floorMs === null ? '' : `, floor;dur=${floorMs.toFixed(3)}`;
    context.set('server-timing', `quorum;dur=${(performance.now() - beganMs).toFixed(3)}${floor}`);
    const what = value === null ? `"existed":${existed}` : `"value":${value}`;
    const item = `"key":${JSON.stringify(key)},${what},"version":"${formatSeq(seq)}"`;
    const quorum = `"follower_acks":${acks},"required":${required},"quorum_met":true`;
    context.type = 'application/json';
    context.body = `{${item},${quorum},"node":"${id}"${ignoredMembers(otherMembers)}}`;
  }

  router.get(ANY_KEY, async (context) => {
    const { read: mode = 'local', min_version: minVersion, timeout_ms: timeout } = parseQuery(context.querystring, READ_PARAMETERS);
    const read = wordParameter('read', mode, READ_MODES);
    const timeoutMs = timeout === undefined ? READ_MS : integerParameter('timeout_ms', timeout, 1, MAX_TIMEOUT_MS);
    if (minVersion !== undefined || read === 'linearizable') {
      const what = minVersion === undefined ? 'read=linearizable' : 'min_version';
      throw new KvctlError('bad_request', `expected no ${what} with ${gateway.title}, which has no such read: ask the leader`);
    }
    if (read === 'committed') gateway.requireLeader(node);
    const key = keyInUrl(context.req.url);
    const row = await gateway.awaitResponse(node, timeoutMs, gateway.engine.read(node, key));
    if (row === null) throw new KvctlError('key_not_found', `${JSON.stringify(key)} has no value on ${id}`, { key });
    context.type = 'application/json';
    const itemWithoutClosingBrace = itemText(row).slice(0, -1);
    context.body = `${itemWithoutClosingBrace},"committed":${gateway.isCommitted(node)},"node":"${id}"}`;
  });

  router.get('/kv', async (context) => {
    const { prefix = '', after = '', limit } = parseQuery(context.querystring, ['prefix', 'after', 'limit']);
    const count = limit === undefined ? LIST_LIMIT : integerParameter('limit', limit, 1, MAX_LIST_LIMIT);
    const { rows, next } = await listRows(gateway, node, { prefix, after, limit: count });
    context.type = 'application/json';
    context.body = `{"items":[${rows.map(itemText).join(',')}],"next":${JSON.stringify(next)}}`;
  });
}

function addStatusRoutes({ router, gateway, node, id }: RouteContext, prover: Prover): void {
  router.get(PROOF_PATH, (context) => {
    context.type = 'application/json';
    context.body = proofFor(prover, context.querystring, () => id);
  });

  router.get('/health', async (context) => {
    // Throws if the database does not respond.
    await gateway.engineStatus(node, NODE_STATUS_TIMEOUT_MS);
    const role = gateway.roleOf(node);
    context.body = { status: 'ok', role, node_id: id, epoch: gateway.epoch } satisfies z.infer<typeof healthResponse>;
  });

  router.get('/status', async (context) => {
    context.body = await gateway.status(node);
  });

  router.post('/catch-up', async (context) => {
    const { timeout_ms: timeout = `${CATCH_UP_MS}` } = parseQuery(context.querystring, ['timeout_ms']);
    const followers = await catchUp(gateway, integerParameter('timeout_ms', timeout, 0, MAX_LOG_WAIT_MS), abortOnDisconnect(context));
    context.body = { followers } satisfies z.infer<typeof logStatusResponse>;
  });

  router.get('/metrics', async (context) => {
    context.type = METRICS_TYPE;
    context.body = await gateway.metricsOf(node);
  });

  let openDumps = 0;
  router.get('/dump', async (context) => {
    const { tombstones = '0', rows: wanted = '1' } = parseQuery(context.querystring, ['tombstones', 'rows']);
    if (openDumps === MAX_DUMPS)
      throw new KvctlError('overloaded', `expected at most ${MAX_DUMPS} dumps of ${id} at once: ask again later`);
    openDumps += 1;
    context.res.once('close', () => {
      openDumps -= 1;
    });
    const rows = tombstones === '1' ? 'values and tombstones' : 'values';
    const text = dumpText(gateway, node, wanted === '0' ? 'none' : rows);
    // Read the first chunk before sending headers, so that an early failure gets an error response. A later one aborts the stream.
    const { value: first } = await text.next();
    const body = Readable.from(prepend(first, text)).once('error', () => context.res.destroy());
    context.res.setTimeout(STALLED_DUMP_MS, () => context.res.destroy());
    context.type = 'application/x-ndjson';
    context.body = body;
  });
}

function addAdminRoutes({ router, gateway, node, id, bodies }: RouteContext): void {
  const readJsonBody = async (context: Koa.Context): Promise<unknown> => {
    const text = await bodies.text(context.req, MAX_CONTROL_BYTES);
    try {
      return JSON.parse(text);
    } catch (cause) {
      throw new KvctlError('bad_request', 'expected a JSON object as body', {}, cause);
    }
  };

  router.get('/admin/quorum', (context) => {
    gateway.requireLeader(node);
    const { inForce } = gateway.quorum;
    context.body = { write_quorum: inForce, previous: inForce } satisfies z.infer<typeof quorumResponse>;
  });

  router.post('/admin/quorum', async (context) => {
    gateway.requireLeader(node);
    const { write_quorum: quorum } = parseBody(quorumRequest, await readJsonBody(context), '{"write_quorum": 3}');
    const previous = gateway.quorum.inForce;
    await gateway.setQuorum(quorum);
    context.body = { write_quorum: quorum, previous } satisfies z.infer<typeof quorumResponse>;
  });

  router.get('/admin/network', (context) => {
    context.body = gateway.network.answer(node);
  });

  router.post('/admin/network', async (context) => {
    gateway.network.change(
      node,
      parseBody(networkRequest, await readJsonBody(context), '{"seed": 1, "nodes": {"n2": {"delay": "0-100"}}}'),
    );
    context.body = gateway.network.answer(node);
  });

  router.get('/admin/replica-status', async (context) => {
    gateway.requireLeader(node);
    const status = await gateway.engineStatus(node, NODE_STATUS_TIMEOUT_MS);
    const replicas = await gateway.replicas(status);
    const head = formatSeq(status.head);
    context.body = { node: id, epoch: gateway.epoch, head, replicas } satisfies z.infer<typeof replicaStatusResponse>;
  });

  router.get('/admin/log-status', async (context) => {
    gateway.requireLeader(node);
    const { wait_ms: wait = '0' } = parseQuery(context.querystring, ['wait_ms']);
    const waitMs = integerParameter('wait_ms', wait, 0, MAX_LOG_WAIT_MS);
    const followers = await logStatusOf(gateway, { waitMs, signal: abortOnDisconnect(context), waitsForStopped: true });
    context.body = { followers } satisfies z.infer<typeof logStatusResponse>;
  });

  router.get('/admin/connections', (context) => {
    const { leader, replica } = gateway.rolePorts ?? {};
    if (leader === undefined || replica === undefined) return;
    context.body = { leader: leader.connections, replica: replica.connections } satisfies z.infer<typeof roleConnectionsResponse>;
  });

  /** The gateway's trace is too coarse for measurements. Only live views, which sample it with `stride`, get any items. */
  router.get('/admin/trace', (context) => {
    const { since = '0.0', stride } = parseQuery(context.querystring, ['since', 'limit', 'stride']);
    const version = parseVersion(since);
    if (version === null) throw new KvctlError('bad_request', `expected since to be a version like 1.42, got ${JSON.stringify(since)}`);
    const seq = (version.epoch - 1) * EPOCH_SIZE + version.seq;
    const items = stride === undefined ? [] : gateway.trace.sample(seq, integerParameter('stride', stride, 1, EPOCH_SIZE));
    context.body = { now_ms: performance.now(), items, next: null } satisfies TraceResponse;
  });

  router.post('/admin/promote', async (context) => {
    context.body = await promoteReplica(gateway, node, parseBody(promoteRequest, await readJsonBody(context), '{"dry_run": true}'));
  });
}

/** Aborts when the client has gone. */
function abortOnDisconnect({ res }: Koa.Context): AbortSignal {
  const gone = new AbortController();
  res.once('close', () => gone.abort());
  return gone.signal;
}

async function* prepend(first: string, rest: AsyncIterable<string>): AsyncGenerator<string> {
  yield first;
  yield* rest;
}
