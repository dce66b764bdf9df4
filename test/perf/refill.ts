/**
 * `npm run bench refill`: the CPU time with which a leader fills an empty follower, for two numbers of keys in random order. The
 * follower's time includes its start. Options: --keys 100000,1000000, and --against DIRECTORY for the follower of another checkout.
 * It takes about six minutes. Linux only, because it reads /proc.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { parseArgs } from 'node:util';
import { execaNode } from 'execa';
import { packageRoot } from '#entry';
import { loadState } from '../../src/cluster/state/state-file.ts';
import { withCluster } from './cluster.ts';

const { values: options } = parseArgs({
  options: { against: { type: 'string', multiple: true, default: [] }, keys: { type: 'string', default: '100000,1000000' } },
});

await withCluster({ followers: 1, quorum: 0, delay: '0' }, async ({ state: { name } }) => {
  const kvctl = (checkout: string, words: string, input: Readable | string = '') =>
    execaNode(join(checkout, 'bin/kvctl'), ['-n', name, ...words.split(' ')], { input, ipc: false });
  const procFile = (node: number, file: string): string => readFileSync(`/proc/${loadState(name).nodes[node]?.pid}/${file}`, 'utf8');
  const cpuSeconds = (node: number): number => {
    const [user, system] = procFile(node, 'stat').split(' ').slice(13, 15);
    return (Number(user) + Number(system)) / 100;
  };
  let written = 0;
  for (const keys of options.keys.split(',').map(Number)) {
    await kvctl(packageRoot, 'kill n2');
    await kvctl(packageRoot, 'put --from -', Readable.from(entries(written, keys)));
    written = keys;
    for (const [turn, checkout] of [packageRoot, ...options.against].entries()) {
      if (turn > 0) await kvctl(checkout, 'kill n2');
      const before = cpuSeconds(0);
      await kvctl(checkout, 'restart n2 --purge --wait-timeout 10m');
      const megabytes = Number(/^wchar: (\d+)/m.exec(procFile(1, 'io'))?.[1]) / 1e6;
      const costs = `leader ${(cpuSeconds(0) - before).toFixed(1)} s, follower ${cpuSeconds(1).toFixed(1)} s and ${megabytes.toFixed(0)} MB written`;
      await kvctl(checkout, 'parity');
      console.log(`${checkout}, ${keys} keys: ${costs}`);
    }
  }
});

/** Multiplying by an odd number permutes the 32-bit numbers. */
function* entries(from: number, to: number): Generator<string> {
  for (let index = from; index < to; index++) yield `{"key":"key${Math.imul(index, 2_654_435_761) >>> 0}","value":"value-of-16-byte"}\n`;
}
