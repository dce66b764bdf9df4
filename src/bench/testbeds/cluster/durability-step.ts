/**
 * Runs the trials of one quorum, which show how often an acknowledged write is lost with its leader.
 *
 * The leader, n1, starts with a failpoint: it exits right after it has passed the response to a certain write to its socket,
 * before it can send anything else. A follower is then promoted and asked for that write. n1 restarts as a follower, rolls back
 * what the new leader does not have, and is promoted for the next trial. The primary of a real database has no failpoints, and is
 * killed when the response arrives.
 *
 * A trial counts only if the write was acknowledged and n1 ended by itself. Anything else ends the run with an error.
 *
 * The `way` of a trial is its kind of promotion. In a `safe` one, the follower first collects the writes of the other nodes. With `alone`,
 * it is forced to lead with only its own data.
 */

import { driverOf, observeNodes } from '../../../cluster/drivers/select-driver.ts';
import type { NodeEnvironments } from '../../../cluster/lifecycle/options.ts';
import { restart } from '../../../cluster/lifecycle/restart.ts';
import type { NodeAddress } from '../../../cluster/state/cluster-state.ts';
import { loadState } from '../../../cluster/state/state-file.ts';
import { awakeNow } from '../../../io/suspension.ts';
import { until } from '../../../io/wait.ts';
import { KvctlError } from '../../../lib/errors.ts';
import type { NodeStatus, PromoteResponse, WriteResponse } from '../../../store/api/api.ts';
import { isStreaming } from '../../../store/api/lag.ts';
import { traitsOf } from '../../../traits/traits.ts';
import type { DurabilityTrial } from '../../analysis/durability.ts';
import type { DurabilityStep, PlannedTrial } from '../../plan/plan.ts';
import type { StepContext } from './step-context.ts';

/** Writes that warm up the restarted leader and tell the followers its quorum. The leader ends after the write that follows them. */
const WARM_UP_WRITES = 20;
const FAILPOINT: NodeEnvironments = { n1: { FAILPOINT: `after-reply:${WARM_UP_WRITES + 1}` } };
/** How long to wait at most for any single condition, such as all links streaming or n1 having ended. */
const TIMEOUT_MS = 20_000;
const POLL_MS = 5;

/** Returns a sentence about the lost writes, or null if the run was interrupted. */
export async function runDurabilityStep(context: StepContext, step: DurabilityStep): Promise<string | null> {
  const { recorder, signal } = context;
  const lost = { alone: 0, safe: 0 };
  let refused = 0;
  // Each trial ends by restarting n1 with its failpoint, so only the first trial needs this restart. A database has no failpoint.
  if (!traitsOf(context.cluster.store).hasGateway) await restartWithFailpoint(context, []);
  for (const [i, planned] of step.trials.entries()) {
    if (signal.aborted) return null;
    const progressPrefix = i === 0 ? '' : `${i} of ${step.trials.length} trials done; `;
    const reportProgress = (text: string): void => context.progress({ phase: 'acting', text: `${progressPrefix}${text}` });
    const trial = await new Trial(context, step, planned, reportProgress).run();
    if (signal.aborted) return null;
    if (trial.fate === 'lost') lost[trial.way] += 1;
    if (trial.fate === 'refused') refused += 1;
    recorder.recordTrial(trial);
    await context.keep({ row: step.step, trials: [trial] });
  }
  // Half of the trials promote unsafely (`alone`), and half safely.
  const trialsPerWay = step.trials.length / 2;
  const refusals = refused === 0 ? '' : ` (${refused} refused)`;
  return `lost unsafely ${lost.alone} of ${trialsPerWay}, safely ${lost.safe} of ${trialsPerWay - refused}${refusals}`;
}

/** Restarts n1 with its failpoint. Also restarts `others`, the nodes of a database that need a new copy of the data. */
function restartWithFailpoint({ cluster, control, signal }: StepContext, others: readonly string[]): Promise<unknown> {
  const { name, engines, entry, waitTimeoutMs, nodes } = cluster;
  const [first] = nodes as [NodeAddress, ...NodeAddress[]];
  const ids = [...new Set([first.id, ...others])];
  return restart(name, ids, {
    force: true,
    engines,
    signal,
    entry,
    waitTimeoutMs,
    environment: FAILPOINT,
    network: () => control.settings.current,
  });
}

