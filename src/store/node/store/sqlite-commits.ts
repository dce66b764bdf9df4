/**
 * Decides which thread commits to the data file. A leader that syncs has a writer thread. A follower writes in the main thread, and gets
 * a writer thread when it becomes such a leader; until that runs, it goes on in the main thread.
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
 * Heap limits of the writer thread. Few of its objects live at a time, so a small young generation is enough. The old generation must
 * have room for the largest batch: 64 MiB of waiting values with two bytes per character, and the copy that SQLite gets.
 */
const WORKER_LIMITS = { maxYoungGenerationSizeMb: 4, maxOldGenerationSizeMb: 512 };

/**
 * The script of the writer thread. The built script is read into memory at the start, because an upgrade of kvctl may have removed the
 * file by the time a follower becomes the leader.
 */
const WORKER_SCRIPT = import.meta.url.endsWith('.ts')
  ? new URL('./sqlite-worker.ts', import.meta.url)
  : new URL(`data:text/javascript;base64,${readFileSync(new URL('./sqlite-worker.js', import.meta.url), 'base64')}`);

/** After a writer thread could not be started, the next attempt comes with the first commit after this time, in ms. */
const THREAD_RETRY_MS = 1_000;

type PersistedResponse = Extract<WriterResponse, { kind: 'persisted' }>;

interface CommitWriter {
  /** Reads in the main thread. */
  readonly reader: SqliteReader;
  onLocked: (isLocked: boolean) => void;
  commit(request: CommitRequest): Promise<PersistedResponse>;
  /** Sets a fault for later commits, or none. */
  setFault(fault: DiskFault | null): void;
  close(): Promise<void>;
}

export class SqliteCommits {
  readonly #file: string;
  #writer: CommitWriter;
  #fault: DiskFault | null;
  /** The newest attempt to start a writer thread. */
  #switchAttempt: Promise<void> | null = null;
  /**
   * The last step of that attempt, in which the thread opens the file. All later commits await it, even once it has resolved, so that
   * they stay in order.
   */
  #switching: Promise<void> | null = null;
  #retryAt = Number.POSITIVE_INFINITY;
  #isBlocking = false;
  #hasFailed = false;

