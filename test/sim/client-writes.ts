/**
 * What clients were told when they wrote, judged as it is answered: success only with the acks and the delays that the write needed, a definite error
 * only for what never was, and nothing lost but what its own need did not protect.
 *
 * Delays are drawn again from the seed, so that a floor is known without believing the replica's. Part of the oracle (requests.ts).
 */

import { quantileOf } from '../../src/lib/distribution.ts';
import { Prng } from '../../src/lib/prng.ts';
import type { Ms } from '../../src/lib/units.ts';
import type { PutInput, WriteFailure, WriteSuccess } from '../../src/store/core/message.ts';
import { minLatencyMs } from '../../src/store/core/quorum.ts';
import type { KvRecord } from '../../src/store/core/record.ts';
import { formatVersion, type Version } from '../../src/store/core/version.ts';
import type { ClientHistory } from './client-history.ts';
import type { Accepted } from './epoch-history.ts';
import type { Epochs } from './epochs.ts';
import type { Goals } from './goals.ts';
import { type Ledger, ROUNDING_MS } from './ledger.ts';
import { sayVersion } from './lineage.ts';
import { type Ordinal, ordinalOf, sayOrdinal } from './ordinal.ts';
import type { ClusterView, SimNode } from './sim-node.ts';
import { must } from './violation.ts';

interface Put {
  readonly input: PutInput;
  readonly node: SimNode;
  readonly life: number;
  readonly startedAt: Ms;
  /** Null: it was refused. */
  readonly version: Version | null;
  /** The version that the key had for the leader when it arrived, as in `ifVersion`. */
  readonly found: Ordinal;
  /** The same, or the deletion that left the key without a value. */
  readonly replaced: Ordinal;
  /** What it must not be answered with fewer acks than. */
  readonly need: number;
  readonly floorMs: Ms;
  /** Its client asked for less than the quorum in force. */
  readonly isLessThanQuorum: boolean;
  result: WriteSuccess | WriteFailure | null;
  endedAt: Ms;
  /** Its client went away unanswered. */
  isLeft: boolean;
}

/** Errors after which a write certainly did not and will not happen, as the wire's registry has them. */
const DEFINITE = new Set(['not_leader', 'not_open', 'invalid_quorum', 'version_differs', 'overloaded', 'draining', 'storage_failed']);

export class ClientWrites {
  readonly puts = new Map<number, Put>();
  /** The quorum was lowered by force, so other nodes need not know it. */
  isForced = false;
  readonly #cluster: ClusterView;
  readonly #ledger: Ledger;
  readonly #epochs: Epochs;
  readonly #history: ClientHistory;
  readonly #goals: Goals;
  readonly #newest = new Map<string, Ordinal>();
  /** By node, of its running life: one stream per other node, in their order. */
  readonly #draws: (readonly { readonly index: number; readonly prng: Prng }[])[] = [];

  constructor(cluster: ClusterView, ledger: Ledger, epochs: Epochs, history: ClientHistory, goals: Goals) {
    this.#cluster = cluster;
    this.#ledger = ledger;
    this.#epochs = epochs;
    this.#history = history;
    this.#goals = goals;
  }

  /** The newest that a leader took for the key, be it pending, lost or committed. */
  newestOf(key: string): Ordinal {
    return this.#newest.get(key) ?? 0;
  }

