/** A store with two followers and delayed messages, whose followers may answer reads by asking the leader. */

import { setTimeout as delay } from 'node:timers/promises';
import type { WithoutLeader } from '../../../../src/extensions/programs/labs/api/local-reads.ts';
import type { LabNode } from '../../../../src/extensions/programs/labs/servers.ts';
import { ok } from '../../../../src/lib/result.ts';
import { type Answer, type Request, startStore, usual } from './small-store.ts';

const DELAY_MS = 150;

export interface Kind {
  /** True if a follower answers `/read` by asking the leader. Its own data are at `/local_read`. */
  readonly isForwarding?: boolean;
  /** Where the delay of each message is. */
  readonly delays: 'before' | 'after';
  /** True if the second follower keeps the first value of each key. */
  readonly losesUpdates?: boolean;
}

/** Starts a leader that waits for both of its followers. `stops` counts how often it was stopped. */
export async function startDelayedStore({ isForwarding = false, delays, losesUpdates = false }: Kind) {
  const stores = [0, 1, 2].map(() => new Map<string, unknown>());
  const down = new Set<string>();
  const found = { stops: 0 };
  const answer = async (node: number, request: Request): Promise<Answer> => {
    const { call } = request;
    const source = isForwarding && call === 'GET /read' ? 0 : node;
    if (down.has(`n${source}`)) return [502];
    if (call !== 'POST /write') return usual({ ...request, call: isForwarding ? call.replace('local_', '') : call }, stores[source]!);
    if (node > 0) return [403];
    const send = async (store: Map<string, unknown>) => {
      if (delays === 'before') await delay(DELAY_MS);
      const kept = losesUpdates && store === stores[2] ? [...store] : [];
      const stored = usual(request, store);
      for (const [key, value] of kept) store.set(key, value);
      await stored;
      if (delays === 'after') await delay(DELAY_MS);
    };
    const stored = usual(request, stores[0]!);
    await Promise.all(stores.slice(1).map(send));
    return stored;
  };
  const nodes = stores.map((_, node) =>
    startStore((request) => (down.has(`n${node}`) ? null : answer(node, request)), { name: `n${node}` }),
  );
  const [leader, ...followers] = (await Promise.all(nodes)) as [LabNode, ...LabNode[]];
  const withoutLeader: WithoutLeader = async (work) => {
    down.add(leader.name);
    found.stops += 1;
    return ok(await work().finally(() => down.clear()));
  };
  const servers = { leader, followers, quorum: 2, delay: null, isDurable: false, timeoutMs: 2_000, otherFollowerCount: 0 };
  return { servers, withoutLeader, found, signal: new AbortController().signal };
}
