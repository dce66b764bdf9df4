/**
 * Keeps the clients of MariaDB and MySQL from another server that the user's option files name. Every option file outranks the
 * variables, and only an option on the command line makes a client skip them. Source: MariaDB's manual, "Configuring MariaDB with
 * Option Files".
 */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { findInPath } from '../../../io/find-in-path.ts';
import { replaceFile } from '../../../io/private-files.ts';
import { list, shellWord } from '../../../lib/text.ts';
import type { ClientWrappers } from '../engines/application.ts';
import { optionsIn } from './existing/option-file.ts';

const TOOLS = ['admin', 'check', 'dump', 'import', 'show', 'slap'];
const CLIENTS = ['mariadb', 'mysql', ...TOOLS.flatMap((tool) => [`mariadb-${tool}`, `mysql${tool}`])];
const CLIENT_GROUPS = new RegExp(`^(?:client.*|mariadb-client|${CLIENTS.filter((name) => name !== 'mariadb').join('|')})$`);
/** `socket` is not among them: packages set it, and it counts only for the host `localhost`. */
const OUTRANKING = ['host', 'port', 'protocol', 'password'];

/** It also marks a directory of wrappers, of which PATH has several if the user has several state directories. */
const PATH_PROGRAM = 'kvctl-path';

/** Runs the next program of its name in PATH without option files, unless its caller names some. */
const WRAPPER = `#!/bin/sh
name=\${0##*/} program= rest=$PATH:
while [ -n "$rest" ] && [ -z "$program" ]; do
  place=\${rest%%:*} rest=\${rest#*:}
  file=\${place:-.}/$name
  if [ -f "$file" ] && [ -x "$file" ] && [ ! -e "$place/${PATH_PROGRAM}" ] && [ ! "$file" -ef "$0" ]; then program=$file; fi
done
[ -n "$program" ] || { echo "$name: command not found" >&2; exit 127; }
case $1 in
  --defaults-* | --login-path*) exec "$program" "$@" ;;
  --no-defaults) shift ;;
esac
# MySQL reads ~/.mylogin.cnf even with --no-defaults.
export MYSQL_TEST_LOGIN_FILE=/dev/null
# Most tools ignore MYSQL_HOST, and would use the socket of this machine's server.
exec "$program" --no-defaults --host="\${MYSQL_HOST:-localhost}" "$@"
`;

/** Writes a wrapper for each client in PATH. Each file is replaced atomically, because another shell may be running it. Throws `io`. */
export function wrapClients(directory: string): ClientWrappers {
  const names = CLIENTS.filter((name) => findInPath(name) !== null);
  const pathProgram = join(directory, PATH_PROGRAM);
  const script = `#!/bin/sh
for name in ${names.join(' ')}; do
  [ "$(command -v "$name")" = ${shellWord(directory)}/"$name" ] || { printf ' %s' ${shellWord(`PATH=${shellWord(directory)}:"$PATH"`)}; exit; }
done
`;
  replaceFile(pathProgram, script, 0o700);
  for (const name of names) replaceFile(join(directory, name), WRAPPER, 0o700);
  return { directory, pathProgram };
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
  return findings.map(
    (finding) => `${finding}, so a client that reads this file may reach another server; mariadb, mysql and their tools skip it`,
  );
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
