/**
 * Connects the load of a row to the leader, also after the leader has changed.
 *
 * `up` has the followers that the leader reaches, with their delays. `step.during` has the actions that are planned during the load. A
 * `MovingTarget` reconnects all connections of the load to a new leader.
 */

import type { WriteSettings } from '../../../cluster/drivers/engines.ts';
import { retryUntilLeading } from '../../../cluster/inspect/retry-until-leading.ts';
import type { NodeAddress } from '../../../cluster/state/cluster-state.ts';
import { pollFor } from '../../../io/wait.ts';
import type { Ms } from '../../../lib/units.ts';
import { waitsForReplay } from '../../../traits/database-settings.ts';
import { traitsOf } from '../../../traits/traits.ts';
import { isOpenLoop } from '../../plan/load.ts';
import type { MeasureStep } from '../../plan/plan.ts';
import { type Connect, MovingTarget } from '../../workload/connect.ts';
import { hasFault } from './follower-faults.ts';
import { type RowSettings, readRowSettings } from './row-settings.ts';
import type { StepContext } from './step-context.ts';

/** Interval of the polls for a new leader during a load without planned faults. It is long, so that the polls do not disturb the load. */
const IDLE_WATCH_INTERVAL_MS: Ms = 500;
/** How long to wait for the leader to reach a follower before the load. Its probes are up to 1.5 s apart. */
const RECONNECT_TIMEOUT_MS: Ms = 5_000;
const POLL_MS: Ms = 50;

interface LeaderConnection {
  readonly connect: Connect;
  /** Returns the nodes that have led so far, in order; none if the leader cannot change. */
  readonly leadersSoFar: () => readonly string[];
}

/**
 * Returns the quorum and the delays in force. Right after a heal or a promotion, the leader still reports healthy followers as down, so
 * this waits until it reaches every follower that has no fault. On a cluster that was already running, kvctl does not know the faults, and
 * does not wait.
 */
export function readSettingsWhenConnected(context: StepContext): Promise<RowSettings> {
  const { cluster, control, plan, signal } = context;
  const isConnected = ({ up }: RowSettings) => signal.aborted || cluster.followers.every(({ id }) => up.has(id) || hasFault(context, id));
  const withinMs = plan.testbed.kind === 'temporary' ? RECONNECT_TIMEOUT_MS : 0;
  const read = () => pollFor(() => readRowSettings(cluster, control.faults.unavailable), isConnected, { withinMs, everyMs: POLL_MS });
  return retryUntilLeading(read, { beforeRetry: () => control.leadership.refresh(), signal });
}

/** The connection follows each change of the leader until `watching` aborts. */
export async function connectToLeader(
  context: StepContext,
  step: MeasureStep,
  { quorum, up, facts }: RowSettings,
  watching: AbortSignal,
): Promise<LeaderConnection> {
  const { cluster, control, recorder } = context;
  const hasActions = step.during.length > 0;
  // A connection to a database needs two settings. A client of Redis asks for the quorum itself, so it must follow an action that changes
  // the quorum. From the delays, the connection computes the floor of each write, which is the latency that the delays alone cause. An
  // action or a new leader can change the delays, so they are then left out, and the floor is unknown.
  const currentSettings = (lacksQuorum: boolean): WriteSettings => ({
    get quorum(): number {
      return hasActions ? control.settings.quorum : quorum;
    },
    delays: [],
    lacksQuorum,
  });
  const lockHolders = traitsOf(cluster.store).locksRows && !isOpenLoop(step.load) ? step.load.concurrency - 1 : 0;
  // A connection to a database may sign in before the load. It skips that without the quorum, because the sign-in would only time out.
  const lacksQuorum = up.size < quorum;
  const replayWaitMs = waitsForReplay(facts.engine?.settings) ? cluster.replayDelayMs : 0;
  const initial = hasActions ? currentSettings(lacksQuorum) : { quorum, delays: [...up.values()], lockHolders, replayWaitMs, lacksQuorum };
  const target = new MovingTarget(await cluster.connector.toLeader(cluster.leader, initial), cluster.leader.id);
  if (!hasActions && !cluster.mayChangeLeader) return { connect: target.connect, leadersSoFar: () => [] };
  const leaders = [cluster.leader.id];
  const onChange = async (leader: NodeAddress, isFailover: boolean) => {
    const { id } = leader;
    leaders.push(id);
    if (isFailover) recorder.events.add({ kind: 'takeover', text: `${id} took over`, nodes: [id] }, context.nowMs());
    target.moveTo(await cluster.connector.toLeader(leader, currentSettings(false)), id);
  };
  control.leadership.watch(watching, onChange, hasActions ? undefined : IDLE_WATCH_INTERVAL_MS);
  return { connect: target.connect, leadersSoFar: () => [...leaders] };
}
