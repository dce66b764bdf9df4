/** Runs a user's command in the foreground, as a shell would. */

import { constants } from 'node:os';
import { execa } from 'execa';
import { inheritedStdio } from '#entry';
import type { Context } from '../../../cli/context.ts';
import { host } from '../../../io/host/host.ts';
import { KvctlError } from '../../../lib/errors.ts';
import { GroupWitness } from './group-witness.ts';

const EXIT_CANNOT_RUN = 126;
const EXIT_NOT_FOUND = 127;
const EXIT_SIGNAL_BASE = 128;
const REASONS: Readonly<Record<string, string>> = { ENOENT: 'command not found', EACCES: 'permission denied' };

export interface CommandOutcome {
  readonly exitCode: number;
  /** False if the program was not found, or could not be run. */
  readonly hasStarted: boolean;
}

/**
 * A variable that is undefined is removed. From now on, signals do not interrupt kvctl, and the command gets each
 * once, because many programs skip their cleanup at a second one.
 */
export async function runUserCommand(
  context: Context,
  command: readonly string[],
  variables: Readonly<Record<string, string | undefined>>,
): Promise<CommandOutcome> {
  // Node restores the default action of an ignored signal in the programs that it starts.
  const prefix = host.isUnderNohup() && !process.stdout.isTTY ? ['nohup'] : [];
  const [file = '', ...args] = [...prefix, ...command];
  const witness = new GroupWitness(prefix);
  const stdio = inheritedStdio() as ['inherit', 'inherit', 'inherit'];
  const child = execa(file, args, { stdio, env: variables, reject: false, forceKillAfterDelay: false });
  context.forwardSignals(async (signal, isRepeat) => {
    // A command like `timeout` leaves kvctl's group.
    const hasArrived = (await witness.hasReceived(signal)) && host.processGroupOf(child.pid ?? 0) === host.processGroupOf(process.pid);
    if (!hasArrived && !isRepeat) child.kill(signal);
  });
  const { exitCode, signal, code, originalMessage } = await child;
  await witness.stop();
  if (exitCode !== undefined) return { exitCode, hasStarted: true };
  if (signal !== undefined) return { exitCode: EXIT_SIGNAL_BASE + constants.signals[signal], hasStarted: true };
  context.out.failure(new KvctlError('io', `cannot run ${JSON.stringify(file)}: ${REASONS[code ?? ''] ?? originalMessage}`));
  return { exitCode: code === 'ENOENT' ? EXIT_NOT_FOUND : EXIT_CANNOT_RUN, hasStarted: false };
}
