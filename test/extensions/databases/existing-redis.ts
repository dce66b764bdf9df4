/** An existing Redis with replicas, which kvctl did not start. Each replica follows the primary through a link that delays what it gets. */

import { type ChildProcess, spawn } from 'node:child_process';
import { appendFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SERVER_LOCALE } from '../../../src/extensions/databases/engines/exec.ts';
import { ProxyLink } from '../../../src/extensions/databases/engines/gateway/link.ts';
import { findProgram } from '../../../src/extensions/databases/engines/programs.ts';
import { clientOf } from '../../../src/extensions/databases/redis/client.ts';
import { freePorts, until } from '../../cluster/sandbox.ts';
import { killAtExit } from '../../support/kill-at-exit.ts';

export const PASSWORD = 's3cret/word';

export type OwnRedis = Awaited<ReturnType<typeof startRedis>>;

/** @param delays of the replicas, in ms */
export async function startRedis(delays: readonly number[], settings: readonly string[] = []) {
  const port = await freePorts(1 + 2 * delays.length);
  const root = mkdtempSync(join(tmpdir(), 'own-redis-'));
  const start = (at: number, ...more: string[]) => {
    const common = ['--port', `${at}`, '--bind', '127.0.0.1', '--dir', root, '--save', '', '--repl-diskless-sync-delay', '0'];
    const secret = ['--requirepass', PASSWORD, '--masterauth', PASSWORD, '--dbfilename', `${at}.rdb`];
    // CONFIG REWRITE needs a file.
    const file = join(root, `${at}.conf`);
    appendFileSync(file, '');
    const child = spawn(findProgram('redis'), [file, '--appenddirname', `${at}.aof`, ...common, ...secret, ...more], {
      env: { ...process.env, ...SERVER_LOCALE },
      stdio: 'ignore',
    });
    return killAtExit(child);
  };
  const portOf = (replica: number) => port + 1 + replica;
  const links = delays.map((delayMs, index) => Object.assign(new ProxyLink(port + 1 + delays.length + index, () => port), { delayMs }));
  for (const link of links) await link.open();
  let primary = start(port, ...settings);
  const replicas = links.map((link, index) => start(portOf(index), '--replicaof', '127.0.0.1', `${link.port}`));
  const ask = async <T>(command: readonly string[], on = port): Promise<T> => {
    const client = clientOf({ host: '127.0.0.1', port: on }, { password: PASSWORD, database: 0 });
    await client.connect();
    return client.sendCommand<T>([...command]).finally(() => client.destroy());
  };
  const online = async () => (await ask<string>(['INFO', 'replication']).catch(() => null))?.split('state=online').slice(1).length;
  const stop = async () => {
    for (const link of links) link.close();
    await Promise.all([primary, ...replicas].map((child) => end(child)));
    rmSync(root, { recursive: true, force: true });
  };
  await until('all replicas follow', async () => (await online()) === delays.length).catch((error) =>
    stop().then(() => Promise.reject(error)),
  );
  const kill = (replica: number) => end(replicas[replica] as ChildProcess);
  const restartPrimary = async () => {
    await end(primary, 'SIGTERM');
    primary = start(port, ...settings);
  };
  return {
    restartPrimary,
    online,
    port,
    replicaPorts: delays.map((_, index) => portOf(index)),
    links,
    ask,
    kill,
    killPrimary: () => end(primary),
    stop,
  };
}

export async function end(child: ChildProcess, signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const ended = new Promise((resolve) => child.once('exit', resolve));
  child.kill(signal);
  await ended;
}
