/**
 * Decides which thread commits to the data file. A leader has a writer thread. A follower writes
 * in the main thread, and gets a writer thread when it becomes the leader; until that runs, it goes on in the main thread.
 *
 * A follower reads and writes on one connection, for which the file is locked. SQLite then needs no locks for single transactions.
 *
 * Invariant: there is only one writer at a time, and commits are made in
 * the order of the calls. After a failed commit, all later ones fail, too.
 */
import { readFileSync } from 'node:fs';
import { Worker } from 'node:worker_threads';
import { assert } from '../../../lib/assert.ts';
import { CommitQueue } from './commit-queue.ts';
import type { DiskFault } from './disk-fault.ts';
import { openReader } from './sqlite-format.ts';
import type { CommitRequest, WriterRequest, WriterResponse } from './sqlite-messages.ts';
import { SqliteReader } from './sqlite-reader.ts';
import { SqliteWriter } from './sqlite-writer.ts';
import { reasonOf, StoreError } from './store-error.ts';

/**
 * Memory limits of the writer thread. It has few objects at a time, so that little memory for new ones is enough. The old generation must
 * have room for the largest batch: 64 MiB of waiting values with two bytes per character, and the copy that SQLite gets.
 */
const WORKER_LIMITS = { maxYoungGenerationSizeMb: 4, maxOldGenerationSizeMb: 512 };

/**
 * The program of the thread. A node reads that of a build at its start, because an upgrade of kvctl may have removed the file
 * when a follower becomes the leader.
 */
const WORKER = import.meta.url.endsWith('.ts')
  ? new URL('./sqlite-worker.ts', import.meta.url)
  : new URL(`data:text/javascript;base64,${readFileSync(new URL('./sqlite-worker.js', import.meta.url), 'base64')}`);

/** After a writer thread could not be started, the next attempt comes with the first commit after this time, in ms. */
const RETRY_MS = 1_000;

type Persist = Extract<WriterResponse, { kind: 'persisted' }>;

interface CommitWriter {
  /** Reads in the main thread. */
  readonly reader: SqliteReader;
  onLocked: (isLocked: boolean) => void;
  commit(request: CommitRequest): Promise<Persist>;
  /** Sets a fault for later commits, or none. */
  setFault(fault: DiskFault | null): void;
  close(): Promise<void>;
}

export class SqliteCommits {
  readonly #file: string;
  #writer: CommitWriter;
  #fault: DiskFault | null;
  /** The newest attempt to start a writer thread. */
  #attempt: Promise<void> | null = null;
  /** Its end, in which the thread opens the file. Commits wait for that, also when it is over, so that they stay in order. */
  #moving: Promise<void> | null = null;
  #retryAt = Number.POSITIVE_INFINITY;
  #isBlocking = false;
  #hasFailed = false;

  /** Called with the reason when a leader's commits begin to block its event loop, and with null when they do so no more. */
  onBlocking: (reason: StoreError | null) => void = () => {};

  /** Called with true when a commit has waited long because another program has locked the file, and with false when it is done. */
  onLocked: (isLocked: boolean) => void = () => {};

  /** Resolves when the file is open and has been checked. */
  static async open(file: string, hasThread: boolean, fault: DiskFault | null): Promise<SqliteCommits> {
    return new SqliteCommits(file, hasThread ? await startThread(file, fault) : new InlineWriter(file, fault), fault);
  }

  private constructor(file: string, writer: CommitWriter, fault: DiskFault | null) {
    this.#file = file;
    this.#writer = writer;
    this.#fault = fault;
    this.#listen(writer);
  }

