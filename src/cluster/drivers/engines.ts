/**
 * What the core needs for a cluster whose store is a database, and not kvctl's own. The extension of the databases provides it, and each
 * command passes it down from its context. Questions about what a store does need none of this: its traits answer them.
 */
import type { Distribution } from '../../lib/distribution.ts';
import { KvctlError } from '../../lib/errors.ts';
import type { EngineName } from '../../store/api/store.ts';
import type { Access } from '../../store/client/handshake-agent.ts';
import type { LoadClient } from '../../store/client/load-client.ts';
import type { ClusterSpec } from '../spec/spec.ts';
import type { ClusterState, NodeAddress } from '../state/cluster-state.ts';
import type { Driver } from './driver.ts';

export interface Engines {
  driver(engine: EngineName, target: ClusterSpec['target']): Promise<Driver>;
  /** Returns the connections of all loads on a running cluster. */
  connector(engine: EngineName, cluster: ConnectedCluster): Promise<Connector>;
  remarks(state: ClusterState, occasion: Occasion): Promise<Remarks>;
}

export interface ConnectedCluster {
  readonly name: string;
  readonly access: Access;
  readonly nodes: readonly NodeAddress[];
}

/** Makes the functions that return a new connection to a node. */
export interface Connector {
  toLeader(leader: NodeAddress, settings: WriteSettings): Promise<() => LoadClient>;
  /** The node returns what it has, whatever its role is. */
  forReads(node: NodeAddress): () => LoadClient;
}

/** The settings of the present leader, as far as a load needs them. */
export interface WriteSettings {
  readonly quorum: number;
  /** The delays of the followers that are up; none if they change during the load. */
  readonly delays: readonly Distribution[];
  /** How many other writes of the load may hold the lock of a row before a write gets it; by default none. */
  readonly lockHolders?: number;
  /** How long each commit waits for the delay of a replay; by default not at all. */
  readonly replayWaitMs?: number;
  /** True if the leader reaches too few followers for a write. */
  readonly lacksQuorum?: boolean;
}

/** `rejoin` is a command after which a node may follow another leader than before, such as `promote`. */
export type Occasion =
  { readonly at: 'up' | 'status' | 'before rejoin' | 'after rejoin' } | { readonly at: 'kill'; readonly nodes: readonly string[] };

/** What a command says about a database, besides what it says about any cluster. */
export interface Remarks {
  /** Lines of the command's result. */
  readonly lines?: readonly string[];
  readonly warnings?: readonly string[];
  /** For `status`: the data that nodes have set aside, the oldest of each node first. */
  readonly copies?: readonly DataCopy[];
}

export interface DataCopy {
  readonly node: string;
  readonly directory: string;
  /** Null if the files cannot be read. */
  readonly bytes: number | null;
}

function refuse(): Promise<never> {
  return Promise.reject(new KvctlError('no_engine', 'this kvctl was built without its databases: use the store sqlite or memory'));
}

export const NO_ENGINES: Engines = { driver: refuse, connector: refuse, remarks: refuse };
