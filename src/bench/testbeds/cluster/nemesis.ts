/**
 * Carries out a schedule of faults on a real cluster and records what became of each. Jepsen calls the process that does this the
 * nemesis.
 *
 * A restarted node can need longer than planned, so two faults may overlap that the schedule had kept apart. The later fault then waits
 * for up to 2 s, and is skipped after that. This keeps the number of unavailable nodes within the limit of the schedule.
 *
 * Each fault has an action that begins it, and usually one that ends it. Its *victims* are the nodes that it takes away.
 */

import { setTimeout as delay } from 'node:timers/promises';
import type { ControlledCluster } from '../../../cluster/admin/controlled-cluster.ts';
import type { ClusterControl } from '../../../cluster/faults/control.ts';
import type { ActionResult } from '../../../cluster/faults/injector.ts';
import { type Action, describeAction, TRAITS } from '../../../cluster/model/action.ts';
import { stillMsBetween } from '../../../io/suspension.ts';
import { until } from '../../../io/wait.ts';
import { KvctlError } from '../../../lib/errors.ts';
import { formatMs } from '../../../lib/units.ts';
import type { ChaosFault } from '../../analysis/schemas/result-schema.ts';
import { type ChaosSchedule, type Episode, retargetFault, type ScheduledFault } from '../../plan/chaos-schedule.ts';

interface NemesisOptions {
  readonly cluster: ControlledCluster;
  readonly control: ClusterControl;
  readonly schedule: ChaosSchedule;
  /** With automatic failover, the leader that the schedule assumes. Null without failover, because the schedule is then always right. */
  readonly plannedLeader: string | null;
  /** Returns the time since the load began, in ms. */
  readonly nowMs: () => number;
  readonly signal: AbortSignal;
  /** Called for each action after it has taken effect. */
  readonly onAction: (action: Action, performed: ActionResult) => void;
}

/** A scheduled fault, and what has become of it so far. */
interface FaultAttempt {
  readonly episode: Episode;
  readonly fault: ScheduledFault;
  /** The leader when the fault was due. */
  readonly leader: string;
  beganMs: number | null;
  endedMs: number | null;
  /** Describes the effect; null until one was observed. */
  effect: string | null;
}

/** How long a fault waits for what prevents it, before it is left out. */
const TIMEOUT_MS = 2_000;
const POLL_MS = 20;

export class Nemesis {
  readonly #options: NemesisOptions;
  /** The results of all faults, in the order in which these ended. */
  readonly faults: ChaosFault[] = [];
  /**
   * What the faults in force have reserved, so that no other fault uses it: their victims, the links that they cut (like `n2 n3`), and
   * their kind if it allows only one fault at a time. A node that is cut off is reserved too, because it does not count for a majority.
   */
  readonly #reserved = new Set<string>();
  /** The episodes whose faults have begun, and are not undone completely. */
  readonly #inForce = new Set<Episode>();

  constructor(options: NemesisOptions) {
    this.#options = options;
  }

  /** Returns when every fault has ended, but not before `forMs`. Throws if a node did not come back. */
  async run(forMs: number): Promise<void> {
    const played = await Promise.allSettled(this.#options.schedule.episodes.map((episode) => this.#runEpisode(episode)));
    if (this.#options.signal.aborted) return;
    const broken = played.find((each) => each.status === 'rejected');
    if (broken !== undefined) throw broken.reason;
    await this.#sleepUntil(forMs).catch(() => undefined);
  }

  /** Waits until the fault of an episode is due and possible, injects it, undoes it after its duration, and records the result. */
  async #runEpisode(episode: Episode): Promise<void> {
    await this.#sleepUntil(episode.atMs);
    const leader = this.#options.cluster.leader.id;
    // After a failover, a fault that was planned for the leader must hit the new leader.
    const fault = retargetFault(episode.fault, this.#options.plannedLeader ?? leader, leader);
    const attempt: FaultAttempt = { episode, fault, leader, beganMs: null, endedMs: null, effect: null };
    const obstacle = await this.#untilPossible(fault, episode.atMs + TIMEOUT_MS);
    if (obstacle !== null) {
      this.#record(attempt, obstacle);
      return;
    }
    const reservations = [...fault.victims, ...linksOf(fault)];
    // Some kinds of faults may be in force only once at a time.
    if (TRAITS[fault.kind].isSingle) reservations.push(fault.kind);
    for (const name of reservations) this.#reserved.add(name);
    this.#inForce.add(episode);
    try {
      await this.#injectAndUndo(attempt);
      this.#record(attempt, 'no effect was seen');
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error);
      this.#record(attempt, this.#options.signal.aborted ? 'interrupted' : message);
      throw error;
    } finally {
      for (const name of reservations) this.#reserved.delete(name);
      this.#inForce.delete(episode);
    }
  }

  /** Updates `attempt` after each action, so that it shows how far the fault got if one of them throws. */
  async #injectAndUndo(attempt: FaultAttempt): Promise<void> {
    const { control, nowMs } = this.#options;
    const { episode, fault } = attempt;
    const begun = await this.#perform(fault.begin);
    if (begun.isObserved) attempt.effect = begun.detail;
    attempt.beganMs = nowMs();
    await this.#sleepUntil(attempt.beganMs + episode.forMs);
    // No effect may have been seen at the beginning, for example because the node got the fault late. So ask again before it is undone.
    if (attempt.effect === null && (await control.isInForce(fault.begin))) attempt.effect = describeAction(fault.begin);
    if (fault.end !== null) {
      const ended = await this.#perform(fault.end);
      // Some effects are known only at the end: a heal counts the messages that the partition has dropped.
      if (ended.isObserved && TRAITS[fault.begin.kind].isSeenLate) attempt.effect = ended.detail;
    }
    // A replica of a database that has diverged from its primary follows again only after a restart.
    const diverged = control.faults.restartableDiverged;
    if (diverged.length > 0) await this.#perform({ kind: 'restart', nodes: diverged.join() });
    attempt.endedMs = nowMs();
  }

