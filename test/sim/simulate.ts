/**
 * One seed from its birth to its verdict: faults and clients first, then some followers are cut off and the others must be enough, then all is healed and
 * every replica must become equal, and finally a healed cluster must serve as if nothing had been.
 *
 * Pure: the same seed and options give the same events, hash and verdict, on every machine.
 */

import { majorityOf } from '../../src/lib/majority.ts';
import { Prng } from '../../src/lib/prng.ts';
import type { Ms } from '../../src/lib/units.ts';
import type { WriteFailure, WriteSuccess } from '../../src/store/core/message.ts';
import { Clients } from './clients.ts';
import { SimCluster } from './cluster.ts';
import { CrashPoints } from './crash-points.ts';
import { Dashboard } from './dashboard.ts';
import { Faults } from './faults.ts';
import { type Goal, Goals } from './goals.ts';
import type { Observer } from './observer.ts';
import { Oracle } from './oracle.ts';
import { canRest, rehearsePromotion } from './rehearsal.ts';
import type { SimNode } from './sim-node.ts';
import { Verdicts } from './verdicts.ts';
import { type Invariant, must, Violation } from './violation.ts';
import { drawWorld } from './world.ts';

export interface SimOptions {
  /** Events before the healing; as many again at most after it. */
  readonly events: number;
  /** Of every seed; null: drawn. */
  readonly followers: number | null;
  /** Only the faults of these numbers; null: all that the seed draws. */
  readonly faults: readonly number[] | null;
}

export interface SimFailure {
  readonly invariant: Invariant;
  readonly message: string;
  /** True for an error that no check has thrown, like a TypeError. It says nothing of the invariants. */
  readonly isCrash: boolean;
}

export interface SimRun {
  readonly seed: number;
  readonly events: number;
  readonly hash: string;
  readonly goals: ReadonlySet<Goal>;
  readonly failure: SimFailure | null;
  /** The faults that happened. */
  readonly faults: readonly number[];
  readonly successes: number;
  readonly virtualMs: Ms;
}

export const DEFAULT_EVENTS = 2000;

/** A cluster without events for this long (no clients, all nodes paused) is healed anyway. */
const SAFETY_MAX_MS = 120_000;
/** Longer than every deadline, backoff, delay and clog together. */
const CONVERGE_MS = 60_000;
const CHECK_EVERY_MS = 20;
/** Longer than a node takes to act on a message, and the simulator to look again. */
const LATE_MS = 1000;
const OPERATOR_WAITS_MS = 5000;
/** Promotions of each node. If only one node may lead and needs all others, a lost message costs a whole round. */
const ROUNDS = 8;
/** Between two promotions that are made at about the same time. */
const RIVAL_MS: readonly Ms[] = [0, 0, 1, 3, 10, 30, 100];
/** Requests that arrive together just before. */
const BURST = 20;

/** Throws nothing that the simulated cluster did: a failure is part of the answer. `watcher` sees everything. */
export function simulate(seed: number, options: SimOptions, watcher: Observer | null = null): SimRun {
  const run = new Simulation(seed, options, watcher);
  let failure: SimFailure | null = null;
  try {
    run.go();
  } catch (thrown) {
    failure = failureOf(thrown);
  }
  const { cluster, oracle, goals, faults } = run;
  const successes = [...oracle.requests.writes.puts.values()].filter(({ result }) => result?.ok === true).length;
  return {
    seed,
    events: cluster.events,
    hash: cluster.hash.digest(),
    goals: goals.reached,
    failure,
    faults: faults.begun,
    successes,
    virtualMs: cluster.now,
  };
}

function failureOf(thrown: unknown): SimFailure {
  if (thrown instanceof Violation) return { invariant: thrown.invariant, message: thrown.message, isCrash: false };
  if (thrown instanceof Error && thrown.name === 'AssertionError') return { invariant: 'core', message: thrown.message, isCrash: false };
  const message = thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown);
  return { invariant: 'core', message, isCrash: true };
}

