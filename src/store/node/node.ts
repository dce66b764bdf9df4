/**
 * Builds a node from its configuration: core, store, clock, connections and HTTP server. main.ts runs one as a process; tests
 * also run several in their own.
 */

import { randomBytes, randomInt, randomUUID } from 'node:crypto';
import { statSync } from 'node:fs';
import type { Server } from 'node:http';
import { join } from 'node:path';
import { Clock } from '../../io/clock.ts';
import { openLog } from '../../io/log.ts';
import { NODE_EXIT_PORT_TAKEN } from '../../lib/errors.ts';
import { Prng } from '../../lib/prng.ts';
import { describeDialect } from '../api/labs/all.ts';
import type { NodeId } from '../core/message.ts';
import { EMPTY_POSITION, type HardState, type Member } from '../core/record.ts';
import { Replica } from '../core/replica.ts';
import { createApp } from './app.ts';
import type { NodeConfig } from './config.ts';
import { ConfiguredQuorum } from './configured-quorum.ts';
import { Failpoints } from './failpoints.ts';
import { Metrics } from './metrics.ts';
import { Peers } from './peers.ts';
import { Runtime } from './runtime.ts';
import { SlowDisk } from './slow-disk.ts';
import { stateLogger } from './state-log.ts';
import { HardStateFile } from './store/hard-state.ts';
import { MemoryStore } from './store/memory.ts';
import { sha256 } from './store/sha256.ts';
import { openSqliteStore } from './store/sqlite.ts';
import { DATA_FILE } from './store/sqlite-format.ts';
import type { Store } from './store/store.ts';

/** How often a starting leader looks whether its epoch is open. */
const OPEN_POLL_MS = 50;
const DRAIN_POLL_MS = 10;
/** Checking a data file of this size takes about a second. */
const LARGE_MB = 50;
/** How long connections may stay open after the last response, in ms. */
const CLOSE_MS = 1_000;

export interface RunningNode {
  /** Logs the error, and ends the node with exit code 1. */
  readonly fatal: (error: unknown) => void;
  /** Hands over to another leader, answers the requests that wait, and ends the node with exit code 0. */
  shutDown(signal: string): Promise<void>;
}

/** @param end is called with the exit code when the node must end */
export async function startNode(config: NodeConfig, end: (exitCode: number) => void): Promise<RunningNode> {
  const { store, hard, hardStates } = config.dataDir === null ? inMemory() : await onDisk(config, config.dataDir);
  const incarnation = hard?.incarnation ?? randomUUID();
  const replica = new Replica(
    { ...config, ...identityOf(config, hard), incarnation, newLineage: randomBytes(8).toString('hex'), start: randomInt(2 ** 32) },
    { hard, position: hard === null ? EMPTY_POSITION : store.position(), head: store.head(), markedChanges: store.markedChanges?.() ?? 0 },
    store,
  );
  const nodeName = () => config.label ?? replica.nodeId;
  const log = openLog(nodeName, config.logLevel);
  const fatal = (error: unknown): void => {
    try {
      log.fatal({ err: error }, 'the node ends');
    } finally {
      end(1);
    }
  };
  const clock = new Clock(() => runtime.turn());
  const metrics = new Metrics(replica, clock);
  const { members } = replica;
  const warn = (message: string) => log.warn(message);
  const peers = new Peers({ ...config, members, nodeId: () => replica.nodeId, connections: config.limits.window + 1, warn });
  const failpoints = new Failpoints(config.failpoint);
  const disk = new SlowDisk(new Prng(config.seed).fork(`disk of ${config.nodeId}`));
  const afterTurn = (): void => {
    logState();
    configured?.turn();
  };
  const runtime = new Runtime({ replica, store, hardStates, peers, clock, metrics, log, failpoints, disk, fatal, afterTurn });
  const logState = stateLogger(runtime, log);
  const notices = [...noticesOf(config), ...strangersIn(config, members)];
  for (const notice of notices) log.warn(notice);
  const storedQuorum = hard === null ? null : store.position().quorum;
  const configured = isQuorumSetAtEachStart(config) ? null : await ConfiguredQuorum.open(config, storedQuorum, runtime, log);
  const isQuorumPending = () => configured?.isPending ?? false;
  const server = createApp({ config, nodeName, incarnation, notices, isQuorumPending, runtime, metrics, log });

  const shutDown = async (signal: string): Promise<void> => {
    if (replica.isDraining) return;
    log.info({ signal }, 'draining');
    runtime.drive({ t: 'drain' });
    const deadline = clock.now() + config.limits.quorumTimeoutMs;
    while (replica.isNeeded(clock.now()) && clock.now() < deadline) await new Promise((resolve) => setTimeout(resolve, DRAIN_POLL_MS));
    runtime.stop(`${nodeName()} shut down while the request waited`);
    await close(server);
    await peers.close();
    await configured?.close();
    await store.close();
    log.info('stopped');
    end(0);
  };

  server.once('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EADDRINUSE') return fatal(error);
    const { port, host } = config;
    log.fatal({ port }, `expected port ${port} of ${host} to be free: stop the program that uses it, or set PORT`);
    end(NODE_EXIT_PORT_TAKEN);
  });
  server.listen({ port: config.port, host: config.host }, () => {
    // A node that led before its restart finds out only now whether it still does.
    const role = replica.role === 'leader' ? 'candidate' : 'follower';
    log.info({ ...factsOf(config), role, write_quorum: storedQuorum?.quorum ?? null, incarnation }, 'listening');
    runtime.wake();
    void takeLabQuorum(config, runtime);
  });
  return { fatal, shutDown };
}

