/**
 * The judge of a running simulation: it sees what is sent, answered and stored, and throws a Violation at the step that broke something.
 *
 * It believes disks (ledger.ts, lineage.ts, epochs.ts) and its own arithmetic, never what a replica thinks of itself: delays are drawn again from the seed, ackers
 * are counted on disks. What a leader tells its followers is in leadership.ts. What only shows at the end, linearizability and convergence, is asked for then (`finish`, `difference`). What clients asked and were told is in requests.ts.
 */

import { assert } from '../../src/lib/assert.ts';
import type { Effect, Input, NodeId, PeerRequest, PeerResponse, PutInput, ScanRange } from '../../src/store/core/message.ts';
import type { KvRecord } from '../../src/store/core/record.ts';
import { compareVersions, formatVersion, isNewer, type Version } from '../../src/store/core/version.ts';
import { Answers } from './answers.ts';
import { type Frame, isOpening } from './disk.ts';
import { Epochs } from './epochs.ts';
import { Failovers } from './failovers.ts';
import { Freezes } from './freezes.ts';
import type { Goals } from './goals.ts';
import { Leadership } from './leadership.ts';
import { Ledger } from './ledger.ts';
import type { LifeEvent, Observer } from './observer.ts';
import { Promotions } from './promotions.ts';
import { Requests } from './requests.ts';
import type { ClusterView, SimNode } from './sim-node.ts';
import { must } from './violation.ts';
import type { World } from './world.ts';

interface Watched {
  readonly cluster: ClusterView;
  readonly requests: Requests;
  readonly answers: Answers;
  readonly failovers: Failovers;
}

export class Oracle implements Observer {
  readonly ledger: Ledger;
  readonly epochs: Epochs;
  readonly promotions: Promotions;
  readonly #world: World;
  readonly #goals: Goals;
  readonly #freezes: Freezes;
  readonly #leaderships = new Map<number, Leadership>();
  #watched: Watched | null = null;

  constructor(world: World, goals: Goals) {
    this.#world = world;
    this.#goals = goals;
    this.#freezes = new Freezes(goals);
    // Where too few nodes have data, the ones of the new leader may go on from any epoch.
    const isAlone = (node: SimNode, epoch: number) =>
      this.promotions.isAlone(node) || (this.epochs.opened > 0 && this.epochs.isRefill(epoch));
    this.ledger = new Ledger(world.followers + 1, goals, isAlone);
    this.epochs = new Epochs(world.followers + 1, goals);
    this.promotions = new Promotions(this.ledger.lineage, goals);
  }

