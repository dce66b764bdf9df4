/**
 * The node's log: one JSON object per line on stdout, made by pino. It must never contain the token or values.
 *
 * Invariant: a line that cannot be written is dropped without an error, because lines are logged in the middle of a turn, and by what ends
 * a node. The next line that can be written says how many are missing.
 */
import { writeSync } from 'node:fs';
import { type Logger, pino } from 'pino';

export type Log = Logger;

const WARN_LEVEL = 40;
const RETRY_MS = 1_000;

/** `name` is called for every line, because a follower may get its name later. */
export function openLog(name: () => string, level: string): Log {
  return pino(
    { level, base: {}, mixin: () => ({ node: name() }), timestamp: () => `,"time":"${new Date().toISOString()}"` },
    new Stdout(name),
  );
}

/**
 * Writes each line at once, so that the last ones before a crash are not lost. pino's own destination throws on a full disk, and tries for
 * ever to write the last line.
 */
class Stdout {
  /** True if only the beginning of the last line was written. */
  #isTorn = false;

  #dropped = 0;
  #retry: NodeJS.Timeout | undefined;
  readonly #name: () => string;

  constructor(name: () => string) {
    this.#name = name;
  }

  write(line: string): void {
    if (this.#reportDropped() && this.#tryWrite(line)) return;
    // No further line may follow.
    if (this.#dropped === 0) this.#retry = setInterval(() => this.#reportDropped(), RETRY_MS).unref();
    this.#dropped += 1;
  }

  /** Returns false if the output is still blocked. */
  #reportDropped(): boolean {
    if (this.#dropped === 0) return true;
    const msg = 'omitted lines that could not be written';
    const warning = { level: WARN_LEVEL, time: new Date().toISOString(), node: this.#name(), lines: this.#dropped, msg };
    if (!this.#tryWrite(`${JSON.stringify(warning)}\n`)) return false;
    clearInterval(this.#retry);
    this.#dropped = 0;
    return true;
  }

  #tryWrite(line: string): boolean {
    const bytes = Buffer.from(this.#isTorn ? `\n${line}` : line);
    let written = 0;
    try {
      while (written < bytes.length) written += writeSync(1, bytes, written);
      this.#isTorn = false;
      return true;
    } catch {
      this.#isTorn ||= written > 0;
      return false;
    }
  }
}
