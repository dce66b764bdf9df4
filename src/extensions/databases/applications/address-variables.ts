/** Finds the addresses and the logins of one database among the variables of a project. What the user has kept is left out. */
import type { EngineName } from '../../../store/api/store.ts';
import { LOGIN_PARTS, type LoginPart, siblingName } from './address-names.ts';
import { databaseWords, isAboutDatabase, isKept, type Project, preferBeside, relativesOf, type Variable } from './address-relatives.ts';
import { mayNameServer, parseConnectionString, parseHost, urlsIn } from './address-values.ts';

/** A host variable with the variables that go with it. */
export interface Host {
  readonly name: string;
  /** False if the project lacks the variable, which then has the name that an application would probably read. */
  readonly isDefined: boolean;
  readonly host: string;
  /** True for `DB_HOST=localhost:3306`. */
  readonly isPortInHost: boolean;
  /** Null if the project has no variable for the port. */
  readonly portName: string | null;
  /** Files may disagree. An empty one stands for the default of a client. */
  readonly ports: readonly string[];
  readonly login: Readonly<Record<LoginPart, readonly string[]>>;
}

type Form =
  /** `scheme` is what precedes `://`, as in `jdbc:postgresql` or `mysql+pymysql`. */
  | { readonly form: 'url'; readonly url: string; readonly scheme: string }
  /** `keywords` is libpq's `host=… port=…`, and `unknown` any form that kvctl cannot write. */
  | { readonly form: 'keywords' | 'unknown'; readonly url: string }
  /** The host of a socket is the one that a client uses once the socket is empty. */
  | { readonly form: 'host' | 'socket'; readonly host: Host };

export type Address = Form & { readonly engine: EngineName; readonly variable: Variable };

/** In a variable such as DB_URL, these values are not a server. */
const FILE_OR_NOTHING = /^(?:null|none|:memory:)$|\.(?:db|sqlite3?)$/i;
/** More than a host and a port, as in `localhost:5432/shop`. */
const PARTIAL_URL = /@|:\/\/|:\d+[/?]/;

export function addressesOf(project: Project): Address[] {
  return project.variables.flatMap((variable) => {
    const form = project.kept.has(variable.name) ? null : formOf(project, variable);
    return form === null ? [] : [{ ...form, engine: project.engine, variable }];
  });
}

/** Returns the variables with a user or a password of the database, or with its name. */
export function loginsOf(project: Project): Variable[] {
  // Many names have the word NAME or DB, as POSTGRES_CONTAINER_NAME does.
  const isLogin = ({ meaning, subject }: Variable): boolean =>
    meaning === 'user' ||
    meaning === 'password' ||
    (meaning === 'database' && subject.every((word) => databaseWords(project).includes(word)));
  return project.variables.filter((each) => isLogin(each) && each.value !== '' && isAboutDatabase(project, each) && !isKept(project, each));
}

function formOf(project: Project, variable: Variable): Form | null {
  const { name, value, meaning } = variable;
  // A variable such as the message of a commit in CI may mention a URL without being an address.
  const [url] = urlsIn(value, '^', project.engine);
  if (url !== undefined) return { form: 'url', ...url };
  // KVCTL_DB_HOST may be left from another cluster.
  if (name.startsWith('KVCTL_') || !mayNameServer(value)) return null;

  const text = parseConnectionString(value);
  if (text !== null) {
    const form = text.hasKeywords && project.engine === 'postgres' ? 'keywords' : 'unknown';
    return isAboutDatabase(project, variable, text) ? { form, url: `tcp://${text.host}:${text.port ?? ''}` } : null;
  }

  if (meaning !== 'host' && ((meaning !== 'url' && meaning !== 'socket') || FILE_OR_NOTHING.test(value))) return null;
  if (!isAboutDatabase(project, variable, { port: /(?<!:):(\d{1,5})(?:$|[/?,])/.exec(value)?.[1] ?? null })) return null;
  if (meaning === 'socket') return { form: 'socket', host: hostOfSocket(project, variable) };
  const isUnknown = PARTIAL_URL.test(value) || (meaning === 'url' && !/^[\w.-]+(?::\d+)?$/.test(value));
  if (isUnknown) return { form: 'unknown', url: `tcp://${value}` };
  return parseHost(value) === null ? null : { form: 'host', host: hostOf(project, variable, true) };
}

function hostOfSocket(project: Project, socket: Variable): Host {
  const [host] = freeRelatives(project, socket, 'host');
  return hostOf(project, host ?? { ...socket, name: siblingName(socket.name, 'HOST'), value: '' }, host !== undefined);
}

function hostOf(project: Project, variable: Variable, isDefined: boolean): Host {
  const { host = '', port = null } = (variable.value === '' ? null : parseHost(variable.value)) ?? {};
  const relatives = freeRelatives(project, variable, 'port');
  const portName = (relatives.find(({ name }) => name === siblingName(variable.name, 'PORT')) ?? relatives[0])?.name ?? null;
  const definitions = relatives.filter(({ name }) => name === portName);
  const ports = port === null ? preferBeside(definitions, variable).map(({ value }) => value) : [port];
  const login = LOGIN_PARTS.map((part) => [part, freeRelatives(project, variable, part).map(({ name }) => name)]);
  return {
    name: variable.name,
    isDefined,
    host,
    isPortInHost: port !== null,
    portName,
    ports: ports.length === 0 ? [''] : ports,
    login: Object.fromEntries(login),
  };
}

function freeRelatives(project: Project, address: Variable, meaning: 'host' | 'port' | LoginPart): Variable[] {
  return relativesOf(project, address, meaning).filter((each) => !isKept(project, each));
}
