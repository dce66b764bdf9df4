/**
 * N+1 replicas of the core on a virtual clock, wire and disks, driven by the same loop as in a node (src/store/core/drive.ts).
 *
 * Nothing here judges (oracle.ts) or decides what breaks when (faults.ts). Invariant: all chance comes from streams of the seed, one per concern.
 */

import { EventQueue, onGrid } from '../../src/cluster/simulation/event-queue.ts';
import { newReplica } from '../../src/cluster/simulation/new-replica.ts';
import { Prng } from '../../src/lib/prng.ts';
import type { Ms } from '../../src/lib/units.ts';
import { Drive } from '../../src/store/core/drive.ts';
import type { Effect, Input, NodeId, PutInput, StoredRows } from '../../src/store/core/message.ts';
import type { Member } from '../../src/store/core/record.ts';
import type { Version } from '../../src/store/core/version.ts';
import type { Persisted } from '../../src/store/node/store/store.ts';
import { Calls } from './calls.ts';
import { type Copy, Disk, type Frame } from './disk.ts';
import { drawEnvironment } from './environment.ts';
import type { Goals } from './goals.ts';
import type { Observer } from './observer.ts';
import { RollingHash } from './rolling-hash.ts';
import type { ClusterView, SimNode } from './sim-node.ts';
import { must } from './violation.ts';
import { Wire } from './wire.ts';
import type { World } from './world.ts';

export class SimCluster implements ClusterView {
  readonly world: World;
  readonly nodes: readonly SimNode[];
  readonly wire: Wire;
  readonly goals: Goals;
  readonly hash = new RollingHash();
  /** Messages, disks, timers, clients and faults that did something. */
  events = 0;
  readonly #schedule = new EventQueue();
  /** All nodes at their present addresses. */
  #members: readonly Member[];
  readonly #observers: readonly Observer[];
  readonly #disks: Prng;
  readonly #calls: Calls;

  constructor(world: World, observers: readonly Observer[], goals: Goals) {
    this.world = world;
    this.goals = goals;
    this.#observers = observers;
    const prng = new Prng(world.seed);
    this.wire = new Wire(world, prng.fork('wire'));
    this.#disks = prng.fork('disks');
    this.#calls = new Calls(this, observers);
    this.#members = Array.from({ length: world.followers + 1 }, (_, i) => ({ id: `n${i + 1}`, url: `http://n${i + 1}` }));
    this.nodes = this.#members.map(({ id }, index) => {
      const disk = new Disk(`${id}-disk0`);
      const replica = newReplica(world, this.#members, disk, { id, life: 0, rows: disk.store });
      const never = Number.POSITIVE_INFINITY;
      const environment = { quorum: world.quorum, members: this.#members };
      return {
        id,
        index,
        disk,
        replica,
        drive: new Drive(replica, () => null),
        environment,
        life: 0,
        isRunning: false,
        startedAt: 0,
        frozenUntil: 0,
        wakeAt: never,
        isTurnDue: false,
      };
    });
    for (const observer of observers) observer.watches?.(this);
  }

  get now(): Ms {
    return this.#schedule.now;
  }

  get leader(): SimNode | null {
    let best: SimNode | null = null;
    for (const node of this.nodes) {
      const { role, epoch, leader, phase } = node.replica;
      if (!node.isRunning || role !== 'leader') continue;
      // A leader without responses may be stuck in an old epoch while another one serves.
      const isOpen = phase === 'open';
      const wasOpen = best?.replica.phase === 'open';
      const isMore = best === null || epoch > best.replica.epoch || (epoch === best.replica.epoch && leader !== null);
      if (isOpen === wasOpen ? isMore : isOpen) best = node;
    }
    return best;
  }

  node(id: NodeId): SimNode {
    return this.nodes[Number(id.slice(1)) - 1] as SimNode;
  }

