/** The option `--ping` of `kvctl bench`: delays like those between the user's machines. */

import { setImmediate } from 'node:timers/promises';
import { readFileWithin, readStream, textOf } from '../../io/incoming.ts';
import { delaysOfPing } from '../../lib/ping.ts';
import { PingReader } from '../../lib/ping-reader.ts';
import { MAX_FOLLOWERS } from '../../store/core/quorum.ts';
import type { Context } from '../context.ts';
import { orUsage, usage } from './parsers.ts';
import { promptForStdin } from './stdin.ts';

/** Enough for a day of pings to each of 31 followers. */
const MAX_BYTES = 256 * 1024 * 1024;
/** Signals are served after so many lines. */
const LINES_PER_TURN = 5_000;

/** Returns the delays as in `--delay`. `given` is a file, `-` for stdin, or the output of ping itself. Throws `usage` and `io`. */
export async function delaysFromPing({ stdin, out, signal }: Pick<Context, 'stdin' | 'out' | 'signal'>, given: string): Promise<string> {
  const text = given.includes('\n') ? given : await read({ stdin, out, signal }, given);
  const reader = new PingReader(MAX_FOLLOWERS);
  let lines = 0;
  for (const [line] of text.matchAll(/[^\r\n]*(?:\r\n?|\n)?/g)) {
    const mistake = reader.read(line);
    if (mistake !== null) throw usage(`--ping: ${mistake}`);
    lines += 1;
    if (lines % LINES_PER_TURN === 0) await setImmediate(undefined, { signal });
  }
  const { delays, followers, warnings } = orUsage(delaysOfPing(reader.output), '--ping: ');
  out.note(`--ping: ${followers.join(', ')}`);
  for (const warning of warnings) out.warn(`--ping: ${warning}`);
  return delays;
}

async function read({ stdin, out, signal }: Pick<Context, 'stdin' | 'out' | 'signal'>, file: string): Promise<string> {
  if (file !== '-') return textOf(await readFileWithin(file, MAX_BYTES, `to read the output of ping in ${file}`, { signal }), file);
  promptForStdin({ stdin, out }, 'the output of ping');
  return textOf(await readStream(stdin, 'the output of ping from stdin', MAX_BYTES, { signal }), 'the output of ping from stdin');
}
