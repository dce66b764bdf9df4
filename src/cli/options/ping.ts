/** The option `--ping` of `kvctl bench`: delays like those between the user's machines. */
import { readFileWithin, readStream, textOf } from '../../io/incoming.ts';
import { delaysOfPing } from '../../lib/ping.ts';
import type { Context } from '../context.ts';
import { orUsage } from './parsers.ts';

/** Enough for a day of pings to each of 31 followers. */
const MAX_BYTES = 256 * 1024 * 1024;

/** Returns the delays as in `--delay`. `given` is a file, `-` for stdin, or the output of ping itself. Throws `usage` and `io`. */
export async function delaysFromPing({ stdin, out, signal }: Pick<Context, 'stdin' | 'out' | 'signal'>, given: string): Promise<string> {
  return orUsage(delaysOfPing(given.includes('\n') ? given : await read({ stdin, out, signal }, given)), '--ping: ');
}

async function read({ stdin, out, signal }: Pick<Context, 'stdin' | 'out' | 'signal'>, file: string): Promise<string> {
  if (file !== '-') return textOf(await readFileWithin(file, MAX_BYTES, `to read the output of ping in ${file}`, { signal }), file);
  if (stdin.isTTY) out.note('reading the output of ping from stdin; end it with Ctrl-D');
  return textOf(await readStream(stdin, 'the output of ping from stdin', MAX_BYTES, { signal }), 'the output of ping from stdin');
}
