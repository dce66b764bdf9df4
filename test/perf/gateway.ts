/**
 * `npm run bench gateway`: what the polls of the gateway cost on each database. It prints the CPU usage of an idle gateway with five
 * replicas, and the overhead of the default sweep. Options: --seconds 20, --engine NAME, and --against DIRECTORY for another checkout.
 * The checkouts run at the same time, so a busy machine affects both.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { execaNode } from 'execa';
import { packageRoot } from '#entry';
import { ENGINES } from '../../src/store/api/store.ts';
import { KvClient } from '../../src/store/client/kv-client.ts';
import { freePorts } from '../cluster/sandbox.ts';
import { median } from './cluster.ts';

/** The gateway polls more often after its start. */
const SETTLE_MS = 10_000;

const { values: options } = parseArgs({
  options: {
    seconds: { type: 'string', default: '20' },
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

async function measure(checkout: string, engine: string): Promise<{ idle: number; overheadMs: number }> {
  const home = await mkdtemp(join(tmpdir(), 'kvctl-gateway-'));
  const kvctl = (line: string) =>
    execaNode(join(checkout, 'bin', 'kvctl'), line.split(' '), { cwd: home, env: { KVCTL_HOME: home }, ipc: false, reject: false });
  try {
    const port = await freePorts(24);
    const started = await kvctl(`up --engine ${engine} --port ${port} --wait-timeout 120s`);
    if (started.failed) throw new Error(started.stderr);
    const idle = await idleShare(`http://127.0.0.1:${port}`);
    // With ten keys, the row locks of PostgreSQL would hide the overhead.
    const { stdout } = await kvctl('bench --keys 1000 -o json');
    const { results } = JSON.parse(stdout) as { results: { overhead_ms: { mean: number } }[] };
    return { idle, overheadMs: median(results.map((row) => row.overhead_ms.mean)) };
  } finally {
    await kvctl('down --purge');
    await rm(home, { recursive: true, force: true });
  }
}

for (const engine of options.engine) {
  const checkouts = [packageRoot, ...options.against];
  const results = await Promise.all(checkouts.map((checkout) => measure(checkout, engine)));
  for (const [index, { idle, overheadMs }] of results.entries())
    console.log(
      `${engine.padEnd(8)}  idle ${(100 * idle).toFixed(2)} % of a core  overhead ${overheadMs.toFixed(1)} ms  ${checkouts[index]}`,
    );
}
