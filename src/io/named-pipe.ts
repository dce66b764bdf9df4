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
  const content = new PassThrough();
  // execa takes any descriptor, but its types list only some.
  const reader = execa('cat', isOpen ? [] : [pipe], { stdin: isOpen ? (pipe as 0) : 'ignore', stderr: 'ignore', buffer: false });
  reader.stdout.pipe(content, { end: false });
  reader.then(
    () => content.end(),
    (error: Error) => content.destroy(error),
  );
  return content.once('close', () => {
    reader.kill();
    reader.stdout.destroy();
  });
}
