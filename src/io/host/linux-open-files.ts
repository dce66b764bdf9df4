/** The open files of processes, from /proc. A process may end or close a file meanwhile, or belong to another user; it then has none. */
import { readdirSync, readlinkSync } from 'node:fs';

/** A link in /proc, and where it leads. */
export interface OpenFile {
  readonly link: string;
  readonly target: string;
}

export function allPids(): number[] {
  return readdirSync('/proc').map(Number).filter(Number.isInteger);
}

export function findOpenFile(pid: number, isWanted: (target: string) => boolean): OpenFile | null {
  for (const link of linksOf(pid)) {
    const target = targetOf(link);
    if (isWanted(target)) return { link, target };
  }
  return null;
}

export function isStillOpen({ link, target }: OpenFile): boolean {
  return targetOf(link) === target;
}

function linksOf(pid: number): string[] {
  try {
    return readdirSync(`/proc/${pid}/fd`).map((descriptor) => `/proc/${pid}/fd/${descriptor}`);
  } catch {
    return [];
  }
}

function targetOf(link: string): string {
  try {
    return readlinkSync(link);
  } catch {
    return '';
  }
}
