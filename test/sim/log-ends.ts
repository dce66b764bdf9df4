/**
 * The writes that nodes have lost with the end of their log, without their commit mark showing it. Only such a loss can make a lossless
 * opening miss an acknowledged write. See docs/protocol.md, "A node that lost the end of its log".
 */
import type { KvRecord } from '../../src/store/core/record.ts';
import { type Ordinal, ordinalOf } from './ordinal.ts';
import type { SimNode } from './sim-node.ts';

/** The rows of a disk, by key. */
type Rows = ReadonlyMap<string, KvRecord>;

/** The state of the nodes on which an opening rests, when its candidate stored it. */
interface Basis {
  /** The rows that the responders had lost. */
  readonly lost: readonly KvRecord[];
  /** The rows of each node that had promised the epoch, and had answered every request since. */
  readonly held: ReadonlyMap<SimNode, Rows>;
}

export class LogEnds {
  readonly #lost = new Map<SimNode, readonly KvRecord[]>();
  readonly #bases = new Map<number, Basis>();
  readonly #rowsOf: (node: SimNode) => Rows;

  constructor(rowsOf: (node: SimNode) => Rows) {
    this.#rowsOf = rowsOf;
  }

  loses(node: SimNode, rows: readonly KvRecord[]): void {
    this.#lost.set(node, [...(this.#lost.get(node) ?? []), ...rows]);
  }

  lostBy(node: SimNode): readonly KvRecord[] {
    return this.#lost.get(node) ?? [];
  }

  /** A candidate stores the opening of the epoch. Both lists include the candidate. */
  wants(epoch: number, responders: readonly SimNode[], answering: readonly SimNode[]): void {
    const lost = responders.flatMap((node) => this.lostBy(node));
    if (lost.length > 0) this.#bases.set(epoch, { lost, held: new Map(answering.map((node) => [node, new Map(this.#rowsOf(node))])) });
  }

  /** Returns true if a responder of the epoch had lost the write, or a newer one of its key. */
  wasLostFor(epoch: number, { key, version }: KvRecord): boolean {
    const isCopy = (row: KvRecord) => row.key === key && row.version.epoch === version.epoch && row.version.seq >= version.seq;
    return this.#bases.get(epoch)?.lost.some(isCopy) ?? false;
  }

  /** Returns a node that answered the candidate of the epoch, and held the write. */
  holderFor(epoch: number, key: string, ordinal: Ordinal): SimNode | undefined {
    for (const [node, rows] of this.#bases.get(epoch)?.held ?? []) {
      const row = rows.get(key);
      if (row !== undefined && ordinalOf(row.version) === ordinal) return node;
    }
    return undefined;
  }
}
