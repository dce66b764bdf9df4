/**
 * Sends settings to a node that lacks them. A node stores only the write quorum. After a restart it has lost its network, its cut
 * links and the faults of its clock and disk, and while it was paused it may have missed changes.
 */
import type { KvClient } from '../../store/client/kv-client.ts';
import { cutsAt, encodeFaults, type LinkChanges, linksFrom, type RuntimeSettings } from '../spec/runtime-settings.ts';
import type { NodeAddress } from '../state/cluster-state.ts';

/** `links`: the delays and losses to the other nodes. `cuts`: the partitions. `faults`: clock and disk. */
export type SettingsPart = 'links' | 'cuts' | 'faults';

/** Sends no request for a part that has nothing for this node. Throws what a call to the node throws. */
export async function sendSettings(
  client: KvClient,
  node: NodeAddress,
  settings: RuntimeSettings,
  parts: readonly SettingsPart[],
): Promise<void> {
  const links: LinkChanges = parts.includes('links') ? linksFrom(settings, node.id) : {};
  const cuts: LinkChanges = parts.includes('cuts') ? cutsAt(settings, node.id) : {};
  const peers = Object.keys({ ...links, ...cuts });
  if (peers.length > 0) {
    const nodes = Object.fromEntries(peers.map((peer) => [peer, { ...links[peer], ...cuts[peer] }]));
    await client.setNetwork(node.url, { nodes });
  }
  const faults = settings.faults.get(node.id);
  if (parts.includes('faults') && faults !== undefined) await client.setFaults(node.url, encodeFaults(faults));
}
