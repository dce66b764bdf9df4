/**
 * An existing etcd, by its JSON API. A write always waits for a majority of the voting members, so there is one quorum to measure,
 * and nothing to configure.
 *
 * etcd keeps the history of removed keys until a compaction, so kvctl cannot free the space of a run.
 */
import { randomBytes } from 'node:crypto';
import { KvctlError } from '../../../lib/errors.ts';
import type { LoadClient, LoadResponse } from '../../../store/client/load-client.ts';
import { etcd } from '../../../traits/descriptors/etcd.ts';
import type { Address } from '../address.ts';
import { CONNECT_MS, WRITE_MS } from '../engines/client-timeouts.ts';
import {
  ConnectFailure,
  type ExternalDatabase,
  type FoundDatabase,
  NAME,
  type Review,
  readNamed,
  removeKeys,
  type ServerStatus,
  timed,
} from '../existing/existing.ts';
import { EtcdClient, EtcdError, encode } from './client.ts';
import { Leases } from './leases.ts';
import { hasSpaceAlarm, isSpaceError } from './space.ts';

/** Leases are requested this many writes of each client ahead. A grant takes about as long as one write. */
const WRITES_AHEAD = 3;
/** The quota of an etcd that does not report it. Source: the documentation of etcd 3.6, "System limits". */
const DEFAULT_QUOTA_BYTES = 2 * 2 ** 30;

interface Member {
  readonly ID: string;
  readonly name?: string;
  readonly clientURLs?: readonly string[];
  readonly isLearner?: boolean;
}

interface MemberStatus {
  readonly version: string;
  readonly leader?: string;
  readonly header: { readonly member_id: string; readonly revision: string };
  readonly dbSize?: string;
  readonly dbSizeQuota?: string;
  readonly errors?: readonly string[];
  /** True if the cluster has a leader, and this user may not see which. */
  readonly hidesLeader?: boolean;
}

interface Membership extends Pick<MemberStatus, 'header'> {
  readonly quota: number;
  /** In the order of `FoundDatabase.replicas`. */
  readonly followers: readonly Member[];
}

/** The codes DEADLINE_EXCEEDED and UNAVAILABLE: no majority took the write in time, and it may still be committed. */
const NO_MAJORITY = [4, 14];

export class EtcdDatabase implements ExternalDatabase {
  readonly found: FoundDatabase;
  readonly levels = [];
  readonly refusal = new ConnectFailure();
  readonly #client: EtcdClient;
  readonly #prefix = `${NAME}/${randomBytes(4).toString('hex')}/`;
  /** Negative without a limit. */
  readonly #quotaBytes: number;
  readonly #header: MemberStatus['header'];
  readonly #followers: readonly Member[];
  readonly #leases: Leases;
  #openWriters = 0;

  private constructor(server: EtcdClient, found: FoundDatabase, { quota, header, followers }: Membership) {
    this.#followers = followers;
    this.#header = header;
    this.#client = server;
    this.#leases = new Leases(server);
    this.found = found;
    this.#quotaBytes = quota;
  }

  /** Reads, and changes nothing. Throws `unreachable`, and `not_ready` for a cluster that has no leader or no space. */
  static async open(address: Address): Promise<EtcdDatabase> {
    const server = createClient(address);
    try {
      await server.signIn();
      const { members, header } = await listMembers(server, address);
      const status = await fetchStatus(server, header);
      const leader = members.find(({ ID }) => ID === status.leader);
      if (leader === undefined && status.hidesLeader !== true)
        throw new KvctlError('not_ready', `${address.shown} has no leader now, so it takes no writes`);
      requireHealthy(status, address);
      const metrics = await server.metrics();
      const quota = Number(status.dbSizeQuota ?? 0) || metrics.get('etcd_server_quota_backend_bytes') || DEFAULT_QUOTA_BYTES;
      // A negative quota turns the limit off.
      const freeBytes = quota < 0 ? null : Math.max(0, quota - Number(status.dbSize ?? 0));
      const voters = members.filter((member) => !member.isLearner);
      const learners = members.filter((member) => member.isLearner);
      const self = members.find(({ ID }) => ID === header.member_id);
      const followers = voters.filter((member) => member !== (leader ?? self));
      const away = followers.filter((member) => isUnreachable(member, header, metrics));
      const found: FoundDatabase = {
        engine: 'etcd',
        version: `etcd ${status.version}`,
        address: address.shown,
        replicas: followers.map((member, index) => ({
          id: `n${index + 2}`,
          name: nameOf(member),
          state: away.includes(member) ? 'unreachable' : 'member',
        })),
        hidesReplicas: false,
        settings: { members: `${voters.length}: a write waits for a majority of them` },
        limits: describeLimits({ address, leader, self, voters, learners, unreachable: away }),
        makes: `keys that begin with ${NAME}/, which are removed afterwards. etcd keeps their history until its next compaction`,
        outage: null,
        waitsFor: null,
        risk: null,
        space: freeBytes === null ? null : { freeBytes, keepsHistory: true },
      };
      return new EtcdDatabase(server, found, { quota, header, followers });
    } catch (error) {
      await server.close();
      if (error instanceof KvctlError) throw error;
      throw new KvctlError('unreachable', `${address.shown} does not respond as an etcd: ${(error as Error).message}`, {}, error);
    }
  }

