/**
 * Writes the keys of a file, many at a time, for `kvctl put --from`. The file is read as a stream, so it may have any length.
 *
 * A regular file is read twice, so that an invalid entry is found before the first write. A pipe can be read only once.
 *
 * Writes to the same key are made in the order of the file. After an error no other write begins, and the
 * message names the entry. A write, or the whole command, can be repeated, because it writes the same values.
 */

import { statSync } from 'node:fs';
import type { Readable } from 'node:stream';
import { accessTo, type Cluster } from '../../cluster/inspect/cluster-ref.ts';
import { retryUntilLeading } from '../../cluster/inspect/retry-until-leading.ts';
import { openStream } from '../../io/incoming.ts';
import { awakeNow } from '../../io/suspension.ts';
import { sleep } from '../../io/wait.ts';
import { type ErrorCode, KvctlError } from '../../lib/errors.ts';
import { count } from '../../lib/text.ts';
import type { Ms } from '../../lib/units.ts';
import { NUMBER_SETTINGS } from '../../store/api/settings.ts';
import { BulkWriter } from '../../store/client/bulk-writer.ts';
import type { Context } from '../context.ts';
import { promptForStdin } from '../options/stdin.ts';
import { type TargetNode, targetNodeOf, withClusterOfQuorum } from '../target.ts';
import { maxValueBytesOf } from './max-value-bytes.ts';
import { type Entry, EntryReader, type ReadOptions } from './read-entries.ts';
import { retryOptionsOfWrite, type WriteCommandOptions } from './write-one.ts';

/** Most of the time a write waits for simulated delays, and uses no processor. */
const MAX_IN_FLIGHT = 500;
/** The same limit for large values, in characters. */
const MAX_CHARACTERS = 32 * 2 ** 20;

/** The pauses before the repetitions of a write that timed out. They give the leader time to reach its followers again. */
const REPEAT_PAUSES_MS: readonly Ms[] = [500, 1_000, 2_000];
/** No repetition begins later than this after the first failure, because each one may take a whole timeout. */
const REPEAT_WITHIN_MS: Ms = 15_000;

/** A short sleep of the machine can cause each of these, and even a failed handshake, which is `unreachable`. */
const TRANSIENT_ERRORS: readonly ErrorCode[] = ['quorum_not_met', 'request_timeout', 'unreachable', 'not_open', 'deposed'];

const USUAL_VALUE_BYTES = NUMBER_SETTINGS.MAX_VALUE_BYTES.default;

/** The progress is shown again after this many entries. */
const PROGRESS_ENTRIES = 100;

export interface ImportOutcome {
  /** The number of records. A key that several records have counts several times. */
  readonly keys: number;
  readonly elapsed_ms: number;
  /** Present if the file was one object of keys and values. */
  readonly first_keys?: readonly string[];
}

