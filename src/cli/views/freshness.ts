/** The warnings of `get` and `list` that newer data may exist than those that a node has returned. */
import { formatMs } from '../../lib/units.ts';
import type { ReadFreshness } from '../../store/api/api.ts';
import type { Output } from '../output/output.ts';

export function warnOfAge(out: Output, node: string, { pending_version: version, leader_silent_ms: silentMs }: ReadFreshness): void {
  if (silentMs !== undefined) {
    const duration = silentMs === null ? 'since its start' : `for ${formatMs(silentMs)}`;
    out.warn(`${node} has had no contact with a leader ${duration}, and may lack newer writes`);
  }
  if (version !== undefined) {
    const write = version === null ? 'a newer write' : `a newer write, ${version},`;
    out.once('warn', `${write} waits for its quorum and may still take effect`);
  }
}
