/**
 * Recognises a database that a project names with variables such as DB_HOST and DB_PORT. Only the names and the port show what kind of
 * server a host is, so the rules follow the conventions of frameworks and of Docker images.
 */
import { DESCRIPTORS } from '../../databases/traits.ts';
import { ENGINES, type EngineName } from '../../store/api/store.ts';
import { accessOf } from './application.ts';

export interface Definition {
  readonly name: string;
  readonly value: string;
  /** Relative to the working directory; null for a variable of the environment. */
  readonly file: string | null;
}

export interface HostAddress {
  readonly engine: EngineName;
  readonly definition: Definition;
  /** `DB` for DB_HOST. */
  readonly prefix: string;
  readonly host: string;
  /** Empty if the project has none, so that a client uses its default. */
  readonly port: string;
  /** True for `DB_HOST=localhost:3306`. */
  readonly isPortInHost: boolean;
}

/** A name, an IP address, the directory of a socket, or a variable; not a pattern such as `%`, and not a URL. A port may follow. */
const HOST = /^((?!\w+:\/\/)[\w$/[:][^\s%*]*?)(?:(?<!:):(\d{1,5}))?$/;

/** The servers that kvctl does not start, and that projects also call DB: MongoDB, SQL Server, Oracle, Cassandra and others. */
const OTHER_SERVERS = {
  words: ['MONGO', 'MONGODB', 'MSSQL', 'SQLSERVER', 'ORACLE', 'CASSANDRA', 'CLICKHOUSE', 'NEO4J', 'INFLUX', 'COUCH', 'DYNAMO'],
  ports: ['27017', '1433', '1521', '9042', '8123', '7687', '8086', '5984', '9200', '11211'],
};

/** Returns the hosts of this database, once for each value that the port of a host has in the definitions. */
export function hostAddresses(definitions: readonly Definition[], engine: EngineName): HostAddress[] {
  return definitions.flatMap((definition) => {
    // KVCTL_DB_HOST may be left from another cluster.
    const [, prefix] = /^(?!KVCTL_)(\w+)_HOST$/.exec(definition.name) ?? [];
    const [, host, ownPort] = (prefix !== undefined && HOST.exec(definition.value)) || [];
    if (prefix === undefined || host === undefined) return [];
    const ports = ownPort === undefined ? portsOf(prefix, definition, definitions) : [ownPort];
    return ports
      .filter((port) => isServerOf(engine, prefix, port))
      .map((port) => ({ engine, definition, prefix, host, port, isPortInHost: ownPort !== undefined }));
  });
}

/** The port beside the host in its file wins over those of other files. */
function portsOf(prefix: string, host: Definition, definitions: readonly Definition[]): string[] {
  const ports = definitions.filter(({ name }) => name === `${prefix}_PORT`);
  const beside = ports.filter(({ file }) => file === host.file);
  return ports.length === 0 ? [''] : (beside.length > 0 ? beside : ports).map(({ value }) => value);
}

function isServerOf(engine: EngineName, prefix: string, port: string): boolean {
  const access = accessOf(engine);
  if (access === null) return false;
  const words = prefix.split('_');
  const isNamed = (names: readonly string[]): boolean => words.some((word) => names.includes(word));
  const matches = (each: EngineName): boolean =>
    port === `${DESCRIPTORS[each].url.defaultPort}` || isNamed(accessOf(each)?.usualNames ?? []);
  if (matches(engine)) return true;
  const isOtherKind = ENGINES.some(matches) || OTHER_SERVERS.ports.includes(port) || isNamed(OTHER_SERVERS.words);
  return access.isSql && isNamed(['DB', 'DATABASE']) && !isOtherKind;
}