/** Throws `usage` for an invalid entry, or `bad_request` if a write has begun before it, and the errors of writes. */
export async function putAll(
  context: Context,
  options: Pick<WriteCommandOptions, 'quorum' | 'timeout'> & ReadOptions,
  file: string,
): Promise<ImportOutcome> {
  const name = file === '-' ? 'stdin' : file;
  if (file === '-') promptForStdin(context, 'keys');
  const open = (): Promise<Readable> => openStream(file, `to read --from ${file}`);
  const input = file === '-' ? context.stdin : await open();
  // After an error nothing more is read, also from a program that still writes.
  const source: Source = { name, stop: () => void input.destroy() };
  const leader = await targetNodeOf(context, { needs: { quorum: options.quorum } }).catch((error: unknown) => {
    source.stop();
    throw error;
  });
  const writer = new Writer(context, options, source, leader);
  const maxBytes = maxValueBytesOf(leader.cluster);
  const startMs = performance.now();
  const reader = new EntryReader(file, options);
  const writing = context.out.step(`writing the keys of ${name}`, async ({ detail }) => {
    try {
      if (file !== '-' && statSync(file).isFile())
        for await (const entry of new EntryReader(file, options).read(await open())) requireFit(entry, maxBytes);
      for await (const entry of reader.read(input)) {
        requireFit(entry, maxBytes);
        await writer.write(entry);
        if (writer.hasFailed) break;
        if (entry.number % PROGRESS_ENTRIES === 0)
          detail(`${count(writer.written, 'record')}, ${Math.round((1_000 * writer.written) / (performance.now() - startMs))} per second`);
      }
    } catch (error) {
      if (!(error instanceof KvctlError)) throw error;
      // The exit code of `usage` says that the command has changed nothing.
      const code = error.code === 'usage' && writer.hasBegun ? 'bad_request' : error.code;
      writer.fail(new KvctlError(code, `${name}: ${error.message}`, error.detail, error));
    }
    await writer.end();
  });
  await writing.finally(() => {
    if (reader.hadVersions) context.out.note('the versions in the file are not kept: each write gets a new one');
    for (const remark of reader.remarks) context.out.warn(`${name}: ${remark}`);
  });
  const { firstKeys } = reader;
  return {
    keys: writer.written,
    elapsed_ms: Math.round(performance.now() - startMs),
    ...(firstKeys.length > 0 && { first_keys: firstKeys }),
  };
}

function requireFit({ number, valueText }: Entry, maxBytes: number): void {
  const bytes = Buffer.byteLength(valueText);
  if (bytes > maxBytes) throw new KvctlError('too_large', `entry ${number}: ${describeExcess(bytes)}`, { bytes, max_bytes: maxBytes });
}

/** A node rejects a very large value by the size of the request, which is not the limit that the user can change. */
function reasonOf(error: KvctlError, { valueText }: Entry): string {
  const bytes = Buffer.byteLength(valueText);
  return error.code === 'too_large' && bytes > USUAL_VALUE_BYTES ? describeExcess(bytes) : error.message;
}

function describeExcess(bytes: number): string {
  return `the value has ${bytes} bytes, more than the cluster accepts (MAX_VALUE_BYTES, ${USUAL_VALUE_BYTES / 2 ** 20} MiB by default)`;
}

/** Where the keys come from. */
interface Source {
  readonly name: string;
  /** Reads nothing more. */
  readonly stop: () => void;
}

class Writer {
  written = 0;
  /** True once a write has been sent, whatever has become of it. */
  hasBegun = false;
  readonly #context: Context;
  readonly #options: Pick<WriteCommandOptions, 'quorum' | 'timeout'>;
  /** The last write of each key that is in flight. */
  readonly #inFlight = new Map<string, Promise<void>>();
  #characters = 0;
  /** Resolves when one of them ends. */
  #next = Promise.withResolvers<void>();
  readonly #cluster: Cluster;
  #leader: Promise<BulkWriter>;
  #error: KvctlError | null = null;
  readonly #source: Source;

  constructor(context: Context, options: Pick<WriteCommandOptions, 'quorum' | 'timeout'>, source: Source, leader: TargetNode) {
    this.#source = source;
    this.#context = context;
    this.#options = options;
    this.#cluster = leader.cluster;
    this.#leader = Promise.resolve(this.#connectTo(leader));
  }

