/**
 * Tells whether a signal was sent to kvctl's process group, as Ctrl-C is, or to kvctl alone. Node does not say who sent a signal. So a
 * `cat` runs in the group: a signal for the group has ended it, and otherwise it ends normally when its input is closed.
 */
import { execa, type ResultPromise } from 'execa';

type Witness = ResultPromise<{ reject: false }>;

export class GroupWitness implements Disposable {
  readonly #prefix: readonly string[];
  #cat: Witness;

  /** @param prefix a command that starts the witness, such as `nohup` */
  constructor(prefix: readonly string[]) {
    this.#prefix = prefix;
    this.#cat = this.#start();
  }

  /** Returns true if the group has received this signal since the last call. */
  async hasReceived(signal: NodeJS.Signals): Promise<boolean> {
    const cat = this.#cat;
    this.#cat = this.#start();
    cat.stdin.end();
    return (await cat).signal === signal;
  }

  [Symbol.dispose](): void {
    this.#cat.kill('SIGKILL');
  }

  #start(): Witness {
    const [file = 'cat', ...args] = [...this.#prefix, 'cat'];
    return execa(file, args, { reject: false });
  }
}
