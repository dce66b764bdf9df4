/**
 * `npm run bench import`: keys per second of `kvctl put --from`, relative to the writes per second of wrk with 64 connections, in turns
 * on one cluster with five followers, quorum 3 and no delay. The time includes the start of the command.
 * Options: --keys 50000, --rounds 3, and --against DIRECTORY for the command of another checkout.
 */
import { dirname, join } from 'node:path';
import { parseArgs } from 'node:util';
import { execaNode } from 'execa';
import { packageRoot } from '#entry';
import { clusterPaths } from '../../../../src/cluster/state/paths.ts';
import { WRITE_CONNECTIONS, withCluster, withRange } from '../../../perf/cluster.ts';
import { kvctlWriter, requirePrograms } from './writers.ts';

const WARM_SECONDS = 10;
const WRK_SECONDS = 3;

const { values: options } = parseArgs({
  options: {
    against: { type: 'string', multiple: true, default: [] },
    keys: { type: 'string', default: '50000' },
    rounds: { type: 'string', default: '3' },
  },
});
const keys = Number(options.keys);

await requirePrograms(['wrk']);
await withCluster({ followers: 5, quorum: 3, delay: '0' }, async ({ state, leaderUrl }) => {
  const wrk = kvctlWriter(dirname(clusterPaths(state.name).stateFile), leaderUrl);
  await wrk(WRITE_CONNECTIONS, WARM_SECONDS);
  const rounds: { readonly checkout: string; readonly rate: number; readonly reference: number }[] = [];
  for (let round = 0; round < Number(options.rounds); round++) {
    for (const checkout of [packageRoot, ...options.against]) {
      const reference = await wrk(WRITE_CONNECTIONS, WRK_SECONDS);
      const input = Array.from({ length: keys }, (_, index) => `{"key":"${rounds.length}-${index}","value":"value-of-16-byte"}\n`).join('');
      const { durationMs } = await execaNode(join(checkout, 'bin/kvctl'), ['-n', state.name, 'put', '--from', '-'], { input, ipc: false });
      rounds.push({ checkout, rate: (1000 * keys) / durationMs, reference });
    }
  }
  for (const [checkout, own] of Map.groupBy(rounds, (each) => each.checkout)) {
    const [rates, ratios] = [own.map((each) => each.rate), own.map((each) => each.rate / each.reference)];
    console.log(`${checkout}: ${withRange(rates, 0)} keys/s, ${withRange(ratios, 2)} of wrk`);
  }
});
