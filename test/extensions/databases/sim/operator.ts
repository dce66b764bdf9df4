/** Reads the status of a simulated cluster as the command line does, and takes the next steps that it gets. It reads no sentence. */
import { conditionOf, diagnose, diagnoseConnecting, type NodeCandidacy, type SeenNode } from '../../../../src/cluster/model/diagnosis.ts';
import { decodePlans, idsOfStep, type NextStep, type Plans } from '../../../../src/lib/next-step.ts';
import type { NodeStatus } from '../../../../src/store/api/api.ts';
import type { Client } from './client.ts';
import type { ModelCluster } from './model-cluster.ts';
import type { ModelServer } from './model-server.ts';

export class Operator {
  readonly #cluster: ModelCluster;
  readonly #client: Client;
  readonly #log: (line: string) => void;

  constructor(cluster: ModelCluster, client: Client, log: (line: string) => void) {
    this.#cluster = cluster;
    this.#client = client;
    this.#log = log;
  }

  /** Returns null if the cluster is said to take writes. */
  async diagnose(primary: NodeStatus | null): Promise<Plans | null> {
    const { servers, flavor, gateway } = this.#cluster;
    const nodes: SeenNode[] = [];
    for (const server of servers) nodes.push(await this.#see(server, primary));
    const leader = primary?.phase === 'open' ? primary.node : null;
    const seen = { nodes, leader, lastLeader: this.#cluster.primary.id, quorum: gateway?.quorum ?? 0, store: flavor };
    return (diagnose(seen) ?? diagnoseConnecting(seen))?.plans ?? null;
  }

  /** Follows the first plan. After a refusal, it follows the plans of that error once. */
  async follow([steps = []]: Plans, mayRetry = true): Promise<void> {
    for (const step of steps) {
      this.#log(`> advised: ${JSON.stringify(step)}`);
      if (await this.#take(step)) continue;
      if (mayRetry) await this.follow(this.#client.lastError?.next ?? [], false);
      return;
    }
  }

  /** Returns false if the gateway refuses the step. */
  async #take(step: NextStep): Promise<boolean> {
    const servers = this.#cluster.servers.filter(({ id }) => idsOfStep(step).includes(id));
    if (step.kind === 'promote') {
      const request = { force: step.isForced === true, gather: step.isAlone ? 'none' : 'all' } as const;
      return (await this.#client.promote(servers[0]?.node ?? -1, request)) !== null;
    }
    if (step.kind === 'quorum') await this.#client.setQuorum(step.quorum);
    if (step.kind !== 'restart' && step.kind !== 'reseed' && step.kind !== 'purge') return true;
    for (const server of servers.sort((a, b) => Number(b === this.#cluster.primary) - Number(a === this.#cluster.primary))) {
      if (step.kind === 'reseed') server.setAside();
      server.kill();
      this.#cluster.start(server, step.kind !== 'restart');
    }
    return true;
  }

  async #see({ id, node, state }: ModelServer, primary: NodeStatus | null): Promise<SeenNode> {
    const status = await this.#client.status(node);
    const link = primary?.replicas.find((replica) => replica.node === id);
    const condition = conditionOf({
      process: state === 'down' ? 'stopped' : state,
      isCut: false,
      isConnecting: link?.is_up === false,
      isAnswering: status !== null,
      isStreaming: link?.link !== 'catch-up',
      isStuck: status?.stuck !== undefined,
    });
    const candidacy = status === null || primary?.phase === 'open' ? null : await this.#dryRun(node);
    const { is_outdated: isOutdated = false, is_empty: isEmpty = false, has_diverged: hasDiverged = false, stuck } = status ?? {};
    const progress = { logPosition: status?.log_position, connectingMs: link?.connecting_ms };
    return { id, condition, candidacy, isOutdated, isEmpty, hasDiverged, ...progress, ...(stuck && { repair: decodePlans(stuck.next) }) };
  }

  async #dryRun(node: number): Promise<NodeCandidacy> {
    if (await this.#client.promote(node, { dry_run: true })) return { kind: 'safe' };
    return { kind: (await this.#client.promote(node, { dry_run: true, force: true })) ? 'unsafe' : 'impossible', why: '' };
  }
}
