/**
 * Finds the addresses through which an application could reach another server than the cluster, such as the developer's own database. An
 * address is a URL, a connection string, a socket, or a host with its port.
 *
 * A value may contain a password, so the results name only the place of an address.
 */
import { relative } from 'node:path';
import { isClusterAddress } from '../../../cluster/inspect/cluster-address.ts';
import { HOST } from '../../../cluster/spec/node-plan.ts';
import type { ClusterState } from '../../../cluster/state/cluster-state.ts';
import { type EngineName, isEngine, type StoreName } from '../../../store/api/store.ts';
import { accessOf } from '../engines/access.ts';
import { isForReplica, parseName, siblingName } from './address-names.ts';
import type { Definition, Project, Variable } from './address-relatives.ts';
import { urlsIn } from './address-values.ts';
import { type Address, addressesOf, type Host, loginsOf } from './address-variables.ts';
import { type AssignmentFlaw, assignmentsOf } from './assigned-variables.ts';
import { type ClusterAssignments, clusterAssignments } from './cluster-assignments.ts';
import { type ConnectionVariables, isNodeVariable } from './connection-variables.ts';
import { envFilePaths, readEnvFile } from './env-file.ts';

/** Matches `$NAME`, `${NAME}`, `${NAME:-default}`, and `${NAME#*END}`, which removes the beginning of the value up to END. */
const EXPANSION = /\$(?:(\w+)|\{(\w+)(?::?-[^}]{0,200}|#\*([@:/]{1,3}))?\})/g;

export interface SurveyedApplication {
  /** The stores whose addresses count. kvctl's own store and etcd are reached by HTTP, so they have no such addresses. */
  readonly stores: readonly StoreName[];
  /** The variables that kvctl sets for the application. */
  readonly variables: ConnectionVariables;
  /** The program and its arguments; empty if they are not known. */
  readonly command: readonly string[];
  /** The variables that the user has meant for another server. */
  readonly kept: readonly string[];
}

export interface AddressSurvey {
  /** The positions of the command's arguments that contain the URL of another server. The program has position 0. */
  readonly otherArguments: readonly number[];
  /** The variables in which the application would find the address of another server. */
  readonly otherVariables: readonly VariablePlace[];
  /** What points these variables to the cluster. */
  readonly assignments: ClusterAssignments;
  /** Those of these variables, and of the names in `assignments`, that the user has assigned without effect. */
  readonly ignored: readonly { readonly name: string; readonly reason: IgnoredReason }[];
  /** The variables of the files, and other servers' addresses, that the user has emptied or assigned, so that no file may replace them. */
  readonly overriddenByUser: readonly string[];
  /**
   * What a command may have used in place of each of kvctl's URLs: the addresses of other servers in the files, or else their logins. They
   * take effect if a file is loaded over the environment, or if the address is in the application's code.
   */
  readonly substitutes: Readonly<Record<'DATABASE_URL' | 'REPLICA_DATABASE_URL', readonly VariablePlace[]>>;
}

export type VariablePlace = Pick<Definition, 'name' | 'file'>;

export type IgnoredReason = AssignmentFlaw | 'without_port' | 'empty_host' | 'empty_socket';

/** Looks at the command, the environment and the `.env` files. As with dotenv by default, the environment wins over the files. */
export function surveyAddresses(state: ClusterState, { stores, variables, command, kept }: SurveyedApplication): AddressSurvey {
  const engines = stores.filter(isEngine).filter((engine) => accessOf(engine) !== null);
  const inCommand = assignmentsOf(command);
  const flawOf = (name: string): AssignmentFlaw | null => inCommand.get(name)?.flaw ?? null;
  const isAssigned = (name: string): boolean => inCommand.get(name)?.flaw === null;
  const isEmptied = (name: string): boolean => isAssigned(name) && inCommand.get(name)?.isEmpty === true;
  const isEmpty = (name: string): boolean => (isAssigned(name) ? isEmptied(name) : process.env[name] === '');
  const isSetByKvctl = (name: string): boolean => Object.hasOwn(variables, name);
  const leadsElsewhere = (url: string): boolean => !isClusterAddress(state, expand(url, variables));

  const read = (each: Definition): Variable[] =>
    isNodeVariable(each.name) ? [] : [{ ...each, ...parseName(each.name), value: expand(each.value, variables) }];
  const inFiles = definitionsInFiles().flatMap(read);
  const inEnvironment = Object.entries(process.env).flatMap(([name, value = '']) => read({ name, value, file: null }));
  const names = { assigned: new Set([...inCommand.keys()].filter(isAssigned)), kept: new Set(kept) };
  const projectsOf = (some: readonly Variable[]): Project[] => engines.map((engine) => ({ engine, variables: some, ...names }));

  // The user decides where an assigned host or port leads, so it stands for that of the cluster. An empty one leads to the default.
  const isOtherHost = (each: Host): boolean => {
    const { name, host, ports } = each;
    const portName = portNameOf(each);
    if (isEmptied(name) || isEmptied(portName)) return true;
    const hostInEffect = isAssigned(name) || isSetByKvctl(name) ? HOST : host;
    return ports.some((port) => leadsElsewhere(`tcp://${hostInEffect}:${isAssigned(portName) ? state.nodes[0]?.port : port}`));
  };
  const isRefused = (address: Address): boolean => {
    const { name } = address.variable;
    if ('url' in address) return !isSetByKvctl(name) && !isAssigned(name) && !isEmpty(name) && leadsElsewhere(address.url);
    if (address.form === 'host') return isOtherHost(address.host);
    return isEmpty(name) ? isOtherHost(address.host) : !isAssigned(name);
  };
  const inEffect = variablesInEffect(inEnvironment, inFiles, variables, engines);
  const refused = projectsOf(inEffect).flatMap(addressesOf).filter(isRefused);
  refused.sort((a, b) => inEffect.indexOf(a.variable) - inEffect.indexOf(b.variable));
  const assignments = clusterAssignments(refused);
  const reasonOf = (name: string): IgnoredReason | null => {
    const address = refused.find(({ variable }) => variable.name === name);
    if (address === undefined || 'url' in address || flawOf(name)) return flawOf(name);
    if (isEmpty(name)) return address.form === 'host' ? 'empty_host' : 'empty_socket';
    return isAssigned(name) && !flawOf(portNameOf(address.host)) ? 'without_port' : null;
  };

  // A file that is loaded over the environment takes from it only what the file lacks.
  const fileProjects = projectsOf([...inFiles, ...inEnvironment.filter(({ name }) => !inFiles.some((each) => each.name === name))]);
  const fileAddresses = fileProjects.flatMap(addressesOf).filter(({ variable }) => variable.file !== null);
  const isOtherAsWritten = (address: Address): boolean =>
    'url' in address
      ? leadsElsewhere(address.url)
      : address.form === 'socket' || address.host.ports.some((port) => leadsElsewhere(`tcp://${address.host.host}:${port}`));
  const databaseUrls = inFiles.filter(({ name, value }) => name === 'DATABASE_URL' && value !== '' && leadsElsewhere(value));
  const otherInFiles = [...databaseUrls, ...fileAddresses.filter(isOtherAsWritten).map(({ variable }) => variable)];
  const logins = fileProjects.flatMap(loginsOf).filter(({ file }) => file !== null);

  // A variable that is merely in the environment too, such as NODE_ENV, may still be changed by the user's Makefile.
  const [ofFiles, ofEnvironment] = [namesIn(fileAddresses), namesIn(projectsOf(inEnvironment).flatMap(addressesOf))];
  const overridden = [
    ...inFiles.filter(({ name }) => isAssigned(name) || process.env[name] === '' || (name in process.env && ofFiles.has(name))),
    ...inEnvironment.filter(({ name }) => isAssigned(name) && ofEnvironment.has(name)),
  ];
  const hasOtherUrl = (argument: string): boolean =>
    engines.some((engine) => urlsIn(argument, '(?<![\\w+])', engine).some(({ url }) => leadsElsewhere(url)));
  return {
    otherArguments: [...command.keys()].filter((position) => hasOtherUrl(command[position] as string)),
    otherVariables: placesOf(refused.map(({ variable }) => variable)),
    assignments,
    ignored: [...namesIn(refused)].flatMap((name) => {
      const reason = reasonOf(name);
      return reason === null ? [] : [{ name, reason }];
    }),
    overriddenByUser: overridden.map(({ name }) => name),
    substitutes: {
      DATABASE_URL: placesOf(otherInFiles.length > 0 ? otherInFiles : logins),
      REPLICA_DATABASE_URL: placesOf(otherInFiles.filter(({ name }) => name === 'DATABASE_URL' || isForReplica(name))),
    },
  };
}

/** Returns the variable that gives the host its port. */
function portNameOf({ name, isPortInHost, portName }: Host): string {
  return isPortInHost ? name : (portName ?? siblingName(name, 'PORT'));
}

/** Returns the names of the addresses, of their ports and of their logins. */
function namesIn(addresses: readonly Address[]): ReadonlySet<string> {
  const { values, unwritten } = clusterAssignments(addresses);
  return new Set([...values.keys(), ...unwritten]);
}

function placesOf(variables: readonly Variable[]): VariablePlace[] {
  return Array.from(new Set(variables), ({ name, file }) => ({ name, file }));
}

/** Returns the variables that the application may use. A host or socket that the user has emptied does not hide that of a file. */
function variablesInEffect(
  inEnvironment: readonly Variable[],
  inFiles: readonly Variable[],
  variables: ConnectionVariables,
  engines: readonly EngineName[],
): Variable[] {
  const all = [...inEnvironment, ...inFiles];
  const ofTools = engines.flatMap((engine) =>
    Object.keys(accessOf(engine)?.variablesOf({ host: '', port: 0, user: '', password: '' }) ?? {}),
  );
  // The variables of the database's own tools, such as PGHOST with PGPORT, are replaced together, and say nothing about the project in a
  // shell. Applications also read MYSQL_HOST, so that is for the tools only without MYSQL_PORT, and in a shell or beside MYSQL_TCP_PORT.
  const isForTools = ({ name, file, meaning }: Variable): boolean => {
    if (!ofTools.includes(name)) return false;
    const isReplaced = Object.hasOwn(variables, name);
    if (meaning !== 'host' || ofTools.includes(siblingName(name, 'PORT'))) return isReplaced || file === null;
    const hasBeside = (ending: string): boolean => all.some((each) => each.file === file && each.name === name.replace(/HOST$/, ending));
    return isReplaced && !hasBeside('PORT') && (file === null || hasBeside('TCP_PORT'));
  };
  const isEmptiedHost = ({ meaning, value }: Variable): boolean => (meaning === 'host' || meaning === 'socket') && value === '';
  // `kvctl env` advises the value `-` to hide a variable.
  const winners = inEnvironment.filter((each) => each.value === '-' || !(isForTools(each) || isEmptiedHost(each)));
  return [...winners, ...inFiles.filter((each) => !isForTools(each) && !winners.some(({ name }) => name === each.name))];
}

/** Inserts kvctl's variables as a shell or dotenv-expand will, as in `jdbc:postgresql://${DATABASE_URL#*@}`. Other variables stay. */
function expand(text: string, variables: ConnectionVariables): string {
  return text.replaceAll(EXPANSION, (whole: string, plain?: string, braced?: string, end?: string) => {
    const name = plain ?? braced ?? '';
    if (!Object.hasOwn(variables, name)) return whole;
    const value = variables[name] as string;
    return end !== undefined && value.includes(end) ? value.slice(value.indexOf(end) + end.length) : value;
  });
}

function definitionsInFiles(): Definition[] {
  const directory = process.cwd();
  return envFilePaths(directory).flatMap((path) =>
    Array.from(readEnvFile(path), ([name, value]) => ({ name, value, file: relative(directory, path) })),
  );
}
