/**
 * Starts the process of a node so that it is independent of the command that started it, and ends such processes.
 *
 * A node leads its own session, reads no stdin and writes stdout and stderr to its log file. So `kvctl up | cat` ends, closing the
 * terminal does not stop the node, and Ctrl-C reaches only kvctl. launcher.ts closes all other files that kvctl itself inherited.
 *
 * A node does not inherit the environment of the shell. A stray PORT, DELAY or NODE_OPTIONS would make a cluster that the next command
 * could not start again, and a process that runs for days should not hold the shell's secrets.
 */

import { closeSync } from 'node:fs';
import type { Duplex } from 'node:stream';
import { execa } from 'execa';
import { compileCache, resolveEntry } from '#entry';
import { host } from '../../../io/host/host.ts';
import type { ProcessIdentity } from '../../../io/host/types.ts';
import { makePrivateDirectory, openForAppending } from '../../../io/private-files.ts';
import { findProcess, findProcesses, signalProcess } from '../../../io/process.ts';
import { until } from '../../../io/wait.ts';
import { KvctlError } from '../../../lib/errors.ts';
import type { NodePlan } from '../../spec/node-plan.ts';
import type { NodeExit, NodeStartOptions, StartedNode } from '../driver.ts';

interface NodeCommand extends Pick<NodePlan, 'id' | 'environment' | 'log' | 'data_dir'>, Pick<NodeStartOptions, 'entry'> {
  /**
   * The working directory. It is writable, for heap snapshots, and none of the user's, so
   * that a node never blocks removing or unmounting one.
   */
  readonly cwd: string;
}

/** The variables that are passed on from the shell, because every program needs them. On Windows, Node adds SystemRoot and others. */
const INHERITED = ['PATH', 'HOME', 'TZ', 'LANG', 'LC_ALL', 'TMPDIR'];
/**
 * The flags of Node.js for each node. They do not tune the garbage collector, because that would save only 4 % of the CPU time of a write.
 */
const NODE_FLAGS = ['--disable-warning=ExperimentalWarning'];
const POLL_MS = 10;
const REGISTER_MS = 60_000;

/**
 * Starts one node, and lets it begin once `record` has recorded its process; if `record` fails, the process ends by itself (launcher.ts).
 * Throws `io`, `node_failed`, and whatever `record` throws.
 */
export async function spawnNode(command: NodeCommand, record: (identity: ProcessIdentity) => void): Promise<StartedNode> {
  if (command.data_dir !== null) makePrivateDirectory(command.data_dir);
  const log = openForAppending(command.log);
  let end: NodeExit | null = null;
  try {
    const program = command.entry ?? resolveEntry('node/main');
    // The launcher closes the files that kvctl has inherited. Descriptors 0 to 3 are left out, because `stdio` below replaces them.
    const descriptorsToClose = host
      .inheritedFiles()
      .filter((descriptor) => descriptor > 3)
      .map(String);
    const child = execa(process.execPath, [...NODE_FLAGS, resolveEntry('cluster/launcher'), program, ...descriptorsToClose], {
      detached: true,
      windowsHide: true,
      // execa takes any descriptor, although its types end at 9.
      stdio: ['ignore', log as 3, log as 3, 'pipe'],
      cwd: command.cwd,
      env: nodeEnvironment(command.environment),
      extendEnv: false,
      buffer: false,
      reject: false,
    });
    const { pid, nodeChildProcess } = child;
    if (pid === undefined) {
      const { originalMessage, cause } = await child;
      throw new KvctlError('node_failed', `expected ${command.id} to start with ${process.execPath}, got ${originalMessage}`, {}, cause);
    }
    nodeChildProcess.unref();
    void child.then(({ exitCode = null, signal = null }) => {
      end = { exitCode, signal };
    });
    const pipe = nodeChildProcess.stdio[3] as Duplex;
    // The process may have been killed already.
    pipe.on('error', () => {});
    try {
      record(await waitForIdentity(command, pid, () => end !== null));
      // The launcher waits for one byte before it loads the program.
      pipe.write('.');
    } finally {
      pipe.end(() => pipe.destroy());
    }
    return { id: command.id, exit: async () => end };
  } finally {
    closeSync(log);
  }
}

/**
 * Returns the pid and the start time of a new process. It polls, because on Windows the process is found only after the launcher has
 * registered it. Throws `node_failed` after a timeout.
 */
async function waitForIdentity({ id, log }: NodeCommand, pid: number, hasEnded: () => boolean): Promise<ProcessIdentity> {
  const findStartTime = (): string | null => {
    const found = findProcess(pid);
    if (found !== null) return found.start_time;
    // A process that has already ended gets a placeholder, which matches no running process.
    return hasEnded() ? 'ended at once' : null;
  };
  const start_time = await until(findStartTime, { withinMs: REGISTER_MS, everyMs: POLL_MS });
  if (start_time === null) throw new KvctlError('node_failed', `${id} did not start within ${REGISTER_MS / 1000} s: see ${log}`);
  return { pid, start_time };
}

/**
 * Sends SIGTERM, or another signal, to all processes, and SIGKILL to those that are left after `graceMs`. Returns when all are
 * gone. A paused process also gets SIGCONT, so that it can act on the signal. Throws `node_failed` for a process that not even
 * SIGKILL ends, usually because it waits for a disk.
 */
export async function endProcesses(
  identities: readonly ProcessIdentity[],
  graceMs: number,
  signal: NodeJS.Signals = 'SIGTERM',
): Promise<void> {
  for (const identity of identities) {
    signalProcess(identity, signal);
    signalProcess(identity, 'SIGCONT');
  }
  const survivors = await untilGone(identities, graceMs);
  for (const identity of survivors) signalProcess(identity, 'SIGKILL');
  const [left] = await untilGone(survivors, KILL_MS);
  if (left === undefined) return;
  throw new KvctlError(
    'node_failed',
    `expected pid ${left.pid} to end on SIGKILL within ${KILL_MS / 1000} s, but it is still there: it hangs in the kernel`,
    { pid: left.pid },
  );
}

/**
 * How long to wait for a process after SIGKILL, in ms. It ends when its current system call
 * does, and a sync to a slow disk may take seconds.
 */
export const KILL_MS = 5_000;

/** Waits until all processes are gone, for at most `timeoutMs`. Returns those that are still there. */
export async function untilGone(identities: readonly ProcessIdentity[], timeoutMs: number): Promise<ProcessIdentity[]> {
  let left: ProcessIdentity[] = [];
  const areGone = () => {
    const found = findProcesses(identities.map(({ pid }) => pid));
    left = identities.filter(({ pid, start_time }) => found.get(pid)?.start_time === start_time);
    return left.length === 0;
  };
  await until(areGone, { withinMs: timeoutMs, everyMs: POLL_MS });
  return left;
}

/** Returns the environment of a node: its own variables, the few that are inherited, and the compile cache if kvctl uses one. */
function nodeEnvironment(nodeVariables: Readonly<Record<string, string>>, parent: NodeJS.ProcessEnv = process.env): Record<string, string> {
  const inherited: Record<string, string> = {};
  for (const name of INHERITED) {
    const value = parent[name];
    if (value !== undefined) inherited[name] = value;
  }
  const cache = compileCache(parent);
  if (cache !== null) inherited['NODE_COMPILE_CACHE'] = cache;
  return { ...inherited, ...nodeVariables };
}
