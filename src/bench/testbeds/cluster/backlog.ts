/**
 * Holds back the bookkeeping of a row while the steps after its load run. Judging 20,000 writes takes a second, in which the followers
 * would receive the writes that the next step is meant to lose.
 *
 * The ledger and the recorder need their entries in order. So while a row waits, the bookkeeping of the later steps waits behind it. Each
 * task then gets the context of its own moment: the time and the leader as they were.
 */
import type { PlanRun } from '../../execute/execute-plan.ts';
import type { ExperimentCluster } from './open-cluster.ts';

type Moment = Pick<PlanRun, 'nowMs'> & { readonly cluster: ExperimentCluster };

export class Backlog {
  readonly #tasks: (() => unknown)[] = [];

  get length(): number {
    return this.#tasks.length;
  }

  /** Postpones the task, and with it all later ones. */
  postpone<Context extends Moment>(context: Context, task: (then: Context) => unknown): void {
    const atMs = context.nowMs();
    const then = { ...context, cluster: { ...context.cluster }, nowMs: () => atMs };
    this.#tasks.push(() => task(then));
  }

  /** Runs the task at once, unless an earlier one is postponed. */
  async inTurn<Context extends Moment>(context: Context, task: (then: Context) => unknown): Promise<void> {
    if (this.length > 0) this.postpone(context, task);
    else await task(context);
  }

  /** Runs the postponed tasks. If one throws, the others are dropped. */
  async workOff(): Promise<void> {
    for (const task of this.#tasks.splice(0)) await task();
  }
}
