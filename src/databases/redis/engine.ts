/**
 * Redis (7 or newer) and Valkey as an engine. A write is a SET followed by `WAIT k`, which returns how many replicas have it in memory. A
 * write that misses its quorum is not rolled back, and readers see it at once.
 *
 * The script that writes a key also stores its sequence number in the hash VERSIONS, so that replicas can be compared write by write.
 */
import { ErrorReply } from '@redis/client';
import { KvctlError } from '../../lib/errors.ts';
import { compareKeys } from '../../store/node/store/key-order.ts';
import {
  asJson,
  type Engine,
  type EngineOptions,
  type EngineRange,
  type EngineRow,
  type EngineStatus,
  type EngineWrite,
  EPOCH_SIZE,
  requireManagedServer,
  type ScanResult,
  unknownOutcome,
  type WriteOutcome,
  within,
} from '../engine.ts';
import { Connections } from '../gateway/connections.ts';
import { type Client, clientOf, infoOf, versionIn } from './client.ts';
import { foreignValueFunctions, rethrowScriptError } from './foreign-values.ts';

const PREFIX = 'kvctl:';
const COUNTER = `${PREFIX}seq`;
const VERSIONS = `${PREFIX}versions`;
/** Redis accepts 10,000 clients by default; kvctl never needs that many. */
const MAX_CONNECTIONS = 5_000;
const CONTROL_CONNECT_MS = 1_000;
/** How much later than its timeout the response of WAIT may come. The server counts that time itself, from when it gets the command. */
const WAIT_GRACE_MS = 1_000;

const WRITE = `
local seq = redis.call('INCR', '${COUNTER}')
local existed = redis.call('EXISTS', KEYS[1])
if ARGV[1] then redis.call('SET', KEYS[1], ARGV[1]) else redis.call('DEL', KEYS[1]) end
redis.call('HSET', '${VERSIONS}', KEYS[1], seq)
noteValue(KEYS[1], ARGV[1])
return {seq, existed}`;
const READ = `
return {redis.call('GET', KEYS[1]), redis.call('HGET', '${VERSIONS}', KEYS[1])}`;
/** Reads some keys, and stops after 1 MiB of values. Returns key, seq and value of each, then the number of keys that it examined. */
const LIST = `
local rows, bytes, seen = {}, 0, 0
for i, key in ipairs(ARGV) do
  local value = valueOf(key)
  seen = i
  if value then
    for _, cell in ipairs({key, redis.call('HGET', '${VERSIONS}', key), value}) do rows[#rows + 1] = cell end
    bytes = bytes + #value
    if bytes > 1048576 then break end
  end
end
rows[#rows + 1] = tostring(seen)
return rows`;
const DUMP = `
local rows = {redis.call('GET', '${COUNTER}')}
local versions = redis.call('HGETALL', '${VERSIONS}')
for i = 1, #versions, 2 do
  rows[#rows + 1] = versions[i]
  rows[#rows + 1] = versions[i + 1]
  rows[#rows + 1] = valueOf(versions[i])
end
return rows`;

export class RedisEngine implements Engine {
  readonly hidesPending = false;
  readonly comparesVersions = false;
  readonly rollsBack = true;
  primary: number;
  source: number;
  readonly #options: EngineOptions;
  readonly #connections: Connections<Client>;

