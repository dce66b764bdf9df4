/** What a lesson on real processes keeps beyond the last minute, because a class may discuss a question for longer. */
import type { Ms } from '../../lib/units.ts';
import type { ShownWrite } from './dashboard-protocol.ts';

/** Enough to fill the picture, also if it shows only every fourth write. */
const KEPT_WRITES = 80;

/** Returns true unless the write was acknowledged and is still there. */
export function mayBeMarked({ ended, lostMs }: ShownWrite): boolean {
  return ended !== 'ok' || lostMs !== undefined;
}

/** Returns the writes since `fromMs`, the newest ones however old they are, and the newest that failed or were lost. The oldest comes first. */
export function keptInLesson(writes: readonly ShownWrite[], fromMs: Ms): ShownWrite[] {
  const older = writes.filter(({ atMs }) => atMs < fromMs);
  const kept = new Set([...writes.slice(-KEPT_WRITES), ...older.filter(mayBeMarked).slice(-KEPT_WRITES)]);
  return writes.filter((write) => write.atMs >= fromMs || kept.has(write));
}
