/**
 * Copies the trace of a leader in pieces while writes go on. The last reading then has only the recent writes, however many came before.
 *
 * A piece takes the blocks (core/trace.ts) that have not changed since the previous piece, so that a block whose acks still arrive is
 * not sent each time. The blocks stay encoded until `items`, because decoding would take processor time from the writes.
 */
import type { TraceBlocksResponse, TraceItem } from '../api/api.ts';
import { toTraceItem } from '../api/from-core.ts';
import { rowsOfBlock } from '../core/trace.ts';
import { isNewer, parseVersion, type Version } from '../core/version.ts';

export interface TraceBlocksQuery {
  readonly since: string;
  readonly after: number;
  readonly through?: number | undefined;
}

interface TraceSource {
  traceBlocks(url: string, query: TraceBlocksQuery): Promise<TraceBlocksResponse>;
}

export class TraceCopy {
  readonly #source: TraceSource;
  readonly #since: string;
  /** The cells of the blocks by the seq of their first write. */
  readonly #blocks = new Map<number, string>();
  /** The first page of the last reading; null before the first one. */
  #latest: Omit<TraceBlocksResponse, 'blocks'> | null = null;
  /** The copy has each block whose last change has this revision, or a lower one. */
  #copiedRevision = 0;
  /** The readings take turns, because each continues where the previous one has ended. */
  #reading: Promise<unknown> = Promise.resolve();

  /** @param since the copy has the writes that are newer than this version */
  constructor(source: TraceSource, since: string) {
    this.#source = source;
    this.#since = since;
  }

  /** True if the trace has lost none of the writes after `since`, and they are all of one epoch. */
  get isWhole(): boolean {
    if (this.#latest === null) return false;
    const { epoch, seq } = versionOf(this.#since);
    return !isNewer(versionOf(this.#latest.oldest), { epoch, seq: seq + 1 });
  }

  /** Never rejects, because the next reading makes up for a piece that has failed. */
  async readPiece(url: string): Promise<void> {
    await this.#inTurn(() => this.#read(url, this.#latest?.revision ?? 0)).catch(() => undefined);
  }

  /** Makes the copy equal to the trace of this leader, who need not be the one of the earlier pieces. Throws KvctlError. */
  readRest(url: string): Promise<void> {
    return this.#inTurn(() => this.#read(url));
  }

  /** Returns the writes that the trace had at the last reading, the oldest first. */
  items(): TraceItem[] {
    if (this.#latest === null) return [];
    const { followers } = this.#latest;
    const oldest = versionOf(this.#latest.oldest);
    const rows = [...this.#blocks]
      .sort(([a], [b]) => a - b)
      .flatMap(([seq, text]) => {
        const cells = new Float64Array(Uint8Array.from(Buffer.from(text, 'base64')).buffer);
        return rowsOfBlock({ first: { epoch: oldest.epoch, seq }, cells }, followers.length);
      });
    // The block of the oldest write may have been copied again without its older writes. That copy comes later, and so replaces the rows.
    const bySeq = new Map(rows.filter(({ version }) => version.seq >= oldest.seq).map((row) => [row.version.seq, row]));
    return [...bySeq.values()].map((row) => toTraceItem(row, followers));
  }

  #inTurn(read: () => Promise<void>): Promise<void> {
    const reading = this.#reading.then(read);
    this.#reading = reading.catch(() => undefined);
    return reading;
  }

  async #read(url: string, through?: number): Promise<void> {
    const readPage = (since: string): Promise<TraceBlocksResponse> =>
      this.#source.traceBlocks(url, { since, after: this.#copiedRevision, through });
    const { blocks, ...head } = await readPage(this.#since);
    if (this.#latest !== null && head.trace_id !== this.#latest.trace_id) {
      this.#latest = null;
      this.#copiedRevision = 0;
      this.#blocks.clear();
      return through === undefined ? this.#read(url) : undefined;
    }
    this.#latest = head;
    for (let page = { blocks, next: head.next }; ; page = await readPage(page.next)) {
      for (const { first, cells } of page.blocks) this.#blocks.set(versionOf(first).seq, cells);
      if (page.next === null) break;
    }
    this.#copiedRevision = through ?? head.revision;
    this.#forgetBefore(versionOf(head.oldest).seq);
  }

  /** Keeps the copy as small as the trace. The last block that begins up to the oldest write may contain that write. */
  #forgetBefore(oldestSeq: number): void {
    const older = [...this.#blocks.keys()].filter((seq) => seq <= oldestSeq).sort((a, b) => a - b);
    for (const seq of older.slice(0, -1)) this.#blocks.delete(seq);
  }
}

/** The schema of the response has checked the text. */
function versionOf(text: string): Version {
  return parseVersion(text) as Version;
}