  watches(cluster: ClusterView): void {
    const requests = new Requests(cluster, this.ledger, this.epochs, this.#goals);
    const answers = new Answers(cluster, this.ledger, requests, this.#goals);
    this.#watched = { cluster, requests, answers, failovers: new Failovers(cluster, this.#goals) };
  }

  get requests(): Requests {
    return this.#all.requests;
  }

  get #it(): ClusterView {
    return this.#all.cluster;
  }

  get #all(): Watched {
    assert(this.#watched !== null, 'the oracle has a cluster');
    return this.#watched;
  }

  input(node: SimNode, input: Input): void {
    if (input.t === 'failed') this.epochs.candidacies.failed(node, input.request);
    else if (input.t === 'answer') {
      this.epochs.candidacies.answered(node, input.request, input.message);
      this.#all.failovers.answered(node, input.request, input.message);
    } else if (input.t === 'request') this.#all.failovers.takes(node, input.message);
    else if (input.t === 'promote') this.promotions.asked(node, input);
    else if (input.t === 'freeze') this.#freezes.ordered(node, input);
    else if (input.t === 'drain') this.#all.failovers.drains(node);
    else if (input.t === 'stop') this.#all.failovers.stops(node);
    this.requests.input(node, input);
  }

  admitted(node: SimNode, put: PutInput, version: Version | null): void {
    this.requests.admitted(node, put, version);
  }

  effect(node: SimNode, effect: Effect): void {
    switch (effect.t) {
      case 'send':
        if (effect.message.t === 'replicate') this.#leadership(effect.message.epoch).sends(node, this.#it.node(effect.to), effect.message);
        this.#freezes.sends(node, effect.message);
        this.epochs.candidacies.asks(node, effect.to, effect.request, effect.message);
        this.#all.failovers.sends(node, effect.to, effect.request, effect.message);
        return this.requests.effect(node, effect);
      case 'persist':
        if (effect.position !== undefined && isOpening(node, effect.position, node.disk.store.position().watermark.epoch)) {
          const { epoch } = effect.position.watermark;
          this.epochs.wants(node, epoch);
          const { answering, responders, blankVoters } = this.epochs.candidacies.supportOf(node, epoch);
          const nodesOf = (ids: Iterable<NodeId>) => [node, ...[...ids].map((id) => this.#it.node(id))];
          this.ledger.logEnds.wants(epoch, nodesOf(responders.keys()), nodesOf(answering));
          const isGatheredByForce = effect.position.history.at(-1)?.isForced === true && !this.promotions.isAlone(node);
          for (const id of isGatheredByForce ? blankVoters : []) this.#checkGathered(node, epoch, this.#it.node(id));
        }
        return this.requests.effect(node, effect);
      case 'promoteReply':
        return this.promotions.replied(node, effect.id, effect.result);
      case 'note':
        if (effect.event === 'open') this.#opens(node);
        else if (effect.event === 'takes over by itself') this.#all.failovers.takesOver(node);
        else if (effect.event === 'hands over') this.#all.failovers.handsOver(node);
        return;
      default:
        return this.requests.effect(node, effect);
    }
  }

  scans(node: SimNode, { until }: ScanRange): void {
    if (isNewer((node.replica.leader && node.replica.watermark) ?? until, until))
      this.#goals.reach('a page ended before a record that was not due');
  }

  responded(node: SimNode, request: PeerRequest, answer: PeerResponse): void {
    this.#all.answers.responded(node, request, answer);
    if (request.t === 'preVote') this.#all.failovers.lookedAt(node, this.#it.node(request.from));
  }

  kept(node: SimNode, frame: Frame, isLate: boolean): void {
    if (isLate) this.#goals.reach('a crash came after a commit and before its answer');
    if (isLate && isRollback(frame)) this.#goals.reach('a crash came in the middle of a rollback');
    const { commit, isLeaders } = frame;
    if (commit.t === 'persist' && commit.position?.quorum && (isLeaders || isOpening(node, commit.position, 0)))
      this.requests.quorums.told(commit.position.watermark.epoch, commit.position.quorum);
    if (isLeaders && commit.t === 'persist')
      for (const record of commit.records) {
        this.requests.writes.stores(record);
        this.#leadership(record.version.epoch).moves(this.ledger.held(node, record.key));
      }
    const begun = this.ledger.kept(node, frame, this.#it.now);
    if (begun !== null && commit.t === 'persist') {
      const isForced = commit.position?.history.at(-1)?.isForced === true;
      this.epochs.begun(begun, isForced);
      this.promotions.begun(begun, isForced);
    }
    this.epochs.kept(node, frame);
  }

  lost(_node: SimNode, frame: Frame, isTorn: boolean): void {
    if (isRollback(frame)) this.#goals.reach('a crash came in the middle of a rollback');
    this.#goals.reach(isTorn ? 'a crash tore a commit' : 'a crash lost a commit that was under way');
  }

  lived(node: SimNode, what: LifeEvent): void {
    const isForgotten = what === 'wiped' || (what === 'crashed' && this.#world.store === 'memory');
    if (isForgotten) {
      this.ledger.wiped(node);
      this.epochs.wiped(node);
    }
    if (what === 'restored' || what === 'lost its hard state') {
      this.ledger.restored(node);
      this.epochs.wiped(node, true);
    }
    if (what === 'truncated') {
      this.ledger.truncated(node);
      this.epochs.truncated(node);
    }
    if (what === 'crashed') {
      const isOpening = node.replica.role === 'leader' && node.replica.phase !== 'open';
      if (this.epochs.opened > 0 && isOpening) this.#goals.reach('a leader restarted in the middle of its opening');
      this.requests.crashed(node);
      this.promotions.crashed(node);
      this.epochs.crashed(node);
    } else if (what === 'started') {
      this.requests.writes.started(node);
      this.promotions.started(node);
      this.#all.failovers.started(node);
    }
  }

  /** What keeps the healed cluster from being one; null if nothing does. */
  difference(): string | null {
    const { leader, nodes } = this.#it;
    if (leader === null) return 'there is no leader';
    if (leader.replica.phase !== 'open') return `${leader.id} is ${leader.replica.phase}: ${leader.replica.waitingFor}`;
    const { head, committedThrough } = leader.replica;
    const { pendingWrites } = leader.replica.leader ?? {};
    if (pendingWrites === undefined || pendingWrites.waiting > 0) return `${pendingWrites?.waiting} writes wait for their quorum`;
    for (const node of nodes) {
      const { watermark } = node.disk.store.position();
      if (node !== leader && compareVersions(watermark, head) !== 0)
        return `the watermark of ${node.id} is ${formatVersion(watermark)}, and the head is ${formatVersion(head)}`;
    }
    if (compareVersions(committedThrough, head) !== 0) return `all is committed through ${formatVersion(committedThrough)} only`;
    if (pendingWrites.bytes > 0) return `${pendingWrites.bytes} bytes are kept without a use`;
    if (this.promotions.isPending) return 'a promotion is not answered';
    if (this.requests.isQuorumChanging) return 'a change of the quorum is not answered';
    const expected = contentOf(leader);
    for (const node of nodes) {
      const content = contentOf(node);
      if (content !== expected) return `${node.id} holds ${content}, and ${leader.id} ${expected}`;
      if (node.disk.hard?.blank !== false) return `${node.id} is blank`;
    }
    return null;
  }

  /** When all is over: what only the whole history shows. */
  finish(): void {
    this.#all.failovers.finish();
    this.requests.finish();
  }

  /** A forced candidate has every row that a blank voter still holds of the same epoch. */
  #checkGathered(candidate: SimNode, epoch: number, { id, disk }: SimNode): void {
    const reached = candidate.disk.store.position().watermark.epoch;
    if (disk.hard?.promisedEpoch !== epoch || disk.store.position().watermark.epoch !== reached) return;
    for (const row of disk.store.dump({ tombstones: true }).rows())
      must(
        row.version.epoch > reached || this.ledger.holds(candidate, row),
        'I8',
        () => `${candidate.id} begins epoch ${epoch} without ${row.key}@${formatVersion(row.version)}, which its voter ${id} holds`,
      );
  }

  #leadership(epoch: number): Leadership {
    let leadership = this.#leaderships.get(epoch);
    if (leadership === undefined) {
      const { writes } = this.requests;
      const isOwnChoice = (record: KvRecord) => writes.isForced || writes.putOf(record)?.isLessThanQuorum === true;
      leadership = new Leadership(epoch, this.#it, this.ledger, this.#goals, isOwnChoice);
      this.#leaderships.set(epoch, leadership);
    }
    return leadership;
  }

  #opens(node: SimNode): void {
    this.epochs.open(node);
    const { lineage } = this.ledger;
    const history = lineage.epochs.get(node.replica.epoch);
    must(history !== undefined, 'I6', () => `${node.id} opens epoch ${node.replica.epoch}, which its disk did not begin`);
    this.requests.opened(history, lineage.opens(history));
    if (history.base !== null && history.base.leader !== node) this.#goals.reach('a promotion moved the leadership');
    if (history.base?.leader.replica.isDraining && this.#it.world.failoverMs > 0)
      this.#goals.reach('a leader that was to stop handed over');
    const isMore = node.life > 1 && [...history.start.values()].some((record) => this.requests.writes.putOf(record)?.result?.ok !== true);
    if (isMore) this.#goals.reach('a restarted leader found more than it had acknowledged');
  }
}

function isRollback({ commit }: Frame): boolean {
  return commit.t === 'persist' && (commit.replacements ?? []).length > 0;
}

/** Live rows and tombstones in key order. */
function contentOf(node: SimNode): string {
  let text = '';
  for (const { key, value, version } of node.disk.store.dump({ tombstones: true }).rows())
    text += `${key}=${value}@${formatVersion(version)} `;
  return text;
}
