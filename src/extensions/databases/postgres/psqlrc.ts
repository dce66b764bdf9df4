/** Keeps psql from its start-up files if they connect to another server. Source: PostgreSQL's manual on psql, "Files". */
import { readdirSync, realpathSync } from 'node:fs';
import { devNull, homedir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { readText } from '../../../io/read-text.ts';

const CONNECT = /^[ \t]*\\(?:c|connect)[ \t]/m;
/** `\i` and `\ir` with their file, which may be in single quotes. */
const INCLUDE = /^[ \t]*\\(i|include|ir|include_relative)[ \t]+((?:'[^'\n]*'|[^\s'\\])+)/gm;
/** A variable of psql or a command, whose value only psql knows. */
const COMPUTED = /(?:^|')[:`]/;

/** Debian's place. No variable hides this file: psql 15 ignores PGSYSCONFDIR here, although its manual names it. */
const SYSTEM_FILE = '/etc/postgresql-common/psqlrc';

/** Returns the variable that hides the user's file. A file that leads to no `\connect` stays, because it has the user's settings. */
export function hideConnectingFile(): Readonly<Record<string, string>> {
  const file = withHome(process.env['PSQLRC'] ?? '') || join(homedir(), '.psqlrc');
  return connects(file) ? { PSQLRC: devNull } : {};
}

export function systemFileWarnings(): readonly string[] {
  return connects(SYSTEM_FILE) ? [`${SYSTEM_FILE} may run \\connect, so psql may reach another server: use psql --no-psqlrc`] : [];
}

function connects(file: string): boolean {
  const seen = new Set<string>();
  return [file, ...versionsOf(file)].some((each) => leadsToConnect(each, seen));
}

/** An included file whose name is computed counts as connecting, because kvctl cannot read it. */
function leadsToConnect(file: string, seen: Set<string>): boolean {
  const text = readText(file);
  if (text === '' || seen.has(realpathSync(file))) return false;
  seen.add(realpathSync(file));
  if (CONNECT.test(text)) return true;
  return Array.from(text.matchAll(INCLUDE)).some(([, command, argument = '']) => {
    const directory = command === 'i' || command === 'include' ? process.cwd() : dirname(file);
    // psql drops the semicolons that end the name.
    const name = withHome(argument.replaceAll("'", '').replace(/;{1,9}$/, ''));
    return COMPUTED.test(argument) || leadsToConnect(resolve(directory, name), seen);
  });
}

function withHome(path: string): string {
  return path.replace(/^~(?=\/)/, homedir());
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
