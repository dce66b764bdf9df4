/** The interface of an engine, on model servers. It has no rows, because the checker reads the logs. */

import {
  type Engine,
  type EngineStatus,
  type EngineWrite,
  EPOCH_SIZE,
  isRefused,
  type LeadOrder,
  type LogRelation,
  type MaintenanceHooks,
  type PrimaryControl,
  type Roles,
  unknownOutcome,
  type WriteOutcome,
} from '../../../../src/extensions/databases/engines/engine.ts';
import type { SnapshotReader } from '../../../../src/extensions/databases/engines/snapshot.ts';
import { byReseeding } from '../../../../src/extensions/databases/engines/stuck-replica.ts';
import { type Time, within } from '../../../../src/io/wait.ts';
import type { Advice } from '../../../../src/lib/next-step.ts';
import type { ModelCluster } from './model-cluster.ts';
import { type LogRecord, ModelError, type ModelServer } from './model-server.ts';

/** The positions that MariaDB and Redis skip when a primary opens (gaps.ts, logs.ts). */
const GAP = 10_000;

export class ModelEngine implements Engine {
  readonly hidesPending = false;
  readonly comparesVersions = false;
  readonly rollsBack: boolean;
  readonly appliesLogOnPromotion: boolean;
  readonly setQuorum?: (node: number, quorum: number) => Promise<void>;
  readonly control: PrimaryControl | null = null;
  readonly #cluster: ModelCluster;
  readonly #time: Time;
  /** By node: the start to which the control connection is open. */
  readonly #connected = new Map<number, number>();
  #isClosed = false;

  constructor(cluster: ModelCluster, time: Time) {
    this.#cluster = cluster;
    this.#time = time;
    const { flavor } = cluster;
    this.rollsBack = flavor !== 'postgres';
    this.appliesLogOnPromotion = flavor === 'postgres';
    if (flavor === 'etcd') return;
    if (flavor !== 'redis') this.setQuorum = (node, quorum) => this.#change('quorum', node, (server) => Object.assign(server, { quorum }));
    this.control = {
      pausesReplay: flavor !== 'redis',
      incarnationOf: (node) => this.#incarnationOf(node),
      compareLog: (node, other) => this.#compareLog(node, other),
      isLogRequest: () => true,
      ...(flavor === 'mariadb' && { positionOf: async (node) => (await this.status(node)).position }),
      fence: (node) => this.#change('fence', node, (server) => server.fence()),
      maintain: (node, roles, hooks) => this.#maintain(node, roles, hooks),
      connectForSnapshot: (node) => this.#connectForSnapshot(node),
      whyReplayIsBlocked: (node) => this.#call(node, ({ isBlocked }) => (isBlocked ? 'a session blocks its replay' : null)),
      setHeld: (node, isHeld) => this.#change('hold', node, (server) => Object.assign(server, { isHeld })),
      ...(flavor === 'mariadb' && { keepUnapplied: (node) => this.#call(node, (server) => server.setAside()) }),
      ...(flavor === 'redis' && { keepData: (node, source) => this.#keepData(node, source) }),
      ...(flavor === 'postgres' && { retire: (node) => this.#change('retire', node, (server) => server.kill()) }),
    };
  }

  async lead(node: number, { epoch, quorum, minPosition = 0, throwIfSuperseded }: LeadOrder): Promise<void> {
    await this.#call(node, () => undefined);
    throwIfSuperseded();
    await this.#change('lead', node, (server) => {
      if (this.#cluster.raft !== null) return this.#cluster.raft.handOver(server);
      if (server.hasReplayFailed) server.replaceLog(server.log.slice(0, server.applied));
      if (server.isBlocked && server.applied < server.log.length) throw new Error('it has not applied its log');
      const { flavor } = this.#cluster;
      const position = server.log.at(-1)?.position ?? 0;
      if (flavor === 'mariadb' && position < minPosition) throw new Error('it has a new log');
      const last = position % EPOCH_SIZE;
      const offset = flavor === 'postgres' ? last + 1 : GAP * this.#cluster.countOpening();
      const isReset = flavor === 'mariadb' && last < GAP;
      if (!server.isWritable || server.epoch !== epoch || isReset) server.append(null, epoch, (epoch - 1) * EPOCH_SIZE + offset);
      Object.assign(server, { role: 'primary', isFenced: false, isHeld: false, isStuck: false, rejectedIn: 0, quorum });
      this.#cluster.observer.opened?.(server);
    });
  }

  async write(node: number, { key, quorum, timeoutMs }: EngineWrite): Promise<WriteOutcome> {
    this.#cluster.observer.sent?.('write', node);
    const committed = this.#call(node, (server) => this.#cluster.commit(server, key, quorum), false).catch((error) => {
      if (isRefused(error) || this.isServerError(error)) throw error;
      return null;
    });
    const record = await within(timeoutMs, committed, this.#time);
    return record === null ? unknownOutcome('no response came') : { seq: seqOf(record), acks: quorum, existed: false, failureReason: null };
  }

  status(node: number): Promise<EngineStatus> {
    const { raft } = this.#cluster;
    if (raft !== null)
      return this.#call(node, (member) => {
        const head = raft.revisionAt(member);
        return { head, position: head, received: head, isStreaming: raft.hasLeader, ...(member.isWritable && { electedIn: member.epoch }) };
      });
    return this.#call(node, ({ log, applied, role, hasConnected, hasReplayFailed }) => ({
      hasReplayFailed,
      isEmpty: log.length === 0,
      head: seqOf(log[applied - 1]),
      position: log[applied - 1]?.position ?? 0,
      received: log.at(-1)?.position ?? 0,
      isStreaming: this.#cluster.links[node]?.source != null,
      mayHaveLostWrites: hasReplayFailed || (this.#cluster.flavor === 'mariadb' && role === 'replica' && !hasConnected),
    }));
  }

