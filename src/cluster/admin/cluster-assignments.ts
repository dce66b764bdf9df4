/**
 * Chooses the assignments that point a project's variables to the cluster. Their values are text for a POSIX shell, within double quotes.
 * They refer to kvctl's variables, and contain nothing of the project's values except the scheme of a URL.
 */
import { DESCRIPTORS } from '../../databases/traits.ts';
import type { EngineName } from '../../store/api/store.ts';
import { accessOf, PART_VARIABLES } from './application.ts';
import type { HostAddress } from './host-addresses.ts';

export interface UrlAddress {
  readonly engine: EngineName;
  readonly name: string;
  /** What precedes `://`, as in `jdbc:postgresql` or `mysql+pymysql`. */
  readonly scheme: string;
}

export type LoginPart = 'user' | 'password';

export interface ClusterAssignments {
  /** The value for each name. */
  readonly values: ReadonlyMap<string, string>;
  /** The ports among the names for which the project has no variable yet. */
  readonly newPorts: readonly string[];
  /** The parts of the login that the hosts need, and for which the project has no variable. */
  readonly lacking: readonly LoginPart[];
  /** True if the project sends a password without a user, which the database takes for that of its administrator. */
  readonly needsAdmin: boolean;
}

/** The endings that follow the prefix of a host. */
const ENDINGS = {
  user: ['USER', 'USERNAME'],
  password: ['PASSWORD', 'PASS', 'PASSWD', 'PWD'],
  database: ['DATABASE', 'DB', 'NAME', 'DBNAME', 'DB_NAME', 'DATABASE_NAME'],
} as const;

/** @param defined the names of all variables of the project */
export function clusterAssignments(
  urls: readonly UrlAddress[],
  hosts: readonly HostAddress[],
  defined: ReadonlySet<string>,
): ClusterAssignments {
  const namesOf = ({ prefix }: HostAddress, part: keyof typeof ENDINGS): string[] =>
    ENDINGS[part].map((ending) => `${prefix}_${ending}`).filter((name) => defined.has(name));
  const values = new Map(urls.map((url) => [url.name, urlValue(url)]));
  const newPorts = new Set<string>();
  for (const host of hosts) {
    const portName = `${host.prefix}_PORT`;
    values.set(host.definition.name, `$${PART_VARIABLES.host}${host.isPortInHost ? `:${portValue(host.prefix)}` : ''}`);
    // The cluster's host with the default port is the developer's own server, so a host never goes without a port.
    if (!host.isPortInHost && !defined.has(portName)) newPorts.add(portName);
    if (!host.isPortInHost || defined.has(portName)) values.set(portName, portValue(host.prefix));
    for (const part of ['user', 'password', 'database'] as const)
      for (const name of namesOf(host, part)) values.set(name, `$${PART_VARIABLES[part]}`);
  }
  // The host of a replica often shares the login of the primary.
  const lacks = (part: LoginPart): boolean => hosts.length > 0 && hosts.every((host) => namesOf(host, part).length === 0);
  const needsAdmin = lacks('user') && !lacks('password') && hosts.every(({ engine }) => DESCRIPTORS[engine].url.hasLonePassword);
  return { values, newPorts: [...newPorts], lacking: needsAdmin ? [] : (['user', 'password'] as const).filter(lacks), needsAdmin };
}

/** Only whole words count, so THREAD_URL and READ_WRITE_URL get the primary. */
function isForReplica(name: string): boolean {
  return /(?:^|_)(?:READ(?:ER|ONLY)?|(?:READ)?REPLICAS?)\d{0,3}(?:_|$)/i.test(name) && !/WRITE/i.test(name);
}

function portValue(name: string): string {
  return `$${isForReplica(name) ? PART_VARIABLES.replicaPort : PART_VARIABLES.port}`;
}

function urlValue({ engine, name, scheme }: UrlAddress): string {
  const { host, database, user, password } = PART_VARIABLES;
  // JDBC takes no login before the host.
  if (/^jdbc:/i.test(scheme)) return `${scheme}://$${host}:${portValue(name)}/$${database}?user=$${user}&password=$${password}`;
  const variable = isForReplica(name) ? 'REPLICA_DATABASE_URL' : 'DATABASE_URL';
  // The cluster has no encryption, so `rediss:` cannot stay.
  const isEncrypted = DESCRIPTORS[engine].url.schemes[`${scheme.toLowerCase()}:`] === true;
  return isEncrypted || scheme === accessOf(engine)?.scheme ? `$${variable}` : `${scheme}:\${${variable}#*:}`;
}