  async prepare(): Promise<void> {
    try {
      const lease = await this.#leases.idFor('probe');
      await this.#client.call('kv/put', { key: encode(`${this.#prefix}probe`), lease });
    } catch (error) {
      const { message } = error as Error;
      const text = `could not write a key that begins with ${NAME}/: ${message}${permissionHint(message)}`;
      throw new KvctlError('not_ready', text, {}, error);
    }
  }

  writer(quorum: number): LoadClient {
    const closing = new AbortController();
    const timedCall = (send: () => Promise<unknown>, success: Partial<LoadResponse> = {}) =>
      timed(async () => {
        try {
          await send();
          return success;
        } catch (error) {
          if (!(error instanceof EtcdError)) throw error;
          if (!NO_MAJORITY.includes(error.code)) await this.#abortRun(error);
          return { error: 'quorum_not_met' };
        }
      });
    const fullKey = (key: string) => encode(this.#prefix + key);
    const get = (key: string) => timedCall(() => this.#client.call('kv/range', { key: fullKey(key) }, closing.signal));
    const reserveLeases = () => this.#leases.reserve(WRITES_AHEAD * this.#openWriters);
    const put = async (key: string, valueText: string): Promise<void> => {
      const lease = await this.#leases.idFor(key);
      void reserveLeases();
      await this.#client.call('kv/put', { key: fullKey(key), value: encode(valueText), lease }, closing.signal);
    };
    this.#openWriters += 1;
    closing.signal.addEventListener('abort', () => {
      this.#openWriters -= 1;
    });
    return {
      open: async () => void (await Promise.all([get(''), reserveLeases()])),
      put: (key, valueText) => timedCall(() => put(key, valueText), { acks: quorum }),
      get,
      close: async () => closing.abort(),
    };
  }

  /** Ends the run with the error of the server, and with the commands that make it writable again if its space is used up. */
  async #abortRun(error: EtcdError): Promise<void> {
    const status = isSpaceError(error) ? await this.#client.call<MemberStatus>('maintenance/status').catch(() => null) : null;
    this.refusal.refuse(error, status === null ? '' : `. No client can write now: ${spaceRecoveryHint(status)}`);
  }

  /** A member does not report the progress of the others, but it keeps its leader only while a majority replicates. */
  async review(): Promise<Review> {
    const { leader, hidesLeader, errors = [] } = await fetchStatus(this.#client, this.#header);
    const problems = errors.length === 0 && leader === undefined && !hidesLeader ? ['no leader'] : errors;
    const repair = '`etcdctl endpoint status --cluster` shows which member to repair';
    const metrics = await this.#client.metrics();
    const notStoring = this.#followers.flatMap((member, index) => (isUnreachable(member, this.#header, metrics) ? `n${index + 2}` : []));
    return { notStoring, stopped: problems.map((problem) => ({ text: `the cluster reports "${problem.trim()}": ${repair}` })) };
  }

  async status(): Promise<ServerStatus> {
    const { dbSize = 0 } = await fetchStatus(this.#client, this.#header);
    return { connected: null, behindBytes: null, ...(this.#quotaBytes < 0 ? {} : { freeBytes: this.#quotaBytes - Number(dbSize) }) };
  }

  async close(): Promise<readonly string[]> {
    const failures = await removeKeys(this.#prefix, () => this.#leases.revoke());
    await this.#client.close();
    return failures;
  }
}

/** Throws `not_ready` if the member reports an alarm or an error. */
function requireHealthy(status: MemberStatus, { shown }: Address): void {
  if (hasSpaceAlarm(status))
    throw new KvctlError('not_ready', `${shown} takes no writes, because its space quota is used up: ${spaceRecoveryHint(status)}`);
  if (status.errors?.length) throw new KvctlError('not_ready', `${shown} reports a problem: ${status.errors.join('; ')}`);
}

/** The members as the member at `address`, which is `self`, sees them. */
interface MemberRoles {
  readonly address: Address;
  /** Undefined if the user may not see which member leads. */
  readonly leader: Member | undefined;
  readonly self: Member | undefined;
  readonly voters: readonly Member[];
  readonly learners: readonly Member[];
  readonly unreachable: readonly Member[];
}

/** Returns what the user should know before relying on a measurement of this cluster. */
function describeLimits({ address, leader, self, voters, learners, unreachable }: MemberRoles): string[] {
  const limits: string[] = [];
  if (unreachable.length > 0)
    limits.push(`fewer members may fail now, because this one does not reach ${unreachable.map(nameOf).join(', ')}`);
  if (leader === undefined) limits.push('this user may not see which member leads; any other adds a round trip to each write');
  else if (leader !== self) {
    const leaderUrls = leader.clientURLs?.join(', ') ?? nameOf(leader);
    limits.push(`the member at ${address.shown} is not the leader, which adds a round trip to each write: ${leaderUrls} is`);
  }
  if (voters.length % 2 === 0)
    limits.push(`${voters.length} members survive no more failures than ${voters.length - 1}: add or remove one`);
  if (learners.length > 0) limits.push(`not counted, because learners do not vote: ${learners.map(nameOf).join(', ')}`);
  return limits;
}

/** PERMISSION_DENIED, and INVALID_ARGUMENT for a request without a user: etcd 3.6.0 to 3.6.11 returns the status only to root. */
const NOT_ALLOWED = [3, 7];

/** etcd 3.5.28 returns them only to root. */
async function listMembers(server: EtcdClient, { shown }: Address): Promise<Pick<MemberStatus, 'header'> & { members: readonly Member[] }> {
  try {
    return await server.call('cluster/member/list');
  } catch (error) {
    if (!(error instanceof EtcdError) || !NOT_ALLOWED.includes(error.code)) throw error;
    const message = `${shown} does not list its members for this user (${error.message}): name one with the role root in ETCDCTL_USER`;
    throw new KvctlError('unreachable', message, {}, error);
  }
}

/** Returns false if the metrics name no peer. They lack a peer that this member has not reached since its start. */
function isUnreachable({ ID }: Member, self: MemberStatus['header'], metrics: ReadonlyMap<string, number>): boolean {
  const peers = [...metrics].filter(([name]) => name.startsWith('etcd_network_active_peers{'));
  if (ID === self.member_id || peers.length === 0) return false;
  return !peers.some(([name, isActive]) => isActive === 1 && name.includes(`Remote="${BigInt(ID).toString(16)}"`));
}

/** Returns the status of this member; if this user may not read it, the part that the public metrics contain. */
async function fetchStatus(server: EtcdClient, header: MemberStatus['header']): Promise<MemberStatus> {
  try {
    return await server.call<MemberStatus>('maintenance/status');
  } catch (error) {
    if (!(error instanceof EtcdError) || !NOT_ALLOWED.includes(error.code)) throw error;
    const [version, metrics] = await Promise.all([server.version(), server.metrics()]);
    const [isLeader, hasLeader] = [metrics.get('etcd_server_is_leader'), metrics.get('etcd_server_has_leader')];
    const size = metrics.get('etcd_mvcc_db_total_size_in_bytes');
    const leadership = isLeader === 1 ? { leader: header.member_id } : { hidesLeader: hasLeader === 1 };
    return { version: version ?? '', header, dbSize: `${size ?? 0}`, ...leadership };
  }
}

/** Returns a hint to append to an authentication or permission error; empty for other errors. */
function permissionHint(message: string): string {
  if (/user name is empty/.test(message)) return '; ETCDCTL_USER=name:password names a user';
  if (!/permission denied/.test(message)) return '';
  return `; \`etcdctl role grant-permission ROLE readwrite ${NAME}/ --prefix=true\` allows it`;
}

function nameOf({ name, ID }: Member): string {
  return name || ID;
}

function spaceRecoveryHint({ header }: MemberStatus): string {
  return `\`etcdctl compact ${header.revision}\`, then \`etcdctl defrag --cluster\` and \`etcdctl alarm disarm\` make it writable again`;
}

/** Takes the password and the certificates from where etcdctl does. */
function createClient({ host, port, isEncrypted, user, password }: Address): EtcdClient {
  const [name = '', ...rest] = (process.env['ETCDCTL_USER'] ?? '').split(':');
  const [ca, cert, key] = ['ETCDCTL_CACERT', 'ETCDCTL_CERT', 'ETCDCTL_KEY'].map((variable) => {
    const file = process.env[variable];
    return file === undefined ? undefined : readNamed(variable, file);
  });
  const secrets = { ...(ca === undefined ? {} : { ca }), ...(cert === undefined ? {} : { cert }), ...(key === undefined ? {} : { key }) };
  return new EtcdClient(`${isEncrypted ? 'https' : 'http'}://${host.includes(':') ? `[${host}]` : host}:${port ?? etcd.url.defaultPort}`, {
    user: user ?? (name || null),
    password: password ?? process.env['ETCDCTL_PASSWORD'] ?? rest.join(':'),
    timeoutMs: WRITE_MS,
    connect: { timeout: CONNECT_MS, ...secrets },
  });
}
