/**
 * `npm run bench reconnect`: the time from `kvctl restart n1` to the first acknowledged write, with the default delays and without any.
 * The two alternate on one cluster, in which n1 leads. Options: --engines mariadb,redis, --followers 5, --rounds 5, and --port.
 */

import { parseArgs } from 'node:util';
import { restart } from '../../src/cluster/lifecycle/restart.ts';
import { retryUntilSuccess } from '../../src/io/wait.ts';
import { ENGINES, type EngineName } from '../../src/store/api/store.ts';
import { engines } from '../support/engines.ts';
import { median, withCluster, withRange } from './cluster.ts';

const { values: options } = parseArgs({
  options: {
    engines: { type: 'string', default: ENGINES.join() },
    followers: { type: 'string', default: '5' },
    rounds: { type: 'string', default: '5' },
    port: { type: 'string' },
  },
});

for (const store of options.engines.split(',') as EngineName[]) {
  const wish = { store, followers: Number(options.followers), ...(options.port !== undefined && { port: Number(options.port) }) };
  await withCluster(wish, async ({ state, client, leaderUrl }) => {
    // The members of etcd may have elected another leader.
    const write = async (): Promise<unknown> => {
      const { leader } = await client.status(leaderUrl);
      return client.put(state.nodes.find(({ id }) => id === leader)?.url ?? leaderUrl, 'key', '1');
    };
    const measureSeconds = async (delay: string): Promise<number> => {
      if ((await client.status(leaderUrl)).role !== 'leader') await client.promote(leaderUrl, { timeout_ms: 30_000 });
      await client.setNetwork(leaderUrl, { nodes: { '*': { delay } } });
      await client.catchUp(leaderUrl, 60_000, new AbortController().signal);
      const startedAt = performance.now();
      await restart(state.name, ['n1'], { engines });
      await retryUntilSuccess(write, { withinMs: 60_000, everyMs: 20 });
      return (performance.now() - startedAt) / 1000;
    };
    const [plain, delayed]: [number[], number[]] = [[], []];
    for (let round = 0; round < Number(options.rounds); round += 1) {
      plain.push(await measureSeconds('0'));
      delayed.push(await measureSeconds('0-1000'));
    }
    const difference = (median(delayed) - median(plain)).toFixed(1);
    console.log(`${store}: ${withRange(delayed, 1)} s with the delays, ${withRange(plain, 1)} s without: ${difference} s longer`);
  });
}
