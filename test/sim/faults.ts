/**
 * What each kind of fault does to a cluster, and how it ends. Every fault is undone at its end or at the healing, whichever comes first.
 *
 * Faults that the protocol cannot survive are not injected: the node that leads or led last keeps its store, and enough nodes stay not
 * blank for a blank one to learn what it had promised. See docs/protocol.md, "Nodes that lost their data".
 */

import { majorityOf } from '../../src/lib/majority.ts';
import type { Ms } from '../../src/lib/units.ts';
import type { LinkSetting } from '../../src/store/core/network.ts';
import type { Clients } from './clients.ts';
import type { SimCluster } from './cluster.ts';
import { CRASH_POINTS, type CrashPoint, type CrashPoints } from './crash-points.ts';
import { describeFault, drawFault, type Fault, type FaultKind } from './fault.ts';
import { intruderTo } from './intruder.ts';
import type { Oracle } from './oracle.ts';
import type { SimNode } from './sim-node.ts';

const LOSS_PERCENT = 40;
const COPY_PERCENT = 60;
const REPLAYS = 8;
const BURST = 12;
const MAX_LOST_COMMITS = 6;
const RECOVERY_TIMEOUT_MS = 3000;

type Undo = () => void;

export class Faults {
  /** Numbers of those that began. */
  readonly begun: number[] = [];
  readonly #cluster: SimCluster;
  readonly #clients: Clients;
  readonly #oracle: Oracle;
  readonly #points: CrashPoints;
  /** Only these; null: all. */
  readonly #only: ReadonlySet<number> | null;
  readonly #running = new Set<Undo>();
  #isOver = false;

  constructor(cluster: SimCluster, clients: Clients, oracle: Oracle, points: CrashPoints, only: readonly number[] | null) {
    this.#cluster = cluster;
    this.#clients = clients;
    this.#oracle = oracle;
    this.#points = points;
    this.#only = only === null ? null : new Set(only);
  }

  start(): void {
    this.#plan(1, this.#cluster.now);
  }

