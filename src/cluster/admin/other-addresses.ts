/**
 * Finds the addresses through which an application could reach another server than the cluster, such as the developer's own database. An
 * address is a URL, or a host with its port.
 *
 * A value may contain a password, so the results name only the place of an address.
 */
import { relative } from 'node:path';
import { DESCRIPTORS } from '../../databases/traits.ts';
import { envFilePaths, readEnvFile } from '../../io/env-file.ts';
import { type EngineName, isEngine, type StoreName } from '../../store/api/store.ts';
import { HOST } from '../spec/node-plan.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { accessOf, type ConnectionVariables, isClusterAddress, isNodeVariable } from './application.ts';
import { type AssignmentFlaw, assignmentsOf } from './assigned-variables.ts';
import { type ClusterAssignments, clusterAssignments, type UrlAddress } from './cluster-assignments.ts';
import { type Definition, type HostAddress, hostAddresses } from './host-addresses.ts';

/** Matches `$NAME`, `${NAME}`, `${NAME:-default}`, and `${NAME#*END}`, which removes the beginning of the value up to END. */
const EXPANSION = /\$(?:(\w+)|\{(\w+)(?::?-[^}]{0,200}|#\*([@:/]{1,3}))?\})/g;

export interface SurveyedApplication {
  /** The stores whose addresses count. kvctl's own store and etcd are reached by HTTP, so they have no such addresses. */
  readonly stores: readonly StoreName[];
  /** The variables that kvctl sets for the application. */
  readonly variables: ConnectionVariables;
  /** The program and its arguments; empty if they are not known. */
  readonly command: readonly string[];
}

export interface AddressSurvey {
  /** The positions of the command's arguments that contain the URL of another server. The program has position 0. */
  readonly otherArguments: readonly number[];
  /** The variables in which the application would find the URL or the host of another server. */
  readonly otherVariables: readonly VariablePlace[];
  /** What points these variables to the cluster. */
  readonly assignments: ClusterAssignments;
  /** Those of the names in `assignments` that the user has assigned without effect. */
  readonly ignored: readonly { readonly name: string; readonly reason: IgnoredReason }[];
  /** The variables of the files, and other servers' addresses, that the user has emptied or assigned, so that no file may replace them. */
  readonly overriddenByUser: readonly string[];
  /** The files with another `DATABASE_URL` than the cluster's. That value takes effect only if a file is loaded over the environment. */
  readonly databaseUrlFiles: readonly string[];
}

export type VariablePlace = Pick<Definition, 'name' | 'file'>;

export type IgnoredReason = AssignmentFlaw | 'without_port' | 'empty_host';

/** Looks at the command, the environment and the `.env` files. As with dotenv by default, the environment wins over the files. */
export function surveyAddresses(state: ClusterState, { stores, variables, command }: SurveyedApplication): AddressSurvey {
  const engines = stores.filter(isEngine);
  const inCommand = assignmentsOf(command);
  const flawOf = (name: string): AssignmentFlaw | null => inCommand.get(name)?.flaw ?? null;
  const isAssigned = (name: string): boolean => inCommand.get(name)?.flaw === null;
  const isEmptied = (name: string): boolean => isAssigned(name) && inCommand.get(name)?.isEmpty === true;
  const inFiles = definitionsInFiles();
  const inEnvironment = Object.entries(process.env).map(([name, value = '']) => ({ name, value, file: null }));
  const defined = new Set([...inEnvironment, ...inFiles].map(({ name }) => name));
  const leadsElsewhere = (url: string): boolean => !isClusterAddress(state, expand(url, variables));

  // A variable such as the message of a commit in CI may mention a URL without being an address.
  const otherUrlsIn = (definitions: readonly Definition[]): (Definition & UrlAddress)[] =>
    definitions.flatMap((each) =>
      urlsIn(each.value, '^', engines)
        .filter(({ url }) => leadsElsewhere(url))
        .map(({ engine, scheme }) => ({ ...each, engine, scheme })),
    );
  const hostsIn = (definitions: readonly Definition[]): HostAddress[] => engines.flatMap((engine) => hostAddresses(definitions, engine));
  // The user decides where an assigned host or port leads, so it stands for that of the cluster. An empty one leads to the default.
  const isOtherHost = ({ definition: { name }, prefix, host, port, isPortInHost }: HostAddress): boolean => {
    const portName = isPortInHost ? name : `${prefix}_PORT`;
    if (isEmptied(name) || isEmptied(portName)) return true;
    const isHostSet = isAssigned(name) || Object.hasOwn(variables, name);
    const isPortSet = isAssigned(portName);
    return leadsElsewhere(`tcp://${isHostSet ? HOST : host}:${isPortSet ? state.nodes[0]?.port : port}`);
  };
  const addressNamesIn = (definitions: readonly Definition[]): ReadonlyMap<string, string> =>
    clusterAssignments(otherUrlsIn(definitions), hostsIn(definitions), defined).values;

  const inEffect = definitionsInEffect(inEnvironment, inFiles, variables);
  const urls = otherUrlsIn(inEffect.filter(({ name }) => !Object.hasOwn(variables, name) && !isNodeVariable(name) && !isAssigned(name)));
  const hosts = hostsIn(inEffect).filter(isOtherHost);
  const refused = new Set([...urls, ...hosts.map(({ definition }) => definition)]);
  const assignments = clusterAssignments(urls, hosts, defined);
  const reasonOf = (name: string): IgnoredReason | null => {
    const host = hosts.find(({ definition }) => definition.name === name);
    if (host === undefined || flawOf(name)) return flawOf(name);
    if (isEmptied(name)) return 'empty_host';
    if (isAssigned(name)) return flawOf(`${host.prefix}_PORT`) ? null : 'without_port';
    return process.env[name] === '' ? 'empty_host' : null;
  };

  // A variable that is merely in the environment too, such as NODE_ENV, may still be changed by the user's Makefile.
  const [addressesOfFiles, addressesOfEnvironment] = [addressNamesIn(inFiles), addressNamesIn(inEnvironment)];
  const overridden = [
    ...inFiles.filter(({ name }) => isAssigned(name) || process.env[name] === '' || (name in process.env && addressesOfFiles.has(name))),
    ...inEnvironment.filter(({ name }) => isAssigned(name) && addressesOfEnvironment.has(name)),
  ];
  const databaseUrls = inFiles.filter(({ name, value }) => name === 'DATABASE_URL' && value !== '' && leadsElsewhere(value));
  const hasOtherUrl = (argument: string): boolean => urlsIn(argument, '(?<![\\w+])', engines).some(({ url }) => leadsElsewhere(url));
  return {
    otherArguments: [...command.keys()].filter((position) => hasOtherUrl(command[position] as string)),
    otherVariables: Array.from(refused, ({ name, file }) => ({ name, file })),
    assignments,
    ignored: [...assignments.values.keys()].flatMap((name) => {
      const reason = reasonOf(name);
      return reason === null ? [] : [{ name, reason }];
    }),
    overriddenByUser: overridden.map(({ name }) => name),
    databaseUrlFiles: databaseUrls.map(({ file }) => file),
  };
}

/** Returns the definitions that the application may use. A host that the user has emptied does not hide that of a file. */
function definitionsInEffect(
  inEnvironment: readonly Definition[],
  inFiles: readonly Definition[],
  variables: ConnectionVariables,
): Definition[] {
  const all = [...inEnvironment, ...inFiles];
  // Without MYSQL_PORT, a MYSQL_HOST of the shell or beside MYSQL_TCP_PORT is for the database's own tools, and kvctl replaces both.
  const isForTools = ({ name, file }: Definition): boolean => {
    if (!name.endsWith('_HOST') || !Object.hasOwn(variables, name)) return false;
    const hasBeside = (ending: string): boolean => all.some((each) => each.file === file && each.name === name.replace(/HOST$/, ending));
    return !hasBeside('PORT') && (file === null || hasBeside('TCP_PORT'));
  };
  const isEmptiedHost = ({ name, value }: Definition): boolean => name.endsWith('_HOST') && value === '';
  // `kvctl env` advises the value `-` to hide a variable.
  const winners = inEnvironment.filter((each) => each.value === '-' || !(isForTools(each) || isEmptiedHost(each)));
  return [...winners, ...inFiles.filter((each) => !isForTools(each) && !winners.some(({ name }) => name === each.name))];
}

/**
 * Returns the URLs of these databases in the text. Frameworks append their driver to a scheme, as in `mysql2://` and
 * `postgresql+psycopg2://`. A scheme alone, as in `--database postgres://`, names no server.
 *
 * @param before the source of a regular expression for what precedes a URL
 */
function urlsIn(text: string, before: string, engines: readonly EngineName[]): { engine: EngineName; scheme: string; url: string }[] {
  return engines.flatMap((engine) => {
    const access = accessOf(engine);
    if (access === null) return [];
    const names = [...Object.keys(DESCRIPTORS[engine].url.schemes), ...(access.frameworkSchemes ?? [])].join('|').replaceAll(':', '');
    const pattern = new RegExp(`${before}((?:jdbc:)?(?:${names})\\d?(?:\\+\\w{1,40})?)(://[^\\s'";]+)`, 'gi');
    return Array.from(text.matchAll(pattern), ([, scheme = '', rest]) => ({ engine, scheme, url: `tcp${rest}` }));
  });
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

function definitionsInFiles(): (Definition & { readonly file: string })[] {
  const directory = process.cwd();
  return envFilePaths(directory).flatMap((path) =>
    Array.from(readEnvFile(path), ([name, value]) => ({ name, value, file: relative(directory, path) })),
  );
}
