/**
 * An existing Redis or Valkey. `WAIT k` follows each write, so every quorum is really waited for and no setting is changed.
 *
 * The keys of a run have a prefix that no other run has, and expire: if kvctl is killed, they stay for `EXPIRE_S` at most.
 */
import { randomBytes } from 'node:crypto';
import { ErrorReply } from '@redis/client';
import { KvctlError } from '../../../lib/errors.ts';
import { list } from '../../../lib/text.ts';
import type { LoadClient, LoadResponse } from '../../../store/client/load-client.ts';
import { redis } from '../../../traits/descriptors/redis.ts';
import type { Address } from '../address.ts';
import { CONNECT_MS, WRITE_MS } from '../engines/client-timeouts.ts';
import { ReconnectingClient } from '../engines/reconnecting-client.ts';
import {
  ConnectFailure,
  EXPIRE_S,
  type ExistingReplica,
  type ExternalDatabase,
  type FoundDatabase,
  type Lags,
  NAME,
  openError,
  type Review,
  readNamed,
  removeKeys,
  type ServerStatus,
  timed,
  untimedIfDistant,
} from '../existing/existing.ts';
import { type Arrival, LagWatch } from '../existing/lag-watch.ts';
import { type Client, clientOf, infoOf, versionIn } from './client.ts';
import { requirePrimary } from './role.ts';
import { countSentinels, describeOmittedChecks, fetchWriteGuard, outageOf, redisTopology, restartRisk } from './topology.ts';

/** How long a response may take. `WAIT` may use all of `WRITE_MS`. */
const RESPONSE_TIMEOUT_MS = WRITE_MS + 1_000;
/** In a cluster with many shards, finding a key of this node takes many round trips. */
const EXAMINE_MS = 4 * CONNECT_MS;
/** How many hash tags are tried in a Redis Cluster to find one whose slot belongs to this primary. */
const MAX_TAGS = 1_000;

interface Follower extends ExistingReplica {
  readonly offset: number;
  readonly isOnline: boolean;
  /** True if another replica announces the same address, as behind the same router. */
  readonly sharesAddress: boolean;
}

interface Replication {
  readonly offset: number;
  readonly followers: readonly Follower[];
}

export class RedisDatabase implements ExternalDatabase {
  readonly found: FoundDatabase;
  readonly levels = [];
  readonly refusal = new ConnectFailure();
  readonly #address: Address;
  readonly #prefix: string;
  /** For everything but the writes. */
  readonly #control: ReconnectingClient<Client>;
  /** The keys that `close` has to remove. */
  readonly #keys = new Set<string>();
  readonly #writers: ReconnectingClient<Client>[] = [];
  readonly #lagWatch = new LagWatch();
  /** The connection for the probe writes of `lags`. */
  #probe: Client | null = null;

  private constructor(address: Address, control: Client, prefix: string, found: FoundDatabase) {
    this.#address = address;
    this.#control = new ReconnectingClient(() => connect(address), { first: control, end });
    this.#prefix = prefix;
    this.found = found;
  }

