/**
 * etcd (3.4 or newer) as an engine, by its JSON API. A write always waits for a majority of the members, so the quorum follows
 * from their number. The members elect their leader themselves. At its start, the gateway has it hand over to the node that led
 * before; later it asks who leads.
 */
import type { Socket } from 'node:net';
import { buildConnector } from 'undici';
import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { compareKeys, successorOfPrefix } from '../../store/node/store/key-order.ts';
import {
  type AcknowledgedWrite,
  asJson,
  type Engine,
  type EngineOptions,
  type EngineRange,
  type EngineRow,
  type EngineStatus,
  type EngineWrite,
  type EngineWritten,
  type Extent,
  formatSeq,
  isRefused,
  LEVEL_MS,
  requireManagedServer,
  SCAN_ROWS,
  tryWithin,
  unanswered,
  within,
} from '../engine.ts';
import { EtcdClient, EtcdError, encode } from './client.ts';

interface MemberStatus {
  /** The revision that this member has applied. */
  readonly header: { readonly revision?: string; readonly member_id: string };
  readonly version: string;
  /** Absent or 0 during an election. */
  readonly leader?: string;
}

interface KeyValue {
  readonly key: string;
  readonly value?: string;
  readonly mod_revision: string;
}

/** Name of etcd's administrator, and of the role that may do everything. */
const ROOT = 'root';
/** As key and end of a range: all keys. */
const ALL = encode('\0');
/**
 * A key that no text has, because no UTF-8 contains this byte. It is written when a missing key is deleted: etcd would make no
 * new revision for that, and the answer would have the version of another write. As the end of a range, it is not part of it.
 */
const NO_TEXT = Buffer.from([0xff]).toString('base64');
/** How long a member may take to begin its answer to any request. A write that a majority lacks gets an error from etcd before that. */
const ANSWER_MS = 30_000;

/** What etcd answers to a write that it has refused. After any other error a majority may have the write anyway. */
const REFUSAL = /space exceeded|request is too large|too many requests/;

export class EtcdEngine implements Engine {
  readonly hidesPending = true;
  readonly comparesVersions = true;
  readonly rollsBack = true;
  readonly #options: EngineOptions;
  /** The id that etcd gave each node; empty until the members have found each other. */
  #members: readonly string[] = [];
  primary: number;
  readonly #clients: readonly EtcdClient[];

