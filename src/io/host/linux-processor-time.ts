/**
 * The processor time of a tree of processes, from /proc. When a parent reaps a child, Linux adds the child's time to that of the parent's
 * ended children. So the sum of a tree keeps growing while its processes begin and end, as the backends of PostgreSQL do.
 */
import { existsSync } from 'node:fs';
import type { Ms } from '../../lib/units.ts';
import { readText } from '../read-text.ts';

/** The unit of the times in /proc/PID/stat, USER_HZ, which is the same on all processors that Node supports. */
const TICK_MS: Ms = 10;
/** Each attempt that fails has seen a child begin or end. */
const MAX_ATTEMPTS = 100;

interface ProcessTimes {
  readonly ownMs: Ms;
  readonly endedChildrenMs: Ms;
  /** The pids, as /proc lists them. */
  readonly children: string;
}

/** Returns null if the process is gone, or if the kernel does not list the children of a process. */
export function processorTimeOfTree(pid: number): Ms | null {
  return existsSync(`/proc/${pid}/task/${pid}/children`) ? readTree(`${pid}`) : null;
}

/** A child that is reaped during the reading would count twice or not at all, so the reading is then repeated. */
function readTree(pid: string): Ms | null {
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    const before = readTimes(pid);
    if (before === null) return null;
    const ofChildren = before.children.split(' ').filter(Boolean).map(readTree);
    const after = readTimes(pid);
    if (after?.children === before.children && after.endedChildrenMs === before.endedChildrenMs && !ofChildren.includes(null))
      return ofChildren.reduce<Ms>((sum, ms) => sum + (ms ?? 0), after.ownMs + after.endedChildrenMs);
  }
  return null;
}

/** In proc(5), fields 14 and 15 are the times of the process, and 16 and 17 those of its ended children. Field 2 can contain spaces. */
function readTimes(pid: string): ProcessTimes | null {
  const stat = readText(`/proc/${pid}/stat`);
  if (stat === '') return null;
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const sumFrom = (field: number): Ms => TICK_MS * (Number(fields[field - 3]) + Number(fields[field - 2]));
  // The ticks are rounded down, which loses more than half a second among 64 backends. The scheduler's time is exact, but has only the first thread.
  const firstThreadMs = Number(readText(`/proc/${pid}/schedstat`).split(' ')[0]) / 1e6;
  const children = readText(`/proc/${pid}/task/${pid}/children`).trim();
  return { ownMs: Math.max(sumFrom(14), firstThreadMs), endedChildrenMs: sumFrom(16), children };
}
