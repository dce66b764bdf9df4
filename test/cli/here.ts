/**
 * Runs the command line in this process. That takes milliseconds, and a process of its own half a second of processor time. Use it where neither the executable
 * nor a signal is tested, and nothing else runs in the test meanwhile: the environment and the output of this process are exchanged. Paths must be absolute.
 */
import type { EventEmitter } from 'node:events';
import { Readable } from 'node:stream';
import { expect, vi } from 'vitest';
import { main } from '../../src/commands.ts';
import type { Home, Ran } from './kvctl.ts';

export interface RanHere extends Ran {
  /** All output in its order, with `! ` before each line on stderr. */
  readonly marked: string;
}

interface HereOptions {
  readonly env?: Readonly<Record<string, string>>;
  readonly stdin?: string | undefined;
  /** Makes stdout a terminal of this size. */
  readonly terminal?: { readonly columns: number; readonly rows: number } | undefined;
  /** The reader of stdout goes away after this many lines, as `head` does. */
  readonly lines?: number | undefined;
}

export async function runHere(home: Home, words: readonly string[], options: HereOptions = {}): Promise<RanHere> {
  const { env = {}, stdin, terminal, lines = Number.POSITIVE_INFINITY } = options;
  const said = { stdout: '', stderr: '', marked: '' };
  const streams = ['stdout', 'stderr'] as const;
  const spies: { mockRestore(): void }[] = streams.map((name) =>
    vi.spyOn(process[name], 'write').mockImplementation((chunk: string | Uint8Array, ...rest: unknown[]) => {
      said[name] += `${chunk}`;
      said.marked += name === 'stdout' ? `${chunk}` : `${chunk}`.replace(/^(?=.)/gm, '! ');
      if (said.stdout.split('\n').length > lines) process.stdout.emit('error', { code: 'EPIPE' });
      const done = rest.at(-1);
      if (typeof done === 'function') done();
      return true;
    }),
  );
  const listened: readonly (readonly [EventEmitter, string])[] = [
    ...['SIGINT', 'SIGTERM', 'SIGHUP'].map((name) => [process, name] as const),
    ...streams.map((name) => [process[name], 'error'] as const),
  ];
  const before = listened.map(([emitter, name]) => emitter.listeners(name));
  const environment = process.env;
  process.env = home.env(env);
  // The directory itself cannot be changed in the threads of `npm run test:mutants`.
  spies.push(vi.spyOn(process, 'cwd').mockReturnValue(home.path));
  if (stdin !== undefined)
    spies.push(vi.spyOn(process, 'stdin', 'get').mockReturnValue(Readable.from([Buffer.from(stdin)], { objectMode: false }) as never));
  const { isTTY, columns, rows } = process.stdout;
  if (terminal !== undefined) Object.assign(process.stdout, { isTTY: true, ...terminal });
  try {
    return { exitCode: await main(words), signal: null, ...said };
  } finally {
    for (const spy of spies) spy.mockRestore();
    for (const [index, [emitter, name]] of listened.entries())
      for (const added of emitter.listeners(name)) if (!before[index]?.includes(added)) emitter.off(name, added as () => void);
    process.env = environment;
    Object.assign(process.stdout, { isTTY, columns, rows });
  }
}

/** Runs a verb that must succeed, and returns what it prints. */
export async function succeed(home: Home, ...words: string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await runHere(home, words);
  expect({ words, exitCode, stderr }).toMatchObject({ exitCode: 0 });
  return stdout;
}
