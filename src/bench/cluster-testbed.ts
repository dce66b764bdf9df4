/**
 * Carries out the steps of a plan on a cluster of kvctl: one that is made for
 * the run and removed, or one that runs and gets its settings back.
 */

import { FaultInjector } from '../cluster/injector.ts';
import { waitForParity } from '../cluster/parity.ts';
import { traitsOf } from '../databases/traits.ts';
import { warmUpWrites } from '../io/installation.ts';
import type { NetworkAnswer, ReplicaStatus } from '../store/api/api.ts';
import { runChaosStep } from './chaos-step.ts';
import { readConditions } from './conditions.ts';
import { runDataStep, runParityStep, runWaitStep } from './data-steps.ts';
import { runDurabilityStep } from './durability-step.ts';
import { type ExperimentCluster, settingsOf } from './experiment-cluster.ts';
import { measureRow, settleTimeoutMs } from './measure-step.ts';
import { LAB_LOAD } from './plan/load.ts';
import { type ExperimentPlan, type RebuildStep, rowsOf, type Step } from './plan/plan.ts';
import type { Run, StepOutcome, Testbed } from './run.ts';
import { runStaleStep } from './stale-step.ts';
import { perform, type StepContext } from './step-context.ts';
import { connectorOf } from './workload/connect.ts';
import { type LoadOutcome, type LoadSpec, runLoad } from './workload/runner.ts';

/** Opens the cluster of the plan, or for a step of the kind `cluster` the one that replaces it. */
export type OpenCluster = (instead: RebuildStep | null) => Promise<ExperimentCluster>;

/**
 * Writes before the first step, which are not measured. They warm up the programs on both sides (compiled code, connections, pages
 * of the store); otherwise the first row would look slower than the others (`npm run bench:warm-up`).
 */
const WARM_UP = { writes: 1_500, connections: 10 };
/**
 * V8 discards optimised code when it meets a new case. So the warm-up has all cases of a row: new connections, new settings, writes with
 * and without a delay, and writes that wait for all followers or for the cluster's quorum. The delays are short, so that this takes
 * little time.
 */
const WARM_UP_ROUNDS = [
  { delay: '0-3', waitsForAll: true },
  { delay: '0', waitsForAll: false },
  { delay: '0-3', waitsForAll: false },
  { delay: '0', waitsForAll: false },
  { delay: '0', waitsForAll: false },
];
/**
 * The same for a cluster whose delays must stay, for example one that other clients use. There each write
 * takes longer, so more of them are in flight. With short delays, few in flight are better: V8 optimises a
 * function after a number of calls, and a node handles all writes of a batch by one call.
 */
const WARM_UP_AS_IT_IS = { writes: 2_000, connections: 32 };
/** A follower from which the leader has heard for this long nothing is not waited for: heartbeats come twice a second. */
const SILENT_MS = 1_200;

export class ClusterTestbed implements Testbed {
  readonly isDisposable: boolean;
  readonly #openCluster: OpenCluster;
  #cluster: ExperimentCluster | null;
  #injector: FaultInjector | null = null;
  /** The network as this run set it; null before. */
  #network: NetworkAnswer | null = null;
  #run: Run | null = null;
  /** What could not be removed of clusters that were replaced. */
  readonly #failures: string[] = [];

  static async open(plan: ExperimentPlan, openCluster: OpenCluster): Promise<ClusterTestbed> {
    return new ClusterTestbed(plan, await openCluster(null), openCluster);
  }

  private constructor(plan: ExperimentPlan, cluster: ExperimentCluster, openCluster: OpenCluster) {
    this.isDisposable = plan.cluster.kind === 'own';
    this.#cluster = cluster;
    this.#openCluster = openCluster;
  }

  async prepare(run: Run): Promise<void> {
    this.#run = run;
    const { plan, signal, recorder } = run;
    const cluster = this.#cluster as ExperimentCluster;
    this.#injector = await FaultInjector.begin(cluster, signal);
    if (plan.delay !== null) await this.#injector.setNetwork({ nodes: 'followers', delay: plan.delay, loss: null });
    this.#network = { ...(await cluster.client.network(cluster.leader.url)), seed: plan.seed };
    recorder.cluster = (await readConditions(cluster)).facts;
    const { quorum } = this.#injector;
    if (rowsOf(plan).some(({ set }) => set.quorum !== null && set.quorum !== quorum)) await cluster.requireRestorable();
    await warmUp(cluster, run);
  }

