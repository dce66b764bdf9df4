/**
 * Converts between the record of a cluster's network and the file that stores it. That is the state file. A remote cluster has none, so its table is what its
 * nodes report, and during a benchmark what the backup has.
 */
import type { NetworkResponse } from '../../store/api/api.ts';
import { type NetworkTable, tableOf, withTable } from '../spec/network-table.ts';
import { type NetworkRecord, type NetworkReports, NO_OVERRIDES, onlyCuts, rowInForce } from '../spec/network-update.ts';
import { decodeLinks, encodeLinks } from '../spec/runtime-settings.ts';
import type { ClusterState, NetworkRow, SettingsBackup } from '../state/cluster-state.ts';

/** The files in which a cluster's network is recorded. Each is null if the cluster has none. */
export interface NetworkFiles {
  readonly state: ClusterState | null;
  readonly backup: SettingsBackup | null;
}

export function recordOf(files: NetworkFiles, reports: NetworkReports): NetworkRecord {
  const { state, backup } = files;
  const found = { ...usersNetwork(files, reports), overrides: backup?.overrides ?? NO_OVERRIDES };
  if (state !== null) return { ...found, behind: state.behind ?? {} };
  // No file records which followers have missed a change, so a difference in their delays and losses does not count as a change by a user.
  const leader = reports.leader ?? backup?.leader;
  // Without a leader, nothing tells which value is right, so every node keeps its own.
  if (leader === undefined) return { ...found, behind: {} };
  const lastRowOf = (follower: string): NetworkRow => {
    const row = rowInForce(found, follower, reports.ids);
    const { links } = onlyCuts(row);
    // A gateway has one delay for each node, so the link to another follower is the one that the leader has.
    return { links: reports.hasGateway ? { ...row.links, [leader]: links[leader] ?? {} } : links };
  };
  return { ...found, behind: Object.fromEntries(reports.ids.filter((id) => id !== leader).map((id) => [id, lastRowOf(id)])) };
}

function usersNetwork({ state, backup }: NetworkFiles, reports: NetworkReports): Pick<NetworkRecord, 'table' | 'seed'> {
  if (state !== null) return { table: tableOf(state), seed: state.spec.seed };
  if (backup === null) return reportedNetwork(reports);
  return { table: { links: decodeLinks(backup.links), cut: new Map() }, seed: backup.seed };
}

/** The leader has the links to its followers, and a follower the one to the leader. Without a leader, the table has no links. */
function reportedNetwork({ byNode, leader }: NetworkReports): { readonly table: NetworkTable; readonly seed: number } {
  const ofLeader = leader === null ? undefined : byNode.get(leader);
  const ofFollower = [...byNode].find(([id]) => id !== leader)?.[1];
  const reported: NetworkResponse['nodes'] = ofLeader === undefined ? {} : { ...ofFollower?.nodes, ...ofLeader.nodes };
  const links = Object.entries(reported).map(([id, link]) => [id, { delay: link.given_delay ?? link.delay, loss: link.loss }]);
  return { table: { links: decodeLinks(Object.fromEntries(links)), cut: new Map() }, seed: (ofLeader ?? ofFollower)?.seed ?? 0 };
}

export function backupFieldsOf({ table, seed, overrides }: NetworkRecord): Pick<SettingsBackup, 'seed' | 'links' | 'overrides'> {
  return { seed, links: encodeLinks(table.links), overrides };
}

/** Returns the state with this record of its network. */
export function withRecord(state: ClusterState, record: NetworkRecord, backup: SettingsBackup | null): ClusterState {
  const changed = { ...withTable(state, record.table, record.seed), behind: record.behind, run: backup ?? undefined };
  // Starts are listed to accept the cuts that they have found, so the list ends with the last cut.
  return changed.cut === undefined ? { ...changed, starting: undefined } : changed;
}
