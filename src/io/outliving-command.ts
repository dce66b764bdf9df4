/** Commands for programs that may outlive kvctl, such as a browser or a server that a user's command starts. */

import { resolveEntry } from '#entry';
import { host } from './host/host.ts';

type Command = readonly [file: string, ...args: string[]];

/**
 * Returns a command that runs the given one, under the same pid, without the files that kvctl inherited. Only if there are any, it takes
 * the time to start Node.
 */
export function outlivingCommand(command: Command): Command {
  if (host.inheritedFiles().length === 0) return command;
  return [process.execPath, '--disable-warning=ExperimentalWarning', resolveEntry('io/exec-alone'), ...command];
}
