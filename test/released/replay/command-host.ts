/**
 * A process that runs one command line after another with the kvctl in the directory of its argument. It calls the function that
 * bin/kvctl calls, because a process for each of thousands of commands would spend nearly all of its time on starting.
 */
import type { EventEmitter } from 'node:events';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { pathToFileURL } from 'node:url';
import type { Invocation, Outcome } from './program.ts';

const load = (path: string) => import(pathToFileURL(path).href);
const entry = await load(join(process.argv[2] ?? '', 'bin', 'entry.mjs'));
// The first release has no such function, and the second one takes the command line.
entry.preferBuild?.(['any-verb']);
const { main } = await load(entry.resolveEntry('cli/main'));

const printed = { stdout: '', stderr: '' };
for (const name of ['stdout', 'stderr'] as const) {
  process[name].write = (chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
    printed[name] += Buffer.from(chunk).toString();
    const done = rest.at(-1);
    if (typeof done === 'function') done();
    return true;
  };
}
// Each command adds its listeners.
for (const emitter of [process, process.stdout, process.stderr] as EventEmitter[]) emitter.setMaxListeners(0);

process.on('disconnect', () => process.exit());
process.on('message', async ({ words, cwd, env, stdin }: Invocation) => {
  Object.assign(printed, { stdout: '', stderr: '' });
  process.chdir(cwd);
  for (const name of Object.keys(process.env)) delete process.env[name];
  Object.assign(process.env, env);
  Object.defineProperty(process, 'stdin', { configurable: true, value: Readable.from([Buffer.from(stdin)], { objectMode: false }) });
  const exitCode: number = await main(words);
  process.send?.({ exitCode, ...printed } satisfies Outcome);
});
