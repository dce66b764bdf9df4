/**
 * Finds the URLs through which an application could reach another server than the cluster, such as the developer's own database.
 *
 * A URL may contain a password, so the results name only the place of a URL.
 */
import { relative } from 'node:path';
import { DESCRIPTORS } from '../../databases/traits.ts';
import { envFilePaths, readEnvFile } from '../../io/env-file.ts';
import { isEngine } from '../../store/api/store.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { accessOf, type ConnectionVariables, isClusterAddress } from './application.ts';
import { assignedVariables } from './assigned-variables.ts';

/** Matches `$NAME`, `${NAME}`, `${NAME:-default}`, and `${NAME#*END}`, which removes the beginning of the value up to END. */
const EXPANSION = /\$(?:(\w+)|\{(\w+)(?::?-[^}]{0,200}|#\*([@:/]{1,3}))?\})/g;

export interface OtherAddresses {
  /** The positions of the command's arguments that contain such a URL. The program has position 0. */
  readonly argumentPositions: readonly number[];
  /** The variables whose value is such a URL. */
  readonly variables: readonly VariablePlace[];
}

export interface VariablePlace {
  readonly name: string;
  /** Relative to the working directory; null for a variable of the environment. */
  readonly file: string | null;
}

/**
 * Returns the places of the URLs that have a scheme of the cluster's database, but do not lead to the cluster.
 * @param replaced the variables that kvctl sets for the application
 * @param command the program and its arguments; empty if they are not known
 */
export function findOtherAddresses(state: ClusterState, replaced: ConnectionVariables, command: readonly string[]): OtherAddresses {
  const { store } = state.spec;
  // An application reaches kvctl's own store and etcd by HTTP, so they have no database URL to look for.
  const access = accessOf(store);
  if (!isEngine(store) || access === null) return { argumentPositions: [], variables: [] };
  const url = urlPattern([...Object.keys(DESCRIPTORS[store].url.schemes), ...(access.frameworkSchemes ?? [])]);
  const leadsElsewhere = (found: string): boolean => !isClusterAddress(state, expand(found, replaced));

  const argumentPositions: number[] = [];
  const urlInText = new RegExp(`(?<![\\w+])(${url})`, 'gi');
  for (const [position, argument] of command.entries()) {
    if (captures(argument, urlInText).some(leadsElsewhere)) argumentPositions.push(position);
  }

  // Other variables, such as the message of a commit in CI, may mention a URL without being an address.
  const urlAsValue = new RegExp(`^(?:jdbc:)?(${url})`, 'gi');
  const assigned = assignedVariables(command);
  const variables: VariablePlace[] = [];
  for (const { name, value, file } of applicationVariables()) {
    // The application does not see the present value if kvctl or the command itself sets the variable.
    const isOverridden = Object.hasOwn(replaced, name) || assigned.includes(name);
    if (isOverridden) continue;
    if (captures(value, urlAsValue).some(leadsElsewhere)) variables.push({ name, file });
  }
  return { argumentPositions, variables };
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
function urlPattern(schemes: readonly string[]): string {
  const names = schemes.map((scheme) => scheme.replace(':', ''));
  return `(?:${names.join('|')})\\d?(?:\\+\\w{1,40})?://[^\\s'";]+`;
}

/** Returns the variables that an application sees if it loads the files as dotenv does by default: the environment wins. */
function applicationVariables(): (VariablePlace & { readonly value: string })[] {
  const variables: (VariablePlace & { readonly value: string })[] = [];
  for (const [name, value = ''] of Object.entries(process.env)) variables.push({ name, value, file: null });
  for (const path of envFilePaths(process.cwd())) {
    const file = relative(process.cwd(), path);
    for (const [name, value] of readEnvFile(path)) {
      if (!Object.hasOwn(process.env, name)) variables.push({ name, value, file });
    }
  }
  return variables;
}

/** Returns the first group of each match. */
function captures(text: string, pattern: RegExp): string[] {
  return Array.from(text.matchAll(pattern), ([, group = '']) => group);
}