  #listen(writer: CommitWriter): void {
    writer.onLocked = (isLocked) => this.onLocked(isLocked);
  }

  get reader(): SqliteReader {
    return this.#writer.reader;
  }

  async commit(request: CommitRequest): Promise<Persist> {
    if (performance.now() >= this.#retryAt) this.#attempt = this.#move();
    if (this.#moving !== null) await this.#moving;
    return this.#writer.commit(request).catch((error: unknown) => {
      this.#hasFailed = true;
      throw error;
    });
  }

  /** Sets a fault for later commits, or none. */
  setFault(fault: DiskFault | null): void {
    this.#fault = fault;
    this.#writer.setFault(fault);
  }

  /** Starts a writer thread. The main thread goes on writing until it runs, and if it cannot be started. */
  moveToThread(): void {
    if (this.#writer instanceof InlineWriter) this.#attempt ??= this.#move();
  }

  async close(): Promise<void> {
    // The thread could not take over before a commit that waits for another program.
    if (this.#writer instanceof InlineWriter) this.#writer.stopWaiting();
    await this.#attempt;
    await this.#writer.close();
  }

  async #move(): Promise<void> {
    const inline = this.#writer as InlineWriter;
    this.#retryAt = Number.POSITIVE_INFINITY;
    try {
      const thread = await WriterThread.load(this.#file);
      // Another writer would take commits although the content of the disk is unknown.
      if (this.#hasFailed) return thread.end();
      inline.share();
      const opened = inline.settled().then(() => thread.open(this.#fault, true));
      this.#moving = opened.then(
        () => {
          thread.reader.onUnreadable = inline.reader.onUnreadable;
          this.#listen(thread);
          this.#writer = thread;
        },
        () => undefined,
      );
      await opened;
      await this.#moving;
    } catch (error) {
      this.#retryAt = performance.now() + RETRY_MS;
      if (!this.#isBlocking)
        this.onBlocking(new StoreError(`expected a thread that writes to ${this.#file}, got "${reasonOf(error)}"`, error));
      this.#isBlocking = true;
      return;
    }
    if (this.#isBlocking) this.onBlocking(null);
    this.#isBlocking = false;
    await inline.close();
  }
}

class InlineWriter implements CommitWriter {
  readonly reader: SqliteReader;
  readonly #writer: SqliteWriter;
  readonly #queue: CommitQueue;
  onLocked: (isLocked: boolean) => void = () => {};
  /** Number of reasons to let other connections open the file. */
  #shares = 0;
  #isLocked = false;

  constructor(file: string, fault: DiskFault | null) {
    this.#writer = new SqliteWriter(file, fault, false);
    this.#queue = new CommitQueue(this.#writer, (isLocked) => this.onLocked(isLocked));
    this.reader = new SqliteReader(file, this.#writer.database, () => this.share());
  }

  /** Lets other connections open the file until the returned function is called. */
  share(): () => void {
    this.#shares += 1;
    if (this.#isLocked) {
      this.#isLocked = false;
      const { database } = this.#writer;
      database.exec('PRAGMA locking_mode = NORMAL');
      // SQLite releases the lock at the end of the next transaction.
      database.prepare('SELECT id FROM node').get();
    }
    return () => {
      this.#shares -= 1;
    };
  }

  async commit(request: CommitRequest): Promise<Persist> {
    if (!this.#isLocked && this.#shares === 0) this.#lock();
    const answer = await this.#queue.commit(request);
    if (answer.kind === 'persisted') return answer;
    throw new StoreError(failureIn(answer));
  }

  /** Lets commits fail that wait for another program. */
  stopWaiting(): void {
    this.#queue.stopWaiting();
  }

  /** Resolves when all commits so far have an answer. */
  settled(): Promise<void> {
    return this.#queue.settled();
  }

  setFault(fault: DiskFault | null): void {
    this.#writer.setFault(fault);
  }

  close(): Promise<void> {
    return this.#queue.close();
  }

  /** Locks the file for this connection, unless another program reads it. */
  #lock(): void {
    const { database } = this.#writer;
    try {
      database.exec('PRAGMA locking_mode = EXCLUSIVE; BEGIN IMMEDIATE; COMMIT');
      this.#isLocked = true;
    } catch {
      database.exec('PRAGMA locking_mode = NORMAL');
    }
  }
}

async function startThread(file: string, fault: DiskFault | null): Promise<WriterThread> {
  const thread = await WriterThread.load(file);
  await thread.open(fault, false);
  return thread;
}

interface Waiting {
  readonly resolve: (answer: Persist) => void;
  readonly reject: (error: StoreError) => void;
}

/** Sends commits to the writer thread. Invariant: `#waiting` has one entry for each commit without an answer, the oldest first. */
class WriterThread implements CommitWriter {
  readonly #worker: Worker;
  readonly #file: string;
  onLocked: (isLocked: boolean) => void = () => {};
  readonly #waiting: Waiting[] = [];
  readonly #exited: Promise<void>;
  #reader: SqliteReader | null = null;
  #failure: StoreError | null = null;

  /** Resolves when the thread runs. It has not touched the file then. */
  static async load(file: string): Promise<WriterThread> {
    const worker = new Worker(WORKER, { workerData: file, resourceLimits: WORKER_LIMITS, name: 'store' });
    await answerOf(worker, 'loaded');
    return new WriterThread(file, worker);
  }

  private constructor(file: string, worker: Worker) {
    this.#file = file;
    this.#worker = worker;
    worker.on('error', (error: Error) => this.#fail(`expected a thread that writes to ${file}, got "${error.message}": restart the node`));
    this.#exited = new Promise((resolve) => {
      worker.once('exit', () => {
        this.#fail(`expected a thread that writes to ${file}, but it ended: restart the node`);
        resolve();
      });
    });
  }

  /** Resolves when the file is open and has been checked. It must be called first, and no other writer is allowed from then on. */
  async open(fault: DiskFault | null, isChecked: boolean): Promise<void> {
    const ready = answerOf(this.#worker, 'ready');
    this.#send({ kind: 'open', fault, isChecked });
    await ready;
    this.#worker.on('message', (answer: WriterResponse) => this.#settle(answer));
    try {
      this.#reader = new SqliteReader(this.#file, openReader(this.#file));
    } catch (error) {
      this.end();
      throw error;
    }
  }

  get reader(): SqliteReader {
    assert(this.#reader !== null, 'a thread is used after it has opened the file');
    return this.#reader;
  }

  /** For a thread that is not needed after all. */
  end(): void {
    this.#send({ kind: 'close' });
  }

  commit(request: CommitRequest): Promise<Persist> {
    if (this.#failure !== null) return Promise.reject(this.#failure);
    return new Promise((resolve, reject) => {
      this.#waiting.push({ resolve, reject });
      this.#send(request);
    });
  }

  setFault(fault: DiskFault | null): void {
    this.#send({ kind: 'fault', fault });
  }

  /**
   * Running commits are completed first, because the thread handles its messages in order. It must close its connection last, because
   * SQLite copies the log into the file and removes it when the last connection is closed, if that one may write.
   */
  async close(): Promise<void> {
    this.#reader?.close();
    this.#send({ kind: 'close' });
    await this.#exited;
  }

  #send(request: WriterRequest): void {
    this.#worker.postMessage(request);
  }

  #settle(answer: WriterResponse): void {
    if (answer.kind === 'persisted') this.#waiting.shift()?.resolve(answer);
    else if (answer.kind === 'waiting') this.onLocked(answer.isLocked);
    else this.#fail(failureIn(answer));
  }

  /** Rejects the running commits and all later ones. After one error, the content of the disk is unknown. */
  #fail(reason: string): void {
    this.#failure ??= new StoreError(reason);
    for (const { reject } of this.#waiting.splice(0)) reject(this.#failure);
  }
}

/** Resolves with the next answer of the thread. Rejects if it is another one, or if the thread ends. */
function answerOf(worker: Worker, kind: 'loaded' | 'ready'): Promise<void> {
  return new Promise((resolve, reject) => {
    const ended = () => reject(new StoreError(`expected ${kind}, and the writer thread ended`));
    worker.once('error', reject);
    worker.once('exit', ended);
    worker.once('message', (answer: WriterResponse) => {
      worker.off('error', reject);
      worker.off('exit', ended);
      if (answer.kind === kind) resolve();
      else reject(new StoreError(answer.kind === 'refused' ? answer.message : `expected ${kind}, got ${answer.kind}`));
    });
  });
}

function failureIn(answer: WriterResponse): string {
  return 'message' in answer ? answer.message : `expected an answer to a commit, got ${answer.kind}`;
}
