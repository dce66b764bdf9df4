/**
 * Records what each promoted node has before its first write, so that a scenario can count the writes that the promotion has lost. After
 * the load it would be too late, because the new primary has overwritten the keys by then.
 *
 *   the promotion commits      `prepare` connects to the node, while the node becomes the primary
 *   the node is the primary    `begin` fixes the snapshot. The outage grows by this one round trip
 *   the gateway admits writes  the snapshot is read in the background
 *   the load has ended         the scenario calls `collect`
 *
 * `engine.control` is null for etcd, which has no snapshots.
 *
 * Invariant: a snapshot has begun before its epoch was open. If a step fails, the epoch has no snapshot, and the promotion goes on.
 */
import { type Time, within } from '../../../../io/wait.ts';
import { KvctlError } from '../../../../lib/errors.ts';
import type { Ms } from '../../../../lib/units.ts';
import type { PromotionSnapshot } from '../../../../store/api/api.ts';
import { type Engine, formatSeq } from '../engine.ts';
import type { SnapshotContents, SnapshotReader } from '../snapshot.ts';

/** How long a new primary stays closed at most for its snapshot to begin. */
const BEGIN_MS: Ms = 2_000;
/** How long `collect` waits for a snapshot that is still being read. */
const COLLECT_MS: Ms = 20_000;

interface Dependencies {
  readonly engine: Pick<Engine, 'control'>;
  readonly time: Time;
  readonly log: { readonly warn: (fields: object, message: string) => void };
}

/** The snapshot of the last promotion. */
interface PreparedSnapshot {
  readonly epoch: number;
  /** Resolves when it is connected. */
  readonly reader: Promise<SnapshotReader>;
  /** Resolves when the snapshot has begun, or was given up. Null until the first call of `begin`. */
  begun: Promise<void> | null;
}

interface BegunSnapshot {
  readonly epoch: number;
  /** Resolves when the snapshot is read, or to null if that fails. */
  readonly contents: Promise<SnapshotContents | null>;
}

export class PromotionSnapshots {
  readonly #control: Engine['control'];
  readonly #time: Time;
  readonly #log: Dependencies['log'];
  #isOn = false;
  #prepared: PreparedSnapshot | null = null;
  /** The oldest is first. */
  readonly #uncollected: BegunSnapshot[] = [];

  constructor({ engine, time, log }: Dependencies) {
    this.#control = engine.control;
    this.#time = time;
    this.#log = log;
  }

  /** Until this is called, a promotion does no work for a snapshot. It lasts as long as the gateway's process. */
  turnOn(): void {
    this.#isOn = true;
  }

  /** Call it when the promotion of a node has committed. It does not wait. */
  prepare(node: number, epoch: number): void {
    if (!this.#isOn || this.#control === null) return;
    // The node of the previous promotion may have been replaced before it could open.
    if (this.#prepared?.begun === null) closeWhenConnected(this.#prepared.reader);
    const reader = this.#control.connectForSnapshot(node, epoch);
    // `begin` reports the failure.
    reader.catch(() => undefined);
    this.#prepared = { epoch, reader, begun: null };
  }

  /** Call it when the node is the primary, and open the epoch only after it has resolved. It can be repeated, and never rejects. */
  async begin(epoch: number): Promise<void> {
    const prepared = this.#prepared;
    if (prepared?.epoch !== epoch) return;
    prepared.begun ??= this.#beginInTime(prepared);
    await prepared.begun;
  }

  /** Returns the oldest snapshot and forgets it; null if there is none. Throws `not_ready` if it is still being read after a long wait. */
  async collect(): Promise<PromotionSnapshot | null> {
    for (;;) {
      const oldest = this.#uncollected[0];
      if (oldest === undefined) return null;
      const hasEnded = oldest.contents.then(() => true);
      if ((await within(COLLECT_MS, hasEnded, this.#time)) === null)
        throw new KvctlError('not_ready', `the snapshot of a promotion was not read within ${COLLECT_MS / 1000} s: ask again later`);
      // A concurrent call may have collected it.
      if (this.#uncollected[0] !== oldest) continue;
      this.#uncollected.shift();
      const contents = await oldest.contents;
      if (contents !== null) return encodeSnapshot(oldest.epoch, contents);
    }
  }

  async #beginInTime({ epoch, reader }: PreparedSnapshot): Promise<void> {
    try {
      const begunReader = await within(BEGIN_MS, beginWhenConnected(reader), this.#time);
      if (begunReader === null) throw new Error(`it did not begin within ${BEGIN_MS} ms`);
      this.#uncollected.push({ epoch, contents: this.#read(epoch, begunReader) });
    } catch (error) {
      closeWhenConnected(reader);
      this.#logFailure(epoch, error as Error);
    }
  }

  async #read(epoch: number, reader: SnapshotReader): Promise<SnapshotContents | null> {
    try {
      return await reader.read();
    } catch (error) {
      this.#logFailure(epoch, error as Error);
      return null;
    } finally {
      reader.close();
    }
  }

  #logFailure(epoch: number, { message }: Error): void {
    this.#log.warn({ reason: message }, `the promotion to epoch ${epoch} has no snapshot`);
  }
}

async function beginWhenConnected(connecting: Promise<SnapshotReader>): Promise<SnapshotReader> {
  const reader = await connecting;
  await reader.begin();
  return reader;
}

function closeWhenConnected(connecting: Promise<SnapshotReader>): void {
  connecting.then((reader) => reader.close()).catch(() => undefined);
}

function encodeSnapshot(epoch: number, contents: SnapshotContents): PromotionSnapshot {
  if ('head' in contents) return { epoch, head: formatSeq(contents.head) };
  const rows = Array.from(contents.seqByKey, ([key, seq]) => ({ key, version: formatSeq(seq) }));
  return { epoch, rows };
}
