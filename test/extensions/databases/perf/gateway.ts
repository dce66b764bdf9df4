/**
 * `npm run bench gateway`: what the polls of the gateway cost on each database. It prints the CPU usage of an idle gateway with five
 * replicas, and the overhead of the default sweep. Options: --seconds 20, --rounds 3, --engine NAME, and --against DIRECTORY for another
 * checkout. The checkouts sweep by turns, because the warm-up and the report of one would slow the rows of the other.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { execaNode } from 'execa';
import { packageRoot } from '#entry';
import { mean } from '../../../../src/bench/stats/statistics.ts';
import { ENGINES } from '../../../../src/store/api/store.ts';
import { KvClient } from '../../../../src/store/client/kv-client.ts';
import { freePorts } from '../../../cluster/sandbox.ts';
import { median } from '../../../perf/cluster.ts';

/** The gateway polls more often after its start. */
const SETTLE_MS = 10_000;

const { values: options } = parseArgs({
  options: {
    seconds: { type: 'string', default: '20' },
    rounds: { type: 'string', default: '3' },
    engine: { type: 'string', multiple: true, default: [...ENGINES] },
    against: { type: 'string', multiple: true, default: [] },
  },
});

async function idleShare(url: string): Promise<number> {
  const read = async () => {
    const { loop, uptime_ms: atMs } = await new KvClient().status(url);
    return { atMs, cpuMs: loop.cpu_user_ms + loop.cpu_system_ms };
  };
  await delay(SETTLE_MS);
  const before = await read();
  await delay(1_000 * Number(options.seconds));
  const after = await read();
  return (after.cpuMs - before.cpuMs) / (after.atMs - before.atMs);
}

interface Contender {
  readonly checkout: string;
  readonly url: string;
  readonly sweep: () => Promise<void>;
  /** The mean of the rows of each sweep so far. */
  readonly overheadsMs: readonly number[];
}

async function start(checkout: string, engine: string, cleanup: AsyncDisposableStack): Promise<Contender> {
  const home = await mkdtemp(join(tmpdir(), 'kvctl-gateway-'));
  const kvctl = (line: string) =>
    execaNode(join(checkout, 'bin', 'kvctl'), line.split(' '), { cwd: home, env: { KVCTL_HOME: home }, ipc: false, reject: false });
  cleanup.defer(async () => {
    await kvctl('down --purge');
    await rm(home, { recursive: true, force: true });
  });
  const port = await freePorts(24);
  const started = await kvctl(`up --engine ${engine} --port ${port} --wait-timeout 120s`);
  if (started.failed) throw new Error(started.stderr);
  const overheadsMs: number[] = [];
  const sweep = async (): Promise<void> => {
    // With ten keys, the row locks of PostgreSQL would hide the overhead.
    const { stdout } = await kvctl('bench --keys 1000 -o json');
    const { results } = JSON.parse(stdout) as { results: { overhead_ms: { mean: number } }[] };
    overheadsMs.push(mean(results.map((row) => row.overhead_ms.mean)));
  };
  return { checkout, url: `http://127.0.0.1:${port}`, sweep, overheadsMs };
}

for (const engine of options.engine) {
  await using cleanup = new AsyncDisposableStack();
  const contenders: Contender[] = [];
  for (const checkout of [packageRoot, ...options.against]) contenders.push(await start(checkout, engine, cleanup));
  const idleShares = await Promise.all(contenders.map(({ url }) => idleShare(url)));
  for (let round = 0; round < Number(options.rounds); round++) {
    for (const { sweep } of round % 2 === 0 ? contenders : contenders.toReversed()) await sweep();
  }
  for (const [index, { checkout, overheadsMs }] of contenders.entries()) {
    const idle = `idle ${(100 * (idleShares[index] ?? 0)).toFixed(2)} % of a core`;
    const overhead = `overhead ${median(overheadsMs).toFixed(1)} ms (${overheadsMs.map((ms) => ms.toFixed(1)).join(', ')})`;
    const ratio = median(overheadsMs) / median(contenders[0]?.overheadsMs ?? []);
    console.log(`${engine.padEnd(8)}  ${idle}  ${overhead}, ${ratio.toFixed(2)} × the first  ${checkout}`);
  }
}
