import type { ParityRow } from '../../src/cluster/model/parity-schema.ts';

/** Returns the row of a replica that equals the leader, except for what is given. */
export function parityRow(more: Partial<ParityRow> = {}): ParityRow {
  const differences = { missing: 0, stale: 0, extra: 0, corrupt: 0, keys: [], reasons: [], altered: [] };
  return { url: 'http://n2', node: 'n2', status: 'match', ...differences, compared_by: 'rows', ...more };
}
