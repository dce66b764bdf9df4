/** Finds the replicas of a primary and logs in to them. For each one that cannot be measured, it returns why, and what to do. */
import { KvctlError } from '../../../../lib/errors.ts';
import { list } from '../../../../lib/text.ts';
import type { TopologyReplica } from '../../../../traits/advice/topology.ts';
import type { ExistingReplica } from '../../existing/existing.ts';
import { type Connection, hasErrno, quotedName } from '../connection.ts';
import { applyObstacle, type Obstacle } from './applier.ts';
import { type SqlDialect, type SqlReplicaStatus, withOldNames } from './dialect.ts';
import { ACCESS_DENIED, DEFAULT_PORT, type Login, nameOf, type Place, reasonOf } from './login.ts';
import { ReplicaPoller } from './replica.ts';

/** What a replica reports of itself. */
interface ReplicaFacts extends Readonly<Pick<TopologyReplica, 'name' | 'condition' | 'semi_sync_variable'>> {
  readonly isSemiSync: boolean;
}

export interface FoundReplica extends ExistingReplica, ReachedReplica {}

/** The caller closes `replica`. */
export interface ReachedReplica extends ReplicaFacts, Pick<ExistingReplica, 'state'> {
  readonly replica: ReplicaPoller;
  readonly channels: readonly SqlReplicaStatus[];
  readonly obstacle: Obstacle | null;
  /** The servers that follow it, if this user may list them. */
  readonly followers: readonly SqlReplicaStatus[];
  /** True if a MariaDB follows by file and position, and so does not report the GTIDs that it has received. */
  readonly lacksGtids: boolean;
  readonly serverId: string;
  readonly isReadOnly: boolean;
  /** Its replication filters, as in my.cnf. */
  readonly filters: readonly string[];
}

export interface FoundReplicas {
  readonly replicas: readonly FoundReplica[];
  /** Those that respond, and do not receive from this primary. */
  readonly disconnected: readonly ReachedReplica[];
  /** The names of the servers that get the writes of a run, and that kvctl has not examined. */
  readonly unchecked: readonly string[];
  /** Why there may be further replicas, of which nothing is known. */
  readonly remarks: readonly string[];
}

export interface Primary {
  readonly connection: Connection;
  readonly login: Login;
  readonly dialect: SqlDialect;
  readonly serverId: number;
  /** The user as statements name it. */
  readonly account: string;
}

export const NO_PRIVILEGE = 1227;
/** The server knows no user of this host, or rejects the user. */
const NO_LOGIN = [1130, 1698, ACCESS_DENIED];
const NAME_THEM = '`?replicas=HOST:PORT,HOST:PORT` after the URL';
/** The columns of the replica status that list what a replica applies or skips. */
const FILTER = /^replicate_(?:wild_)?(?:do|ignore|rewrite)_(?:db|table|domain_ids)$/;
/** No application keeps its data in these. */
export const SYSTEM_SCHEMAS: readonly string[] = ['mysql', 'sys', 'information_schema', 'performance_schema'];
const LOOPBACK = /^(?:localhost|127\..*|::1)$/;

/** Parses the option `replicas` of the URL. Throws `usage`, which does not repeat the text. */
export function parsePlaces(text: string): readonly Place[] {
  const places = text.split(',').map((part): Place => {
    const [, host, port = DEFAULT_PORT] = /^([\w.-]+|\[[\da-f:]+\])(?::(\d+))?$/i.exec(part.trim()) ?? [];
    if (host === undefined || Number(port) < 1 || Number(port) > 65_535)
      throw new KvctlError('usage', '--database: expected replicas=HOST:PORT,HOST:PORT after the ? of the URL');
    return { host: host.replace(/^\[|\]$/g, ''), port: Number(port) };
  });
  return [...new Map(places.map((place) => [nameOf(place), place])).values()];
}