  constructor(options: EngineOptions) {
    this.#options = options;
    this.primary = options.primary;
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
      return new EtcdClient(`http://127.0.0.1:${port}`, { user: ROOT, password: options.password, timeoutMs: ANSWER_MS, connect });
    });
  }

  get source(): number {
    return this.primary;
  }

  follow(): void {}

  async retire(): Promise<void> {}

  /** Throws `not_open` if there is no leader, because only a leader can hand over. */
  async lead(node: number): Promise<void> {
    if (this.#members.length === 0) this.#members = await this.#findMembers(node);
    const leader = this.#members.indexOf((await this.#status(node)).leader ?? '');
    try {
      if (leader !== node) await this.#call(leader, 'maintenance/transfer-leadership', { targetID: this.#members[node] });
    } catch (cause) {
      const message = `expected the leader to hand over, but it does not: etcd elects the next leader by itself, and ${suggest('status')} shows it`;
      throw new KvctlError('not_open', message, {}, cause);
    }
    this.primary = node;
  }

  async version(): Promise<string> {
    return `etcd ${(await this.#status(this.primary)).version}`;
  }

  settings(): Readonly<Record<string, string>> {
    return { 'initial-cluster': `${this.#options.ports.length} members: a write waits for a majority of them` };
  }

  refusalOf(quorum: number, usual: number): string | null {
    return quorum === usual || quorum === 0 ? null : adviceOnMajority(this.#options.ports.length);
  }

  /** Throws `invalid_quorum` for anything but a majority. */
  async setQuorum(quorum: number): Promise<void> {
    const { length } = this.#options.ports;
    if (quorum !== Math.floor(length / 2)) throw new KvctlError('invalid_quorum', adviceOnMajority(length), { got: quorum });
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

  /** Whether a majority answers this node in time, which it asks for a read that is not its own. */
  async hasMajority(node: number, timeoutMs: number): Promise<boolean> {
    const read = this.#call(node, 'kv/range', { key: ALL, count_only: true }).then(() => true);
    return (await tryWithin(timeoutMs, read)) === true;
  }

  /**
   * Has the cluster forget some members and take them in again under new ids. etcd refuses a member that it has seen before and that starts
   * without data. Doing this again is not an error.
   *
   * @param asked the member that is told
   */
  async renew(nodes: readonly number[], asked: number): Promise<void> {
    const urlOf = (node: number) => `http://127.0.0.1:${this.#options.linkPorts[node]}`;
    const { members } = await this.#call<{ members: { ID: string; peerURLs: string[] }[] }>(asked, 'cluster/member/list', {});
    for (const { ID, peerURLs } of members) {
      if (nodes.some((node) => peerURLs.includes(urlOf(node)))) await this.#call(asked, 'cluster/member/remove', { ID });
    }
    for (const node of nodes) await this.#call(asked, 'cluster/member/add', { peerURLs: [urlOf(node)] });
  }

  async write({ key, value, quorum, timeoutMs, ifSeq }: EngineWrite): Promise<EngineWritten> {
    const write = () => (value === null ? this.#delete(encode(key)) : this.#put(encode(key), encode(value)));
    const written = ifSeq === undefined ? write() : this.#writeIf(key, value, ifSeq);
    const answer = await within(
      timeoutMs,
      written.catch((error: Error) => error),
    );
    if (answer === null) return unanswered(`etcd has not answered after ${timeoutMs} ms: it does so when a majority has the write`);
    // The result is unknown for a request that failed on the way: only a refused one has certainly written nothing.
    if (answer instanceof Error) {
      if (answer instanceof KvctlError || isRefused(answer) || (this.isAnswer(answer) && REFUSAL.test(answer.message))) throw answer;
      return unanswered(this.isAnswer(answer) ? `etcd answered: ${answer.message}` : `the connection broke: ${answer.message}`);
    }
    return { ...answer, acks: quorum, unmet: null };
  }

  async #put(key: string, value: string): Promise<Pick<AcknowledgedWrite, 'seq' | 'existed'>> {
    type Answer = { header: { revision: string }; prev_kv?: KeyValue };
    const { header, prev_kv } = await this.#call<Answer>(this.primary, 'kv/put', { key, value, prev_kv: true });
    return { seq: Number(header.revision), existed: prev_kv !== undefined };
  }

  async #delete(key: string): Promise<Pick<AcknowledgedWrite, 'seq' | 'existed'>> {
    const { header, succeeded = false } = await this.#call<{ header: { revision: string }; succeeded?: boolean }>(this.primary, 'kv/txn', {
      compare: [{ key, target: 'CREATE', result: 'GREATER', create_revision: '0' }],
      success: [{ request_delete_range: { key } }],
      failure: [{ request_put: { key: NO_TEXT } }],
    });
    return { seq: Number(header.revision), existed: succeeded };
  }

  /** Throws `version_differs`. */
  async #writeIf(text: string, value: string | null, ifSeq: number): Promise<Pick<AcknowledgedWrite, 'seq' | 'existed'>> {
    type Answer = { header: { revision: string }; succeeded?: boolean; responses?: { response_range?: { kvs?: KeyValue[] } }[] };
    const key = encode(text);
    const existed = ifSeq > 0;
    const remove = existed ? { request_delete_range: { key } } : { request_put: { key: NO_TEXT } };
    const { header, succeeded, responses } = await this.#call<Answer>(this.primary, 'kv/txn', {
      compare: [{ key, target: 'MOD', result: 'EQUAL', mod_revision: `${ifSeq}` }],
      success: [value === null ? remove : { request_put: { key, value: encode(value) } }],
      failure: [{ request_range: { key } }],
    });
    if (succeeded) return { seq: Number(header.revision), existed };
    const newest = responses?.[0]?.response_range?.kvs?.[0];
    const [expected, version] = [ifSeq, Number(newest?.mod_revision ?? 0)].map((seq) => (seq === 0 ? null : formatSeq(seq)));
    const wanted = expected === null ? 'without a value' : `at version ${expected}`;
    const states = `expected ${JSON.stringify(text)} ${wanted}, but it ${version === null ? 'has no value' : `is at ${version}`}`;
    const message = `${states}: nothing was written. Read the key again before you retry`;
    throw new KvctlError('version_differs', message, { key: text, expected, version, is_pending: false });
  }

  async read(node: number, key: string): Promise<EngineRow | null> {
    const { kvs = [] } = await this.#call<{ kvs?: KeyValue[] }>(node, 'kv/range', {
      key: encode(key),
      serializable: node !== this.primary,
    });
    return kvs[0] === undefined ? null : rowOf(kvs[0]);
  }

  async list(node: number, { prefix, after, limit }: EngineRange): Promise<readonly EngineRow[]> {
    const begin = compareKeys(prefix, after) > 0 ? encode(prefix) : successorOf(encode(after));
    const end = successorOfPrefix(prefix);
    const { kvs = [] } = await this.#call<{ kvs?: KeyValue[] }>(node, 'kv/range', {
      key: begin,
      range_end: end === null ? NO_TEXT : encode(end),
      limit: Math.min(limit, SCAN_ROWS),
      serializable: true,
    });
    return kvs.map(rowOf);
  }

  async scan(node: number, take: (rows: Iterable<EngineRow>) => Promise<void>): Promise<Extent> {
    const level = await tryWithin(LEVEL_MS, this.standing(this.primary));
    type Answer = { header: { revision: string }; kvs?: KeyValue[]; more?: boolean };
    const options = { range_end: NO_TEXT, limit: SCAN_ROWS, serializable: true };
    let revision = '0';
    for (let key: string | null = ALL; key !== null; ) {
      const { header, kvs = [], more = false }: Answer = await this.#call(node, 'kv/range', { ...options, key, revision });
      // All further pages are of the moment of the first one.
      if (revision === '0') revision = header.revision;
      await take(kvs.values().map(rowOf));
      const last = kvs.at(-1);
      key = more && last !== undefined ? successorOf(last.key) : null;
    }
    const head = Number(revision);
    // A deleted key leaves nothing behind, so a member that lacks the deletion would seem to have a key too many.
    return { head, isComplete: level !== null && head >= level.head };
  }

  async standing(node: number): Promise<EngineStatus> {
    const { header, leader } = await this.#status(node);
    // A member that lost its data comes back with another id.
    if (this.#members.length > 0) this.#members = this.#members.with(node, header.member_id);
    const leads = this.#members.indexOf(leader ?? '');
    if (leads !== -1) this.primary = leads;
    const head = Number(header.revision ?? 0);
    return { head, position: head, received: head, isStreaming: leader !== undefined && leader !== '0' };
  }

  isAnswer(error: unknown): boolean {
    return error instanceof EtcdError;
  }

  /** A replica that lacks too much of the log gets all data instead. */
  async obstacleOf(): Promise<null> {
    return null;
  }

  close(): void {
    for (const client of this.#clients) void client.close();
  }

  async #findMembers(node: number): Promise<readonly string[]> {
    await this.#protect(node);
    const { members } = await this.#call<{ members: { ID: string; name?: string }[] }>(node, 'cluster/member/list', {});
    const ids = this.#options.ports.flatMap((_, index) => members.find(({ name }) => name === `n${index + 1}`)?.ID ?? []);
    if (ids.length < this.#options.ports.length) throw new Error('expected all members');
    await this.#takeWritesAgain(node);
    return ids;
  }

  /** Members whose file was full refuse writes until this is said, even if there is room again, as after a start with a larger limit. */
  async #takeWritesAgain(node: number): Promise<void> {
    const { alarms = [] } = await this.#call<{ alarms?: object[] }>(node, 'maintenance/alarm', { action: 'GET', alarm: 'NOSPACE' });
    for (const alarm of alarms) await this.#call(node, 'maintenance/alarm', { action: 'DEACTIVATE', ...alarm });
  }

  /**
   * Creates the password at the first start of the cluster. Without it, every program and web page of this machine could read and
   * write.
   */
  async #protect(node: number): Promise<void> {
    try {
      await this.#clients[node]?.signIn();
    } catch {
      await this.#call(node, 'auth/user/add', { name: ROOT, password: this.#options.password });
      await this.#call(node, 'auth/user/grant', { user: ROOT, role: ROOT });
      await this.#call(node, 'auth/enable', {});
      await this.#clients[node]?.signIn();
    }
  }

  #status(node: number): Promise<MemberStatus> {
    return this.#call(node, 'maintenance/status', {});
  }

  #call<T>(node: number, path: string, body: object): Promise<T> {
    return (this.#clients[node] as EtcdClient).call<T>(path, body);
  }
}

function adviceOnMajority(members: number): string {
  const majority = Math.floor(members / 2);
  return (
    `etcd always waits for a majority, which is the leader and ${majority} of ${members - 1} followers: ` +
    `expected quorum ${majority}; change their number instead, with --followers 2,4,6`
  );
}

function rowOf({ key, value = '', mod_revision }: KeyValue): EngineRow {
  return { key: decode(key), value: asJson(decode(value)), seq: Number(mod_revision) };
}

/** Returns the next possible key after this one, both in base64. */
function successorOf(key: string): string {
  return Buffer.concat([Buffer.from(key, 'base64'), Buffer.from([0])]).toString('base64');
}

function decode(text: string): string {
  return Buffer.from(text, 'base64').toString();
}
