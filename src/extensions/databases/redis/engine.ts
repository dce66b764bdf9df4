/**
 * Redis (7 or newer) and Valkey as an engine. A write is a SET followed by `WAIT k`, which returns how many replicas have it in memory. A
 * write that misses its quorum is not rolled back, and readers see it at once.
 *
 * The script that writes a key also stores its sequence number in the hash VERSIONS, so that replicas can be compared write by write.
 * Clients can delete these keys, so no decision rests on them: a position is the replication id and offset (logs.ts).
 */

import { join } from 'node:path';
import { ErrorReply, type RedisClientOptions } from '@redis/client';
import { readText } from '../../../io/read-text.ts';
import { within } from '../../../io/wait.ts';
import { KvctlError } from '../../../lib/errors.ts';
import type { Advice } from '../../../lib/next-step.ts';
import type { Ms } from '../../../lib/units.ts';
import { isDataSetting } from '../../../traits/data-settings.ts';
import type { SettingDrift } from '../../../traits/setting-drift.ts';
import {
  asJson,
  CAUGHT_UP_CHECK_MS,
  type Engine,
  type EngineOptions,
  type EngineRange,
  type EngineRow,
  type EngineStatus,
  type EngineWrite,
  EPOCH_SIZE,
  hasApplied,
  type LeadOrder,
  type LogRelation,
  type LogSample,
  type MaintenanceHooks,
  type PrimaryControl,
  type ReadOptions,
  type Refusal,
  type Roles,
  requireManagedServer,
  type ScanResult,
  type SettingsReading,
  UNKNOWN_POSITION,
  unknownOutcome,
  type WriteOutcome,
} from '../engines/engine.ts';
import { Connections } from '../engines/gateway/connections.ts';
import { ReconnectingClient } from '../engines/reconnecting-client.ts';
import { ReplacedData } from '../engines/replaced-data.ts';
import type { SnapshotContents, SnapshotReader } from '../engines/snapshot.ts';
import { tryWithin } from '../engines/try-within.ts';
import {
  type AppendOnlyFile,
  CHANGES_PER_MARK,
  compareFiles,
  hasOnlyMarks,
  LOG_FILES,
  MANIFEST,
  MARK,
  markText,
  readAppendOnlyFile,
} from './append-only-file.ts';
import { type Client, clientOf, infoOf, versionIn, writeCommandsOf } from './client.ts';
import { digestOf } from './digest.ts';
import { DURABILITY, OF_REPLICA, readDrifts, readExternalReplicas } from './drift.ts';
import { foreignValueFunctions, rethrowScriptError } from './foreign-values.ts';
import { ADD_TO_INDEX, fillIndex, indexedKeys, sortedKeys, VERSIONS } from './key-index.ts';
import { Logs } from './logs.ts';
import { StampTracker } from './stamps.ts';

const PREFIX = 'kvctl:';
const COUNTER = `${PREFIX}seq`;
/** Redis accepts 10,000 clients by default; kvctl never needs that many. */
const MAX_CONNECTIONS = 5_000;
const CONTROL_CONNECT_MS = 1_000;
/** A load opens many connections at once, which takes longer on a busy machine. */
const POOL_CONNECT_MS = 4_000;
/** How long a page of a list waits for the index. Filling it goes on afterwards. */
const FILL_INDEX_MS = 2_000;
/** How much later than its timeout the response of WAIT may come. The server counts that time itself, from when it gets the command. */
const WAIT_GRACE_MS = 1_000;
/** A primary rejects every write while it has fewer replicas than this. */
const FENCE = ['CONFIG', 'SET', 'min-replicas-to-write', '1000000'];
const UNFENCE = ['CONFIG', 'SET', 'min-replicas-to-write', '0'];
/**
 * The fence during a promotion. As with Redis's own FAILOVER, writes wait and then get READONLY, for which clients are prepared. It lasts
 * ten years, so that it outlives a gateway that crashes. It cannot be added to FENCE, because the server rejects before it pauses.
 */
const PAUSE = ['CLIENT', 'PAUSE', '315360000000', 'WRITE'];
const UNPAUSE = ['CLIENT', 'UNPAUSE'];

