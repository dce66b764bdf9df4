/** Keeps psql from its start-up files if they connect to another server. Source: PostgreSQL's manual on psql, "Files". */
import { readdirSync } from 'node:fs';
import { devNull, homedir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { readText } from '../../io/read-text.ts';

const CONNECT = /^[ \t]*\\(?:c|connect)[ \t]/m;

/** Debian's place. No variable hides this file: psql 15 ignores PGSYSCONFDIR here, although its manual names it. */
const SYSTEM_FILE = '/etc/postgresql-common/psqlrc';

/** Returns the variable that hides the user's file. A file without `\connect` stays, because it has the user's settings. */
export function hideConnectingFile(): Readonly<Record<string, string>> {
  const file = process.env['PSQLRC']?.replace(/^~(?=\/)/, homedir()) || join(homedir(), '.psqlrc');
  return connects(file) ? { PSQLRC: devNull } : {};
}

export function systemFileWarnings(): readonly string[] {
  return connects(SYSTEM_FILE) ? [`${SYSTEM_FILE} has \\connect, so psql may reach another server: use psql --no-psqlrc`] : [];
}

function connects(file: string): boolean {
  return [file, ...versionsOf(file)].some((each) => CONNECT.test(readText(each)));
}

/** psql prefers a file with its version, such as `.psqlrc-17`. */
function versionsOf(file: string): string[] {
  try {
    const names = readdirSync(dirname(file)).filter((name) => name.replace(/-\d[\w.]{0,20}$/, '-') === `${basename(file)}-`);
    return names.map((name) => join(dirname(file), name));
  } catch {
    return [];
  }
}
