/**
 * Finds the replicas that may lack writes which they have acknowledged. A server that starts may have an older copy of its data, or none,
 * and cannot detect that. So it counts only after it has received what the primary had after that start.
 */
import * as z from 'zod/mini';
import { RecordFile } from '../record-file.ts';

export interface Observation {
  /** See `PrimaryControl.incarnationOf`. */
  readonly incarnation: string;
  /** The position up to which the node has received the primary's log. */
  readonly received: number;
  /** True if the node itself reports that it may have discarded a part of the log. */
  readonly hasDiscarded: boolean;
}

/** `goal` is the position that the node must reach: null until the primary has been observed. */
const entrySchema = z.object({ node: z.int(), incarnation: z.string(), goal: z.nullable(z.number()), isComplete: z.boolean() });
type Entry = z.infer<typeof entrySchema>;

export class RefillWatch {
  /** A file, because a replica can stay behind for longer than the gateway runs. */
  readonly #file: RecordFile<Entry[]>;

  constructor(dataRoot: string) {
    this.#file = new RecordFile(dataRoot, 'refills.json', z.array(entrySchema), []);
  }

  /** Records the position of a primary that is open. */
  observePrimary(node: number, { incarnation, received }: Observation): void {
    const others = this.#file.value.filter((entry) => entry.node !== node);
    this.#save([...others.map((entry) => ({ ...entry, goal: entry.goal ?? received })), { node, incarnation, goal: 0, isComplete: true }]);
  }

  /** Returns true if the replica has all writes that it has ever acknowledged. */
  isComplete(node: number, { incarnation, received, hasDiscarded }: Observation): boolean {
    const others = this.#file.value.filter((entry) => entry.node !== node);
    // Its entry begins when it has stopped discarding.
    if (hasDiscarded) {
      this.#save(others);
      return false;
    }
    const known = this.#file.value.find((entry) => entry.node === node && entry.incarnation === incarnation);
    const goal = known?.goal ?? null;
    const isComplete = goal !== null && (known?.isComplete === true || received >= goal);
    this.#save([...others, { node, incarnation, goal, isComplete }]);
    return isComplete;
  }

  #save(entries: Entry[]): void {
    entries.sort((a, b) => a.node - b.node);
    if (JSON.stringify(entries) !== JSON.stringify(this.#file.value)) this.#file.save(entries, false);
  }
}
