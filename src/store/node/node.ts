/**
 * Builds a node from its configuration: core, store, clock, connections and HTTP server. main.ts runs one as a process; tests
 * also run several in the test process.
 */

import { randomBytes, randomInt, randomUUID } from 'node:crypto';
import { statSync } from 'node:fs';
import type { Server } from 'node:http';
import { join } from 'node:path';
import type { Middleware } from 'koa';
import { Clock } from '../../io/clock.ts';
import { openLog } from '../../io/log.ts';
import { NODE_EXIT_PORT_TAKEN } from '../../lib/errors.ts';
import { Prng } from '../../lib/prng.ts';
import { describeDialect } from '../api/labs/all.ts';
import { compareMembers, describeMemberChange, type MemberChange } from '../api/members.ts';
import type { NodeId } from '../core/message.ts';
import type { HardState, Member } from '../core/record.ts';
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
import { WriteLog } from './write-log.ts';

/** How often a starting leader polls whether its epoch is open, so that it accepts writes. */
const OPEN_POLL_MS = 50;
const DRAIN_POLL_MS = 10;
/** Checking a data file of this size takes about a second. */
const LARGE_DATA_FILE_MB = 50;
/** How long connections may stay open after the last response, in ms. */
const CLOSE_GRACE_MS = 1_000;

export interface RunningNode {
  /** Logs the error, and ends the node with exit code 1. */
  readonly fatal: (error: unknown) => void;
  /** Hands over to another leader, responds to the waiting requests, and ends the node with exit code 0. */
  shutDown(signal: string): Promise<void>;
}

/**
 * @param exit is called with the exit code when the node must end
 * @param middleware runs for every request, in front of the node's own Koa middleware
 */
export async function startNode(
  config: NodeConfig,
  exit: (exitCode: number) => void,
  middleware: readonly Middleware[] = [],
): Promise<RunningNode> {
  const failpoints = new Failpoints(config.failpoint);
  const { store, hardState, hardStateFile } =
    config.dataDir === null ? openMemoryStorage() : await openDiskStorage(config, config.dataDir, failpoints);
  const incarnation = hardState?.incarnation ?? randomUUID();
  // The id that the cluster's data get if this node bootstraps it. The core has no randomness of its own.
  const newLineage = randomBytes(8).toString('hex');
  // The random id of this process, by which other nodes detect a restart.
  const start = randomInt(2 ** 32);
  const nodeName = (): string => config.label ?? replica.nodeId;
  const log = openLog(nodeName, config.logLevel);
  const writeLog = new WriteLog(store, log);
  const replica = new Replica(
    { ...config, ...storedIdentity(config, hardState), incarnation, newLineage, start, traceLog: writeLog },
    {
      hard: hardState,
      position: store.position(),
      head: store.head(),
      // The number of commits according to a file beside the data. If the data have fewer, the core knows that some were lost.
      markedChanges: store.commitMarkAtOpen?.() ?? 0,
    },
    store,
  );
  const fatal = (error: unknown): void => {
    try {
      log.fatal({ err: error }, 'the node ends');
    } finally {
      exit(1);
    }
  };
  const clock = new Clock(() => runtime.turn());
  const metrics = new Metrics(replica, clock);
  const { members } = replica;
  const memberChange = memberChangeOf(config, members);
  const warn = (message: string) => log.warn(message);
  const peers = new Peers({ ...config, members, nodeId: () => replica.nodeId, connections: config.limits.window + 1, warn });
  const disk = new SlowDisk(new Prng(config.seed).fork(`disk of ${config.nodeId}`));
  /**
   * Runs after each turn of the core. Both objects are created below, because they need the runtime. They exist by the first turn, which
   * comes only when the server listens.
   */
  const afterTurn = (): void => {
    logState();
    configuredQuorum?.turn();
  };
  const runtime = new Runtime({
    writeLog,
    replica,
    store,
    hardStates: hardStateFile,
    peers,
    clock,
    metrics,
    log,
    failpoints,
    disk,
    memberChange,
    fatal,
    afterTurn,
  });
  const logState = stateLogger(runtime, log);
  const notices = configWarnings(config);
  if (memberChange !== null) notices.push(describeMemberChange(memberChange));
  for (const notice of notices) log.warn(notice);
  const storedQuorum = hardState === null ? null : store.position().quorum;
  const configuredQuorum = isQuorumSetAtEachStart(config) ? null : await ConfiguredQuorum.open(config, storedQuorum, runtime, log);
  const isQuorumPending = () => configuredQuorum?.isPending ?? false;
  const server = createApp({ config, nodeName, incarnation, notices, memberChange, isQuorumPending, runtime, metrics, log }, middleware);

  const shutDown = async (signal: string): Promise<void> => {
    if (replica.isDraining) return;
    log.info({ signal }, 'draining');
    runtime.drive({ t: 'drain' });
    const deadline = clock.now() + config.limits.quorumTimeoutMs;
    while (replica.isNeeded(clock.now()) && clock.now() < deadline) await new Promise((resolve) => setTimeout(resolve, DRAIN_POLL_MS));
    runtime.stop(`${nodeName()} shut down while the request waited`);
    await closeServer(server);
    await peers.close();
    await configuredQuorum?.close();
    await store.close();
    log.info('stopped');
    exit(0);
  };

  server.once('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EADDRINUSE') return fatal(error);
    const { port, host } = config;
    log.fatal({ port }, `expected port ${port} of ${host} to be free: stop the program that uses it, or set PORT`);
    exit(NODE_EXIT_PORT_TAKEN);
  });
  server.listen({ port: config.port, host: config.host }, () => {
    // `replica.role` is `leader` for a candidate, too. No election has run yet, so such a node is still a candidate.
    const role = replica.role === 'leader' ? 'candidate' : 'follower';
    log.info({ ...configLogFields(config), role, write_quorum: storedQuorum?.quorum ?? null, incarnation }, 'listening');
    runtime.wake();
    void applyLabQuorum(config, runtime);
  });
  return { fatal, shutDown };
}

