/** Waits for restarted containers of the user's Compose project. readiness.ts does that for a cluster that has a state file. */
import { awakeNow } from '../../io/suspension.ts';
import { sleep } from '../../io/wait.ts';
import { KvctlError } from '../../lib/errors.ts';
import { majorityOf } from '../../lib/majority.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { list } from '../../lib/text.ts';
import type { NodeStatus } from '../../store/api/api.ts';
import { isStreaming } from '../../store/api/lag.ts';
import { protocolOf } from '../../store/api/protocol.ts';
import { reloadProject, type UserProject } from '../drivers/compose/user-project.ts';
import { type ProjectCluster, REMOTE_RESPONSE_TIMEOUT_MS } from '../inspect/cluster-ref.ts';
import { isFrom } from '../inspect/compose-cluster.ts';
import { explainFailure } from '../inspect/compose-trouble.ts';
import { whyStuck } from '../inspect/leader.ts';
import { askNodes, leaderOf } from '../inspect/leader-rules.ts';
import { otherProtocolWarning } from '../inspect/other-protocol.ts';
import { runningIn } from '../inspect/project-cluster.ts';
import { CatchUpWatch } from './catch-up-watch.ts';
import { DEFAULT_WAIT_MS } from './options.ts';
import { noLeaderError } from './readiness.ts';
import type { RestartOptions } from './restart.ts';

/** Each poll starts two processes of Docker. */
const POLL_MS = 250;

/**
 * Returns when a leader accepts writes, and the wanted followers have caught up or are cut off. Throws `not_ready`.
 * @param stoppedAt a time at which all of `wanted` were stopped, by performance.now()
 */
export async function waitForContainers(
  cluster: ProjectCluster,
  wanted: readonly string[],
  stoppedAt: number,
  options: RestartOptions,
): Promise<void> {
  const { waitTimeoutMs = DEFAULT_WAIT_MS, signal } = options;
  const catchUps = new CatchUpWatch();
  let deadline = awakeNow() + waitTimeoutMs;
  let wasLeaderless = false;
  let hasWarned = false;
  for (;;) {
    const project = await reloadProject(cluster.compose);
    await throwIfEnded(project, wanted);
    const sinceStopMs = performance.now() - stoppedAt;
    const answers = await askContainers(project, signal);
    if (signal?.aborted) throw new KvctlError('interrupted', 'interrupted while waiting for the nodes');
    const [warning] = answers.flatMap((answer) => otherProtocolWarning({ ...cluster, protocol: protocolOf(answer) }) ?? []);
    if (warning !== undefined && !hasWarned) options.onLoss?.(warning);
    hasWarned ||= warning !== undefined;

    const leader = leaderOf(answers);
    const missing = leader?.phase === 'open' ? missingNodes(leader, answers, wanted, sinceStopMs) : wanted;
    if (leader !== null && missing.length === 0) {
      const cutOff = wanted.filter((id) => isCutOff(id, leader, answers));
      if (cutOff.length > 0) options.onCutOff?.(cutOff);
      return options.onLeader?.(leader.node);
    }
    const links = leader?.replicas.filter(({ node }) => missing.includes(node)) ?? [];
    const stuck = links.flatMap((link) => link.stuck?.finding ?? []);
    if (stuck.length === missing.length) throw new KvctlError('not_ready', stuck.join('\n'), { missing });
    // The nodes respond one after the other, so a single poll can miss a leader.
    const isLeaderless = answers.length === runningIn(project).length && needsOperator(leader, answers);
    if (isLeaderless && wasLeaderless) throw noLeaderError(wanted, null, { is_leaderless: true });
    wasLeaderless = isLeaderless;

    if (catchUps.observe(links) && options.waitTimeoutMs === undefined) deadline = awakeNow() + waitTimeoutMs;
    if (awakeNow() >= deadline) throw timeoutError(missing, waitTimeoutMs);
    options.onStep?.(`waiting for ${list(missing)}`);
    await sleep(POLL_MS, signal);
  }
}

async function throwIfEnded(project: UserProject, wanted: readonly string[]): Promise<void> {
  const ended = project.containers.filter(({ id, process }) => wanted.includes(id) && process === 'stopped');
  if (ended.length === 0) return;
  const missing = ended.map(({ id }) => id);
  const failure = await explainFailure({ ...project, containers: ended });
  throw new KvctlError('not_ready', failure ?? `${list(missing)} ended during the start: see ${suggest(`logs ${missing}`)}`, { missing });
}

async function askContainers(project: UserProject, signal: AbortSignal | undefined): Promise<NodeStatus[]> {
  const running = runningIn(project);
  const answers = await askNodes(running, { timeoutMs: REMOTE_RESPONSE_TIMEOUT_MS, signal });
  return answers.filter((answer) => running.some((container) => isFrom(container, answer)));
}

/** A response that the leader got before the stop came from the follower's old process, whose end it may not have detected yet. */
function missingNodes(leader: NodeStatus, answers: readonly NodeStatus[], wanted: readonly string[], sinceStopMs: number): string[] {
  const links = leader.replicas.filter(({ node }) => wanted.includes(node) && !isCutOff(node, leader, answers));
  return links.filter((link) => !isStreaming(link) || (link.silent_ms ?? sinceStopMs) >= sinceStopMs).map(({ node }) => node);
}

function isCutOff(id: string, leader: NodeStatus, answers: readonly NodeStatus[]): boolean {
  return answers.some(({ node }) => node === id) && leader.cut_from?.includes(id) === true;
}

/** Returns true if the nodes, which have all responded, cannot get a leader by themselves. */
function needsOperator(leader: NodeStatus | null, answers: readonly NodeStatus[]): boolean {
  const [first] = answers;
  if (first === undefined || leader?.phase === 'open') return false;
  if (answers.length < majorityOf(first.members.length)) return true;
  return leader === null ? !answers.some(({ failover }) => failover?.waiting_for === null) : whyStuck(leader, answers) !== null;
}

function timeoutError(missing: readonly string[], timeoutMs: number): KvctlError {
  const failure = `${list(missing)} started, but ${missing.length === 1 ? 'is' : 'are'} not ready after ${timeoutMs / 1000} s (--wait-timeout)`;
  const message = `${failure}: see ${suggest('status')} and ${suggest(`logs ${missing}`)}`;
  return new KvctlError('not_ready', { message, outline: { lacks: 'leader', failure } }, { missing });
}
