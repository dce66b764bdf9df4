/**
 * Reads and writes what kvctl records of a cluster's network. That is the state file. A remote cluster has none, so its table is what its
 * nodes report, and during a benchmark what the backup has.
 */
import type { NetworkResponse } from '../../store/api/api.ts';
import type { Cluster } from '../inspect/cluster-ref.ts';
import { type NetworkTable, tableOf, withTable } from '../spec/network-table.ts';
import { type NetworkRecord, type NetworkReports, NO_OVERRIDES, onlyCuts, rowInForce } from '../spec/network-update.ts';
import { decodeLinks, encodeLinks, withLinks } from '../spec/runtime-settings.ts';
import type { ClusterState, SettingsBackup } from '../state/cluster-state.ts';
import { writeBackup } from './backup-store.ts';
import { changeState, type RecordOptions } from './change-state.ts';

/** The files in which a cluster's network is recorded. Each is null if the cluster has none. */
export interface NetworkFiles {
  readonly state: ClusterState | null;
  readonly backup: SettingsBackup | null;
}

export function recordOf(files: NetworkFiles, reports: NetworkReports): NetworkRecord {
  const { state, backup } = files;
  const found = { ...usersNetwork(files, reports), overrides: backup === null ? NO_OVERRIDES : (backup.overrides ?? null) };
  if (recordsNodesBehind(files)) return { ...found, behind: state?.behind ?? {} };
  // Any follower may have missed a change, so a difference in its delays and losses does not count as a change by a user.
  const leader = reports.leader ?? backup?.leader ?? state?.nodes.find(({ role }) => role === 'leader')?.id;
  const followers = reports.ids.filter((id) => id !== leader);
  const behind = Object.fromEntries(followers.map((id) => [id, onlyCuts(rowInForce(found, id, reports.ids))]));
  return { ...found, behind };
}

/** Returns false if a node may have missed a change that no file records: in a remote cluster, or after a change by an older kvctl. */
export function recordsNodesBehind({ state, backup }: NetworkFiles): boolean {
  if (state === null || (backup !== null && backup.overrides === undefined)) return false;
  // Every version sets `asked` when it changes a delay or the seed.
  return state.behind !== undefined || state.asked === undefined;
}

function usersNetwork({ state, backup }: NetworkFiles, reports: NetworkReports): Pick<NetworkRecord, 'table' | 'seed'> {
  if (state === null) {
    if (backup === null) return reportedNetwork(reports);
    return { table: { links: decodeLinks(backup.links), cut: new Map() }, seed: backup.seed };
  }
  const isStateComplete = backup === null || state.run?.overrides !== undefined;
  if (isStateComplete) return { table: tableOf(state), seed: state.spec.seed };
  return { table: withLinks(tableOf(state), backup.links), seed: backup.seed };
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
  return { seed, links: encodeLinks(table.links), overrides: overrides ?? undefined };
}

/** Returns why the state file was not written; otherwise null. */
export async function writeRecord(
  cluster: Cluster,
  { state, backup }: NetworkFiles,
  record: NetworkRecord,
  options: RecordOptions,
): Promise<string | null> {
  if (state === null) {
    if (backup !== null) await writeBackup(cluster, backup);
    return null;
  }
  return changeState(state, options, (current) => {
    // Another token means that a new cluster has taken the name.
    if (current.token !== state.token) return current;
    return { ...withTable(current, record.table, record.seed), behind: record.behind, run: backup ?? undefined };
  });
}