  whyReplicaIsStuck(node: number, _behind: number, primary: number): Promise<Advice | null> {
    return this.#call(node, ({ id, isStuck }) =>
      isStuck && node !== primary ? { finding: `${id} is stuck`, next: byReseeding(node) } : null,
    );
  }

  isServerError(error: unknown): boolean {
    return error instanceof ModelError;
  }

  /** Afterwards no call returns, as in a process that has crashed. Those that were sent still take effect. */
  close(): void {
    this.#isClosed = true;
  }

  readonly version = async (): Promise<string> => 'model';
  readonly settings = (): Record<string, string> => ({});
  readonly whyQuorumUnsupported = (): null => null;
  readonly read = hasNoRows;
  readonly scan = hasNoRows;
  readonly list = hasNoRows;

  async #maintain(node: number, { primary, source }: Roles, { throwIfSuperseded, onDiscard }: MaintenanceHooks): Promise<void> {
    const { flavor } = this.#cluster;
    if (node === primary || (node === source && flavor !== 'redis')) return;
    const wanted = node === source ? 'primary' : 'replica';
    const { role, rejectedIn, epoch } = await this.#call(node, ({ role, rejectedIn, epoch }) => ({ role, rejectedIn, epoch }));
    if (role === wanted && rejectedIn === 0) return;
    throwIfSuperseded();
    if (rejectedIn > epoch) onDiscard();
    await this.#change('role', node, (server) => {
      if (flavor === 'postgres') return server.kill();
      server.endCommits();
      if (rejectedIn > epoch) {
        server.setAside();
        server.replaceLog([]);
      }
      Object.assign(server, { role: wanted, isFenced: true, rejectedIn: 0, hasConnected: role === 'replica' && rejectedIn <= epoch });
    });
  }

  /** Each record of the model has a key of its own. */
  async #connectForSnapshot(node: number): Promise<SnapshotReader> {
    this.#cluster.observer.sent?.('snapshot', node);
    const connectedTo = await this.#call(node, ({ starts }) => starts, false);
    const onConnection = <T>(work: (server: ModelServer) => T): Promise<T> => {
      if (this.#cluster.server(node).starts !== connectedTo) return Promise.reject(new Error('the connection broke'));
      return this.#call(node, work, false);
    };
    const seqByKey = new Map<string, number>();
    const begin = ({ log, applied }: ModelServer): void => {
      for (const record of log.slice(0, applied)) if (record.key !== null) seqByKey.set(record.key, seqOf(record));
    };
    return { begin: () => onConnection(begin), read: () => onConnection(() => ({ seqByKey })), close: () => undefined };
  }

  async #keepData(node: number, source: number): Promise<void> {
    if ((await this.#compareLog(node, source)) !== 'contained') this.#cluster.server(node).setAside();
  }

  async #incarnationOf(node: number): Promise<string> {
    const { starts, state } = this.#cluster.server(node);
    if (state === 'down' || this.#connected.get(node) !== starts) this.#connected.set(node, await this.#call(node, () => starts));
    return `${starts}`;
  }

  async #compareLog(node: number, other: number): Promise<LogRelation> {
    const [last, incomparable] = await this.#call(node, ({ log, incomparable }) => [log.at(-1), incomparable] as const);
    if (incomparable === 'rejects') throw new ModelError('the server is shutting down');
    if (incomparable === 'unknown') return 'unknown';
    return this.#call(other, (server) => {
      if (last === undefined || (server.has(last) && !server.hasResetAfter(last.index + 1))) return 'contained';
      return last.epoch < server.epoch ? 'replaced' : 'ahead';
    });
  }

  async #change(call: string, node: number, work: (server: ModelServer) => unknown): Promise<void> {
    if (!this.#isClosed) this.#cluster.observer.sent?.(call, node);
    await this.#call(node, work);
  }

  #call<T>(node: number, work: (server: ModelServer) => T | Promise<T>, isOrdered = true): Promise<T> {
    const server = this.#cluster.server(node);
    return new Promise((resolve, reject) => {
      if (this.#isClosed) return;
      server
        .call(() => work(server), isOrdered)
        .then(
          (result) => this.#isClosed || resolve(result),
          (error) => this.#isClosed || reject(error),
        );
    });
  }
}

function seqOf(record: LogRecord | undefined): number {
  return record === undefined ? 0 : (record.epoch - 1) * EPOCH_SIZE + record.index;
}

function hasNoRows(): never {
  throw new TypeError('the model has no rows');
}
