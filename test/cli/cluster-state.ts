/** Writes a state file like that of `up`, for clusters that do not run, and for nodes in this process. */

import { stoppedNodes } from '../../src/cluster/lifecycle/prepare.ts';
import { planCluster } from '../../src/cluster/spec/node-plan.ts';
import { type ClusterSpecInput, parseSpec } from '../../src/cluster/spec/spec.ts';
import { type ClusterState, withProcess } from '../../src/cluster/state/cluster-state.ts';
import { clusterPaths } from '../../src/cluster/state/paths.ts';
import { loadState, writeState } from '../../src/cluster/state/state-file.ts';
import { thisMachine, thisProcess } from '../../src/io/process.ts';
import { PROTOCOL } from '../../src/store/api/protocol.ts';
import { TOKEN } from '../support/real-node.ts';

export function writeClusterState(home: string, name: string, ids: readonly string[], more: ClusterSpecInput = {}): void {
  const paths = clusterPaths(name, home);
  const spec = parseSpec({ name, followers: ids.length - 1, quorum: 0, delay: '0', store: 'memory', seed: 1, ...more });
  const plan = planCluster(spec, 1, paths, TOKEN);
  const nodes = stoppedNodes(plan).map((node) => ({ ...node, port: 1, url: 'http://127.0.0.1:1' }));
  const times = { created_at: '2026-01-01T00:00:00.000Z', born_at: '2026-01-01T00:00:01.000Z' };
  const { target } = spec;
  writeState(paths, {
    schema_version: 2,
    name,
    target,
    token: TOKEN,
    protocol: PROTOCOL,
    machine: thisMachine(),
    spec,
    data_root: plan.data_root,
    nodes,
    ...times,
  });
}

export function changeClusterState(home: string, change: (state: ClusterState) => Partial<ClusterState>, name = 'default'): void {
  const state = loadState(name, home);
  writeState(clusterPaths(name, home), { ...state, ...change(state) });
}

/** Writes the state of servers in this process. No command may kill, restart or stop them, because it would signal the test. */
export function writeStateOfServers(home: string, urls: readonly string[], more: ClusterSpecInput): void {
  writeClusterState(home, 'default', urls, more);
  const placeOf = (url = '') => ({ url, port: Number(new URL(url).port), ...thisProcess() });
  changeClusterState(home, ({ nodes }) => ({ nodes: nodes.map((node, index) => ({ ...node, ...placeOf(urls[index]) })) }));
}

export function noteRunning(home: string, id: string, isRunning: boolean): void {
  changeClusterState(home, (state) => withProcess(state, id, isRunning ? thisProcess() : null));
}