class Trial {
  readonly #context: StepContext;
  readonly #step: DurabilityStep;
  readonly #planned: PlannedTrial;
  readonly #reportProgress: (text: string) => void;
  /** The node n1, which leads at the beginning and at the end of each trial. */
  readonly #leader: NodeAddress;
  readonly #followers: readonly NodeAddress[];
  readonly #promoted: NodeAddress;
  readonly #key: string;

  constructor(context: StepContext, step: DurabilityStep, planned: PlannedTrial, reportProgress: (text: string) => void) {
    this.#context = context;
    this.#step = step;
    this.#planned = planned;
    this.#reportProgress = reportProgress;
    const [leader, ...followers] = context.cluster.nodes as [NodeAddress, ...NodeAddress[]];
    this.#leader = leader;
    this.#followers = followers;
    this.#promoted = followers.find(({ id }) => id === planned.promoted) as NodeAddress;
    this.#key = `quorum-${planned.quorum}-${planned.way}-${planned.trial}`;
  }

  async run(): Promise<DurabilityTrial> {
    const { way, promoted } = this.#planned;
    const { settings } = this.#context.control;
    const withoutDelays = settings.current;
    await this.#prepare();
    const { response, latencyMs } = await this.#writeAndCrashLeader();
    const heldBy = await this.#findHolders();
    // The leader has ended, and gets the table when it starts again.
    await settings.restoreLinks(withoutDelays, [promoted]);
    this.#reportProgress(`promoting ${promoted} ${way === 'safe' ? 'safely' : 'alone'}`);
    const beganMs = awakeNow();
    const promotion = await this.#promote();
    const promoteMs = awakeNow() - beganMs;
    if (way === 'alone' && promotion === null) throw unexpected(`${promoted} to lead by force`, 'it refused');
    const fate = promotion === null ? 'refused' : await this.#checkWriteSurvived();
    const hasWriteAfterRestart = await this.#restoreLeader(promotion);
    return {
      ...this.#planned,
      key: this.#key,
      version: response.version,
      latency_ms: latencyMs,
      held_by: heldBy,
      fate,
      is_back: hasWriteAfterRestart,
      recovered: promotion?.recovered ?? null,
      promote_ms: promoteMs,
    };
  }

