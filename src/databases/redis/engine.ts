/**
 * Redis (7 or newer) and Valkey as an engine. A write is a SET followed by `WAIT k`, which returns how many replicas have it in memory. It
 * never takes a write back: what too few replicas have stays, and readers see it at once.
 *
 * Each key has a number in the hash VERSIONS beside it, written in the same script, so that replicas can be compared write by write.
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
  type EngineWritten,
  EPOCH_SIZE,
  type Extent,
  requireManagedServer,
  unanswered,
  within,
} from '../engine.ts';
import { Connections } from '../gateway/connections.ts';
import { type Client, clientOf, infoOf, versionIn } from './client.ts';

const PREFIX = 'kvctl:';
const COUNTER = `${PREFIX}seq`;
const VERSIONS = `${PREFIX}versions`;
/** Redis accepts 10,000 clients by default; kvctl never needs that many. */
const MAX_CONNECTIONS = 5_000;
const CONNECT_MS = 1_000;
/** How much later than its timeout the answer of WAIT may come. The server counts that time itself, from when it gets the command. */
const WAIT_GRACE_MS = 1_000;

const WRITE = `
local seq = redis.call('INCR', '${COUNTER}')
local existed = redis.call('EXISTS', KEYS[1])
if ARGV[1] then redis.call('SET', KEYS[1], ARGV[1]) else redis.call('DEL', KEYS[1]) end
redis.call('HSET', '${VERSIONS}', KEYS[1], seq)
return {seq, existed}`;
const READ = `return {redis.call('GET', KEYS[1]), redis.call('HGET', '${VERSIONS}', KEYS[1])}`;
/** Reads some keys, and stops after 1 MiB of values. The last cell tells how many it has looked at. */
const LIST = `
local rows, bytes, seen = {}, 0, 0
for i, key in ipairs(ARGV) do
  local value = redis.call('GET', key)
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
  rows[#rows + 1] = redis.call('GET', versions[i])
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
      forRequests: (node) => this.#connect(node),
      forQuestions: (node) => this.#watch(node),
      close: (client) => client.destroy(),
    });
  }

  /** Every server is told on its next connection (#watch), one that is frozen or dead when it is back. */
  follow(node: number): void {
    if (node === this.source) return;
    this.source = node;
    this.#connections.askAnew();
  }

  /** The old primary becomes a replica when it is told whom to follow. */
  async retire(): Promise<void> {}

  async lead(node: number, epoch: number): Promise<void> {
    this.follow(node);
    await this.#connections.ask(node, async (client) => {
      const seq = Number((await client.sendCommand<string | null>(['GET', COUNTER])) ?? 0);
      await client.sendCommand(['SET', COUNTER, `${(epoch - 1) * EPOCH_SIZE + (seq % EPOCH_SIZE)}`]);
    });
    // A frozen node may answer when another one has taken its place.
    if (this.source !== node) throw new Error('another node leads');
    this.primary = node;
  }

  async version(): Promise<string> {
    return versionIn(await this.#connections.ask(this.primary, (client) => infoOf(client, 'server')));
  }

  settings(quorum: number): Readonly<Record<string, string>> {
    return { 'after each write': `WAIT ${quorum} <ms>`, appendonly: 'yes', appendfsync: 'everysec' };
  }

  refusalOf(): null {
    return null;
  }

  async setQuorum(): Promise<void> {}

  async write({ key, value, quorum, timeoutMs }: EngineWrite): Promise<EngineWritten> {
    refuseOwn(key);
    let isAlive = false;
    const written = this.#connections.use(this.primary, async (client): Promise<EngineWritten> => {
      // Both travel together and are answered in their order. Redis takes a timeout of 0 for "forever".
      const isWaiting = quorum > 0;
      const stored = client.sendCommand<[number, number]>(['EVAL', WRITE, '1', key, ...(value === null ? [] : [value])]);
      const waited = isWaiting ? client.sendCommand<number>(['WAIT', `${quorum}`, `${Math.ceil(timeoutMs)}`]) : Promise.resolve(0);
      const acked = waited.catch((error: Error) => error);
      const answer = await stored.catch((error: Error) => error);
      isAlive = true;
      const acks = await acked;
      if (answer instanceof ErrorReply) throw answer;
      // It is unknown whether a write happened whose connection broke.
      if (answer instanceof Error) return unanswered(`the connection broke: ${answer.message}`);
      const [seq, existed] = answer;
      if (acks instanceof Error) return { seq, acks: 0, unmet: `the connection broke while WAIT ${quorum} waited` };
      if (acks < quorum) return { seq, acks, unmet: `WAIT ${quorum} returned ${acks} after ${timeoutMs} ms` };
      return { seq, acks, existed: existed === 1, unmet: null };
    });
    const inTime = await within(timeoutMs, written);
    if (inTime !== null) return inTime;
    return (isAlive ? await within(WAIT_GRACE_MS, written) : null) ?? unanswered(`Redis has not answered after ${timeoutMs} ms`);
  }

  async read(node: number, key: string): Promise<EngineRow | null> {
    refuseOwn(key);
    return this.#connections.use(node, async (client) => {
      const [value, seq] = await client.sendCommand<[string | null, string | null]>(['EVAL_RO', READ, '1', key]);
      return value === null ? null : { key, value: asJson(value), seq: Number(seq ?? 0) };
    });
  }

  /** Redis keeps no order of keys, so each call looks at all of them, but at few of the values. */
  list(node: number, { prefix, after, limit }: EngineRange): Promise<readonly EngineRow[]> {
    return this.#connections.use(node, async (client) => {
      const known = await client.sendCommand<string[]>(['HKEYS', VERSIONS]);
      const keys = known.filter((key) => key.startsWith(prefix) && compareKeys(key, after) > 0).sort(compareKeys);
      for (let at = 0; at < keys.length; ) {
        const cells = await client.sendCommand<string[]>(['EVAL_RO', LIST, '0', ...keys.slice(at, at + limit)]);
        at += Number(cells.pop());
        // There is none if all of these keys were deleted.
        if (cells.length > 0) return [...rowsOf(cells)];
      }
      return [];
    });
  }

  async scan(node: number, take: (rows: Iterable<EngineRow>) => Promise<void>): Promise<Extent> {
    const [head, ...cells] = await this.#connections.use(node, (client) => client.sendCommand<(string | null)[]>(['EVAL_RO', DUMP, '0']));
    await take(rowsOf(cells));
    return { head: Number(head ?? 0), isComplete: true };
  }

  standing(node: number): Promise<EngineStatus> {
    return this.#connections.ask(node, async (client) => {
      const info = await infoOf(client, 'replication');
      const head = Number((await client.sendCommand<string | null>(['GET', COUNTER])) ?? 0);
      // The offset begins at 0 after a restart, so it cannot tell which of two nodes has more.
      const offset = { log: info?.get('master_replid') ?? '', bytes: Number(info?.get('master_repl_offset')) };
      const isStreaming = node === this.primary || info?.get('master_link_status') === 'up';
      return { head, position: head, received: head, isStreaming, offset };
    });
  }

  isAnswer(error: unknown): boolean {
    return error instanceof ErrorReply;
  }

  /** A replica that lacks too much of the log gets all data instead. */
  async obstacleOf(): Promise<null> {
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
    const client = clientOf({ host: '127.0.0.1', port: ports[node], connectTimeout: CONNECT_MS }, { credentialsProvider });
    return (await client.connect()) as Client;
  }

  /** A Redis server forgets whom it followed when it ends, so it is told again whenever a new connection to it is made. */
  async #watch(node: number): Promise<Client> {
    const client = await this.#connect(node);
    const source = node === this.source ? ['NO', 'ONE'] : ['127.0.0.1', `${this.#options.linkPorts[node]}`];
    await client.sendCommand(['REPLICAOF', ...source]);
    return client;
  }
}

/** Makes each row when it is asked for, because all of them at once would take long. */
function* rowsOf(cells: readonly (string | null)[]): Generator<EngineRow> {
  for (let at = 0; at < cells.length; at += 3) {
    const value = cells[at + 2] ?? null;
    yield { key: cells[at] as string, seq: Number(cells[at + 1]), value: value === null ? null : asJson(value) };
  }
}

function refuseOwn(key: string): void {
  if (key.startsWith(PREFIX))
    throw new KvctlError('bad_request', `expected a key that does not begin with ${PREFIX}, where kvctl numbers the writes of Redis`);
}
