/**
 * Reads the data streams of several nodes at the same pace, so that none gets far ahead of the others. If one stream is silent, the others
 * wait for it only briefly, because a node disconnects a client that stops reading.
 */
import { awakeNow } from '../../io/suspension.ts';
import { within } from '../../io/wait.ts';
import type { Ms } from '../../lib/units.ts';

/** How many batches a stream may be ahead of the slowest one. */
const MAX_BATCHES_AHEAD = 4;
/** How long a stream waits for a silent one. */
const TIMEOUT_MS: Ms = 500;

interface StreamPosition {
  batches: number;
  /** True while nothing has come for a while: then no other stream waits for this one. */
  isSilent: boolean;
}

export class Lockstep {
  readonly #readers = new Set<StreamPosition>();
  /** Resolves when any stream has read a batch or has ended. */
  #moved = Promise.withResolvers<void>();

  /** Passes each batch to `take`. Throws what the stream throws. */
  async read<Batch>(stream: AsyncIterable<Batch>, take: (batch: Batch) => void): Promise<void> {
    const reader: StreamPosition = { batches: 0, isSilent: false };
    this.#readers.add(reader);
    try {
      for await (const batch of stream) {
        take(batch);
        reader.batches += 1;
        reader.isSilent = false;
        this.#wakeWaiters();
        await this.#waitForOthers(reader);
      }
    } finally {
      this.#readers.delete(reader);
      this.#wakeWaiters();
    }
  }

  #wakeWaiters(): void {
    this.#moved.resolve();
    this.#moved = Promise.withResolvers();
  }

  async #waitForOthers({ batches }: StreamPosition): Promise<void> {
    const slow = () => [...this.#readers].filter((other) => !other.isSilent && other.batches + MAX_BATCHES_AHEAD < batches);
    const giveUpAt = awakeNow() + TIMEOUT_MS;
    while (slow().length > 0) {
      const leftMs = giveUpAt - awakeNow();
      if (leftMs <= 0) for (const other of slow()) other.isSilent = true;
      else await within(leftMs, this.#moved.promise);
    }
  }
}
