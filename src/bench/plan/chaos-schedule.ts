/**
 * Makes the schedule of faults for a chaos test: which fault happens to which nodes, when, and for how long. It depends only on its
 * options, so the same seed gives the same schedule.
 *
 * Invariants:
 * - At any time at most a minority of the nodes is dead, paused, cut off or still coming back. Without a majority no leader could accept
 *   writes, and the test would only wait.
 * - A node has one fault at a time.
 * - Every fault ends before the run does.
 *
 * A node is *away* while it is dead, paused or cut off.
 */

import { type Action, describeAction, type FaultKind, TRAITS } from '../../cluster/model/action.ts';
import { type DelayPlan, formatDelays } from '../../lib/delay-plan.ts';
import { majorityOf } from '../../lib/majority.ts';
import { Prng } from '../../lib/prng.ts';
import { fail, ok, type Result } from '../../lib/result.ts';
import type { Ms } from '../../lib/units.ts';

/** One fault of the schedule: it is done to the cluster, and undone at its end. */
export interface ScheduledFault {
  readonly kind: FaultKind;
  /** For people, for example `kill n3, n4`, `partition n2 | the rest`, `one-way n1 ↛ n2` or `network 0-120, loss 0.2`. */
  readonly text: string;
  readonly begin: Action;
  /** Null if nothing has to be undone. */
  readonly end: Action | null;
  /** The nodes that are unavailable meanwhile. */
  readonly victims: readonly string[];
}

/** One fault of the schedule, with its start time and its duration. */
export interface Episode {
  /** Time since the clients began. */
  readonly atMs: Ms;
  readonly forMs: Ms;
  readonly fault: ScheduledFault;
}

export interface ScheduleOptions {
  readonly seed: number;
  readonly forMs: Ms;
  readonly kinds: readonly FaultKind[];
  /** The ids of all nodes, with the leader first. */
  readonly nodes: readonly string[];
  /** The write quorum and the delays of the run, which are restored when a fault that changed them ends. */
  readonly quorum: number;
  readonly delay: DelayPlan;
  /** Whether followers are promoted unsafely: without collecting data from the other nodes. */
  readonly promotesAlone: boolean;
  /** How long a node needs to start and to catch up. Until then it counts as away. */
  readonly returnMs: Ms;
  /** How long a leader may be silent before another node takes over by itself; 0: none does. */
  readonly failoverMs: Ms;
  /** Whether a promotion stops the old leader, which needs a copy of the new one's data then, as with PostgreSQL. */
  readonly endsOldLeader?: boolean;
}

export interface ChaosSchedule {
  /** The largest number of nodes that may be away at the same time: all but a majority. */
  readonly maxAway: number;
  readonly episodes: readonly Episode[];
}

/** Time before the first fault, in which some writes are acknowledged that could be lost. */
const FIRST_FAULT_MS = 400;
const GAP_MS = { min: 250, max: 900 };
/**
 * How long nodes are away: longer than the interval of heartbeats (500 ms), so that it is noticed, and short enough for many faults in a
 * run.
 */
const OUTAGE_MS = { min: 600, max: 1_800 };
const SETTING_CHANGE_MS = { min: 800, max: 2_500 };
const HOUR_MS = 3_600_000;
/** Probability that a fault hits the leader. While the leader is away, no writes are acknowledged. */
const LEADER_PROBABILITY = 0.4;

/** Returns the schedule. Fails if the cluster has too few nodes to lose one. */
export function planSchedule(options: ScheduleOptions): Result<ChaosSchedule> {
  const maxAway = maxNodesDown(options.nodes.length);
  if (maxAway === 0) {
    return fail(`expected at least 3 nodes, so that a majority is left when one is away, got ${options.nodes.length}`);
  }
  return ok({ maxAway, episodes: new SchedulePlanner(options, maxAway).episodes() });
}

/**
 * Adapts a fault after a failover that the schedule did not foresee: `leader` leads instead of `planned`. Swaps the two ids in all
 * fields of the fault, so that a fault that was planned for the leader still hits the leader.
 */
