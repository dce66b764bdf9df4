/** The calls of administrators: write quorum, simulated network, followers and trace. They need the cluster's token. */
import { performance } from 'node:perf_hooks';
import type Router from '@koa/router';
import type * as z from 'zod/mini';
import { formatDistribution } from '../../../lib/distribution.ts';
import { KvctlError } from '../../../lib/errors.ts';
import type { FaultsRequest, FaultsResponse, quorumResponse, replicaStatusResponse, TraceResponse } from '../../api/api.ts';
import { replicasOf, toNetworkResponse, toTraceItem } from '../../api/from-core.ts';
import type { Status } from '../../core/status.ts';
import { formatVersion } from '../../core/version.ts';
import type { NodeContext } from '../context.ts';
import type { Runtime } from '../runtime.ts';
import { offsetWallClock, wallClockOffset } from '../wall-clock.ts';
import { delayOf, linkChangeOf, parseBody, parseNetworkBody, parseQuorumBody, schemas } from './body.ts';
import { parseTraceOptions } from './parameters.ts';
import { writeError } from './write.ts';

export function adminRoutes(router: Router, { runtime, nodeName }: NodeContext): void {
  const { replica } = runtime;

  router.get('/admin/quorum', (context) => {
    const { quorum: current } = mustLead(runtime);
    context.body = { write_quorum: current, previous: current } satisfies z.infer<typeof quorumResponse>;
  });

  router.post('/admin/quorum', async (context) => {
    const { write_quorum, force = false } = await parseQuorumBody(context.request.body);
    const result = await runtime.setQuorum(write_quorum, force);
    if (!result.ok) throw writeError(result);
    context.body = { write_quorum: result.quorum, previous: result.previous } satisfies z.infer<typeof quorumResponse>;
  });

  router.get('/admin/network', (context) => {
    context.body = toNetworkResponse(runtime.replica.network);
  });

  router.post('/admin/network', async (context) => {
    const request = await parseNetworkBody(context.request.body);
    runtime.drive({ t: 'setNetwork', change: linkChangeOf(request, [...runtime.replica.network.settings.keys()]) });
    context.body = toNetworkResponse(runtime.replica.network);
  });

  router.get('/admin/replica-status', (context) => {
    const status = runtime.replica.status(performance.now());
    mustLead(runtime);
    context.body = {
      node: nodeName(),
      epoch: status.epoch,
      head: formatVersion(status.head),
      replicas: replicasOf(status),
    } satisfies z.infer<typeof replicaStatusResponse>;
  });

  router.get('/admin/trace', (context) => {
    const { since, limit, stride } = parseTraceOptions(context.querystring);
    const followers = mustLead(runtime).followers.map(({ node }) => node);
    const rows = replica.trace(since, limit, stride ?? 1);
    const last = rows.at(-1);
    const isMore = rows.length === limit && last !== undefined && last.version.seq < replica.head.seq;
    const items = rows.map((row) => toTraceItem(row, followers));
    const next = isMore ? formatVersion(last.version) : null;
    context.body = { now_ms: performance.now(), items, next } satisfies TraceResponse;
  });
}

/** Adds the routes that shift the wall clock, and let the disk fail or be slow. They exist only with FAULT_INJECTION=on. */
export function faultRoutes(router: Router, { runtime, nodeName }: NodeContext): void {
  const faults = (): FaultsResponse => ({
    node: nodeName(),
    clock_offset_ms: wallClockOffset(),
    wall_clock_ms: Date.now(),
    disk_delay: runtime.disk.delay === null ? null : formatDistribution(runtime.disk.delay),
    storage_failure: runtime.replica.storageFailure,
  });

  router.get('/admin/faults', (context) => {
    context.body = faults();
  });

  /** Checks a member of the request, and returns what it has the node do. */
  const orders: { readonly [K in keyof FaultsRequest]-?: (value: Exclude<FaultsRequest[K], undefined>) => () => void } = {
    clock_offset_ms: (offset) => () => offsetWallClock(offset),
    disk: (failure) => {
      const { store } = runtime;
      if (store.setFault === undefined)
        throw new KvctlError('bad_request', 'expected a store on disk (STORE=sqlite), to have it fail, got one in memory');
      return () => store.setFault?.(failure === null ? null : { name: failure, pass: 1 });
    },
    disk_delay: (slowness) => {
      const delay = slowness === null ? null : delayOf(slowness);
      return () => runtime.disk.set(delay);
    },
  };

  router.post('/admin/faults', async (context) => {
    const { faultsRequest } = await schemas();
    const request = parseBody(faultsRequest, context.request.body, '{"clock_offset_ms": 3600000}');
    const members = Object.entries(request) as [keyof FaultsRequest, never][];
    // A request with one wrong member does nothing.
    const obeyed = members.map(([name, value]) => orders[name](value));
    for (const obey of obeyed) obey();
    context.body = faults();
  });
}

/** Returns what only the leader of an open epoch knows, and throws if this node is not. */
function mustLead(runtime: Runtime): NonNullable<Status['leading']> {
  runtime.assertServingLeader();
  const { leading } = runtime.replica.status(performance.now());
  if (leading === null) throw new KvctlError('not_open', 'expected an open leader');
  return leading;
}
