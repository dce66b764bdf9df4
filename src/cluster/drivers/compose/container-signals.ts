/** Starts, stops, kills and pauses existing containers with Docker itself, because the versions of Compose differ in what they print. */
import { KvctlError } from '../../../lib/errors.ts';
import type { ProcessState } from '../../state/observe.ts';
import { CHANGE_TIMEOUT_MS, fetchExit } from './containers.ts';
import { docker } from './docker.ts';

/** How long a killed node may take to end, in ms. */
const KILL_TIMEOUT_MS = 10_000;

export interface ContainerOfNode {
  /** The id of the node. */
  readonly id: string;
  readonly containerId: string;
  readonly process: ProcessState;
}

export async function startContainers(stopped: readonly ContainerOfNode[]): Promise<void> {
  if (stopped.length > 0) await docker(['start', ...containerIdsOf(stopped)], { timeoutMs: CHANGE_TIMEOUT_MS });
}

export async function stopContainers(alive: readonly ContainerOfNode[], graceMs: number): Promise<void> {
  if (alive.length === 0) return;
  // Podman refuses to stop a paused container.
  await setContainersPaused(alive, false);
  const seconds = Math.ceil(graceMs / 1000);
  await docker(['stop', '-t', `${seconds}`, ...containerIdsOf(alive)], { timeoutMs: graceMs + CHANGE_TIMEOUT_MS });
}

export async function setContainersPaused(alive: readonly ContainerOfNode[], isPaused: boolean): Promise<void> {
  const ids = containerIdsOf(alive.filter(({ process }) => (process === 'paused') !== isPaused));
  if (ids.length > 0) await docker([isPaused ? 'pause' : 'unpause', ...ids], { timeoutMs: CHANGE_TIMEOUT_MS });
}

/** Returns when the containers have ended. Throws `node_failed` for one that survives the signal. */
export async function killContainers(alive: readonly ContainerOfNode[], signal: NodeJS.Signals): Promise<void> {
  const ids = containerIdsOf(alive);
  if (ids.length === 0) return;
  try {
    await docker(['kill', '--signal', signal, ...ids], { timeoutMs: CHANGE_TIMEOUT_MS });
    await docker(['wait', ...ids], { timeoutMs: KILL_TIMEOUT_MS });
  } catch (error) {
    // Docker reports an error for a container that ended by itself meanwhile; here that is a success.
    const ends = await Promise.all(ids.map(fetchExit));
    const survivors = alive.filter((_, index) => ends[index] === null).map(({ id }) => id);
    if (survivors.length === 0) return;
    const are = survivors.length === 1 ? 'it is' : 'they are';
    const them = survivors.length === 1 ? 'it' : 'them';
    const message = `expected ${survivors.join(', ')} to end on ${signal}, but ${are} still there: omit -s to kill ${them} for certain`;
    throw new KvctlError('node_failed', message, { nodes: survivors }, error);
  }
}

function containerIdsOf(containers: readonly ContainerOfNode[]): string[] {
  return containers.map(({ containerId }) => containerId);
}
