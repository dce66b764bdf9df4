/**
 * Protects an existing database during a load: stops the load if replicas disconnect or fall far behind, or if the free space shrinks.
 */

import { KvctlError } from '../../../../lib/errors.ts';
import { count } from '../../../../lib/text.ts';
import type { ExternalDatabase, ServerStatus } from '../existing.ts';
import { MAX_SPACE } from './space.ts';

/** How much further a replica may fall behind during a load, because other clients need it, too. */
const MAX_BEHIND_BYTES = 16 * 1024 * 1024;
const HEALTH_POLL_MS = 500;

/** Aborts the signal of the load at the first problem, and then throws `not_ready`. */
export async function withHealthChecks<T>(
  database: ExternalDatabase,
  quorum: number,
  signal: AbortSignal,
  load: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const before = await database.status();
  const stop = new AbortController();
  const check = (now: ServerStatus): void => {
    const problem = findProblem(database, quorum, before, now);
    if (problem !== null) stop.abort(new KvctlError('not_ready', problem));
  };
  const poll = (): Promise<void> => database.status().then(check, () => undefined);
  check(before);
  stop.signal.throwIfAborted();
  const timer = setInterval(poll, HEALTH_POLL_MS);
  const outcome = await load(AbortSignal.any([signal, stop.signal])).finally(() => clearInterval(timer));
  if (!signal.aborted && !stop.signal.aborted) await poll();
  stop.signal.throwIfAborted();
  return outcome;
}

function findProblem({ found }: ExternalDatabase, quorum: number, before: ServerStatus, now: ServerStatus): string | null {
  const { connected, behindBytes, freeBytes } = now;
  if (connected !== null && connected < quorum)
    return `quorum ${quorum} needs ${count(quorum, 'connected replica')}, and there ${connected === 1 ? 'is' : 'are'} ${connected}`;
  if ((behindBytes ?? 0) > (before.behindBytes ?? 0) + MAX_BEHIND_BYTES)
    return (
      `a replica fell ${Math.round((behindBytes ?? 0) / 2 ** 20)} MiB behind: ` +
      'reduce the load with --rate, or run it when other clients write less'
    );
  const initialFreeBytes = found.space?.freeBytes;
  if (initialFreeBytes !== undefined && freeBytes !== undefined && freeBytes < initialFreeBytes * (1 - MAX_SPACE))
    return `the free space of the server shrank by more than a tenth during the run: write less with --writes or --value-bytes`;
  return null;
}