export function retargetFault(fault: ScheduledFault, planned: string, leader: string): ScheduledFault {
  if (planned === leader) return fault;
  const replacements = new Map([
    [planned, leader],
    [leader, planned],
  ]);
  // Ids occur in texts and in lists of texts, such as `text`, `nodes` and `groups`.
  const swap = <T>(value: T): T => {
    if (typeof value === 'string') return value.replace(/\bn\d+\b/g, (id) => replacements.get(id) ?? id) as T;
    if (Array.isArray(value)) return value.map(swap) as T;
    return value;
  };
  const swapFields = <T extends object>(value: T): T =>
    Object.fromEntries(Object.entries(value).map(([name, field]) => [name, swap(field)])) as T;
  return { ...swapFields(fault), begin: swapFields(fault.begin), end: fault.end === null ? null : swapFields(fault.end) };
}

/** Returns how many of `nodes` nodes can be away while a majority is left. */
export function maxNodesDown(nodes: number): number {
  return nodes - majorityOf(nodes);
}

class SchedulePlanner {
  readonly #options: ScheduleOptions;
  readonly #maxAway: number;
  readonly #timePrng: Prng;
  readonly #kindPrng: Prng;
  readonly #victimPrng: Prng;
  readonly #settingPrng: Prng;
  readonly #planned: Episode[] = [];
  /** The node that leads at this point of the schedule. */
  #leader: string;
  /** The leaders that a promotion stopped. */
  readonly #stoppedLeaders: { readonly id: string; readonly atMs: Ms }[] = [];

  constructor(options: ScheduleOptions, maxAway: number) {
    this.#options = options;
    this.#maxAway = maxAway;
    this.#leader = options.nodes[0] as string;
    const prng = new Prng(options.seed).fork('nemesis');
    this.#timePrng = prng.fork('times');
    this.#kindPrng = prng.fork('kinds');
    this.#victimPrng = prng.fork('victims');
    this.#settingPrng = prng.fork('settings');
  }

