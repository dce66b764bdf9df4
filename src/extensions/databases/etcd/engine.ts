/**
 * etcd (3.4 or newer) as an engine, by its JSON API. A write always waits for a majority of the members, so the quorum follows
 * from their number. The members elect their leader themselves. At its start, the gateway transfers leadership to the node that
 * led before; afterwards it follows the elected leader.
 */

import type { Socket } from 'node:net';
import { buildConnector } from 'undici';
import { within } from '../../../io/wait.ts';
import { KvctlError } from '../../../lib/errors.ts';
import { suggest } from '../../../lib/suggested-command.ts';
import { compareKeys, successorOfPrefix } from '../../../store/node/store/key-order.ts';
import { electionTimeoutMs } from '../../../traits/database-settings.ts';
import { adviceWhenFull, FULL } from '../../../traits/full.ts';
import { whyQuorumRefused } from '../../../traits/traits.ts';
import {
  type AcknowledgedWrite,
  asJson,
  CAUGHT_UP_CHECK_MS,
  type Engine,
  type EngineOptions,
  type EngineRange,
  type EngineRow,
  type EngineStatus,
  type EngineWrite,
  formatSeq,
  isRefused,
  type ReadOptions,
  type Refusal,
  requireManagedServer,
  SCAN_ROWS,
  type ScanResult,
  type Session,
  unknownOutcome,
  type WriteOutcome,
} from '../engines/engine.ts';
import { tryWithin } from '../engines/try-within.ts';
import { EtcdClient, EtcdError, encode, PROBE } from './client.ts';
import { type KeyValue, PageReader } from './page-reader.ts';
import { hasSpaceAlarm, isSpaceError, reclaimSpace } from './space.ts';

interface MemberStatus {
  /** The revision that this member has applied. */
  readonly header: { readonly revision?: string; readonly member_id: string };
  readonly version: string;
  /** Absent or 0 during an election. */
  readonly leader?: string;
  readonly raftTerm?: string;
  readonly errors?: readonly string[];
}

type Written = Pick<AcknowledgedWrite, 'seq' | 'existed'>;

/** Name of etcd's administrator, and of the role that may do everything. */
const ROOT = 'root';
/** As key and end of a range: all keys. */
const FIRST_KEY = encode('\0');
/**
 * A key that no client can use, because 0xff never occurs in UTF-8. Deleting a missing key writes this one instead: etcd would
 * create no revision, and the response would carry the version of another write. It also serves as the exclusive end of ranges.
 */
const SENTINEL_KEY = Buffer.from([0xff]).toString('base64');
/** How long a member may take to begin its response to any request. A write that a majority lacks gets an error from etcd before that. */
const RESPONSE_TIMEOUT_MS = 30_000;
/** How long a handover waits for a member to report its id. */
const MEMBER_MS = 2_000;

/**
 * The errors after which a write has certainly not happened. After any other error a majority may have the write anyway: etcd even
 * reports "space exceeded" for writes that it has stored.
 */
const DEFINITE_FAILURE = /request is too large|too many requests/;

export class EtcdEngine implements Engine {
  readonly hidesPending = true;
  readonly comparesVersions = true;
  readonly rollsBack = true;
  readonly control = null;
  readonly #options: EngineOptions;
  #isPrepared = false;
  readonly #clients: readonly EtcdClient[];
  /** By node. They last from one page of a list to the next. */
  readonly #listReaders: readonly PageReader[];
  /** True from a sign that etcd is full until a write finds that it is not. */
  #mayBeFull = false;

