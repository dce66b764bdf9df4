/** Prometheus metrics of a node. Their names, units and labels must not change, because users' dashboards depend on them. */

import { monitorEventLoopDelay } from 'node:perf_hooks';
import { Counter, Gauge, Histogram, Registry } from '@prometheus-io/client';
import type { Clock } from '../../io/clock.ts';
import type { Ms } from '../../lib/units.ts';
import type { ReplicaStatus } from '../api/api.ts';
import { replicasOf } from '../api/from-core.ts';
import type { WriteFailure, WriteSuccess } from '../core/message.ts';
import type { Replica } from '../core/replica.ts';

/** The media type of the text for Prometheus. */
export const METRICS_TYPE: string = Registry.PROMETHEUS_CONTENT_TYPE;

const LATENCY_BUCKETS_S = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5];
const LOOP_SAMPLE_MS = 100;
/** Their series start at 0, because `increase()` of Prometheus misses the first value of a series. */
const WRITE_RESULTS = [
  'ok',
  'quorum_not_met',
  'deposed',
  'version_differs',
  'not_leader',
  'not_open',
  'invalid_quorum',
  'overloaded',
  'draining',
  'storage_failed',
  'internal',
] as const;
const LINK_STATES = ['probe', 'install', 'catch-up', 'stream'] as const;

/** What a node reports of its cluster. */
export interface MetricsSource {
  readonly epoch: number;
  /** Null on a follower. */
  readonly quorum: number | null;
  /** Empty on a follower. */
  readonly replicas: readonly ReplicaStatus[];
}

/** The metrics that every node has, also those of a database behind its gateway. */
export class CommonMetrics {
  readonly registry = new Registry();
  readonly #results: Counter<'result'>;
  readonly #seconds: Histogram;
  readonly #overhead: Histogram;
  readonly #epoch: Gauge;
  readonly #quorum: Gauge;
  readonly #lagRecords: Gauge<'follower'>;
  readonly #lagSeconds: Gauge<'follower'>;
  readonly #links: Gauge<'follower' | 'state'>;

  constructor() {
    const registers = [this.registry];
    const followers = { labelNames: ['follower'] as const, registers };
    this.#results = new Counter({
      name: 'kvctl_writes_total',
      help: 'Finished writes, by result: ok or the error code.',
      labelNames: ['result'],
      registers,
    });
    for (const result of WRITE_RESULTS) this.#results.inc({ result }, 0);
    this.#seconds = new Histogram({
      name: 'kvctl_write_seconds',
      help: 'Time from accepting a successful write to its commit.',
      buckets: LATENCY_BUCKETS_S,
      registers,
    });
    this.#overhead = new Histogram({
      name: 'kvctl_write_overhead_seconds',
      help: 'Time of a successful write beyond its simulated wait.',
      buckets: LATENCY_BUCKETS_S,
      registers,
    });
    this.#epoch = new Gauge({ name: 'kvctl_epoch', help: 'Epoch that this node promised or leads.', registers });
    this.#quorum = new Gauge({ name: 'kvctl_write_quorum', help: 'Write quorum in force, on the leader.', registers });
    this.#lagRecords = new Gauge({
      name: 'kvctl_follower_lag_records',
      help: 'Accepted writes between the follower’s watermark and the head.',
      ...followers,
    });
    this.#lagSeconds = new Gauge({
      name: 'kvctl_follower_lag_seconds',
      help: 'Age of the oldest write that the follower lacks, or the time for which its position has been unknown.',
      ...followers,
    });
    this.#links = new Gauge({
      name: 'kvctl_link_state',
      help: '1 for the state that the link to the follower is in.',
      labelNames: ['follower', 'state'],
      registers,
    });
  }

  /** Returns the text for Prometheus. */
  textOf({ epoch, quorum, replicas }: MetricsSource): Promise<string> {
    this.#epoch.set(epoch);
    this.#quorum.set(quorum ?? Number.NaN);
    for (const gauge of [this.#lagRecords, this.#lagSeconds, this.#links]) gauge.reset();
    for (const { node: follower, link, lag_records: records, lag_ms: lagMs } of replicas) {
      this.#lagRecords.set({ follower }, records ?? Number.NaN);
      // A number even if the follower's position is unknown, because an alert does not fire on NaN.
      this.#lagSeconds.set({ follower }, lagMs / 1000);
      for (const state of LINK_STATES) this.#links.set({ follower, state }, state === link ? 1 : 0);
    }
    return this.registry.metrics();
  }

  /** @param floorMs the smallest latency that the simulated delays allow; null if it is unknown */
  acknowledged(quorumMs: Ms, floorMs: Ms | null): void {
    this.#results.inc(OK);
    this.#seconds.observe(quorumMs / 1000);
    if (floorMs !== null) this.#overhead.observe((quorumMs - floorMs) / 1000);
  }

  failed(code: string): void {
    this.#results.inc({ result: code });
  }
}

export class Metrics extends CommonMetrics {
  readonly #look: () => MetricsSource;
  readonly #commit: Histogram;
  readonly #loop = monitorEventLoopDelay({ resolution: LOOP_SAMPLE_MS });

  constructor(replica: Replica, clock: Clock) {
    super();
    this.#look = () => {
      const status = replica.status(clock.now());
      return { epoch: replica.epoch, quorum: status.leading?.quorum ?? null, replicas: replicasOf(status) };
    };
    this.#commit = new Histogram({
      name: 'kvctl_store_commit_seconds',
      help: 'Duration of one commit to the store.',
      buckets: LATENCY_BUCKETS_S,
      registers: [this.registry],
    });
    this.#loop.enable();
    const failover = () => replica.status(clock.now()).failover;
    gauge(
      this,
      'kvctl_failover_timeout_seconds',
      'Election timeout; 0 without automatic failover.',
      () => (failover()?.timeoutMs ?? 0) / 1000,
    );
    gauge(
      this,
      'kvctl_leader_missing_seconds',
      'For how long this node has missed its leader; 0 while it hears one.',
      () => (failover()?.missingMs ?? 0) / 1000,
    );
    gauge(this, 'kvctl_event_loop_delay_seconds', '99th percentile of the event loop delay since the last scrape.', () => {
      // The histogram has the time between two samples, so the sampling interval is subtracted.
      const seconds = Math.max(0, this.#loop.percentile(99) / 1e9 - LOOP_SAMPLE_MS / 1000);
      this.#loop.reset();
      return seconds;
    });
  }

  text(): Promise<string> {
    return this.textOf(this.#look());
  }

  wrote(result: WriteSuccess | WriteFailure): void {
    if (result.ok) this.acknowledged(result.quorumMs, result.floorMs);
    else this.failed(result.code);
  }

  committed(ms: Ms): void {
    this.#commit.observe(ms / 1000);
  }
}

const OK = { result: 'ok' };

function gauge(metrics: Metrics, name: string, help: string, value: () => number): Gauge {
  return new Gauge({
    name,
    help,
    registers: [metrics.registry],
    collect() {
      this.set(value());
    },
  });
}
