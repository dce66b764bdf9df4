/**
 * The last step of `kvctl up`. If the cluster was already running and accepts no writes, its stopped nodes are started, provided that this
 * is enough. Pauses and partitions stay, because the user has made them on purpose.
 *
 * `trouble` is the diagnosis of why writes fail. Its field `next` has alternative plans, each of which is a list of next steps.
 */

import { awakeNow } from '../../io/suspension.ts';
import { pollFor } from '../../io/wait.ts';
import { KvctlError } from '../../lib/errors.ts';
import { majorityOf } from '../../lib/majority.ts';
import { traitsOf } from '../../traits/traits.ts';
import { conditionsOf, diagnoseStatus } from '../inspect/advice.ts';
import { commandsFor } from '../inspect/cluster-ref.ts';
import { readSettings } from '../inspect/read-settings.ts';
import { type ClusterStatus, clusterStatus } from '../inspect/status.ts';
import { type Availability, type DiagnosisText, isAvailable } from '../model/diagnosis.ts';
import type { SettingsInForce } from '../model/settings-in-force.ts';
import { type ClusterState, withLeader } from '../state/cluster-state.ts';
import { loadState } from '../state/state-file.ts';
import { DEFAULT_WAIT_MS, type LaunchOptions } from './options.ts';
import { restart } from './restart.ts';
import type { UpOutcome } from './up.ts';

export interface WritableOutcome extends UpOutcome {
  readonly restarted: readonly string[];
  readonly settings: SettingsInForce;
  /** Null unless a pause, a partition, a full or reconfigured database or the loss of a leader's memory prevents writes. */
  readonly trouble: DiagnosisText | null;
  /** The nodes that are down, paused or cut off. */
  readonly unavailable: readonly Availability[];
}

interface Examination {
  readonly state: ClusterState;
  readonly status: ClusterStatus;
  readonly trouble: DiagnosisText | null;
}

const POLL_MS = 100;
/** How long a leader may take to reach a follower that has just returned. */
const RECONNECT_MS = 5_000;

/**
 * If writes still fail for one of the reasons listed at `WritableOutcome.trouble`, that diagnosis is only returned. For any other reason,
 * it throws `not_ready` with the next steps.
 */
export async function makeWritable(outcome: UpOutcome, options: LaunchOptions): Promise<WritableOutcome> {
  const { name, cut } = outcome.state;
  // `cut` lists the links that `kvctl partition` has cut.
  const isFreshStart = !outcome.isAlreadyRunning && cut === undefined;
  if (isFreshStart) {
    const status = await clusterStatus(outcome.state);
    // A database that has used up its space quota starts, but takes only deletes. It needs the diagnosis below even after a fresh start.
    if (!status.is_full) {
      const settings = await readSettings(outcome.state, status);
      return { ...outcome, restarted: [], trouble: null, unavailable: [], settings };
    }
  }
  const before = await examine(name, options);
  const restarted = before.trouble === null ? [] : nodesToStart(before);
  if (restarted.length > 0) await restart(name, restarted, options);
  const { state, status, trouble } = restarted.length === 0 ? before : await examine(name, options);
  if (trouble !== null) {
    const isWarningEnough = needsAdministrator(status, trouble) || hasPauseOrCut(state, status) || hasEmptiedLeader(state, status);
    const finding = `cluster "${name}" runs, but ${trouble.finding}`;
    if (!isWarningEnough) throw new KvctlError('not_ready', finding).shownAt(commandsFor(state), trouble.next, true);
  }
  const stopped = outcome.stopped.filter((id) => !restarted.includes(id));
  const settings = await readSettings(state, status);
  const unavailable = conditionsOf(state, status).filter((node) => !isAvailable(node));
  const stateWithLeader = status.leader === null ? state : withLeader(state, status.leader);
  return { ...outcome, settings, state: stateWithLeader, stopped, restarted, trouble, unavailable };
}

/**
 * Returns the status and the diagnosis. It first waits while the trouble may end by itself, as during a failover or while followers
 * connect.
 */