  async carryOut(step: Step, run: Run): Promise<StepOutcome | null> {
    if (step.kind === 'cluster') return this.#rebuild(step, run);
    const injector = this.#injector as FaultInjector;
    const context: StepContext = { ...run, cluster: this.#cluster as ExperimentCluster, injector };
    await injector.noticeLeader();
    switch (step.kind) {
      case 'measure':
        return done(await measureRow(context, step));
      case 'stale-reads':
        return done(await runStaleStep(context, step));
      case 'durability':
        return done(await runDurabilityStep(context, step));
      case 'chaos':
        return done(await runChaosStep(context, step));
      case 'parity':
        return runParityStep(context, step);
      case 'put':
      case 'get':
      case 'del':
        return runDataStep(context, step);
      case 'wait':
        run.progress({ phase: 'waiting', text: step.title });
        return runWaitStep(context, step);
      default:
        run.progress({ phase: 'acting', text: step.title });
        return done(await perform(context, step.action));
    }
  }

  async close(hasFailed: boolean): Promise<readonly string[]> {
    const cluster = this.#cluster;
    const failures = this.#failures.splice(0);
    if (cluster !== null && this.isDisposable && (hasFailed || this.#run?.plan.kind === 'chaos')) {
      const keeping = this.#run?.keepLogs(cluster.name);
      await keeping?.catch((error: Error) => failures.push(`could not keep the logs of the nodes: ${error.message}`));
    }
    this.#cluster = null;
    const set = this.#network === null || this.#injector === null ? null : { quorum: this.#injector.quorum, network: this.#network };
    failures.push(...((await cluster?.close(set)) ?? []));
    await this.#injector?.close();
    this.#injector = null;
    return failures;
  }

  async #rebuild(step: RebuildStep, run: Run): Promise<StepOutcome> {
    this.#failures.push(...(await this.close(false)));
    run.recorder.marks.endAll(run.nowMs());
    const cluster = await this.#openCluster(step);
    this.#cluster = cluster;
    this.#injector = await FaultInjector.begin(cluster, run.signal);
    await warmUp(cluster, run);
    return { isMet: true, detail: step.title };
  }
}

function done(detail: string | null): StepOutcome | null {
  return detail === null ? null : { isMet: true, detail };
}

/**
 * Warms up the cluster, unless the plan measures no latencies. Returns when all followers have these writes, and the network is as it was.
 */
async function warmUp(cluster: ExperimentCluster, { plan, signal }: Run): Promise<void> {
  const { kind, seed } = plan;
  if (kind === 'durability' || kind === 'chaos') return;
  const [first] = rowsOf(plan);
  const { concurrency, keys, valueBytes } = first?.load ?? LAB_LOAD;
  // A database waits for the quorum that it is set to, or for no standby. A cluster
  // that others use keeps its network, also if this process is killed.
  const isFree = plan.cluster.kind === 'own' && !traitsOf(cluster.store).hasGateway;
  const { client, leader } = cluster;
  const { delays, quorum } = await readConditions(cluster);
  const before = settingsOf(await client.network(leader.url));
  const connect = await connectorOf(cluster, { quorum, delays: [] });
  const common = { phase: 'warmup', keyPrefix: cluster.keyPrefix, keys, valueBytes, seed } as const;
  const send: SendWarmUp = (load) => runLoad({ ...common, ...load, quorum: load.requestQuorum ?? quorum }, connect, { signal });
  try {
    if (isFree) await sendRounds(cluster, quorum, send);
    else {
      const connections = Math.max(concurrency, WARM_UP_AS_IT_IS.connections);
      await send({ writes: warmUpWrites() ?? WARM_UP_AS_IT_IS.writes, connections, requestQuorum: 0 });
    }
    await waitForParity(cluster, settleTimeoutMs(delays), signal);
  } finally {
    if (isFree) await client.setNetwork(leader.url, before);
  }
}

type SendWarmUp = (load: Required<Pick<LoadSpec, 'writes' | 'connections' | 'requestQuorum'>>) => Promise<LoadOutcome>;

/** Leaves the network with the delay of the last round. `quorum` is that of the cluster. */
async function sendRounds({ client, leader }: ExperimentCluster, quorum: number, send: SendWarmUp): Promise<void> {
  const heard = (await client.replicaStatus(leader.url)).replicas.filter(isHeard).length;
  const writes = Math.ceil((warmUpWrites() ?? WARM_UP.writes) / WARM_UP_ROUNDS.length);
  for (const { delay, waitsForAll } of WARM_UP_ROUNDS) {
    await client.setNetwork(leader.url, { nodes: { '*': { delay, loss: 0 } } });
    // No write may wait for a follower that is silent.
    const requestQuorum = waitsForAll || heard < quorum ? heard : null;
    const { isInterrupted } = await send({ writes, connections: WARM_UP.connections, requestQuorum });
    if (isInterrupted) return;
  }
}

function isHeard({ is_up: isUp, silent_ms: silentMs }: ReplicaStatus): boolean {
  return isUp && (silentMs ?? SILENT_MS) < SILENT_MS;
}
