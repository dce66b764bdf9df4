/** Breaks a healed cluster again, lets it come to rest, and compares a dry run with the promotion that follows it. */
import type { Prng } from '../../src/lib/prng.ts';
import type { Ms } from '../../src/lib/units.ts';
import type { PromoteInput, PromoteResult } from '../../src/store/core/message.ts';
import type { Clients } from './clients.ts';
import type { SimCluster } from './cluster.ts';
import type { Oracle } from './oracle.ts';
import type { SimNode } from './sim-node.ts';
import { must } from './violation.ts';
import type { World } from './world.ts';

/** Longer than a delay and two heartbeats. */
const REST_MS: Ms = 1_500;
const FOREVER_MS: Ms = 3_600_000;

/** Returns true if no failover, lost message or timeout by chance changes the state between two requests. */
export function canRest({ failoverMs, lossPercent, latencyMeanMs, syncMeanMs, callTimeoutMs }: World): boolean {
  return failoverMs === 0 && lossPercent === 0 && latencyMeanMs <= 1 && callTimeoutMs > 20 * syncMeanMs;
}

export function rehearsePromotion(cluster: SimCluster, clients: Clients, oracle: Oracle, prng: Prng): void {
  const { nodes, world } = cluster;
  const runFor = (ms: Ms): void => {
    const end = cluster.now + ms;
    cluster.at(end, () => undefined);
    while (cluster.now < end && cluster.next());
  };
  const awaitResponses = (): void => {
    while (!clients.isIdle && cluster.next());
  };
  const leader = cluster.leader as SimNode;
  clients.setQuorum(prng.int(nodes.length), false);
  runFor(REST_MS);
  for (const node of nodes) if (node !== leader && prng.next() < 0.4) cluster.wire.block(leader.index, node.index);
  clients.put(null, REST_MS);
  awaitResponses();
  const candidate = nodes[prng.int(nodes.length)] as SimNode;
  for (const node of nodes.filter((each) => each !== candidate && prng.next() < (each === leader ? 0.8 : 0.2))) {
    if (prng.next() < 0.5) cluster.crash(node);
    else cluster.freeze(node, cluster.now + FOREVER_MS);
  }
  runFor(REST_MS + world.callTimeoutMs);
  const request: Omit<PromoteInput, 't' | 'id' | 'isDryRun'> = {
    isForced: prng.next() < 0.5,
    gathers: prng.next() < 0.8,
    quorum: prng.next() < 0.4 ? prng.int(nodes.length + 1) : null,
    timeoutMs: prng.next() < 0.5 ? 1_900 : 30_000,
  };
  const [predicted, actual] = [true, false].map((isDryRun) => {
    const id = clients.promote(candidate, { ...request, isDryRun });
    awaitResponses();
    return verdictOf(oracle.promotions.results.get(id) as PromoteResult);
  });
  must(predicted === actual, 'I28', () => `the dry run at ${candidate.id} says "${predicted}", and the promotion "${actual}"`);
}

function verdictOf(result: PromoteResult): string {
  if (!result.ok) return `refused with ${result.code}`;
  return `${result.isForced ? 'unsafe' : 'safe'} with quorum ${result.quorum} and ${result.responders.join(', ')}`;
}
