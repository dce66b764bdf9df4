/** What the tests of real databases have in common: commands and faults on the cluster of a test. */

import { readdirSync, readFileSync } from 'node:fs';
import { createClient } from '@redis/client';
import { expect } from 'vitest';
import { heal, partition } from '../../../../../src/cluster/faults/partitions.ts';
import { kill } from '../../../../../src/cluster/faults/process-faults.ts';
import { restart } from '../../../../../src/cluster/lifecycle/restart.ts';
import { loadState } from '../../../../../src/cluster/state/state-file.ts';
import type { EngineName } from '../../../../../src/store/api/store.ts';
import { KvClient } from '../../../../../src/store/client/kv-client.ts';
import { succeed } from '../../../../cli/here.ts';
import type { Home } from '../../../../cli/kvctl.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { engines } from '../../../../support/engines.ts';
import { sendPast } from '../../other-client.ts';

export const client = new KvClient();
/** The state directory of the test that runs. */
export let home: Home;

/** Lets the tests use this state directory: a new one for each, by `homePerTest(useHome)`, or one with a cluster that runs already. */
export function useHome(next: Home): void {
  home = next;
}

/** Runs a command that must succeed, and returns its output. */
export async function run(...args: string[]): Promise<string> {
  // What measures has a process of its own.
  const isLoad = ['bench', 'run'].includes(args[0] ?? '');
  if (!isLoad) return succeed(home, ...args);
  const { stdout, stderr, exitCode } = await home.kvctl(args);
  expect(exitCode, stderr).toBe(0);
  return stdout;
}

/** Tests prepare their clusters with these functions, because each run of the executable takes half a second. */
export const options = () => ({ engines, home: home.path, waitTimeoutMs: 100_000 });
export const killNode = (id: string) => kill('default', [id], 'SIGKILL', options());
export const restartNodes = (...ids: string[]) => restart('default', ids, options());
export const cutOff = (id: string) => partition(loadState('default', options().home), [[id]], options());
export const healAll = () => heal(loadState('default', options().home), [], options());

export function urlOf(wanted: string): string {
  const { nodes } = loadState('default', home.path);
  return nodes.find(({ id, role }) => id === wanted || role === wanted)?.url as string;
}

export function pidOf(wanted: string): number {
  return loadState('default', home.path).nodes.find(({ id }) => id === wanted)?.pid as number;
}

export async function put(key: string, value: string, timeoutMs = 20_000): Promise<void> {
  await client.put(urlOf('leader'), key, value, { timeoutMs });
}

export async function valueAt(node: string, key: string): Promise<unknown> {
  return (await client.get(urlOf(node), key)).value;
}

/** Its ports are its own, so that no other cluster takes them while it is down. */
export async function start(engine: EngineName, ...more: string[]): Promise<string> {
  const port = `${await freePorts(20)}`;
  return run('up', '--engine', engine, '--followers', '2', '--delay', '0-50', '--port', port, '--wait-timeout', '100s', ...more);
}

/** Returns the command lines of all processes of an engine that use one of these ports or this directory. */
export function processesOf(ports: readonly number[]): string[] {
  const commands = readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((pid) => {
      try {
        return readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ');
      } catch {
        return [];
      }
    });
  return commands.filter((command) => command.includes(home.path) || ports.some((port) => command.includes(`-p ${port} `)));
}

export const portsOf = () => loadState('default', home.path).nodes.map(({ port }, _, { length }) => port + length);

/** Where the database of a node listens itself, past the gateway. */
const serverOf = (id: string) => ({ host: '127.0.0.1', port: portsOf()[Number(id.slice(1)) - 1] as number });

/** Sends a command to the database of a node, as another client would. */
export function sendTo(engine: EngineName, id: string, text: string): Promise<unknown> {
  return sendPast(engine, serverOf(id).port, loadState('default', home.path).token, text);
}

export async function redisOf(id: string) {
  const database = createClient({ socket: serverOf(id), password: loadState('default', home.path).token });
  return database.on('error', () => undefined).connect();
}