  /** Reads, and changes nothing. Throws `unreachable`, and `not_ready` for a server that takes no writes. */
  static async open(address: Address): Promise<RedisDatabase> {
    const control = await connect(address);
    try {
      return await withResponseTimeout(control, () => RedisDatabase.#examine(address, control), EXAMINE_MS);
    } catch (error) {
      end(control);
      throw openError(error, address);
    }
  }

  static async #examine(address: Address, control: Client): Promise<RedisDatabase> {
    const server = await infoOf(control, 'server');
    const mode = await requirePrimary(control, address.shown);
    const replication = server === null ? null : await fetchReplication(control);
    const followers = replication?.followers.filter(({ isOnline }) => isOnline) ?? [];
    const prefix = await chooseKeyPrefix(control, mode === 'cluster');
    const memory = await fetchMemory(control);
    const persistence = await infoOf(control, 'persistence');
    const guard = await fetchWriteGuard(control);
    const sentinels = followers.length === 0 ? 0 : await countSentinels(control);
    const topology = redisTopology({ server, mode, persistence, guard, sentinels }, followers);
    return new RedisDatabase(address, control, prefix, {
      engine: 'redis',
      version: versionIn(server),
      address: address.shown,
      replicas: followers.map(({ id, name, state }) => ({ id, name, state })),
      topology,
      hidesReplicas: server === null,
      settings: { 'after each write': 'WAIT k' },
      limits: [...describeCaveats(address, server !== null, memory, followers), ...describeOmittedChecks(address, guard, sentinels)],
      outage: outageOf(guard),
      waitsFor: null,
      ...(followers.length === 0 ? {} : await untimedIfDistant(() => control.sendCommand(['PING']))),
      risk: followers.length === 0 ? null : restartRisk(server, persistence),
      makes: `keys that begin with ${NAME}:, which are removed afterwards and expire after an hour in any case`,
      space: memory === null || memory.evicts ? null : { freeBytes: memory.freeBytes, keepsHistory: false },
    });
  }

