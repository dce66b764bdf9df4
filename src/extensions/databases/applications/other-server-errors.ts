/** The messages of `exec` and `env` about another server than the cluster. A value may have a password, so they name only variables. */

import { KvctlError } from '../../../lib/errors.ts';
import { commandLine } from '../../../lib/suggested-command.ts';
import { list } from '../../../lib/text.ts';
import type { StoreName } from '../../../store/api/store.ts';
import { traitsOf } from '../../../traits/traits.ts';
import { PART_VARIABLES } from './connection-variables.ts';
import type { AddressSurvey, IgnoredReason, VariablePlace } from './other-addresses.ts';

type ClusterAssignments = AddressSurvey['assignments'];

const REFERENCE = 'See docs/application-reference.md#before-the-command';
const GUARD_ADVICE = 'Guard tests that delete data: docs/applications.md#guard-your-other-databases';

const REASONS: Readonly<Record<IgnoredReason, string>> = {
  after_program: 'another command runs before it',
  after_cd: 'a later command runs without it if cd fails: write `cd DIRECTORY || exit;`',
  for_one_program: 'it holds only for one of several commands',
  not_exported: 'it has no export',
  expanded_before: 'the shell inserts the earlier value into the same command',
  other_syntax: 'kvctl reads a script only up to the first command with |, &, a parenthesis, a backquote or a backslash',
  only_argument: 'kvctl reads only the arguments of a shell with -c, of env and of make',
  without_port: 'the port is not assigned, too',
  empty_host: 'a client without a host uses the default server of this machine',
  empty_socket: 'an empty socket needs a host and a port that lead to the cluster',
};

export const PRIMARY_UNUSED = [
  'nothing connected to DATABASE_URL',
  'If the command has used a database, check which: it may read another variable, or have a fixed address.',
  GUARD_ADVICE,
].join('\n');

/** @param substitutes what the command may have used instead */
export function unusedAddressError(variable: string, substitutes: readonly VariablePlace[]): KvctlError {
  return otherServerError(
    `nothing connected to ${variable}, so the command may have used the server of ${list(substitutes.map(placeOf))}`,
    'Connections through N2_DATABASE_URL and the variables of the other nodes are not counted.',
    'Check the data of that server. The command may load the file over the environment, or have an address in its code.',
    ...(variable === 'DATABASE_URL' ? [] : ['If the command needs no replica, omit --hold.']),
    GUARD_ADVICE,
  );
}

/** @param store null if the user has chosen none. The variables may then belong to several databases, so no assignment is advised */
export function execRefusal(survey: AddressSurvey, store: StoreName | null, isAdmin: boolean): KvctlError {
  const { otherArguments, otherVariables, assignments } = survey;
  const places = [...otherArguments.map((position) => `argument ${position} of the command`), ...otherVariables.map(placeOf)];
  const summary = `${finding(places, store)}, so the command was not run`;
  if (store === null)
    return otherServerError(
      summary,
      'Name the database of your application with --engine postgres, mariadb or redis.',
      ...keepAdvice(survey),
    );
  const exec = commandLine(assignments.needsAdmin && !isAdmin ? 'exec … --admin' : 'exec …');
  return otherServerError(
    summary,
    ...(otherArguments.length === 0 ? [] : argumentAdvice()),
    ...(otherVariables.length === 0 ? [] : variableAdvice(survey, `${exec} -- sh -c '${exportCommand(survey)}; COMMAND'`)),
    REFERENCE,
  );
}

function argumentAdvice(): string[] {
  return [
    "Your shell replaces variables before kvctl starts. To pass the cluster's URL, use single quotes:",
    `    ${commandLine('exec …')} -- sh -c 'COMMAND "$DATABASE_URL"'`,
  ];
}