  /** Undoes everything, and nothing begins any more. */
  heal(): void {
    this.#isOver = true;
    this.#points.disarm();
    for (const undo of [...this.#running]) undo();
    this.#cluster.wire.heal();
    for (const node of this.#cluster.nodes) {
      node.frozenUntil = 0;
      this.#restartIfBroken(node);
      this.#cluster.start(node);
    }
  }

  #plan(number: number, since: Ms): void {
    const fault = drawFault(this.#cluster.world, number, since);
    if (fault === null) return;
    this.#cluster.at(fault.at, () => {
      if (this.#isOver) return;
      if (this.#only === null || this.#only.has(number)) this.#begin(fault);
      this.#plan(number + 1, fault.at);
    });
  }

  #begin(fault: Fault): void {
    const undo = this.#apply(fault);
    if (undo === null) return;
    this.begun.push(fault.number);
    this.#cluster.say(describeFault(fault));
    this.#endLater(undo, fault.forMs);
  }

  /** Null: it cannot happen now. */
  #apply({ kind, a, b, x, forMs }: Fault): Undo | null {
    const cluster = this.#cluster;
    const { wire } = cluster;
    const [first, second] = [cluster.nodes[a] as SimNode, cluster.nodes[b] as SimNode];
    const kinds: Record<FaultKind, () => Undo | null> = {
      crash: () => this.#stop(first, false),
      stop: () => this.#shutDown(first),
      wipe: () => this.#stop(first, true),
      // Rarely, because what was lost there hides other faults.
      'wipe-most': () => (x < 0.25 ? this.#wipeMostBut(first, x) : null),
      damage: () => this.#damage(first, x),
      'older-copy': () => this.#replaceByCopy(first),
      'log-end': () => this.#loseLogEnds([x < 0.5 ? first : (cluster.leader ?? first)], x, false),
      'power-failure': () => this.#loseLogEnds([cluster.leader ?? first, first, ...(x < 0.5 ? [second] : [])], x, true),
      freeze: () => {
        cluster.freeze(first, cluster.now + forMs);
        return () => {};
      },
      'cut-one-way': () => (a === b ? null : this.#block([[a, b]])),
      'cut-off': () => this.#block(this.#allOf(a)),
      ring: () => this.#block(this.#beyondNeighbours()),
      clog: () => {
        wire.clog(a, b, cluster.now + forMs);
        return () => {};
      },
      lossy: () => {
        wire.lossPercent += LOSS_PERCENT;
        return () => {
          wire.lossPercent -= LOSS_PERCENT;
        };
      },
      copies: () => {
        wire.duplicatePercent += COPY_PERCENT;
        return () => {
          wire.duplicatePercent -= COPY_PERCENT;
        };
      },
      'slow-network': () => {
        wire.slow += 1;
        return () => {
          wire.slow -= 1;
        };
      },
      'slow-disk': () => {
        first.disk.slow += 1;
        return () => {
          first.disk.slow -= 1;
        };
      },
      'full-disk': () => this.#fill(first),
      drops: () => {
        const leader = cluster.leader ?? first;
        if (leader === second) return null;
        this.#change(leader, second, { loss: 0.5 });
        return () => this.#change(leader, second, { loss: 0 });
      },
      'frozen-network': () => {
        const leader = cluster.leader ?? first;
        cluster.drive(leader, { t: 'freeze', order: (x * 101) % 1 < 0.7 ? 'freeze' : { afterWrites: 1 + b } });
        // The burst gives the leader records that it must keep back. A scenario often replaces a leader that is frozen.
        this.#clients.burst(BURST);
        const undo = (x * 1009) % 1 < 0.3 ? this.#takeOver(first, second, x, forMs) : null;
        return () => {
          undo?.();
          cluster.drive(leader, { t: 'freeze', order: 'thaw' });
        };
      },
      partition: () => {
        this.#partition(first, second, true);
        return () => this.#partition(first, second, false);
      },
      quorum: () => {
        const isForced = x * 97 - Math.floor(x * 97) < 0.15;
        const quorum = Math.floor(x * (cluster.world.followers + 1));
        // An operator forces a low quorum to write at once.
        this.#clients.setQuorum(isForced ? Math.floor(quorum / 3) : quorum, isForced);
        if (isForced) this.#clients.burst(BURST);
        return () => {};
      },
      intruder: () => {
        cluster.calls.intrude(first, intruderTo(first, x));
        return () => {};
      },
      replay: () => {
        for (let i = 0; i < REPLAYS; i++) cluster.calls.replay((x + i / REPLAYS) % 1);
        return () => {};
      },
      burst: () => {
        this.#clients.burst(BURST);
        return () => {};
      },
      promote: () => this.#promote(first, x),
      'promote-two': () => {
        const isBegun = this.#promote(first, x) !== null;
        return this.#promote(second, (x * 7) % 1) !== null || isBegun ? () => {} : null;
      },
      takeover: () => this.#takeOver(first, second, x, forMs),
      'crash-point': () => {
        const point = CRASH_POINTS[Math.floor(x * CRASH_POINTS.length)] as CrashPoint;
        this.#points.arm(point, (node) => cluster.at(cluster.now, () => this.#crashFor(node, forMs)));
        return () => {};
      },
      'hard-state': () => this.#loseHardState(first, x),
      // Rarely, for the same reason as `wipe-most`.
      'interrupted-recovery': () => (x < 0.25 ? this.#interruptRecovery(first, x) : null),
    };
    return kinds[kind]();
  }

  /** What an operator may want: mostly just that, sometimes with a quorum of its own, by force, or only to know. */
  #promote(node: SimNode, x: number): Undo | null {
    if (!node.isRunning || this.#isOver) return null;
    const { followers } = this.#cluster.world;
    const [wish, quorum, timeout] = [(x * 101) % 1, (x * 1009) % 1, (x * 10007) % 1];
    this.#clients.promote(node, {
      isDryRun: (x * 100_003) % 1 < 0.15,
      isForced: wish > 0.8,
      gathers: wish < 0.96,
      quorum: quorum < 0.3 ? Math.floor((quorum / 0.3) * (followers + 1)) : null,
      timeoutMs: 50 + timeout * 3000,
    });
    return () => {};
  }

  /** The leader crashes or is cut off in the middle of its writes, and one of the others takes its place. */
  #takeOver(first: SimNode, second: SimNode, x: number, forMs: Ms): Undo | null {
    const { leader, now } = this.#cluster;
    if (leader === null || first === second) return null;
    const next = first === leader ? second : first;
    const undo = ((x * 53) % 1 < 0.4 ? this.#stop(leader, false) : null) ?? this.#block(this.#allOf(leader.index));
    this.#cluster.at(now + forMs / 8, () => this.#promote(next, x));
    return undo;
  }

  /** Like a fault of its own: it ends by itself, or with the healing. */
  #crashFor(node: SimNode, forMs: Ms): void {
    const undo = this.#isOver ? null : this.#stop(node, false);
    if (undo !== null) this.#endLater(undo, forMs);
  }

