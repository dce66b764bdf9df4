/** Formats a `get` or `list` that a message suggests instead of the user's, so that it prints the same in the same format. */
import { host } from '../../io/host/host.ts';
import { commandLine } from '../../lib/suggested-command.ts';
import type { Output } from '../output/output.ts';

/** Values by flag, such as `--limit`. A switch has `true`. */
type Flags = Readonly<Record<string, string | number | true | undefined>>;

export function readCommand(out: Output, command: 'get' | 'list', argument: string | undefined, flags: Flags): string {
  const words = Object.entries(flags).flatMap(([flag, value]) => {
    if (value === undefined) return [];
    return value === true ? [flag] : [flag, `${value}`];
  });
  if (out.format !== 'table') words.push('-o', out.format);
  if (argument?.startsWith('-')) words.push('--', argument);
  else if (argument !== undefined) words.unshift(argument);
  return commandLine([command, ...words.map((word) => host.quoteForShell(word))].join(' '));
}
