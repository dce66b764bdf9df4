/** The table of a cluster's simulated network, its form in the state file, and the part of it that one node gets. */
import { delaysByNode, formatDelaysByNode } from '../../lib/delay-plan.ts';
import { formatDistribution } from '../../lib/distribution.ts';
import { cutBetween, type LossAndCuts } from '../../lib/network-variables.ts';
import type { NetworkResponse } from '../../store/api/api.ts';
import type { ClusterState } from '../state/cluster-state.ts';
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

/** Returns the table as one node gets it in `POST /admin/network`. It has no entry for the node itself, which a node refuses. */
export function rowOf(table: NetworkTable, node: string, ids: readonly string[]): LinkChanges {
  const links = encodeLinks(table.links);
  const { cut } = lossAndCutsOf(table);
  const linkTo = (peer: string): LinkChanges[string] => {
    const way = cutBetween(cut, node, peer);
    return way === 'in' || way === 'out' ? { ...links[peer], one_way: way } : { ...links[peer], is_partitioned: way === 'both' };
  };
  return Object.fromEntries(ids.filter((id) => id !== node).map((peer) => [peer, linkTo(peer)]));
}

export interface LinkDifference {
  readonly peer: string;
  readonly setting: 'delay' | 'loss' | 'cut';
  readonly actual: string;
  readonly expected: string;
}

/** Returns the values that a node reports in place of those of its row. */
export function linkDifferences(row: LinkChanges, { nodes }: NetworkResponse): LinkDifference[] {
  const cutOf = (link: LinkChanges[string]): string => (link.is_partitioned ? 'both' : (link.one_way ?? 'none'));
  return Object.entries(nodes).flatMap(([peer, link]) => {
    const given = row[peer];
    if (given === undefined) return [];
    const values: LinkDifference[] = [
      { peer, setting: 'delay', actual: link.given_delay ?? link.delay, expected: `${given.delay}` },
      { peer, setting: 'loss', actual: `${link.loss}`, expected: `${given.loss}` },
      { peer, setting: 'cut', actual: cutOf(link), expected: cutOf(given) },
    ];
    return values.filter(({ actual, expected }) => actual !== expected);
  });
}
