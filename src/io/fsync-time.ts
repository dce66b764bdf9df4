/** Measures how long the disk takes for a durable write. */

import { closeSync, fsyncSync, openSync, rmSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { percentile } from '../lib/quantile.ts';
import type { Ms } from '../lib/units.ts';
import { whenReleased } from './busy-files.ts';

/** About the size of one commit of several writes. */
export const FSYNC_BYTES = 4096;
const FSYNC_ROUNDS = 25;
/** `doctor` and `bench` call a disk slow above this time. A write may wait for the syncs of all nodes, because they share the disk. */
export const SLOW_FSYNC_MS: Ms = 2;

/** Returns the median. Throws if the directory cannot be written. */
export function measureFsyncMs(directory: string): Ms {
  const path = join(directory, `.fsync-${process.pid}`);
  const file = openSync(path, 'w', 0o600);
  try {
    const block = Buffer.alloc(FSYNC_BYTES, 1);
    const times = Array.from({ length: FSYNC_ROUNDS }, () => {
      const start = performance.now();
      writeSync(file, block);
      fsyncSync(file);
      return performance.now() - start;
    });
    return percentile(Float64Array.from(times).sort(), 50);
  } finally {
    closeSync(file);
    whenReleased(() => rmSync(path, { force: true }));
  }
}
