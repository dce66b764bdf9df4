/** Tells a ledger a story in words. */

import type { AcknowledgedWrite } from '../../../../src/bench/analysis/followers/staleness.ts';
import type { RunEvent } from '../../../../src/bench/analysis/schemas/result-schema.ts';
import { type LedgerEntry, type LedgerWrite, StepTally } from '../../../../src/bench/analysis/writes/entry.ts';
import { WriteLedger } from '../../../../src/bench/analysis/writes/ledger.ts';
import type { LossProof } from '../../../../src/bench/analysis/writes/loss-proof.ts';
import type { Audit } from '../../../../src/bench/analysis/writes/loss-total.ts';
import { type EarlierWrites, earlierWrites, readableWrites } from '../../../../src/bench/analysis/writes/readable-writes.ts';
import { versionOf } from '../../../../src/cluster/model/key-verdict.ts';
import type { StoreName } from '../../../../src/store/api/store.ts';
import { traitsOf } from '../../../../src/traits/traits.ts';

const WRITES: Readonly<Record<string, Partial<LedgerWrite>>> = {
  put: {},
  del: { kind: 'delete' },
  warm: { kind: 'warmup' },
  fill: { kind: 'fill' },
  safe: { quorum: 'full' },
  low: { quorum: 'lower' },
};

/**
 * Has one event every 10 ms, from 0:
 * - `put a 1.1`, and likewise `del`, `warm`, `fill`, `safe` (with the cluster's quorum) and `low` (with a lower one); `failed-del a`.
 *   `put a 1.1 n1` is acknowledged by n1, even if another node leads.
 * - `promote`, `force`, `kill`, `restart`, `quorum 0`, `partition 99` (until 99 ms). `restart 25` is done at 25 ms.
 * - `read 2 a=1.1 b=2.2`: the leader of epoch 2 has these rows. After `peek`, it is not final, and after `unread`, there is none.
 * - `snapshot 2 a=1.1`: the leader of epoch 2 began with these rows. After `head 2 1.1`, it began with all writes up to 1.1.
 * - `end`: the run ends without a leader.
 * - `step x` begins a step, and `row x` a row of a sweep.
 */
export class Story {
  readonly ledger: WriteLedger;
  readonly marks: RunEvent[] = [];
  readonly #steps = [new StepTally('first')];
  #load: { readonly beganMs: number; readonly earlier: EarlierWrites; readonly own: LedgerEntry[] };
  #proof: LossProof | null = null;

  constructor(store: StoreName, story: string) {
    this.ledger = new WriteLedger(traitsOf(store), 'n1');
    this.#load = { beganMs: 0, earlier: earlierWrites(this.ledger, 0), own: [] };
    for (const [index, event] of story.split(', ').entries()) this.#tell(10 * index, event.split(' '));
  }

  get audit(): Audit {
    const { isCountPending, lossPeriods } = this.ledger;
    this.ledger.confirm(this.#steps);
    const ending = { isComplete: true, isDisturbed: true, hasEndedWithoutLeader: isCountPending };
    return {
      ...ending,
      steps: this.#steps,
      lossPeriods,
      settledSteps: new Set(isCountPending ? [] : this.#steps),
      takeovers: [],
      contradictions: new Map(),
    };
  }

  /** Returns what has become of the writes of the last step. */
  get fates(): StepTally['all'] {
    return (this.#steps.at(-1) as StepTally).all;
  }

  /** Returns what the reads of the last step should see, on the clock of that step. */
  readable(): AcknowledgedWrite[] {
    return readableWrites(this.ledger, { ...this.#load, proof: this.#proof });
  }

  #tell(atMs: number, [verb = '', first = '', ...others]: string[]): void {
    const { ledger } = this;
    const step = this.#steps.at(-1) as StepTally;
    if (verb in WRITES) {
      const [version = '', node = ledger.history.leader] = others;
      const write = { key: first, version: versionOf(version), node, sentMs: atMs, acknowledgedMs: atMs + 1 };
      this.#load.own.push(...ledger.add([{ ...write, quorum: 'none', kind: 'put', ...WRITES[verb] }], step));
    } else if (verb === 'failed-del') ledger.addDeleteAttempt(first, atMs);
    else if (verb === 'step' || verb === 'row') {
      ledger.confirm(this.#steps);
      this.#steps.push(new StepTally(first, verb === 'row' ? 'sweep' : first));
      this.#load = { beganMs: atMs, earlier: earlierWrites(ledger, atMs), own: [] };
      this.#proof = null;
    } else if (verb === 'unread') this.#proof = ledger.judge(null);
    else if (verb === 'end') ledger.closeLost(ledger.judge(null));
    else if (verb === 'head') ledger.addSnapshot({ epoch: Number(first), head: others[0] });
    else if (verb === 'snapshot') {
      const rows = others.map((each) => each.split('=')).map(([key = '', version = '']) => ({ key, version }));
      ledger.addSnapshot({ epoch: Number(first), rows });
    } else if (verb === 'read' || verb === 'peek') {
      const pairs = others.map((each) => each.split('='));
      const rows = new Map(pairs.map(([key = '', version = '']) => [key, { version: versionOf(version), isDeleted: false }]));
      this.#proof = ledger.judge({ atMs, epoch: Number(first), rows, isFinal: verb === 'read' });
    } else {
      const mark = { kind: verb, text: verb, nodes: [ledger.history.leader], began_ms: atMs, at_ms: atMs, until_ms: null };
      const successor = { kind: 'promote', nodes: [`n${this.marks.length + 2}`] };
      const details: Record<string, Partial<RunEvent>> = {
        promote: successor,
        force: { ...successor, is_forced: true },
        restart: { at_ms: Number(first || atMs) },
        quorum: { quorum: Number(first) },
        partition: { until_ms: Number(first) },
      };
      this.marks.push({ ...mark, ...details[verb] });
      ledger.addEvent(this.marks.at(-1) as RunEvent, step);
    }
  }
}
