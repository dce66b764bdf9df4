/** What a running process has used so far. Linux only, because it reads /proc. */
import { readdirSync, readFileSync } from 'node:fs';

export interface Usage {
  /** CPU time, user and system, in microseconds. */
  readonly us: number;
  /** Number of system calls that read or wrote a file or socket. */
  readonly calls: number;
}

export function usage(pid: number): Usage {
  // The first field is the time on a processor in nanoseconds. The times in /proc/PID/stat are multiples of 10 ms.
  const threads = readdirSync(`/proc/${pid}/task`).map((id) => readFileSync(`/proc/${pid}/task/${id}/schedstat`, 'utf8'));
  const us = threads.reduce((sum, text) => sum + Number.parseInt(text, 10), 0) / 1_000;
  const io = readFileSync(`/proc/${pid}/io`, 'utf8');
  const calls = [...io.matchAll(/^sysc[rw]: (\d+)$/gm)].reduce((sum, [, count]) => sum + Number(count), 0);
  return { us, calls };
}
