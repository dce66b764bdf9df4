/**
 * The part of the audit that marks a count of lost writes if the crash came too late. It tells the last write of each step what happens
 * on the cluster until the leader is replaced. analysis/writes/last-write.ts has the rule.
 */
import { frozenMsBetween } from '../../../lib/delay-clock.ts';
import type { Ms } from '../../../lib/units.ts';
import type { RunEvent } from '../../analysis/schemas/result-schema.ts';
import type { LedgerEntry, StepTally } from '../../analysis/writes/entry.ts';
import { LastWrite, type SentWrite } from '../../analysis/writes/last-write.ts';
import type { Step } from '../../plan/plan.ts';
import { canReceive, hasFault } from './follower-faults.ts';
import { isFrozenIn, mayFreeze } from './network-freeze.ts';
import type { AuditedRun } from './read-leader.ts';

interface Watched {
  readonly write: LastWrite;
  readonly acknowledgedMs: Ms;
}

export class CrashWatch {
  readonly #watched = new Map<StepTally, Watched>();

  /** Call it with the last write of a step so far. A fault of the leader during that step meets the writes as they are, and is never late. */
  add(context: AuditedRun, { step, node, sentMs, acknowledgedMs }: LedgerEntry, facts: Pick<SentWrite, 'quorum' | 'givenMs'>): void {
    const { cluster, control } = context;
    if (!mayFreeze(context) || node !== cluster.leader.id || control.faults.unavailable.has(node)) return;
    const links = [...control.settings.current.links].filter(([id]) => id !== node && canReceive(context, id));
    const delays = new Map(links.map(([id, { delay }]) => [id, delay]));
    this.#watched.set(step, { write: new LastWrite({ ...facts, latencyMs: acknowledgedMs - sentMs, delays }), acknowledgedMs });
  }

  /** Call it when the network is frozen or runs as the step needs it. */
  beforeStep(context: AuditedRun, step: Step): void {
    const nowMs = context.nowMs();
    const isFrozen = isFrozenIn(context, step);
    const givenMs = isFrozen ? 0 : timeGivenBy(context, step);
    const later = { title: step.title, isFrozen, givenMs, canReceive: (id: string) => canReceive(context, id) };
    for (const [tally, { write, acknowledgedMs }] of this.#watched) {
      write.beforeStep({ ...later, ranMs: nowMs - acknowledgedMs - frozenMsBetween(context.recorder.freezes, acknowledgedMs, nowMs) });
      if (write.hadTime) this.#watched.delete(tally);
    }
  }

  /** Call it when the leader was restarted or replaced. What the leader sends from then on is never frozen, so the watch ends. */
  afterSuccession(context: AuditedRun, { is_alone: isAlone }: RunEvent, isReplaced: boolean): void {
    const isSource = (id: string): boolean => id === context.cluster.leader.id || !(isAlone || hasFault(context, id));
    if (isReplaced) for (const [tally, { write }] of this.#watched) tally.lateCrash = write.lateCrash(isSource);
    this.#watched.clear();
  }
}

/** Takes a step in which the network runs. A write at quorum 0 waits for no follower. */
function timeGivenBy(context: AuditedRun, step: Step): Ms {
  if ((step.kind === 'put' || step.kind === 'del') && (step.quorum ?? context.control.settings.quorum) === 0) return 0;
  return step.kind === 'wait' && step.until === null ? step.withinMs : Number.POSITIVE_INFINITY;
}
