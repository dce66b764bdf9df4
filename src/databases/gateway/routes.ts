/**
 * Serves kvctl's HTTP API in front of an engine: the calls of docs/http.md that an engine supports. The server, the middleware and the
 * parsers are those of a node. Each node has a separate port.
 */

import type { Server } from 'node:http';
import { Readable } from 'node:stream';
import Router from '@koa/router';
import type Koa from 'koa';
import * as z from 'zod/mini';
import type { Log } from '../../io/log.ts';
import { KvctlError } from '../../lib/errors.ts';
import {
  type catchUpsResponse,
  type healthResponse,
  type logStatusResponse,
  MAX_LOG_WAIT_MS,
  type quorumResponse,
  type replicaStatusResponse,
  type roleConnectionsResponse,
  type stampsResponse,
  type TraceResponse,
} from '../../store/api/api.ts';
import { keyInUrl } from '../../store/api/key.ts';
import { integerParameter, parseQuery } from '../../store/api/query.ts';
import { NUMBER_SETTINGS } from '../../store/api/settings.ts';
import { parseWriteBody } from '../../store/api/value.ts';
import { PROOF_PATH, Prover } from '../../store/handshake/proof.ts';
import { createApiApp } from '../../store/node/api-app.ts';
import { createApiServer, waitForSlowReader } from '../../store/node/api-server.ts';
import { type Authorize, authorizer, hostChecker, proofFor } from '../../store/node/auth.ts';
import { Bodies } from '../../store/node/body.ts';
import { CommonMetrics, METRICS_TYPE } from '../../store/node/metrics.ts';
import { parseBody, parseNetworkBody, parsePromoteBody, parseQuorumBody } from '../../store/node/routes/body.ts';
import { ANY_KEY, flagOf, parseReadOptions } from '../../store/node/routes/parameters.ts';
import { parseWriteOptions, writeResponse } from '../../store/node/routes/write.ts';
import { formatSeq, seqOf } from '../engine.ts';
import { dumpText, itemText, listRows } from './dump.ts';
import type { Gateway } from './gateway.ts';
import { parseDumpOptions, parseListOptions, parseTraceOptions } from './parameters.ts';
import type { RolePorts } from './role-port.ts';
import { NODE_STATUS_TIMEOUT_MS } from './servers.ts';

const MAX_VALUE_BYTES = NUMBER_SETTINGS.MAX_VALUE_BYTES.default;
/** A request body may be larger than the stored value, because of JSON escapes and whitespace. */
const MAX_WRITE_BYTES = 8 * MAX_VALUE_BYTES;
const MAX_BODIES_BYTES = 64 * 1024 * 1024;
const CATCH_UP_MS = 10_000;
const MAX_DUMPS = 16;
const REQUEST_TIMEOUT_MS = 1_000 * NUMBER_SETTINGS.REQUEST_TIMEOUT.default;
const STAMPS_MS = 20_000;
const HOST = '127.0.0.1';

const stampsRequest = z.strictObject({ keys: z.array(z.string()).check(z.minLength(1)) });

interface ServerOptions {
  readonly token: string;
  readonly log: Log;
  readonly cluster?: string | null;
  /** Null if applications do not connect to the database itself. */
  readonly rolePorts?: RolePorts | null;
}

/** Returns a server for each node, in their order; none of them listens yet. */
export function createServers(gateway: Gateway, { token, log, cluster = null, rolePorts = null }: ServerOptions): Server[] {
  const prover = new Prover(token);
  const authorize = authorizer(token, prover, cluster);
  const checkHost = hostChecker({ publicUrl: `http://${HOST}`, publicUrls: new Map(), members: [], allowedHosts: [] });
  return gateway.config.members.map((_, node) => {
    const router = createRouter({ gateway, rolePorts, node, log }, prover, authorize);
    const serve = createApiApp(router, { authorize, errorFor: (thrown) => logAndTranslate(thrown, gateway, node, log) }).callback();
    // Pipelined requests must not overlap: they would use different database connections, and could be reordered there.
    return createApiServer({ serve, checkHost, requestTimeoutMs: REQUEST_TIMEOUT_MS });
  });
}

function logAndTranslate(thrown: unknown, gateway: Gateway, node: number, log: Log): KvctlError {
  if (!(thrown instanceof KvctlError) || thrown.code === 'internal')
    log.warn({ err: thrown, node: gateway.servers.idOf(node) }, 'request failed');
  return gateway.servers.translateError(node, thrown);
}

/** What the routes of a node share. */
interface RouteContext {
  readonly router: Router;
  readonly gateway: Gateway;
  readonly rolePorts: RolePorts | null;
  readonly log: Log;
  readonly metrics: CommonMetrics;
  readonly node: number;
  readonly id: string;
  readonly bodies: Bodies;
  /** Without the token, a request reaches only the values that kvctl has written, and not those of an application. */
  readonly lacksToken: (context: Koa.Context) => boolean;
}

