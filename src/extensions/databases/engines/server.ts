/**
 * How kvctl starts the servers of a database, as processes and in containers. They are configured like a small real cluster:
 * writes are durable where that is the default of the database, and each server listens on loopback only.
 */
import type { Ms } from '../../../lib/units.ts';
import type { ExecCommand } from './exec.ts';

/** A node of the cluster, with the ports, the password and the given settings of its server as variables. */
export interface ServerNode {
  readonly id: string;
  /** The role with which it begins without data. */
  readonly role: 'leader' | 'follower';
  readonly data_dir: string | null;
  readonly environment: Readonly<Record<string, string>>;
}

export interface PrepareOptions {
  /** Returns false if another program has the port of the primary. */
  readonly isManagedServer: () => boolean;
  /** See `EngineOptions`. */
  readonly isTemporary: boolean;
  /** The ids of the replicas with writes that the primary has lost. They keep their data, so that they can be promoted. */
  readonly diverged?: readonly string[];
}

export interface Server {
  /** Makes the data directories of nodes that have none, and replaces those that the primary's log does not continue. */
  prepare(nodes: readonly ServerNode[], primary: ServerNode, options: PrepareOptions): Promise<void>;
  /** @param isFirst whether the cluster has no data yet */
  commandOf(node: ServerNode, all: readonly ServerNode[], isFirst: boolean): ExecCommand;
  /** Throws `no_engine` if no program on this machine can open the data of these nodes. Absent if their files do not show that. */
  requireProgram?(nodes: readonly Pick<ServerNode, 'data_dir'>[]): void;
  /** Lets a node use data that were copied from a node with other ports, if that is not done at each start. */
  adoptCopiedData?(node: ServerNode): Promise<void>;
  /** Returns true if the data in this directory were written after a promotion. Absent if the files do not show that. */
  showsPromotion?(dataDir: string): boolean;
  /** Removes what a server that was killed has left outside of its data directory. */
  removeLeftovers?(dataDir: string): void;
  /** What is in the data directory of a node that has data. */
  readonly dataIn: string;
  /** How a server is told to end, and how long it may take. */
  readonly end: { readonly signal: NodeJS.Signals; readonly graceMs: Ms };
  /**
   * Comes before `end` if the data are kept, where `end` alone could lose some. The signal is repeated until the server has ended, or
   * its files are complete.
   */
  readonly shutdown?: { readonly signal: NodeJS.Signals; isComplete?(dataDir: string): boolean };
  /** The official image. */
  readonly image: string;
  serviceOf(node: ServerNode, all: readonly ServerNode[], isFirst: boolean): Service;
}

/** The part of a Compose service that differs between the databases. */
export interface Service {
  readonly command: readonly string[];
  /** Where the node's volume is. */
  readonly directory: string;
  readonly environment?: Readonly<Record<string, string>>;
  readonly [option: string]: unknown;
}
