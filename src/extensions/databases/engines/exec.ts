/**
 * Turns its own process into a program of an engine, so that the engine runs under the pid that is in the state file. launcher.ts loads it.
 *
 * PostgreSQL refuses to run as root, and another user can usually not reach root's directories. So a process of root opens the data
 * directory first, as its stdin, then becomes that user, and the engine finds its data at /proc/self/fd/0 whatever lies above it.
 */
import { closeSync, openSync } from 'node:fs';

export interface ExecCommand {
  readonly file: string;
  readonly args: readonly string[];
  readonly user: { readonly uid: number; readonly gid: number } | null;
  /** The directory to open as stdin; null for none. */
  readonly stdin: string | null;
}

/**
 * The locale of every server, because that of the shell may not be installed. Redis 7.2 then does not start, and PostgreSQL on macOS
 * ends with "postmaster became multithreaded during startup".
 */
export const SERVER_LOCALE = { LC_ALL: 'C' } as const;

/** The variable with the command as JSON text. */
export const EXEC_VARIABLE = 'KVCTL_EXEC';

const { [EXEC_VARIABLE]: text = '', ...environment } = process.env;
if (text !== '') {
  const { file, args, user, stdin } = JSON.parse(text) as ExecCommand;
  if (stdin !== null) {
    closeSync(0);
    // A new file gets the lowest number that is free.
    openSync(stdin, 'r');
  }
  if (user !== null) {
    process.setgroups?.([]);
    process.setgid?.(user.gid);
    process.setuid?.(user.uid);
  }
  process.chdir('/');
  process.execve?.(file, [file, ...args], { ...environment, ...SERVER_LOCALE });
}