class Simulation {
  readonly goals = new Goals();
  readonly oracle: Oracle;
  readonly cluster: SimCluster;
  readonly faults: Faults;
  readonly #clients: Clients;
  readonly #dashboard: Dashboard;
  readonly #events: number;

  constructor(seed: number, options: SimOptions, watcher: Observer | null) {
    const world = drawWorld(seed, options.followers);
    this.#events = options.events;
    this.oracle = new Oracle(world, this.goals);
    this.#clients = new Clients(new Prng(seed).fork('clients'));
    this.#dashboard = new Dashboard(new Prng(seed).fork('dashboard'), this.#clients);
    const points = new CrashPoints();
    const verdicts = new Verdicts(this.oracle, this.goals);
    const observers = [...(watcher === null ? [] : [watcher]), this.oracle, verdicts, this.#clients, this.#dashboard, points];
    this.cluster = new SimCluster(world, observers, this.goals);
    this.#clients.join(this.cluster);
    this.faults = new Faults(this.cluster, this.#clients, this.oracle, points, options.faults);
  }

  go(): void {
    const { cluster, oracle } = this;
    for (const node of cluster.nodes) cluster.start(node);
    if (!cluster.world.isBornFaulty)
      this.#until('the birth', () => (oracle.epochs.opened > 0 ? null : (cluster.leader?.replica.waitingFor ?? 'there is no leader')));
    this.faults.start();
    this.#clients.start();
    this.#dashboard.start(cluster);
    while (cluster.events < this.#events && cluster.now < SAFETY_MAX_MS && cluster.next());
    this.faults.heal();
    this.#clients.stop();
    this.#dashboard.stop();
    // A birth needs no operator, and no epoch has begun before it.
    if (oracle.ledger.lineage.epochs.size > 0 && !this.#isLed) this.#findLeader();
    this.#enoughWithoutSome();
    cluster.say('all is healed');
    // The request of a candidate that has crashed since may leave a clog only now, and depose the leader.
    const isDeposedLate = () => cluster.leader === null && oracle.epochs.opened > 0 && cluster.now < cluster.wire.lastClogEnd + LATE_MS;
    this.#until('healing', () => (isDeposedLate() ? null : this.#difference()));
    if (isDeposedLate()) this.#findLeader();
    this.#until('healing', () => this.#difference());
    this.#serves();
    this.#hasOneWinner();
    this.#until('the end', () => this.#difference());
    oracle.finish();
    if (canRest(cluster.world)) rehearsePromotion(cluster, this.#clients, oracle, new Prng(cluster.world.seed).fork('rehearsal'));
  }

  /** There is a leader, no node has promised or is storing a promise for a newer epoch, and there is no other candidate. */
  get #isLed(): boolean {
    const { leader, nodes } = this.cluster;
    if (leader === null || leader.replica.phase !== 'open' || this.oracle.promotions.isPending) return false;
    if (nodes.some(({ disk }) => disk.frames.some(({ commit }) => commit.t === 'saveHard'))) return false;
    return nodes.every(
      ({ disk: { hard }, replica }) =>
        replica === leader.replica ||
        ((hard === null || hard.promisedEpoch <= leader.replica.epoch) && ['following', 'deposed'].includes(replica.phase)),
    );
  }

  /**
   * A cluster with failover recovers without help, unless too many nodes have lost their data.
   * In other clusters, candidates come first. Then an operator promotes one node after the other, by force only if a node has lost its data. */
  #findLeader(): void {
    const { cluster } = this;
    const { nodes, world } = cluster;
    const isForgetful = nodes.some((node) => node.disk.hard?.blank !== false || this.oracle.ledger.isOlderCopy(node));
    if (world.failoverMs > 0 && world.followers > 1 && !isForgetful) {
      const end = cluster.now + CONVERGE_MS;
      while (!this.#isLed && cluster.now < end && cluster.next());
      must(this.#isLed, 'I17', () => `${CONVERGE_MS / 1000} s after the healing, there is no leader`);
      return this.goals.reach('a healed cluster found a leader by itself');
    }
    const patience = cluster.now + OPERATOR_WAITS_MS;
    while (!this.#isLed && cluster.now < patience && cluster.next());
    for (let i = 0; i < ROUNDS * nodes.length && !this.#isLed; i++) {
      const isForced = i >= nodes.length && isForgetful;
      const node = nodes[(cluster.world.seed + i) % nodes.length] as SimNode;
      cluster.say(`an operator promotes ${node.id}${isForced ? ' by force' : ''}`);
      const wish = { isDryRun: false, isForced, gathers: true, quorum: null, timeoutMs: OPERATOR_WAITS_MS };
      const id = this.#clients.promote(node, wish);
      this.#until('a promotion', () => (this.oracle.promotions.results.has(id) ? null : `${node.id} does not answer`));
    }
    this.#until('a leader', () => (this.#isLed ? null : 'there is no leader, and no promotion helps'));
    this.goals.reach('there was no leader, and an operator found a node to promote');
  }

  /** I10: some followers stay cut off, and a write that needs all the others succeeds. */
  #enoughWithoutSome(): void {
    const { cluster } = this;
    const { followers } = cluster.world;
    // A blank follower counts for a quorum only after a leader has filled it.
    const spare = followers - majorityOf(followers + 1) + 1;
    // A birth needs everybody.
    if (
      spare < 1 ||
      this.oracle.epochs.opened === 0 ||
      cluster.nodes.some((node) => node.disk.hard?.blank !== false || this.oracle.ledger.isOlderCopy(node))
    )
      return;
    this.#until('a leader', () => (cluster.leader === null ? 'there is no leader' : null));
    const others = cluster.nodes.filter((node) => node !== cluster.leader);
    const away = others.slice(-1 * (1 + (cluster.world.seed % spare)));
    cluster.say(`${away.map(({ id }) => id).join(', ')} cut off, everything else is healed`);
    const directions = away.flatMap((node) =>
      cluster.nodes.flatMap((other) => (other === node ? [] : [pair(node, other), pair(other, node)])),
    );
    for (const [from, to] of directions) cluster.wire.block(from, to);
    this.#until('a majority', () => (cluster.leader?.replica.phase === 'open' ? null : 'no leader is open'));
    this.#mustSucceed(followers - away.length, 'I10', `${away.length} of ${followers} followers are cut off`);
    for (const [from, to] of directions) cluster.wire.unblock(from, to);
    this.goals.reach('with some followers cut off, the others were enough');
  }

  /** A healed cluster takes a write for all, and a lower quorum. */
  #serves(): void {
    const { followers } = this.cluster.world;
    this.#mustSucceed(followers, 'I5', 'everything is healed');
    this.#until('the lower quorum', () => {
      if (this.cluster.leader?.replica.leader?.quorum === 0) return null;
      // It has as much time as a write, which on a slow network may be too little for once.
      if (this.#clients.isIdle) this.#clients.setQuorum(0, false);
      return 'the quorum is not lowered';
    });
  }

  /** Two operators promote two nodes of a healthy cluster at about the same time: one of them leads in the end, without help. */
  #hasOneWinner(): void {
    const { cluster, oracle } = this;
    const { seed, followers } = cluster.world;
    const others = cluster.nodes.filter((node) => node !== cluster.leader);
    if (followers < 2) return;
    const rivals = [others[seed % followers] as SimNode, others[(seed + 1 + (seed % (followers - 1))) % followers] as SimNode];
    // Followers have holes then, so that there is something to gather.
    this.#clients.burst(BURST);
    const wish = { isDryRun: false, isForced: false, gathers: true, quorum: null, timeoutMs: CONVERGE_MS };
    const ids: number[] = [];
    const delays = [0, RIVAL_MS[seed % RIVAL_MS.length] as Ms];
    for (const [i, node] of rivals.entries())
      cluster.at(cluster.now + (delays[i] as Ms), () => {
        cluster.say(`an operator promotes ${node.id}`);
        ids.push(this.#clients.promote(node, wish));
      });
    const results = () => ids.map((id) => oracle.promotions.results.get(id));
    this.#until('two promotions at once', () => {
      if (ids.length < rivals.length || results().includes(undefined)) return 'one of them is not answered';
      return this.#isLed ? null : 'there is no leader';
    });
    for (const [i, result] of results().entries()) {
      // A message may be lost, and with it a node that the promotion needed.
      const isUnproven = result?.ok === false && ((result.detail['missing'] ?? []) as readonly string[]).length > 0;
      // A node may learn only now that another one remembers commits which it has lost. It need not name a leader, but must not name a wrong one.
      const named = result?.ok === false ? (result.detail['leader'] ?? null) : null;
      const isOutdated = named === null && oracle.ledger.isOlderCopy(rivals[i] as SimNode);
      const isRight = result?.ok || isUnproven || isOutdated || named === cluster.leader?.id;
      must(
        isRight,
        'I15',
        () => `of two promotions at once one is told ${result?.ok ? '' : result?.message}, and ${cluster.leader?.id} leads`,
      );
    }
    if (results().some((result) => !result?.ok)) this.goals.reach('two nodes were promoted at once, and one was told who leads');
  }

  #mustSucceed(need: number, invariant: Invariant, circumstances: string): void {
    // What waited through the faults may fill the leader's tables until its deadline.
    this.#until('the clients', () => (this.#clients.isIdle ? null : 'a client waits'));
    const result = this.#write(need, circumstances);
    // Writes that gave up their waiting are kept until those who are away ack them, and there is a bound to that.
    if (invariant === 'I10' && result?.ok === false && result.code === 'overloaded') return;
    must(
      result?.ok,
      invariant,
      () => `a write that needs ${need} acks fails (${result?.ok ? '' : result?.message}) although ${circumstances}`,
    );
  }

