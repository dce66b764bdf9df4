/**
 * Reads what the name of a variable says about its meaning, by the conventions of frameworks and of Docker images. Only whole words between
 * underscores count, in any order and case. A word for a database may also be joined to another one, as in DBHOST.
 */
import { ENGINES } from '../../../store/api/store.ts';
import { accessOf } from '../engines/access.ts';

export const LOGIN_PARTS = ['user', 'password', 'database'] as const;
export type LoginPart = (typeof LOGIN_PARTS)[number];

/** A `driver` is a variable such as DB_CONNECTION, whose value names the kind of database. */
export type Meaning = 'url' | 'socket' | 'host' | 'port' | 'driver' | LoginPart;

export interface VariableName {
  /** Null for a property such as DB_SERVER_VERSION, and for a name without a known word. */
  readonly meaning: Meaning | null;
  /** The other words, which say what server the variable is about: DB and READ for DB_HOST_READ. */
  readonly subject: readonly string[];
}

export const GENERIC_WORDS: readonly string[] = ['DB', 'DATABASE'];
const DATABASE_WORDS = [...GENERIC_WORDS, ...ENGINES.flatMap((engine) => accessOf(engine)?.usualNames ?? [])];

/** Of two meanings in adjacent words, the first counts, as in DB_SERVER_URL. */
const ADDRESSES = {
  url: ['URL', 'URI', 'DSN'],
  socket: ['SOCKET'],
  host: ['HOST', 'HOSTNAME', 'SERVER', 'ADDR', 'ADDRESS'],
} as const;
const PARTS = {
  port: ['PORT'],
  password: ['PASSWORD', 'PASS', 'PASSWD', 'PWD'],
  user: ['USER', 'USERNAME'],
  driver: ['CONNECTION', 'DRIVER', 'ENGINE', 'DIALECT', 'ADAPTER', 'CLIENT', 'TYPE', 'BACKEND', 'PROVIDER', 'VENDOR'],
  database: ['NAME'],
} as const;
const ADDRESS_WORDS: readonly string[] = Object.values(ADDRESSES).flat();
const PART_WORDS: readonly string[] = Object.values(PARTS).flat();
const JOINABLE = [...ADDRESS_WORDS, ...PART_WORDS, ...GENERIC_WORDS];

/** A name that ends in one of these words describes a server or a login, and has neither. */
const PROPERTIES = [
  ...['METHOD', 'VERSION', 'MODE', 'TIMEOUT', 'ENABLED', 'COUNT', 'SIZE', 'LIMIT', 'LEVEL', 'POLICY', 'OPTIONS', 'PARAMS', 'ARGS', 'FLAGS'],
  ...['ID', 'KEY', 'SECRET', 'TOKEN', 'CA', 'CERT', 'SCHEME', 'PROTOCOL', 'FAMILY', 'PREFIX', 'SUFFIX', 'SCHEMA', 'TABLE', 'REGION'],
  ...['CHARSET', 'COLLATION', 'ENCODING', 'TIMEZONE', 'TZ', 'IMAGE', 'TAG', 'VOLUME', 'PATH', 'DIR', 'FILE'],
];

/** Two words that mean the same as the first alone. */
const LONG_FORM = /(?<=(?:^|_)(?:HOST|SERVER|USER))_NAME(?=_|$)|(?<=(?:^|_)SOCKET)_(?:PATH|DIR|FILE)(?=_|$)/gi;
const REPLICA_WORD = /^(?:READ(?:ER|ONLY)?|(?:READ)?REPLICAS?|SLAVES?|STANDBY|SECONDARY|RO)\d{0,3}$/;
const PRIMARY_WORD = /^(?:WRITER?|PRIMARY|MASTER|RW)$/;

/** The last known word gives the meaning, so USER_DB_HOST is a host, and DB_HOST_PORT a port. */
export function parseName(name: string): VariableName {
  const words = wordsOf(name.replaceAll(LONG_FORM, ''));
  if (PROPERTIES.includes(words.at(-1) ?? '')) return { meaning: null, subject: words };
  const end = words.findLastIndex((word) => ADDRESS_WORDS.includes(word) || PART_WORDS.includes(word));
  if (end === -1) {
    // In POSTGRES_DB and DB_DATABASE_TEST, the later word means the name of the database.
    const position = words.findLastIndex((word) => GENERIC_WORDS.includes(word));
    return position > 0 ? { meaning: 'database', subject: words.toSpliced(position, 1) } : { meaning: null, subject: words };
  }
  const part = meaningIn(PARTS, words.slice(end, end + 1));
  // In DB_SERVER_URL and DB_USER_PASSWORD, the word before it adds nothing.
  const fillers: readonly string[] = part === 'password' ? [...ADDRESS_WORDS, ...PARTS.user] : ADDRESS_WORDS;
  const start = end > 1 && fillers.includes(words[end - 1] ?? '') ? end - 1 : end;
  return { meaning: part ?? meaningIn(ADDRESSES, words.slice(start, end + 1)), subject: words.toSpliced(start, end + 1 - start) };
}

function meaningIn(table: Readonly<Partial<Record<Meaning, readonly string[]>>>, words: readonly string[]): Meaning | null {
  return (Object.keys(table) as Meaning[]).find((meaning) => words.some((word) => table[meaning]?.includes(word))) ?? null;
}

/** Returns the name that an application would give to another part of this address: DB_PORT_READ for DB_HOST_READ. */
export function siblingName(address: string, part: 'HOST' | 'PORT'): string {
  const pieces = address.replaceAll(LONG_FORM, '').toUpperCase().split('_').map(splitJoined);
  const position = pieces.findLastIndex((words) => words.some((word) => ADDRESS_WORDS.includes(word)));
  const renamed = pieces.map((words, index) => words.map((word) => (index === position && ADDRESS_WORDS.includes(word) ? part : word)));
  const name = renamed.map((words) => words.join('')).join('_');
  return address === address.toLowerCase() ? name.toLowerCase() : name;
}

/** THREAD_URL and READ_WRITE_URL are for the primary. */
export function isForReplica(name: string): boolean {
  return wordsOf(name).some((word) => REPLICA_WORD.test(word)) && !/WRITE/i.test(name);
}

/** Returns true for a word that distinguishes the servers of one database, such as READ or PRIMARY. */
export function isRoleWord(word: string): boolean {
  return REPLICA_WORD.test(word) || PRIMARY_WORD.test(word);
}

function wordsOf(name: string): string[] {
  return name.toUpperCase().split('_').flatMap(splitJoined);
}

function splitJoined(word: string): string[] {
  for (const database of DATABASE_WORDS) {
    const [after, before] = [word.slice(database.length), word.slice(0, -database.length)];
    if (word.startsWith(database) && JOINABLE.includes(after)) return [database, after];
    if (word.endsWith(database) && JOINABLE.includes(before)) return [before, database];
  }
  return [word];
}
