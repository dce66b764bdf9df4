/**
 * What a node answers another: only what its disk says, and nothing to those whom it did not promise to accept. Part of the oracle (oracle.ts).
 */
import type { PeerRequest, PeerResponse, Rejection, ReplicateRequest, ReplicateResponse } from '../../src/store/core/message.ts';
import { compareVersions, formatVersion, isNewer } from '../../src/store/core/version.ts';
import type { Goals } from './goals.ts';
import type { Ledger } from './ledger.ts';
import { sayVersion } from './lineage.ts';
import type { Requests } from './requests.ts';
import type { ClusterView, SimNode } from './sim-node.ts';
import { must } from './violation.ts';

/** After how many requests of a leader the local reads of the follower that answers are checked, because that takes time. */
const LOCAL_READ_EVERY = 8;

export class Answers {
  readonly #cluster: ClusterView;
  readonly #ledger: Ledger;
  readonly #requests: Requests;
  readonly #goals: Goals;

  constructor(cluster: ClusterView, ledger: Ledger, requests: Requests, goals: Goals) {
    this.#cluster = cluster;
    this.#ledger = ledger;
    this.#requests = requests;
    this.#goals = goals;
  }

  responded(node: SimNode, request: PeerRequest, answer: PeerResponse): void {
    const { hard, store } = node.disk;
    switch (answer.t) {
      case 'refused':
        return this.#refused(request, answer);
      case 'position': {
        // A look may be answered with less, while the node has not heard yet that its promise is durable.
        const isDurable =
          answer.promisedEpoch <= (hard?.promisedEpoch ?? store.head().epoch) &&
          (answer.lineage === null || answer.lineage === hard?.lineage);
        return must(
          isDurable,
          'I6',
          () => `${node.id} says that it promised epoch ${answer.promisedEpoch}, and its disk has ${hard?.promisedEpoch}`,
        );
      }
      case 'rows':
        must(request.t === 'rows', 'core', () => `${node.id} answers a ${request.t} with changes`);
        // What was read for one candidate may arrive when the node has promised to another; it was all there anyway.
        for (const record of answer.rows)
          must(this.#ledger.lineage.isKnown(record), 'I13', () => `${node.id} hands over ${sayVersion(record)}, which was never written`);
        return;
      case 'installed':
        must(request.t === 'install', 'core', () => `${node.id} answers a ${request.t} with what belongs to an install`);
        return this.#checkPosition(node, answer.answer);
      default:
        must(request.t === 'replicate', 'core', () => `${node.id} answers a ${request.t} with what belongs to replication`);
        // To a leader that does not know its start, a node only tells that.
        if (!answer.isBlank && (answer.isCounted || request.records.length > 0 || request.page !== null)) this.#checkPromise(node, request);
        this.#checkPosition(node, answer);
        if (request.order % LOCAL_READ_EVERY === 0) this.#checkLocalReads(node);
        if (answer.isCounted) this.#requests.responded(node, request.epoch, request.order);
        for (const record of request.records) {
          must(this.#ledger.holds(node, record), 'I2', () => `${node.id} acks ${sayVersion(record)}, and its disk lacks it`);
          if (this.#requests.writes.putOf(record)?.result?.ok && request.page === null)
            this.#goals.reach('a follower acked after the client had its answer');
        }
    }
  }

  /** A local read of any key calls a row committed only if it is. */
  #checkLocalReads(node: SimNode): void {
    const { lineage } = this.#ledger;
    for (const row of node.disk.store.dump({ tombstones: true }).rows()) {
      if (!node.replica.isCommitted(row.version)) continue;
      const accepted = lineage.find(row.version);
      const isRight = accepted !== undefined && lineage.isCommitted(accepted);
      must(isRight, 'I3', () => `${node.id} shows ${sayVersion(row)} as committed, which never was`);
      this.#goals.reach('a local read knew that a row is committed');
    }
  }

  #refused(request: PeerRequest, { code }: Rejection): void {
    if (code === 'wrong_lineage') this.#goals.reach('another lineage was refused');
    if (code === 'wrong_incarnation') this.#goals.reach('another incarnation was refused');
    if (code !== 'stale_epoch') return;
    this.#goals.reach('a stale epoch was refused');
    const { leader } = this.#cluster.node(request.from).replica;
    const isLeaders = request.t === 'replicate' && leader?.epoch === request.epoch;
    if (isLeaders) this.#goals.reach('a leader that did not know that it was deposed was refused');
  }

  #checkPromise(node: SimNode, request: ReplicateRequest): void {
    const { hard } = node.disk;
    if (hard === null) return;
    must(request.lineage === hard.lineage, 'I13', () => `${node.id} of ${hard.lineage} takes a request of ${request.lineage}`);
    const isPromised = request.epoch === hard.promisedEpoch && request.from === hard.promisedTo;
    must(isPromised, 'I6', () => `${node.id} promised epoch ${hard.promisedEpoch}, and takes a request of ${request.epoch}`);
  }

  #checkPosition(node: SimNode, answer: ReplicateResponse): void {
    const { hard, store } = node.disk;
    const { watermark } = store.position();
    // One that found out that its disk is an older copy says less than that holds. One that led holds more than it noted, and may say so at first.
    must(
      answer.isBlank || compareVersions(answer.watermark, watermark) === 0 || (!answer.isCounted && isNewer(answer.watermark, watermark)),
      'I2',
      () => `${node.id} answers with the watermark ${formatVersion(answer.watermark)}, and its disk holds ${formatVersion(watermark)}`,
    );
    const isRight = hard !== null && !hard.blank && watermark.epoch === hard.promisedEpoch;
    must(
      !answer.isCounted || isRight,
      'I2',
      () => `${node.id} says that its acks count: blank ${hard?.blank}, at ${formatVersion(watermark)}`,
    );
  }
}