  writer(quorum: number): LoadClient {
    const connection = new ReconnectingClient(() => connect(this.#address), { end });
    this.#writers.push(connection);
    const timedRequest = (work: (client: Client) => Promise<Partial<LoadResponse>>) =>
      timed(async () => {
        try {
          return await connection.use(work, RESPONSE_TIMEOUT_MS);
        } catch (error) {
          if (error instanceof ErrorReply) this.refusal.refuse(error);
          throw error;
        }
      });
    const command = (...words: readonly string[]) => timedRequest((client) => client.sendCommand(words).then(() => ({})));
    return {
      open: async () => void (await command('PING')),
      put: (key, valueText) => timedRequest((client) => this.#put(client, `${this.#prefix}${key}`, valueText, quorum)),
      get: (key) => command('GET', `${this.#prefix}${key}`),
      close: async () => connection.close(),
    };
  }

  /** Pipelines SET and WAIT. */
  async #put(client: Client, key: string, valueText: string, quorum: number): Promise<Partial<LoadResponse>> {
    // Without a response the key may exist.
    const isNew = !this.#keys.has(key);
    this.#keys.add(key);
    const stored = client.sendCommand(['SET', key, valueText, 'EX', `${EXPIRE_S}`]).then(
      () => this.#keys.add(key),
      (error: Error) => {
        if (isNew && error instanceof ErrorReply) this.#keys.delete(key);
        throw error;
      },
    );
    const waited = quorum === 0 ? Promise.resolve(0) : client.sendCommand<number>(['WAIT', `${quorum}`, `${WRITE_MS}`]);
    const [, acks] = await Promise.all([stored, waited]);
    return acks < quorum ? { error: 'quorum_not_met' } : { acks };
  }

  /** Times a probe write to each replica. It is followed by WAIT, because replicas otherwise report their offset only once a second. */
  async lags(signal: AbortSignal): Promise<Lags> {
    const { replicas } = this.found;
    this.#probe ??= await connect(this.#address);
    const before = await this.#control.use(fetchReplication);
    const key = `${this.#prefix}probe`;
    this.#keys.add(key);
    const stored = this.#probe.sendCommand(['SET', key, '', 'EX', `${EXPIRE_S}`]);
    const waited = this.#probe.sendCommand(['WAIT', `${replicas.length}`, `${WRITE_MS}`]).catch(() => null);
    await withResponseTimeout(this.#probe, () => stored);
    let followers: readonly Follower[] = [];
    const poll = async () => {
      followers = (await this.#control.use(fetchReplication))?.followers ?? [];
    };
    const arrivalAt = (id: string): Arrival => {
      const name = replicas.find((replica) => replica.id === id)?.name;
      const follower = followers.find((each) => each.name === name);
      if (follower === undefined) return 'gone';
      return follower.offset > (before?.offset ?? 0) ? 'there' : 'not yet';
    };
    const ids = replicas.map(({ id }) => id);
    const lags = await this.#lagWatch.follow(ids, arrivalAt, poll, signal);
    if (lags.values().every((ms) => ms !== null)) {
      await withResponseTimeout(this.#probe, () => waited);
    } else {
      // WAIT is still blocking this connection, and would delay the next probe.
      this.#probe.destroy();
      this.#probe = null;
    }
    return lags;
  }

  async review(): Promise<Review> {
    const { followers = [] } = (await this.#control.use(fetchReplication)) ?? {};
    const gone = this.found.replicas.filter(({ name }) => !followers.some((each) => each.name === name && each.isOnline));
    return {
      stopped: gone.map(({ id, name }) => ({
        id,
        text: `the replica ${name} is no longer online: read its log, and start it if it is down`,
      })),
    };
  }

  async status(): Promise<ServerStatus> {
    const now = await this.#control.use(fetchReplication);
    const online = now?.followers.filter(({ isOnline }) => isOnline) ?? [];
    if (now === null) return { connected: null, behindBytes: null };
    const memory = await this.#control.use(fetchMemory);
    const behindBytes = Math.max(0, ...online.map(({ offset }) => now.offset - offset));
    return { connected: online.length, behindBytes, ...(memory === null ? {} : { freeBytes: memory.freeBytes }) };
  }

  async close(): Promise<readonly string[]> {
    for (const writer of this.#writers) writer.close();
    this.#probe?.destroy();
    const remove = () => this.#control.use((client) => client.sendCommand(['UNLINK', ...this.#keys]));
    const failures = this.#keys.size === 0 ? [] : await removeKeys(this.#prefix, remove);
    this.#control.close();
    return failures;
  }
}

/** Ends the connection if the server does not respond in time, which rejects the pending commands. */
function withResponseTimeout<T>(client: Client, work: () => Promise<T>, timeoutMs = RESPONSE_TIMEOUT_MS): Promise<T> {
  return new ReconnectingClient(async () => client, { end }).use(work, timeoutMs);
}

/** `close` of a client would wait for the pending commands. */
function end(client: Client): void {
  if (client.isOpen) client.destroy();
}

async function connect(address: Address): Promise<Client> {
  const { host, port, user, isEncrypted, database } = address;
  const password = address.password ?? process.env['REDISCLI_AUTH'] ?? process.env['VALKEYCLI_AUTH'];
  const number = Number(database ?? 0);
  if (!Number.isInteger(number))
    throw new KvctlError('usage', `--database: expected the number of a database after the host, got ${JSON.stringify(database)}`);
  const socket = { host: host || '127.0.0.1', port: port ?? redis.url.defaultPort, connectTimeout: CONNECT_MS };
  const client = clientOf(isEncrypted ? { ...socket, tls: true, ...readCertificates(address) } : socket, {
    ...(user === null ? {} : { username: user }),
    ...(password === undefined ? {} : { password }),
    database: number,
  });
  try {
    return await withResponseTimeout(client, async () => {
      const connected = (await client.connect()) as Client;
      await connected.sendCommand(['PING']);
      // The name is for the server's administrator, and some users may not set one.
      await connected.sendCommand(['CLIENT', 'SETNAME', 'kvctl-bench']).catch(() => undefined);
      return connected;
    });
  } catch (error) {
    if (client.isOpen) client.destroy();
    const { message } = error as Error;
    const advice = /NOAUTH|WRONGPASS|AUTH/.test(message) ? '; set the password with REDISCLI_AUTH or in the URL' : '';
    throw new KvctlError('unreachable', `could not connect to ${address.shown}: ${message.replace(/\.$/, '')}${advice}`, {}, error);
  }
}

/** Reads the files that the URL names, by the names that redis-py uses. */
function readCertificates({ options }: Address): { readonly ca?: string; readonly cert?: string; readonly key?: string } {
  const names = { ssl_ca_certs: 'ca', ssl_certfile: 'cert', ssl_keyfile: 'key' };
  const given = Object.entries(names).flatMap(([name, member]) =>
    options.has(name) ? [[member, readNamed(name, options.get(name) ?? '')]] : [],
  );
  return Object.fromEntries(given);
}

interface Memory {
  /** What the server may still use. */
  readonly freeBytes: number;
  /** True if it removes old keys when it is full, as a cache does, and refuses nothing. */
  readonly evicts: boolean;
}

/** Returns null if this user may not read it. */
async function fetchMemory(client: Client): Promise<Memory | null> {
  const memory = await infoOf(client, 'memory');
  if (memory === null) return null;
  const used = Number(memory.get('used_memory') ?? 0);
  const limit = Number(memory.get('maxmemory') ?? 0);
  const machine = Number(memory.get('total_system_memory') ?? 0);
  const capacity = limit || machine;
  // The other policies remove only keys that expire, of which there may be none.
  const evicts = limit > 0 && memory.get('maxmemory_policy')?.startsWith('allkeys') === true;
  return capacity === 0 ? null : { freeBytes: Math.max(0, capacity - used), evicts };
}

function describeCaveats(
  address: Address,
  seesReplicas: boolean,
  memory: Memory | null,
  followers: readonly Follower[],
): readonly string[] {
  const shared = followers.filter(({ sharesAddress }) => sharesAddress).map(({ id }) => id);
  return [
    !seesReplicas &&
      'this user may not see the replicas, so only quorum 0 is measured: ' +
        `\`ACL SETUSER ${address.user ?? 'default'} +info\` allows the others`,
    memory?.evicts === true && 'if this server is full, it removes old keys for each write of a run, as for every other write',
    shared.length > 0 &&
      `${list(shared)} announce the same address, so they are told apart only by their order: ` +
        'set replica-announce-ip and replica-announce-port on each',
  ].filter((line) => line !== false);
}

async function fetchReplication(client: Client): Promise<Replication | null> {
  const info = await infoOf(client, 'replication');
  if (info === null) return null;
  const lines = [...info].flatMap(([field, text]) => {
    if (!/^slave\d+$/.test(field)) return [];
    const { ip = '', port = '', state = '', offset = '0' } = Object.fromEntries(text.split(',').map((part) => part.split('=')));
    return [{ address: `${ip}:${port}`, state, offset: Number(offset), isOnline: state === 'online' }];
  });
  const followers = lines.map(({ address, ...follower }, index) => {
    const before = lines.slice(0, index).filter((other) => other.address === address).length;
    const sharesAddress = lines.filter((other) => other.address === address).length > 1;
    return { name: sharesAddress ? `${address} (${before + 1})` : address, sharesAddress, ...follower };
  });
  followers.sort((a, b) => (a.name < b.name ? -1 : 1));
  return {
    offset: Number(info.get('master_repl_offset')),
    followers: followers.map((follower, index) => ({ id: `n${index + 2}`, ...follower })),
  };
}

/** Returns a key prefix for this run. In a Redis Cluster, it tries hash tags until one maps to a slot of this primary. */
async function chooseKeyPrefix(client: Client, isCluster: boolean): Promise<string> {
  const run = randomBytes(4).toString('hex');
  if (!isCluster) return `${NAME}:${run}:`;
  for (let tag = 0; tag < MAX_TAGS; tag++) {
    const prefix = `${NAME}:${run}:{${tag}}:`;
    const isServedHere = await client.sendCommand(['EXISTS', prefix]).then(
      () => true,
      (error: Error) => {
        if (/^MOVED/.test(error.message)) return false;
        throw error;
      },
    );
    if (isServedHere) return prefix;
  }
  throw new KvctlError('not_ready', 'this primary of the cluster takes no keys: name another one');
}
