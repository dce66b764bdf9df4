/**
 * The address of an existing database, as it was typed.
 *
 * Only the connections get its password. Files, messages and repeated commands contain `shown`, which has none.
 */

import { fail, ok, type Result } from '../../lib/result.ts';
import { list } from '../../lib/text.ts';
import { ENGINES, type EngineName } from '../../store/api/store.ts';
import { DESCRIPTORS } from '../../traits/traits.ts';

export interface Address {
  readonly engine: EngineName;
  readonly isEncrypted: boolean;
  /** Empty if the address has none. */
  readonly host: string;
  readonly port: number | null;
  readonly user: string | null;
  readonly password: string | null;
  /** What comes after the host: the name or number of a database. */
  readonly database: string | null;
  readonly options: ReadonlyMap<string, string>;
  /** The same address without its password. */
  readonly shown: string;
}

/** The database that has a scheme, and whether the connection is to be encrypted. */
const SCHEMES: ReadonlyMap<string, readonly [engine: EngineName, isEncrypted: boolean]> = new Map(
  ENGINES.flatMap((engine) =>
    Object.entries(DESCRIPTORS[engine].url.schemes).map(([scheme, isEncrypted]) => [scheme, [engine, isEncrypted]]),
  ),
);

const EXAMPLES = list(
  ENGINES.map((engine) => DESCRIPTORS[engine].url.example),
  'or',
);

export const ONE_HOST = 'expected one host, that of the primary, got several';

/** Takes the place of the host in `user@/database?host=/directory`, which PostgreSQL accepts and a URL does not. */
const NO_HOST = 'none.invalid';

const ESCAPES = 'with / ? # % and @ in a password written as %2F %3F %23 %25 and %40';

/** A message repeats nothing of the text, because any part of it may belong to a password. */
export function parseAddress(text: string): Result<Address> {
  const url = URL.parse(text.replace(/^(postgres(?:ql)?:\/\/[^/?#]+@)(?=[/?]|:\d|$)/, `$1${NO_HOST}`));
  const [engine, isEncrypted = false] = SCHEMES.get(url?.protocol ?? '') ?? [];
  // With ports, several hosts are not a valid URL.
  if (url === null && /^\w+:\/\/[^/?#]*:\d+,/.test(text)) return fail(ONE_HOST);
  if (url === null || engine === undefined) return fail(`expected the URL of a database, like ${EXAMPLES}, ${ESCAPES}`);
  // In `user:12/34@host` the host would be `user`, and the rest of the password a name.
  if (url.hash !== '' || `${url.pathname}${url.search}`.includes('@')) return fail(`expected a URL ${ESCAPES}`);
  const parts = decode([url.hostname.replace(/^\[(.*)\]$/, '$1'), url.username, url.password, url.pathname.replace(/^\//, '')]);
  if (parts === null) return fail(`expected a URL ${ESCAPES}`);
  const [typedHost = '', name = '', secret = '', database = ''] = parts;
  const host = typedHost === NO_HOST ? '' : typedHost;
  const { options: known, ignored, hasLonePassword } = DESCRIPTORS[engine].url;
  // In `redis://secret@host`, the only word before the @ is the password.
  const [user, password] = hasLonePassword && secret === '' ? ['', name] : [name, secret];
  if (host.includes(',')) return fail(ONE_HOST);
  if ([...url.searchParams.keys()].some((option) => !known.includes(option) && !ignored.includes(option)))
    return fail(`expected ${known.length === 0 ? 'nothing' : `only ${known.join(', ')}`} after the ? of the URL`);
  const given = (part: string) => (part === '' ? null : part);
  return ok({
    engine,
    isEncrypted,
    host,
    port: url.port === '' ? null : Number(url.port),
    user: given(user),
    password: given(password),
    database: given(database),
    options: new Map(url.searchParams),
    shown: shownUrl(url, user !== ''),
  });
}

/** Returns the URL as messages and reports may show it. Without a user, the URL's name may be a password, and is removed too. */
function shownUrl(url: URL, hasUser: boolean): string {
  const shown = new URL(url);
  shown.password = '';
  // This also escapes the colons and commas of the other parameters.
  if (shown.searchParams.has('password')) shown.searchParams.delete('password');
  if (!hasUser) shown.username = '';
  return shown.href.replace(`@${NO_HOST}`, '@');
}

/** Returns an address without its password, and nothing of a text that is not an address. */
export function withoutPassword(text: string): string {
  const parsed = parseAddress(text);
  return parsed.ok ? parsed.value.shown : '…';
}

/** Returns null if one of them has an invalid escape. */
function decode(parts: readonly string[]): readonly string[] | null {
  try {
    return parts.map(decodeURIComponent);
  } catch {
    return null;
  }
}