/** The line hides the refused variables from kvctl alone, with a value that is no address. So the shell stays as it was if `env` fails. */
export function envRefusal(survey: AddressSurvey, store: StoreName, isAdmin: boolean, kept: readonly string[]): KvctlError {
  const { values, unwritten, needsAdmin } = survey.assignments;
  const hidden = new Set(survey.otherVariables.filter(({ name }) => values.has(name)).map(({ name }) => `${name}=-`));
  const env = commandLine(['env', ...(isAdmin || needsAdmin ? ['--admin'] : []), ...kept.map(keepOption)].join(' '));
  return otherServerError(
    finding(survey.otherVariables.map(placeOf), store),
    ...variableAdvice(survey, `eval "$(${[...hidden, env].join(' ')})" && ${exportCommand(survey)}`),
    ...(unwritten.length === 0
      ? []
      : [`To get kvctl's variables before you assign ${list(unwritten)}, add ${unwritten.map(keepOption).join(' ')}.`]),
    REFERENCE,
  );
}

function keepOption(name: string): string {
  return `--keep-variable ${name}`;
}

function exportCommand({ assignments }: AddressSurvey): string {
  return ['export', ...Array.from(assignments.values, ([name, value]) => `${name}="${value}"`)].join(' ');
}

function variableAdvice(survey: AddressSurvey, line: string): string[] {
  const { ignored, assignments } = survey;
  const { values, unwritten } = assignments;
  const reasons = Array.from(
    Map.groupBy(ignored, ({ reason }) => reason),
    ([reason, items]) => `The assignment of ${list(items.map(({ name }) => name))} does not count, because ${REASONS[reason]}.`,
  );
  const parts = list([PART_VARIABLES.host, PART_VARIABLES.port]);
  return [
    ...reasons,
    ...(values.size === 0 ? [] : [`${destinations(assignments)}:`, `    ${line}`, ...caveats(assignments)]),
    ...(unwritten.length === 0
      ? []
      : [`kvctl cannot write a value for ${list(unwritten)}. Assign the address yourself, from variables such as ${parts}.`]),
    ...keepAdvice(survey),
  ];
}

function keepAdvice({ otherVariables }: AddressSurvey): string[] {
  const [first, ...others] = new Set(otherVariables.map(({ name }) => name));
  if (first === undefined) return [];
  if (others.length === 0) return [`If ${first} is meant for another server, add ${keepOption(first)}.`];
  return [`For each variable that is meant for another server, add ${keepOption('NAME')}.`];
}

function destinations({ toPrimary, toReplica }: ClusterAssignments): string {
  const clauses = [
    ...(toPrimary.length === 0 ? [] : [`${list(toPrimary)} to the primary`]),
    ...(toReplica.length === 0 ? [] : [`${list(toReplica)} to the replica`]),
  ];
  return `Judging by the names, this line sends ${clauses.join(', and ')}`;
}

function caveats({ newPorts, newReplicaPorts, lacking, needsAdmin }: ClusterAssignments): string[] {
  const checkPorts = (ports: readonly string[], otherwise: string): string[] =>
    ports.length === 0 ? [] : [`First check that your application reads ${list(ports)}. Otherwise, ${otherwise}.`];
  const login = list(lacking.map((part) => PART_VARIABLES[part]));
  return [
    ...checkPorts(newPorts, 'it reaches another server of this machine'),
    ...checkPorts(newReplicaPorts, 'it reads from the primary, and no read is stale'),
    ...(lacking.length === 0 ? [] : [`kvctl found no variable for the ${list(lacking)}, so your application must also read ${login}.`]),
    ...(needsAdmin ? ['The line needs --admin, because kvctl found a variable for the password, but none for the user.'] : []),
  ];
}

function finding(places: readonly string[], store: StoreName | null): string {
  const server = store === null ? 'a database server outside of the cluster' : `another ${traitsOf(store).title} server`;
  return `${list(places)} ${places.length === 1 ? 'leads' : 'lead'} to ${server}`;
}

function placeOf({ name, file }: VariablePlace): string {
  return `${name} in ${file ?? 'the environment'}`;
}

function otherServerError(...lines: readonly string[]): KvctlError {
  return new KvctlError('other_server', lines.join('\n'));
}
