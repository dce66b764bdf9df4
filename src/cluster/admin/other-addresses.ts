/**
 * Finds the URLs through which an application could reach another server than the cluster, such as the developer's own database.
 *
 * A URL may contain a password, so the results name only the place of a URL.
 */
import { resolve } from 'node:path';
import { DESCRIPTORS } from '../../databases/traits.ts';
import { readEnvFile } from '../../io/env-file.ts';
import { isEngine } from '../../store/api/store.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { accessOf, isClusterAddress } from './application.ts';

/** The files of the working directory that test frameworks load. */
const ENV_FILES = ['.env', '.env.test'];

/** Matches `NAME=` at the beginning of a word, as in `env NAME=1`, `make NAME=1` or `sh -c 'export NAME=1; …'`. */
const ASSIGNMENT = /(?<![^\s;&|('"])([A-Za-z_]\w*)=/g;

/** Matches `$NAME` and `${NAME`. */
const EXPANSION = /\$\{?(\w+)/g;

export interface OtherAddresses {
  /** The positions of the command's arguments that contain such a URL. The program has position 0. */
  readonly argumentPositions: readonly number[];
  /** The variables whose value is such a URL. */
  readonly variables: readonly VariablePlace[];
}

export interface VariablePlace {
  readonly name: string;
  /** Null for a variable of the environment. */
  readonly file: string | null;
}

/**
 * Returns the places of the URLs that have a scheme of the cluster's database, but do not lead to the cluster.
 * @param replacedVariables the variables that kvctl sets for the application
 * @param command the program and its arguments; empty if they are not known
 */
export function findOtherAddresses(state: ClusterState, replacedVariables: readonly string[], command: readonly string[]): OtherAddresses {
  const { store } = state.spec;
  // An application reaches kvctl's own store and etcd by HTTP, so they have no database URL to look for.
  if (!isEngine(store) || accessOf(store) === null) return { argumentPositions: [], variables: [] };
  const url = urlPattern(Object.keys(DESCRIPTORS[store].url.schemes));

  const leadsElsewhere = (found: string): boolean => {
    // A shell completes `jdbc:postgresql://${DATABASE_URL#*@}` only after kvctl has set the variable.
    const expandedVariables = captures(found, EXPANSION);
    if (expandedVariables.some((name) => replacedVariables.includes(name))) return false;
    return !isClusterAddress(state, found);
  };

  const argumentPositions: number[] = [];
  const urlInText = new RegExp(`(?<![\\w+])(${url})`, 'gi');
  for (const [position, argument] of command.entries()) {
    if (captures(argument, urlInText).some(leadsElsewhere)) argumentPositions.push(position);
  }

  // Other variables, such as the message of a commit in CI, may mention a URL without being an address.
  const urlAsValue = new RegExp(`^(?:jdbc:)?(${url})`, 'gi');
  const assignedVariables = command.flatMap((argument) => captures(argument, ASSIGNMENT));
  const variables: VariablePlace[] = [];
  for (const { name, value, file } of applicationVariables()) {
    // The application does not see the present value if kvctl or the command itself sets the variable.
    const isOverridden = replacedVariables.includes(name) || assignedVariables.includes(name);
    if (isOverridden) continue;
    if (captures(value, urlAsValue).some(leadsElsewhere)) variables.push({ name, file });
  }
  return { argumentPositions, variables };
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
  for (const file of ENV_FILES) {
    for (const [name, value] of readEnvFile(resolve(file))) {
      if (!Object.hasOwn(process.env, name)) variables.push({ name, value, file });
    }
  }
  return variables;
}

/** Returns the first group of each match. */
function captures(text: string, pattern: RegExp): string[] {
  return Array.from(text.matchAll(pattern), ([, group = '']) => group);
}
