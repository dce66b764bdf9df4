/**
 * Decides from observations which node has which write.
 *
 * Invariant: a node has a write only by its own ack, or by a watermark that covers the write. Elapsed time and the role of a node prove
 * nothing, so a copy may be noticed late, but never early. Each change is stored in the write with its time (`ShownWrite.sightings`), so
 * that every page can show any past moment.
 */

import { versionOf } from '../../../cluster/model/key-verdict.ts';
import type { Ms } from '../../../lib/units.ts';
import type { StoreName } from '../../../store/api/store.ts';
import { isNewer, type Version, ZERO } from '../../../store/core/version.ts';
import { traitsOf } from '../../../traits/traits.ts';
import type { ShownWrite } from './dashboard-protocol.ts';

/** What is known of the data of one node at one moment. */
export interface NodeReport {
  readonly answeredMs: Ms;
  /** The newest epoch that the node knows of. */
  readonly epoch: number;
  /** The version up to which the node has every write. */
  readonly watermark: string;
  /** True if the node is new, or has lost its data. */
  readonly isBlank: boolean;
  /** The id of its data directory; null if the report comes from the leader, and not from the node itself. */
  readonly incarnation: string | null;
}

interface NodeData {
  readonly report: NodeReport;
  readonly watermark: Version;
  /** The last id that the node itself has reported. */
  readonly incarnation: string | null;
  /** When the node was last found to have dropped data. Earlier acks no longer count. */
  readonly droppedMs: Ms;
  /** What the node had in the epoch right before that of its watermark; null if that was not observed, or if it has dropped data since. */
  readonly predecessor: NodeData | null;
}

/** What one poll has found of a node. */
export interface ObservedNode {
  readonly id: string;
  readonly isStopped: boolean;
  readonly report: NodeReport | null;
}

export interface LeaderOfEpoch {
  readonly node: string;
  readonly epoch: number;
}

/** Times that differ by less are the same. They differ only by the errors of floating-point numbers. */
export const SAME_MS: Ms = 0.001;

/** Returns the next time that the stream can express. A time is rounded up, so that nothing is shown before it has happened. */
export function roundUp(timeMs: Ms): Ms {
  return Math.ceil(timeMs * 100 - 1e-6) / 100;
}

/** Returns the age of a write at an observation. It is rounded down, so that the moment of the observation shows its result. */
export function ageAt(write: ShownWrite, atMs: Ms): Ms {
  return Math.floor((atMs - write.atMs) * 100 + 1e-6) / 100;
}

/** Returns true if something has happened to a write of this age. `afterMs` is absent if it never happens. */
export function hasHappened(afterMs: Ms | null | undefined, ageMs: Ms): afterMs is Ms {
  return typeof afterMs === 'number' && afterMs <= ageMs + SAME_MS;
}

/** Returns since which age of the write the node is known to have it; null if nothing shows that at `ageMs`. */
export function storedSince(write: ShownWrite, node: string, ageMs: Ms): Ms | null {
  const ackedMs = ackOf(write, node);
  const acked = hasHappened(ackedMs, ageMs) ? ackedMs : null;
  const sighting = write.sightings?.findLast((each) => each.node === node && hasHappened(each.afterMs, ageMs));
  if (sighting === undefined) return acked;
  if (sighting.isStored) return Math.min(sighting.afterMs, acked ?? sighting.afterMs);
  return acked !== null && acked > sighting.afterMs ? acked : null;
}

/** Returns true if the leader of this epoch is known to have the write of an earlier one. */
export function isKeptIn({ kept }: ShownWrite, epoch: number, ageMs: Ms = Number.POSITIVE_INFINITY): boolean {
  return kept?.some((each) => each.epoch === epoch && hasHappened(each.afterMs, ageMs)) ?? false;
}

export function withKept(write: ShownWrite, epoch: number, atMs: Ms): ShownWrite {
  return isKeptIn(write, epoch) ? write : { ...write, kept: [...(write.kept ?? []), { epoch, afterMs: ageAt(write, atMs) }] };
}

function ackOf({ followers, storedMs }: ShownWrite, node: string): Ms | null {
  // The leader that accepted the write is the only node that it was not sent to.
  const follower = followers[node];
  return follower === undefined ? storedMs : follower.ackedMs;
}

/** The last report of each node of one cluster. */
export class WriteEvidence {
  readonly #nodes = new Map<string, NodeData>();
  /** The nodes that may return with fewer data than they had. */
  readonly #mayHaveDropped = new Set<string>();
  #leader: LeaderOfEpoch | null = null;
  /** The nodes that lacked a write at its last review. Until an epoch changes or a node drops data, only these need another one. */
  #settled = new WeakMap<ShownWrite, { readonly version: Version; readonly lacking: readonly string[] }>();

