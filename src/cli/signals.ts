/**
 * Handles Ctrl-C, SIGTERM, and SIGHUP, which comes when the terminal is closed. They end a command at once, unless it has something to put
 * back (`isGraceful`). Such a command is told by the signal, and the next interrupt ends it.
 */
import { host } from '../io/host/host.ts';
import { EXIT } from '../lib/errors.ts';

/**
 * Under `npx` and `npm run` one Ctrl-C arrives twice: from the terminal, and forwarded by npm. Two interrupts within this time count as
 * one.
 */
const SAME_KEYSTROKE_MS = 500;

/** How often a command that has something to put back looks whether `npx` is still there. */
const LOOK_MS = 500;

export class Interrupts {
  #isGraceful = false;
  /** Printed before an interrupt ends a command at once; null for no message. */
  interruptMessage: string | null = null;
  /** Called before an interrupt ends a command at once. */
  beforeExit: () => void = () => {};
  /** Printed at the first interrupt of a command that ends by itself. */
  cleanUpMessage = 'restoring the previous state (press Ctrl-C again to skip this)';
  /** Gets the signals instead, if it is set. A repeat is the same keystroke again. */
  receiver: ((signal: NodeJS.Signals, isRepeat: boolean) => void) | null = null;
  readonly #controller = new AbortController();
  readonly #announce: (text: string) => void;
  #firstAtMs: number | null = null;
  /** When `receiver` last got each signal. */
  readonly #forwardedAtMs = new Map<NodeJS.Signals, number>();

  constructor(announce: (text: string) => void) {
    this.#announce = announce;
    if (process.env['KVCTL_WRAPPER'] === `${process.ppid}`) this.#endWithParent();
    for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(name, () => this.#onInterrupt(name));
  }

  /** True if the first interrupt only aborts `signal`, and the command ends by itself. */
  get isGraceful(): boolean {
    return this.#isGraceful;
  }

  set isGraceful(isGraceful: boolean) {
    this.#isGraceful = isGraceful;
    if (isGraceful && process.env['npm_command'] === 'exec') this.#endWithParent();
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  get isInterrupted(): boolean {
    return this.#firstAtMs !== null;
  }

  /** Aborts `signal` because the reader of stdout has gone. This does not count as an interrupt. */
  stopWriting(): void {
    this.#controller.abort();
  }

  /**
   * Treats the end of the parent like SIGTERM. A program that ends `npx kvctl` ends npm and its shell, and npm does not forward
   * the signal. SIGKILL cannot be forwarded, and may end the process that runs kvctl with a newer Node (bin/bootstrap/start.cjs). In all
   * other cases the end of the parent means nothing: `kvctl dashboard &` continues when its shell ends.
   */
  #endWithParent(): void {
    const parent = process.ppid;
    const timer = setInterval(() => {
      if (!host.hasParentEnded(parent)) return;
      clearInterval(timer);
      this.#onInterrupt('SIGTERM');
    }, LOOK_MS);
    timer.unref();
  }

  #onInterrupt(name: 'SIGINT' | 'SIGTERM' | 'SIGHUP'): void {
    if (name === 'SIGHUP' && host.isUnderNohup()) return;
    const nowMs = performance.now();
    if (this.receiver !== null) {
      const isRepeat = nowMs - (this.#forwardedAtMs.get(name) ?? Number.NEGATIVE_INFINITY) <= SAME_KEYSTROKE_MS;
      if (!isRepeat) this.#forwardedAtMs.set(name, nowMs);
      return this.receiver(name, isRepeat);
    }
    // The kernel and the shell both report a closed terminal, at different times. The second SIGHUP must not count as the user's wish to
    // end the command at once.
    const isForced = name !== 'SIGHUP' && this.#firstAtMs !== null && nowMs - this.#firstAtMs > SAME_KEYSTROKE_MS;
    if (!this.isGraceful || isForced) {
      if (this.interruptMessage !== null) this.#announce(this.interruptMessage);
      this.beforeExit();
      process.exit(EXIT.interrupted);
    }
    if (this.#firstAtMs !== null) return;
    this.#firstAtMs = nowMs;
    this.#announce(`interrupted: ${this.cleanUpMessage}`);
    this.#controller.abort();
  }
}