  /** The node starts, and draws its delays from their beginning. */
  started(node: SimNode): void {
    const root = new Prng(this.#cluster.world.seed);
    const others = this.#cluster.nodes.filter((each) => each !== node);
    this.#draws[node.index] = others.map(({ id, index }) => ({ index, prng: root.fork(`delay:${id}`) }));
  }

  admitted(node: SimNode, input: PutInput, version: Version | null): void {
    const { now, world } = this.#cluster;
    const quorum = node.replica.leader?.quorum ?? 0;
    const draws = version === null ? [] : (this.#draws[node.index] ?? []);
    const delays = draws.map(({ index, prng }) => quantileOf(world.delays[index]!, prng.next()));
    const need = input.quorum ?? quorum;
    const floorMs = version === null ? 0 : minLatencyMs(delays, need);
    const newest = this.#ledger.lineage.epochs.get(node.replica.leader?.epoch ?? 0)?.newestOf(input.key);
    const replaced = newest === undefined ? 0 : ordinalOf(newest.version);
    const found = newest?.value === null ? 0 : replaced;
    const put = { input, node, life: node.life, startedAt: now, version, found, replaced, need, floorMs, isLessThanQuorum: need < quorum };
    this.puts.set(input.id, { ...put, result: null, endedAt: Number.POSITIVE_INFINITY, isLeft: false });
    if (version === null) return;
    const { ifVersion } = input;
    must(
      !ifVersion || ordinalOf(ifVersion) === found,
      'I21',
      () => `write ${input.id} expected ${input.key} at ${formatVersion(ifVersion ?? version)}, and replaces ${sayOrdinal(found)}`,
    );
    if (ifVersion) this.#goals.reach('a write found the version that it expected');
    this.#newest.set(input.key, Math.max(this.newestOf(input.key), ordinalOf(version)));
    const dueAt: Ms[] = [];
    for (const [i, { index }] of draws.entries()) dueAt[index] = now + (delays[i] as Ms);
    this.#ledger.dueAt.set(ordinalOf(version), dueAt);
    const { key, value, timestampMs } = input;
    this.#ledger.lineage.append(node, { key, value, version, quorum: need, timestampMs });
  }

  /** A leader made it durable. */
  stores(record: KvRecord): void {
    const put = this.puts.get(record.timestampMs);
    const { version } = put ?? {};
    must(
      put !== undefined &&
        version &&
        ordinalOf(version) === ordinalOf(record.version) &&
        put.input.value === record.value &&
        put.input.key === record.key,
      'I7',
      () => `${sayVersion(record)} is stored, and no client's write took that version`,
    );
  }

  putOf({ timestampMs }: KvRecord): Put | undefined {
    return this.puts.get(timestampMs);
  }

  /**
   * It was committed, and a newer epoch opened without it. Legal only for a write that needed so few acks that those who were asked could miss all of them,
   * by its own client's wish or by force, or if those who were asked had lost it undetected.
   */
  loses(accepted: Accepted, circumstances: string): void {
    const { record, voidedBy } = accepted;
    // Only superseded by one that was committed: that one is judged itself.
    if (this.#ledger.lineage.epochs.get(record.version.epoch)?.hasQuorum(accepted) !== true) return;
    const put = this.putOf(record);
    const keptNeed = voidedBy?.keptNeed ?? 0;
    const result = put?.result;
    // A success reports the risk by a higher quorum of the cluster.
    const isOwnChoice = result?.ok ? result.quorum < result.clusterQuorum : this.isForced || put?.isLessThanQuorum === true;
    const isForced = voidedBy?.isForced === true || voidedBy?.isAlone === true;
    const isAllowed = record.quorum < keptNeed && (isOwnChoice || isForced);
    const { logEnds } = this.#ledger;
    if (!isAllowed && voidedBy !== null && logEnds.wasLostFor(voidedBy.epoch, record)) {
      const holder = logEnds.holderFor(voidedBy.epoch, record.key, accepted.ordinal);
      must(
        holder === undefined,
        'I24',
        () =>
          `epoch ${voidedBy.epoch} opened without ${sayVersion(record)}, which had its quorum, although ${holder?.id} answered and had it`,
      );
      return this.#goals.reach('a write was lost because all responders that had stored it had lost it');
    }
    must(
      isAllowed,
      'I1',
      () =>
        `${sayVersion(record)} needed ${record.quorum} acks and had them (${circumstances}), and epoch ${voidedBy?.epoch}, which keeps what needed ${keptNeed}, opened without it`,
    );
    this.#goals.reach('a committed write was lost, as its need or force allowed');
  }

  left(id: number): void {
    const put = this.puts.get(id);
    if (put !== undefined) put.isLeft = true;
  }

  replies(node: SimNode, id: number, result: WriteSuccess | WriteFailure): void {
    const put = this.puts.get(id);
    must(put !== undefined && put.result === null && !put.isLeft, 'I8', () => `write ${id} is answered once, and only if a client waits`);
    put.result = result;
    put.endedAt = this.#cluster.now;
    if (!result.ok) return this.#fails(put, result);
    const { version, quorum, acks, quorumMs } = result;
    const { lineage } = this.#ledger;
    must(
      put.version !== null && ordinalOf(put.version) === ordinalOf(version),
      'I8',
      () =>
        `write ${id} took ${put.version === null ? 'no version' : formatVersion(put.version)}, and is answered with ${formatVersion(version)}`,
    );
    must(
      quorum === put.need && acks >= quorum,
      'I14',
      () => `write ${id} needed ${put.need} acks when it was admitted, and succeeds with ${acks} of ${quorum}`,
    );
    const accepted = lineage.find(version);
    must(
      accepted !== undefined && this.#ledger.holds(node, accepted.record),
      'I2',
      () => `${node.id} answers write ${id} before its own disk has ${formatVersion(version)}`,
    );
    const ackers = this.#ledger.ackers(accepted);
    must(
      ackers >= acks,
      'I2',
      () => `write ${id} succeeds with ${acks} acks, and ${ackers} followers that count hold ${formatVersion(version)}`,
    );
    must(
      quorumMs >= put.floorMs - ROUNDING_MS,
      'floor',
      () => `write ${id} is answered after ${quorumMs} ms, and its floor is ${put.floorMs}`,
    );
    // Once a newer epoch began, its leader's own k_min is what disks know.
    const isNewest = lineage.newest?.epoch === version.epoch;
    const isKnown = isNewest && this.#epochs.isSmallestNeedKnown(quorum, this.#cluster);
    must(
      isKnown || !isNewest || quorum < result.clusterQuorum,
      'k_min',
      () => `write ${id} succeeds with a quorum of ${quorum}, which no majority of the disks knows, and reports no risk`,
    );
    if (accepted.voidedBy !== null) this.loses(accepted, 'a deposed leader says so');
    this.#history.hears(put.input.key, accepted.ordinal);
    const { followers } = this.#cluster.world;
    if (followers > 0 && quorum === 0) this.#goals.reach('a write that needed no ack succeeded');
    if (quorum > 1 && quorum === followers) this.#goals.reach('a write that everybody had to ack succeeded');
  }

  /** When all is over: who lives has answered, and every write that a disk took is part of the history. */
  finish(): void {
    for (const [id, put] of this.puts) {
      const { node, input, version, result, startedAt, isLeft } = put;
      must(result !== null || isLeft || put.life < node.life, 'I8', () => `write ${id} was never answered`);
      const accepted = this.#acceptedOf(put);
      if (version === null || accepted === undefined) continue;
      if (isLeft && accepted.isSettled) this.#goals.reach('a client left before its write was committed');
      if (result?.ok === false && result.code === 'quorum_not_met' && accepted.isSettled)
        this.#goals.reach('a write timed out and committed later');
      const endedAt = result?.ok === true ? put.endedAt : Number.POSITIVE_INFINITY;
      const { key, ifVersion } = input;
      this.#history.add({ id, f: 'write', key, order: accepted.ordinal, ...(ifVersion && { replaces: put.replaced }), startedAt, endedAt });
    }
  }

  #fails(put: Put, { code, message, detail }: WriteFailure): void {
    const { quorum, id, ifVersion } = put.input;
    const isWrong = quorum !== null && (quorum < 0 || quorum > this.#cluster.world.followers);
    if (code === 'invalid_quorum') must(isWrong, 'I12', () => `write ${id} is refused: ${message}`);
    if (code === 'version_differs') {
      const isRight = ifVersion && put.found !== ordinalOf(ifVersion);
      must(isRight, 'I21', () => `write ${id} is refused, and ${put.input.key} was at ${sayOrdinal(put.found)}: ${message}`);
      if (detail['is_pending']) this.#goals.reach('a write was refused because another one of its key was pending');
    }
    if (code === 'not_leader') {
      const named = put.node.environment.members.find((member) => member.id === detail['leader']);
      must(
        named === undefined || named.url === detail['leader_url'],
        'I22',
        () => `${put.node.id} sends clients to ${detail['leader_url']}, and its environment says that ${named?.id} is at ${named?.url}`,
      );
      if (named !== undefined && named.url !== `http://${named.id}`)
        this.#goals.reach('a node that does not lead named the new address of the leader');
    }
    must(!/missing: *$/.test(message), 'I22', () => `write ${id} waits for nodes that ${put.node.id} does not name: ${message}`);
    if (code === 'overloaded') this.#goals.reach('a write was refused because too many waited');
    if (code === 'deposed' && message.includes('shuts down'))
      this.#goals.reach('a leader that was to stop refused writes, and answered those that waited');
    if (/needed, but \d+ (?:is|are) reachable/.test(message)) this.#goals.reach('a write failed early, too few followers being there');
    must(
      !DEFINITE.has(code) || (put.version === null && this.#acceptedOf(put) === undefined),
      'I7',
      () => `write ${id} fails for certain (${code}), and took ${put.version === null ? 'no version' : formatVersion(put.version)}`,
    );
  }

  /** Undefined: no disk took it. */
  #acceptedOf({ version, input }: Put): Accepted | undefined {
    const accepted = version === null ? undefined : this.#ledger.lineage.find(version);
    return accepted?.record.timestampMs === input.timestampMs ? accepted : undefined;
  }
}