/** @param named the replicas that the user has named; null for those that the primary lists */
export async function findReplicas(primary: Primary, named: readonly Place[] | null): Promise<FoundReplicas> {
  const listed = await followersOf(primary.connection, primary.dialect);
  const { places, remarks } = named === null ? placesOf(listed, primary) : { places: named, remarks: [] };
  const visits = await Promise.all(places.map((place) => visit(primary, place)));
  const reached = visits.filter((each) => 'replica' in each);
  // Two names may lead to one server, which acknowledges only once.
  const distinct = reached.filter((each) => reached.find(({ serverId }) => serverId === each.serverId) === each);
  const connected = distinct.filter(({ condition }) => condition !== 'not connected' && condition !== 'cascading');
  for (const each of reached) if (!distinct.includes(each)) each.replica.close();
  const missed = visits.filter((each) => 'problem' in each);
  const problems = [...Map.groupBy(missed, ({ problem }) => problem)].map(
    ([problem, own]) => `not measured: ${list(own.map(({ name }) => name))}, because ${problem}`,
  );
  const known = [`${primary.serverId}`, ...distinct.map(({ serverId }) => serverId)];
  const unvisited = [...(listed ?? []), ...distinct.flatMap(({ followers }) => followers)]
    .filter((row) => !known.includes(`${row['server_id']}`))
    .map((row) => candidatePlaces(row, primary).map(nameOf)[0] ?? `the server with the id ${row['server_id']}`);
  const unlisted = listed === null && named === null ? ['the replicas'] : [];
  return {
    unchecked: [...new Set([...missed.map(({ name }) => name), ...unvisited, ...unlisted])],
    replicas: connected.map((each, index) => ({ ...each, id: `n${index + 2}` })),
    disconnected: distinct.filter((each) => !connected.includes(each)),
    remarks: [...remarks, ...problems],
  };
}

/** Returns null if this user may not list them. */
async function followersOf(
  server: Pick<ReplicaPoller, 'query'>,
  { listReplicas }: SqlDialect,
): Promise<readonly SqlReplicaStatus[] | null> {
  const rows = await server.query(listReplicas).catch((error: unknown) => {
    if (hasErrno(error, NO_PRIVILEGE, ACCESS_DENIED)) return null;
    throw error;
  });
  return rows?.map(withOldNames).sort((a, b) => Number(a['server_id']) - Number(b['server_id'])) ?? null;
}

/** Returns none for a replica without `report_host`. */
function candidatePlaces(row: SqlReplicaStatus, { login }: Primary): Place[] {
  const host = `${row['host'] ?? ''}`;
  // Loopback means the machine of the primary, and any program may have that port on this one.
  return host === '' ? [] : [{ host: LOOPBACK.test(host) ? login.primary.host : host, port: Number(row['port']) }];
}

function placesOf(
  listed: readonly SqlReplicaStatus[] | null,
  primary: Primary,
): { readonly places: readonly Place[]; readonly remarks: readonly string[] } {
  const { dialect, account } = primary;
  if (listed === null) {
    const grant = `GRANT ${dialect.listing} ON *.* TO ${account}`;
    const remark = `this user may not list the replicas, so only quorum 0 is measured: name them with ${NAME_THEM}, or run \`${grant}\``;
    return { places: [], remarks: [remark] };
  }
  const places = listed.flatMap((row) => candidatePlaces(row, primary));
  const hidden = `not measured: replicas without report_host, because the primary does not know their addresses: name all with ${NAME_THEM}`;
  return { places, remarks: places.length < listed.length ? [hidden] : [] };
}

type Visit = ReachedReplica | { readonly name: string; readonly problem: string };

async function visit(primary: Primary, place: Place): Promise<Visit> {
  const name = nameOf(place);
  const replica = new ReplicaPoller(() => primary.login.toReplica(place), primary.dialect, primary.serverId);
  try {
    const channels = await replica.channels();
    if (channels.length === 0) throw new Error('it is not a replica');
    const own = channels.find((channel) => channel['master_server_id'] === primary.serverId);
    const condition = own === undefined ? otherCondition(channels) : conditionOf(own);
    const variables = await replica.variables();
    const [variable, value] = [...variables].find(([each]) => /_(?:slave|replica)_enabled$/.test(each)) ?? [];
    const isSemiSync = (own?.['slave_io_running'] === 'Yes' ? await replica.acknowledges() : null) ?? value === 'ON';
    const state = `${isSemiSync ? 'semi-synchronous' : 'asynchronous'}${condition === 'streaming' ? '' : `, ${condition}`}`;
    const facts: ReplicaFacts = { name, condition, isSemiSync, ...(variable === undefined ? {} : { semi_sync_variable: variable }) };
    return {
      ...facts,
      replica,
      channels,
      obstacle: await applyObstacle(replica, own === undefined ? channels : [own], primary.login.database),
      followers: (await followersOf(replica, primary.dialect)) ?? [],
      state,
      lacksGtids: own?.['using_gtid'] === 'No',
      serverId: variables.get('server_id') ?? name,
      isReadOnly: (variables.get('read_only') ?? 'OFF') !== 'OFF',
      filters: filtersOf(own ?? {}).map(([column, value]) => `${column} = ${value}`),
    };
  } catch (error) {
    replica.close();
    return { name, problem: problemOf(error, primary) };
  }
}