function createRouter(
  { gateway, rolePorts, node, log }: Pick<RouteContext, 'gateway' | 'rolePorts' | 'node' | 'log'>,
  prover: Prover,
  authorize: Authorize,
): Router {
  const lacksToken = ({ req }: Koa.Context): boolean => !authorize.accepts(req);
  const router = new Router({ strict: true, sensitive: true });
  const routed = {
    router,
    gateway,
    rolePorts,
    log,
    metrics: new CommonMetrics(),
    node,
    id: gateway.servers.idOf(node),
    bodies: new Bodies(MAX_BODIES_BYTES),
    lacksToken,
  };
  addKeyRoutes(routed);
  addStatusRoutes(routed, prover);
  addAdminRoutes(routed);
  return router;
}

function addKeyRoutes({ router, gateway, node, id, bodies, metrics, lacksToken }: RouteContext): void {
  /**
   * @param value null deletes the key
   * @param others the members of the request body besides `value`
   */
  async function write(context: Koa.Context, value: string | null, others: Readonly<Record<string, unknown>> | null): Promise<void> {
    gateway.requireLeader(node);
    const key = keyInUrl(context.req.url);
    const beganMs = performance.now();
    const options = { ...parseWriteOptions(context.querystring), isOwnOnly: lacksToken(context) };
    const accepted = await gateway.write(node, { key, value, ...options }).catch((error) => {
      metrics.failed(gateway.servers.translateError(node, error).code);
      throw error;
    });
    const [tookMs, { floorMs }] = [performance.now() - beganMs, accepted];
    metrics.acknowledged(tookMs, floorMs);
    context.set('server-timing', `quorum;dur=${tookMs.toFixed(3)}${floorMs === null ? '' : `, floor;dur=${floorMs.toFixed(3)}`}`);
    context.type = 'application/json';
    context.body = writeResponse(id, { key, value, others }, accepted);
  }

  router.get(ANY_KEY, async (context) => {
    const { read, minVersion, timeoutMs } = parseReadOptions(context.querystring, 'local');
    if (minVersion !== null || read === 'linearizable') {
      const what = minVersion === null ? 'read=linearizable' : 'min_version';
      throw new KvctlError('bad_request', `expected no ${what} with ${gateway.servers.title}, which has no such read: ask the leader`);
    }
    if (read === 'committed') gateway.requireLeader(node);
    const key = keyInUrl(context.req.url);
    const { primary } = gateway.roles;
    // Without the parameter, the primary makes its strongest read.
    const isLocal = context.query['read'] === 'local';
    const isPending = gateway.hasHiddenWrite(node, key);
    const row = await gateway.servers.awaitResponse(
      node,
      timeoutMs,
      gateway.engine.read(node, key, { primary, isLocal, isOwnOnly: lacksToken(context) }),
    );
    // After the read, because the primary may have been fenced while it was under way.
    if (read === 'committed') await gateway.requireOpenLeader(node, timeoutMs);
    if (row === null)
      throw new KvctlError('key_not_found', `${JSON.stringify(key)} has no value on ${id}`, {
        key,
        ...(isPending && { pending_version: null }),
      });
    context.type = 'application/json';
    const pending = isPending ? ',"pending_version":null' : '';
    const itemWithoutClosingBrace = itemText(row).slice(0, -1);
    context.body = `${itemWithoutClosingBrace},"committed":${gateway.engine.hidesPending && node === primary ? true : null},"node":"${id}"${pending}}`;
  });

  router.delete(ANY_KEY, (context) => write(context, null, null));

  router.put(ANY_KEY, async (context) => {
    const { value, others: otherMembers } = parseWriteBody(await bodies.text(context.req, MAX_WRITE_BYTES), MAX_VALUE_BYTES);
    await write(context, value, otherMembers);
  });

  router.get('/kv', async (context) => {
    const range = { ...parseListOptions(context.querystring), isOwnOnly: lacksToken(context) };
    const { rows, next } = await listRows(gateway, node, range);
    context.type = 'application/json';
    context.body = `{"items":[${rows.map(itemText).join(',')}],"next":${JSON.stringify(next)}}`;
  });
}

function addStatusRoutes({ router, gateway, log, metrics, node, id, lacksToken }: RouteContext, prover: Prover): void {
  router.get(PROOF_PATH, (context) => {
    context.type = 'application/json';
    context.body = proofFor(prover, context.querystring, () => id);
  });

  router.get('/health', async (context) => {
    // Throws if the database does not respond.
    await gateway.servers.observe(node, NODE_STATUS_TIMEOUT_MS);
    const role = node === gateway.roles.primary ? 'leader' : 'follower';
    context.body = { status: 'ok', role, node_id: id, epoch: gateway.roles.epoch } satisfies z.infer<typeof healthResponse>;
  });

  router.get('/status', async (context) => {
    context.body = await gateway.status(node);
  });

  router.post('/catch-up', (context) => serveCatchUp(context, gateway));

  router.get('/metrics', async (context) => {
    const { primary, epoch } = gateway.roles;
    const status = node === primary ? await gateway.servers.tryObserve(node) : null;
    const replicas = status === null ? [] : await gateway.replicas(status);
    context.type = METRICS_TYPE;
    context.body = await metrics.textOf({ epoch, quorum: node === primary ? gateway.quorum : null, replicas });
  });

  let openDumps = 0;
  router.get('/dump', async (context) => {
    const { hasTombstones, hasRows } = parseDumpOptions(context.querystring);
    if (openDumps === MAX_DUMPS)
      throw new KvctlError('overloaded', `expected at most ${MAX_DUMPS} dumps of ${id} at once: ask again later`);
    openDumps += 1;
    context.res.once('close', () => {
      openDumps -= 1;
    });
    const rows = hasTombstones ? 'values and tombstones' : 'values';
    const text = dumpText(gateway, node, hasRows ? rows : 'none', lacksToken(context));
    // Ends the scan even if the client leaves before the body is read.
    context.res.once('close', () => void text.return(undefined));
    // Read the first chunk before sending headers, so that an early failure gets an error response. A later one aborts the stream.
    const { value: first } = await text.next();
    const body = Readable.from(prepend(first, text)).once('error', () => context.res.destroy());
    waitForSlowReader(context.res, log);
    context.type = 'application/x-ndjson';
    context.body = body;
  });
}

