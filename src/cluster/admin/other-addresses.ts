/**
 * Finds the URLs through which an application could reach another server than the cluster, such as the developer's own database.
 *
 * A URL may contain a password, so the results name only the place of a URL.
 */
import { relative } from 'node:path';
import { DESCRIPTORS } from '../../databases/traits.ts';
import { envFilePaths, readEnvFile } from '../../io/env-file.ts';
import { isEngine, type StoreName } from '../../store/api/store.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { accessOf, type ConnectionVariables, isClusterAddress, isNodeVariable } from './application.ts';
import { assignedVariables } from './assigned-variables.ts';

/** Matches `$NAME`, `${NAME}`, `${NAME:-default}`, and `${NAME#*END}`, which removes the beginning of the value up to END. */
const EXPANSION = /\$(?:(\w+)|\{(\w+)(?::?-[^}]{0,200}|#\*([@:/]{1,3}))?\})/g;

export interface SurveyedApplication {
  /** The stores whose URLs count. kvctl's own store and etcd are reached by HTTP, so they have no such URLs. */
  readonly stores: readonly StoreName[];
  /** The variables that kvctl sets for the application. */
  readonly variables: ConnectionVariables;
  /** The program and its arguments; empty if they are not known. */
  readonly command: readonly string[];
}

export interface AddressSurvey {
  /** The positions of the command's arguments that contain the URL of another server. The program has position 0. */
  readonly otherArguments: readonly number[];
  /** The variables in which the application would find the URL of another server. */
  readonly otherVariables: readonly VariablePlace[];
  /** The variables of the files, and other servers' URLs, that the user has emptied or assigned, so that no file may replace them. */
  readonly overriddenByUser: readonly string[];
  /** The files with another `DATABASE_URL` than the cluster's. That value takes effect only if a file is loaded over the environment. */
  readonly databaseUrlFiles: readonly string[];
}

export interface VariablePlace {
  readonly name: string;
  /** Relative to the working directory; null for a variable of the environment. */
  readonly file: string | null;
}

interface Definition extends VariablePlace {
  readonly value: string;
}

/** Looks at the command, the environment and the `.env` files. As with dotenv by default, the environment wins over the files. */
export function surveyAddresses(state: ClusterState, { stores, variables, command }: SurveyedApplication): AddressSurvey {
  const urls = stores.flatMap(schemesOf).map(urlPattern);
  const leadsElsewhere = (url: string): boolean => !isClusterAddress(state, expand(url, variables));
  const hasOtherUrl = (text: string, before: string): boolean =>
    urls.some((url) => captures(text, new RegExp(`${before}(${url})`, 'gi')).some(leadsElsewhere));
  // A variable such as the message of a commit in CI may mention a URL without being an address.
  const isOtherUrl = ({ value }: Definition): boolean => hasOtherUrl(value, '^(?:jdbc:)?');

  const assigned = assignedVariables(command);
  const isReplaced = ({ name }: Definition): boolean => Object.hasOwn(variables, name) || isNodeVariable(name) || assigned.includes(name);
  const isInEnvironment = ({ name }: Definition): boolean => Object.hasOwn(process.env, name);
  // A variable that is merely in the environment too, such as NODE_ENV, may still be changed by the user's Makefile.
  const isOverriddenByUser = (each: Definition): boolean =>
    assigned.includes(each.name) || process.env[each.name] === '' || (isInEnvironment(each) && isOtherUrl(each));

  const inFiles = definitionsInFiles();
  const inEnvironment = Object.entries(process.env).map(([name, value = '']) => ({ name, value, file: null }));
  const inEffect = [...inEnvironment, ...inFiles.filter((each) => !isInEnvironment(each))].filter((each) => !isReplaced(each));
  const reassigned = inEnvironment.filter((each) => assigned.includes(each.name) && isOtherUrl(each));
  const databaseUrls = inFiles.filter(({ name, value }) => name === 'DATABASE_URL' && value !== '' && leadsElsewhere(value));
  return {
    otherArguments: [...command.keys()].filter((position) => hasOtherUrl(command[position] as string, '(?<![\\w+])')),
    otherVariables: inEffect.filter(isOtherUrl).map(({ name, file }) => ({ name, file })),
    overriddenByUser: [...inFiles.filter(isOverriddenByUser), ...reassigned].map(({ name }) => name),
    databaseUrlFiles: databaseUrls.map(({ file }) => file),
  };
}

function schemesOf(store: StoreName): string[] {
  const access = accessOf(store);
  if (!isEngine(store) || access === null) return [];
  return [...Object.keys(DESCRIPTORS[store].url.schemes), ...(access.frameworkSchemes ?? [])];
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

/**
 * Returns the source of a regular expression for a URL. Frameworks append their driver to a scheme, as in `mysql2://` and
 * `postgresql+psycopg2://`. A scheme alone, as in `--database postgres://`, names no server.
 */
function urlPattern(scheme: string): string {
  return `${scheme.replace(':', '')}\\d?(?:\\+\\w{1,40})?://[^\\s'";]+`;
}

function definitionsInFiles(): (Definition & { readonly file: string })[] {
  const directory = process.cwd();
  return envFilePaths(directory).flatMap((path) =>
    Array.from(readEnvFile(path), ([name, value]) => ({ name, value, file: relative(directory, path) })),
  );
}

/** Returns the first group of each match. */
function captures(text: string, pattern: RegExp): string[] {
  return Array.from(text.matchAll(pattern), ([, group = '']) => group);
}