  episodes(): Episode[] {
    const { forMs, kinds } = this.#options;
    // Each kind occurs once before any is repeated, so that short runs have all of them, too.
    let unusedKinds: FaultKind[] = [];
    for (let atMs = FIRST_FAULT_MS; forMs - atMs >= OUTAGE_MS.min; atMs += this.#drawDuration(GAP_MS)) {
      if (unusedKinds.length === 0) unusedKinds = sample(kinds, kinds.length, this.#kindPrng);
      const index = unusedKinds.findIndex((kind) => this.#isPossible(kind, atMs));
      if (index === -1) continue;
      const [kind] = unusedKinds.splice(index, 1) as [FaultKind];
      this.#planned.push(this.#drawEpisode(kind, atMs, forMs - atMs));
    }
    return this.#planned;
  }

  #drawEpisode(kind: FaultKind, atMs: Ms, remainingMs: Ms): Episode {
    // The trait `chaos` says how long a kind of fault lasts: `away` while nodes are away, `setting` while a setting is changed, and `once`
    // for no time, as a promotion does.
    const { chaos } = TRAITS[kind];
    // A failover takes up to twice `failoverMs`. With outages of up to three times that, about half of the leader's outages cause one.
    const outageRange = { ...OUTAGE_MS, max: Math.max(OUTAGE_MS.max, 3 * this.#options.failoverMs) };
    const range = chaos === 'away' ? outageRange : SETTING_CHANGE_MS;
    const forMs = chaos === 'once' ? 0 : Math.min(this.#drawDuration(range), remainingMs);
    return { atMs, forMs, fault: this.#drawFault(kind, atMs) };
  }

  /** Draws the nodes and the values of a fault. A promotion also changes the leader that later faults are planned for. */
  #drawFault(kind: FaultKind, atMs: Ms): ScheduledFault {
    const { quorum: configuredQuorum, delay, promotesAlone, endsOldLeader } = this.#options;
    switch (kind) {
      case 'quorum': {
        const quorum = this.#drawQuorum();
        return { kind, text: `quorum ${quorum}`, begin: { kind, quorum }, end: { kind, quorum: configuredQuorum }, victims: [] };
      }
      case 'network': {
        const { delay: other, loss } = this.#drawNetwork();
        const text = `network ${formatDelays(other)}, loss ${loss}`;
        return { kind, text, begin: networkAction(other, loss), end: networkAction(delay, 0), victims: [] };
      }
      case 'promote': {
        const away = this.#unavailableAt(atMs);
        const candidates = this.#followers.filter((id) => !away.has(id));
        if (endsOldLeader) this.#stoppedLeaders.push({ id: this.#leader, atMs });
        this.#leader = candidates[this.#victimPrng.int(candidates.length)] as string;
        const begin = { kind, nodes: this.#leader, isAlone: promotesAlone };
        return { kind, text: `promote ${this.#leader}`, begin, end: null, victims: [] };
      }
      case 'clock': {
        const node = this.#drawNode();
        const offsetMs = this.#settingPrng.int(2) === 0 ? HOUR_MS : -HOUR_MS;
        const text = `clock ${node} ${offsetMs < 0 ? '-' : '+'}${Math.abs(offsetMs) / HOUR_MS} h`;
        return { kind, text, begin: { kind, nodes: node, offsetMs }, end: { kind, nodes: node, offsetMs: 0 }, victims: [] };
      }
      case 'slow-disk': {
        const nodes = this.#drawNode();
        // 10 to 100 ms, in steps of 10.
        const begin = { kind, nodes, by: { kind: 'constant', value: 10 * (1 + this.#settingPrng.int(10)) } } as const;
        return { kind, text: describeAction(begin), begin, end: { kind: 'mend-disk', nodes }, victims: [] };
      }
      case 'partition':
      case 'one-way': {
        const blocksIncoming = kind === 'one-way' && this.#settingPrng.int(2) === 1;
        const { nodes, others } = this.#drawPartition(atMs);
        const sides: [string, string] = [nodes.join(), others.join()];
        const names = [nodes.join(', '), others.length === 1 ? `${others[0]}` : 'the rest'];
        // A one-way partition blocks the messages from its first group to its second. To block the messages that go to the victims, the
        // two sides are swapped.
        const groups: [string, string] = blocksIncoming ? [sides[1], sides[0]] : sides;
        const orderedNames = blocksIncoming ? names.toReversed() : names;
        const text = `${kind} ${orderedNames.join(kind === 'partition' ? ' | ' : ' ↛ ')}`;
        return { kind, text, begin: { kind, groups }, end: { kind: 'heal', groups: sides }, victims: nodes };
      }
      case 'disk': {
        const failure = this.#settingPrng.int(2) === 0 ? 'fail-write' : 'fail-fsync';
        const [node] = this.#pickVictims(atMs) as [string];
        const end = { kind: 'restart', nodes: node } as const;
        return { kind, text: `disk ${node} ${failure}`, begin: { kind, nodes: node, failure }, end, victims: [node] };
      }
      case 'kill':
      case 'pause':
      case 'restart': {
        const victims = this.#pickVictims(atMs);
        const nodes = victims.join();
        const fault = { kind, text: `${kind} ${victims.join(', ')}`, begin: { kind, nodes } };
        if (kind === 'restart') return { ...fault, end: null, victims };
        return { ...fault, end: { kind: kind === 'kill' ? 'restart' : 'resume', nodes }, victims };
      }
    }
  }

  #isPossible(kind: FaultKind, atMs: Ms): boolean {
    // A fault that only changes a setting takes no node away. It must merely not overlap with another fault of its kind.
    if (TRAITS[kind].chaos === 'setting') {
      return !this.#planned.some((each) => each.fault.kind === kind && endOf(each) >= atMs);
    }
    const away = this.#unavailableAt(atMs);
    // A majority is always available, so there is a follower to promote. A promotion counts against the limit only if it stops an old
    // leader that is still available.
    const causesNoOutage = kind === 'promote' && (!this.#options.endsOldLeader || away.has(this.#leader));
    return causesNoOutage || away.size < this.#maxAway;
  }

  get #followers(): readonly string[] {
    return this.#options.nodes.filter((id) => id !== this.#leader);
  }

  /** Returns the nodes that are away at that time or have come back less than `returnMs` before. */
  #unavailableAt(atMs: Ms): Set<string> {
    const { returnMs } = this.#options;
    const faulty = this.#planned.filter((each) => endOf(each) + returnMs > atMs).flatMap(({ fault }) => fault.victims);
    const rejoining = this.#stoppedLeaders.filter((each) => each.atMs + returnMs > atMs).map(({ id }) => id);
    return new Set([...faulty, ...rejoining]);
  }

  /** Returns either the leader alone, or one or more followers in the order of the nodes, so that at most `maxAway` nodes are away. */
  #pickVictims(atMs: Ms): string[] {
    const away = this.#unavailableAt(atMs);
    const followers = this.#followers;
    const hitsLeader = this.#victimPrng.next() < LEADER_PROBABILITY;
    if (hitsLeader && !away.has(this.#leader)) return [this.#leader];
    const available = followers.filter((id) => !away.has(id));
    const count = 1 + this.#victimPrng.int(this.#maxAway - away.size);
    const picked = sample(available, count, this.#victimPrng);
    return followers.filter((id) => picked.includes(id));
  }

  /** Returns the two sides of a partition. If the victim is a single follower, half of the partitions cut only its link to the leader. */
  #drawPartition(atMs: Ms): { nodes: string[]; others: string[] } {
    const nodes = this.#pickVictims(atMs);
    const isFromLeaderOnly = this.#victimPrng.int(2) === 0 && nodes.length === 1 && nodes[0] !== this.#leader;
    return { nodes, others: isFromLeaderOnly ? [this.#leader] : this.#options.nodes.filter((id) => !nodes.includes(id)) };
  }

  /** Returns the leader or, equally often, some follower. */
  #drawNode(): string {
    const followers = this.#followers;
    return this.#settingPrng.int(2) === 0 ? this.#leader : (followers[this.#settingPrng.int(followers.length)] as string);
  }

  /**
   * Returns a quorum other than that of the run. With 5 nodes, 2 may be away, so quorum 2 can be met during every fault. The drawn quorum
   * is at most one larger, here 3, because with a still larger one nearly all writes would time out.
   */
  #drawQuorum(): number {
    const { nodes, quorum } = this.#options;
    const maxQuorum = Math.min(nodes.length - 1, nodes.length - this.#maxAway);
    const others = Array.from({ length: maxQuorum }, (_, index) => index + 1).filter((each) => each !== quorum);
    return others[this.#settingPrng.int(others.length)] as number;
  }

  /** The longest delay is 50 to 200 ms. Half of the networks lose no messages, the others 5 to 30 %. */
  #drawNetwork(): { delay: DelayPlan; loss: number } {
    const maxDelayMs = 50 + 10 * this.#settingPrng.int(16);
    const delay: DelayPlan = { all: { kind: 'uniform', min: 0, max: maxDelayMs }, perNode: new Map() };
    const isLossless = this.#settingPrng.int(2) === 0;
    const loss = isLossless ? 0 : (1 + this.#settingPrng.int(6)) / 20;
    return { delay, loss };
  }

  #drawDuration({ min, max }: { readonly min: Ms; readonly max: Ms }): Ms {
    return min + this.#timePrng.int(max - min + 1);
  }
}

function networkAction(delay: DelayPlan, loss: number): Action {
  return { kind: 'network', change: { nodes: 'followers', delay, loss } };
}

function endOf({ atMs, forMs }: Episode): Ms {
  return atMs + forMs;
}

/** Returns up to `count` random items, each at most once, in random order. */
function sample<T>(items: readonly T[], count: number, prng: Prng): T[] {
  const left = [...items];
  const taken: T[] = [];
  while (taken.length < count && left.length > 0) taken.push(...left.splice(prng.int(left.length), 1));
  return taken;
}
