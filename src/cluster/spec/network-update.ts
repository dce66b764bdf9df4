/**
 * Decides what a change of the simulated network does to the cluster's table, and what each process is sent. admin/update-network.ts
 * does the reading, sending and storing.
 *
 * Each process gets its whole row of the table, with one exception. A value that differs from what kvctl gave this process last was set
 * by a user over HTTP. Such a *local change* is left out, so it stays until a command sets the same value, or the process ends. For
 * example, a cut that a user has posted to n1 survives `kvctl network --delay 5`, and ends with `kvctl heal`.
 */
import type { NetworkResponse } from '../../store/api/api.ts';
import type { NetworkOverrides, NetworkRow, PeerLink } from '../state/cluster-state.ts';
import { type NetworkTable, rowOf } from './network-table.ts';
import { type CutChange, type LinkChanges, type NodePair, withCuts, withLinks } from './runtime-settings.ts';

/** All that kvctl has recorded of a cluster's network. */
export interface NetworkRecord {
  /** As the user has set it. */
  readonly table: NetworkTable;
  readonly seed: number;
  /** What a benchmark has set instead. */
  readonly overrides: NetworkOverrides;
  /** See the field `behind` of the state file. */
  readonly behind: Readonly<Record<string, NetworkRow>>;
}

/** An empty change only sends the table again. */
export interface TableChange {
  /** The user's new delays and losses, by node or for `*`. They end a benchmark's override of the same values. */
  readonly links?: LinkChanges | undefined;
  /** The user's new seed, which restarts the sequence of delays. */
  readonly seed?: number | undefined;
  readonly cuts?: { readonly pairs: readonly NodePair[]; readonly change: CutChange };
  /** What a benchmark sets from now on, in the form of `links` and `seed`. `end` restores the user's values, and restarts the sequence. */
  readonly benchmark?: Pick<TableChange, 'links' | 'seed'> | 'end';
}

export interface ClusterShape {
  readonly ids: readonly string[];
  /** True for a database. */
  readonly hasGateway: boolean;
}

/** What the processes of a cluster report. */
export interface NetworkReports extends ClusterShape {
  /** Of the nodes that have responded. */
  readonly byNode: ReadonlyMap<string, NetworkResponse>;
  /** The leader's local changes of delays, loss and seed are in force, so they move into the table. With null, they stay local. */
  readonly leader: string | null;
}

export interface NetworkUpdate {
  /** Its `behind` has every node. The caller removes those that have received their row. */
  readonly record: NetworkRecord;
  /** For each node that has reported. */
  readonly rows: ReadonlyMap<string, NetworkRow>;
  /** True if the user has set a delay, a loss or the seed, with this change or earlier over HTTP. */
  readonly isSetByUser: boolean;
}

export const NO_OVERRIDES: NetworkOverrides = { links: {} };

/** The links of a row, or some of their values. */
type Links = NetworkRow['links'];

export function planNetworkUpdate(found: NetworkRecord, reports: NetworkReports, change: TableChange): NetworkUpdate {
  const { ids, byNode, leader } = reports;
  const lastRowOf = (id: string): NetworkRow => found.behind[id] ?? rowInForce(found, id, ids);
  const localChangesOf = (id: string): NetworkRow => localChanges(lastRowOf(id), byNode.get(id));
  const ofLeader = leader === null ? NO_OVERRIDES : conditionsOf(localChangesOf(leader));

  const ofUser = merge(ofLeader, expand(change, ids));
  const kept = without(found.overrides, ofUser);
  const ofBenchmark = change.benchmark === 'end' ? kept : expand(change.benchmark ?? {}, ids);
  const overrides = change.benchmark === 'end' ? NO_OVERRIDES : merge(kept, ofBenchmark);

  const table = withLinks(withCutsOf(found.table, change), ofUser.links);
  const changed = { table, seed: ofUser.seed ?? found.seed, overrides };
  const restartsSequence = change.seed !== undefined || change.benchmark === 'end';
  const setValuesAt = (id: string): NetworkRow => merge(merge(ofUser, ofBenchmark), { links: cutsSetAt(id, change) });

  const rows = new Map<string, NetworkRow>();
  for (const [id, report] of byNode) {
    const { seed, links } = without(rowInForce(changed, id, ids), without(localChangesOf(id), setValuesAt(id)));
    // A follower that learns of the other nodes from its leader may not know them all yet.
    const known = Object.fromEntries(Object.entries(links).filter(([peer]) => peer in report.nodes));
    rows.set(id, restartsSequence || seed !== report.seed ? { seed, links: known } : { links: known });
  }
  const behind = Object.fromEntries(ids.map((id) => [id, without(lastRowOf(id), setValuesAt(id))]));
  return { record: { ...changed, behind }, rows, isSetByUser: !isEmpty(ofUser) };
}

