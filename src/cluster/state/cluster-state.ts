/** What the state file records of a cluster, and changes of that record. state-file.ts reads and writes it. */
import * as z from 'zod/mini';
import type { ProcessIdentity } from '../../io/host/types.ts';
import { STORES } from '../../store/api/store.ts';
import { TARGETS } from '../spec/names.ts';

/** The format of the state file. A change of its shape needs the next number, and a migration in state-migration.ts. */
export const SCHEMA_VERSION = 2;

const nodeState = z.object({
  id: z.string(),
  /** The role after the last `kvctl up` or `kvctl promote`. Only the nodes themselves know their present role. */
  role: z.enum(['leader', 'follower']),
  url: z.string(),
  port: z.int(),
  /** The pid of the last start; null after `down`, and for a container. It identifies the process only together with start_time. */
  pid: z.nullable(z.int()),
  start_time: z.nullable(z.string()),
  /** A directory, or for a container the name of its volume. */
  data_dir: z.nullable(z.string()),
  /** For a container, the file to which its log is copied before the container is removed. */
  log: z.string(),
});

/** A node, for callers that only send it requests. */
export interface NodeAddress {
  readonly id: string;
  readonly url: string;
}

export type NodeState = z.infer<typeof nodeState>;

const processIdentity = z.object({ pid: z.int(), start_time: z.string() });

/** The values that a benchmark has set in place of the user's. `links` is by node. */
const networkOverrides = z.object({
  seed: z.optional(z.int()),
  links: z.record(z.string(), z.object({ delay: z.optional(z.string()), loss: z.optional(z.number()) })),
});
export type NetworkOverrides = z.infer<typeof networkOverrides>;
export const NO_OVERRIDES: NetworkOverrides = { links: {} };

export const usersNetwork = z.object({ seed: z.int(), links: z.record(z.string(), z.object({ delay: z.string(), loss: z.number() })) });

/** The process of a `kvctl bench`, and the settings that it restores at its end; see admin/backup-store.ts. */
export const settingsBackup = z.object({
  pid: z.int(),
  start_time: z.string(),
  /** The user's quorum. */
  quorum: z.int(),
  /** The quorum that the benchmark has set last. While a change is not confirmed, the list has the earlier quorum, too. */
  benchmark_quorums: z.array(z.int()),
  overrides: networkOverrides,
  /** The user's seed and links; only for a cluster without a state file. */
  network: z.optional(usersNetwork),
  /** The process that restores the settings if the benchmark is killed. */
  watchdog: z.optional(processIdentity),
});
export type SettingsBackup = z.infer<typeof settingsBackup>;