/** What a server reports of itself. */
interface Report {
  readonly isMaster: boolean;
  readonly isLinkUp: boolean;
  readonly log: string;
  readonly offset: number;
  /** The log that this one continues, and the offset at which that ended. */
  readonly previous: Pick<Report, 'log' | 'offset'>;
  /** Changes when the server starts, and when it joins another log. */
  readonly session: string;
  /** True while its files lack a part of what it has in memory, or the other way round. */
  readonly isWriting: boolean;
  /** The number of changes since the last snapshot, and a text that differs for each snapshot. */
  readonly changes: number;
  readonly snapshot: string;
}

/** Begins the error of a script that has changed its key already. Redis does not roll a script back. */
const UNRECORDED = 'KVCTLUNRECORDED';
/** The key comes first, because a server at its `maxmemory` lets a script finish if its first write is a delete. */
const WRITE = `
local existed = redis.call('EXISTS', KEYS[1])
if ARGV[1] then redis.call('SET', KEYS[1], ARGV[1]) else redis.call('DEL', KEYS[1]) end
local isRecorded, result = pcall(function()
  local seq = redis.call('INCR', '${COUNTER}')
  redis.call('HSET', '${VERSIONS}', KEYS[1], seq)
  ${ADD_TO_INDEX}
  noteValue(KEYS[1], ARGV[1])
  return {seq, existed}
end)
if isRecorded then return result end
return redis.error_reply('${UNRECORDED} ' .. (result.err or result))`;
const READ = `
return {redis.call('GET', KEYS[1]), redis.call('HGET', '${VERSIONS}', KEYS[1]), isForeign(KEYS[1])}`;
/** Reads some keys, and stops after 1 MiB of values. Returns key, seq and value of each that has a value. */
const LIST = `
local rows, bytes = {}, 0
for _, key in ipairs(ARGV) do
  local value = valueOf(key)
  if value then
    for _, cell in ipairs({key, redis.call('HGET', '${VERSIONS}', key), value}) do rows[#rows + 1] = cell end
    bytes = bytes + #value
    if bytes > 1048576 then break end
  end
end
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

/** By the beginning of the error. */
const REFUSALS: Readonly<Record<string, Refusal>> = {
  'READONLY ': 'not_leader',
  'LOADING ': 'unreachable',
  'ERR max number of clients': 'overloaded',
};

export class RedisEngine implements Engine {
  readonly hidesPending = false;
  readonly comparesVersions = false;
  readonly rollsBack = true;
  readonly control: PrimaryControl = {
    incarnationOf: (node) => this.#connections.incarnationOf(node),
    compareLog: (node, other) => this.#compareLog(node, other),
    maintain: (node, roles, hooks) => this.#maintain(node, roles, hooks),
    fence: (node, isPromoting = false) => this.#fence(node, isPromoting),
    keepData: (node, source) => this.#keepData(node, source),
    isLogRequest: (message) => message.includes('SYNC\r\n'),
    connectForSnapshot: async (_, epoch) => this.#snapshotReader(epoch),
    pausesReplay: false,
    // The link keeps the log back, and no timeout ends a silent connection (server.ts).
    setHeld: async () => {},
  };
  readonly #options: EngineOptions;
  readonly #connections: Connections<Client>;
  readonly #trackers: readonly ReconnectingClient<StampTracker>[];
  readonly #logs: Logs;
  readonly #replaced: ReplacedData;
  /** By node: its last report as a master, by which a new id of its log is recognised. */
  readonly #masters = new Map<number, Report>();
  /** The nodes that were not fenced since they began to lead. A write to another one could block its control connection. */
  readonly #writable = new Set<number>();
  /** By node: why the data of this incarnation could not be set aside at the last attempt. */
  readonly #notKept = new Map<number, { readonly incarnation: string; readonly finding: string }>();
  /** The number of the newest write that the last promoted node had before its epoch. */
  #inherited: { readonly epoch: number; readonly head: number } | null = null;
  #lastSerial = 0;
  #sentMarks = 0;
  /** By node: the file that has a mark, and the offset at which the node has the first mark of its session. */
  readonly #marked = new Map<number, Pick<Report, 'session' | 'offset'> & { readonly file: string }>();

  constructor(options: EngineOptions) {
    this.#options = options;
    this.#trackers = options.ports.map(
      (_, node) => new ReconnectingClient(() => new StampTracker(...this.#accessTo(node, CONTROL_CONNECT_MS)).connect()),
    );
    this.#logs = new Logs(options.dataRoot);
    this.#replaced = new ReplacedData(options, LOG_FILES);
    this.#connections = new Connections(options.ports.length, MAX_CONNECTIONS, {
      openPooled: (node) => this.#connect(node, POOL_CONNECT_MS),
      openControl: (node) => this.#connect(node, CONTROL_CONNECT_MS),
      identify: async (client) => `${(await infoOf(client, 'server'))?.get('run_id')}`,
      close: (client) => client.destroy(),
    });
  }

  async lead(node: number, { epoch, throwIfSuperseded }: LeadOrder): Promise<void> {
    await this.#connections.withControl(node, async (client) => {
      const { isMaster } = await reportOf(client);
      throwIfSuperseded();
      if (!isMaster) await becomeFencedMaster(client);
      const report = await reportOf(client);
      const { log } = report;
      if (this.#logs.find(log)?.epoch !== epoch) this.#logs.begin(log, epoch);
      this.#masters.set(node, report);
      const file = this.#manifestOf(node);
      const counter = await client.sendCommand<string | null>(['GET', COUNTER]);
      const seq = Number(counter ?? 0);
      const seqInEpoch = (epoch - 1) * EPOCH_SIZE + (seq % EPOCH_SIZE);
      if (seq < seqInEpoch) this.#inherited = { epoch, head: seq };
      const commands = [UNFENCE, UNPAUSE, this.#nextMark(epoch)];
      // In the log, a needless SET would look like the write of a client.
      if (counter === null || seqInEpoch !== seq) commands.push(['SET', COUNTER, `${seqInEpoch}`]);
      // These are sent together, so that no write of a client comes between them.
      await Promise.all(commands.map((command) => client.sendCommand(command)));
      this.#writable.add(node);
      this.#marked.set(node, { ...report, file });
    });
  }

  /**
   * One script numbers and stores each write, so the counter shows which writes a node has. `lead` moves the counter into the new epoch,
   * so the snapshot is the value that `lead` has found, and needs no call.
   */
  #snapshotReader(epoch: number): SnapshotReader {
    const read = async (): Promise<SnapshotContents> => {
      if (this.#inherited?.epoch !== epoch) throw new Error(`${COUNTER} was beyond the earlier epochs`);
      return { head: this.#inherited.head };
    };
    return { begin: async () => undefined, read, close: () => undefined };
  }

  async #fence(node: number, isPromoting: boolean): Promise<void> {
    this.#writable.delete(node);
    await this.#connections.withControl(node, async (client) => {
      // A primary that has not opened since its start is a replica, whose replication a pause would stop.
      await client.sendCommand(isPromoting && (await reportOf(client)).isMaster ? PAUSE : FENCE);
    });
  }

  async version(node: number): Promise<string> {
    return versionIn(await this.#connections.withControl(node, (client) => infoOf(client, 'server')));
  }

  settings(quorum: number): Readonly<Record<string, string>> {
    return { 'after each write': `WAIT ${quorum} <ms>`, ...DURABILITY };
  }

  readSettings(node: number, quorum: number | null): Promise<SettingsReading> {
    return this.#connections.withControl(node, async (client) => {
      if (quorum === null) return { drifts: await this.#readReplicaDrifts(node, client, { ...DURABILITY, ...OF_REPLICA }) };
      const external = await readExternalReplicas(client, this.#options.ports);
      return { drifts: [...external, ...(await readDrifts(client, DURABILITY))] };
    });
  }

  readDataSettings(replica: number): Promise<readonly SettingDrift[]> {
    return this.#connections.withControl(replica, (client) => this.#readReplicaDrifts(replica, client, OF_REPLICA));
  }

  /** The writes of a replica's clients do not move its offset, and the next mark hides them in its file. */
  async #readReplicaDrifts(replica: number, client: Client, expected: Readonly<Record<string, string>>): Promise<readonly SettingDrift[]> {
    const drifts = await readDrifts(client, expected);
    if (drifts.some(isDataSetting)) this.#replaced.requireCopy(replica);
    return drifts;
  }

  whyQuorumUnsupported(): null {
    return null;
  }

  async write(node: number, { key, value, quorum, timeoutMs, isOwnOnly }: EngineWrite): Promise<WriteOutcome> {
    rejectReservedKey(key);
    let hasEvalSettled = false;
    const written = this.#connections.use(node, async (client): Promise<WriteOutcome> => {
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
      if (response instanceof ErrorReply) {
        if (!response.message.startsWith(UNRECORDED)) rethrowScriptError(response);
        return unknownOutcome(response.message.replace(UNRECORDED, `Redis could not update the keys that begin with "${PREFIX}":`));
      }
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

  async read(node: number, key: string, { isOwnOnly }: ReadOptions): Promise<EngineRow | null> {
    rejectReservedKey(key);
    return this.#connections.use(node, async (client) => {
      const [value, seq, foreign] = await client
        .sendCommand<[string | null, string | null, 1 | null]>(['EVAL_RO', scriptOf(READ, isOwnOnly), '1', key])
        .catch(rethrowScriptError);
      if (value === null) return null;
      const row = { key, value: asJson(value), seq: Number(seq ?? 0) };
      return foreign === 1 ? { ...row, isForeign: true } : row;
    });
  }

  list(node: number, range: EngineRange): Promise<readonly EngineRow[]> {
    return this.#connections.use(node, async (client) => {
      for (let { after } = range; ; ) {
        const keys = await this.#keysOf(client, { ...range, after });
        if (keys.length === 0) return [];
        const cells = await client.sendCommand<string[]>(['EVAL_RO', scriptOf(LIST, range.isOwnOnly), '0', ...keys]);
        // There is none if all of these keys were deleted.
        if (cells.length > 0) return [...rowsOf(cells)];
        after = keys.at(-1) as string;
      }
    });
  }

  async #keysOf(client: Client, range: EngineRange): Promise<readonly string[]> {
    const keys = await indexedKeys(client, range);
    if (keys !== null) return keys;
    // A list also works while the primary is down, or refuses writes.
    for (const primary of this.#writable) await tryWithin(FILL_INDEX_MS, this.#connections.use(primary, fillIndex));
    return (await indexedKeys(client, range)) ?? sortedKeys(client, range);
  }

  async scan(
    node: number,
    onBatch: (rows: Iterable<EngineRow>) => Promise<void>,
    { primary, isOwnOnly }: ReadOptions,
  ): Promise<ScanResult> {
    // After FLUSHDB the numbers begin again, so the position tells whether a replica has everything. A primary that is busy
    // with its own scan does not report it in time, and then the numbers have to do.
    const isComplete = node === primary || (await tryWithin(CAUGHT_UP_CHECK_MS, this.#isCaughtUp(node, primary))) !== false;
    const [head, ...cells] = await this.#connections.use(node, (client) =>
      client.sendCommand<(string | null)[]>(['EVAL_RO', scriptOf(DUMP, isOwnOnly), '0']),
    );
    await onBatch(rowsOf(cells));
    return { head: Number(head ?? 0), isComplete };
  }

  stamps(primary: number, keys: readonly string[]): Promise<readonly string[]> {
    return (this.#trackers[primary] as ReconnectingClient<StampTracker>).use((tracker) => tracker.stampsOf(keys));
  }

  async #isCaughtUp(node: number, primary: number): Promise<boolean> {
    const goal = await this.status(primary);
    return hasApplied(await this.status(node), goal);
  }

  async status(node: number): Promise<EngineStatus> {
    const { report, head } = await this.#connections.withControl(node, async (client) => ({
      report: await reportOf(client),
      head: Number((await client.sendCommand<string | null>(['GET', COUNTER])) ?? 0),
    }));
    const { log, offset, isLinkUp, session } = report;
    const position = this.#logs.positionOf(this.#knownLogOf(node, report), offset);
    const marked = this.#marked.get(node);
    const isStreaming = isLinkUp && marked?.session === session && offset >= marked.offset;
    return { head, position, received: position, log, isStreaming, isEmpty: await this.#isEmpty(node, report) };
  }

  sampleLog(primary: number): Promise<LogSample> {
    return this.#connections.withControl(primary, async (client) => {
      // Marks use the same connection, so the report includes exactly those that were sent before it.
      const ownChanges = CHANGES_PER_MARK * this.#sentMarks;
      const report = await reportOf(client);
      const position = this.#logs.positionOf(this.#knownLogOf(primary, report), report.offset);
      return { position, writeMark: `${report.snapshot} ${report.changes - ownChanges}` };
    });
  }

  /** A server whose keys were deleted is not empty, because its log has that write. */
  async #isEmpty(node: number, { log, offset, isWriting }: Report): Promise<boolean> {
    if (isWriting || this.#logs.positionOf(log, offset) !== UNKNOWN_POSITION) return false;
    const databases = await this.#connections.withControl(node, (client) => infoOf(client, 'keyspace'));
    if (databases?.size !== 0) return false;
    // The files change while the server receives a copy.
    return this.#fileOf(node).then(
      (file) => !file?.sections.length,
      () => false,
    );
  }

  /** A server also rewrites its file by itself, when that has grown or when it gets a copy, and then needs a new mark. */
  async #maintain(node: number, roles: Roles, { throwIfSuperseded }: MaintenanceHooks): Promise<void> {
    const report = await this.#connections.withControl(node, async (client) => {
      const before = await this.#recordLog(node, client);
      // Only a master serves replicas without a link of its own, so the source of a promotion becomes one.
      if (node === roles.primary || (node === roles.source) === before.isMaster) return before;
      throwIfSuperseded();
      if (before.isMaster) await becomeReplica(client, this.#options.linkPorts[node] as number);
      else await becomeFencedMaster(client);
      this.#masters.delete(node);
      const after = await this.#recordLog(node, client);
      if (after.isMaster) this.#logs.rename(before.log, after.log);
      return after;
    });
    if (report.isLinkUp || node === roles.primary) await tryWithin(CONTROL_CONNECT_MS / 5, this.#markNewFile(node, report, roles));
  }

  /** Returns a report, and records the id that a master gives its log when its first replica connects. */
  async #recordLog(node: number, client: Client): Promise<Report> {
    const report = await reportOf(client);
    const known = this.#knownLogOf(node, report);
    if (known !== report.log) this.#logs.rename(known, report.log);
    if (report.isMaster) this.#masters.set(node, report);
    return report;
  }

  #knownLogOf(node: number, { session, log }: Report): string {
    const master = this.#masters.get(node);
    return master?.session === session ? master.log : log;
  }

  async #compareLog(node: number, other: number): Promise<LogRelation> {
    // The node is asked first, because the other one may be a primary that writes.
    const [ours, theirs] = [await this.#report(node), await this.#report(other)];
    if (ours.log === theirs.log) return ours.offset <= theirs.offset ? 'contained' : 'ahead';
    if (ours.log === theirs.previous.log && ours.offset <= theirs.previous.offset) return 'contained';
    if (ours.isWriting) throw new Error('it still reads or writes its log');
    if (await this.#isEmpty(node, ours)) return 'contained';
    const ourFile = await this.#fileOf(node);
    const theirFile = await this.#fileOf(other);
    if (ourFile === null || theirFile === null) return 'unknown';
    const relation = compareFiles(ourFile, theirFile);
    const mayBeAheadByMarks = relation === 'ahead' && hasOnlyMarks(ourFile);
    return mayBeAheadByMarks && (await this.#haveSameData(node, other)) ? 'contained' : relation;
  }

  /** Returns false if that is unknown. */
  async #haveSameData(node: number, other: number): Promise<boolean> {
    const digestAt = (server: number): Promise<string | null> =>
      this.#connections.withControl(server, (client) => digestOf(client).catch(() => null));
    const ours = await digestAt(node);
    return ours !== null && ours === (await digestAt(other));
  }

  async #keepData(node: number, source: number): Promise<void> {
    if (!this.#replaced.isKept(node)) return;
    const incarnation = await this.#connections.incarnationOf(node);
    if (this.#replaced.isCopyRequired(node) || (await this.#compareLog(node, source)) !== 'contained')
      await this.#replaced.keep(node).catch((error: Error) => {
        this.#notKept.set(node, { incarnation, finding: error.message });
        throw error;
      });
    this.#notKept.delete(node);
  }

  #report(node: number): Promise<Report> {
    return this.#connections.withControl(node, reportOf);
  }

  async #fileOf(node: number): Promise<AppendOnlyFile | null> {
    const { dataRoot } = this.#options;
    if (dataRoot === undefined) return null;
    return readAppendOnlyFile(join(dataRoot, `n${node + 1}`), await this.#connections.withControl(node, writeCommandsOf));
  }

  /** It changes with each new append-only file. The server's counters do not, when Valkey keeps a snapshot that it has received. */
  #manifestOf(node: number): string {
    const { dataRoot } = this.#options;
    return dataRoot === undefined ? '' : readText(join(dataRoot, `n${node + 1}`, MANIFEST));
  }

  /** Sends a mark through the log if the node's append-only file has none (append-only-file.ts). */
  async #markNewFile(node: number, { session, log }: Report, { source, epoch }: Roles): Promise<void> {
    const file = this.#manifestOf(node);
    const isMarked = (): boolean => this.#marked.get(node)?.session === session && this.#marked.get(node)?.file === file;
    if (isMarked()) return;
    await this.#connections.withControl(source, async (client) => {
      if (isMarked() || (await this.#recordLog(source, client)).log !== log) return;
      // A source that is fenced or closed takes no mark. A primary writes one when it opens.
      if (!this.#writable.has(source)) return;
      const written = await client.sendCommand(this.#nextMark(epoch)).catch((error: Error) => error);
      if (written instanceof Error) {
        this.#sentMarks -= 1;
        return;
      }
      const before = this.#marked.get(node);
      this.#marked.set(node, { session, file, offset: before?.session === session ? before.offset : (await reportOf(client)).offset });
    });
  }

  /** The clock keeps the numbers rising when the gateway starts again. */
  #nextMark(epoch: number): string[] {
    this.#sentMarks += 1;
    this.#lastSerial = Math.max(this.#lastSerial + 1, Date.now());
    return ['EVAL', MARK, '0', markText({ epoch, serial: this.#lastSerial })];
  }

  refusalIn(error: unknown): Refusal | null {
    const message = error instanceof ErrorReply ? error.message : '';
    return Object.entries(REFUSALS).find(([beginning]) => message.startsWith(beginning))?.[1] ?? null;
  }

  isServerError(error: unknown): boolean {
    return error instanceof ErrorReply;
  }

  /** A replica that lags too far is not stuck, because it does a full resynchronization. */
  async whyReplicaIsStuck(node: number): Promise<Advice | null> {
    const failure = this.#notKept.get(node);
    return failure?.incarnation === (await this.#connections.incarnationOf(node)) ? { finding: failure.finding, next: [] } : null;
  }

  close(): void {
    for (const tracker of this.#trackers) tracker.close();
    this.#connections.close();
  }

  async #connect(node: number, timeoutMs: Ms): Promise<Client> {
    return (await clientOf(...this.#accessTo(node, timeoutMs)).connect()) as Client;
  }

  #accessTo(node: number, timeoutMs: Ms): [socket: object, options: Pick<RedisClientOptions, 'credentialsProvider'>] {
    const { ports, password } = this.#options;
    const credentials = async () => {
      requireManagedServer(this.#options, node);
      return { password };
    };
    const credentialsProvider = { type: 'async-credentials-provider', credentials } as const;
    return [{ host: '127.0.0.1', port: ports[node], connectTimeout: timeoutMs }, { credentialsProvider }];
  }
}

async function reportOf(client: Client): Promise<Report> {
  const info = await infoOf(client, 'server', 'persistence', 'replication');
  const field = (name: string): string => info?.get(name) ?? '';
  const isMaster = field('role') === 'master';
  return {
    isMaster,
    isLinkUp: field('master_link_status') === 'up',
    log: field('master_replid'),
    offset: Number(field('master_repl_offset')),
    previous: { log: field('master_replid2'), offset: Number(field('second_repl_offset')) - 1 },
    session: isMaster ? field('run_id') : `${field('run_id')} ${field('master_replid')}`,
    changes: Number(field('rdb_changes_since_last_save')),
    snapshot: ['rdb_saves', 'rdb_bgsave_in_progress'].map(field).join(),
    isWriting: ['loading', 'aof_rewrite_in_progress', 'aof_rewrite_scheduled', 'aof_buffer_length'].some((name) => Number(field(name)) > 0),
  };
}

async function becomeFencedMaster(client: Client): Promise<void> {
  await client.sendCommand(FENCE);
  await client.sendCommand(['REPLICAOF', 'NO', 'ONE']);
}

/** The commands are sent together, so that no replica stays paused. FENCE takes over from the pause in case REPLICAOF fails. */
async function becomeReplica(client: Client, linkPort: number): Promise<void> {
  await Promise.all([FENCE, ['REPLICAOF', '127.0.0.1', `${linkPort}`], UNPAUSE].map((command) => client.sendCommand(command)));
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
