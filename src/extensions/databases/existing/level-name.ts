/** The name of the setting that decides what a commit of an existing database waits for. */
import type { MeasuredStore } from '../../../store/api/store.ts';
import { descriptorOf } from '../../../traits/traits.ts';

/** Returns the name of the rows whose commits have the present settings of the server. */
export function levelNameOf(store: MeasuredStore = 'postgres'): string {
  return descriptorOf(store)?.report.level ?? 'synchronous_commit';
}