  /**
   * Restarts n1 and makes it the leader again. If the promotion was refused, n1 still is the leader; then this returns whether it has the
   * write, otherwise null.
   */
  async #restoreLeader(promotion: PromoteResponse | null): Promise<boolean | null> {
    this.#reportProgress('starting n1 again');
    // `missing` names the nodes that do not follow the new leader, such as those of a database that need a new copy of the data.
    await restartWithFailpoint(this.#context, promotion?.missing ?? []);
    if (promotion === null) return this.#hasWrite(this.#leader, 'committed');
    this.#reportProgress('promoting n1 back');
    const { client, name, engines, waitTimeoutMs } = this.#context.cluster;
    const { missing } = await client.promote(this.#leader.url, { quorum: this.#step.quorum });
    if (missing.length > 0) await restart(name, missing, { engines, signal: this.#context.signal, waitTimeoutMs });
    return null;
  }

  /** Waits until all nodes have the same data and know the quorum, and then sets the delays and the seed of this trial. */
  async #prepare(): Promise<void> {
    const { client } = this.#context.cluster;
    const { quorum, seed, trial, way } = this.#planned;
    this.#reportProgress(`trial ${trial + 1} ${way}: getting ready`);
    await client.setQuorum(this.#leader.url, quorum);
    await this.#waitUntil('n1 to lead with all links streaming', async () => isReady(await client.status(this.#leader.url), quorum));
    for (let i = 0; i < WARM_UP_WRITES; i++) await client.put(this.#leader.url, 'warm-up', `${i}`);
    await this.#waitUntil(`every node to be in sync and to have quorum ${quorum}`, () => this.#areAllInSync());
    const { settings } = this.#context.control;
    await settings.setNetwork({ nodes: 'followers', delay: this.#step.delay, loss: null });
    await settings.restartSequence(seed);
  }

  async #areAllInSync(): Promise<boolean> {
    const { client, nodes } = this.#context.cluster;
    const all = await Promise.all(nodes.map(({ url }) => client.status(url)));
    // `head` is the newest version of the leader. A node has all writes up to its `watermark`.
    const head = all.find(({ node }) => node === this.#leader.id)?.head;
    // `k_min` is the smallest quorum among the writes that some node may still lack.
    return all.every(({ watermark, k_min }) => watermark === head && k_min === this.#planned.quorum);
  }

  async #writeAndCrashLeader(): Promise<{ readonly response: WriteResponse; readonly latencyMs: number }> {
    const { client, name, store } = this.#context.cluster;
    const state = loadState(name);
    const leaderProcesses = (await observeNodes(state)).filter(({ node }) => node.id === this.#leader.id);
    this.#reportProgress('writing');
    const beganMs = awakeNow();
    const response = await client.put(this.#leader.url, this.#key, JSON.stringify(this.#key));
    const latencyMs = awakeNow() - beganMs;
    // A real database has no failpoint, so it is killed.
    if (traitsOf(store).hasGateway) {
      const driver = await driverOf(state, this.#context.cluster.engines);
      await driver.kill(leaderProcesses, 'SIGKILL');
    }
    await this.#waitUntil('n1 to die at its answer', async () => {
      const observed = await observeNodes(loadState(name));
      return observed.find(({ node }) => node.id === this.#leader.id)?.state === 'stopped';
    });
    return { response, latencyMs };
  }

  async #findHolders(): Promise<string[]> {
    const held = await Promise.all(this.#followers.map((node) => this.#hasWrite(node, 'local')));
    return this.#followers.filter((_, i) => held[i]).map(({ id }) => id);
  }

  async #checkWriteSurvived(): Promise<'kept' | 'lost'> {
    return (await this.#hasWrite(this.#promoted, 'committed')) ? 'kept' : 'lost';
  }

  async #hasWrite({ url }: NodeAddress, read: 'local' | 'committed'): Promise<boolean> {
    try {
      const { value } = await this.#context.cluster.client.get(url, this.#key, { read });
      if (value === this.#key) return true;
      throw unexpected(`${JSON.stringify(this.#key)} at ${url} to be what was written`, JSON.stringify(value));
    } catch (error) {
      if (error instanceof KvctlError && error.code === 'key_not_found') return false;
      throw error;
    }
  }

  /** Promotes the follower. Returns null if the node refused, because an acknowledged write could have been lost. */
  async #promote(): Promise<PromoteResponse | null> {
    const { quorum, way } = this.#planned;
    const unsafeOptions = way === 'alone' ? ({ force: true, gather: 'none' } as const) : {};
    try {
      return await this.#context.cluster.client.promote(this.#promoted.url, { quorum, ...unsafeOptions });
    } catch (error) {
      if (error instanceof KvctlError && error.code === 'not_lossless') return null;
      throw error;
    }
  }

  /** Waits until the condition holds. A call that throws counts as false. Throws `not_ready` when the time is over. */
  async #waitUntil(what: string, condition: () => Promise<boolean>): Promise<void> {
    const pollOptions = { withinMs: TIMEOUT_MS, everyMs: POLL_MS, signal: this.#context.signal };
    const held = await until(() => condition().catch(() => false), pollOptions);
    if (held === null) throw new KvctlError('not_ready', `expected ${what} within ${TIMEOUT_MS / 1000} s`);
  }
}

function isReady({ role, phase, write_quorum: current, replicas }: NodeStatus, quorum: number): boolean {
  const areStreaming = replicas.every(isStreaming);
  return role === 'leader' && phase === 'open' && current === quorum && areStreaming;
}

function unexpected(expected: string, got: string): KvctlError {
  return new KvctlError('internal', `expected ${expected}, got ${got}`);
}
