/** Compares the acknowledged requests of a run with the dump of its leader, after every step. It shares no code with kvctl. */

export interface Acknowledged {
  readonly key: string;
  readonly version: string;
}

export class LossJudge {
  acknowledged = 0;
  lost = 0;
  /** False if the last look found no leader. */
  hasLeader = true;
  #kept: Acknowledged[] = [];
  #rows = new Map<string, string>();

  add(writes: readonly Acknowledged[]): void {
    this.acknowledged += writes.length;
    this.#kept.push(...writes);
  }

  /** Adds the write that the last look has seen as the newest of its key. */
  addNewest(key: string): void {
    this.add([{ key, version: this.#rows.get(key) as string }]);
  }

  async look(urls: readonly string[]): Promise<void> {
    const leader = await findLeader(urls);
    this.hasLeader = leader !== undefined;
    if (leader === undefined) return;
    const [, ...lines] = (await (await fetch(`${leader}/dump?tombstones=1`)).text()).trim().split('\n');
    this.#rows = new Map(lines.map((line) => JSON.parse(line)).map(({ key, version }) => [key, version]));
    const kept = this.#kept.filter(({ key, version }) => rank(this.#rows.get(key) ?? '0.0') >= rank(version));
    this.lost += this.#kept.length - kept.length;
    this.#kept = kept;
  }
}

function rank(version: string): number {
  const [epoch = 0, seq = 0] = version.split('.').map(Number);
  return epoch * 1e9 + seq;
}

async function findLeader(urls: readonly string[]): Promise<string | undefined> {
  const statusAt = async (url: string) => ({ url, ...((await (await fetch(`${url}/status`)).json()) as { phase: string; epoch: number }) });
  const answers = await Promise.allSettled(urls.map(statusAt));
  const open = answers.flatMap((answer) => (answer.status === 'fulfilled' && answer.value.phase === 'open' ? [answer.value] : []));
  return open.sort((a, b) => b.epoch - a.epoch)[0]?.url;
}