function addAdminRoutes({ router, gateway, rolePorts, node, id }: RouteContext): void {
  router.get('/admin/quorum', (context) => {
    gateway.requireLeader(node);
    const { quorum } = gateway;
    context.body = { write_quorum: quorum, previous: quorum } satisfies z.infer<typeof quorumResponse>;
  });

  router.post('/admin/quorum', async (context) => {
    const { write_quorum: quorum } = await parseQuorumBody(context.request.body);
    gateway.requireLeader(node);
    const previous = await gateway.setQuorum(quorum);
    context.body = { write_quorum: quorum, previous } satisfies z.infer<typeof quorumResponse>;
  });

  router.get('/admin/network', (context) => {
    context.body = gateway.networkOf(node);
  });

  router.post('/admin/network', async (context) => {
    gateway.changeNetwork(node, await parseNetworkBody(context.request.body));
    context.body = gateway.networkOf(node);
  });

  router.get('/admin/replica-status', async (context) => {
    gateway.requireLeader(node);
    const status = await gateway.servers.observe(node, NODE_STATUS_TIMEOUT_MS);
    const replicas = await gateway.replicas(status);
    const head = formatSeq(status.head);
    context.body = { node: id, epoch: gateway.roles.epoch, head, replicas } satisfies z.infer<typeof replicaStatusResponse>;
  });

  router.get('/admin/log-status', async (context) => {
    gateway.requireLeader(node);
    const { wait_ms: wait = '0' } = parseQuery(context.querystring, ['wait_ms']);
    const waitMs = integerParameter('wait_ms', wait, 0, MAX_LOG_WAIT_MS);
    const followers = await gateway.logStatus(waitMs, abortOnDisconnect(context));
    context.body = { followers } satisfies z.infer<typeof logStatusResponse>;
  });

  const stampsOf = gateway.engine.stamps?.bind(gateway.engine);
  if (stampsOf !== undefined) {
    router.post('/admin/stamps', async (context) => {
      const { keys } = parseBody(stampsRequest, context.request.body, '{"keys": ["a"]}');
      gateway.requireLeader(node);
      const stamps = await gateway.servers.awaitResponse(node, STAMPS_MS, stampsOf(node, keys));
      context.body = { stamps: [...stamps] } satisfies z.infer<typeof stampsResponse>;
    });
  }

  router.get('/admin/catch-ups', (context) => {
    context.body = { overlapping: gateway.overlappingCatchUps } satisfies z.infer<typeof catchUpsResponse>;
  });

  if (rolePorts !== null) {
    router.post('/admin/hold', (context) => {
      gateway.turnHoldOn();
      return serveCatchUp(context, gateway);
    });

    router.get('/admin/connections', (context) => {
      const { leader, replica } = rolePorts;
      context.body = { leader: leader.connections, replica: replica.connections } satisfies z.infer<typeof roleConnectionsResponse>;
    });
  }

  /** The gateway's trace is too coarse for measurements. Only live views, which sample it with `stride`, get any items. */
  router.get('/admin/trace', (context) => {
    const { since, stride } = parseTraceOptions(context.querystring);
    const items = stride === null ? [] : gateway.trace.sample(seqOf(since), stride);
    context.body = { now_ms: performance.now(), items, next: null } satisfies TraceResponse;
  });

  router.post('/admin/promote', async (context) => {
    context.body = await gateway.promote(node, await parsePromoteBody(context.request.body));
  });
}

async function serveCatchUp(context: Koa.Context, gateway: Gateway): Promise<void> {
  const { timeout_ms: timeout = `${CATCH_UP_MS}`, skip_delay: skip = '1' } = parseQuery(context.querystring, ['timeout_ms', 'skip_delay']);
  const waitMs = integerParameter('timeout_ms', timeout, 0, MAX_LOG_WAIT_MS);
  const signal = abortOnDisconnect(context);
  const followers = await gateway.catchUp(waitMs, signal, { skipsDelays: flagOf('skip_delay', skip) });
  context.body = { followers } satisfies z.infer<typeof logStatusResponse>;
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
