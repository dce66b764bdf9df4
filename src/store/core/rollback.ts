/**
 * Rolls back the writes that a node has and the leader's lineage does not.
 *
 * A node that was away while the leader changed may hold such writes. It lists its "suspects" page by page: all rows above the last
 * version that both lineages certainly share. The leader responds with the rows that its lineage has for their keys. Where they
 * differ, the node keeps its own row in the rollback file and stores the leader's. MongoDB calls this "rollback via refetch".
 * See docs/protocol.md, "Rollbacks".
 */
import type { InstallRequest, InstallResponse, Rows, StoredRows, Suspect } from './message.ts';
import { type KvRecord, type OpenedEpoch, type OpenedEpochs, type Position, type Replacement, sizeOf } from './record.ts';
import { compareVersions, isNewer, maxVersion, minVersion, type Version, ZERO } from './version.ts';

/** A version that is newer than every other one. */
export const MAX_VERSION: Version = { epoch: Number.MAX_SAFE_INTEGER, seq: 0 };

/** Largest number of suspects in one response. */
const MAX_SUSPECTS_PER_PAGE = 256;
/** Approximate number of bytes that are read for one response. */
const MAX_SUSPECT_PAGE_BYTES = 1_048_576;

/** What must be durable before the next suspects are named. */
interface RollbackCommit {
  readonly replacements: readonly Replacement[];
  readonly position: Position;
}

/** The suspects in one response to an install request. */
export type SuspectPage = Pick<InstallResponse, 'suspects' | 'checkedTo'>;

/**
 * The follower's side. The watermark falls in the same commit as the first
 * row that is rolled back, or before, so that it never covers a missing row.
 */
export class Rollback {
  readonly #store: StoredRows;
  /** Rows up to here are in the leader's lineage. */
  #suspectsAbove: Version = ZERO;
  /** The rows that were named last, by their keys, as they are stored here. */
  #suspects = new Map<string, KvRecord>();

  constructor(store: StoredRows) {
    this.#store = store;
  }

  /**
   * Applies the leader's rows to the last suspects. Returns the commit that must be durable before the next ones are listed, or null if
   * nothing changes.
   */
  begin(message: InstallRequest, position: Position): RollbackCommit | null {
    const { completeTo, suspectsAbove } = findCommonHistory(position, message.history);
    this.#suspectsAbove = suspectsAbove;
    const replacements = this.#replacements(message);
    this.#suspects.clear();
    // Rows up to here are in both lineages.
    const watermark = minVersion(completeTo, suspectsAbove);
    if (replacements.length === 0 && compareVersions(watermark, position.watermark) === 0) return null;
    const history = position.history.filter(({ epoch }) => epoch <= watermark.epoch);
    return { replacements, position: { ...position, watermark, cursor: watermark, movedInEpoch: 0, history } };
  }

  /** Returns the next suspects. There are none only if no row is left that could be one. */
  nextSuspects({ after, epoch }: InstallRequest): SuspectPage {
    for (let since = maxVersion(this.#suspectsAbove, after); ; ) {
      const page = this.#store.scan({ since, until: MAX_VERSION, limit: MAX_SUSPECTS_PER_PAGE, maxBytes: MAX_SUSPECT_PAGE_BYTES });
      // Rows of the new leader's own epoch are in its lineage.
      const rows = page.rows.filter(({ version }) => version.epoch < epoch);
      if (rows.length > 0 || !isNewer(page.head, page.coversTo)) {
        for (const row of rows) this.#suspects.set(row.key, row);
        return { suspects: rows.map(({ key, version }) => ({ key, version })), checkedTo: page.coversTo };
      }
      since = page.coversTo;
    }
  }

  /** Discards the last suspects, because other requests may have changed their rows. */
  forget(): void {
    this.#suspects.clear();
  }

  #replacements({ rows, after, history }: InstallRequest): Replacement[] {
    const replacements: Replacement[] = [];
    for (const [key, rolledBack] of this.#suspects) {
      const record = rows.get(key);
      // The leader has not looked up the rows above `after`. They are named again.
      if (record === undefined || isNewer(rolledBack.version, after)) continue;
      replacements.push({ key, record, rolledBack, mayLoseAcknowledged: mayLoseAcknowledged(rolledBack, record, history) });
    }
    return replacements;
  }
}

/**
 * Returns true if the lineage may have lost an acknowledged write with this row.
 * @param replacement the row that the lineage has for the key
 */
function mayLoseAcknowledged({ version, quorum }: KvRecord, replacement: KvRecord | null, history: OpenedEpochs): boolean {
  const isOverwritten = replacement !== null && isNewer(replacement.version, version);
  if (isOverwritten && replacement.version.epoch === version.epoch) return false;
  if (fateOf(version, history.at(-1)?.epoch ?? 0, history) === 'kept') return !isOverwritten;
  const nextEpochStart = history.find(({ completeTo }) => completeTo.epoch === version.epoch);
  // The election gathered every acknowledged write with at least this quorum, so a missing one cannot have been acknowledged.
  return quorum < (nextEpochStart?.certainForQuorum ?? Number.POSITIVE_INFINITY);
}

