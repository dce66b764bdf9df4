/**
 * Numbers the first transaction after each start of a primary. A primary that lost the end of its log would give the same GTIDs to
 * other transactions, and a replica that has the lost ones would take them for its own. So each start leaves a gap, and a replica whose
 * position is in one has transactions that the primary lacks. The first start leaves one, too, so that the numbers with which the
 * server begins again after `RESET MASTER` are far below all earlier ones.
 */
import * as z from 'zod/mini';
import { EPOCH_SIZE } from '../engines/engine.ts';
import { RecordFile } from '../engines/record-file.ts';

/** The numbers of an epoch are enough for 900 such gaps. Later starts leave none. */
const GAP = 1_000_000;
const LAST_GAP_AT = 900 * GAP;

const gapsSchema = z.array(z.object({ last: z.number(), next: z.number() }));

export class Gaps {
  readonly #file: RecordFile<z.infer<typeof gapsSchema>>;

  constructor(dataRoot: string | undefined) {
    this.#file = new RecordFile(dataRoot, 'gaps.json', gapsSchema, []);
  }

  /** The number with which the newest gap ends. A primary that has opened is below it only after its log was reset. */
  get end(): number {
    return this.#file.value.at(-1)?.next ?? 0;
  }

  /**
   * Records a start, and returns the number of the next transaction.
   * @param rewoundFrom see `LeadOrder`
   */
  nextAfter(last: number, epoch: number, rewoundFrom = 0): number {
    const first = (epoch - 1) * EPOCH_SIZE;
    const known = this.#file.value.filter(({ next }) => next >= first);
    // The log that was lost may have had gaps, too.
    const used = Math.max(last, rewoundFrom, ...known.map(({ next }) => next));
    if (used >= first + LAST_GAP_AT) return last + 1;
    const next = used < first ? first : used + GAP;
    this.#file.save([...known.filter((gap) => gap.next <= last), { last, next }]);
    return next;
  }

  /** Returns true if the primary has skipped this number. */
  has(position: number): boolean {
    return this.#file.value.some(({ last, next }) => position > last && position < next);
  }
}
