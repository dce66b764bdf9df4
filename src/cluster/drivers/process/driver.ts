/**
 * The driver for clusters of processes on this machine. Each node's data is a directory, and its log is a file.
 */
import { existsSync, readdirSync } from 'node:fs';
import type { ProcessIdentity } from '../../../io/host/types.ts';
import { removePath } from '../../../io/private-files.ts';
import { findProcess, signalProcess } from '../../../io/process.ts';
import { until } from '../../../io/wait.ts';
import { KvctlError } from '../../../lib/errors.ts';
import { suggest } from '../../../lib/suggested-command.ts';
import { HardStateFile } from '../../../store/node/store/hard-state.ts';
import type { ClusterPlan } from '../../spec/node-plan.ts';
import { type ObservedNode, observe } from '../../state/observe.ts';
import type { Driver, NodeStartOptions, StartedNode } from '../driver.ts';
import { followLogs, tailLog } from '../log-files.ts';
import { endProcesses, KILL_MS, spawnNode, untilGone } from './spawn.ts';

/** How long a node may take to end after a signal other than SIGKILL, in ms. It first responds to the requests that it has accepted. */
const GRACE_MS = 10_000;
const POLL_MS = 5;
/** How long pausing a process may take, in ms. It usually happens at once, unless the process is inside a system call. */
const PAUSE_MS = 2_000;

export const localDriver: Driver = {
  prepare: async () => {},
  observe: async (state) => observe(state),
  hasData: async (_state, { dataRoot }) => existsSync(dataRoot) && readdirSync(dataRoot).length > 0,
  start,
  stop: (living, graceMs) => endProcesses(identitiesOf(living), graceMs),
  kill,
  setPaused,
  setConnected: async ({ name }, nodes) => {
    const ids = nodes.map(({ node }) => node.id).join(', ');
    throw new KvctlError(
      'usage',
      `--disconnect: expected a cluster of containers (${suggest('up --target compose')}), but "${name}" runs as processes, ` +
        `which share one network: omit the option to let the nodes drop the messages of ${ids}`,
    );
  },
  changedData: async ({ nodes }, ids) => {
    const { hasChanges } = await import('../../../store/node/store/changed-data.ts');
    const changed = nodes.filter(({ id, data_dir }) => ids.includes(id) && data_dir !== null && hasChanges(data_dir));
    return changed.map(({ id }) => id);
  },
  acceptData: async ({ nodes }, wanted) => {
    const { acceptChanges } = await import('../../../store/node/store/changed-data.ts');
    const directory = nodes.find(({ id }) => id === wanted)?.data_dir ?? null;
    return directory === null ? [] : acceptChanges(directory);
  },
  removeData: async ({ nodes }, ids) => {
    for (const { id, data_dir } of nodes) if (ids.includes(id) && data_dir !== null) removePath(data_dir);
  },
  // A copied cluster (`adopt`) and a moved one both get new ports, while their data still have the old addresses.
  adopt: changeMembers,
  move: changeMembers,
  release: async () => {},
  logs: async ({ nodes }, ids, count, since) => {
    const sources = nodes.filter(({ id }) => ids.includes(id));
    const tails = sources.map((source) => tailLog(source, count, since?.sizes.get(source.id)));
    const sizes = new Map(sources.map(({ id }, index) => [id, tails[index]?.size ?? 0]));
    return {
      tails: tails.map(({ lines }) => lines),
      follow: (onLines, signal) => followLogs(sources, sizes, onLines, signal),
    };
  },
};

async function start({ nodes, paths, entry, signal, onStarted }: NodeStartOptions): Promise<StartedNode[]> {
  const started: StartedNode[] = [];
  for (const node of nodes) {
    if (signal?.aborted) throw new KvctlError('interrupted', 'interrupted while starting the nodes');
    started.push(await spawnNode({ ...node, cwd: paths.directory, entry }, (identity) => onStarted(node.id, identity)));
  }
  return started;
}

/** Writes the new addresses of all nodes into each node's hard state. */
async function changeMembers({ nodes }: ClusterPlan): Promise<void> {
  const members = nodes.map(({ id, url }) => ({ id, url }));
  for (const { data_dir } of nodes) {
    if (data_dir === null) continue;
    const file = new HardStateFile(data_dir);
    const state = await file.load();
    if (state !== null) await file.save({ ...state, members });
  }
}

async function kill(observed: readonly ObservedNode[], signal: NodeJS.Signals): Promise<void> {
  const living = identitiesOf(observed);
  for (const identity of living) signalProcess(identity, signal);
  const [left] = await untilGone(living, signal === 'SIGKILL' ? KILL_MS : GRACE_MS);
  if (left === undefined) return;
  const node = observed.find(({ identity }) => identity?.pid === left.pid);
  const why = node?.state === 'paused' ? `it is paused: ${suggest('resume')} it, or omit -s` : 'omit -s to kill it for certain';
  throw new KvctlError('node_failed', `expected ${node?.node.id} (pid ${left.pid}) to end on ${signal}, but it is still there: ${why}`, {
    pid: left.pid,
  });
}

/** Pauses the processes by SIGSTOP or resumes them by SIGCONT. A paused process keeps its connections and does nothing. */
async function setPaused(living: readonly ObservedNode[], isPaused: boolean): Promise<void> {
  for (const identity of identitiesOf(living)) signalProcess(identity, isPaused ? 'SIGSTOP' : 'SIGCONT');
  for (const { node, identity } of living) {
    if (identity === null || (await waitForPauseState(identity, isPaused))) continue;
    throw new KvctlError(
      'node_failed',
      `expected ${node.id} (pid ${identity.pid}) to be ${isPaused ? 'paused' : 'running'}, but it is not: look at it with \`ps\``,
      { node: node.id },
    );
  }
}

/** Waits until the process is paused, or runs again. Returns false if it has ended, or did not change in time. */
async function waitForPauseState(identity: ProcessIdentity, isPaused: boolean): Promise<boolean> {
  const progress = (): 'reached' | 'pending' | 'gone' => {
    const found = findProcess(identity.pid);
    if (found?.start_time !== identity.start_time) return 'gone';
    return found.isPaused === isPaused ? 'reached' : 'pending';
  };
  await until(() => progress() !== 'pending', { withinMs: PAUSE_MS, everyMs: POLL_MS });
  return progress() === 'reached';
}

export function identitiesOf(observed: readonly ObservedNode[]): ProcessIdentity[] {
  return observed.map(({ identity }) => identity).filter((identity) => identity !== null);
}
