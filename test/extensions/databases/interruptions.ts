/**
 * Interrupts runs of `kvctl bench --database` at random moments, and compares the server with its state before: settings, their entries, tables, and when it
 * last read its configuration. The seed selects what happens when.
 */

import { expect } from 'vitest';
import { ProxyLink } from '../../../src/extensions/databases/engines/gateway/link.ts';
import { Prng } from '../../../src/lib/prng.ts';
import { finished, type Home } from '../../cli/kvctl.ts';
import { freePorts } from '../../cluster/sandbox.ts';
import { consecutiveSeeds } from '../../support/seeds.ts';
import type { OwnPostgres } from './existing-postgres.ts';

const KINDS = ['Ctrl-C', 'dead standby', 'broken connection', 'killed', 'changed setting', 'failover'] as const;
/** Runs last longer than this, so that most are hit while they write. */
const LONGEST_MS = 4_000;
const HANG_MS = 150_000;

export const SEEDS = consecutiveSeeds(6);

export function kindOf(seed: number): (typeof KINDS)[number] {
  return KINDS[seed % KINDS.length] as (typeof KINDS)[number];
}

type Server = Pick<OwnPostgres, 'port' | 'standbyPorts' | 'kill' | 'revive' | 'stop'> & { failOver(standby: number): Promise<unknown> };

export interface Subject {
  readonly server: Server;
  /** Starts a primary with one standby. */
  readonly startOther: () => Promise<Server>;
  readonly urlOf: (port: number) => string;
  readonly env: Readonly<Record<string, string>>;
  /** Makes the commits of `server` wait for a standby, or ends that. */
  readonly setWaiting: (isWaiting: boolean) => Promise<unknown>;
  /** Returns what must be as the administrator last set it, of the server on a port. */
  readonly state: (port: number, isAfter: boolean) => Promise<unknown>;
}

/** Returns what happened, the state before and after, and the output of the run. */
export async function interrupt({ server, startOther, urlOf, env, setWaiting, state }: Subject, home: Home, seed: number) {
  const random = new Prng(seed);
  const kind = kindOf(seed);
  const afterMs = random.fork('moment').int(LONGEST_MS);
  const hasOwnWrites = random.fork('change').int(4) > 0;
  const standby = random.fork('standby').int(server.standbyPorts.length);
  // A failover ends a server, so it gets one of its own.
  const target = kind === 'failover' ? await startOther() : server;
  let port = target.port;
  const link = new ProxyLink(await freePorts(1), () => port);
  await link.open();
  try {
    const args = ['bench', '--database', urlOf(link.port), '--writes', '15', ...(hasOwnWrites ? ['--separate-loads'] : [])];
    let before = await state(port, false);
    const child = home.start(args, { env });
    const ended = finished(child);
    await Promise.race([ended, new Promise((resolve) => setTimeout(resolve, afterMs))]);
    if (kind === 'Ctrl-C') child.kill('SIGINT');
    if (kind === 'killed') child.kill('SIGKILL');
    if (kind === 'broken connection') link.reset();
    if (kind === 'dead standby') await target.kill(standby);
    if (kind === 'changed setting') {
      await setWaiting(true);
      before = await state(port, false);
    }
    if (kind === 'failover') {
      // The address of the primary leads to the new one, as a virtual IP address does.
      port = target.standbyPorts[0] as number;
      before = await state(port, false);
      await target.failOver(0);
      link.reset();
    }
    const limit = setTimeout(() => child.kill('SIGKILL'), HANG_MS);
    const { stdout, stderr, signal } = await ended.finally(() => clearTimeout(limit));
    const text = `seed ${seed}: ${kind} after ${afterMs} ms, ${args.slice(5).join(' ')}`;
    if (kind !== 'killed') expect(signal, `${text}: the run hangs\n${stderr}`).not.toBe('SIGKILL');
    expect(stderr, text).not.toMatch(/^\s+at .*:\d+:\d+\)?$/m);
    if (kind === 'dead standby') await target.revive(standby);
    const after = await state(port, true);
    if (kind === 'changed setting') await setWaiting(false);
    return { text, before, after, output: stdout + stderr };
  } finally {
    link.close();
    if (target !== server) await target.stop();
  }
}