  /** @param whyNoEffect is recorded if no effect was observed */
  #record({ episode, fault, leader, beganMs, endedMs, effect }: FaultAttempt, whyNoEffect: string): void {
    const result: ChaosFault = {
      kind: fault.kind,
      text: fault.text,
      nodes: fault.victims,
      of_leader: fault.victims.includes(leader),
      planned_ms: episode.atMs,
      began_ms: beganMs,
      ended_ms: endedMs,
      took_effect: effect !== null,
      effect: effect ?? whyNoEffect,
    };
    // A suspension of kvctl can explain why a fault had no effect, so it is recorded only for such a fault.
    const suspendedMs = effect === null ? this.#suspendedMsAround(episode) : 0;
    if (suspendedMs > 0) {
      const suspension = `kvctl was suspended for ${formatMs(suspendedMs)}, as when the machine sleeps`;
      this.faults.push({ ...result, effect: `${whyNoEffect}, after ${suspension}`, still_ms: suspendedMs });
      return;
    }
    this.faults.push(result);
  }

  /**
   * Returns how long kvctl was suspended since this episode, or an earlier one that is still in force, was due. After a suspension, all
   * overdue faults begin at once, and those in force end late. Both can prevent this episode.
   */
  #suspendedMsAround(episode: Episode): number {
    const earliestMs = Math.min(...[episode, ...this.#inForce].map(({ atMs }) => atMs));
    const agoMs = this.#options.nowMs() - earliestMs;
    // `nowMs` counts from the beginning of the load, but suspensions are recorded on the clock of `performance.now()`.
    return stillMsBetween(performance.now() - agoMs);
  }

  /**
   * Carries out an action. If the action only changes a setting of the nodes (`isSimulatedByNode`), its failure counts as "not observed"
   * and does not end the run, because a new leader or a restarted node gets that setting anyway.
   */
  async #perform(action: Action): Promise<ActionResult> {
    const { control, onAction } = this.#options;
    try {
      const performed = await control.perform(action);
      onAction(action, performed);
      return performed;
    } catch (error) {
      if (!TRAITS[action.kind].isSimulatedByNode || !(error instanceof KvctlError)) throw error;
      return { detail: error.message, nodes: [], pairs: [], isObserved: false };
    }
  }

  /** Waits until the fault is possible and returns null, or returns at the deadline what prevents it. */
  async #untilPossible(fault: ScheduledFault, deadlineMs: number): Promise<string | null> {
    const { nowMs, signal } = this.#options;
    let obstacle: string | null = null;
    const isPossible = () => {
      obstacle = this.#obstacleTo(fault);
      return obstacle === null;
    };
    await until(isPossible, { withinMs: deadlineMs - nowMs(), everyMs: POLL_MS, signal });
    return obstacle;
  }

  /** Returns why the fault cannot begin now, or null if it can. Never more nodes are away than the schedule allows. */
  #obstacleTo(fault: ScheduledFault): string | null {
    const { cluster, control, schedule } = this.#options;
    const { begin, victims } = fault;
    // `needs` names the node that must be available for this kind of fault: the leader, or the node that it affects.
    const { needs } = TRAITS[begin.kind];
    const away = cluster.nodes.map(({ id }) => id).filter((id) => this.#reserved.has(id) || control.faults.cannotFollow(id));
    const busy = victims.find((id) => away.includes(id));
    if (busy !== undefined) return `left out: ${busy} was not back yet`;
    if (victims.length > 0 && away.length + victims.length > schedule.maxAway) return 'left out: a majority would not be left';
    if (needs === 'its node' && 'nodes' in begin && away.includes(begin.nodes)) return `left out: ${begin.nodes} was away`;
    // Two faults must not cut the same link, because the first heal would end both.
    const taken = linksOf(fault).find((link) => this.#reserved.has(link));
    if (taken !== undefined) return `left out: the link between ${taken.replace(' ', ' and ')} was cut already`;
    if (this.#reserved.has(begin.kind)) return `left out: another fault of the kind ${begin.kind} was in force`;
    return needs === 'leader' && control.faults.cannotFollow(cluster.leader.id) ? 'left out: the leader was away' : null;
  }

  async #sleepUntil(atMs: number): Promise<void> {
    const { nowMs, signal } = this.#options;
    await delay(Math.max(0, atMs - nowMs()), undefined, { signal });
  }
}

/** Returns the links that the fault cuts, in one direction or both, each with its nodes in the order of their names. */
function linksOf({ end }: ScheduledFault): string[] {
  // A fault that cuts links ends with a `heal`, which names the two groups of nodes that it connects again.
  if (end?.kind !== 'heal') return [];
  const [some = [], others = []] = end.groups.map((group) => group.split(','));
  return some.flatMap((node) => others.map((other) => [node, other].sort().join(' ')));
}
