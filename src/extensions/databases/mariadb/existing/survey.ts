/** Reads what an existing MariaDB or MySQL is like, and changes nothing. */
import { KvctlError } from '../../../../lib/errors.ts';
import { isAtLeast } from '../../../../lib/program-version.ts';
import { capitalised } from '../../../../lib/text.ts';
import { traitsOf } from '../../../../traits/traits.ts';
import type { Address } from '../../address.ts';
import { type FoundDatabase, NAME, untimedIfDistant } from '../../existing/existing.ts';
import type { Connection } from '../connection.ts';
import { dialectOf, type SqlDialect, withPositions } from './dialect.ts';
import {
  describeAppliers,
  describeFilters,
  type FoundReplica,
  findReplicas,
  type Primary,
  parsePlaces,
  type ReachedReplica,
} from './find-replicas.ts';
import { examineLog } from './log.ts';
import type { Login } from './login.ts';
import { findManager } from './manager.ts';
import { ROLE_VARIABLES, requireWritableServer, roleError, unknownRoleText } from './role.ts';
import { leftoversOn } from './scratch-table.ts';
import { checkCommits, remarksOn, riskOf, semiSyncOf } from './semi-sync.ts';
import { mariadbTopology, SERVICE_VARIABLES } from './topology.ts';

export interface Survey {
  readonly found: FoundDatabase;
  readonly dialect: SqlDialect;
  readonly account: string;
  /** True if commits wait for replicas now. */
  readonly isWaiting: boolean;
  readonly replicas: readonly FoundReplica[];
  /** `replicas`, and those that do not follow this primary now. */
  readonly reached: readonly ReachedReplica[];
}

/** The oldest versions that have all statements and privileges that are used here. */
const LEAST = { mariadb: '10.6', mysql: '8.0.26' } as const;
const VARIABLES = ['version', 'server_id', 'server_uuid', 'gtid_mode', 'log_bin', ...ROLE_VARIABLES, ...SERVICE_VARIABLES];
const WAITING = 'every commit of this server already waits for a replica, which hides what another setting would cost';

/** Throws `usage`, and `not_ready` for a server that is not a primary or is too old. The caller closes the replicas. */
export async function survey(connection: Connection, login: Login, address: Address): Promise<Survey> {
  const typed = address.options.get('replicas');
  const named = typed === undefined ? null : parsePlaces(typed);
  const variables = await connection.show(`global variables where variable_name in ('${VARIABLES.join(`', '`)}')`);
  const dialect = dialectOf(variables);
  const version = requireVersion(variables, dialect, address);
  const account = await accountOf(connection);
  const primary: Primary = { connection, login, dialect, account, serverId: Number(variables.get('server_id')) };
  const channels = await requireWritableServer(primary, variables, address.shown);
  const semiSync = await semiSyncOf(connection);
  const leftovers = await leftoversOn(connection);
  const timing = semiSync.quorum > 0 ? { untimed: WAITING } : await untimedIfDistant(() => connection.query('do 0'));
  const log = await examineLog(primary, variables);
  const seen =
    log.obstacle === undefined
      ? await findReplicas(primary, named)
      : { replicas: [], disconnected: [], unchecked: [], remarks: [log.obstacle] };
  const { replicas, remarks } = seen;
  const reached = [...replicas, ...seen.disconnected];
  const appliers = describeAppliers(seen, primary);
  // An open connection would keep the process running after an error.
  const closeAndThrow = (error: unknown): never => {
    for (const { replica } of reached) replica.close();
    throw error;
  };
  // Without a binary log, no server follows this one.
  const refusal = roleError(channels ?? [], variables.get('log_bin') === 'ON' ? seen : { ...seen, remarks: [] }, address.shown);
  if (refusal !== null) closeAndThrow(refusal);
  const { manager, remark: unchecked } = replicas.length === 0 ? {} : await findManager(primary).catch(closeAndThrow);
  const responding = replicas.filter(({ isSemiSync }) => isSemiSync).length;
  const commits = await checkCommits(connection, semiSync, responding).catch(closeAndThrow);
  const reasons = remarks.map((remark) => ` ${capitalised(remark)}.`).join('');
  const unverifiedCommits = commits.unverified && `${commits.unverified}${reasons}`;
  // The channels are null if the user may not see whether this server is a replica itself.
  const unverified = channels === null ? unknownRoleText(primary) : (appliers.refusal ?? unverifiedCommits);
  const hasReplicas = replicas.length > 0;
  const replicationRemarks = hasReplicas ? [log.remark, unchecked].filter((remark) => remark !== undefined) : [];
  const risks = [riskOf(semiSync), appliers.risk, hasReplicas && log.risk].filter(Boolean);
  const found: FoundDatabase = {
    engine: dialect.name,
    version,
    address: address.shown,
    replicas: replicas.map(({ id, name, state }) => ({ id, name, state })),
    topology: { ...mariadbTopology(seen, semiSync, variables, log), ...(manager === undefined ? {} : { manager }) },
    hidesReplicas: remarks.length > 0,
    settings: semiSync.settings,
    limits: [...remarks, ...replicationRemarks, ...describeFilters(replicas), ...remarksOn(semiSync), ...leftovers],
    outage: commits.outage,
    ...(unverified === null ? {} : { unverified }),
    waitsFor: semiSync.quorum,
    ...(semiSync.quorum > 0 ? { alwaysWaits: true } : {}),
    ...timing,
    risk: risks.length === 0 ? null : risks.join(' '),
    makes: `a table ${NAME}_…, which the server drops when the run ends or is killed`,
    space: null,
  };
  const isWaiting = semiSync.quorum > 0 && semiSync.counters.isWaiting;
  return {
    found,
    dialect: replicas.some(({ lacksGtids }) => lacksGtids) ? withPositions(dialect) : dialect,
    account,
    isWaiting,
    replicas,
    reached,
  };
}

/** Returns the name of the server with its version. */
function requireVersion(variables: ReadonlyMap<string, string>, { name }: SqlDialect, { shown }: Address): string {
  const { title } = traitsOf(name);
  const number = (variables.get('version') ?? '').replace(/-.*/, '');
  if (!isAtLeast(number, LEAST[name]))
    throw new KvctlError('not_ready', `${shown}: expected ${title} ${LEAST[name]} or newer, got ${number}`);
  return `${title} ${number}`;
}

async function accountOf(connection: Connection): Promise<string> {
  const [{ user = '' } = {}] = await connection.query<{ user?: string }>('select current_user() as user');
  const at = user.lastIndexOf('@');
  return [user.slice(0, at), user.slice(at + 1)].map((part) => `'${part.replaceAll("'", "''")}'`).join('@');
}
