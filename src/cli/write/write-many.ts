/**
 * Writes the keys of a file, many at a time, for `kvctl put --from`. The file is read as a stream, so it may have any length.
 *
 * Writes to the same key are made in the order of the file. After an error no other write begins, and the
 * message names the entry. The same command can be repeated, because it writes the same values.
 */

import { failoverMsOf } from '../../cluster/inspect/cluster-ref.ts';
import { openStream } from '../../io/incoming.ts';
import { sleep } from '../../io/wait.ts';
import { KvctlError } from '../../lib/errors.ts';
import { parseExactly } from '../../lib/exact.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { count } from '../../lib/text.ts';
import { NUMBER_SETTINGS } from '../../store/api/settings.ts';
import { parseBody, storedText } from '../../store/api/value.ts';
import { linesOf } from '../../store/client/lines.ts';
import type { Context } from '../context.ts';
import { usage } from '../options/parsers.ts';
import { failoverTimeoutMs, type TargetNode, targetNodeOf } from '../target.ts';
import { isWithoutLeader, RETRY_MS, type WriteCommandOptions } from './write-one.ts';

/** Most of the time a write waits for simulated delays, and uses no processor. */
const MAX_IN_FLIGHT = 500;
/** The same limit for large values, in characters. */
const MAX_CHARACTERS = 32 * 2 ** 20;

const SHOWN = 100;

interface Entry {
  /** Its number in the file, from 1. */
  readonly number: number;
  readonly key: string;
  readonly valueText: string;
}

/** Returns the number of written keys and the time that this took. Throws `usage` for an invalid line, and the errors of writes. */
export async function putAll(
  context: Context,
  options: Pick<WriteCommandOptions, 'quorum' | 'timeout'>,
  file: string,
): Promise<{ readonly keys: number; readonly elapsed_ms: number }> {
  const name = file === '-' ? 'stdin' : file;
  if (file === '-' && context.stdin.isTTY) context.out.note('reading keys from stdin; end it with Ctrl-D');
  const input = file === '-' ? context.stdin : await openStream(file, `to read --from ${file}`);
  // After an error nothing more is read, also from a program that still writes.
  const writer = new Writer(context, options, { name, stop: () => void input.destroy() }, await targetNodeOf(context));
  const startMs = performance.now();
  await context.out.step(`writing the keys of ${name}`, async ({ detail }) => {
    try {
      for await (const entry of entriesOf(input, name)) {
        await writer.write(entry);
        if (writer.hasFailed) break;
        if (entry.number % SHOWN === 0) detail(count(writer.written, 'key'));
      }
    } catch (error) {
      writer.fail(error as KvctlError);
    }
    await writer.end();
  });
  return { keys: writer.written, elapsed_ms: Math.round(performance.now() - startMs) };
}

async function* entriesOf(input: AsyncIterable<Uint8Array>, name: string): AsyncGenerator<Entry> {
  const lines = linesOf(input);
  for (let number = 1; ; ) {
    const next = await lines.next().catch((error: Error) => {
      throw new KvctlError('usage', `${name}: expected lines of text in UTF-8, got ${error.message}`, {}, error);
    });
    if (next.done) return;
    if (next.value.trim() === '') continue;
    yield { number, ...entryOf(next.value, `${name}: entry ${number}`) };
    number += 1;
  }
}

function entryOf(text: string, place: string): Pick<Entry, 'key' | 'valueText'> {
  try {
    const { key, value } = parseBody(text, ['key', 'value'], '{"key": "a", "value": 1}', parseExactly);
    if (typeof key !== 'string') throw usage(`expected a text as key, got ${JSON.stringify(key)}`);
    return { key, valueText: storedText(value, NUMBER_SETTINGS.MAX_VALUE_BYTES.max) };
  } catch (error) {
    const message = (error as Error).message.replace('a JSON body like', 'an object per line like');
    throw new KvctlError('usage', `${place}: ${message}; ${suggest('list -o ndjson')} prints such a file`, {}, error);
  }
}

/** Where the keys come from. */
interface Source {
  readonly name: string;
  /** Reads nothing more. */
  readonly stop: () => void;
}

class Writer {
  written = 0;
  readonly #context: Context;
  readonly #options: Pick<WriteCommandOptions, 'quorum' | 'timeout'>;
  /** The last write of each key that is in flight. */
  readonly #inFlight = new Map<string, Promise<void>>();
  #characters = 0;
  /** Resolves when one of them ends. */
  #next = Promise.withResolvers<void>();
  #leader: Promise<TargetNode>;
  #error: KvctlError | null = null;
  readonly #source: Source;

  constructor(context: Context, options: Pick<WriteCommandOptions, 'quorum' | 'timeout'>, source: Source, leader: TargetNode) {
    this.#source = source;
    this.#context = context;
    this.#options = options;
    this.#leader = Promise.resolve(leader);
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
    this.#characters += size;
    const done = this.#put(entry)
      .then(
        () => {
          this.written += 1;
        },
        (error: KvctlError) => {
          this.fail(new KvctlError(error.code, `${this.#source.name}: entry ${entry.number}: ${error.message}`, error.detail, error));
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
    if (this.#error === null) return;
    const { code, message, detail } = this.#error;
    throw new KvctlError(code, `${message}\n${this.#progress()}`, detail, this.#error);
  }

  #progress(): string {
    const verb = this.written === 1 ? 'was' : 'were';
    return `${count(this.written, 'key')} of ${this.#source.name} ${verb} written; the same command writes all again`;
  }

  /** If another node becomes the leader, the write is made there, unless it may have happened already. */
  async #put({ key, valueText }: Entry): Promise<void> {
    const { quorum, timeout } = this.#options;
    const startMs = performance.now();
    for (;;) {
      const leader = this.#leader;
      const { client, node, cluster } = await leader;
      try {
        await client.put(node.url, key, valueText, { quorum, timeoutMs: timeout });
        return;
      } catch (error) {
        const isOver = performance.now() - startMs > (timeout ?? failoverTimeoutMs(cluster));
        if (failoverMsOf(cluster) === 0 || isOver || !isWithoutLeader(error)) throw error;
        await sleep(RETRY_MS, this.#context.signal);
        if (this.#leader === leader) this.#leader = targetNodeOf(this.#context);
      }
    }
  }
}
