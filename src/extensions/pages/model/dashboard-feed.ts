/**
 * Turns the results of src/extensions/pages/dashboard/observer.ts into the lines that pages read (dashboard-protocol.ts), and keeps the last ones
 * (kept-history.ts) for pages that open later.
 *
 * A line is one JSON message of the stream. A mark is a labelled event on the timeline, such as "n2 paused". Under a high load,
 * only every `stride`-th write is shown.
 *
 * Marks are derived from changes of the cluster, not from clicks, so a `kvctl kill` in a terminal and a running scenario are
 * shown in the same way. There is no clock here: times are passed in, on the clock of this process.
 */

import { conditionOf, type NodeCondition, type NodeSignals, withPartitions } from '../../../cluster/model/diagnosis.ts';
import { omitUndefined, trueOrAbsent } from '../../../cluster/model/omit-undefined.ts';
import { toWriteTrace } from '../../../cluster/model/write-trace.ts';
import { type Distribution, formatDistribution, parseDistribution } from '../../../lib/distribution.ts';
import type { Ms } from '../../../lib/units.ts';
import type { NetworkResponse, NodeStatus, ReplicaStatus, TraceItem, TraceResponse } from '../../../store/api/api.ts';
import { isNewer, parseVersion, type Version, ZERO } from '../../../store/core/version.ts';
import type { ClusterLine, DashboardLine, MarkLine, ShownCluster, ShownNode, ShownRefusal, ShownWrite } from './dashboard-protocol.ts';
import { epochOf, keptLines, keptWrites } from './kept-history.ts';
import { longestAckMs, type OwnResponse, type OwnWriteReport, tracedForMs, withResponse } from './write-endings.ts';
import { ageAt, type NodeReport, roundUp, WriteEvidence, withKept } from './write-evidence.ts';

/** One node, as far as it can be told from outside. */
export interface NodeSnapshot extends Pick<ShownNode, 'id' | 'isEqual' | 'candidacy' | 'cutFrom'> {
  readonly process: 'running' | 'paused' | 'stopped' | 'elsewhere';
  /** True if the node has responded lately. */
  readonly isAnswering: boolean;
  /** True if its container was taken off the network. */
  readonly isDisconnected: boolean;
  /** The last report about its data; null if there is none. */
  readonly report: NodeReport | null;
}

/** What the leader says of itself and its followers. */
export interface LeaderReport
  extends Pick<NodeStatus, 'node' | 'epoch' | 'forced_epoch' | 'head' | 'write_quorum' | 'k_min' | 'is_unreplicated'> {
  /** When the leader responded. If it is slow, several snapshots contain the same response. */
  readonly answeredMs: Ms;
  readonly replicas: readonly Pick<ReplicaStatus, 'node' | 'link' | 'is_up' | 'stuck' | 'is_blank' | 'lag_records' | 'is_behind'>[];
}

export interface ClusterSnapshot
  extends Pick<
    ShownCluster,
    | 'name'
    | 'store'
    | 'isOwn'
    | 'hasProcesses'
    | 'reportedLeader'
    | 'failoverMs'
    | 'quorumTimeoutMs'
    | 'hasSuccessor'
    | 'rate'
    | 'lost'
    | 'replacedMs'
    | 'hasForcedQuorum'
  > {
  /** The node that takes writes; null if none does. */
  readonly leader: LeaderReport | null;
  /** What the other nodes report about the last leader. */
  readonly reported?: Pick<ShownCluster, 'lastLeader' | 'epoch' | 'quorum'> | undefined;
  /** The network of the leader, or of the last one that was seen; null before the first. */
  readonly network: Pick<NetworkResponse, 'nodes'> | null;
  readonly nodes: readonly NodeSnapshot[];
}

/** For how long all lines are kept. */
const RETENTION_MS: Ms = 60_000;
/** Most writes in the stream, per second. */
const SHOWN_PER_SECOND = 100;
/** How many past writes are shown if the cluster was running before the dashboard started. */
const FIRST_WRITES = 200;