  /** Writes again while the leader changes, which a cluster with failover may have begun just before the healing. */
  #write(need: number, circumstances: string): WriteSuccess | WriteFailure | null {
    const { cluster } = this;
    const end = cluster.now + CONVERGE_MS;
    while (true) {
      this.#until('a leader', () => (cluster.leader?.replica.phase === 'open' ? null : 'no leader is open'));
      const id = this.#clients.put(need, CONVERGE_MS);
      const result = () => this.oracle.requests.writes.puts.get(id)?.result ?? null;
      this.#until('a write', () =>
        result() === null ? `a write that needs ${need} acks is not answered although ${circumstances}` : null,
      );
      const answer = result();
      const hasMoved = answer?.ok === false && ['not_leader', 'deposed'].includes(answer.code) && cluster.world.failoverMs > 0;
      const isRefused = answer?.ok === false && answer.code === 'not_open';
      if ((!hasMoved && !isRefused) || cluster.now > end) return answer;
      // A leader that was cut off until now refuses at once.
      const next = cluster.now + CHECK_EVERY_MS;
      while (cluster.now < next && cluster.next());
    }
  }

  #difference(): string | null {
    return this.#clients.isIdle ? this.oracle.difference() : 'clients wait';
  }

  /** Runs on until nothing is `missing`, looking every now and then. */
  #until(what: string, missing: () => string | null): void {
    const { cluster } = this;
    const end = cluster.now + CONVERGE_MS;
    for (let reason = missing(); reason !== null; reason = missing()) {
      must(cluster.now < end, 'I5', () => `${what}: after ${CONVERGE_MS / 1000} s without faults ${reason}`);
      const next = cluster.now + CHECK_EVERY_MS;
      let isAlive = true;
      while (isAlive && cluster.now < next) isAlive = cluster.next();
      must(isAlive || missing() === null, 'I5', () => `${what}: nothing moves any more, and ${reason}`);
    }
  }
}

function pair(from: SimNode, to: SimNode): readonly [number, number] {
  return [from.index, to.index];
}