  constructor(options: EngineOptions) {
    this.#options = options;
    const open = buildConnector({});
    this.#clients = options.ports.map((port, node) => {
      const connect: buildConnector.connector = (to, callback) =>
        open(to, (...[error, socket]) => {
          try {
            if (error !== null) throw error;
            requireManagedServer(options, node);
          } catch (refusal) {
            socket?.destroy();
            callback(refusal as Error, null);
            return;
          }
          callback(null, socket as Socket);
        });
      return new EtcdClient(`http://127.0.0.1:${port}`, {
        user: ROOT,
        password: options.password,
        timeoutMs: RESPONSE_TIMEOUT_MS,
        session: options.session,
        connect,
      });
    });
    this.#listReaders = this.#clients.map((client) => new PageReader(client));
  }

  /** Throws `not_open` if there is no leader, because only a leader can hand over. */
  async lead(node: number): Promise<void> {
    if (!this.#isPrepared) {
      await this.#enableAuth(node);
      await reclaimSpace(this.#clientOf(node), this.#clients);
      this.#isPrepared = true;
    }
    const { header, leader = '' } = await this.#memberStatus(node);
    if (leader === header.member_id) return;
    try {
      await this.#call(await this.#nodeWithId(leader), 'maintenance/transfer-leadership', { targetID: header.member_id });
    } catch (cause) {
      const message = `expected the leader to hand over, but it does not: etcd elects the next leader by itself, and ${suggest('status')} shows it`;
      throw new KvctlError('not_open', message, {}, cause);
    }
  }

  async version(node: number): Promise<string> {
    return `etcd ${(await this.#memberStatus(node)).version}`;
  }

  settings(): Readonly<Record<string, string>> {
    return {
      'initial-cluster': `${this.#options.ports.length} members: a write waits for a majority of them`,
      'election-timeout': `${electionTimeoutMs(this.#options.settings ?? {})}`,
    };
  }

  whyQuorumUnsupported(quorum: number): string | null {
    return quorum === 0 ? null : this.#whyQuorumRefused(quorum);
  }

  /** Throws `invalid_quorum` for anything but a majority. */
  requireClusterQuorum(quorum: number): void {
    const refusal = this.#whyQuorumRefused(quorum);
    if (refusal !== null) throw new KvctlError('invalid_quorum', refusal, { got: quorum });
  }

  #whyQuorumRefused(quorum: number): string | null {
    const refusal = whyQuorumRefused('etcd', this.#options.ports.length - 1, quorum);
    return refusal === null ? null : `${refusal}: change the number of members instead, with --followers 2,4,6`;
  }

  /**
   * Returns the node that makes a connection to another one; null if the first bytes do not tell. They name its peer address,
   * which stays the same when the node gets another id.
   */
  peerOf(greeting: string): number | null {
    const [, port] = /^x-peerurls: *http:\/\/[^:]+:(\d+)/im.exec(greeting) ?? [];
    const node = this.#options.linkPorts.indexOf(Number(port));
    return node === -1 ? null : node;
  }

  /** Probes with a linearizable read, which succeeds only if the node reaches a leader that has a majority. */
  async hasMajority(node: number, timeoutMs: number): Promise<boolean> {
    const read = this.#call(node, 'kv/range', PROBE).then(() => true);
    return (await tryWithin(timeoutMs, read)) === true;
  }

  /**
   * Removes members and adds them again under new ids, because etcd rejects a known member that starts without data. It is safe
   * to repeat.
   *
   * @param viaNode the running member that receives the requests
   */
  async readdMembers(nodes: readonly number[], viaNode: number): Promise<void> {
    const urlOf = (node: number) => `http://127.0.0.1:${this.#options.linkPorts[node]}`;
    const { members } = await this.#call<{ members: { ID: string; peerURLs: string[] }[] }>(viaNode, 'cluster/member/list', {});
    for (const { ID, peerURLs } of members) {
      if (nodes.some((node) => peerURLs.includes(urlOf(node)))) await this.#call(viaNode, 'cluster/member/remove', { ID });
    }
    for (const node of nodes) await this.#call(viaNode, 'cluster/member/add', { peerURLs: [urlOf(node)] });
  }

  /** The read needs no other member, but a new sign-in needs a majority. Engines that share a session wait for the first one's. */
  async signIn(node: number): Promise<void> {
    const session: Session = this.#options.session ?? { token: null };
    const read = (): Promise<unknown> => this.#call(node, 'kv/range', { ...PROBE, serializable: true });
    session.check ??= read().finally(() => {
      session.check = undefined;
    });
    await session.check;
    await read();
  }

  async write(node: number, write: EngineWrite): Promise<WriteOutcome> {
    const { quorum, timeoutMs } = write;
    const written = this.#send(node, write).catch((error: Error) => error);
    const response = await within(timeoutMs, written);
    if (response === null) return unknownOutcome(`etcd has not answered after ${timeoutMs} ms: it does so when a majority has the write`);
    if (!(response instanceof Error)) return { ...response, acks: quorum, failureReason: null };
    // The result is unknown for a request that failed on the way: only a refused one has certainly written nothing.
    if (response instanceof KvctlError || isRefused(response)) throw response;
    if (!this.isServerError(response)) return unknownOutcome(`the connection broke: ${response.message}`);
    if (DEFINITE_FAILURE.test(response.message)) throw response;
    if (!isSpaceError(response)) return unknownOutcome(`etcd answered: ${response.message}`);
    this.#mayBeFull = true;
    return unknownOutcome(FULL);
  }

  async #send(node: number, write: EngineWrite): Promise<Written> {
    const { key, value, ifSeq } = write;
    this.#mayBeFull &&= hasSpaceAlarm(await this.#memberStatus(node));
    if (this.#mayBeFull) return this.#sendWhileFull(node, write);
    if (ifSeq !== undefined) return this.#writeIf(node, key, value, ifSeq);
    return value === null ? this.#delete(node, encode(key)) : this.#put(node, encode(key), encode(value));
  }

  /** Throws `storage_failed` for a write that needs space. It is not sent, so that its failure is definite. */
  async #sendWhileFull(node: number, { key, value, ifSeq }: EngineWrite): Promise<Written> {
    const refusal = (finding: string) => new KvctlError('storage_failed', `${finding}: ${adviceWhenFull()}`, { node: `n${node + 1}` });
    if (value !== null || ifSeq === 0) throw refusal(`nothing was written, because ${FULL}`);
    if (ifSeq !== undefined) return this.#writeIf(node, key, null, ifSeq);
    // Unlike a transaction, this request is exempt from the quota.
    type Answer = { header: { revision: string }; deleted?: string };
    const { header, deleted } = await this.#call<Answer>(node, 'kv/deleterange', { key: encode(key) });
    if (deleted !== '1') throw refusal(`${JSON.stringify(key)} has no value to delete, and ${FULL}`);
    return { seq: Number(header.revision), existed: true };
  }

  async #put(node: number, key: string, value: string): Promise<Written> {
    type Answer = { header: { revision: string }; prev_kv?: KeyValue };
    const { header, prev_kv } = await this.#call<Answer>(node, 'kv/put', { key, value, prev_kv: true });
    return { seq: Number(header.revision), existed: prev_kv !== undefined };
  }

  async #delete(node: number, key: string): Promise<Written> {
    const { header, succeeded = false } = await this.#call<{ header: { revision: string }; succeeded?: boolean }>(node, 'kv/txn', {
      compare: [{ key, target: 'CREATE', result: 'GREATER', create_revision: '0' }],
      success: [{ request_delete_range: { key } }],
      failure: [{ request_put: { key: SENTINEL_KEY } }],
    });
    return { seq: Number(header.revision), existed: succeeded };
  }

  /** Throws `version_differs`. */
  async #writeIf(node: number, text: string, value: string | null, ifSeq: number): Promise<Written> {
    type Answer = { header: { revision: string }; succeeded?: boolean; responses?: { response_range?: { kvs?: KeyValue[] } }[] };
    const key = encode(text);
    const existed = ifSeq > 0;
    const remove = existed ? { request_delete_range: { key } } : { request_put: { key: SENTINEL_KEY } };
    const { header, succeeded, responses } = await this.#call<Answer>(node, 'kv/txn', {
      compare: [{ key, target: 'MOD', result: 'EQUAL', mod_revision: `${ifSeq}` }],
      success: [value === null ? remove : { request_put: { key, value: encode(value) } }],
      failure: [{ request_range: { key } }],
    });
    if (succeeded) return { seq: Number(header.revision), existed };
    const newest = responses?.[0]?.response_range?.kvs?.[0];
    const currentSeq = Number(newest?.mod_revision ?? 0);
    const expected = ifSeq === 0 ? null : formatSeq(ifSeq);
    const version = currentSeq === 0 ? null : formatSeq(currentSeq);
    const wanted = expected === null ? 'without a value' : `at version ${expected}`;
    const states = `expected ${JSON.stringify(text)} ${wanted}, but it ${version === null ? 'has no value' : `is at ${version}`}`;
    const message = `${states}: nothing was written. Read the key again before you retry`;
    throw new KvctlError('version_differs', message, { key: text, expected, version, is_pending: false });
  }

  async read(node: number, key: string, { primary, isLocal }: ReadOptions): Promise<EngineRow | null> {
    const { kvs = [] } = await this.#call<{ kvs?: KeyValue[] }>(node, 'kv/range', {
      key: encode(key),
      serializable: isLocal || node !== primary,
    });
    return kvs[0] === undefined ? null : toEngineRow(kvs[0]);
  }

  async list(node: number, { prefix, after, limit }: EngineRange): Promise<readonly EngineRow[]> {
    const begin = compareKeys(prefix, after) > 0 ? encode(prefix) : successorOf(encode(after));
    const end = successorOfPrefix(prefix);
    const { kvs = [] } = await (this.#listReaders[node] as PageReader).read({
      key: begin,
      range_end: end === null ? SENTINEL_KEY : encode(end),
      limit: Math.min(limit, SCAN_ROWS),
    });
    return kvs.map(toEngineRow);
  }

  async scan(node: number, onBatch: (rows: Iterable<EngineRow>) => Promise<void>, { primary }: ReadOptions): Promise<ScanResult> {
    const leaderStatus = await tryWithin(CAUGHT_UP_CHECK_MS, this.status(primary));
    const reader = new PageReader(this.#clientOf(node));
    let revision: string | undefined;
    for (let key = FIRST_KEY; ; ) {
      const { header, kvs = [] } = await reader.read({ key, range_end: SENTINEL_KEY, limit: SCAN_ROWS, revision });
      // Read all further pages at the revision of the first one.
      revision ??= header.revision;
      const last = kvs.at(-1);
      if (last === undefined) break;
      await onBatch(kvs.values().map(toEngineRow));
      key = successorOf(last.key);
    }
    const head = Number(revision);
    // etcd returns no tombstones, so a lagging member's extra key would look like divergence. Only a caught-up member is complete.
    return { head, isComplete: leaderStatus !== null && head >= leaderStatus.head };
  }

  /**
   * Also keeps the gateway signed in at the member. Signing in needs a majority, so it cannot wait for the first read: a member counts
   * as streaming only when it would stay readable in a partition. Members do not share a token, because one that lags would block
   * each request until it has received that token.
   */
  async status(node: number): Promise<EngineStatus> {
    const client = this.#clientOf(node);
    const reported = await client.callIfAuthorized<MemberStatus>('maintenance/status');
    const status = reported === null ? statusInMetrics(await client.metrics()) : statusOf(reported);
    if (status.isFull) this.#mayBeFull = true;
    if (await client.staySignedIn()) return status;
    if (status.isStreaming) void client.trySignIn();
    return { ...status, isStreaming: false };
  }

  refusalIn(error: unknown): Refusal | null {
    return error instanceof EtcdError && error.message.includes('too many requests') ? 'overloaded' : null;
  }

  isServerError(error: unknown): boolean {
    return error instanceof EtcdError;
  }

  /** A member is never stuck: if it lags too far, the leader sends it a snapshot. */
  async whyReplicaIsStuck(): Promise<null> {
    return null;
  }

  close(): void {
    for (const client of this.#clients) void client.close();
  }

  /** Asks the members, because one that lost its data comes back with another id. */
  async #nodeWithId(id: string): Promise<number> {
    const ask = async (_: unknown, node: number): Promise<number> => {
      if ((await within(MEMBER_MS, this.#memberStatus(node)))?.header.member_id !== id) throw new Error('it is another member');
      return node;
    };
    return Promise.any(this.#clients.map(ask));
  }

  /**
   * Signs in. That fails at the first start of the cluster, so it then creates the root user and enables authentication. Without
   * it, every program and web page of this machine could read and write.
   */
  async #enableAuth(node: number): Promise<void> {
    try {
      await this.#clients[node]?.signIn();
    } catch {
      await this.#call(node, 'auth/user/add', { name: ROOT, password: this.#options.password }).catch((error: Error) => {
        // An earlier start was interrupted after this step.
        if (!error.message.includes('user name already exists')) throw error;
      });
      await this.#call(node, 'auth/user/grant', { user: ROOT, role: ROOT });
      await this.#call(node, 'auth/enable', {});
      await this.#clients[node]?.signIn();
    }
  }

  #memberStatus(node: number): Promise<MemberStatus> {
    return this.#call(node, 'maintenance/status', {});
  }

  #call<T>(node: number, path: string, body: object): Promise<T> {
    return this.#clientOf(node).call<T>(path, body);
  }

  #clientOf(node: number): EtcdClient {
    return this.#clients[node] as EtcdClient;
  }
}

function statusOf(status: MemberStatus): EngineStatus {
  const { header, leader = '0', raftTerm = '0' } = status;
  const head = Number(header.revision ?? 0);
  return {
    head,
    position: head,
    received: head,
    isStreaming: leader !== '0',
    isFull: hasSpaceAlarm(status),
    ...(leader === header.member_id && { electedIn: Number(raftTerm) }),
  };
}

/** Since etcd 3.5.28, the status needs a token. The metrics do not. */
function statusInMetrics(metrics: ReadonlyMap<string, number>): EngineStatus {
  const head = metrics.get('etcd_debugging_mvcc_current_revision');
  if (head === undefined) throw new Error('it reports neither its status nor its metrics');
  return { head, position: head, received: head, isStreaming: metrics.get('etcd_server_has_leader') === 1 };
}

function toEngineRow({ key, value = '', mod_revision }: KeyValue): EngineRow {
  return { key: decode(key), value: asJson(decode(value)), seq: Number(mod_revision) };
}

/** Returns the next possible key after this one, both in base64. */
function successorOf(key: string): string {
  return Buffer.concat([Buffer.from(key, 'base64'), Buffer.from([0])]).toString('base64');
}

function decode(text: string): string {
  return Buffer.from(text, 'base64').toString();
}