function examine(name: string, { home, signal, waitTimeoutMs = DEFAULT_WAIT_MS }: LaunchOptions): Promise<Examination> {
  const reconnectDeadlineMs = awakeNow() + RECONNECT_MS;
  const examineOnce = async (): Promise<Examination> => {
    const state = loadState(name, home);
    const status = await clusterStatus(state);
    return { state, status, trouble: await diagnoseStatus(state, status) };
  };
  const isFinal = ({ state, status, trouble }: Examination): boolean => {
    if (trouble === null) return true;
    // The first step of the first plan shows whether the user must act. It is `wait` while the nodes elect a leader, and `status` if the
    // diagnosis has no remedy but to look again. Any other step, such as `restart`, is needed even after all followers have connected.
    const firstStep = trouble.next[0]?.[0]?.kind;
    const isElectingLeader = firstStep === 'wait';
    const isOnlyConnecting = firstStep === 'status' && status.nodes.some((row) => row.is_connecting);
    if (isElectingLeader || isOnlyConnecting) return false;
    // Waiting does not repair a database, end a pause or a partition, or start a node.
    if (needsAdministrator(status, trouble) || hasPauseOrCut(state, status)) return true;
    if (status.nodes.some((row) => row.state === 'stopped')) return true;
    // Any other trouble may end when a slow node responds, or when the leader reaches a follower that has just returned.
    const haveAllResponded = status.nodes.every((row) => row.state !== 'unreachable');
    return haveAllResponded && awakeNow() > reconnectDeadlineMs;
  };
  return pollFor(examineOnce, isFinal, { withinMs: waitTimeoutMs, everyMs: POLL_MS, signal });
}

/**
 * Returns true if the only trouble is that a database is full or has a weakened quorum. The diagnosis of any other trouble has next steps.
 */
function needsAdministrator(status: ClusterStatus, trouble: DiagnosisText): boolean {
  return (status.is_full === true || status.effective_quorum !== undefined) && trouble.next.length === 0;
}

function hasPauseOrCut({ cut, target }: ClusterState, { nodes }: ClusterStatus): boolean {
  // A container that `partition --disconnect` took off its network is unreachable.
  const states = target === 'compose' ? ['paused', 'unreachable'] : ['paused'];
  return cut !== undefined || nodes.some(({ state, cut_from: others }) => states.includes(state) || Boolean(others?.length));
}

/** A stopped leader of the memory store would start empty, and must not lead the others. Only a promotion helps. */
function hasEmptiedLeader(state: ClusterState, status: ClusterStatus): boolean {
  return state.spec.store === 'memory' && status.nodes.some((row) => row.node === lastLeaderOf(state, status) && row.state === 'stopped');
}

function lastLeaderOf(state: ClusterState, status: ClusterStatus): string | undefined {
  return status.last_leader ?? state.nodes.find(({ role }) => role === 'leader')?.id;
}

/** Returns the stopped nodes to start; none if writes would still fail because of a node that is paused, cut off, damaged or empty. */
function nodesToStart({ state, status }: Examination): string[] {
  if (hasEmptiedLeader(state, status)) return [];
  const nodes = conditionsOf(state, status);
  const startable = nodes.filter(({ condition, isCut }, index) => condition === 'stopped' && !isCut && !status.nodes[index]?.damage);
  const usable = [...startable, ...nodes.filter(isAvailable)];
  const { successor } = traitsOf(state.spec.store);
  const leader = lastLeaderOf(state, status);
  // `successor` says how the store gets its next leader: the nodes elect one (`elected`), or a promotion needs a majority, or it can choose
  // `any` node without votes.
  const electsLeader = successor === 'elected' || status.failover !== null;
  // `up` promotes no node, so without an election only the last leader can lead.
  const mayLead = electsLeader || usable.some(({ id }) => id === leader);
  const needsVotes = successor !== 'any' && !status.nodes.some(({ phase }) => phase === 'open');
  // The write quorum does not count the leader.
  const nodesForWrite = (status.write_quorum ?? state.spec.quorum) + 1;
  const nodesForElection = needsVotes ? majorityOf(nodes.length) : 0;
  const needed = Math.max(nodesForWrite, nodesForElection);
  return mayLead && usable.length >= needed ? startable.map(({ id }) => id) : [];
}