/** Returns the row that a node has if it has received the table, and no user has changed it there. */
export function rowInForce({ table, seed, overrides }: Omit<NetworkRecord, 'behind'>, node: string, ids: readonly string[]): NetworkRow {
  return { seed: overrides.seed ?? seed, links: rowOf(withLinks(table, overrides.links), node, ids) };
}

/** Returns the nodes to which a report has another delay or loss than the row. */
export function peersWithOtherConditions(row: NetworkRow, report: NetworkResponse): string[] {
  return Object.keys(conditionsOf(localChanges(row, report)).links);
}

/** Returns the row without its seed, delays and losses. As an entry of `behind`, it lets the table replace them at this node. */
export function onlyCuts({ links }: NetworkRow): NetworkRow {
  return { links: mapLinks(links, ({ cut }) => ({ cut })) };
}

/** Returns the reported values that differ from those of the row. A value that the row lacks is not compared. */
function localChanges(row: NetworkRow, report: NetworkResponse | undefined): NetworkRow {
  if (report === undefined) return { links: {} };
  const links = mapLinks(row.links, (given, peer) => {
    const link = report.nodes[peer];
    if (link === undefined) return {};
    const delay = link.given_delay ?? link.delay;
    const cut = link.is_partitioned ? 'both' : (link.one_way ?? 'none');
    return {
      delay: given.delay === undefined || given.delay === delay ? undefined : delay,
      loss: given.loss === undefined || given.loss === link.loss ? undefined : link.loss,
      cut: given.cut === undefined || given.cut === cut ? undefined : cut,
    };
  });
  return row.seed === undefined || row.seed === report.seed ? { links } : { seed: report.seed, links };
}

/** Replaces `*` with every node, the leader included, because it follows after a promotion. */
function expand({ links = {}, seed }: Pick<TableChange, 'links' | 'seed'>, ids: readonly string[]): NetworkOverrides {
  return conditionsOf({ seed, links: Object.fromEntries(ids.map((id) => [id, { ...links['*'], ...links[id] }])) });
}

/** A partition replaces what was cut between its nodes before. */
function withCutsOf(table: NetworkTable, { cuts }: TableChange): NetworkTable {
  return cuts === undefined ? table : withCuts(withCuts(table, 'open', cuts.pairs), cuts.change, cuts.pairs);
}

/** Marks the cuts of a node that the change sets. Only the presence of a value counts. */
function cutsSetAt(node: string, { cuts }: TableChange): Links {
  const peers = (cuts?.pairs ?? []).filter((pair) => pair.includes(node)).flat();
  return Object.fromEntries(peers.filter((peer) => peer !== node).map((peer) => [peer, { cut: 'none' }]));
}

/** Returns the seed, the delays and the losses. */
export function conditionsOf({ seed, links }: NetworkRow): NetworkOverrides {
  return { seed, links: mapLinks(links, ({ delay, loss }) => ({ delay, loss })) };
}

/** The values of `later` replace those of `earlier`. */
function merge(earlier: NetworkRow, later: NetworkRow): NetworkRow {
  const links = mapLinks({ ...earlier.links, ...later.links }, (link, peer) => ({ ...earlier.links[peer], ...link }));
  return { seed: later.seed ?? earlier.seed, links };
}

/** Leaves out each value that `other` has, too. */
function without({ seed, links }: NetworkRow, other: NetworkRow): NetworkRow {
  const remaining = mapLinks(links, (link, peer) =>
    Object.fromEntries(Object.entries(link).filter(([name]) => !(name in (other.links[peer] ?? {})))),
  );
  return { seed: other.seed === undefined ? seed : undefined, links: remaining };
}

function isEmpty({ seed, links }: NetworkRow): boolean {
  return seed === undefined && Object.keys(links).length === 0;
}

/** The result has no undefined value, and no link without a value. */
function mapLinks(links: Links, map: (link: PeerLink, peer: string) => PeerLink): Links {
  const mapped = Object.entries(links).map(
    ([peer, link]) => [peer, Object.entries(map(link, peer)).filter(([, value]) => value !== undefined)] as const,
  );
  return Object.fromEntries(mapped.filter(([, values]) => values.length > 0).map(([peer, values]) => [peer, Object.fromEntries(values)]));
}
