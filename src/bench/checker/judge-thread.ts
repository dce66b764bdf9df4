/** Judges a history in a thread of its own (judge-worker.ts), so that the process can still react to Ctrl-C. */
import { readFileSync } from 'node:fs';
import { Worker } from 'node:worker_threads';
import type { Judgement, JudgeName } from '../../history/judgement.ts';
import { KvctlError } from '../../lib/errors.ts';

export interface JudgeJob {
  /** The history as NDJSON. */
  readonly bytes: Uint8Array;
  /** The judges to run; null runs all. */
  readonly only: readonly JudgeName[] | null;
  readonly timeoutMs: number;
}

export type JudgeReply =
  | { readonly kind: 'judged'; readonly judgement: Judgement }
  /** The bytes are not a history. */
  | { readonly kind: 'refused'; readonly message: string };

/**
 * The program of the thread. A build reads the file when this module loads, because an upgrade of kvctl may remove the file while a long
 * run records its history.
 */
const WORKER = import.meta.url.endsWith('.ts')
  ? new URL('./judge-worker.ts', import.meta.url)
  : new URL(`data:text/javascript;base64,${readFileSync(new URL('./judge-worker.js', import.meta.url), 'base64')}`);

/** Returns the judgement, or why the bytes are not a history. Throws `inconclusive` if memory runs out, and an error if aborted. */
export function judgeInThread(job: JudgeJob, signal?: AbortSignal): Promise<JudgeReply> {
  return new Promise((resolve, reject) => {
    const worker = new Worker(WORKER, { workerData: job, name: 'judge' });
    signal?.addEventListener('abort', () => void worker.terminate(), { once: true });
    worker.once('message', resolve);
    worker.once('error', (error: NodeJS.ErrnoException) => reject(error.code === 'ERR_WORKER_OUT_OF_MEMORY' ? outOfMemory(error) : error));
    worker.once('exit', (code) => reject(new Error(`expected an answer of the judging thread, got its end (${code})`)));
  });
}

function outOfMemory(cause: Error): KvctlError {
  return new KvctlError(
    'inconclusive',
    'expected to judge the history in the memory there is, got none left: judge a part of it',
    {},
    cause,
  );
}
