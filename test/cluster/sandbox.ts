/** Gives each test its own state directory and free ports, and cleans up after it. */

import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { down } from '../../src/cluster/lifecycle/down.ts';
import { planCluster } from '../../src/cluster/spec/node-plan.ts';
import { parseSpec } from '../../src/cluster/spec/spec.ts';
import type { ClusterState } from '../../src/cluster/state/cluster-state.ts';
import { clusterPaths } from '../../src/cluster/state/paths.ts';
import { listNames } from '../../src/cluster/state/state-file.ts';
import { thisMachine } from '../../src/io/process.ts';
import { PROTOCOL } from '../../src/store/api/protocol.ts';
import { engines } from '../support/engines.ts';
import { claimPorts } from '../support/port-claims.ts';

/** Creates a state directory. At the end of the test every cluster in it is stopped. */
export function makeHome(): string {
  const home = mkdtempSync(join(tmpdir(), 'kvctl-test-'));
  onTestFinished(async () => {
    for (const name of listNames(home)) await down(name, { engines, home });
    rmSync(home, { recursive: true, force: true });
  });
  return home;
}

/** Returns the state of a cluster with a leader and one follower that never ran. */
export function stateOf(name: string, home: string): ClusterState {
  const spec = parseSpec({ name, followers: 1 });
  const plan = planCluster(spec, 8000, clusterPaths(name, home), 'secret');
  const nodes = plan.nodes.map(({ environment: _, ...node }) => ({ ...node, pid: null, start_time: null }));
  return {
    schema_version: 2,
    protocol: PROTOCOL,
    name,
    target: 'local',
    token: 'secret',
    machine: thisMachine(),
    spec,
    data_root: plan.data_root,
    nodes,
    created_at: '2025-01-01T00:00:00.000Z',
    born_at: null,
  };
}

/**
 * Returns the first of `count` consecutive free ports. No other test of this run gets them until all ports of the range have been
 * handed out, so they stay free while a node restarts.
 */
export async function freePorts(count: number): Promise<number> {
  for (let attempt = 0; attempt < 100; attempt += 1) {
    const base = claimPorts(count);
    const servers = await Promise.all(Array.from({ length: count }, (_, index) => listen(base + index)));
    const isFree = servers.every((server) => server !== null);
    await Promise.all(servers.map((server) => server?.close()));
    if (isFree) return base;
  }
  throw new Error(`found no ${count} consecutive free ports`);
}

/** Keeps a port in use until the test ends. */
export async function occupy(port: number): Promise<void> {
  const server = await listen(port);
  if (server === null) throw new Error(`port ${port} is taken`);
  onTestFinished(() => server.close());
}

export interface Listener {
  close(): Promise<void>;
}

function listen(port: number): Promise<Listener | null> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(null));
    server.listen({ host: '127.0.0.1', port, exclusive: true }, () =>
      resolve({ close: () => new Promise((closed) => server.close(() => closed())) }),
    );
  });
}

/** Polls until the condition holds. Fails after `timeoutMs`, which is long, because starting a node can take ten seconds on a busy machine. */
export async function until(what: string, condition: () => boolean | Promise<boolean>, timeoutMs = 30_000, everyMs = 20): Promise<void> {
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    const askedAt = performance.now();
    if (await condition()) return;
    const now = performance.now();
    if (now > deadline) throw new Error(`waited ${timeoutMs} ms in vain until ${what}`);
    // Where asking is work, as with a command, the tests beside this one need the processors more.
    await new Promise((resolve) => setTimeout(resolve, Math.max(everyMs, now - askedAt)));
  }
}