export const clusterState = z.object({
  schema_version: z.literal(SCHEMA_VERSION),
  name: z.string(),
  target: z.enum(TARGETS),
  /** The name of the Compose project; only with target compose. */
  project: z.optional(z.string()),
  /** Bearer token of administrative and internal calls. */
  token: z.string(),
  spec: z.object({
    /** Names the cluster's directory in the state directory; selected by `-n`. */
    name: z.string(),
    /** N, from 0 to MAX_FOLLOWERS. There are N+1 nodes, and n1 is the first leader. */
    followers: z.int(),
    /** The write quorum k, from 0 to N: how many followers must acknowledge a write. */
    quorum: z.int(),
    /** The simulated replication delay, in the canonical text of lib/delay-plan. */
    delay: z.string(),
    /** The data are kept by kvctl's own nodes, on disk or in memory, or by a real database. */
    store: z.enum(STORES),
    /** Present if the nodes do not sync their files; see `parseTemporarySpec`. */
    fsync: z.optional(z.literal(false)),
    /** Port of n1; the other nodes have the next ones. null: 8000, or the next free block. */
    port: z.nullable(z.int()),
    /** Seed of the simulated network's random numbers. */
    seed: z.int(),
    /** Where the nodes run: as processes of this machine, or as containers of Docker Compose. */
    target: z.enum(TARGETS),
    /** Settings of the nodes, by environment variable (docs/http.md, "Settings of a node"), or by their names in a database. */
    settings: z.record(z.string(), z.string()),
  }),
  /** The delay and the seed of `kvctl up`, if `kvctl network` has changed them since: repeating that `up` asks for the same cluster. */
  asked: z.optional(z.object({ delay: z.string(), seed: z.int() })),
  /** The lowest quorum that was forced on this leader since its last unforced change. The other nodes may not have stored it. */
  forced: z.optional(z.object({ leader: z.string(), quorum: z.int() })),
  /** The fraction of messages to a node that get lost, by its id, as `kvctl network` has set it; absent if none do. */
  loss: z.optional(z.record(z.string(), z.number())),
  /** The directed links that `kvctl partition` has cut: `n1 n2` if messages from n1 to n2 are lost; absent if none are. */
  cut: z.optional(z.array(z.string())),
  /** The nodes whose process may lack the table of the network, for example because it is paused. Absent if there are none. */
  behind: z.optional(z.array(z.string())),
  /** The processes that were started during a partition, and that no command has found ready since; see lifecycle/cut-off-nodes.ts. */
  starting: z.optional(z.array(z.string())),
  /**
   * The process that will remove this temporary cluster; absent for a cluster that the user started. The user can keep the dashboard's
   * cluster with `down` and `up`, after which it has no owner. Other commands set `is_exclusive`: while such a command runs, it remains
   * the owner even after `down` and `up`.
   */
  owner: z.optional(z.object({ pid: z.int(), start_time: z.string(), is_exclusive: z.optional(z.boolean()) })),
  /** The backup of the settings; absent unless a benchmark uses this cluster, or was killed while it did. */
  run: z.optional(settingsBackup),
  /** The protocol of the processes that were started last (store/api/protocol.ts). All running processes have the same. */
  protocol: z.int(),
  /** The machine that last started nodes. On others that share the state directory, the pids mean nothing. */
  machine: z.object({ host: z.string(), id: z.string() }),
  /**
   * The inode of the cluster's directory. It stays the same when the directory is moved within its file system, and a copy has
   * another one.
   */
  inode: z.optional(z.number()),
  /** The directory of the nodes' data; with target compose, the prefix of their volumes' names. */
  data_root: z.string(),
  nodes: z.array(nodeState),
  /** The process that serves kvctl's API in front of a real database; absent for kvctl's own nodes, and while it does not run. */
  gateway: z.optional(processIdentity),
  created_at: z.string(),
  /** When the cluster was first ready; null if its first start was cut short, and then its data is worthless. */
  born_at: z.nullable(z.string()),
});
export type ClusterState = z.infer<typeof clusterState>;

/** The name of the gateway's process where nodes are named by their ids. */
export const GATEWAY = 'gateway';

export function withLeader(state: ClusterState, id: string): ClusterState {
  return { ...state, nodes: state.nodes.map((node) => ({ ...node, role: node.id === id ? 'leader' : 'follower' })) };
}

/** Returns the state with another process (or none) recorded for one node, or for the gateway. */
export function withProcess(state: ClusterState, id: string, identity: ProcessIdentity | null): ClusterState {
  if (id === GATEWAY) {
    const { gateway: _, ...others } = state;
    return identity === null ? others : { ...others, gateway: identity };
  }
  const process = { pid: identity?.pid ?? null, start_time: identity?.start_time ?? null };
  return { ...state, nodes: state.nodes.map((node) => (node.id === id ? { ...node, ...process } : node)) };
}

export function withBehind({ behind: _behind, ...state }: ClusterState, ids: readonly string[]): ClusterState {
  return ids.length === 0 ? state : { ...state, behind: [...ids] };
}

/** Returns the state of a cluster that was stopped. Its partitions have ended, and no process can be behind. */
export function withoutProcesses({ cut: _cut, behind: _behind, starting: _starting, ...state }: ClusterState): ClusterState {
  return [...nodeIdsOf(state), GATEWAY].reduce<ClusterState>((next, id) => withProcess(next, id, null), state);
}

export function nodeIdsOf(state: ClusterState): string[] {
  return state.nodes.map(({ id }) => id);
}