function conditionOf(channel: SqlReplicaStatus): ReplicaFacts['condition'] {
  if (channel['slave_io_running'] !== 'Yes') return 'not connected';
  if (channel['slave_sql_running'] === 'No') return 'not applying';
  if (Number(channel['sql_delay'] ?? 0) > 0) return 'delayed';
  return filtersOf(channel).every(skipsOnlySystemSchemas) ? 'streaming' : 'filtered';
}

type Filter = readonly [column: string, value: string];

function filtersOf(channel: SqlReplicaStatus): readonly Filter[] {
  return Object.entries(channel).flatMap(([column, value]): Filter[] => (FILTER.test(column) && value ? [[column, `${value}`]] : []));
}

function skipsOnlySystemSchemas([column, value]: Filter): boolean {
  return column.includes('_ignore_') && value.split(',').every((entry) => SYSTEM_SCHEMAS.includes(entry.split('.')[0] ?? ''));
}

/** Returns why a write would stop a replica, and a warning about those for which that is unknown. */
export function describeAppliers(
  { replicas, disconnected, unchecked }: FoundReplicas,
  { account, login }: Primary,
): { readonly refusal: string | null; readonly risk: string | null } {
  const groupsOf = (kind: Obstacle['kind']): (readonly [database: string, names: string])[] => {
    const own = [...replicas, ...disconnected].flatMap(({ name, obstacle }) => (obstacle?.kind === kind ? { name, ...obstacle } : []));
    return [...Map.groupBy(own, ({ database }) => database)].map(([database, group]) => [database, list(group.map(({ name }) => name))]);
  };
  const refusals = groupsOf('missing').map(
    ([database, names]) =>
      `A write would stop replication, because the database ${database} is missing on ${names}. Name one in the URL that all replicas have.`,
  );
  const unknown = (database: string, names: string): string =>
    `Not checked whether the database ${database} exists on ${names}; if not, a run stops replication there.`;
  const risks = [
    ...groupsOf('hidden').map(
      ([database, names]) => `${unknown(database, names)} This allows the check: GRANT SELECT ON ${database}.* TO ${account}.`,
    ),
    ...(unchecked.length === 0 ? [] : [unknown(quotedName(login.database), list(unchecked))]),
  ];
  return { refusal: refusals.join(' ') || null, risk: risks.join(' ') || null };
}

/** Returns a remark for each filter, with the replicas that have it. */
export function describeFilters(replicas: readonly FoundReplica[]): readonly string[] {
  return [...new Set(replicas.flatMap(({ filters }) => filters))].map((filter) => {
    const names = replicas.filter(({ filters }) => filters.includes(filter)).map(({ name }) => name);
    return `a filter decides which of the received writes are applied on ${list(names)}: ${filter}`;
  });
}

/** A replica that has not connected since its start does not report the id of its source. */
function otherCondition(channels: readonly SqlReplicaStatus[]): ReplicaFacts['condition'] {
  return channels.every((channel) => channel['slave_io_running'] === 'Yes') ? 'cascading' : 'not connected';
}

function problemOf(error: unknown, { account, dialect }: Primary): string {
  const grant = `GRANT ${dialect.monitoring} ON *.* TO ${account}`;
  if (hasErrno(error, NO_PRIVILEGE)) return `this user may not see how far a replica is: run \`${grant}\` there`;
  if (hasErrno(error, ...NO_LOGIN))
    return `kvctl needs a login on each replica, with the same password: run \`CREATE USER ${account} IDENTIFIED BY '…'; ${grant}\` there`;
  return `${reasonOf(error)}: ${NAME_THEM} names other addresses`;
}