  observe(nodes: readonly ObservedNode[], leader: LeaderOfEpoch | null, store: StoreName, atMs: Ms): void {
    const { isDurable } = traitsOf(store);
    const isNewEpoch = leader !== null && leader.epoch !== this.#leader?.epoch;
    // A restart can be too quick to be seen, but the new epoch of a leader gives it away.
    if (!isDurable && isNewEpoch && leader.node === this.#leader?.node) this.#mayHaveDropped.add(leader.node);
    if (isNewEpoch) this.#settled = new WeakMap();
    if (leader !== null) this.#leader = { node: leader.node, epoch: leader.epoch };
    for (const { id, isStopped, report } of nodes) {
      // A database may have saved some of its data, but the memory store has none without its process.
      if (isStopped && store === 'memory') this.#empty(id, atMs);
      if (isStopped && !isDurable) this.#mayHaveDropped.add(id);
      if (!isStopped && report !== null) this.#take(id, report);
    }
  }

  /** Returns the write with what the last reports say of it, or the same object if they say nothing new. */
  review(write: ShownWrite, atMs: Ms): ShownWrite {
    const settled = this.#settled.get(write);
    if (settled?.lacking.every((node) => !has(node, this.#nodes.get(node) as NodeData, write, settled.version))) return write;
    const version = versionOf(write.version);
    const lacking: string[] = [];
    const leader = this.#leader;
    const isInherited = leader !== null && version.epoch < leader.epoch && write.lostMs === undefined;
    let reviewed = isInherited && this.#hasInherited(leader, write, version) ? withKept(write, leader.epoch, atMs) : write;
    for (const [node, data] of this.#nodes) {
      const isStored = has(node, data, reviewed, version);
      if (!isStored) lacking.push(node);
      if (isStored === (storedSince(reviewed, node, Number.POSITIVE_INFINITY) !== null)) continue;
      // The clocks of two processes differ a little, and a sighting must not come before the ack that it ends.
      const afterMs = Math.max(ageAt(write, atMs), ackOf(write, node) ?? 0);
      reviewed = { ...reviewed, sightings: [...(reviewed.sightings ?? []), { node, isStored, afterMs }] };
    }
    this.#settled.set(reviewed, { version, lacking });
    return reviewed;
  }

  #empty(id: string, atMs: Ms): void {
    if (this.#nodes.get(id)?.report.isBlank && this.#mayHaveDropped.has(id)) return;
    const report = { answeredMs: atMs, epoch: 0, watermark: '0.0', isBlank: true, incarnation: null };
    this.#nodes.set(id, { report, watermark: ZERO, incarnation: null, droppedMs: atMs, predecessor: null });
    this.#settled = new WeakMap();
  }

  #take(id: string, report: NodeReport): void {
    const before = this.#nodes.get(id);
    const watermark = versionOf(report.watermark);
    const hasFallen = before !== undefined && isNewer(before.watermark, watermark);
    // The leader learns of a watermark later than the node itself.
    const isOvertaken = hasFallen && report.incarnation === null && before.report.incarnation !== null;
    if (isOvertaken || report.answeredMs < (before?.report.answeredMs ?? Number.NEGATIVE_INFINITY)) return;
    const incarnation = report.incarnation ?? before?.incarnation ?? null;
    const isEmptied = (report.isBlank && !before?.report.isBlank) || incarnation !== (before?.incarnation ?? incarnation);
    const isNew = report.answeredMs !== before?.report.answeredMs;
    const hasDropped = (isNew && this.#mayHaveDropped.delete(id)) || hasFallen || isEmptied;
    const droppedMs = hasDropped ? report.answeredMs : (before?.droppedMs ?? Number.NEGATIVE_INFINITY);
    const predecessor = hasDropped || before === undefined ? null : predecessorOf(watermark.epoch, before);
    const isInSameEpochs = report.epoch === before?.report.epoch && watermark.epoch === before.watermark.epoch;
    if (hasDropped || !isInSameEpochs) this.#settled = new WeakMap();
    this.#nodes.set(id, { report, watermark, incarnation, droppedMs, predecessor });
  }

  /** Returns true if the leader had the write when it won its epoch. A leader rolls nothing back. */
  #hasInherited({ node, epoch }: LeaderOfEpoch, write: ShownWrite, version: Version): boolean {
    const data = this.#nodes.get(node);
    if (data?.report.epoch !== epoch) return false;
    // The watermark of a database can stay in the earlier epoch until the first write.
    const before = data.watermark.epoch < epoch ? data : data.predecessor;
    return before !== null && has(node, before, write, version);
  }
}

/** @param before the report before one with a watermark in this epoch */
function predecessorOf(epoch: number, before: NodeData): NodeData | null {
  if (before.watermark.epoch === epoch) return before.predecessor;
  // A node that has skipped an epoch may have followed a leader that was not observed, and have rolled writes back.
  if (before.watermark.epoch !== epoch - 1) return null;
  // The report may come from the election, in which the winner rolls nothing back.
  return { ...before, report: { ...before.report, epoch: epoch - 1 }, predecessor: null };
}

function has(node: string, { report, watermark, droppedMs }: NodeData, write: ShownWrite, version: Version): boolean {
  // A node that has reached a later epoch has exactly those earlier writes that the leader of this epoch has.
  if (watermark.epoch > version.epoch) return !report.isBlank && isKeptIn(write, watermark.epoch);
  if (!report.isBlank && !isNewer(version, watermark)) return true;
  const ackedMs = ackOf(write, node);
  if (ackedMs === null || write.atMs + ackedMs <= droppedMs) return false;
  // A later leader rolls back the writes above the watermark that it lacks, and the watermark does not show that.
  return report.epoch <= version.epoch || isKeptIn(write, report.epoch);
}
