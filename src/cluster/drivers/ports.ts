/**
 * Tells whether a port is free and who uses it, and chooses a block of ports for a new cluster.
 *
 * A port is free if nothing answers there and this process could listen on it. Both are tested, because macOS lets a program listen on
 * 127.0.0.1 while another listens on all addresses, and because a port may be in use by a socket that does not listen.
 */

import { createServer } from 'node:net';
import { host } from '../../io/host/host.ts';
import { isListening } from '../../io/listening.ts';
import { until } from '../../io/wait.ts';
import { KvctlError } from '../../lib/errors.ts';
import { DEFAULT_BASE_PORT } from '../spec/spec.ts';

const HOST = '127.0.0.1';
const LAST_PORT = 65_535;
/** By default, Linux gives outgoing connections the ports from here up. The ranges of macOS and Windows begin higher. */
const FIRST_EPHEMERAL_PORT = 32_768;

export async function isPortFree(port: number): Promise<boolean> {
  return !(await isListening(port)) && (await canListen(port));
}

/** Returns those of `count` consecutive ports that are in use. */
export async function busyPorts(basePort: number, count: number): Promise<number[]> {
  const ports = Array.from({ length: count }, (_, index) => basePort + index);
  const free = await Promise.all(ports.map(isPortFree));
  return ports.filter((_, index) => free[index] === false);
}

export interface PortOptions {
  /** The number of consecutive ports: one for each node, or four for each node of a database. */
  readonly count: number;
  /** The port that the user asked for; null for any free block. */
  readonly port: number | null;
  /** Ports of other clusters, running or not, with a description of the node that has each. Their data refers to these addresses. */
  readonly reserved: ReadonlyMap<number, string>;
  /** Where to look first if the user asked for none. Defaults to the first port of `kvctl up`. */
  readonly firstPort?: number | undefined;
  /** How many free blocks to pass over, so that commands that choose at the same moment choose different ones. Defaults to 0. */
  readonly skip?: number | undefined;
}

/**
 * Returns a `firstPort` from 20,000 to 32,000, by default a random one. While a node is down, any program may take its port, and the node
 * then cannot start again. Few programs listen in this range, and Linux does not use it for outgoing connections.
 */
export function seldomUsedPort(fraction: number = Math.random()): number {
  return 20_000 + Math.floor(fraction * 12_000);
}

/**
 * Returns the first port of a free block. The caller holds the lock on ports until the choice is in a state file. Throws `port_taken`,
 * naming the owner, if the requested block is not free, or if no block is.
 */
export async function choosePorts(options: PortOptions): Promise<number> {
  if (options.port !== null) {
    const [taken] = await busyPorts(options.port, options.count);
    if (taken !== undefined) throw portTaken(taken, 'choose other ports with --port', options.reserved.get(taken));
    return options.port;
  }
  let skip = options.skip ?? 0;
  const from = options.firstPort ?? DEFAULT_BASE_PORT;
  for (let base = from; base + options.count - 1 <= LAST_PORT; base += options.count) {
    const isReserved = Array.from({ length: options.count }).some((_, index) => options.reserved.has(base + index));
    if (isReserved || (await busyPorts(base, options.count)).length > 0) continue;
    if (skip === 0) return base;
    skip -= 1;
  }
  throw new KvctlError('port_taken', `expected ${options.count} free ports in a row from ${from} up, found none: give some with --port`);
}

/**
 * Returns the error for a port in use, naming its owner as far as this user can know it.
 * @param alternative what the user can do instead of freeing the port, such as `choose other ports with --port`; null if nothing
 * @param reservedBy describes the node of kvctl that was given this port
 */
export function portTaken(port: number, alternative: string | null, reservedBy?: string): KvctlError {
  const owner = host.portOwner(port);
  const owners = [reservedBy, owner === null ? undefined : `${owner.command} (pid ${owner.pid})`].filter((part) => part !== undefined);
  let cause: string;
  if (owners.length > 0) {
    const otherChoice = alternative === null ? '' : `, or ${alternative}`;
    cause = `${owners.join(', ')} has it: stop that${otherChoice}`;
  } else {
    cause = `${host.hiddenPortOwner}: ${alternative ?? 'try again later'}${ephemeralPortHint(port)}`;
  }
  return new KvctlError('port_taken', `expected port ${port} to be free, but ${cause}`, { port, pid: owner?.pid ?? null });
}

/** Returns a line to append to an error about this port; empty for a port below the ephemeral range. */
export function ephemeralPortHint(port: number): string {
  if (port < FIRST_EPHEMERAL_PORT) return '';
  return `\nprefer a port below ${FIRST_EPHEMERAL_PORT}, because the system may give higher ones to outgoing connections`;
}

function canListen(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen({ host: HOST, port, exclusive: true }, () => server.close(() => resolve(true)));
  });
}

const PORT_POLL_MS = 20;

/** Throws `port_taken` unless all ports are free within `timeoutMs`. */
export async function requireFreePorts(ports: readonly number[], timeoutMs: number, alternative: string | null = null): Promise<void> {
  let taken: number | undefined;
  const areFree = async () => {
    const free = await Promise.all(ports.map(isPortFree));
    taken = ports.find((_, index) => free[index] === false);
    return taken === undefined;
  };
  await until(areFree, { withinMs: timeoutMs, everyMs: PORT_POLL_MS });
  if (taken !== undefined) throw portTaken(taken, alternative);
}
