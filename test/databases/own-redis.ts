/** An existing Redis with replicas, which kvctl did not start. Each replica follows the primary through a link that delays what it gets. */

import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createClient } from '@redis/client';
import { Link } from '../../src/databases/gateway/link.ts';
import { findProgram } from '../../src/databases/programs.ts';
import { freePorts, until } from '../cluster/sandbox.ts';
import { killAtExit } from '../support/kill-at-exit.ts';

export const PASSWORD = 's3cret/word';

export interface OwnRedis {
  readonly port: number;
  readonly replicaPorts: readonly number[];
  /** What goes from the primary to each replica. */
  readonly links: readonly Link[];
  ask<T>(command: readonly string[], on?: number): Promise<T>;
  kill(replica: number): Promise<void>;
  killPrimary(): Promise<void>;
  stop(): Promise<void>;
}

/** @param delays of the replicas, in ms */
export async function startRedis(delays: readonly number[], settings: readonly string[] = []): Promise<OwnRedis> {
  const port = await freePorts(1 + 2 * delays.length);
  const root = mkdtempSync(join(tmpdir(), 'own-redis-'));
  const start = (at: number, ...more: string[]) => {
    const common = ['--port', `${at}`, '--bind', '127.0.0.1', '--dir', root, '--save', '', '--repl-diskless-sync-delay', '0'];
    const secret = ['--requirepass', PASSWORD, '--masterauth', PASSWORD, '--dbfilename', `${at}.rdb`];
    const child = spawn(findProgram('redis'), [...common, ...secret, ...more], { stdio: 'ignore' });
    return killAtExit(child);
  };
  const portOf = (replica: number) => port + 1 + replica;
  const links = delays.map((delayMs, index) => {
    const link = new Link(port + 1 + delays.length + index, () => port);
    link.delayMs = delayMs;
    return link;
  });
  for (const link of links) await link.open();
  const primary = start(port, ...settings);
  const replicas = links.map((link, index) => start(portOf(index), '--replicaof', '127.0.0.1', `${link.port}`));
  const ask = async <T>(command: readonly string[], on = port): Promise<T> => {
    const client = createClient({ socket: { host: '127.0.0.1', port: on, reconnectStrategy: false }, password: PASSWORD, RESP: 2 });
    client.on('error', () => undefined);
    await client.connect();
    try {
      return (await client.sendCommand([...command])) as T;
    } finally {
      client.destroy();
    }
  };
  const online = async () => (await ask<string>(['INFO', 'replication']).catch(() => '')).match(/state=online/g)?.length ?? 0;
  const stop = async () => {
    for (const link of links) link.close();
    await Promise.all([primary, ...replicas].map(end));
    rmSync(root, { recursive: true, force: true });
  };
  try {
    await until('all replicas follow', async () => (await ask(['PING']).catch(() => null)) !== null && (await online()) === delays.length);
  } catch (error) {
    await stop();
    throw error;
  }
  return {
    port,
    replicaPorts: delays.map((_, index) => portOf(index)),
    links,
    ask,
    kill: (replica) => end(replicas[replica] as ChildProcess),
    killPrimary: () => end(primary),
    stop,
  };
}

export async function end(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const ended = new Promise((resolve) => child.once('exit', resolve));
  child.kill('SIGKILL');
  await ended;
}
