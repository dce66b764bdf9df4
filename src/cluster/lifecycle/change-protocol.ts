/**
 * Lets a cluster that another version of kvctl has started go on with the protocol of this one.
 *
 * Invariant: no process is started while a process of the cluster runs with another protocol.
 */
import { PROTOCOL } from '../../store/api/protocol.ts';
import type { Engines } from '../drivers/engines.ts';
import { driverOf, observeNodes } from '../drivers/select-driver.ts';
import { hasRunningNodes } from '../inspect/liveness.ts';
import { requireProtocol } from '../inspect/other-protocol.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { lacksGateway, type ObservedNode } from '../state/observe.ts';
import type { ClusterPaths } from '../state/paths.ts';
import { writeState } from '../state/state-file.ts';

/**
 * Throws `other_protocol` if a process of another protocol would stay. That includes the gateway of a database, which outlasts its nodes.
 * @param staying the nodes that the caller does not stop
 */
export function requireNoneStays(state: ClusterState, staying: readonly ObservedNode[]): void {
  const isGatewayRunning = state.gateway !== undefined && !lacksGateway(state);
  if (isGatewayRunning || hasRunningNodes(staying)) requireProtocol(state);
}

/** Returns the state with which processes of this kvctl may be started. Throws the error of `requireNoneStays`. */
export async function withThisProtocol(state: ClusterState, paths: ClusterPaths, engines: Engines): Promise<ClusterState> {
  if (state.protocol === PROTOCOL) return state;
  requireNoneStays(state, await observeNodes(state));
  // A stopped container would start again with its old image, so the containers are removed. Their volumes stay.
  await (await driverOf(state, engines)).release(state, paths, false);
  const upgraded = { ...state, protocol: PROTOCOL };
  writeState(paths, upgraded);
  return upgraded;
}
