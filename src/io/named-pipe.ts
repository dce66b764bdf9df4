/**
 * Reads a pipe of `mkfifo` through `cat`. Node cannot do that itself on every system: on macOS, its event loop is not told that the
 * writer has ended (https://github.com/golang/go/issues/24164), and a thread that waits for a writer would keep kvctl from exiting.
 */
import { accessSync, constants } from 'node:fs';
import { PassThrough, type Readable } from 'node:stream';
import { execa } from 'execa';

/**
 * The stream ends only if the whole pipe was read. Destroying it ends `cat`.
 * @param pipe an absolute path, or an open descriptor
 */
export function readNamedPipe(pipe: string | number): Readable {
  const isOpen = typeof pipe === 'number';
  if (!isOpen) accessSync(pipe, constants.R_OK);
  // The reader receives the error, too. Without this handler, an error before it begins would end the process.
  const content = new PassThrough().on('error', () => undefined);
  // execa takes any descriptor, but its types list only some.
  const reader = execa('cat', isOpen ? [] : [pipe], { stdin: isOpen ? (pipe as 0) : 'ignore', stderr: 'ignore', buffer: false });
  reader.stdout.pipe(content, { end: false });
  reader.then(
    () => content.end(),
    (cause: Error) => content.destroy(new Error('an error from the pipe', { cause })),
  );
  return content.once('close', () => {
    reader.kill();
    reader.stdout.destroy();
  });
}
