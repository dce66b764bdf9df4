/**
 * The nodes that promised an epoch to a candidate, and the rows that they hand over to it.
 *
 * Invariant: a node is complete only when all rows that it has to hand over are durable here.
 */
import type { Follower } from './follower.ts';
import type { Host, NodeId, NodePosition, RowsResponse } from './message.ts';
import { formatVersion, isNewer, maxVersion, type Version } from './version.ts';

interface PromisedNode {
  readonly position: NodePosition;
  /** Its rows up to this version are durable here; null if it has nothing left to hand over. */
  cursor: Version | null;
}

interface Page {
  readonly node: NodeId;
  readonly response: RowsResponse;
}

export class Gathering {
  /** Number of rows that this node took over from others. */
  recovered = 0;
  /** The nodes that have handed over a row which this node lacked. */
  readonly sources = new Set<NodeId>();
  readonly #follower: Follower;
  readonly #host: Host;
  readonly #promised = new Map<NodeId, PromisedNode>();
  /** The pages that arrived and are not durable yet. */
  #pages: Page[] = [];

  constructor(follower: Follower, host: Host) {
    this.#follower = follower;
    this.#host = host;
  }

  /** Forgets the promises and the pages of an epoch that is given up. Rows that are being stored will still be durable. */
  clear(): void {
    this.#promised.clear();
    this.#pages = [];
  }

  /** @param cursor where the node begins to hand over its rows; null if it has none that are missing here */
  addPromise(node: NodeId, position: NodePosition, cursor: Version | null): void {
    this.#promised.set(node, { position, cursor });
  }

  /** A page from a node whose promise was forgotten is worth nothing. */
  addPage(node: NodeId, response: RowsResponse): void {
    if (this.#promised.has(node)) this.#pages.push({ node, response });
  }

  promisedBy(node: NodeId): Readonly<PromisedNode> | undefined {
    return this.#promised.get(node);
  }

  /** Returns the positions that the nodes had when they promised the epoch. */
  positions(): NodePosition[] {
    return [...this.#promised.values()].map(({ position }) => position);
  }

  /** Returns the positions of the nodes whose rows are all here. */
  completePositions(): ReadonlyMap<NodeId, NodePosition> {
    const complete = new Map<NodeId, NodePosition>();
    for (const [node, { position, cursor }] of this.#promised) if (cursor === null) complete.set(node, position);
    return complete;
  }

  /** Stores the rows that have arrived. Returns false if there are none. */
  storePages(): boolean {
    const follower = this.#follower;
    const pages = this.#pages;
    this.#pages = [];
    // Rows of later epochs are left out, because no responder belongs to their lineage.
    const reached = follower.position.watermark.epoch;
    const handedOver = pages.flatMap(({ node, response }) =>
      response.rows.filter(({ version }) => version.epoch <= reached).map((record) => ({ node, record })),
    );
    const records = handedOver.map(({ record }) => record);
    if (records.length === 0) {
      this.#advance(pages);
      return false;
    }
    this.#host.persist({ records, previousOf: [...new Set(records.map(({ key }) => key))] }, (previous) => {
      // Several nodes can hand over the same row at once.
      const taken = new Set<string>();
      for (const { node, record } of handedOver) {
        const { key, version } = record;
        const before = previous.get(key) ?? null;
        if (before === null || isNewer(version, before.version)) {
          taken.add(formatVersion(version));
          this.sources.add(node);
        }
        follower.newest = maxVersion(follower.newest, version);
      }
      this.recovered += taken.size;
      this.#advance(pages);
    });
    return true;
  }

  /** These pages are durable. */
  #advance(pages: readonly Page[]): void {
    for (const { node, response } of pages) {
      const promised = this.#promised.get(node);
      const { coversTo, head } = response.page;
      if (promised !== undefined) promised.cursor = isNewer(head, coversTo) ? coversTo : null;
    }
  }
}