  constructor(options: EngineOptions) {
    this.#options = options;
    this.primary = options.primary;
    this.source = options.primary;
    this.#connections = new Connections(options.ports.length, MAX_CONNECTIONS, {
      openPooled: (node) => this.#connect(node),
      openControl: (node) => this.#connectAndAssignRole(node),
      close: (client) => client.destroy(),
    });
  }

  /** Closes the control connections, so that each server gets its new role when it is next polled (`#connectAndAssignRole`). */
  follow(node: number): void {
    if (node === this.source) return;
    this.source = node;
    this.#connections.resetControlConnections();
  }

  /** Nothing to do: the old primary becomes a replica when it receives REPLICAOF. */
  async retire(): Promise<void> {}

  async lead(node: number, epoch: number): Promise<void> {
    this.follow(node);
    await this.#connections.withControl(node, async (client) => {
      const seq = Number((await client.sendCommand<string | null>(['GET', COUNTER])) ?? 0);
      await client.sendCommand(['SET', COUNTER, `${(epoch - 1) * EPOCH_SIZE + (seq % EPOCH_SIZE)}`]);
    });
    // A frozen node may resume after another one has been promoted.
    if (this.source !== node) throw new Error('another node leads');
    this.primary = node;
  }

  async version(): Promise<string> {
    return versionIn(await this.#connections.withControl(this.primary, (client) => infoOf(client, 'server')));
  }

  settings(quorum: number): Readonly<Record<string, string>> {
    return { 'after each write': `WAIT ${quorum} <ms>`, appendonly: 'yes', appendfsync: 'everysec' };
  }

  whyQuorumUnsupported(): null {
    return null;
  }

  async setQuorum(): Promise<void> {}

  async write({ key, value, quorum, timeoutMs, isOwnOnly }: EngineWrite): Promise<WriteOutcome> {
    rejectReservedKey(key);
    let hasEvalSettled = false;
    const written = this.#connections.use(this.primary, async (client): Promise<WriteOutcome> => {
      // EVAL and WAIT are pipelined. The timeout is rounded up, because 0 would mean "forever".
      const isWaiting = quorum > 0;
      const stored = client.sendCommand<[number, number]>([
        'EVAL',
        scriptOf(WRITE, isOwnOnly),
        '1',
        key,
        ...(value === null ? [] : [value]),
      ]);
      const waited = isWaiting ? client.sendCommand<number>(['WAIT', `${quorum}`, `${Math.ceil(timeoutMs)}`]) : Promise.resolve(0);
      const acked = waited.catch((error: Error) => error);
      const response = await stored.catch((error: Error) => error);
      hasEvalSettled = true;
      const acks = await acked;
      if (response instanceof ErrorReply) rethrowScriptError(response);
      // It is unknown whether a write happened whose connection broke.
      if (response instanceof Error) return unknownOutcome(`the connection broke: ${response.message}`);
      const [seq, existed] = response;
      if (acks instanceof Error) return { seq, acks: 0, failureReason: `the connection broke while WAIT ${quorum} waited` };
      if (acks < quorum) return { seq, acks, failureReason: `WAIT ${quorum} returned ${acks} after ${timeoutMs} ms` };
      return { seq, acks, existed: existed === 1, failureReason: null };
    });
    const inTime = await within(timeoutMs, written);
    if (inTime !== null) return inTime;
    // A server that has responded to EVAL is not frozen, so WAIT is about to time out there and return the number of replicas.
    const late = hasEvalSettled ? await within(WAIT_GRACE_MS, written) : null;
    return late ?? unknownOutcome(`Redis has not answered after ${timeoutMs} ms`);
  }

  async read(node: number, key: string, isOwnOnly?: boolean): Promise<EngineRow | null> {
    rejectReservedKey(key);
    return this.#connections.use(node, async (client) => {
      const [value, seq] = await client
        .sendCommand<[string | null, string | null]>(['EVAL_RO', scriptOf(READ, isOwnOnly), '1', key])
        .catch(rethrowScriptError);
      return value === null ? null : { key, value: asJson(value), seq: Number(seq ?? 0) };
    });
  }

  /** Redis keeps no order of keys, so each call fetches and sorts all keys, and then reads only the values of one page. */
  list(node: number, { prefix, after, limit, isOwnOnly }: EngineRange): Promise<readonly EngineRow[]> {
    return this.#connections.use(node, async (client) => {
      const known = await client.sendCommand<string[]>(['HKEYS', VERSIONS]);
      const keys = known.filter((key) => key.startsWith(prefix) && compareKeys(key, after) > 0).sort(compareKeys);
      for (let at = 0; at < keys.length; ) {
        const cells = await client.sendCommand<string[]>(['EVAL_RO', scriptOf(LIST, isOwnOnly), '0', ...keys.slice(at, at + limit)]);
        at += Number(cells.pop());
        // There is none if all of these keys were deleted.
        if (cells.length > 0) return [...rowsOf(cells)];
      }
      return [];
    });
  }

  async scan(node: number, onBatch: (rows: Iterable<EngineRow>) => Promise<void>, isOwnOnly?: boolean): Promise<ScanResult> {
    const [head, ...cells] = await this.#connections.use(node, (client) =>
      client.sendCommand<(string | null)[]>(['EVAL_RO', scriptOf(DUMP, isOwnOnly), '0']),
    );
    await onBatch(rowsOf(cells));
    return { head: Number(head ?? 0), isComplete: true };
  }

  status(node: number): Promise<EngineStatus> {
    return this.#connections.withControl(node, async (client) => {
      const info = await infoOf(client, 'replication');
      const head = Number((await client.sendCommand<string | null>(['GET', COUNTER])) ?? 0);
      // The offset begins at 0 after a restart, so it cannot tell which of two nodes has more.
      const offset = { log: info?.get('master_replid') ?? '', bytes: Number(info?.get('master_repl_offset')) };
      const isStreaming = node === this.primary || info?.get('master_link_status') === 'up';
      return { head, position: head, received: head, isStreaming, offset };
    });
  }

  isServerError(error: unknown): boolean {
    return error instanceof ErrorReply;
  }

  /** A replica is never stuck: if it lags too far, it does a full resynchronization. */
  async whyReplicaIsStuck(): Promise<null> {
    return null;
  }

  close(): void {
    this.#connections.close();
  }

  async #connect(node: number): Promise<Client> {
    const { ports, password } = this.#options;
    const credentials = async () => {
      requireManagedServer(this.#options, node);
      return { password };
    };
    const credentialsProvider = { type: 'async-credentials-provider', credentials } as const;
    const client = clientOf({ host: '127.0.0.1', port: ports[node], connectTimeout: CONTROL_CONNECT_MS }, { credentialsProvider });
    return (await client.connect()) as Client;
  }

  /** Opens the control connection. REPLICAOF does not survive a restart, so it is sent on each new connection. */
  async #connectAndAssignRole(node: number): Promise<Client> {
    const client = await this.#connect(node);
    const source = node === this.source ? ['NO', 'ONE'] : ['127.0.0.1', `${this.#options.linkPorts[node]}`];
    try {
      await client.sendCommand(['REPLICAOF', ...source]);
    } catch (error) {
      client.destroy();
      throw error;
    }
    return client;
  }
}

function scriptOf(body: string, isOwnOnly = false): string {
  return foreignValueFunctions(VERSIONS, isOwnOnly) + body;
}

/** Parses triples of key, seq and value lazily, because parsing a whole dump at once would block the event loop. */
function* rowsOf(cells: readonly (string | null)[]): Generator<EngineRow> {
  for (let at = 0; at < cells.length; at += 3) {
    const value = cells[at + 2] ?? null;
    yield { key: cells[at] as string, seq: Number(cells[at + 1]), value: value === null ? null : asJson(value) };
  }
}

function rejectReservedKey(key: string): void {
  if (key.startsWith(PREFIX))
    throw new KvctlError('bad_request', `expected a key that does not begin with ${PREFIX}, where kvctl numbers the writes of Redis`);
}
