/**
 * Reads the log of a node in a container: first what was kept of removed containers, then what Docker has of the present one.
 *
 * Docker puts a time with nanoseconds before every line. With it, following starts after the last line
 * shown, continues when a container is started again, and shows no line twice.
 */

import { sleep } from '../../../io/wait.ts';
import { KvctlError } from '../../../lib/errors.ts';
import { visible } from '../../../lib/text.ts';
import type { ClusterState } from '../../state/cluster-state.ts';
import type { LogPosition, LogView } from '../driver.ts';
import { startFailureInLines, tailLog } from '../log-files.ts';
import { type LogLine, parseLogLine } from '../log-lines.ts';
import { observeContainers } from './containers.ts';
import { docker } from './docker.ts';
import { findContainerId, type UserProject } from './user-project.ts';

interface DatedLine {
  /** RFC 3339 in UTC with nine digits for the fraction of a second, so that the texts sort by time. */
  readonly at: string;
  readonly line: LogLine;
}

interface ContainerLog {
  readonly node: string;
  /** The last lines of the node's earlier containers, which kvctl has saved before it removed them. */
  readonly kept: readonly LogLine[];
  /** The container's lines before this time are left out, in ms since 1970. */
  readonly sinceMs?: number | undefined;
  /** Undefined if the node has no container now. */
  readonly containerId: string | undefined;
  /** Looks for the container again, because a start may replace it. */
  readonly findContainerId: () => Promise<string | undefined>;
}

const LOGS_MS = 30_000;
const NO_TIMEOUT = 0;
/** How often to look for the new container of a node that is started again, in ms. */
const FIND_AGAIN_MS = 1_000;

export async function viewLogs(state: ClusterState, ids: readonly string[], count: number, since?: LogPosition): Promise<LogView> {
  const observed = (await observeContainers(state)).filter(({ node }) => ids.includes(node.id));
  const logs = observed.map(({ node, container }) => ({
    node: node.id,
    kept: since === undefined ? tailLog(node, count).lines : [],
    sinceMs: since?.atMs,
    containerId: container?.id,
    findContainerId: async () => (await observeContainers(state)).find((item) => item.node.id === node.id)?.container?.id,
  }));
  return createView(logs, count);
}

/** Like `viewLogs`, for the containers that a user has started with `docker compose up`. */
export function viewProjectLogs({ name, containers }: UserProject, ids: readonly string[], count: number): Promise<LogView> {
  const selected = containers.filter(({ id }) => ids.includes(id));
  const logs = selected.map(({ id, containerId }) => ({
    node: id,
    kept: [],
    containerId,
    findContainerId: () => findContainerId(name, id),
  }));
  return createView(logs, count);
}

export interface FailedContainer {
  readonly containerId: string;
  readonly startError: string | null;
  /** The memory limit at which the container was ended: 0 if it has none, and null if it was not ended for lack of memory. */
  readonly exceededMemoryBytes: number | null;
}

/** Returns why the node of a failed container has ended; null if it has started, had enough memory, and its log does not end with an error. */
export async function readLastError(
  node: string,
  { containerId, startError, exceededMemoryBytes }: FailedContainer,
): Promise<string | null> {
  if (startError !== null) return visible(startError);
  if (exceededMemoryBytes === 0) return 'the machine ran out of memory';
  if (exceededMemoryBytes !== null) return `its container reached the memory limit of ${Math.round(exceededMemoryBytes / 2 ** 20)} MiB`;
  // A node that gives up ends its log with the error, and the line before may report damaged data. So two lines are enough.
  // The read may fail, because Docker cannot read the logs of every logging driver.
  const tail = await readTail({ node, kept: [], containerId }, 2).catch(() => null);
  const failure = startFailureInLines(tail?.lines ?? []);
  // For damaged data, only the finding is shown. The node's whole message advises deleting them, even if no other node has them.
  return failure === null ? null : visible(failure.damage?.finding ?? failure.message);
}

async function createView(logs: readonly ContainerLog[], count: number): Promise<LogView> {
  const now = new Date().toISOString();
  const tails = await Promise.all(logs.map((log) => readTail(log, count)));
  return {
    tails: tails.map(({ lines }) => lines),
    follow: async (onLines, signal) => {
      await Promise.all(logs.map((log, index) => follow(log, tails[index]?.last ?? now, onLines, signal)));
    },
  };
}

/** Returns the last `count` lines, and as `last` the time of the newest line in the container; null if it has none. */
async function readTail(
  { node, kept, containerId, sinceMs = 0 }: Omit<ContainerLog, 'findContainerId'>,
  count: number,
): Promise<{ lines: readonly LogLine[]; last: string | null }> {
  if (containerId === undefined) return { lines: kept, last: null };
  // At least one line is needed to know its time.
  const tail = Number.isFinite(count) ? ['--tail', `${Math.max(1, count)}`] : [];
  const dated: DatedLine[] = [];
  const onLine = (text: string) => dated.push(...parseDated(node, text));
  await docker(['logs', '--timestamps', ...tail, containerId], { timeoutMs: LOGS_MS, onLine });
  dated.sort((a, b) => Number(a.at > b.at) - Number(a.at < b.at));
  const lines = [...kept, ...dated.filter(({ at }) => !(Date.parse(at) < sinceMs)).map(({ line }) => line)];
  return { lines: count === 0 ? [] : lines.slice(-count), last: dated.at(-1)?.at ?? null };
}

/**
 * Passes on the lines after this time (as in `DatedLine`) until aborted. `docker logs --follow` ends when the container stops, so each
 * round looks for the container again, and continues after the newest line that was shown.
 */
async function follow(log: ContainerLog, after: string, onLines: (lines: LogLine[]) => void, signal: AbortSignal): Promise<void> {
  let newestShown = after;
  while (!signal.aborted) {
    // `since` stays fixed for a whole round. Lines of stdout and stderr may arrive out of order, so a line can be older than
    // `newestShown` although it has not been shown yet.
    const since = newestShown;
    const onLine = (text: string) => {
      const fresh = parseDated(log.node, text).filter(({ at }) => at > since);
      for (const { at } of fresh) if (at > newestShown) newestShown = at;
      if (fresh.length > 0) onLines(fresh.map(({ line }) => line));
    };
    const id = await log.findContainerId();
    try {
      const command = ['logs', '--follow', '--timestamps', '--since', since];
      if (id !== undefined) await docker([...command, id], { timeoutMs: NO_TIMEOUT, signal, onLine });
    } catch (error) {
      // The container was removed meanwhile; there may soon be another one.
      if (!signal.aborted && !(error instanceof KvctlError && error.code === 'node_failed')) throw error;
    }
    await sleep(FIND_AGAIN_MS, signal);
  }
}

/** Returns nothing for a line that Docker itself printed. Podman prints local time, and may omit trailing zeros. */
function parseDated(node: string, text: string): DatedLine[] {
  const match = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:[.](\d{1,9}))?(Z|[+-]\d\d:\d\d) (.*)$/s.exec(text);
  const [, time, fraction = '', zone, line] = match ?? [];
  if (line === undefined) return [];
  const at = new Date(`${time}${zone}`).toISOString().replace('.000Z', `.${fraction.padEnd(9, '0')}Z`);
  return [{ at, line: parseLogLine(node, line) }];
}
