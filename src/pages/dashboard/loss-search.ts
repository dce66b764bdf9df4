/**
 * Finds out which writes of earlier epochs a new leader has, whichever client has sent them.
 *
 * Invariant: the feed has each write of an earlier epoch as lost or as doubtful, unless the present leader was observed to have it.
 *
 * The trace of a leader has no keys. So if the leader lacks the version of another client's write, that write may only have been
 * overwritten, and stays doubtful unless the versions of the leader's rows exclude that.
 */
import type { DashboardFeed } from '../../cluster/model/dashboard-feed.ts';
import type { DashboardLine, ShownWrite } from '../../cluster/model/dashboard-protocol.ts';
import { epochOf } from '../../cluster/model/kept-history.ts';
import { isNewer, versionOf } from '../../cluster/model/key-verdict.ts';
import { traitsOf } from '../../databases/traits.ts';
import { KvctlError } from '../../lib/errors.ts';
import { formatVersion, type Version, ZERO } from '../../store/core/version.ts';
import type { Load, WriteFates } from './load.ts';
import { nowMs, type ObservedLeader } from './observer.ts';

interface SearchParts {
  readonly feed: DashboardFeed;
  readonly load: Pick<Load, 'fatesAt'>;
  readonly onLines: (lines: readonly DashboardLine[]) => void;
  /** Resolves when the pages have the state of the cluster, with the new result of `lostIn`. */
  readonly refresh: () => Promise<void>;
  readonly signal: AbortSignal;
}

/** The search at the leader of one epoch. */
interface EpochSearch {
  readonly epoch: number;
  readonly leader: string;
  /** The leader of the epoch right before this one; null if that epoch was not observed. */
  readonly predecessor: string | null;
  /** The versions for which a search has begun. */
  readonly searched: Set<string>;
  readonly lost: Set<string>;
  /** True if there were acknowledged writes, and the leader has all of them. */
  hasAll: boolean;
}

const NO_FATES: WriteFates = { kept: [], lost: [] };

export class LossSearch {
  readonly #parts: SearchParts;
  #search: EpochSearch | null = null;

  constructor(parts: SearchParts) {
    this.#parts = parts;
  }

  /** Returns how many acknowledged writes were lost when this epoch began; null if that is unknown. */
  lostIn(epoch: number): number | null {
    const search = this.#search;
    if (search?.epoch !== epoch) return null;
    return search.lost.size > 0 || search.hasAll ? search.lost.size : null;
  }

  /** Drops the results, because they belong to a cluster that was removed. */
  forget(): void {
    this.#search = null;
  }

  /** Call it whenever the feed has got a state with a leader, or writes. It marks the doubtful writes at once, and reads in the background. */
  review(leader: ObservedLeader): void {
    const { feed, onLines } = this.#parts;
    const { epoch } = leader;
    const previous = this.#search;
    const predecessor = previous?.epoch === epoch - 1 ? previous.leader : null;
    const search: EpochSearch =
      previous?.epoch === epoch ? previous : { epoch, leader: leader.id, predecessor, searched: new Set(), lost: new Set(), hasAll: false };
    this.#search = search;
    const inherited = feed.writes.filter(
      (write) => epochOf(write) < epoch && write.lostMs === undefined && !search.searched.has(write.version),
    );
    if (search === previous && inherited.length === 0) return;
    for (const { version } of inherited) search.searched.add(version);
    const doubtful = inherited.filter((write) => !hasStored(leader, write, search));
    onLines(feed.markDoubtful(versionsOf(doubtful), nowMs()));
    void this.#read(leader, search, inherited, doubtful);
  }

  async #read(
    leader: ObservedLeader,
    search: EpochSearch,
    inherited: readonly ShownWrite[],
    doubtful: readonly ShownWrite[],
  ): Promise<void> {
    const { feed, load, onLines, refresh, signal } = this.#parts;
    const own = await load.fatesAt(leader);
    const decided = new Set([...own.kept, ...own.lost]);
    const open = doubtful.filter(({ version }) => !decided.has(version));
    const ofOthers = open.length === 0 ? NO_FATES : await readFates(leader, open, feed.writes, signal);
    if (this.#search !== search || signal.aborted) return;
    const kept = new Set([...own.kept, ...ofOthers.kept]);
    const lost = [...own.lost, ...ofOthers.lost].filter((version) => !search.lost.has(version));
    for (const version of lost) search.lost.add(version);
    const hadAcknowledged = decided.size > 0 || inherited.some(isAcknowledged);
    search.hasAll = hadAcknowledged && open.filter(isAcknowledged).every(({ version }) => kept.has(version));
    onLines(feed.markKept([...kept], nowMs()));
    if (lost.length === 0) return;
    // The page pauses as soon as it receives lost writes, so the refresh must send their number first.
    await refresh();
    onLines(feed.markLost(lost, nowMs()));
  }
}

/**
 * Returns true if the leader was observed to have the write, and cannot have dropped it since: its store is durable, and no leader that may
 * have lacked the write has come in between.
 */
function hasStored({ id, store }: ObservedLeader, write: ShownWrite, { epoch, predecessor }: EpochSearch): boolean {
  if (predecessor === null || write.doubtMs !== undefined || !traitsOf(store).isDurable) return false;
  const storedMs = id in write.followers ? write.followers[id]?.ackedMs : write.storedMs;
  const wasFoundBefore = predecessor === id && epochOf(write) < epoch - 1;
  return wasFoundBefore || typeof storedMs === 'number';
}

/**
 * Reads the versions of the leader's rows. Returns no fates if the leader does not send them all.
 * @param seen all writes of the feed, which may show where a later epoch began
 */
async function readFates(
  leader: ObservedLeader,
  writes: readonly ShownWrite[],
  seen: readonly ShownWrite[],
  signal: AbortSignal,
): Promise<WriteFates> {
  const wanted = new Set(versionsOf(writes));
  const kept = new Set<string>();
  const firstSeqs = new Map<number, number>();
  const noteSeq = ({ epoch, seq }: Version): void => void firstSeqs.set(epoch, Math.min(seq, firstSeqs.get(epoch) ?? seq));
  let newest = ZERO;
  try {
    const { batches } = await leader.client.openDump(leader.url, signal);
    for await (const batch of batches) {
      for (const { version } of batch) {
        const text = formatVersion(version);
        if (wanted.has(text)) kept.add(text);
        if (isNewer(version, newest)) newest = version;
        noteSeq(version);
      }
    }
  } catch (error) {
    if (error instanceof KvctlError) return NO_FATES;
    throw error;
  }
  for (const { version } of seen) noteSeq(versionOf(version));
  const { hasGateway, keepsTombstones } = traitsOf(leader.store);
  const isLost = (version: Version): boolean => {
    // No row is newer, so nothing has overwritten the write. Without tombstones, it may have been a delete, or may have been deleted.
    if (keepsTombstones && isNewer(version, newest)) return true;
    // kvctl's own nodes continue their numbers in a new epoch. If there is a write 2.15, its leader had only the writes up to 1.14.
    return !hasGateway && [...firstSeqs].some(([epoch, seq]) => epoch > version.epoch && seq <= version.seq);
  };
  return { kept: [...kept], lost: versionsOf(writes.filter(isAcknowledged)).filter((text) => !kept.has(text) && isLost(versionOf(text))) };
}

function isAcknowledged({ ended }: ShownWrite): boolean {
  return ended === 'ok';
}

function versionsOf(writes: readonly ShownWrite[]): string[] {
  return writes.map(({ version }) => version);
}
