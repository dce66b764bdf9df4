/** Compares the simulated network of the running nodes with the table in the state file. */
import { list } from '../../lib/text.ts';
import type { NetworkResponse } from '../../store/api/api.ts';
import { type LinkDifference, linkDifferences, rowOf, tableOf, withNetworkInForce } from '../spec/network-table.ts';
import { type ClusterState, nodeIdsOf } from '../state/cluster-state.ts';

const CUTS: Readonly<Record<string, string>> = {
  none: 'open',
  both: 'cut',
  in: 'cut for incoming messages',
  out: 'cut for outgoing messages',
};

/**
 * Returns one sentence for each difference, such as one after a request to `/admin/network`.
 * @param networks what the nodes report, by their ids
 */
export function describeNetworkDifferences(state: ClusterState, networks: ReadonlyMap<string, NetworkResponse>): string[] {
  const inForce = withNetworkInForce(state);
  const { seed } = inForce.spec;
  const found = [...networks].flatMap(([node, network]) => {
    const links = linkDifferences(rowOf(tableOf(inForce), node, nodeIdsOf(state)), network);
    const texts = [...Map.groupBy(links, ({ setting, actual, expected }) => `${setting} ${actual} ${expected}`).values()].map(
      describeLinks,
    );
    if (network.seed !== seed) texts.push(`the seed is ${network.seed} instead of ${seed}`);
    return texts.map((text) => ({ node, text }));
  });
  // The gateway of a database reports the same for all of its nodes.
  return [...Map.groupBy(found, ({ text }) => text)].map(
    ([text, group]) => `at ${list(group.map(({ node }) => node))}, ${text}, until kvctl next changes the network`,
  );
}

/** @param differences those of one setting, with the same values */
function describeLinks(differences: readonly LinkDifference[]): string {
  const { setting, actual, expected } = differences[0] as LinkDifference;
  const peers = list(differences.map(({ peer }) => peer));
  if (setting === 'cut') return `the link to ${peers} is ${CUTS[actual]} instead of ${CUTS[expected]}`;
  return `the ${setting} to ${peers} is ${actual} instead of ${expected}${setting === 'delay' ? ' ms' : ''}`;
}
