/** The thresholds that a random scenario can have, each with its meaning for the raw writes. It shares no code with kvctl. */
import { failuresIn, meanOf, percentileOf, type Write } from './raw-run.ts';

export interface KnownThreshold {
  readonly text: string;
  readonly about: 'failures' | 'latency' | 'other';
  readonly holds: (writes: readonly Write[], reads?: readonly Write[]) => boolean;
}

export const SOME_FAIL: KnownThreshold = { text: 'failed>0', about: 'failures', holds: (writes) => failuresIn(writes) > 0 };

export const THRESHOLDS: readonly KnownThreshold[] = [
  { text: 'failed==0', about: 'failures', holds: (writes) => writes.length > 0 && failuresIn(writes) === 0 },
  { text: 'failed<90%', about: 'failures', holds: (writes) => failuresIn(writes) / writes.length < 0.9 },
  { text: 'ok/n>0.25', about: 'failures', holds: (writes) => failuresIn(writes) / writes.length < 0.75 },
  { text: 'p95<20s', about: 'latency', holds: (writes) => percentileOf(writes, 95) < 20_000 },
  { text: 'mean<700', about: 'latency', holds: (writes) => meanOf(writes) < 700 },
  { text: 'n>0', about: 'other', holds: (writes) => writes.length > 0 },
  { text: 'reads_failed==0', about: 'other', holds: (writes, reads = []) => writes.length + reads.length > 0 && failuresIn(reads) === 0 },
];
