/**
 * Finds out which writes of earlier epochs a new leader has, whichever client has sent them. The dashboard and the playground both use it.
 *
 * Invariant: a write is lost only by the ledger's `LossProof`, and kept only if the leader has shown it or its successor. Any other write
 * stays unknown. The trace of a leader has no keys, so the overwritten write of another client often does.
 */
import type { LedgerWrite } from '../../../bench/analysis/writes/entry.ts';
import { LeaderHistory } from '../../../bench/analysis/writes/leader-history.ts';
import { type LeaderRows, LossProof, type Traits } from '../../../bench/analysis/writes/loss-proof.ts';
import { SnapshotChain } from '../../../bench/analysis/writes/snapshot-chain.ts';
import { versionOf } from '../../../cluster/model/key-verdict.ts';
import { formatVersion, isNewer, type Version } from '../../../store/core/version.ts';
import type { ShownWrite } from './dashboard-protocol.ts';
import { epochOf } from './kept-history.ts';
import { isKeptIn } from './write-evidence.ts';

/** Number of the observer's own writes that a new leader is asked for. */
const REMEMBERED = 2_000;

/** An acknowledged write of the observer itself. */
interface OwnWrite {
  readonly key: string;
  /** The newest epoch whose leader is known to have had it. */
  keptThrough: number;
}

/** A write of an earlier epoch that the present leader may lack. */
export interface OpenWrite {
  readonly version: string;
  readonly isAcknowledged: boolean;
  /** Null for the write of another client. */
  readonly own: OwnWrite | null;
}

/** The versions of the writes that a leader has, and of the acknowledged ones that it lacks. */
export interface Verdicts {
  readonly kept: readonly string[];
  readonly lost: readonly string[];
}

/** The search at the leader of one epoch. */
interface EpochSearch {
  readonly epoch: number;
  /** The versions that have a verdict, or that the rows of the leader have left unknown. */
  readonly judged: Set<string>;
  /** The acknowledged writes, by their fates. */
  readonly unknown: Set<string>;
  lost: number;
  kept: number;
}

export class WriteFates {
  /** By version, the oldest first. */
  readonly #own = new Map<string, OwnWrite>();
  #search: EpochSearch = newSearch(0);

