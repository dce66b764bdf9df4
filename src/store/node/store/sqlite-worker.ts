/** The writer thread. It waits for the disk, so that the node's event loop does not have to. */
import { parentPort, workerData } from 'node:worker_threads';
import { CommitQueue } from './commit-queue.ts';
import type { CommitRequest, WriterRequest, WriterResponse } from './sqlite-messages.ts';
import { SqliteWriter } from './sqlite-writer.ts';
import { damageOf, reasonOf } from './store-error.ts';

function serve(file: string): void {
  const port = parentPort;
  if (port === null) throw new Error('expected to run as a worker thread, got the main thread: this module is loaded by sqlite.ts');
  const answer = (message: WriterResponse) => port.postMessage(message);
  let writer: SqliteWriter | null = null;
  let queue: CommitQueue | null = null;
  const open = ({ fault, isChecked }: Extract<WriterRequest, { kind: 'open' }>): void => {
    try {
      writer = new SqliteWriter(file, fault, isChecked);
      queue = new CommitQueue(writer, (isLocked) => answer({ kind: 'waiting', isLocked }));
      answer({ kind: 'ready' });
    } catch (error) {
      answer({ kind: 'refused', message: reasonOf(error), damage: damageOf(error) });
      port.close();
    }
  };
  const commit = (request: CommitRequest): void => {
    const result = queue?.commit(request) ?? { kind: 'failed', message: 'the file is not open', damage: null };
    if (result instanceof Promise) void result.then(answer);
    else answer(result);
  };
  const close = async (): Promise<void> => {
    await queue?.close();
    port.close();
  };
  port.on('message', (request: WriterRequest) => {
    if (request.kind === 'commit') commit(request);
    else if (request.kind === 'open') open(request);
    else if (request.kind === 'fault') writer?.setFault(request.fault);
    else void close();
  });
  answer({ kind: 'loaded' });
}

serve(workerData as string);
