/** A model of the elections of etcd. Partitions delay its log, but not its votes. */
import type { Ms } from '../../../../src/lib/units.ts';
import type { ModelCluster } from './model-cluster.ts';
import type { LogRecord, ModelServer } from './model-server.ts';

const TICK_MS: Ms = 250;
const ELECTION_MS: Ms = 2_500;

export class ModelRaft {
  /** The member that was elected last. */
  leader: ModelServer;
  readonly #cluster: ModelCluster;
  #term = 0;
  #heardAt: Ms = 0;
  #committed: readonly LogRecord[] = [];

  constructor(cluster: ModelCluster) {
    this.#cluster = cluster;
    this.leader = cluster.server(0);
    this.#elect(this.leader);
    this.#tick();
  }

  get hasLeader(): boolean {
    return this.leader.isWritable && this.leader.state === 'running' && this.#voters().length > 0;
  }

  /** Returns the number of committed records that the member has. */
  revisionAt(member: ModelServer): number {
    const { log } = this.leader;
    const isCommitted = (record: LogRecord): boolean =>
      record.epoch === this.#term && this.#isMajority(this.#cluster.servers.filter((server) => server.has(record)));
    const length = log.findLastIndex(isCommitted) + 1;
    if (length > this.#committed.length) this.#committed = log.slice(0, length);
    return this.#committed.findLastIndex((record) => member.has(record)) + 1;
  }

  handOver(member: ModelServer): void {
    if (!this.hasLeader) throw new Error('there is no leader');
    if (member === this.leader) return;
    member.endCommits();
    member.replaceLog(this.leader.log);
    this.#elect(member);
  }

  #tick(): void {
    const { time } = this.#cluster;
    if (this.hasLeader) this.#heardAt = time.now();
    const [winner] = this.#voters().sort((a, b) => (b.log.at(-1)?.epoch ?? 0) - (a.log.at(-1)?.epoch ?? 0) || b.log.length - a.log.length);
    if (winner !== undefined && time.now() - this.#heardAt >= ELECTION_MS) this.#elect(winner);
    this.#deposeOthers();
    time.after(TICK_MS, () => this.#tick());
  }

  #elect(winner: ModelServer): void {
    for (const link of this.#cluster.links) link.reset();
    this.leader = Object.assign(winner, { role: 'primary', isFenced: false, quorum: Math.floor(this.#cluster.servers.length / 2) });
    winner.append(null, ++this.#term);
    this.#deposeOthers();
    winner.advance();
  }

  /** A paused leader hears of its successor only after it has resumed. */
  #deposeOthers(): void {
    for (const server of this.#cluster.servers) {
      if (server === this.leader || server.role !== 'primary' || server.state !== 'running') continue;
      server.role = 'replica';
      server.endCommits();
      server.advance();
    }
  }

  /** Returns none without a majority. The members reach each other only through the links of a gateway. */
  #voters(): ModelServer[] {
    const running = this.#cluster.servers.filter(({ state }) => state === 'running');
    return this.#cluster.gateway !== null && this.#isMajority(running) ? running : [];
  }

  #isMajority({ length }: readonly ModelServer[]): boolean {
    return 2 * length > this.#cluster.servers.length;
  }
}
