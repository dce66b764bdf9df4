/** The argument `-`, which stands for stdin. */
import { host } from '../../io/host/host.ts';
import type { Context } from '../context.ts';
import { usage } from './parsers.ts';

/** Tells a user at a terminal how to end the input. Throws `usage` if no key does. */
export function promptForStdin({ stdin, out }: Pick<Context, 'stdin' | 'out'>, what: string): void {
  if (!stdin.isTTY) return;
  if (host.endOfInputKey === null) throw usage(`cannot read ${what} from this terminal, because no key ends its input: use a pipe`);
  out.note(`reading ${what} from stdin; end it with ${host.endOfInputKey}`);
}
