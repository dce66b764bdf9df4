/**
 * Tells whether a signal was sent to kvctl's process group, as Ctrl-C is, or to kvctl alone. Node does not say who sent a signal. So a
 * `cat` runs in the group: a signal for the group has ended it, and otherwise it ends normally when its input is closed.
 */
import { execa } from 'execa';

export class GroupWitness {
  readonly #prefix: readonly string[];
  /** Ends the present `cat`, and returns the signal that it got. Null after `stop`. */
  #end: (() => Promise<string | undefined>) | null;

  /** @param prefix a command that starts the witness, such as `nohup` */
  constructor(prefix: readonly string[]) {
    this.#prefix = prefix;
    this.#end = this.#start();
  }

  /** Returns true if the group has received this signal since the last call. */
  async hasReceived(signal: NodeJS.Signals): Promise<boolean> {
    const end = this.#end;
    if (end === null) return false;
    this.#end = this.#start();
    return (await end()) === signal;
  }

  async stop(): Promise<void> {
    const end = this.#end;
    this.#end = null;
    await end?.();
  }

  #start(): () => Promise<string | undefined> {
    const [file = 'cat', ...args] = [...this.#prefix, 'cat'];
    const cat = execa(file, args, { reject: false });
    return async () => {
      cat.stdin.end();
      return (await cat).signal;
    };
  }
}
