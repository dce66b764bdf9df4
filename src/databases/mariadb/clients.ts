/**
 * Keeps the clients of MariaDB and MySQL from another server that the user's option files name. Every option file outranks the
 * variables, and only an option on the command line makes a client skip them. Source: MariaDB's manual, "Configuring MariaDB with
 * Option Files".
 */
import { existsSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { makePrivateDirectory } from '../../io/private-files.ts';
import { list, shellWord } from '../../lib/text.ts';
import { isExecutable } from '../programs.ts';
import { optionsIn } from './existing/option-file.ts';

const TOOLS = ['admin', 'check', 'dump', 'import', 'show', 'slap'];
const CLIENTS = ['mariadb', 'mysql', ...TOOLS.flatMap((tool) => [`mariadb-${tool}`, `mysql${tool}`])];
const CLIENT_GROUPS = new RegExp(`^(?:client.*|mariadb-client|${CLIENTS.filter((name) => name !== 'mariadb').join('|')})$`);
/** `socket` is not among them: packages set it, and it counts only for the host `localhost`. */
const OUTRANKING = ['host', 'port', 'protocol', 'password'];

/** Writes a script for each client in PATH, which runs it without option files, unless its caller names some. */
export function wrapClients(directory: string): void {
  makePrivateDirectory(directory);
  const places = (process.env['PATH'] ?? '').split(delimiter);
  for (const name of CLIENTS) {
    const program = places.map((place) => resolve(place, name)).find(isExecutable);
    if (program === undefined) continue;
    const script = `#!/bin/sh
case $1 in
  --defaults-* | --login-path*) exec ${shellWord(program)} "$@" ;;
  --no-defaults) shift ;;
esac
# MySQL reads ~/.mylogin.cnf even with --no-defaults.
export MYSQL_TEST_LOGIN_FILE=/dev/null
# Most tools ignore MYSQL_HOST, and would use the socket of this machine's server.
exec ${shellWord(program)} --no-defaults --host="\${MYSQL_HOST:-localhost}" "$@"
`;
    writeFileSync(join(directory, name), script, { mode: 0o700 });
  }
}

export function optionFileWarnings(): readonly string[] {
  const { MARIADB_HOME, MYSQL_HOME } = process.env;
  const directories = ['/etc', '/etc/mysql', '/usr/local/etc', '/opt/homebrew/etc', MARIADB_HOME, MYSQL_HOME];
  const files = [...directories.flatMap((directory) => (directory ? join(directory, 'my.cnf') : [])), join(homedir(), '.my.cnf')];
  const findings = [...new Set(files)].flatMap((file) => {
    const names = outrankingOptionsIn(file);
    return names.length === 0 ? [] : `${file} sets ${list(names)}`;
  });
  const loginFile = join(homedir(), '.mylogin.cnf');
  if (existsSync(loginFile)) findings.push(`${loginFile} may set a host`);
  return findings.map((finding) => `${finding}, so a client that reads this file may reach another server; --no-defaults skips it`);
}

function outrankingOptionsIn(file: string): readonly string[] {
  try {
    const options = new Map(optionsIn(file, CLIENT_GROUPS));
    return OUTRANKING.filter((name) => options.has(name));
  } catch {
    // The clients cannot read it either.
    return [];
  }
}
