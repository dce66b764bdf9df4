/** Tells the user that a running cluster has another protocol than this kvctl, and how to upgrade it. */

import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { PROTOCOL } from '../../store/api/protocol.ts';
import { traitsOf } from '../../traits/traits.ts';
import { type Cluster, optionOf, storeOf } from './cluster-ref.ts';

/**
 * Returns null if the cluster has the protocol of this kvctl. Only call it for a cluster of which a process runs.
 * @param hasLeader absent if the caller has not looked for a leader
 */
export function otherProtocolWarning(cluster: Cluster, hasLeader?: boolean): string | null {
  if (cluster.protocol === PROTOCOL) return null;
  const runs = `cluster "${cluster.name}" runs`;
  if (cluster.protocol > PROTOCOL) return `${runs} a newer kvctl, which this one cannot administer: install the newer version`;
  return `${runs} an older kvctl, which this one cannot administer: ${upgradeAdvice(cluster, hasLeader)}`;
}

/** Throws `other_protocol` with the text of `otherProtocolWarning`. */
export function requireProtocol(cluster: Cluster): void {
  const message = otherProtocolWarning(cluster);
  if (message !== null) throw new KvctlError('other_protocol', message, { name: cluster.name });
}

function upgradeAdvice(cluster: Cluster, hasLeader: boolean | undefined): string {
  const option = optionOf(cluster);
  if (storeOf(cluster) !== 'memory') return `upgrade it, with its data, by ${upgradeStep(cluster, 'restart all')}`;
  // The restart deletes all keys, and only the export of a leader has them all.
  const finding = 'its keys are in memory';
  if (hasLeader === undefined) return `${finding}, so follow the steps that ${suggest('status', option)} shows`;
  if (!hasLeader)
    return `${finding}, and only a leader can export them all, so first promote a follower with the earlier kvctl. Then ${suggest('status', option)} shows the next steps`;
  return [
    `${finding}, so stop your clients, and save the keys with ${suggest('list -o ndjson > keys.ndjson', option)}.`,
    `Only if that has succeeded, upgrade the cluster by ${upgradeStep(cluster, 'restart all --force')},`,
    `and write the keys again with ${suggest('put --from keys.ndjson', option)}`,
  ].join(' ');
}

function upgradeStep(cluster: Cluster, restart: string): string {
  if (cluster.target === 'remote')
    return cluster.compose === undefined ? 'restarting all its nodes with this version' : `\`${cluster.compose.command} up --build -d\``;
  const option = optionOf(cluster);
  return traitsOf(cluster.spec.store).hasGateway ? `${suggest('down', option)} and ${suggest('up', option)}` : suggest(restart, option);
}