/** Every `stride`-th write after the version `since`. */
export interface TraceQuery {
  readonly since: string;
  readonly stride: number;
}

interface KeptWrite {
  readonly write: ShownWrite;
  readonly changedMs: Ms;
}

export class DashboardFeed {
  #clusterLines: ClusterLine[] = [];
  #marks: MarkLine[] = [];
  #refused: ShownRefusal[] = [];
  /** By version, the oldest first. */
  readonly #writes = new Map<string, KeptWrite>();
  /** The responses to those of `#writes` that the observer has sent itself, by version. */
  readonly #responses = new Map<string, OwnResponse>();
  /** The versions of the writes of the action `write`, with the times when they became known. */
  readonly #singles = new Map<string, Ms>();
  #evidence = new WriteEvidence();
  /** The version of the newest write that was seen. */
  #newestVersion = '0.0';
  /** The line of the cluster that was sent last. */
  #lastClusterLine: ClusterLine | null = null;
  /** The leader's newest write at several times of the last second. */
  #headSamples: { readonly atMs: Ms; readonly epoch: number; readonly seq: number }[] = [];
  /** What to add to the clock of the leader's process to get that of this one. */
  #clock: { readonly process: string; readonly offsetMs: Ms } | null = null;

  /** The cluster as pages show it now. */
  get cluster(): ShownCluster | null {
    return this.#lastClusterLine?.cluster ?? null;
  }