  /** Called with the reason when a leader's commits begin to block its event loop, and with null when that ends. */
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
    this.#forwardLockEvents(writer);
  }

  #forwardLockEvents(writer: CommitWriter): void {
    writer.onLocked = (isLocked) => this.onLocked(isLocked);
  }

  get reader(): SqliteReader {
    return this.#writer.reader;
  }

  async commit(request: CommitRequest): Promise<PersistedResponse> {
    if (performance.now() >= this.#retryAt) this.#switchAttempt = this.#switchToThread();
    if (this.#switching !== null) await this.#switching;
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
    if (this.#writer instanceof InlineWriter) this.#switchAttempt ??= this.#switchToThread();
  }

  async close(): Promise<void> {
    // A commit that waits for another program's lock would block the switch to the thread forever, so it must fail first.
    if (this.#writer instanceof InlineWriter) this.#writer.stopWaiting();
    await this.#switchAttempt;
    await this.#writer.close();
  }

  async #switchToThread(): Promise<void> {
    const inline = this.#writer as InlineWriter;
    this.#retryAt = Number.POSITIVE_INFINITY;
    try {
      const thread = await WriterThread.load(this.#file);
      // After a failed commit the content of the disk is unknown, so a new writer must not accept further commits.
      if (this.#hasFailed) return thread.end();
      inline.share();
      const opened = inline.settled().then(() => thread.open(this.#fault, true));
      const switchToThread = (): void => {
        thread.reader.onUnreadable = inline.reader.onUnreadable;
        this.#forwardLockEvents(thread);
        this.#writer = thread;
      };
      // If the thread cannot open the file, the waiting commits continue in the main thread, and `await opened` throws.
      this.#switching = opened.then(switchToThread, () => undefined);
      await opened;
      await this.#switching;
    } catch (error) {
      this.#retryAt = performance.now() + THREAD_RETRY_MS;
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

/** Commits in the main thread. */
class InlineWriter implements CommitWriter {
  readonly reader: SqliteReader;
  readonly #writer: SqliteWriter;
  readonly #queue: CommitQueue;
  onLocked: (isLocked: boolean) => void = () => {};
  /** Number of calls of `share` that were not released yet. The file is locked exclusively only while it is 0. */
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

  async commit(request: CommitRequest): Promise<PersistedResponse> {
    if (!this.#isLocked && this.#shares === 0) this.#lock();
    const response = await this.#queue.commit(request);
    if (response.kind === 'persisted') return response;
    throw failureOf(response);
  }

  /** Fails the commits that wait for another program's lock. */
  stopWaiting(): void {
    this.#queue.stopWaiting();
  }

  /** Resolves when all commits so far have finished. */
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

interface PendingCommit {
  readonly resolve: (response: PersistedResponse) => void;
  readonly reject: (error: StoreError) => void;
}

/** Sends commits to the writer thread. Invariant: `#waiting` has one entry for each commit without an answer, the oldest first. */
class WriterThread implements CommitWriter {
  readonly #worker: Worker;
  readonly #file: string;
  onLocked: (isLocked: boolean) => void = () => {};
  readonly #waiting: PendingCommit[] = [];
  readonly #exited: Promise<void>;
  #reader: SqliteReader | null = null;
  #failure: StoreError | null = null;

  /** Resolves when the thread runs. It has not touched the file then. */
  static async load(file: string): Promise<WriterThread> {
    const worker = new Worker(WORKER_SCRIPT, { workerData: file, resourceLimits: WORKER_LIMITS, name: 'store' });
    await expectMessage(worker, 'loaded');
    return new WriterThread(file, worker);
  }

  private constructor(file: string, worker: Worker) {
    this.#file = file;
    this.#worker = worker;
    worker.on('error', (error: Error) =>
      this.#fail(new StoreError(`expected a thread that writes to ${file}, got "${error.message}": restart the node`)),
    );
    this.#exited = new Promise((resolve) => {
      worker.once('exit', () => {
        this.#fail(new StoreError(`expected a thread that writes to ${file}, but it ended: restart the node`));
        resolve();
      });
    });
  }

  /** Resolves when the file is open and has been checked. It must be called first, and no other writer is allowed from then on. */
  async open(fault: DiskFault | null, isChecked: boolean): Promise<void> {
    const ready = expectMessage(this.#worker, 'ready');
    this.#send({ kind: 'open', fault, isChecked });
    await ready;
    this.#worker.on('message', (response: WriterResponse) => this.#onResponse(response));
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

  /** Ends the thread without waiting for it. */
  end(): void {
    this.#send({ kind: 'close' });
  }

  commit(request: CommitRequest): Promise<PersistedResponse> {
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

  #onResponse(response: WriterResponse): void {
    if (response.kind === 'persisted') this.#waiting.shift()?.resolve(response);
    else if (response.kind === 'waiting') this.onLocked(response.isLocked);
    else this.#fail(failureOf(response));
  }

  /** Rejects the running commits and all later ones. After one error, the content of the disk is unknown. */
  #fail(error: StoreError): void {
    this.#failure ??= error;
    for (const { reject } of this.#waiting.splice(0)) reject(this.#failure);
  }
}

/** Resolves when the thread's next message is of this kind. Rejects if it is of another kind, or if the thread ends. */
function expectMessage(worker: Worker, kind: 'loaded' | 'ready'): Promise<void> {
  return new Promise((resolve, reject) => {
    const ended = () => reject(new StoreError(`expected ${kind}, and the writer thread ended`));
    worker.once('error', reject);
    worker.once('exit', ended);
    worker.once('message', (response: WriterResponse) => {
      worker.off('error', reject);
      worker.off('exit', ended);
      if (response.kind === kind) resolve();
      else reject(response.kind === 'refused' ? failureOf(response) : new StoreError(`expected ${kind}, got ${response.kind}`));
    });
  });
}

function failureOf(response: WriterResponse): StoreError {
  if (!('message' in response)) return new StoreError(`expected an answer to a commit, got ${response.kind}`);
  return new StoreError(response.message, undefined, 'damage' in response ? response.damage : null);
}