/**
 * Returns the node id from the hard state if the configuration has none. Throws if the data directory belongs to another node, because
 * this node would then act on the other's votes.
 */
function storedIdentity(config: NodeConfig, hardState: HardState | null): { readonly nodeId?: NodeId; readonly isUnnamed?: boolean } {
  if (hardState !== null && !config.isUnnamed && hardState.nodeId !== config.nodeId) {
    const what = `the data of ${config.nodeId} in ${config.dataDir}, got that of ${hardState.nodeId}`;
    throw new Error(`expected ${what}: give each node its own DATA_DIR`);
  }
  // A stored id that is not in the member list is the placeholder of an unnamed node.
  const stored = config.isUnnamed ? hardState?.members.find((member) => member.id === hardState.nodeId)?.id : undefined;
  return stored === undefined ? {} : { nodeId: stored, isUnnamed: false };
}

/** Closes a server that has responded to all requests, even if clients keep their connections open. */
function closeServer(server: Server): Promise<void> {
  return new Promise<void>((resolve) => {
    server.close(() => resolve());
    server.closeIdleConnections();
    setTimeout(() => server.closeAllConnections(), CLOSE_GRACE_MS).unref();
  });
}

/** Returns the fields that describe the configuration in the log. */
function configLogFields({ dialect, recognisedBy, publicUrl, store, dataDir, seed }: NodeConfig) {
  const name = dialect?.name ?? 'native';
  return { dialect: name, recognised_by: recognisedBy, url: publicUrl, store, data_dir: dataDir, seed };
}

/**
 * Some labs have no call for the quorum, and restart the leader with another `WRITE_QUORUM`. So a leader that is started with
 * such a lab's variables changes the quorum of the cluster to that value, even if it is the same as at the last start.
 *
 * A dialect is the API of a lab assignment. `recognisedBy` is `DIALECT` if that variable chose it, and not the lab's own variables.
 */
