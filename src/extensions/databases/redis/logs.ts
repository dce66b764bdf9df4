/**
 * Orders the logs of Redis. An offset counts only within the log that its replication id names, and a primary begins another log when
 * it is promoted, when it starts, and when its first replica connects. So each id gets a number, in the order of the primaries.
 */
import * as z from 'zod/mini';
import { UNKNOWN_POSITION } from '../engines/engine.ts';
import { RecordFile } from '../engines/record-file.ts';

/** Larger than any offset here. */
const POSITIONS_PER_LOG = 2 ** 40;
/** A replica in an older log has an unknown position. */
const MAX_LOGS = 200;

const logSchema = z.object({ id: z.string(), number: z.int(), epoch: z.int() });
type Log = z.infer<typeof logSchema>;

export class Logs {
  readonly #file: RecordFile<Log[]>;

  constructor(dataRoot: string | undefined) {
    this.#file = new RecordFile(dataRoot, 'logs.json', z.array(logSchema), []);
  }

  find(id: string): Log | undefined {
    return this.#file.value.findLast((log) => log.id === id);
  }

  positionOf(id: string, offset: number): number {
    const log = this.find(id);
    return log === undefined ? UNKNOWN_POSITION : log.number * POSITIONS_PER_LOG + offset;
  }

  /** Records a log that comes after all others. */
  begin(id: string, epoch: number): void {
    this.#add({ id, number: Math.max(0, ...this.#file.value.map(({ number }) => number)) + 1, epoch });
  }

  /** Records that a log continues under another id. If it was unknown, it comes before all others. */
  rename(before: string, id: string): void {
    if (this.find(id) === undefined) this.#add({ number: 0, epoch: 0, ...this.find(before), id });
  }

  #add(log: Log): void {
    this.#file.save([...this.#file.value, log].slice(-MAX_LOGS));
  }
}
