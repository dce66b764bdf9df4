/**
 * Makes the connections of a load to a database. They use its own protocol and bypass the gateway, because the gateway takes longer than
 * the database, and the writes per second would be the gateway's.
 */
import { expectedKth } from '../../../bench/stats/order-statistic.ts';
import { forLocalReads, READ_TIMEOUT_MS, REQUEST_TIMEOUT_MS, toNode } from '../../../bench/workload/connect.ts';
import type { ConnectedCluster, Connector, WriteSettings } from '../../../cluster/drivers/engines.ts';
import { databasePortOf } from '../../../cluster/spec/node-plan.ts';
import type { NodeAddress } from '../../../cluster/state/cluster-state.ts';
import { clusterPaths } from '../../../cluster/state/paths.ts';
import { afterAwake } from '../../../io/suspension.ts';
import { KvctlError } from '../../../lib/errors.ts';
import type { Ms } from '../../../lib/units.ts';
import { NUMBER_SETTINGS } from '../../../store/api/settings.ts';
import type { EngineName } from '../../../store/api/store.ts';
import type { LoadClient, LoadResponse } from '../../../store/client/load-client.ts';
import { DATABASES } from '../databases.ts';
import { type Engine, formatSeq, type Session } from './engine.ts';
import { ownersIn } from './gateway/owners.ts';
import { viaGatewayIfWeakened } from './weakened-quorum.ts';

interface ConnectionSettings extends WriteSettings {
  /** True for a connection that may be to a replica. */
  readonly onlyReads?: boolean;
}

export async function databaseConnector(engine: EngineName, cluster: ConnectedCluster): Promise<Connector> {
  const { name, access, nodes } = cluster;
  const ports = nodes.map(({ url }) => databasePortOf(Number(new URL(url).port), nodes.length));
  const DatabaseEngine = await DATABASES[engine].engine();
  // The connections of all loads share one sign-in.
  const session: Session = { token: null };
  const toServer = (node: NodeAddress, settings: ConnectionSettings): (() => LoadClient) => {
    // Returns true if the server at a port is the one that kvctl has started for this cluster.
    const isStartedByKvctl = ownersIn(clusterPaths(name).stateFile);
    const isManagedServer = (index: number): boolean => isStartedByKvctl(index, ports[index] as number);
    // `linkPorts` are the ports through which replicas replicate. A connection that only reads and writes keys does not need them.
    const options = { ports, linkPorts: [], password: access.token ?? '', session, isManagedServer };
    const server = nodes.findIndex(({ id }) => id === node.id);
    return () => new DatabaseConnection(new DatabaseEngine(options), server, settings);
  };
  return {
    // Writes use the gateway only while the database waits for fewer replicas than the quorum says.
    toLeader: (leader, settings) => viaGatewayIfWeakened(cluster, leader, toServer(leader, settings), toNode(leader.url)),
    // A new client cannot sign in at a member of etcd that is cut off, because that needs a majority. The gateway stays signed in.
    forReads: (node) => (engine === 'etcd' ? forLocalReads(node.url) : toServer(node, { quorum: 0, delays: [], onlyReads: true })),
  };
}

type ConnectionOutcome = Pick<LoadResponse, 'error' | 'serverMessage' | 'isUnreplicated' | 'version' | 'acks' | 'floorMs'>;

const NO_RESULT = { version: null, acks: null, floorMs: null };

/**
 * The quorum timeout is meant for the wait for the replicas. If their delays fit into it, a write also gets the time that it may wait for
 * the lock of its row, so that the slowest writes of a healthy cluster are measured.
 */
function writeTimeoutMs(floorMs: Ms | null, { lockHolders = 0, replayWaitMs = 0 }: ConnectionSettings): Ms {
  const quorumMs = NUMBER_SETTINGS.QUORUM_TIMEOUT_MS.default;
  if (floorMs === null || floorMs >= quorumMs) return quorumMs;
  return Math.min(quorumMs + Math.ceil(lockHolders * (floorMs + replayWaitMs)), REQUEST_TIMEOUT_MS - quorumMs);
}

class DatabaseConnection implements LoadClient {
  readonly #engine: Engine;
  readonly #server: number;
  readonly #settings: ConnectionSettings;
  /** Ends the request that is under way as `unreachable`. */
  #cutOff = (): void => undefined;

