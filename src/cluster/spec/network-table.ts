/** The table of a cluster's simulated network, its form in the state file, and the part of it that one node gets. */
import { delaysByNode, formatDelaysByNode } from '../../lib/delay-plan.ts';
import { formatDistribution } from '../../lib/distribution.ts';
import { cutBetween, type LossAndCuts } from '../../lib/network-variables.ts';
import type { NetworkRequest } from '../../store/api/api.ts';
import type { ClusterState, NetworkRow, PeerLink } from '../state/cluster-state.ts';
import { encodeLinks, type LinkChanges, type RuntimeSettings, withLinks } from './runtime-settings.ts';
import { specDelays } from './spec.ts';

/** The delay and the loss of every node, also of the leader, and all cuts. */
export type NetworkTable = Pick<RuntimeSettings, 'links' | 'cut'>;

/** Returns the user's table. A benchmark may override parts of it. */
export function tableOf({ spec, nodes, loss = {}, cut = [] }: ClusterState): NetworkTable {
  const ids = nodes.map(({ id }) => id);
  const links = [...delaysByNode(specDelays(spec), ids)].map(([id, delay]) => [id, { delay, loss: loss[id] ?? 0 }] as const);
  return { links: new Map(links), cut: new Map(cut.map((direction) => [direction, true])) };
}

/** Returns the state with this table and this seed. */
export function withTable(state: ClusterState, table: NetworkTable, seed: number): ClusterState {
  const textOf = ({ links }: NetworkTable): string =>
    formatDelaysByNode(new Map([...links].map(([id, { delay }]) => [id, formatDistribution(delay)])));
  // Unchanged delays keep the user's text, with which `kvctl up` compares its option.
  const delay = textOf(table) === textOf(tableOf(state)) ? state.spec.delay : textOf(table);
  const isSameSpec = delay === state.spec.delay && seed === state.spec.seed;
  const { loss, cut } = lossAndCutsOf(table);
  return {
    ...state,
    spec: { ...state.spec, delay, seed },
    asked: state.asked ?? (isSameSpec ? undefined : { delay: state.spec.delay, seed: state.spec.seed }),
    loss: Object.keys(loss).length === 0 ? undefined : loss,
    cut: cut.length === 0 ? undefined : [...cut],
  };
}

/** Returns the state with the network that a process gets at its start: the user's, with the overrides of a benchmark. */
export function withNetworkInForce(state: ClusterState): ClusterState {
  const overrides = state.run?.overrides;
  return overrides === undefined ? state : withTable(state, withLinks(tableOf(state), overrides.links), overrides.seed ?? state.spec.seed);
}

function lossAndCutsOf({ links, cut }: NetworkTable): LossAndCuts {
  const lossy = [...links].filter(([, { loss }]) => loss > 0);
  return {
    loss: Object.fromEntries(lossy.map(([id, { loss }]) => [id, loss])),
    cut: [...cut.keys()].filter((direction) => cut.get(direction)),
  };
}

/** Returns the table as one node sees it. It has no entry for the node itself, which a node refuses. */
export function rowOf(table: NetworkTable, node: string, ids: readonly string[]): NetworkRow['links'] {
  const links = encodeLinks(table.links);
  const { cut } = lossAndCutsOf(table);
  const peers = ids.filter((id) => id !== node);
  return Object.fromEntries(peers.map((peer) => [peer, { ...links[peer], cut: cutBetween(cut, node, peer) ?? 'none' }]));
}

/** Returns the body of `POST /admin/network`. A seed restarts the node's sequence of delays, even if the node has that seed already. */
export function requestOf({ links, seed }: NetworkRow): NetworkRequest {
  const changeOf = ({ cut, ...conditions }: PeerLink): LinkChanges[string] => {
    if (cut === undefined) return conditions;
    return cut === 'in' || cut === 'out' ? { ...conditions, one_way: cut } : { ...conditions, is_partitioned: cut === 'both' };
  };
  const nodes = Object.fromEntries(Object.entries(links).map(([peer, link]) => [peer, changeOf(link)]));
  return seed === undefined ? { nodes } : { seed, nodes };
}
