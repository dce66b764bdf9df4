/** Reads the rows of each new leader in the background, and tells the feed which writes of earlier epochs it has (write-fates.ts). */

import { KvctlError } from '../../../lib/errors.ts';
import { traitsOf } from '../../../traits/traits.ts';
import type { DashboardFeed } from '../model/dashboard-feed.ts';
import type { DashboardLine } from '../model/dashboard-protocol.ts';
import { RowSample, WriteFates } from '../model/write-fates.ts';
import { nowMs, type ObservedLeader } from './observer.ts';

interface SearchParts {
  readonly feed: DashboardFeed;
  readonly onLines: (lines: readonly DashboardLine[]) => void;
  /** Resolves when the pages have the state of the cluster, with the new result of `lostIn`. */
  readonly refresh: () => Promise<void>;
  readonly signal: AbortSignal;
}

/** The last reading at the leader of an epoch. */
interface Reading {
  readonly epoch: number;
  /** Resolves when the first reading of the epoch has ended. */
  readonly first: Promise<void>;
  isRunning: boolean;
}

export class LossSearch {
  fates = new WriteFates();
  readonly #parts: SearchParts;
  #reading: Reading | null = null;

  constructor(parts: SearchParts) {
    this.#parts = parts;
  }

  /** Drops the results, because they belong to a cluster that was removed. */
  forget(): void {
    this.fates = new WriteFates();
    this.#reading = null;
  }

  /** Resolves when this leader was read once. A write before then could hide that an earlier one of its key is missing. */
  async awaitReading(leader: ObservedLeader | null): Promise<void> {
    if (leader === null) return;
    if (this.#reading?.epoch !== leader.epoch) this.review(leader);
    await this.#reading?.first;
  }

  /** Call it whenever the feed has got a state with a leader, or writes. A reading that has failed is repeated with the next call. */
  review(leader: ObservedLeader): void {
    const known = this.#reading?.epoch === leader.epoch ? this.#reading : null;
    if (known?.isRunning) return;
    const ended = Promise.withResolvers<void>();
    const reading = { epoch: leader.epoch, first: known?.first ?? ended.promise, isRunning: true };
    this.#reading = reading;
    void this.#read(leader, reading).finally(() => {
      reading.isRunning = false;
      ended.resolve();
    });
  }

  async #read({ client, url, epoch, store }: ObservedLeader, reading: Reading): Promise<void> {
    const { feed, onLines, refresh, signal } = this.#parts;
    const open = this.fates.openIn(epoch, feed.writes);
    if (open.length === 0) return;
    const sample = new RowSample(open);
    try {
      const dump = await client.openDump(url, signal);
      for await (const batch of dump.batches) sample.add(batch);
      // The node has gone on to a later epoch, so its rows say nothing about this one.
      if (dump.epoch !== epoch) return;
    } catch (error) {
      if (error instanceof KvctlError) return;
      throw error;
    }
    if (this.#reading !== reading || signal.aborted) return;
    const { kept, lost } = this.fates.judge(open, sample.rows, feed.writes, traitsOf(store));
    onLines(feed.markKept(kept, epoch, nowMs()));
    if (lost.length === 0) return;
    // The page pauses as soon as it receives lost writes, so the refresh must send their number first.
    await refresh();
    onLines(feed.markLost(lost, nowMs()));
  }
}
