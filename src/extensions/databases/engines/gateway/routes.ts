/**
 * Serves kvctl's HTTP API in front of an engine: the calls of docs/http.md that an engine supports. The server and the checks of
 * requests are those of a node. Each node has a separate port.
 */

import type { Server } from 'node:http';
import { Readable } from 'node:stream';
import type Koa from 'koa';
import type { Log } from '../../../../io/log.ts';
import { KvctlError } from '../../../../lib/errors.ts';
import { entityTag } from '../../../../store/api/conditions.ts';
import { NUMBER_SETTINGS } from '../../../../store/api/settings.ts';
import { lostContactMs } from '../../../../store/core/contact-meter.ts';
import { ZERO } from '../../../../store/core/version.ts';
import { Prover } from '../../../../store/handshake/proof.ts';
import { createApiApp } from '../../../../store/node/api-app.ts';
import { createApiServer, waitForSlowReader } from '../../../../store/node/api-server.ts';
import { authorizer, hostChecker, proofFor } from '../../../../store/node/auth.ts';
import { Bodies } from '../../../../store/node/body.ts';
import { CommonMetrics, METRICS_TYPE } from '../../../../store/node/metrics.ts';
import type { Handlers, Input } from '../../../../store/node/operation-routes.ts';
import { keyNotFound } from '../../../../store/node/response.ts';
import { requestedWrite, writeHeaders, writeResponse } from '../../../../store/node/routes/write.ts';
import { isInPage } from '../../../../store/node/store/key-order.ts';
import { traitsOf } from '../../../../traits/traits.ts';
import { formatSeq, seqOf } from '../engine.ts';
import { dumpText, itemText, listRows } from './dump.ts';
import type { Gateway } from './gateway.ts';
import { writeIf } from './preconditions.ts';
import type { RolePorts } from './role-port.ts';
import { NODE_STATUS_TIMEOUT_MS } from './servers.ts';

const MAX_VALUE_BYTES = NUMBER_SETTINGS.MAX_VALUE_BYTES.default;
const MAX_BODIES_BYTES = 64 * 1024 * 1024;
const MAX_DUMPS = 16;
const REQUEST_TIMEOUT_MS = 1_000 * NUMBER_SETTINGS.REQUEST_TIMEOUT.default;
const STAMPS_TIMEOUT_MS = 20_000;
const HOST = '127.0.0.1';

interface GatewayServerOptions {
  readonly token: string;
  readonly log: Log;
  readonly cluster?: string | null;
  /** Null if applications do not connect to the database itself. */
  readonly rolePorts?: RolePorts | null;
}

