/** The HTTP server of a node. One Koa application serves all of its requests, except the upgrade to a replication stream. */

import type { IncomingMessage, Server } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type Koa from 'koa';
import { adviseSetting, type SettingPlace } from '../../lib/setting-advice.ts';
import { DIALECTS } from '../api/labs/all.ts';
import { conditionHeaders } from '../api/misplaced-conditions.ts';
import { maxBodyBytes } from '../api/value.ts';
import { Prover } from '../handshake/proof.ts';
import { receiverCheck } from './addressed.ts';
import { createApiApp, ROUTE_HINT } from './api-app.ts';
import { createApiServer } from './api-server.ts';
import { authorizer, hostChecker, proofFor } from './auth.ts';
import { Bodies } from './body.ts';
import { BrokenRequests } from './broken-requests.ts';
import type { NodeConfig } from './config.ts';
import { errorFor, type NodeContext, type NodeParts } from './context.ts';
import { DialectRoutes, isNative } from './dialect.ts';
import type { Handlers } from './operation-routes.ts';
import { refuseOtherProtocols } from './other-protocol.ts';
import { asKvctlError, nativeErrorFormat } from './response.ts';
import { adminHandlers, faultHandlers } from './routes/admin.ts';
import { internalRoutes } from './routes/internal.ts';
import { kvHandlers } from './routes/kv.ts';
import { promoteHandlers } from './routes/promote.ts';
import { statusHandlers } from './routes/status.ts';
import { isForStream, streamReceiver } from './stream-receiver.ts';
import { Streams } from './streams.ts';

/**
 * How many bytes of request bodies may be in memory at once, counted separately for clients
 * and for other nodes. The limit is higher if the settings allow a single body that is larger.
 */
const MIN_BODY_BUDGET_BYTES = 64 * 1024 * 1024;

/** @param middleware runs in front of the node's own middleware */
export function createApp(parts: NodeParts, middleware: readonly Koa.Middleware[]): Server {
  const { config, runtime, log } = parts;
  const { window, batchBytes } = config.limits;
  const bodyBudgetBytes = Math.max(MIN_BODY_BUDGET_BYTES, 4 * maxBodyBytes(config.maxValueBytes), 4 * window * batchBytes);
  const prover = config.token === null ? null : new Prover(config.token);
  const node: NodeContext = {
    ...parts,
    authorize: authorizer(config.token, prover, config.managedCluster),
    checkReceiver: receiverCheck(runtime, log),
    bodies: new Bodies(bodyBudgetBytes),
    peerBodies: new Bodies(bodyBudgetBytes),
    streams: new Streams(log),
  };
  const dialect = config.dialect === null ? null : new DialectRoutes(config.dialect, node);
  const formatError = dialect?.formatError ?? nativeErrorFormat;
  const brokenRequests = new BrokenRequests(formatError);
  const checkHost = hostChecker(config, () => runtime.replica.members);
  const app = koaApp(node, prover, dialect);
  app.middleware.unshift(...middleware);
  const server = createApiServer({
    checkHost,
    brokenRequests,
    requestTimeoutMs: config.requestTimeoutMs,
    formatErrorOf: (request) => (isNative(request) ? nativeErrorFormat : formatError),
    mayOverlap: arePuts,
    isUpgrade: isForStream,
    serve: app.callback(),
  });
  // Node 24.0 to 24.8 lacks `shouldUpgradeCallback`, so it accepts no replication stream. The leader then sends ordinary requests.
  if (!/^24\.[0-8]\./.test(process.versions.node)) server.on('upgrade', upgradeHandler(node, checkHost, brokenRequests));
  return server;
}

function koaApp(node: NodeContext, prover: Prover | null, dialect: DialectRoutes | null): Koa {
  const handlers = {
    ...proofHandler(prover, node),
    ...statusHandlers(node),
    ...kvHandlers(node),
    ...adminHandlers(node),
    ...promoteHandlers(node),
    ...(node.config.hasFaultInjection && faultHandlers(node)),
  };
  return createApiApp(handlers, {
    bodies: node.bodies,
    maxValueBytes: node.config.maxValueBytes,
    beforeRoutes: [...(dialect === null ? [] : [dialect.middleware()]), refuseOtherProtocols(node)],
    addInternalRoutes: (router) => internalRoutes(router, node),
    authorize: node.authorize,
    errorFor: (thrown) => errorFor(thrown, node.log),
    formatRouteError: dialect?.formatError ?? nativeErrorFormat,
    hintFor: (path) => `${dialect === null ? ROUTE_HINT : `this node answers ${dialect.routeList}`}${dialectHint(path, node.config)}`,
  });
}

/** Returns the handler for HTTP upgrades, which turns a leader's connection into a replication stream. */
function upgradeHandler(node: NodeContext, checkHost: ReturnType<typeof hostChecker>, brokenRequests: BrokenRequests) {
  const receiveStream = streamReceiver(node);
  return (request: IncomingMessage, socket: Duplex, head: Buffer): void => {
    try {
      const hostError = checkHost(request.headers.host);
      if (hostError !== null) throw hostError;
      receiveStream(request, socket as Socket, head);
    } catch (thrown) {
      brokenRequests.refuse(socket, asKvctlError(thrown));
    }
  };
}

/** A request for the proof that is addressed to another node is rejected. */
function proofHandler(prover: Prover | null, { runtime: { replica }, checkReceiver }: NodeContext): Handlers {
  return {
    getProof: ({ query }, { req }) => {
      const challenge = query.challenge ?? '';
      // Only a request with the token may give a node its name. Until then, it accepts any name.
      if (replica.isUnnamed) return proofFor(prover, challenge, query.node ?? replica.nodeId);
      checkReceiver(req, query.node ?? undefined);
      return proofFor(prover, challenge, replica.nodeId);
    },
  };
}

/** Names the lab assignments whose API has a path that this node lacks. */
function dialectHint(path: string, { dialect: served, managedCluster, store }: NodeConfig): string {
  const matches = (pattern: string) => (pattern.includes('{') ? path.startsWith(pattern.slice(0, pattern.indexOf('{'))) : path === pattern);
  const names = [...DIALECTS.values()]
    .filter(({ name, write, read, dump }) => name !== served?.name && [write, read, dump].some((call) => call && matches(call.path)))
    .map(({ name }) => name);
  if (names.length === 0) return '';
  const place: SettingPlace = managedCluster === null ? { kind: 'external' } : { kind: 'running', store };
  return `. This path exists with DIALECT=${names.join(' or ')}: ${adviseSetting(`DIALECT=${names[0]}`, place)}`;
}

/** Plain PUTs may overlap, because each gets its version as soon as its body has arrived, which keeps them in order. */
function arePuts(earlier: IncomingMessage, request: IncomingMessage): boolean {
  return [earlier, request].every(({ method, headers }) => method === 'PUT' && conditionHeaders(headers).length === 0);
}
