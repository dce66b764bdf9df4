/** Named pipes as input: kvctl waits for a program that writes to them, and an interrupt ends it meanwhile. */
import { spawnSync } from 'node:child_process';
import { closeSync, constants, openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { openStream, readFileWithin } from '../../src/io/incoming.ts';
import { finished } from '../cli/kvctl.ts';
import { until } from '../cluster/sandbox.ts';
import { sharedHome } from '../e2e/home-per-test.ts';

const home = sharedHome();

function makePipe(name: string): string {
  const pipe = join(home.path, name);
  expect(spawnSync('mkfifo', [pipe]).status).toBe(0);
  return pipe;
}

/** Returns a descriptor that writes to the pipe, once a process has opened it for reading. */
async function writerOf(pipe: string): Promise<number> {
  let writer = -1;
  await until('a process reads the pipe', () => {
    try {
      writer = openSync(pipe, constants.O_WRONLY | constants.O_NONBLOCK);
      return true;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENXIO') return false;
      throw error;
    }
  });
  return writer;
}

test.each([
  ['run', 'SIGINT', (pipe: string) => ['run', pipe]],
  ['check-history', 'SIGTERM', (pipe: string) => ['check-history', pipe]],
  ['bench', 'SIGINT', (pipe: string) => ['bench', '--dry-run', '--ping', pipe]],
  ['playground', 'SIGTERM', (pipe: string) => ['playground', '--no-open', '--lesson', pipe]],
  ['check', 'SIGINT', (pipe: string) => ['check', '--leader', 'http://127.0.0.1:1', '--mapping', pipe]],
  ['get', 'SIGINT', (pipe: string) => ['get', 'k', '--leader', 'http://127.0.0.1:1', '--token-file', pipe]],
] as const)('`kvctl %s` that waits for a named pipe ends on %s', async (name, signal, argsFor) => {
  const pipe = makePipe(name);
  const child = home.start(argsFor(pipe));
  const end = finished(child);
  const writer = await writerOf(pipe);
  child.kill(signal);
  expect(await end).toMatchObject({ exitCode: 105, stdout: '' });
  closeSync(writer);
});

test('a named pipe is read to its end, up to the largest size', async () => {
  const pipe = makePipe('content');
  const write = async (text: string) => {
    const writer = await writerOf(pipe);
    writeFileSync(writer, text);
    closeSync(writer);
  };
  const [content] = await Promise.all([readFileWithin(pipe, 5, 'a text'), write('whole')]);
  expect(content.toString()).toBe('whole');
  const refused = expect(readFileWithin(pipe, 5, 'a text')).rejects.toThrow(`${pipe}: expected at most 5 bytes, got more`);
  await Promise.all([refused, write('longer')]);
});

test('a named pipe whose writer writes nothing is empty', async () => {
  const pipe = makePipe('empty');
  const [content] = await Promise.all([readFileWithin(pipe, 5, 'a text'), writerOf(pipe).then(closeSync)]);
  expect(content).toHaveLength(0);
});

test.each([
  ['/dev/stdin', 0, 'true'],
  ['/dev/fd/7', 7, 'rm "$0"'],
])('%s is read if it is a named pipe whose writer has ended', async (file, descriptor, afterwards) => {
  const pipe = makePipe(`ended-${descriptor}`);
  const history = ['write', 'read'].flatMap((f) => ['invoke', 'ok'].map((type) => ({ process: 0, type, f, value: 1 })));
  const script = `echo '${JSON.stringify(history)}' >"$0" & exec ${descriptor}<"$0"; wait; ${afterwards}; exec "$@"`;
  const child = home.start(['check-history', file], { prefix: ['sh', '-c', script, pipe] });
  onTestFinished(() => void child.kill());
  expect(await finished(child)).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('2 operations') });
});

test('the error of a pipe that cannot be read waits for its reader', async () => {
  const pipe = makePipe('write-only');
  const other = openSync(pipe, constants.O_RDONLY | constants.O_NONBLOCK);
  const writer = await writerOf(pipe);
  onTestFinished(() => [other, writer].forEach(closeSync));
  const stream = await openStream(`/dev/fd/${writer}`, 'a text');
  await until('the stream has failed', () => stream.closed);
  await expect(stream.toArray()).rejects.toThrow('an error from the pipe');
});

test('`kvctl put --from` without a cluster ends although the pipe has no writer yet', async () => {
  const child = home.start(['put', '--from', makePipe('unused')]);
  onTestFinished(() => void child.kill());
  expect((await finished(child)).stderr).toContain('no cluster "default" is known');
});
