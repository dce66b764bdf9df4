/**
 * Relates the variables of a project to each other, for one database: which of them are about this database, and which port and login go
 * with a host. Only names, ports and drivers show this, so every answer is a guess.
 */

import { ENGINES, type EngineName } from '../../../store/api/store.ts';
import { DESCRIPTORS } from '../../../traits/traits.ts';
import { accessOf } from '../engines/access.ts';
import { GENERIC_WORDS, isRoleWord, type Meaning, type VariableName } from './address-names.ts';

export interface Definition {
  readonly name: string;
  readonly value: string;
  /** Relative to the working directory; null for a variable of the environment. */
  readonly file: string | null;
}

export interface Variable extends Definition, VariableName {}

export interface Project {
  readonly engine: EngineName;
  readonly variables: readonly Variable[];
  /** The variables that the command assigns, so that their values may not hold. */
  readonly assigned: ReadonlySet<string>;
  /** The variables that the user has meant for another server. */
  readonly kept: ReadonlySet<string>;
}

/** The servers that kvctl does not start, and that projects also call DB: MongoDB, SQL Server, Oracle, Cassandra and others. */
const OTHER_SERVERS = {
  words: ['MONGO', 'MONGODB', 'MSSQL', 'SQLSERVER', 'ORACLE', 'CASSANDRA', 'CLICKHOUSE', 'NEO4J', 'INFLUX', 'COUCH', 'DYNAMO'],
  ports: ['27017', '1433', '1521', '9042', '8123', '7687', '8086', '5984', '9200', '11211'],
};

/**
 * Returns true if the variable is about the project's database. A word of the name or a default port decides first, and then a driver.
 * Otherwise, DB and DATABASE mean both SQL databases.
 *
 * @param inValue the port and the driver that the variable's own value has
 */
export function isAboutDatabase(project: Project, variable: Variable, inValue: { port?: string | null; driver?: string } = {}): boolean {
  const { engine, assigned } = project;
  const ports = inValue.port ? [inValue.port] : describing(project, variable, 'port').map(({ value }) => value);
  const drivers = inValue.driver ? [{ name: '', value: inValue.driver }] : describing(project, variable, 'driver');
  return (ports.length === 0 ? [''] : ports).some((port) => {
    const named = kindsOf(variable.subject, port);
    if (named.length > 0) return named.includes(engine);
    const kindsOfDriver = ({ value }: { value: string }): unknown[] => kindsOf(value.toUpperCase().split(/[^A-Z]+/), '');
    if (drivers.some((driver) => kindsOfDriver(driver).includes(engine))) return true;
    const hasOtherDriver = drivers.some((driver) => !assigned.has(driver.name) && kindsOfDriver(driver).length > 0);
    return !hasOtherDriver && accessOf(engine)?.isSql === true && variable.subject.some((word) => GENERIC_WORDS.includes(word));
  });
}

/**
 * Returns the variables with this meaning that can go with the address, the closest first. Each word of their subject is one of the
 * address, or names the database. So neither PORT nor FORWARD_DB_PORT goes with DB_HOST.
 */
export function relativesOf(project: Project, address: Variable, meaning: Meaning): Variable[] {
  const allowed = [...address.subject, ...databaseWords(project)];
  const isRelated = (each: Variable): boolean =>
    each.subject.length > 0 &&
    each.subject.every((word) => allowed.includes(word)) &&
    (distance(address, each) === 0 || each.subject.every(isRoleWord) || isAboutDatabase(project, each));
  return project.variables
    .filter((each) => each.meaning === meaning && isRelated(each))
    .sort((a, b) => distance(address, a) - distance(address, b) || a.name.length - b.name.length);
}

/** Returns true if the variable is kept, or is the port or login of a kept host, and no other host is as close to it. */
export function isKept(project: Project, variable: Variable): boolean {
  const { kept, variables } = project;
  const { name, meaning } = variable;
  if (kept.has(name)) return true;
  if (meaning === null || meaning === 'host' || kept.size === 0) return false;
  const owners = variables.filter((each) => {
    if (each.meaning !== 'host' && !kept.has(each.name)) return false;
    const [closest] = relativesOf(project, each, meaning);
    return closest !== undefined && distance(closest, variable) === 0;
  });
  const nearest = (areKept: boolean): number =>
    Math.min(...owners.filter((each) => kept.has(each.name) === areKept).map((each) => distance(each, variable)));
  return nearest(true) < nearest(false);
}

export function databaseWords({ engine }: Project): readonly string[] {
  return [...GENERIC_WORDS, ...(accessOf(engine)?.usualNames ?? [])];
}

/** Of several definitions of a variable, returns those in the file of `beside`, or else all. */
export function preferBeside(definitions: readonly Variable[], beside: Definition): readonly Variable[] {
  const inSameFile = definitions.filter(({ file }) => file === beside.file);
  return inSameFile.length > 0 ? inSameFile : definitions;
}

/** Returns the ports or drivers with the subject of the variable. DB_READ_HOST has those of DB if it has none of its own. */
function describing({ variables }: Project, variable: Variable, meaning: Meaning): readonly Variable[] {
  const withSubject = (subject: readonly string[]): Variable[] =>
    variables.filter((each) => each.meaning === meaning && subject.length > 0 && distance(each, { subject }) === 0);
  const own = withSubject(variable.subject);
  return preferBeside(own.length > 0 ? own : withSubject(variable.subject.filter((word) => !isRoleWord(word))), variable);
}

function kindsOf(words: readonly string[], port: string): (EngineName | 'other')[] {
  const isNamed = (names: readonly string[]): boolean => words.some((word) => names.includes(word));
  const engines = ENGINES.filter((each) => port === `${DESCRIPTORS[each].url.defaultPort}` || isNamed(accessOf(each)?.usualNames ?? []));
  return OTHER_SERVERS.ports.includes(port) || isNamed(OTHER_SERVERS.words) ? [...engines, 'other'] : engines;
}

/** Returns the number of words that only one of the subjects has. */
function distance(a: Pick<Variable, 'subject'>, b: Pick<Variable, 'subject'>): number {
  return a.subject.filter((word) => !b.subject.includes(word)).length + b.subject.filter((word) => !a.subject.includes(word)).length;
}