  constructor(engine: Engine, server: number, settings: ConnectionSettings) {
    this.#server = server;
    this.#engine = engine;
    this.#settings = settings;
  }

  /**
   * Prepares the connection, so that the first measured request is not slower than the others. An engine with `signIn` signs in. Any other
   * engine prepares its statements, and reads a key that cannot exist. Nothing is written, because a follower that lacks such a write would
   * count as lagging. A failure is ignored here, because the measured requests will show it.
   */
  async open(): Promise<void> {
    if (this.#engine.signIn !== undefined) return this.#signIn();
    if (!this.#settings.onlyReads) {
      const prepared = await this.#timeRequest(async () => {
        await this.#engine.prepareWrites?.(this.#server);
        return { error: null, ...NO_RESULT };
      });
      if (!prepared.ok) return;
    }
    await this.get('');
  }

  /** Skips the sign-in if the leader lacks its quorum, because the load would have to wait until the sign-in times out. */
  async #signIn(): Promise<void> {
    if (this.#settings.lacksQuorum) return;
    await this.#timeRequest(async () => {
      await this.#engine.signIn?.(this.#server);
      return { error: null, ...NO_RESULT };
    });
  }

  put(key: string, value: string | null, requested: number | null): Promise<LoadResponse> {
    const quorum = requested ?? this.#settings.quorum;
    const floorMs = this.#floorMs(quorum);
    const timeoutMs = writeTimeoutMs(floorMs, this.#settings);
    return this.#timeRequest(async () => {
      const outcome = await this.#engine.write(this.#server, { key, value, quorum, timeoutMs });
      const { seq, acks } = outcome;
      if (outcome.failureReason === null) return { error: null, version: formatSeq(outcome.seq), acks, floorMs };
      const failure = { error: 'quorum_not_met', ...NO_RESULT };
      // The ledger needs the version of each write that the server has reported as successful.
      if (seq === null || !(outcome.isUnreplicated || outcome.isUnverified)) return failure;
      return { ...failure, version: formatSeq(seq), ...(outcome.isUnreplicated && { isUnreplicated: true }) };
    });
  }

  get(key: string): Promise<LoadResponse> {
    return this.#timeRequest(async () => {
      // Only etcd uses `primary`: it makes a read at that member linearizable.
      const row = await this.#engine.read(this.#server, key, { primary: this.#server });
      return { error: null, ...NO_RESULT, version: row === null ? null : formatSeq(row.seq) };
    });
  }

  async close(): Promise<void> {
    this.#cutOff();
    this.#engine.close();
  }

  /** Returns what the simulated delays alone cost a write at this quorum; null if too few followers are up. */
  #floorMs(quorum: number): Ms | null {
    const { delays } = this.#settings;
    return quorum > delays.length ? null : expectedKth(delays, quorum);
  }

  /** Returns the code that a node of kvctl would give in this case, with the words of the server if the code does not tell the cause. */
  #failureOf(error: Error): Pick<LoadResponse, 'error' | 'serverMessage'> {
    const code = this.#codeOf(error);
    return code === 'storage_failed' || code === 'overloaded' ? { error: code, serverMessage: error.message } : { error: code };
  }

  #codeOf(error: Error): string {
    if (error instanceof KvctlError) return error.code;
    if (!this.#engine.isServerError(error)) return 'unreachable';
    return this.#engine.refusalIn?.(error) ?? 'storage_failed';
  }

  /** Sends a request, and measures its time. Never rejects: an error and a timeout are responses, too. */
  #timeRequest(ask: () => Promise<ConnectionOutcome>): Promise<LoadResponse> {
    return new Promise((resolve) => {
      const startMs = performance.now();
      const settle = (outcome: ConnectionOutcome) => {
        stopTimer();
        const status = outcome.error === null ? 200 : 0;
        resolve({ startMs, endMs: performance.now(), ok: status === 200, status, storeMs: null, quorumMs: null, ...outcome });
      };
      // The first of three events settles the request: its response, its timeout, or `close`. The last two both call `#cutOff`.
      this.#cutOff = () => settle({ error: 'unreachable', ...NO_RESULT });
      const stopTimer = afterAwake(this.#settings.onlyReads ? READ_TIMEOUT_MS : REQUEST_TIMEOUT_MS, this.#cutOff);
      ask().then(settle, (error) => settle({ ...this.#failureOf(error), ...NO_RESULT }));
    });
  }
}