const NO_ROWS: Rows = new Map();

/**
 * The leader's side: which rows of the lineage the next install request carries.
 *
 * A request settles the named rows up to `after`, and has every row of the lineage that differs from one of them.
 */
export class Install {
  /** See `InstallRequest`. */
  after: Version = ZERO;
  rows: Rows = NO_ROWS;
  /** The rows that the follower named last, in the order of their versions. */
  #suspects: readonly Suspect[] = [];
  #checkedTo: Version = ZERO;

  /** Returns the keys whose rows are needed next. If there are none, the follower has no more suspects. */
  takeSuspects({ suspects, checkedTo }: InstallResponse): readonly string[] {
    this.#suspects = suspects;
    this.#checkedTo = checkedTo;
    return suspects.map(({ key }) => key);
  }

  /** @param maxBytes approximate size of the rows in one request; there is at least one */
  takeRows(rows: Rows, maxBytes: number): void {
    const differing = new Map<string, KvRecord | null>();
    this.rows = differing;
    this.after = this.#checkedTo;
    let bytes = 0;
    let settled = ZERO;
    for (const { key, version } of this.#suspects) {
      const row = rows.get(key) ?? null;
      const isSame = row !== null && compareVersions(row.version, version) === 0;
      if (!isSame) {
        bytes += row === null ? 0 : sizeOf(row);
        // The rows of the lineage may be much larger than those that were named. The follower names again what did not fit.
        if (differing.size > 0 && bytes > maxBytes) {
          this.after = settled;
          return;
        }
        differing.set(key, row);
      }
      settled = version;
    }
  }
}

/** Number of epoch starts that nodes remember. A node that was away for longer has to compare all its rows. */
const MAX_HISTORY_EPOCHS = 64;

/**
 * What a node and a leader's lineage have in common.
 *
 * A new leader gathers, for each key, the newest version that any responder holds. Up to the highest watermark of the responders, nothing
 * is missing; that version is kept with the start of the epoch. Above it, writes may have been lost one by one, because followers have
 * gaps. It is therefore not enough to cut off the newest writes, as Kafka does (KIP-101): the rows above it are compared one by one.
 */
interface CommonHistory {
  /** The node has everything up to this version that both share. */
  readonly completeTo: Version;
  /** The node's rows above this version may be missing in the lineage. Those up to it are in both. */
  readonly suspectsAbove: Version;
}

/** Adds the start of an epoch. If one that is dropped was forced, the oldest that remains is marked as forced. */
export function extendHistory(history: OpenedEpochs, newest: OpenedEpoch): OpenedEpochs {
  const all = [...history, newest];
  const [first, ...rest] = all.slice(-MAX_HISTORY_EPOCHS);
  const isForced = all.slice(0, -MAX_HISTORY_EPOCHS).some((forgotten) => forgotten.isForced);
  return first !== undefined && isForced ? [{ ...first, isForced }, ...rest] : all.slice(-MAX_HISTORY_EPOCHS);
}

/**
 * Returns what became of a version, judged by the history of a node that has reached the newest epoch:
 * - `kept`: the lineage has it, or a newer version of its key.
 * - `void`: the lineage does not have it, and never will.
 * - `doubtful`: it can be either, because the version is in the range where only gathered writes were kept.
 */
export function fateOf(version: Version, reached: number, history: OpenedEpochs): 'kept' | 'void' | 'doubtful' {
  if (version.epoch === reached) return 'kept';
  const nextEpochStart = history.find(({ completeTo }) => completeTo.epoch === version.epoch);
  if (nextEpochStart === undefined) {
    // The lineage did not go through that epoch, unless the epoch is older than the history. Then the version is assumed to be kept.
    return version.epoch < (history[0]?.completeTo.epoch ?? 0) ? 'kept' : 'void';
  }
  if (!isNewer(version, nextEpochStart.completeTo)) return 'kept';
  return version.seq > nextEpochStart.seq ? 'void' : 'doubtful';
}

/** Finds the newest epoch that both a node and a leader's lineage went through. */
function findCommonHistory({ watermark, history }: Position, leaderHistory: OpenedEpochs): CommonHistory {
  for (const { completeTo } of leaderHistory.toReversed()) {
    if (completeTo.epoch === watermark.epoch) return { completeTo: watermark, suspectsAbove: completeTo };
    const own = history.find((each) => each.completeTo.epoch === completeTo.epoch);
    if (own !== undefined) return { completeTo: own.completeTo, suspectsAbove: completeTo };
  }
  return { completeTo: ZERO, suspectsAbove: ZERO };
}

/**
 * Returns true if the lineage has all rows of a node, so that the node needs no install.
 * @param newest the node has no newer row
 */
export function isWithinHistory(watermark: Version, newest: Version, leaderHistory: OpenedEpochs): boolean {
  const nextEpochStart = leaderHistory.find(({ completeTo }) => completeTo.epoch === watermark.epoch);
  return nextEpochStart !== undefined && !isNewer(newest, nextEpochStart.completeTo);
}
