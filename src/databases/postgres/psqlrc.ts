/** Finds start-up files of psql that connect to another server. Source: PostgreSQL's manual on psql, "Files". */
import { homedir } from 'node:os';
import { join } from 'node:path';
import { readText } from '../../io/read-text.ts';

const CONNECT = /^[ \t]*\\(?:c|connect)[ \t]/m;

export function psqlrcWarnings(): readonly string[] {
  const { PSQLRC, PGSYSCONFDIR = '/etc/postgresql-common' } = process.env;
  const files = [join(PGSYSCONFDIR, 'psqlrc'), PSQLRC?.replace(/^~(?=\/)/, homedir()) || join(homedir(), '.psqlrc')];
  return files
    .filter((file) => CONNECT.test(readText(file)))
    .map((file) => `${file} has \\connect, so psql may reach another server: use psql --no-psqlrc`);
}
