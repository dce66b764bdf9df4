/** The messages of `exec` and `env` about another server than the cluster. A URL may have a password, so none contains a URL. */
import type { AddressSurvey, VariablePlace } from '../../cluster/admin/other-addresses.ts';
import { traitsOf } from '../../databases/traits.ts';
import { KvctlError } from '../../lib/errors.ts';
import { commandLine } from '../../lib/suggested-command.ts';
import { list } from '../../lib/text.ts';
import type { StoreName } from '../../store/api/store.ts';

const REFERENCE = 'See docs/applications.md#checks-for-other-servers';
const GUARD_ADVICE = 'Guard tests that delete data: docs/applications.md#guard-your-other-databases';

export const PRIMARY_UNUSED = [
  'nothing connected to DATABASE_URL',
  'If the command has used a database, check which: it may read another variable, or have a fixed address.',
  GUARD_ADVICE,
].join('\n');

/** @param files those that have another `DATABASE_URL` */
export function unusedClusterError(files: readonly string[]): KvctlError {
  return otherServerError(
    `nothing connected to DATABASE_URL or REPLICA_DATABASE_URL, so the command may have used the DATABASE_URL in ${list(files)}`,
    'Check the data of that server, and load the file so that it does not override the environment.',
    GUARD_ADVICE,
  );
}

/** @param store null if the user has chosen none */
export function execRefusal({ otherArguments, otherVariables }: AddressSurvey, store: StoreName | null): KvctlError {
  const places = [...otherArguments.map((position) => `argument ${position} of the command`), ...otherVariables.map(placeOf)];
  return otherServerError(
    `${finding(places, store)}, so the command was not run`,
    ...(store === null ? ['Name the database of your application with --engine postgres, mariadb or redis.'] : []),
    ...(otherArguments.length === 0 ? [] : argumentAdvice()),
    ...(otherVariables.length === 0 ? [] : execAdvice(otherVariables)),
    REFERENCE,
  );
}

function argumentAdvice(): string[] {
  return [
    "Your shell replaces variables before kvctl starts. To pass the cluster's URL, use single quotes:",
    `    ${commandLine('exec …')} -- sh -c 'COMMAND "$DATABASE_URL"'`,
  ];
}

/** Assigning comes first, because some clients use their default server if a URL is empty. */
function execAdvice(variables: readonly VariablePlace[]): string[] {
  const { name, subject } = exampleOf(variables);
  const exec = commandLine('exec …');
  return [
    `Assign ${subject} the cluster's $DATABASE_URL or $REPLICA_DATABASE_URL:`,
    `    ${exec} -- sh -c 'export ${name}="$DATABASE_URL"; COMMAND'`,
    'If the command does not use the variable, empty it:',
    `    ${name}= ${exec}`,
    'To keep the other server, export the variable in your shell, and pass it on:',
    `    ${exec} -- sh -c 'export ${name}="$${name}"; COMMAND'`,
  ];
}

/** The advice exports the variable, so that it also holds for the later commands of the shell. */
export function envRefusal(variables: readonly VariablePlace[], store: StoreName, isAdmin: boolean): KvctlError {
  const { name, subject } = exampleOf(variables);
  const load = `eval "$(${commandLine(isAdmin ? 'env --admin' : 'env')})"`;
  const empty = `export ${[...new Set(variables.map((each) => `${each.name}=`))].join(' ')}`;
  return otherServerError(
    finding(variables.map(placeOf), store),
    `Assign ${subject} the cluster's $DATABASE_URL or $REPLICA_DATABASE_URL:`,
    `    ${empty}`,
    `    ${load} && export ${name}="$DATABASE_URL"`,
    'If your tests do not use a variable, leave it empty.',
    REFERENCE,
  );
}

function finding(places: readonly string[], store: StoreName | null): string {
  const server = store === null ? 'a database server outside of the cluster' : `another ${traitsOf(store).title} server`;
  return `${list(places)} ${places.length === 1 ? 'leads' : 'lead'} to ${server}`;
}

function placeOf({ name, file }: VariablePlace): string {
  return `${name} in ${file ?? 'the environment'}`;
}

/** Only the user knows what each variable is for, so the advice shows its commands for the first one. */
function exampleOf(variables: readonly VariablePlace[]): { readonly name: string; readonly subject: string } {
  const { name } = variables[0] as VariablePlace;
  return { name, subject: variables.every((each) => each.name === name) ? 'the variable' : 'each variable' };
}

function otherServerError(...lines: readonly string[]): KvctlError {
  return new KvctlError('other_server', lines.join('\n'));
}
