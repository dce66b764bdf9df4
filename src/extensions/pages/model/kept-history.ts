/**
 * What the dashboard and the pages keep of the past: the last minute, and the newest items however old they are. A reader may think for
 * longer than a minute, during which a cluster without a leader takes no writes, or the writes of a new leader replace the lost ones.
 * All lists have the oldest item first.
 */
import type { Ms } from '../../../lib/units.ts';
import type { ShownWrite } from './dashboard-protocol.ts';

/** For each leader. This fills the picture, also if it shows only every 16th write. */
const KEPT_WRITES = 400;
/** The present leader, and the one whose writes it may have lost. */
const KEPT_EPOCHS = 2;
/** Enough states or marks to explain how these writes fared. */
const KEPT_LINES = 100;

export function epochOf({ version }: Pick<ShownWrite, 'version'>): number {
  return Number.parseInt(version, 10);
}

/** Returns the writes since `fromMs`, and the newest ones of the last two epochs that have writes. */
export function keptWrites(writes: readonly ShownWrite[], fromMs: Ms): ShownWrite[] {
  const counts = new Map<number, number>();
  const isKept = (write: ShownWrite): boolean => {
    const epoch = epochOf(write);
    const newer = counts.get(epoch) ?? (counts.size < KEPT_EPOCHS ? 0 : KEPT_WRITES);
    counts.set(epoch, newer + 1);
    return write.atMs >= fromMs || newer < KEPT_WRITES;
  };
  return [...writes].reverse().filter(isKept).reverse();
}

/** Returns the states or marks since `fromMs`, and the last ones before it. */
export function keptLines<Line extends { readonly atMs: Ms }>(lines: readonly Line[], fromMs: Ms): Line[] {
  const older = lines.findLastIndex(({ atMs }) => atMs < fromMs) + 1;
  return lines.slice(Math.max(0, older - KEPT_LINES));
}
