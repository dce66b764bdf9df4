/** Runs a user's command in the foreground, as a shell would. */
import { constants } from 'node:os';
import { execa } from 'execa';
import { KvctlError } from '../lib/errors.ts';
import type { Context } from './context.ts';

const EXIT_CANNOT_RUN = 126;
const EXIT_NOT_FOUND = 127;
const EXIT_SIGNAL_BASE = 128;
const REASONS: Readonly<Record<string, string>> = { ENOENT: 'command not found', EACCES: 'permission denied' };

/** Returns its exit code. A variable that is undefined is removed. From now on, signals go to the command and do not interrupt kvctl. */
export async function runUserCommand(
  context: Context,
  [file = '', ...args]: readonly string[],
  variables: Readonly<Record<string, string | undefined>>,
): Promise<number> {
  const child = execa(file, args, { stdio: 'inherit', env: variables, reject: false, forceKillAfterDelay: false });
  // A terminal sends Ctrl-C to the command itself, and many programs skip their cleanup at a second one.
  const hasTerminal = [process.stdin, process.stdout, process.stderr].some(({ isTTY }) => isTTY);
  context.forwardSignals((signal) => {
    if (signal !== 'SIGINT' || !hasTerminal) child.kill(signal);
  });
  const { exitCode, signal, code, originalMessage } = await child;
  if (exitCode !== undefined) return exitCode;
  if (signal !== undefined) return EXIT_SIGNAL_BASE + constants.signals[signal];
  context.out.failure(new KvctlError('io', `cannot run ${JSON.stringify(file)}: ${REASONS[code ?? ''] ?? originalMessage}`));
  return code === 'ENOENT' ? EXIT_NOT_FOUND : EXIT_CANNOT_RUN;
}