/** Returns a server for each node, in their order; none of them listens yet. */
export function createServers(gateway: Gateway, { token, log, cluster = null, rolePorts = null }: GatewayServerOptions): Server[] {
  const prover = new Prover(token);
  const authorize = authorizer(token, prover, cluster);
  const checkHost = hostChecker({ publicUrl: `http://${HOST}`, publicUrls: new Map(), members: [], allowedHosts: [] });
  const lacksToken = ({ req }: Koa.Context): boolean => !authorize.accepts(req);
  // The members of etcd elect their leader themselves, so the gateway cannot take a snapshot before the leader's first write.
  const hasSnapshots = traitsOf(gateway.config.engine).successor !== 'elected';
  return gateway.config.members.map(({ id }, node) => {
    const shared = { gateway, log, node, id, lacksToken, metrics: new CommonMetrics() };
    const handlers = {
      ...keyHandlers(shared),
      ...statusHandlers(shared, prover),
      ...adminHandlers(shared),
      ...stampsHandler(shared),
      ...(hasSnapshots && snapshotHandlers(gateway)),
      ...(rolePorts !== null && applicationHandlers(gateway, rolePorts)),
    };
    const serve = createApiApp(handlers, {
      authorize,
      errorFor: (thrown) => logAndTranslate(thrown, gateway, node, log),
      bodies: new Bodies(MAX_BODIES_BYTES),
      maxValueBytes: MAX_VALUE_BYTES,
    }).callback();
    // The option `mayOverlap` is left out on purpose, so the server handles the pipelined requests of a connection one at a time. If they
    // overlapped, they would use different database connections, and could be reordered there.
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
  readonly gateway: Gateway;
  readonly log: Log;
  readonly metrics: CommonMetrics;
  readonly node: number;
  readonly id: string;
  /** Without the token, a request reaches only the values that kvctl has written, and not those of an application. */
  readonly lacksToken: (context: Koa.Context) => boolean;
}

function keyHandlers({ gateway, node, id, metrics, lacksToken }: RouteContext): Handlers {
  async function writeKey(
    { key, body: value, query, preconditions }: Input<'putKey' | 'deleteKey'>,
    context: Koa.Context,
  ): Promise<string> {
    gateway.requireLeader(node);
    const beganMs = performance.now();
    // With `isOwnOnly`, the write is refused if the key has a value of an application.
    const write = { key, value, ...requestedWrite(query, preconditions), isOwnOnly: lacksToken(context) };
    const written = preconditions === null ? gateway.write(node, write) : writeIf(gateway, node, write, preconditions);
    const accepted = await written.catch((error) => {
      metrics.failed(gateway.servers.translateError(node, error).code);
      throw error;
    });
    const tookMs = performance.now() - beganMs;
    const { floorMs, version } = accepted;
    metrics.acknowledged(tookMs, floorMs);
    const floor = floorMs === null ? '' : `, floor;dur=${floorMs.toFixed(3)}`;
    context.set(writeHeaders(write, version, `quorum;dur=${tookMs.toFixed(3)}${floor}`));
    return writeResponse(id, write, accepted);
  }

  async function getKey({ key, query }: Input<'getKey'>, context: Koa.Context): Promise<string> {
    const { read, min_version: minVersion, timeout_ms: timeoutMs } = query;
    if (minVersion !== null || read === 'linearizable') {
      const what = minVersion === null ? 'read=linearizable' : 'min_version';
      throw new KvctlError('bad_request', `expected no ${what} with ${gateway.servers.title}, which has no such read: ask the leader`);
    }
    if (read === 'committed') gateway.requireLeader(node);
    const { primary } = gateway.roles;
    // Without the parameter `read`, the primary makes its strongest read.
    const isLocal = read === 'local';
    // True if a write of this key has timed out, and the server hides it while it still waits for its quorum.
    const isPending = gateway.hiddenKeys(node).includes(key);
    const row = await gateway.servers.awaitResponse(
      node,
      timeoutMs,
      gateway.engine.read(node, key, { primary, isLocal, isOwnOnly: lacksToken(context) }),
    );
    // The leader is checked again after the read, because a promotion may have closed it while the read was under way.
    if (read === 'committed') await gateway.requireOpenLeader(node, timeoutMs);
    const silentMs = lostContactMs(gateway.leaderSilentMs(node));
    if (row === null) throw keyNotFound(key, id, { leader_silent_ms: silentMs, ...(isPending && { pending_version: null }) });
    // A foreign value was written by an application, so kvctl's version does not identify it.
    if (!row.isForeign) context.set('etag', entityTag(formatSeq(row.seq)));
    // The value is JSON text already, so the response is built as text, by adding fields to the item.
    const itemWithoutClosingBrace = itemText(row).slice(0, -1);
    // Only a primary that hides its pending writes shows nothing but committed ones. Otherwise it is unknown.
    const committed = gateway.engine.hidesPending && node === primary ? true : null;
    return `${itemWithoutClosingBrace},"committed":${committed},"node":"${id}"${warningFields(silentMs, isPending)}}`;
  }

  async function listKeys({ query }: Input<'listKeys'>, context: Koa.Context): Promise<string> {
    const hiddenKeys = gateway.hiddenKeys(node);
    const { rows, next } = await listRows(gateway, node, { ...query, isOwnOnly: lacksToken(context) });
    const isPending = hiddenKeys.some((key) => isInPage(key, query, next));
    const silentMs = lostContactMs(gateway.leaderSilentMs(node));
    return `{"items":[${rows.map(itemText).join(',')}],"next":${JSON.stringify(next)}${warningFields(silentMs, isPending)}}`;
  }

  return { getKey, listKeys, putKey: writeKey, deleteKey: writeKey };
}

/**
 * Returns the JSON fields that warn that newer data may exist, each after a comma. `pending_version` is null if a write is pending, because
 * the database does not reveal the version of a waiting write.
 * @param silentMs the time without contact to the leader; undefined while there is contact, and null if there has been none
 */
function warningFields(silentMs: number | null | undefined, isPending: boolean): string {
  const silence = silentMs === undefined ? '' : `,"leader_silent_ms":${silentMs}`;
  return isPending ? `${silence},"pending_version":null` : silence;
}

function statusHandlers({ gateway, log, metrics, node, id, lacksToken }: RouteContext, prover: Prover): Handlers {
  let openDumps = 0;
  return {
    getProof: ({ query }) => proofFor(prover, query.challenge ?? '', id),

    getHealth: async () => {
      // Throws if the database does not respond.
      await gateway.servers.observe(node, NODE_STATUS_TIMEOUT_MS);
      const role = node === gateway.roles.primary ? 'leader' : 'follower';
      return { status: 'ok', role, node_id: id, epoch: gateway.roles.epoch } as const;
    },

    getStatus: () => gateway.status(node),

    getMetrics: async (_, context) => {
      const { primary, epoch } = gateway.roles;
      const status = node === primary ? await gateway.servers.tryObserve(node, NODE_STATUS_TIMEOUT_MS) : null;
      const replicas = status === null ? [] : await gateway.replicas(status);
      context.type = METRICS_TYPE;
      return metrics.textOf({ epoch, quorum: node === primary ? gateway.effectiveQuorum : null, replicas });
    },

    dump: async ({ query }, context) => {
      if (openDumps === MAX_DUMPS)
        throw new KvctlError('overloaded', `expected at most ${MAX_DUMPS} dumps of ${id} at once: ask again later`);
      openDumps += 1;
      context.res.once('close', () => {
        openDumps -= 1;
      });
      const partsWithRows = query.tombstones ? 'values and tombstones' : 'values';
      const text = dumpText(gateway, node, query.rows ? partsWithRows : 'none', lacksToken(context));
      // Ends the scan even if the client leaves before the body is read.
      context.res.once('close', () => void text.return(undefined));
      // Read the first chunk before sending headers, so that an early failure gets an error response. A later one aborts the stream.
      const { value: first } = await text.next();
      const body = Readable.from(prepend(first, text)).once('error', () => context.res.destroy());
      waitForSlowReader(context.res, log);
      return body;
    },
  };
}

function adminHandlers({ gateway, node, id }: RouteContext): Handlers {
  return {
    getQuorum: () => {
      gateway.requireLeader(node);
      const { quorum, effectiveQuorum } = gateway;
      return { write_quorum: quorum, previous: quorum, ...(effectiveQuorum < quorum && { effective_quorum: effectiveQuorum }) };
    },

    setQuorum: async ({ body: { write_quorum } }) => {
      gateway.requireLeader(node);
      return { write_quorum, previous: await gateway.setQuorum(write_quorum) };
    },

    getNetwork: () => gateway.networkOf(node),

    setNetwork: ({ body }) => {
      gateway.changeNetwork(node, body);
      return gateway.networkOf(node);
    },

    freezeNetwork: ({ query }) => {
      if (query.after_writes !== null) throw new KvctlError('bad_request', 'after_writes cannot be used with a database');
      return gateway.setFrozen(true);
    },

    thawNetwork: () => gateway.setFrozen(false),

    getReplicaStatus: async () => {
      gateway.requireLeader(node);
      const status = await gateway.servers.observe(node, NODE_STATUS_TIMEOUT_MS);
      const replicas = await gateway.replicas(status);
      // A promotion may have replaced the node meanwhile, and its report would then carry the epoch of its successor.
      gateway.requireLeader(node);
      return { node: id, epoch: gateway.roles.epoch, head: formatSeq(status.head), replicas };
    },

    getLogStatus: async ({ query }, context) => {
      gateway.requireLeader(node);
      return { followers: await gateway.logStatus(query.wait_ms, abortOnDisconnect(context)) };
    },

    catchUp: async ({ query }, context) => ({
      followers: await gateway.catchUp(query.timeout_ms, abortOnDisconnect(context), { skipsDelays: query.skip_delay }),
    }),

    getCatchUps: () => ({ overlapping: gateway.overlappingCatchUps }),

    // The gateway's trace is too coarse for measurements. Only live views, which sample it with `stride`, get any items.
    getTrace: ({ query: { since, stride } }) => {
      const items = stride === null ? [] : gateway.trace.sample(seqOf(since ?? ZERO), stride);
      return { now_ms: performance.now(), items, next: null };
    },

    promote: ({ body }) => gateway.promote(node, body),
  };
}

/** A stamp is a text that changes with every write of a row. `kvctl parity` uses stamps to detect the writes of other clients. */
function stampsHandler({ gateway, node }: RouteContext): Handlers {
  const stampsOf = gateway.engine.stamps?.bind(gateway.engine);
  if (stampsOf === undefined) return {};
  return {
    getStamps: async ({ body }) => {
      gateway.requireLeader(node);
      const stamps = await gateway.servers.awaitResponse(node, STAMPS_TIMEOUT_MS, stampsOf(node, body.keys));
      return { stamps: [...stamps] };
    },
  };
}

/** A snapshot records what a promoted node has before its first write, so that a scenario can count the lost writes. */
function snapshotHandlers({ snapshots }: Gateway): Handlers {
  return {
    turnSnapshotsOn: () => {
      snapshots.turnOn();
      return { is_on: true };
    },

    collectSnapshot: async () => ({ snapshot: await snapshots.collect() }),
  };
}

/** The routes of `kvctl exec`. During a hold, the replicas apply the log only while a catch-up asks for it. */
function applicationHandlers(gateway: Gateway, { leader, replica }: RolePorts): Handlers {
  return {
    hold: async ({ query }, context) => {
      const endRequest = gateway.turnHoldOn();
      try {
        const followers = await gateway.catchUp(query.timeout_ms, abortOnDisconnect(context), { skipsDelays: query.skip_delay });
        endRequest('succeeded');
        return { followers };
      } catch (error) {
        // A request that fails must have no effect, so this turns the hold off again, unless another request has confirmed or awaits it.
        endRequest('failed');
        throw error;
      }
    },

    endHold: async () => ({ was_held: await gateway.endHold() }),

    getConnections: () => ({ leader: leader.connections, replica: replica.connections }),
  };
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
