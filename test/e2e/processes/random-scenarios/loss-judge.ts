/** Compares the acknowledged requests of a run with the dump of its leader, after every step. It shares no code with kvctl. */

export interface Acknowledged {
  readonly key: string;
  readonly version: string;
}

interface Kept {
  readonly key: string;
  readonly rank: number;
  readonly step: string;
}

/** A lost write, by the step that made it and the step after which it was gone. */
export interface Loss {
  readonly of: string;
  readonly after: string;
}

/** For each key, a number that grows with its version. */
type Ranks = ReadonlyMap<string, number>;

export class LossJudge {
  acknowledged = 0;
  readonly losses: Loss[] = [];
  /** False if the last look found no leader. */
  hasLeader = true;
  /** True if a row of a sweep wrote a key twice. The judge does not look during a row, so it may then miss a loss. */
  mayMissLosses = false;
  #kept: Kept[] = [];
  #ranks: Ranks = new Map();
  /** The writes that a delete has followed, in a store that keeps no tombstones. */
  readonly #deleted = new Set<Kept>();

  add(step: string, writes: readonly Acknowledged[], isRow: boolean): void {
    this.acknowledged += writes.length;
    this.#kept.push(...writes.map(({ key, version }) => ({ key, rank: rankOf(version), step })));
    this.mayMissLosses ||= isRow && new Set(writes.map(({ key }) => key)).size < writes.length;
  }

  /**
   * @param ranks what `readRanks` has returned after the step
   * @param written the key that the step has written or deleted itself
   */
  look(step: string, ranks: Ranks | null, written?: string): void {
    this.hasLeader = ranks !== null;
    if (ranks === null) return;
    const before = this.#ranks;
    this.#ranks = ranks;
    if (written !== undefined) this.#addNewest(step, written, before.get(written) ?? 0);
    const isLost = (write: Kept): boolean => {
      const stored = this.#ranks.get(write.key);
      return stored === undefined ? !this.#deleted.has(write) : stored < write.rank;
    };
    this.losses.push(...this.#kept.filter(isLost).map((write) => ({ of: write.step, after: step })));
    this.#kept = this.#kept.filter((write) => !isLost(write));
  }

  /** A delete without a tombstone ranks just above what it has deleted. */
  #addNewest(step: string, key: string, rankBefore: number): void {
    const stored = this.#ranks.get(key);
    this.acknowledged += 1;
    this.#kept.push({ key, rank: stored ?? rankBefore + 0.5, step });
    if (stored === undefined) for (const write of this.#kept) if (write.key === key) this.#deleted.add(write);
  }
}

/** Reads the dump of the leader. Returns null if no node leads. */
export async function readRanks(urls: readonly string[]): Promise<Ranks | null> {
  const leader = await findLeader(urls);
  if (leader === undefined) return null;
  const [, ...lines] = (await (await fetch(`${leader}/dump?tombstones=1`)).text()).split('\n').filter((line) => line.trim() !== '');
  return new Map(lines.map((line) => JSON.parse(line)).map(({ key, version }) => [key, rankOf(version)]));
}

function rankOf(version: string): number {
  const [epoch = 0, seq = 0] = version.split('.').map(Number);
  return epoch * 1e9 + seq;
}

async function findLeader(urls: readonly string[]): Promise<string | undefined> {
  const statusAt = async (url: string) => ({ url, ...((await (await fetch(`${url}/status`)).json()) as { phase: string; epoch: number }) });
  const answers = await Promise.allSettled(urls.map(statusAt));
  const open = answers.flatMap((answer) => (answer.status === 'fulfilled' && answer.value.phase === 'open' ? [answer.value] : []));
  return open.sort((a, b) => b.epoch - a.epoch)[0]?.url;
}