  noteAcknowledged(key: string, version: string): void {
    this.#own.set(version, { key, keptThrough: epochOf({ version }) });
    if (this.#own.size <= 2 * REMEMBERED) return;
    for (const oldest of [...this.#own.keys()].slice(0, -REMEMBERED)) this.#own.delete(oldest);
  }

  /** Returns how many acknowledged writes were lost when this epoch began; null if that is unknown. */
  lostIn(epoch: number): number | null {
    const { lost, kept, unknown } = this.#search;
    if (this.#search.epoch !== epoch) return null;
    return lost > 0 || (kept > 0 && unknown.size === 0) ? lost : null;
  }

  /** Returns the writes for which the rows of this epoch's leader have to be read. */
  openIn(epoch: number, shown: readonly ShownWrite[]): OpenWrite[] {
    if (this.#search.epoch !== epoch) this.#search = newSearch(epoch);
    const search = this.#search;
    const isNew = (version: string): boolean => epochOf({ version }) < epoch && !search.judged.has(version);
    const open = new Map<string, OpenWrite>();
    for (const [version, own] of this.#own) if (isNew(version)) open.set(version, { version, isAcknowledged: true, own });
    for (const write of shown.filter(({ version, lostMs }) => lostMs === undefined && isNew(version))) {
      const { version } = write;
      const found = open.get(version) ?? { version, isAcknowledged: write.ended === 'ok', own: null };
      open.set(version, found);
      if (!isKeptIn(write, epoch)) continue;
      this.#settle(found, 'kept');
      open.delete(version);
    }
    for (const { version, isAcknowledged } of open.values()) if (isAcknowledged) search.unknown.add(version);
    return [...open.values()];
  }

  /**
   * Judges the last result of `openIn`.
   * @param rows those of the leader, with its tombstones; `RowSample` selects the ones that are needed
   * @param shown all writes of the feed, which may show where a later epoch began
   */
  judge(open: readonly OpenWrite[], rows: LeaderRows, shown: readonly ShownWrite[], traits: Traits): Verdicts {
    const { epoch } = this.#search;
    const proof = proofOf(rows, shown.find((write) => epochOf(write) === epoch)?.version, traits);
    const present = new Set([...rows.values()].map((row) => formatVersion(row.version)));
    const fateOf = ({ version: text, isAcknowledged, own }: OpenWrite): 'kept' | 'lost' | 'unknown' => {
      const version = versionOf(text);
      if (present.has(text)) return 'kept';
      if (own === null) return isAcknowledged && proof.isVersionLost(version) ? 'lost' : 'unknown';
      if (proof.isLost(ledgerWrite(own.key, version))) return 'lost';
      // The key was overwritten or deleted. That hides nothing only if it was done by a leader that had the write.
      const successor = rows.get(own.key)?.version;
      return successor !== undefined && successor.epoch <= own.keptThrough ? 'kept' : 'unknown';
    };
    const verdicts = { kept: [] as string[], lost: [] as string[], unknown: [] as string[] };
    for (const write of open) {
      const fate = fateOf(write);
      this.#settle(write, fate);
      verdicts[fate].push(write.version);
    }
    return verdicts;
  }

  #settle({ version, isAcknowledged, own }: OpenWrite, fate: 'kept' | 'lost' | 'unknown'): void {
    const search = this.#search;
    search.judged.add(version);
    if (fate === 'lost') this.#own.delete(version);
    if (fate === 'kept' && own !== null) own.keptThrough = search.epoch;
    if (fate === 'unknown' || !isAcknowledged) return;
    search.unknown.delete(version);
    search[fate] += 1;
  }
}

type Row = { readonly key: string; readonly version: Version; readonly value: string | null };

/** Keeps those rows of a leader that say something about these writes, because a database may have millions. */
export class RowSample {
  readonly #keys: ReadonlySet<string | undefined>;
  readonly #versions: ReadonlySet<string>;
  readonly #named: Row[] = [];
  readonly #firstByEpoch = new Map<number, Row>();
  #newest: Row | null = null;

  constructor(open: readonly OpenWrite[]) {
    this.#keys = new Set(open.map(({ own }) => own?.key));
    this.#versions = new Set(open.map(({ version }) => version));
  }

  get rows(): LeaderRows {
    const rows = [...this.#named, ...this.#firstByEpoch.values(), ...(this.#newest === null ? [] : [this.#newest])];
    return new Map(rows.map(({ key, version, value }) => [key, { version, isDeleted: value === null }]));
  }

  add(rows: Iterable<Row>): void {
    for (const row of rows) {
      const { key, version } = row;
      if (this.#keys.has(key) || this.#versions.has(formatVersion(version))) this.#named.push(row);
      const first = this.#firstByEpoch.get(version.epoch);
      if (first === undefined || isNewer(first.version, version)) this.#firstByEpoch.set(version.epoch, row);
      if (this.#newest === null || isNewer(version, this.#newest.version)) this.#newest = row;
    }
  }
}

function newSearch(epoch: number): EpochSearch {
  return { epoch, judged: new Set(), unknown: new Set(), lost: 0, kept: 0 };
}

/** @param firstVersion the first write of the present epoch that was seen, if there is one */
function proofOf(rows: LeaderRows, firstVersion: string | undefined, traits: Traits): LossProof {
  return new LossProof({
    traits,
    rows,
    // An observer has no marks and no snapshots, and any client may have deleted a key.
    history: new LeaderHistory(''),
    snapshots: new SnapshotChain(),
    mayBeDeleted: () => true,
    settledMs: 0,
    recent: firstVersion === undefined ? [] : [ledgerWrite('', versionOf(firstVersion))],
  });
}

/** Without marks, the proof reads only the key and the version. */
function ledgerWrite(key: string, version: Version): LedgerWrite {
  return { key, version, sentMs: 0, acknowledgedMs: 0, node: '', quorum: 'full', kind: 'put' };
}
