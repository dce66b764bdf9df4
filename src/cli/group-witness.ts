/**
 * Tells whether a signal was sent to kvctl's process group, as Ctrl-C is, or to kvctl alone. Node does not say who sent a signal. So a
 * `cat` runs in the group: a signal for the group has ended it, and otherwise it ends normally when its input is closed.
 */
import { execa, type ResultPromise } from 'execa';

type Witness = ResultPromise<{ reject: false }>;

export class GroupWitness {
  readonly #prefix: readonly string[];
  #cat: Witness;
  #isStopped = false;

  /** @param prefix a command that starts the witness, such as `nohup` */
  constructor(prefix: readonly string[]) {
    this.#prefix = prefix;
    this.#cat = this.#start();
  }

  /** Returns true if the group has received this signal since the last call. */
  async hasReceived(signal: NodeJS.Signals): Promise<boolean> {
    if (this.#isStopped) return false;
    const cat = this.#cat;
    this.#cat = this.#start();
    cat.stdin.end();
    return (await cat).signal === signal;
  }

  stop(): void {
    this.#isStopped = true;
    this.#cat.kill('SIGKILL');
  }

  #start(): Witness {
    const [file = 'cat', ...args] = [...this.#prefix, 'cat'];
    return execa(file, args, { reject: false });
  }
}