  /** The writes that pages show, the oldest first. */
  get writes(): ShownWrite[] {
    return [...this.#writes.values()].map(({ write }) => write);
  }

  /** Returns the lines that say what has changed since the last snapshot: the new state of the cluster, and a mark for each event. */
  observe(snapshot: ClusterSnapshot | null, atMs: Ms): DashboardLine[] {
    this.#forgetBefore(atMs - RETENTION_MS);
    const last = this.#lastClusterLine?.cluster ?? null;
    // `replacedMs` changes when another cluster of the same name has replaced this one.
    const isReplaced = snapshot !== null && snapshot.replacedMs !== last?.replacedMs;
    if (snapshot === null || isReplaced) {
      // A recreated cluster begins with the same versions.
      this.#writes.clear();
      this.#responses.clear();
      this.#singles.clear();
      this.#evidence = new WriteEvidence();
      this.#newestVersion = '0.0';
      this.#headSamples = [];
    }
    const lines = this.#describe(snapshot, isReplaced ? null : last, atMs);
    if (snapshot === null) return lines;
    const { nodes, leader, store } = snapshot;
    const observed = nodes.map((node) => ({ id: node.id, isStopped: node.process === 'stopped', report: node.report }));
    this.#evidence.observe(observed, leader, store, atMs);
    // The writes of the present leader are reviewed with its trace, whose acks have the exact times.
    const untraced = this.writes.filter((write) => epochOf(write) !== leader?.epoch);
    return [...lines, ...this.#store(untraced, atMs)];
  }

  #describe(snapshot: ClusterSnapshot | null, before: ShownCluster | null, atMs: Ms): DashboardLine[] {
    const beforeIfSameName = before?.name === snapshot?.name ? before : null;
    const cluster = snapshot === null ? null : this.#toShownCluster(snapshot, beforeIfSameName);
    if (this.#lastClusterLine !== null && JSON.stringify(cluster) === JSON.stringify(before)) return [];
    const line: ClusterLine = { kind: 'cluster', atMs, cluster };
    const events = before === null || cluster === null ? [] : marksBetween(before, cluster);
    const marks = events.map((mark): MarkLine => ({ kind: 'mark', atMs, ...mark }));
    // Open pages get every line. For pages that open later, a line is kept only if more has changed than numbers such as the lag.
    const isWorthKeeping = this.#lastClusterLine === null || stableFingerprint(cluster) !== stableFingerprint(before);
    if (isWorthKeeping) this.#clusterLines.push(line);
    this.#lastClusterLine = line;
    this.#marks.push(...marks);
    return [line, ...marks];
  }

  /** Returns what to ask the leader's trace for: every write that is new or may still change, but not more of them than are shown. */
  traceQuery({ head }: Pick<LeaderReport, 'head'>, atMs: Ms): TraceQuery {
    const stride = this.#lastClusterLine?.cluster?.stride ?? 1;
    const { epoch, seq: headSeq } = versionOf(head);
    // The query begins just before the oldest write of this epoch that may still change. Without one, it begins after the newest write
    // that was seen, or in a new epoch so far before the head that `FIRST_WRITES` writes are shown.
    const mayChange = this.#mayChangeAt(atMs);
    const changing = this.writes.find((write) => epochOf(write) === epoch && !this.#isSkippedSingle(write.version) && mayChange(write));
    if (changing !== undefined) return { since: `${epoch}.${versionOf(changing.version).seq - 1}`, stride };
    const hasSeenThisEpoch = versionOf(this.#newestVersion).epoch === epoch;
    if (hasSeenThisEpoch) return { since: this.#newestVersion, stride };
    const firstShownSeq = Math.max(0, headSeq - FIRST_WRITES * stride);
    return { since: `${epoch}.${firstShownSeq}`, stride };
  }

  /** Returns the versions of the single writes of this epoch that are not traced yet, or that the stride skips and may still change. */
  singlesToTrace(epoch: number, atMs: Ms): string[] {
    const mayChange = this.#mayChangeAt(atMs);
    return [...this.#singles.keys()].filter((version) => {
      const write = this.#writes.get(version)?.write;
      return epochOf({ version }) === epoch && (write === undefined || (this.#isSkippedSingle(version) && mayChange(write)));
    });
  }

  #isSkippedSingle(version: string): boolean {
    return this.#singles.has(version) && versionOf(version).seq % (this.cluster?.stride ?? 1) !== 0;
  }

  /** Returns a function that is true for a write that may still end or get an ack. */
  #mayChangeAt(atMs: Ms): (write: ShownWrite) => boolean {
    const { cluster } = this;
    if (cluster === null) return () => false;
    const running = new Set(cluster.nodes.filter(({ condition }) => condition === 'running').map(({ id }) => id));
    const [ackedByMs, finalAgeMs] = [longestAckMs(cluster), tracedForMs(cluster)];
    return ({ atMs: admittedMs, ended, followers }) => {
      const ageMs = atMs - admittedMs;
      if (ageMs >= finalAgeMs) return false;
      if (ended === null) return true;
      const unacked = Object.entries(followers).filter(([, { ackedMs }]) => ackedMs === null);
      if (ageMs < ackedByMs) return unacked.length > 0;
      // Beyond the normal time, only the ack of a running follower is awaited, because the machine may be busy.
      return unacked.some(([id]) => running.has(id));
    };
  }

  /** Merges a page of the leader's trace. `process` identifies the process that responded, because each has a separate clock. */
  mergeTrace({ now_ms, items }: TraceResponse, process: string, atMs: Ms): DashboardLine[] {
    // A response takes some time, so each one overestimates the offset between the clocks. The smallest estimate is the best.
    const knownOffsetMs = this.#clock?.process === process ? this.#clock.offsetMs : Number.POSITIVE_INFINITY;
    const offsetMs = Math.min(atMs - now_ms, knownOffsetMs);
    this.#clock = { process, offsetMs };
    const traced = new Map<string, ShownWrite>();
    for (const item of items) {
      const known = this.#writes.get(item.version)?.write;
      const isNewest = isNewer(versionOf(item.version), versionOf(this.#newestVersion));
      // A write that an earlier, larger stride skipped is not added afterwards.
      if (known === undefined && !isNewest && !this.#singles.has(item.version)) continue;
      // The gateway of a database also reports the writes of an earlier leader, and does not report their loss.
      const write = this.#withOwnReports({ ...known, ...toShownWrite(item, known?.atMs ?? roundUp(item.at_ms) + offsetMs) });
      if (isNewest && !this.#isSkippedSingle(item.version)) this.#newestVersion = item.version;
      const isNews = known === undefined ? atMs - write.atMs <= RETENTION_MS : JSON.stringify(known) !== JSON.stringify(write);
      if (isNews) traced.set(item.version, write);
    }
    this.#recordHead(this.#newestVersion, atMs);
    const known = this.writes.map((write) => traced.get(write.version) ?? write);
    return this.#store([...known, ...[...traced.values()].filter(({ version }) => !this.#writes.has(version))], atMs);
  }

  /** Records what the observer knows of a write of its own. The next lines include it. */
  noteOwnWrite({ version, isSingle, response }: OwnWriteReport, atMs: Ms): void {
    if (isSingle) this.#singles.set(version, atMs);
    // A write that is traced only after its response has its ending in the trace.
    if (response !== null && this.#writes.has(version)) this.#responses.set(version, response);
  }

  /** Returns the same object if the reports add nothing. */
  #withOwnReports(write: ShownWrite): ShownWrite {
    const response = this.#responses.get(write.version);
    const ended = response === undefined ? write : withResponse(write, response);
    return this.#singles.has(write.version) && !write.isSingle ? { ...ended, isSingle: true } : ended;
  }

  /** Records that the current leader does not have these writes, although they were acknowledged. */
  markLost(versions: readonly string[], atMs: Ms): DashboardLine[] {
    return this.#revise(versions, atMs, (write) => ({ ...write, lostMs: ageAt(write, atMs) }));
  }

  /** Records that the leader of this epoch has these writes of earlier ones. */
  markKept(versions: readonly string[], epoch: number, atMs: Ms): DashboardLine[] {
    return this.#revise(versions, atMs, (write) => withKept(write, epoch, atMs));
  }

  #revise(versions: readonly string[], atMs: Ms, change: (write: ShownWrite) => ShownWrite): DashboardLine[] {
    const revised = versions.flatMap((version) => this.#writes.get(version)?.write ?? []).map(change);
    return this.#store(revised, atMs);
  }

  /** Adds the evidence of the nodes to these writes, and returns a line with those that differ from the stored ones. */
  #store(candidates: Iterable<ShownWrite>, atMs: Ms): DashboardLine[] {
    const writes: ShownWrite[] = [];
    for (const candidate of candidates) {
      const write = this.#evidence.review(this.#withOwnReports(candidate), atMs);
      if (write === this.#writes.get(write.version)?.write) continue;
      this.#writes.set(write.version, { write, changedMs: atMs });
      writes.push(write);
    }
    return writes.length === 0 ? [] : [{ kind: 'writes', atMs, writes, refused: [] }];
  }

  /** Records writes of the dashboard that no leader accepted, up to `SHOWN_PER_SECOND`. */
  recordRefused(refused: readonly ShownRefusal[], atMs: Ms): DashboardLine[] {
    const since = atMs - 1_000;
    const room = SHOWN_PER_SECOND - this.#refused.filter((write) => write.atMs + write.endedMs > since).length;
    const shown = refused.slice(0, Math.max(0, room));
    this.#refused.push(...shown);
    return shown.length === 0 ? [] : [{ kind: 'writes', atMs, writes: [], refused: shown }];
  }

  /** Returns the lines for a page that knows everything up to `sinceMs`; 0 for one that knows nothing. */
  history(sinceMs: Ms, atMs: Ms): DashboardLine[] {
    const isNew = (line: { readonly atMs: Ms }): boolean => line.atMs > sinceMs;
    const lines = [...this.#clusterLines, ...this.#marks].filter(isNew).sort((a, b) => a.atMs - b.atMs);
    const writes = [...this.#writes.values()].filter(({ changedMs }) => changedMs > sinceMs).map(({ write }) => write);
    const refused = this.#refused.filter((write) => write.atMs + write.endedMs > sinceMs);
    // The newest line of the cluster is always sent, even if it is old or was not kept because only numbers had changed.
    const last = this.#lastClusterLine === null || lines.includes(this.#lastClusterLine) ? [] : [this.#lastClusterLine];
    return [{ kind: 'time', atMs }, ...lines, ...last, { kind: 'writes', atMs, writes, refused }];
  }

  #toShownCluster(snapshot: ClusterSnapshot, before: ShownCluster | null): ShownCluster {
    const { leader, network, reported, ...others } = snapshot;
    // Without a leader, the last leader and its epoch and quorum come from the previous line, or else from the other nodes.
    const hasShownLeader = before !== null && before.lastLeader !== null;
    const known = hasShownLeader ? before : (reported ?? before);
    const lastLeader = leader?.node ?? known?.lastLeader ?? null;
    if (leader === null) this.#headSamples = [];
    else this.#recordHead(leader.head, leader.answeredMs);
    const writesPerSecond = this.#writesPerSecond();
    const stride = before?.stride ?? 1;
    const nodes = snapshot.nodes.map((node) => this.#toShownNode(node, snapshot, lastLeader));
    const quorum = leader?.write_quorum ?? known?.quorum ?? 0;
    // `kMin` is the smallest quorum of a write that some node may still lack.
    const kMin = leader === null ? before?.kMin : (leader.k_min ?? undefined);
    return {
      ...others,
      leader: leader?.node ?? null,
      lastLeader,
      ...(leader?.is_unreplicated && { isUnreplicated: true }),
      epoch: leader?.epoch ?? known?.epoch ?? 0,
      isForced: leader === null ? (before?.isForced ?? false) : leader.forced_epoch === leader.epoch,
      quorum,
      ...(kMin !== undefined && kMin < quorum && { kMin }),
      writesPerSecond: writesPerSecond ?? 0,
      stride: writesPerSecond === null ? stride : strideFor(writesPerSecond, stride),
      nodes: withCuts(nodes, snapshot),
    };
  }

  #toShownNode(node: NodeSnapshot, { leader, network }: ClusterSnapshot, lastLeader: string | null): ShownNode {
    const link = node.id === lastLeader ? undefined : network?.nodes[node.id];
    const delay = link === undefined ? null : parseDistribution(link.delay);
    const replica = leader?.replicas.find((candidate) => candidate.node === node.id);

    const signals = signalsOf(node, leader === null ? undefined : link, replica);

    // Only a leader reports the lag of its followers.
    const lag = replica === undefined ? 0 : replica.lag_records;

    return omitUndefined<ShownNode>({
      id: node.id,
      condition: conditionOf(signals),
      isBlank: trueOrAbsent(replica?.is_blank ?? node.report?.isBlank),
      behind: leader === null ? null : lag,
      isBehind: trueOrAbsent(replica?.is_behind),
      isEqual: node.isEqual,
      delay: delay?.ok ? delay.value : null,
      loss: link?.loss ?? 0,
      candidacy: node.candidacy,
    });
  }

  /** Records a sample of the leader's newest version, from which `#writesPerSecond` is computed. */
  #recordHead(version: string, atMs: Ms): void {
    const { epoch, seq } = versionOf(version);
    const last = this.#headSamples.at(-1);
    if (last !== undefined && (last.atMs >= atMs || last.epoch > epoch)) return;
    // Keep one sample that is older than a second, so that the samples span a whole second.
    const from = this.#headSamples.findLastIndex((head) => head.atMs <= atMs - 1_000);
    const before = this.#headSamples.slice(Math.max(0, from)).filter((head) => head.epoch === epoch);
    // A version from the trace may be behind the previous sample, because the stride skips writes.
    this.#headSamples = [...before, { atMs, epoch, seq: Math.max(seq, before.at(-1)?.seq ?? 0) }];
  }

  /** Returns null if that is not known yet. */
  #writesPerSecond(): number | null {
    const first = this.#headSamples[0];
    const last = this.#headSamples.at(-1);
    if (first === undefined || last === undefined || first === last) return null;
    return Math.round(((last.seq - first.seq) * 1_000) / (last.atMs - first.atMs));
  }

  #forgetBefore(fromMs: Ms): void {
    const { writes } = this;
    const kept = new Set(keptWrites(writes, fromMs));
    for (const write of writes) if (!kept.has(write)) this.#writes.delete(write.version);
    for (const version of this.#responses.keys()) if (!this.#writes.has(version)) this.#responses.delete(version);
    for (const [version, notedMs] of this.#singles) if (notedMs < fromMs && !this.#writes.has(version)) this.#singles.delete(version);
    this.#clusterLines = keptLines(this.#clusterLines, fromMs);
    this.#marks = keptLines(this.#marks, fromMs);
    this.#refused = this.#refused.filter(({ atMs }) => atMs >= fromMs);
  }
}

/** Returns the query whose first item is this write. Its number as the stride leaves out most of the later writes. */
export function queryFor(version: string): TraceQuery {
  const { epoch, seq } = versionOf(version);
  return { since: `${epoch}.${seq - 1}`, stride: seq };
}

/**
 * Returns the stride: 1, 2, 4, … At 700 writes per second it is 8, so that at most 100 are shown. The previous stride stays while it shows
 * 25 to 100 writes per second, because pages display the stride, and it should not flicker.
 */
function strideFor(writesPerSecond: number, before: number): number {
  const shown = writesPerSecond / before;
  if (shown <= SHOWN_PER_SECOND && shown >= SHOWN_PER_SECOND / 4) return before;
  return 2 ** Math.max(0, Math.ceil(Math.log2(writesPerSecond / SHOWN_PER_SECOND)));
}

/** Adds the partitions that the nodes report, and those of the leader's links, which may be newer. */
function withCuts(nodes: readonly ShownNode[], { leader, network, nodes: snapshots }: ClusterSnapshot): ShownNode[] {
  const cuts = new Set(snapshots.flatMap(({ id, cutFrom = [] }) => cutFrom.map((other) => `${id} ${other}`)));
  for (const [id, link] of Object.entries(network?.nodes ?? {})) {
    if (leader !== null && id !== leader.node && link.is_partitioned) cuts.add(`${leader.node} ${id}`);
  }
  const partitioned = withPartitions(nodes, leader?.node ?? null, cuts);
  // The links of a leader have already decided which followers are cut off, unless the leader itself is.
  const isLeaderConnected = partitioned.some(({ id, condition }) => id === leader?.node && condition !== 'cut off');
  return nodes.map((node, index) => {
    const { condition, cutFrom } = partitioned[index] ?? node;
    const shown = isLeaderConnected ? node : { ...node, condition };
    return cutFrom === undefined ? shown : { ...shown, cutFrom };
  });
}

/** @param link the leader's link to the node; undefined for the leader itself, and without a leader */
function signalsOf(
  { process, isDisconnected, isAnswering }: NodeSnapshot,
  link: NetworkResponse['nodes'][string] | undefined,
  replica: LeaderReport['replicas'][number] | undefined,
): NodeSignals {
  const isCut = isDisconnected || link?.is_partitioned === true || (link?.one_way ?? null) !== null;
  return {
    process,
    isCut,
    isAnswering,
    isStuck: replica?.stuck !== undefined,
    isConnecting: replica?.is_up === false,
    isStreaming: replica === undefined || replica.link === 'stream',
  };
}

/** The part of a cluster that does not change with every write. */
function stableFingerprint(cluster: ShownCluster | null): string {
  if (cluster === null) return '';
  const nodes = cluster.nodes.map((node) => ({ ...node, behind: null, isBehind: undefined, isEqual: null }));
  return JSON.stringify({ ...cluster, nodes, writesPerSecond: 0, stride: 0 });
}

/** The text of the mark for a node that leaves this condition. */
const RECOVERY_LABELS: Partial<Record<NodeCondition, string>> = { stopped: 'restarted', paused: 'resumed', 'cut off': 'connected again' };

type FeedMark = Pick<MarkLine, 'text' | 'nodes'>;

/** Returns a mark for each change between two snapshots of the cluster. */
function marksBetween(before: ShownCluster, after: ShownCluster): FeedMark[] {
  const nodesByLabel = new Map<string, string[]>();
  // "Cut off" is relative to the leader. After a change of leader, the same partition affects other nodes, which is not an event.
  const isAboutCut = (label: string) => label === 'cut off' || label === RECOVERY_LABELS['cut off'];
  const hasLeaderChanged = before.lastLeader !== after.lastLeader;
  for (const node of after.nodes) {
    const was = before.nodes.find(({ id }) => id === node.id)?.condition ?? node.condition;
    if (was === node.condition) continue;
    // A fault is labelled with the new condition, like "paused", and its end by the old one, like "resumed".
    const isFault = node.condition in RECOVERY_LABELS;
    const label = isFault ? node.condition : RECOVERY_LABELS[was];
    if (label === undefined || (hasLeaderChanged && isAboutCut(label))) continue;
    nodesByLabel.set(label, [...(nodesByLabel.get(label) ?? []), node.id]);
  }
  const marks: FeedMark[] = [...nodesByLabel].map(([label, nodes]) => ({ text: `${nodes.join(', ')} ${label}`, nodes }));
  // Only a leader tells the quorum and the delays, so before the first one there is nothing that could have changed.
  if (before.lastLeader === null) return marks;
  if (after.quorum !== before.quorum) marks.push({ text: `quorum ${before.quorum} → ${after.quorum}`, nodes: [] });
  // The epoch is 0 while it is unknown, and the delays are null until the network was read. Their first values are not changes.
  const hasEpochChanged = after.epoch !== before.epoch && before.epoch > 0;
  const wereDelaysKnown = before.nodes.some(({ delay }) => delay !== null);
  if (after.leader !== null && hasEpochChanged) marks.push({ text: `${after.leader} leads`, nodes: [after.leader] });
  else if (wereDelaysKnown) marks.push(...delayMarks(before, after));
  return marks;
}

/** Returns marks for changed delays. Not called after a change of leader, which changes the set of followers that have a delay. */
function delayMarks(before: ShownCluster, after: ShownCluster): FeedMark[] {
  const textOf = (delay: Distribution | null): string => (delay === null ? '' : formatDistribution(delay));
  const followers = after.nodes.filter(({ delay }) => delay !== null);
  const changed = new Map<string, string[]>();
  for (const { id, delay } of followers) {
    const text = textOf(delay);
    const delayBefore = before.nodes.find((node) => node.id === id)?.delay ?? null;
    if (text !== textOf(delayBefore)) changed.set(text, [...(changed.get(text) ?? []), id]);
  }
  return [...changed].map(([delay, nodes]) =>
    nodes.length === followers.length ? { text: `delay ${delay}`, nodes: [] } : { text: `delay ${delay} of ${nodes.join(', ')}`, nodes },
  );
}

function versionOf(text: string): Version {
  return parseVersion(text) ?? ZERO;
}

/** With times to a hundredth of a millisecond, which halves the text that a page has to read. */
function toShownWrite(item: TraceItem, atMs: Ms): ShownWrite {
  const { version, need, storedMs, followers } = toWriteTrace(item);
  // The moment of each event is rounded, and not its distance from the admission, so that the errors do not add up.
  const ageOf = <T extends Ms | null>(ms: T): T => (ms === null ? ms : (round(roundUp(item.at_ms + ms) - roundUp(item.at_ms)) as T));
  const rounded = Object.entries(followers).map(([id, { delayMs, sentMs, ackedMs }]) => [
    id,
    { delayMs: round(delayMs), sentMs: ageOf(sentMs), ackedMs: ageOf(ackedMs) },
  ]);
  const { ended, ended_ms } = item;
  return {
    version,
    need,
    storedMs: ageOf(storedMs),
    followers: Object.fromEntries(rounded),
    atMs: round(atMs),
    ended,
    endedMs: ageOf(ended_ms),
  };
}

function round(ms: Ms): Ms {
  return Math.round(ms * 100) / 100;
}