  /** An event that does not belong to a node. */
  at(time: Ms, run: () => void): void {
    this.#schedule.push(time, () => {
      this.events += 1;
      run();
    });
  }

  /** The next event; false if nothing will ever happen. */
  next(): boolean {
    return this.#schedule.next();
  }

  /** Hands the inputs over together; the turn follows at once or a little later. A node that is down hears nothing. */
  drive(node: SimNode, ...inputs: readonly Input[]): void {
    if (!node.isRunning) return;
    for (const input of inputs) node.drive.take(this.now - node.startedAt, input);
    const { turnMs } = this.world;
    if (turnMs === 0) return this.#turn(node);
    if (node.isTurnDue) return;
    node.isTurnDue = true;
    const { life } = node;
    this.later(node, this.now + turnMs, () => {
      if (node.life !== life || !node.isRunning) return;
      node.isTurnDue = false;
      this.#turn(node);
    });
  }

  start(node: SimNode): void {
    if (node.isRunning) return;
    node.life += 1;
    if (this.world.store === 'memory') node.disk.wipe(`${node.id}-life${node.life}`);
    if (node.disk.isDamaged()) {
      // A node does not start with damaged rows, and an operator then removes its data.
      this.wipe(node);
      this.goals.reach('a node found a damaged row and was filled again');
    }
    node.disk.syncMark();
    node.isRunning = true;
    node.startedAt = onGrid(this.now);
    node.frozenUntil = 0;
    node.wakeAt = Number.POSITIVE_INFINITY;
    node.isTurnDue = false;
    const needsNodes = node.disk.hard === null && (node.index === 0 || this.nodes.every(({ disk }) => disk.hard?.blank !== false));
    node.environment = drawEnvironment(this.world, this.#members, { index: node.index, life: node.life, needsNodes });
    this.#members = this.#members.map((member) => node.environment.members.find(({ id }) => id === member.id) ?? member);
    node.replica = newReplica(this.world, this.#members, node.disk, { ...node, rows: this.#rowsOf(node) });
    node.drive = this.#driveOf(node);
    for (const observer of this.#observers) observer.lived?.(node, 'started');
    this.drive(node);
  }

  /** Stops the node without warning. Of what its disk had not finished, a prefix is there afterwards. */
  crash(node: SimNode): void {
    if (!node.isRunning) return;
    node.isRunning = false;
    for (const observer of this.#observers) observer.lived?.(node, 'crashed');
    let isKept = this.world.store === 'sqlite';
    for (const frame of [...node.disk.frames]) {
      isKept &&= this.#disks.next() < 0.5;
      if (isKept) this.#sync(node, frame, true);
      else {
        node.disk.drop();
        const isTorn = this.world.store === 'sqlite' && this.#disks.next() < 0.5;
        for (const observer of this.#observers) observer.lost?.(node, frame, isTorn);
      }
    }
    this.#calls.broken(node);
  }

  /** Its data directory is gone; with `store: memory` every start does that. */
  wipe(node: SimNode): void {
    node.disk.wipe(`${node.id}-disk${node.life}`);
    for (const observer of this.#observers) observer.lived?.(node, 'wiped');
  }

  /** Its data directory is replaced by an older copy of itself. */
  restore(node: SimNode, copy: Copy): void {
    node.disk.restore(copy);
    for (const observer of this.#observers) observer.lived?.(node, 'restored');
  }

  /** Its newest commits are gone; see `Disk.loseLogEnd`. */
  loseLogEnd(node: SimNode, commits: number, isPowerLost: boolean): void {
    node.disk.loseLogEnd(commits, isPowerLost);
    for (const observer of this.#observers) observer.lived?.(node, 'truncated');
  }

  /** Only its data file is left. */
  loseHardState(node: SimNode): void {
    node.disk.loseHardState(`${node.id}-disk${node.life}`);
    for (const observer of this.#observers) observer.lived?.(node, 'lost its hard state');
  }

  /** SIGSTOP until then. */
  freeze(node: SimNode, until: Ms): void {
    node.frozenUntil = Math.max(node.frozenUntil, until);
  }

  get calls(): Calls {
    return this.#calls;
  }

  say(text: string): void {
    for (const observer of this.#observers) observer.said?.(text);
  }

  /** Does so when the node is not frozen; not counted as an event unless `run` counts it. */
  later(node: SimNode, at: Ms, run: () => void): void {
    this.#schedule.push(at, () => {
      if (node.isRunning && node.frozenUntil > this.now) {
        this.goals.reach('a node was frozen and went on');
        this.later(node, node.frozenUntil, run);
      } else run();
    });
  }

  #turn(node: SimNode): void {
    node.drive.turn(this.now - node.startedAt);
    const wake = onGrid(Math.min(node.replica.nextDelayDeadline(), node.replica.nextTimerDeadline()) + node.startedAt);
    must(wake > this.now, 'core', () => `${node.id} needs a turn at ${wake} although it had its turn at ${this.now}: it would spin`);
    if (wake === node.wakeAt) return;
    node.wakeAt = wake;
    if (wake === Number.POSITIVE_INFINITY) return;
    const { life } = node;
    this.later(node, wake, () => {
      if (!node.isRunning || node.life !== life || node.wakeAt !== wake) return;
      node.wakeAt = Number.POSITIVE_INFINITY;
      this.events += 1;
      this.#turn(node);
    });
  }

  /** Returns the loop of the node's present start. The observers see what goes in and what comes out. */
  #driveOf(node: SimNode): Drive {
    const { replica } = node;
    // A leader whose store fails in a step leads no more after it.
    let isLeaders = false;
    const step = (now: Ms, input: Input): readonly Effect[] => {
      for (const observer of this.#observers) observer.input?.(node, input);
      this.hash.number(this.now);
      this.hash.number(node.index);
      this.hash.text(input.t);
      const before = replica.leader?.head;
      isLeaders = replica.leader !== null;
      const effects = replica.step(now, input);
      for (const observer of this.#observers) observer.stepped?.(node, input, effects);
      if (input.t === 'put') this.#admitted(node, input, before);
      return effects;
    };
    return new Drive({ step }, (effect) => this.#carryOut(node, effect, isLeaders));
  }

  /** A disk that fails takes no commits, and its pages cannot be read either. */
  #rowsOf(node: SimNode): StoredRows {
    return {
      get: (key) => {
        if (node.disk.failing > 0) throw new Error('disk I/O error');
        return node.disk.store.get(key);
      },
      scan: (range) => {
        for (const observer of this.#observers) observer.scans?.(node, range);
        if (node.disk.failing > 0) throw new Error('disk I/O error');
        return node.disk.store.scan(range);
      },
    };
  }

  #admitted(node: SimNode, put: PutInput, before: Version | undefined): void {
    const after = node.replica.leader?.head;
    const version = after !== undefined && after !== before ? after : null;
    for (const observer of this.#observers) observer.admitted?.(node, put, version);
  }

  #carryOut(node: SimNode, effect: Effect, isLeaders: boolean): Input | null {
    this.hash.text(effect.t);
    for (const observer of this.#observers) observer.effect?.(node, effect);
    switch (effect.t) {
      case 'persist':
      case 'saveHard':
        this.hash.number(effect.token);
        this.#write(node, { commit: effect, isLeaders });
        return null;
      case 'send': {
        this.hash.number(effect.request);
        const to = this.node(effect.to);
        if (node.replica.network.dropIfCut('out', to.id)) return { t: 'failed', request: effect.request, reason: 'partitioned' };
        this.#calls.call(node, to, effect.request, effect.message);
        return null;
      }
      case 'respond':
        this.hash.number(effect.id);
        this.#calls.respond(node, effect.id, effect.message);
        return null;
      case 'reply':
        this.hash.number(effect.id);
        this.hash.text(effect.result.ok ? 'ok' : effect.result.code);
        return null;
      default:
        return null;
    }
  }

  /** An input that comes by itself, if the node still lives then. */
  #answer(node: SimNode, at: Ms, input: () => Input | null): void {
    const { life } = node;
    this.later(node, at, () => {
      if (!node.isRunning || node.life !== life) return;
      const made = input();
      if (made === null) return;
      this.events += 1;
      this.drive(node, made);
    });
  }

  #write(node: SimNode, frame: Frame): void {
    const { disk } = node;
    disk.write(frame);
    if (this.world.store === 'memory') {
      const done = this.#sync(node, frame, false);
      return this.#answer(node, this.now, () => doneInput(frame, done));
    }
    const ms = -this.world.syncMeanMs * Math.log(1 - this.#disks.next()) * (disk.slow > 0 ? 30 : 1);
    disk.busyUntil = Math.max(this.now + ms, disk.busyUntil);
    this.#answer(node, disk.busyUntil, () => {
      if (!disk.has(frame)) return null;
      if (disk.failing === 0) return doneInput(frame, this.#sync(node, frame, false));
      // the content of the disk is unknown now.
      const isThere = this.#disks.next() < 0.5;
      if (isThere) this.#sync(node, frame, false);
      else disk.drop();
      this.goals.reach(
        frame.isLeaders ? 'the disk of the leader failed, and the result of its writes is unknown' : 'the disk of a follower failed',
      );
      if (frame.commit.t === 'persist') return { t: 'storeFailed', reason: 'no space left on device' };
      // A hard state that cannot be saved ends the process.
      this.crash(node);
      return null;
    });
  }

  #sync(node: SimNode, frame: Frame, isLate: boolean): Persisted {
    const done = node.disk.sync();
    for (const observer of this.#observers) observer.kept?.(node, frame, isLate);
    return done;
  }
}

function doneInput({ commit: { t, token } }: Frame, done: Persisted): Input {
  return t === 'saveHard' ? { t: 'hardSaved', token } : { t: 'persisted', token, ...done };
}
