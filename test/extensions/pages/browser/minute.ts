/** A minute of a real cluster. testdata/minute.json is what `GET /stream` gave to a page that was opened at its end, with times that begin at 0. */

import { FIRST_STATE, type State, step } from '../../../../src/extensions/pages/browser/state.ts';
import type { DashboardLine } from '../../../../src/extensions/pages/model/dashboard-protocol.ts';
import minute from './testdata/minute.json' with { type: 'json' };

const LINES = minute as unknown as readonly DashboardLine[];

/** Returns the state of a page that has seen nothing but what was known at that moment. */
export function stateAt(atMs: number): State {
  const known = LINES.flatMap((line): DashboardLine[] => {
    if (line.kind !== 'writes') return line.atMs <= atMs ? [line] : [];
    const hasEnded = (write: { readonly atMs: number; readonly endedMs: number | null }) => write.atMs + (write.endedMs ?? 0) <= atMs;
    return [{ ...line, atMs, writes: line.writes.filter(hasEnded), refused: line.refused.filter(hasEnded) }];
  });
  return known.reduce(step, FIRST_STATE);
}
