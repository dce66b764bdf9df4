/**
 * Places in the program at which a node can be told to crash, for tests. `FAILPOINT=after-commit` kills the process when it first reaches
 * that place, and `after-commit:3` when it reaches it for the third time. etcd tests crashes in the same way, with gofail.
 *
 * Commits and messages count only if they contain records of clients, so that heartbeats do not trigger a crash. Every promise counts.
 * disk-fault.ts simulates disks that fail without a crash.
 */

/**
 * The places, in the order in which a write, the opening of an epoch, and a rollback usually pass them. A follower may ack
 * records before the leader has stored them.
 */
export const FAILPOINTS = {
  'before-commit': 'records are about to be handed to the store',
  'after-commit': 'they are durable, and no message was sent',
  'after-ack': 'a follower has acked some of them, on the leader',
  'before-reply': 'the quorum is there, and the client was not answered, on the leader',
  'after-reply': 'the answer to a PUT is with its socket, and nothing else was done since, on the leader',
  'before-promise': 'a promise is about to be written',
  'after-promise': 'it is durable, and no message was sent',
  'after-gather': 'what another node held is durable here, and the epoch not opened',
  'before-opening': 'the opening of the epoch is about to be stored',
  'after-opening': 'its opening is durable, and no message was sent',
  'before-rollback': 'rows that the lineage does not have are about to be kept elsewhere and replaced',
  'after-rollback': 'they are replaced, and the leader was not told',
  migration: 'a step of the migration of the data directory is done',
} as const;
export type FailpointName = keyof typeof FAILPOINTS;

export interface Failpoint {
  readonly name: FailpointName;
  /** How many times the place must be reached, from 1 on. */
  readonly pass: number;
}

export class Failpoints {
  readonly #wanted: Failpoint | null;
  #passes = 0;

  constructor(wanted: Failpoint | null) {
    this.#wanted = wanted;
  }

  /** Kills the process if it is to crash here, and does not return then. */
  hit(name: FailpointName): void {
    if (this.#wanted?.name !== name) return;
    this.#passes += 1;
    // SIGKILL ends the process before `kill` returns, so that nothing is flushed, closed or sent.
    if (this.#passes === this.#wanted.pass) process.kill(process.pid, 'SIGKILL');
  }
}

/** Parses one of the names, like `after-commit`, or one with a number, like `after-commit:3`. Returns null if the text is anything else. */
export function parseNth<Name extends string>(text: string, names: Readonly<Record<Name, string>>): { name: Name; pass: number } | null {
  const [, name = '', pass = '1'] = /^([a-z-]+)(?::([1-9]\d{0,8}))?$/.exec(text) ?? [];
  return Object.hasOwn(names, name) ? { name: name as Name, pass: Number(pass) } : null;
}