function isQuorumSetAtEachStart({ dialect, recognisedBy }: NodeConfig): boolean {
  return dialect !== null && dialect.setQuorum === undefined && recognisedBy !== 'DIALECT';
}

/** Waits until this leader accepts writes, and then sets the quorum to `WRITE_QUORUM`; see `isQuorumSetAtEachStart`. */
async function applyLabQuorum(config: NodeConfig, runtime: Runtime): Promise<void> {
  const { quorum } = config;
  if (!isQuorumSetAtEachStart(config) || quorum === null) return;
  const { replica, stopped } = runtime;
  while (replica.role === 'leader' && replica.phase !== 'open') {
    if (stopped.aborted) return;
    await new Promise((resolve) => setTimeout(resolve, OPEN_POLL_MS));
  }
  if (replica.role === 'leader') await runtime.setQuorum(quorum, false);
}

interface NodeStorage {
  readonly store: Store;
  readonly hardStateFile: Pick<HardStateFile, 'save'>;
  /** The hard state before this start; null if there was none. */
  readonly hardState: HardState | null;
}

function openMemoryStorage(): NodeStorage {
  return { store: new MemoryStore(sha256), hardStateFile: { save: async () => {} }, hardState: null };
}

async function openDiskStorage(config: NodeConfig, dataDir: string, failpoints: Failpoints): Promise<NodeStorage> {
  const { isInitialLeader, diskFault, nodeId, logLevel } = config;
  const megabytes = (statSync(join(dataDir, DATA_FILE), { throwIfNoEntry: false })?.size ?? 0) / 1e6;
  // The node does not respond during the check. A command that waits for the node shows this log line as the reason.
  if (megabytes >= LARGE_DATA_FILE_MB)
    openLog(() => nodeId, logLevel).info({ megabytes: Math.round(megabytes) }, 'checking the data before the start');
  const onMigrationStep = (): void => failpoints.hit('migration');
  const store = await openSqliteStore({ dataDir, hasWriterThread: isInitialLeader, fault: diskFault, onMigrationStep });
  const hardStateFile = new HardStateFile(dataDir);
  const hardState = await hardStateFile.load();
  // Checks that both files belong together, and writes a new marker into both for the next start.
  await hardStateFile.bind((name) => store.recordOpener(name));
  return { store, hardStateFile, hardState };
}

/** A node without NODES and FOLLOWER_URLS has no list to compare, because it learns the members from its leader. */
function memberChangeOf({ members, knowsEveryNode, isUnnamed }: NodeConfig, stored: readonly Member[]): MemberChange | null {
  const hasList = knowsEveryNode || members.length > 1;
  return hasList && !isUnnamed ? compareMembers(members, stored) : null;
}

function configWarnings(config: NodeConfig): string[] {
  const notices: string[] = [];
  if (config.dialect !== null && config.recognisedBy !== 'DIALECT')
    notices.push(
      `this node answers ${describeDialect(config.dialect)}, because of ${config.recognisedBy}; DIALECT=native or another says otherwise`,
    );
  if (config.dialect !== null && config.host === '0.0.0.0')
    notices.push('this node listens on every interface, as the labs do in their containers; HOST=127.0.0.1 keeps it on this machine');
  for (const [given, meant] of config.misspelt) notices.push(`${given} is set, but no node reads it: is ${meant} meant?`);
  if (config.hasUnusedBounds) notices.push('DELAY is set, so the variables with the minimum and maximum delay are not used');
  notices.push(...config.overrides);
  if (config.hasFaultInjection)
    notices.push('FAULT_INJECTION is on: clients with the token can inject faults into this node, including its clock (/admin/faults)');
  if (config.token === null) notices.push('CLUSTER_TOKEN is not set: every client that can reach this port can administer the node');
  return notices;
}