/**
 * Returns the name under which the node has made promises. Throws if the data belong to another node, because this one would not
 * know its own promises.
 */
function identityOf(config: NodeConfig, hard: HardState | null): { readonly nodeId?: NodeId; readonly isUnnamed?: boolean } {
  if (hard !== null && !config.isUnnamed && hard.nodeId !== config.nodeId) {
    const what = `the data of ${config.nodeId} in ${config.dataDir}, got that of ${hard.nodeId}`;
    throw new Error(`expected ${what}: give each node its own DATA_DIR`);
  }
  // A name that no member has was only a placeholder.
  const stored = config.isUnnamed ? hard?.members.find((member) => member.id === hard.nodeId)?.id : undefined;
  return stored === undefined ? {} : { nodeId: stored, isUnnamed: false };
}

/** Ends a server that has answered all requests. Clients may keep their connections open. */
function close(server: Server): Promise<void> {
  return new Promise<void>((resolve) => {
    server.close(() => resolve());
    server.closeIdleConnections();
    setTimeout(() => server.closeAllConnections(), CLOSE_MS).unref();
  });
}

/** Returns what the log says of the configuration. */
function factsOf({ dialect, recognisedBy, publicUrl, store, dataDir, seed }: NodeConfig) {
  const name = dialect?.name ?? 'native';
  return { dialect: name, recognised_by: recognisedBy, url: publicUrl, store, data_dir: dataDir, seed };
}

/**
 * Some labs have no call for the quorum, and restart the leader with another `WRITE_QUORUM`. So a leader that is started with
 * such a lab's variables changes the quorum of the cluster to that value, even if it is the same as at the last start.
 */
function isQuorumSetAtEachStart({ dialect, recognisedBy }: NodeConfig): boolean {
  return dialect !== null && dialect.setQuorum === undefined && recognisedBy !== 'DIALECT';
}

async function takeLabQuorum(config: NodeConfig, runtime: Runtime): Promise<void> {
  const { quorum } = config;
  if (!isQuorumSetAtEachStart(config) || quorum === null) return;
  const { replica, stopped } = runtime;
  while (replica.role === 'leader' && replica.phase !== 'open') {
    if (stopped.aborted) return;
    await new Promise((resolve) => setTimeout(resolve, OPEN_POLL_MS));
  }
  if (replica.role === 'leader') await runtime.setQuorum(quorum, false);
}

interface Kept {
  readonly store: Store;
  readonly hardStates: Pick<HardStateFile, 'save'>;
  /** The hard state before this start; null if there was none. */
  readonly hard: HardState | null;
}

function inMemory(): Kept {
  return { store: new MemoryStore(sha256), hardStates: { save: async () => {} }, hard: null };
}

async function onDisk({ isInitialLeader, diskFault, nodeId, logLevel }: NodeConfig, dataDir: string): Promise<Kept> {
  const megabytes = (statSync(join(dataDir, DATA_FILE), { throwIfNoEntry: false })?.size ?? 0) / 1e6;
  // The node does not answer until then, which a command that waits for it can show.
  if (megabytes >= LARGE_MB)
    openLog(() => nodeId, logLevel).info({ megabytes: Math.round(megabytes) }, 'checking the data before the start');
  const store = await openSqliteStore({ dataDir, hasWriterThread: isInitialLeader, fault: diskFault });
  const hardStates = new HardStateFile(dataDir);
  const hard = await hardStates.load();
  await hardStates.bind((name) => store.nameOpening(name));
  return { store, hardStates, hard };
}

/** Returns a sentence for each node that only the environment names. */
function strangersIn({ members: configured, isUnnamed }: NodeConfig, members: readonly Member[]): string[] {
  if (isUnnamed) return [];
  const strangers = configured.filter(({ id }) => !members.some((member) => member.id === id));
  return strangers.map(
    ({ id, url }) =>
      `${id} (${url}) is configured, but is not a member: the first start of a cluster fixes its members, so ${id} gets no data`,
  );
}

function noticesOf(config: NodeConfig): string[] {
  const notices: string[] = [];
  if (config.dialect !== null && config.recognisedBy !== 'DIALECT')
    notices.push(
      `this node answers ${describeDialect(config.dialect)}, because of ${config.recognisedBy}; DIALECT=native or another says otherwise`,
    );
  if (config.dialect !== null && config.host === '0.0.0.0')
    notices.push('this node listens on every interface, as the labs do in their containers; HOST=127.0.0.1 keeps it on this machine');
  for (const [given, meant] of config.misspelt) notices.push(`${given} is set, but no node reads it: is ${meant} meant?`);
  if (config.hasFaultInjection)
    notices.push('FAULT_INJECTION is on: clients with the token can inject faults into this node, including its clock (/admin/faults)');
  if (config.token === null) notices.push('CLUSTER_TOKEN is not set: every client that can reach this port can administer the node');
  return notices;
}
