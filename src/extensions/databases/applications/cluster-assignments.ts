/**
 * Chooses the assignments that point a project's variables to the cluster. Their values are text for a POSIX shell, within double quotes.
 * They refer to kvctl's variables, and contain nothing of the project's values except the scheme of a URL.
 */

import type { EngineName } from '../../../store/api/store.ts';
import { DESCRIPTORS } from '../../../traits/traits.ts';
import { accessOf } from '../engines/access.ts';
import { isForReplica, LOGIN_PARTS, siblingName } from './address-names.ts';
import type { Address, Host } from './address-variables.ts';
import { PART_VARIABLES } from './connection-variables.ts';

export interface ClusterAssignments {
  /** The value for each name. */
  readonly values: ReadonlyMap<string, string>;
  /** The addresses among the names, by the server that they get. */
  readonly toPrimary: readonly string[];
  readonly toReplica: readonly string[];
  /** The addresses for which kvctl knows no value. */
  readonly unwritten: readonly string[];
  /** The ports among the names for which the project has no variable yet, and whose hosts have no other port. */
  readonly newPorts: readonly string[];
  /** The new ports of replicas whose hosts share the port of the primary. */
  readonly newReplicaPorts: readonly string[];
  /** The parts of the login that the hosts need, and for which the project has no variable. */
  readonly lacking: readonly ('user' | 'password')[];
  /** True if the project sends a password without a user, which the database takes for that of its administrator. */
  readonly needsAdmin: boolean;
}

export function clusterAssignments(addresses: readonly Address[]): ClusterAssignments {
  const values = new Map(addresses.flatMap(assignmentsFor));
  const written = addresses.filter(({ variable }) => values.has(variable.name));
  const hosts = written.flatMap((address) => ('host' in address ? [address.host] : []));
  const names = [...new Set(written.map((address) => ('host' in address ? address.host : address.variable).name))];
  const newPortsOf = (some: readonly Host[]): string[] => [...new Set(some.flatMap((host) => newPortOf(host) ?? []))];
  // The host of a replica often shares the login of the primary.
  const lacks = (part: 'user' | 'password'): boolean => hosts.length > 0 && hosts.every(({ login }) => login[part].length === 0);
  const needsAdmin = lacks('user') && !lacks('password') && written.every(({ engine }) => DESCRIPTORS[engine].url.hasLonePassword);
  return {
    values,
    toPrimary: names.filter((name) => !isForReplica(name)),
    toReplica: names.filter(isForReplica),
    unwritten: [...new Set(addresses.map(({ variable }) => variable.name).filter((name) => !values.has(name)))],
    newPorts: newPortsOf(hosts.filter(({ portName }) => portName === null)),
    newReplicaPorts: newPortsOf(hosts.filter(({ portName }) => portName !== null)),
    lacking: needsAdmin ? [] : (['user', 'password'] as const).filter(lacks),
    needsAdmin,
  };
}

function assignmentsFor(address: Address): [string, string][] {
  const { name } = address.variable;
  const { host, user, password, database } = PART_VARIABLES;
  switch (address.form) {
    case 'url':
      return [[name, urlValue(address.engine, name, address.scheme)]];
    case 'keywords':
      return [[name, `host=$${host} port=${portValue(name)} user=$${user} password=$${password} dbname=$${database}`]];
    case 'host':
      return hostAssignments(address.host);
    case 'socket':
      // A client with neither a socket nor a host uses the default server of this machine.
      return address.host.isDefined ? [...hostAssignments(address.host), [name, '']] : [];
    case 'unknown':
      return [];
  }
}

function hostAssignments(host: Host): [string, string][] {
  const { name, isPortInHost, portName, login } = host;
  const ports = [portName, newPortOf(host)].filter((port) => port !== null);
  return [
    [name, `$${PART_VARIABLES.host}${isPortInHost ? `:${portValue(name)}` : ''}`],
    ...ports.map((port): [string, string] => [port, portValue(port)]),
    ...LOGIN_PARTS.flatMap((part) => login[part].map((each): [string, string] => [each, `$${PART_VARIABLES[part]}`])),
  ];
}

/**
 * The cluster's host with the default port is the developer's own server, so a host never goes without a port. Only the port tells the
 * replica from the primary, so a replica needs one of its own.
 */
function newPortOf({ name, isPortInHost, portName }: Host): string | null {
  const hasPort = isPortInHost || (portName !== null && isForReplica(portName) === isForReplica(name));
  return hasPort ? null : siblingName(name, 'PORT');
}

function portValue(name: string): string {
  return `$${isForReplica(name) ? PART_VARIABLES.replicaPort : PART_VARIABLES.port}`;
}

function urlValue(engine: EngineName, name: string, scheme: string): string {
  const { host, database, user, password } = PART_VARIABLES;
  // JDBC takes no login before the host.
  if (/^jdbc:/i.test(scheme)) return `${scheme}://$${host}:${portValue(name)}/$${database}?user=$${user}&password=$${password}`;
  const variable = isForReplica(name) ? 'REPLICA_DATABASE_URL' : 'DATABASE_URL';
  // The cluster has no encryption, so `rediss:` cannot stay.
  const isEncrypted = DESCRIPTORS[engine].url.schemes[`${scheme.toLowerCase()}:`] === true;
  return isEncrypted || scheme === accessOf(engine)?.scheme ? `$${variable}` : `${scheme}:\${${variable}#*:}`;
}
