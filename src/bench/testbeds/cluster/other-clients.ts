/** Detects what other clients do to a running cluster during a benchmark: their writes, and their changes of its settings. */
import type { SettingsLease } from '../../../cluster/admin/settings-lease.ts';
import type { WriteTrace } from '../../../cluster/model/write-trace.ts';
import { LOG_GRACE_MS, waitForLog } from '../../../cluster/parity/log-parity.ts';
import { sleep } from '../../../io/wait.ts';
import { quantileOf } from '../../../lib/distribution.ts';
import type { Ms } from '../../../lib/units.ts';
import type { NetworkResponse } from '../../../store/api/api.ts';
import type { Sample } from '../../../store/client/sample.ts';
import { traitsOf } from '../../../traits/traits.ts';
import type { Caveat } from '../../analysis/rows/caveats.ts';
import type { PlanRun } from '../../execute/execute-plan.ts';
import { type MeasureStep, rowsOf } from '../../plan/plan.ts';
import { quorums as quorumsText } from '../../report/format.ts';
import type { ExperimentCluster } from './open-cluster.ts';
import type { RowSettings } from './row-settings.ts';

/** How long to watch for writes of other clients, such as the dashboard. A slower client is detected during the warm-up. */
const WATCH_MS: Ms = 250;
/** A delay below this quantile of its distribution, or above 1 minus it, must come from another distribution. */
const TAIL = 1e-12;
const ROUNDING_MS: Ms = 0.01;

export interface ObservedRow {
  readonly step: MeasureStep;
  readonly settings: RowSettings;
  /** The network when the load began. */
  readonly network: NetworkResponse;
  readonly trace: readonly WriteTrace[];
}

export class OtherClients {
  readonly #cluster: ExperimentCluster;
  readonly #lease: SettingsLease;
  readonly #run: PlanRun;
  #writesAtStart = 0;
  #hasWarned = false;
  /** Once true, it stays true for the later rows, because a report shows one network for all rows. */
  #isNetworkChanged = false;

  constructor(cluster: ExperimentCluster, lease: SettingsLease, run: PlanRun) {
    this.#cluster = cluster;
    this.#lease = lease;
    this.#run = run;
  }

  /** Call it before the first change of a setting. */
  async watchForWriters(): Promise<void> {
    await this.restartCount();
    await sleep(WATCH_MS, this.#run.signal);
    await this.checkWrites(0);
    if (!this.#hasWarned && (await this.#isLogGrowing())) this.#warn();
  }

  /** Makes `checkWrites` ignore all writes so far. */
  async restartCount(): Promise<void> {
    this.#writesAtStart = await this.#countWrites();
  }

  /** Warns if the leader has received more than the benchmark's own writes since the count began. */
  async checkWrites(ownWrites: number): Promise<void> {
    const writes = await this.#countWrites();
    // The benchmark of a database bypasses the gateway, which counts the writes.
    const expected = this.#writesAtStart + (traitsOf(this.#cluster.store).hasGateway ? 0 : ownWrites);
    if (!this.#hasWarned && writes > expected) this.#warn();
  }

  /** Returns a caveat for each setting with which the row has not run throughout. */
  changesIn({ step, settings, network, trace }: ObservedRow): Caveat[] {
    const planned = step.set.quorum ?? settings.quorum;
    // The trace has the quorum of each write. A database has no trace, so there only the quorums before and after the row are known.
    const used = trace.map(({ need }) => need);
    const other = [settings.quorum, ...used].find((quorum) => quorum !== planned);
    this.#isNetworkChanged ||= this.#lease.isNetworkChanged(network);
    const caveats: Caveat[] = [];
    if (other !== undefined) caveats.push({ code: 'quorum_changed', from: planned, to: other });
    if (this.#isNetworkChanged || hasOtherDelays(trace, settings)) caveats.push({ code: 'network_changed' });
    return caveats;
  }

  async #countWrites(): Promise<number> {
    const { client, leader } = this.#cluster;
    const network = await client.network(leader.url);
    return network.writes_since_seed;
  }

  /**
   * Returns true if clients write to a database directly. The gateway does not count their writes, which show only in the replication log.
   * An idle database also adds a record every few seconds, so a follower must be behind again right after it has caught up.
   */
  async #isLogGrowing(): Promise<boolean> {
    const { client, leader, store } = this.#cluster;
    if (!traitsOf(store).hasGateway) return false;
    const behindAtFirst = await this.#followersBehind();
    if (behindAtFirst.length === 0) return false;
    const logs = (await waitForLog(client, leader, LOG_GRACE_MS, this.#run.signal)) ?? [];
    const caughtUp = logs.filter(({ state }) => state === 'applied');
    const behindAfterWait = await this.#followersBehind();
    return caughtUp.some(({ node }) => behindAfterWait.includes(node));
  }

  async #followersBehind(): Promise<string[]> {
    const { client, leader } = this.#cluster;
    const { replicas } = await client.replicaStatus(leader.url);
    return replicas.filter((replica) => replica.is_up && replica.is_behind).map(({ node }) => node);
  }

  #warn(): void {
    const { plan, warn } = this.#run;
    const quorums = quorumsText(rowsOf(plan).map(({ quorum }) => quorum));
    const settings = plan.delay === null ? quorums : `${quorums} and these delays`;
    warn(`other clients are writing to this cluster: during the run, their writes get ${settings}, too`);
    this.#hasWarned = true;
  }
}

/** Returns the trace without the writes of other clients. A failed write has no version in the samples, so any that failed may be ours. */
export function ownTrace(trace: readonly WriteTrace[], samples: readonly Sample[]): WriteTrace[] {
  const versions = new Set(samples.filter(({ op }) => op === 'put').map(({ version }) => version));
  const hasFailedWrites = versions.has(null);
  return trace.filter(({ version, acknowledgedMs }) => versions.has(version) || (hasFailedWrites && acknowledgedMs === null));
}

/** Returns true if the trace has a delay that the row's distribution for that follower practically cannot produce. */
function hasOtherDelays(trace: readonly WriteTrace[], { delays }: RowSettings): boolean {
  return [...delays].some(([id, distribution]) => {
    const shortestMs = quantileOf(distribution, TAIL) - ROUNDING_MS;
    const longestMs = quantileOf(distribution, 1 - TAIL) + ROUNDING_MS;
    const drawn = trace.flatMap(({ followers }) => followers[id]?.delayMs ?? []);
    return drawn.some((delayMs) => delayMs < shortestMs || delayMs > longestMs);
  });
}