  #endLater(undo: Undo, forMs: Ms): void {
    const once = () => {
      if (this.#running.delete(once)) undo();
    };
    this.#running.add(once);
    this.#cluster.at(this.#cluster.now + forMs, once);
  }

  #stop(node: SimNode, isWiped: boolean): Undo | null {
    const { world } = this.#cluster;
    const forgets = isWiped || world.store === 'memory';
    if (!node.isRunning || (forgets && !this.#maySpare(node))) return null;
    this.#cluster.crash(node);
    if (isWiped && world.store === 'sqlite') this.#cluster.wipe(node);
    return () => this.#cluster.start(node);
  }

  /** Often too few nodes have data then to elect a leader. If one of them leads, it fills the others; else an operator has to force one. */
  #wipeMostBut(holder: SimNode, x: number): Undo | null {
    const { nodes, world } = this.#cluster;
    const others = nodes.filter((node) => node !== holder && node.isRunning && (x * 1009 * (node.index + 1)) % 1 < 0.8);
    const { opened } = this.#oracle.epochs;
    // An epoch that no node with data knows is forgotten, with all of its writes.
    const promised = nodes.map(({ disk }) => disk.hard?.promisedEpoch ?? 0);
    const isForgetful = (promised[holder.index] as number) < Math.max(opened, ...promised);
    if (opened === 0 || !this.#holds(holder) || this.#oracle.ledger.isOlderCopy(holder) || isForgetful) return null;
    for (const node of others) {
      this.#cluster.crash(node);
      if (world.store === 'sqlite') this.#cluster.wipe(node);
    }
    return () => {
      for (const node of others) this.#cluster.start(node);
    };
  }

  /** All nodes lose it if only their data files are restored from a backup. */
  #loseHardState(first: SimNode, x: number): Undo | null {
    const cluster = this.#cluster;
    const isIntact = (node: SimNode) => node.isRunning && this.#holds(node) && !this.#oracle.ledger.isOlderCopy(node);
    const isAll = x < 0.25 && this.#oracle.epochs.opened > 0 && cluster.nodes.every(isIntact);
    if (cluster.world.store === 'memory' || !(isAll || (first.isRunning && this.#maySpare(first)))) return null;
    const nodes = isAll ? cluster.nodes : [first];
    for (const node of nodes) {
      cluster.crash(node);
      cluster.loseHardState(node);
    }
    cluster.goals.reach(isAll ? 'all nodes lost their hard state and kept their rows' : 'a node lost its hard state and kept its rows');
    return () => {
      for (const node of nodes) cluster.start(node);
    };
  }

  #interruptRecovery(candidate: SimNode, x: number): Undo | null {
    const cluster = this.#cluster;
    const start = this.#loseLogEnds(cluster.nodes, x, false);
    if (start === null) return null;
    start();
    const force = () => {
      const wish = { isDryRun: false, isForced: true, gathers: true, quorum: null, timeoutMs: RECOVERY_TIMEOUT_MS };
      if (candidate.isRunning && !this.#isOver) this.#clients.promote(candidate, wish);
    };
    const interrupt = () => {
      if (this.#isOver || !candidate.isRunning) return;
      cluster.crash(candidate);
      cluster.start(candidate);
      cluster.goals.reach('a forced recovery was interrupted and repeated');
      force();
    };
    this.#points.arm('blank vote', () => cluster.at(cluster.now, interrupt));
    force();
    return () => {};
  }

  #damage(node: SimNode, x: number): Undo | null {
    if (this.#cluster.world.store === 'memory' || !node.isRunning || !this.#maySpare(node)) return null;
    this.#cluster.crash(node);
    node.disk.damage(x);
    return () => this.#cluster.start(node);
  }

  /** The nodes crash together. In a power failure, some of them keep their log. */
  #loseLogEnds(chosen: readonly SimNode[], x: number, isPowerLost: boolean): Undo | null {
    const cluster = this.#cluster;
    const nodes = [...new Set(chosen)].filter(({ isRunning }) => isRunning);
    if (cluster.world.store === 'memory' || nodes.length === 0 || this.#oracle.epochs.opened === 0) return null;
    for (const node of nodes) {
      cluster.crash(node);
      const chance = (x * 1009 * (node.index + 1)) % 1;
      const commits = isPowerLost ? Math.floor(chance ** 2 * MAX_LOST_COMMITS) : 1 + Math.floor(chance * MAX_LOST_COMMITS);
      if (commits > 0 && this.#keepsAnEpoch(node, commits)) cluster.loseLogEnd(node, commits, isPowerLost);
    }
    return () => {
      for (const node of nodes) cluster.start(node);
    };
  }

  /** A cluster in which no node has data of any epoch cannot continue. */
  #keepsAnEpoch(node: SimNode, commits: number): boolean {
    const isOtherIntact = this.#cluster.nodes.some((each) => each !== node && this.#holds(each) && !this.#oracle.ledger.isOlderCopy(each));
    return isOtherIntact || node.disk.epochBefore(commits) > 0;
  }

  /** Only if all the others remember that it had stored more: otherwise the loss cannot be detected. */
  #replaceByCopy(node: SimNode): Undo | null {
    if (this.#cluster.world.store === 'memory' || node.disk.hard?.blank !== false) return null;
    const copy = node.disk.copy();
    const knows = ({ disk }: SimNode) => {
      const known = disk.store.position().peers.get(node.id);
      return disk.hard?.blank === false && known?.incarnation === copy.incarnation && known.changes > copy.position.changes;
    };
    return () => {
      const others = this.#cluster.nodes.filter((each) => each !== node);
      if (!node.isRunning || !this.#maySpare(node) || node.disk.incarnation !== copy.incarnation || !others.every(knows)) return;
      this.#cluster.crash(node);
      this.#cluster.restore(node, copy);
      this.#cluster.start(node);
      this.#cluster.goals.reach('a disk was replaced by an older copy of itself');
    };
  }

  /** SIGTERM: no new writes, and in the end every waiting client gets a response. */
  #shutDown(node: SimNode): Undo | null {
    if (!node.isRunning || this.#cluster.world.store === 'memory') return null;
    const { life } = node;
    this.#cluster.drive(node, { t: 'drain' });
    return () => {
      if (node.life !== life) return;
      this.#cluster.drive(node, { t: 'stop', message: `${node.id} shuts down` });
      this.#cluster.crash(node);
      this.#cluster.start(node);
    };
  }

  /** It did not lead last, and without what it remembers enough of the others remember what they promised. */
  #maySpare(node: SimNode): boolean {
    const { followers } = this.#cluster.world;
    const { epochs, ledger } = this.#oracle;
    if (epochs.opened === 0 || node === epochs.lastLeader || node === this.#cluster.leader) return false;
    const knowing = this.#cluster.nodes.filter((each) => each !== node && this.#holds(each) && !ledger.isOlderCopy(each));
    return knowing.length >= majorityOf(followers + 1);
  }

  /** It runs or keeps its disk, and what is on it counts. */
  #holds({ isRunning, disk }: SimNode): boolean {
    const isThere = isRunning || this.#cluster.world.store === 'sqlite';
    return isThere && disk.hard?.blank === false && !disk.isDamaged() && disk.store.position().watermark.epoch > 0;
  }

  #fill(node: SimNode): Undo | null {
    if (this.#cluster.world.store === 'memory') return null;
    node.disk.failing += 1;
    return () => {
      node.disk.failing -= 1;
      if (node.disk.failing === 0) this.#restartIfBroken(node);
    };
  }

  /** A failed store is not used until the node opens it again. */
  #restartIfBroken(node: SimNode): void {
    const isBroken = node.isRunning && node.replica.storageFailure !== null;
    if (!isBroken) return;
    this.#cluster.crash(node);
    this.#cluster.start(node);
  }

  #block(directions: readonly (readonly [number, number])[]): Undo | null {
    if (directions.length === 0) return null;
    for (const [from, to] of directions) this.#cluster.wire.block(from, to);
    return () => {
      for (const [from, to] of directions) this.#cluster.wire.unblock(from, to);
    };
  }

  #allOf(a: number): (readonly [number, number])[] {
    return this.#cluster.nodes.flatMap(({ index }) => (index === a ? [] : [[a, index] as const, [index, a] as const]));
  }

  #beyondNeighbours(): (readonly [number, number])[] {
    const size = this.#cluster.nodes.length;
    return this.#cluster.nodes.flatMap(({ index: from }) =>
      this.#cluster.nodes.flatMap(({ index: to }) => {
        const steps = (from - to + size) % size;
        return steps > 1 && steps < size - 1 ? [[from, to] as const] : [];
      }),
    );
  }

  #partition(a: SimNode, b: SimNode, isPartitioned: boolean): void {
    if (a === b) return;
    const cut = isPartitioned ? 'both' : null;
    this.#change(a, b, { cut });
    this.#change(b, a, { cut });
  }

  #change(node: SimNode, to: SimNode, part: Partial<LinkSetting>): void {
    this.#cluster.drive(node, { t: 'setNetwork', change: { nodes: new Map([[to.id, part]]) } });
  }
}
