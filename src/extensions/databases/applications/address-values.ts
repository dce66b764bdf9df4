/** Reads what the value of a variable says about a server: a URL, a driver's connection string, or a host. */

import type { EngineName } from '../../../store/api/store.ts';
import { DESCRIPTORS } from '../../../traits/traits.ts';
import { accessOf } from '../engines/access.ts';

export interface HostAndPort {
  readonly host: string;
  /** Null if the value has none. */
  readonly port: string | null;
}

export interface ConnectionString extends HostAndPort {
  /** True for the form of libpq, `host=… port=…`. */
  readonly hasKeywords: boolean;
  /** A word for the database that the form implies; empty if several databases use it. */
  readonly driver: string;
}

/** A name, an IP address, the directory of a socket, or a variable; not a pattern such as `%`. A port may follow. */
const HOST = /^(|[\w$/[:][^\s%*]*?)(?:(?<!:):(\d{1,5}))?$/;
const NUMBER_OR_BOOLEAN = /^(?:-?\d*(?:\.\d+)?|true|false|yes|no|on|off)$/i;
/** The URLs of embedded databases have no `//`. */
const ANY_URL = /^(?:[\w+.:-]+:\/\/|(?:file|sqlite3?|jdbc):(?!\d+$))/i;

/** `user:password@tcp(host:port)/database`, which Go's driver for MySQL reads. */
const GO_STRING = /^(?:\S*@)?(?:tcp|unix)\(([^)]*)\)\//;
/** The beginning of the forms of libpq, of ADO.NET and ODBC (`Server=…;Port=…`), and of PDO (`mysql:host=…;port=…`). */
const FIRST_PAIR = /^(?:(\w+):)?[a-z][\w ]{0,30}=/i;
const HOST_PAIR = /(?:^|[\s;:])(?:host|hostaddr|server|data source|unix_socket) ?= ?'?([^\s;']+)/i;
const PORT_PAIR = /[\s;:]port ?= ?'?(\d+)/i;

/**
 * Returns the URLs of this database in the text. Frameworks append their driver to a scheme, as in `mysql2://` and
 * `postgresql+psycopg2://`. A scheme alone, as in `--database postgres://`, names no server.
 *
 * @param before the source of a regular expression for what precedes a URL
 */
export function urlsIn(text: string, before: string, engine: EngineName): { scheme: string; url: string }[] {
  const access = accessOf(engine);
  if (access === null) return [];
  const names = [...Object.keys(DESCRIPTORS[engine].url.schemes), ...(access.frameworkSchemes ?? [])].join('|').replaceAll(':', '');
  const pattern = new RegExp(`${before}((?:jdbc:)?(?:${names})\\d?(?:\\+\\w{1,40})?)(://[^\\s'";]+)`, 'gi');
  return Array.from(text.matchAll(pattern), ([, scheme = '', rest]) => ({ scheme, url: `tcp${rest}` }));
}

/** Returns false for a URL, and for what cannot name a server, such as an empty value, `-`, a number or a boolean. */
export function mayNameServer(value: string): boolean {
  return !NUMBER_OR_BOOLEAN.test(value) && !ANY_URL.test(value);
}

export function parseHost(value: string): HostAndPort | null {
  const [, host, port = null] = HOST.exec(value) ?? [];
  return host === undefined ? null : { host: host || 'localhost', port };
}

export function parseConnectionString(value: string): ConnectionString | null {
  const [, inGo] = GO_STRING.exec(value) ?? [];
  if (inGo !== undefined) return { host: inGo, port: null, ...parseHost(inGo), hasKeywords: false, driver: 'mysql' };
  const [firstPair, prefix] = FIRST_PAIR.exec(value) ?? [];
  const [, host] = HOST_PAIR.exec(value) ?? [];
  if (firstPair === undefined || host === undefined) return null;
  const hasKeywords = prefix === undefined && !value.includes(';') && /(?:^| )host(?:addr)? ?=/.test(value);
  // ADO.NET has SQL Server's port after a comma.
  const { host: name = host, port = null } = parseHost(host.replace(',', ':')) ?? {};
  const driver = prefix ?? (hasKeywords && /(?:^| )(?:dbname|sslmode) ?=/.test(value) ? 'postgres' : '');
  return { host: name, port: PORT_PAIR.exec(` ${value}`)?.[1] ?? port, hasKeywords, driver };
}