  #connectTo({ cluster, node }: TargetNode): BulkWriter {
    const { quorum, timeout } = this.#options;
    return new BulkWriter(node.url, accessTo(cluster), { quorum, timeoutMs: timeout });
  }

  get hasFailed(): boolean {
    return this.#error !== null;
  }

  /** No other write begins. The first error counts. */
  fail(error: KvctlError): void {
    this.#error ??= error;
    this.#source.stop();
  }

  /** Begins a write. Resolves when another one may begin. */
  async write(entry: Entry): Promise<void> {
    const size = entry.valueText.length;
    await this.#inFlight.get(entry.key);
    while (this.#inFlight.size >= MAX_IN_FLIGHT || (this.#characters > 0 && this.#characters + size > MAX_CHARACTERS))
      await this.#next.promise;
    if (this.hasFailed) return;
    this.hasBegun = true;
    this.#characters += size;
    const done = this.#put(entry)
      .then(
        () => {
          this.written += 1;
        },
        (refusal: KvctlError) => {
          const error = withClusterOfQuorum(refusal, this.#cluster, this.#options.quorum);
          const failure = `${this.#source.name}: entry ${entry.number}`;
          const text = { message: `${failure}: ${reasonOf(error, entry)}`, outline: { failure } };
          this.fail(new KvctlError(error.code, text, error.detail, error));
        },
      )
      .finally(() => {
        this.#characters -= size;
        this.#inFlight.delete(entry.key);
        this.#next.resolve();
        this.#next = Promise.withResolvers();
      });
    this.#inFlight.set(entry.key, done);
    this.#context.setInterruptMessage(`interrupted: ${this.#progress()}`);
  }

  /** Resolves when all writes have ended. Throws the first error. */
  async end(): Promise<void> {
    await Promise.all(this.#inFlight.values());
    (await this.#leader.catch(() => null))?.close();
    if (this.#error === null) return;
    const { code, message, detail, definite, outline } = this.#error;
    const failure = outline?.failure ?? this.#source.name;
    const caveat = 'this write and others that had begun may still be committed';
    const afterwards = definite ? this.#progress() : `${caveat}\n${this.#progress()}`;
    const text = { message: `${message}\n${this.#progress()}`, outline: { failure, afterwards, write: this.#options } };
    throw new KvctlError(code, text, { ...detail, keys_written: this.written }, this.#error);
  }

  #progress(): string {
    if (!this.hasBegun) return 'nothing was written';
    if (this.written === 0) return 'no write was acknowledged';
    const verb = this.written === 1 ? 'was' : 'were';
    return `${count(this.written, 'record')} ${verb} written; repeating the command starts at the first entry`;
  }

  async #put({ key, valueText }: Entry): Promise<void> {
    let asked = this.#leader;
    const attempt = async (): Promise<void> => {
      asked = this.#leader;
      await (await asked).put(key, valueText);
    };
    const findLeader = async (): Promise<BulkWriter> => this.#connectTo(await targetNodeOf(this.#context));
    const beforeRetry = async (): Promise<void> => this.#replaceLeader(asked, findLeader);
    const options = { ...retryOptionsOfWrite(this.#context, this.#cluster, this.#options.timeout), beforeRetry };
    let deadlineMs: Ms | undefined;
    for (let repetition = 0; ; repetition += 1) {
      try {
        return await retryUntilLeading(attempt, options);
      } catch (error) {
        const pauseMs = REPEAT_PAUSES_MS[repetition];
        deadlineMs ??= awakeNow() + REPEAT_WITHIN_MS;
        if (!(error instanceof KvctlError) || !TRANSIENT_ERRORS.includes(error.code)) throw error;
        if (pauseMs === undefined || awakeNow() + pauseMs > deadlineMs) throw error;
        await sleep(pauseMs, this.#context.signal);
        if (this.hasFailed || this.#context.signal.aborted) throw error;
        // A leader that is paused or cut off does not say that it was replaced. If no node leads, the last leader may come back.
        const last = asked;
        this.#replaceLeader(last, () => findLeader().catch(() => last));
      }
    }
  }

  /** Of all the writes that have failed at one leader, only the first looks for the next leader. */
  #replaceLeader(failed: Promise<BulkWriter>, find: () => Promise<BulkWriter>): void {
    if (this.#leader !== failed) return;
    this.#leader = find();
    void Promise.allSettled([failed, this.#leader]).then(([last, next]) => {
      if (last.status === 'fulfilled' && (next.status === 'rejected' || next.value !== last.value)) last.value.close();
    });
  }
}
