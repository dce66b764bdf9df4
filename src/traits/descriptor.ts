/**
 * What is particular to a database that kvctl can start and measure, as data. Each has one such record in descriptors/, which
 * descriptors.ts lists. Commands, plans, reports and pages ask it and compare no names.
 */

import type { Ms } from '../lib/units.ts';
import type { EngineName } from '../store/api/store.ts';
import type { ConfigLine, Setting, Topology } from './advice/topology.ts';
import type { DatabaseSetting, Settings } from './database-settings.ts';

/** What differs between the stores of a cluster: databases, and kvctl's own nodes. */
export interface StoreTraits {
  /** As its makers write it. */
  readonly title: string;
  /** The name of the database's directory; null for kvctl's own nodes, and for what kvctl cannot start. */
  readonly engine: EngineName | null;
  /** False for a program of which kvctl does not know what it does without its quorum, and what a failover needs. */
  readonly hasKnownRules: boolean;
  /**
   * True if clients reach the nodes through a gateway of kvctl. This single process answers for all nodes, has their links, and
   * stores neither the quorum nor the network.
   */
  readonly hasGateway: boolean;
  /** Returns the only quorum of a cluster with this number of followers; null if it can be chosen. */
  readonly onlyQuorum: ((followers: number) => number) | null;
  /** The highest quorum for which its writes can wait; null: the number of followers. */
  readonly mostQuorum: number | null;
  /** True if each write names its quorum, so that one server can have writes with different ones. */
  readonly hasQuorumPerWrite: boolean;
  /** True if a single write can have quorum 0 while all others wait. */
  readonly canSkipQuorum: boolean;
  /** What happens to a write that fewer followers acknowledge than its quorum. `waits for a time`: then it succeeds unprotected. */
  readonly withoutQuorum: 'fails' | 'waits' | 'waits for a time' | 'is kept';
  /** True if the leader and the followers acknowledge what is on their disks. */
  readonly isDurable: boolean;
  /** Where a commit waits until the drive has emptied its cache. On macOS, that needs another system call than `fsync`. */
  readonly waitsForDrive: 'everywhere' | 'except on macOS' | 'nowhere';
  /** The limit of connections with which kvctl starts a server; null if it sets none. */
  readonly maxConnections: number | null;
  /** True if each replica uses up one of the primary's `maxConnections`. */
  readonly countsReplicaConnections: boolean;
  /** True if its settings choose the replicas that count, so that a write can wait for those in other zones only. */
  readonly namesReplicas: boolean;
  /** True if the next write to a key waits until the one before has its quorum. */
  readonly locksRows: boolean;
  /** True if a native client can change a value without a new version. */
  readonly writesInPlace: boolean;
  /** True if a key that kvctl has deleted keeps a row with its version. */
  readonly keepsTombstones: boolean;
  /**
   * Which follower can become the next leader: the one that the nodes elect, any with the consent of a majority, or any. A
   * majority survives fewer failures than a quorum of all followers.
   */
  readonly successor: 'elected' | 'by majority' | 'any';
  /** What replaces a dead leader, for users who ask kvctl for that; null if the nodes do it themselves. */
  readonly failoverBy: string | null;
  /** The settings that a user can give to a cluster of this database. */
  readonly databaseSettings: readonly DatabaseSetting[];
  /** The statement with which an administrator changes a setting of a running server; null if there is none. */
  readonly settingStatement: string | null;
  /** True if the data of a node name the ports of the others, so that these cannot change. */
  readonly storesPorts: boolean;
  /** True if an old leader can follow the new one only with a copy of its data. */
  readonly copiesOldLeader: boolean;
  /** How long a node takes until it was restarted, has caught up and was promoted. */
  readonly trialMs: Ms;
}

/** The program of its server. */
export interface ServerProgram {
  /** Its possible names, the best first. */
  readonly names: readonly string[];
  /** Directories besides those of PATH; a last part `*` stands for any version, of which the newest is taken. */
  readonly directories: readonly string[];
  /** The commands that install it. */
  readonly packages: readonly string[];
  /** Its package on conda-forge, which needs no administrator rights and is often newer than that of the system; null: none. */
  readonly conda: string | null;
  /** The oldest version that has all that kvctl uses. */
  readonly least: string;
  /** What `--version` of another database says whose program has one of these names. */
  readonly isOther?: RegExp;
}

/** The URL of an existing database, as its own clients take it. */
export interface UrlForm {
  /** The schemes with their colons, and whether each asks for an encrypted connection. */
  readonly schemes: Readonly<Record<string, boolean>>;
  readonly defaultPort: number;
  readonly example: string;
  /** The parameters that may follow the question mark. Any other text could be part of a password. */
  readonly options: readonly string[];
  /** Other parameters of its clients, which make no difference to a benchmark. */
  readonly ignored: readonly string[];
  /** True if what stands alone before the @ is the password, not the user. */
  readonly hasLonePassword: boolean;
}

/** The setting that makes a write wait for replicas, and what to know about it. */
interface SettingTexts {
  /** What happens to a write that fewer replicas acknowledge than it waits for, as a clause. */
  readonly withoutQuorum: string;
  /** Returns the line that has the quorum. */
  readonly settingOf: (setting: Setting, topology: Topology) => string;
  /** Returns all that an administrator enters for a quorum above 0, in order. */
  readonly linesOf: (setting: Setting, topology: Topology) => readonly ConfigLine[];
}

/** What reports say about the database. Only that of an existing one has more than the surprises. */
export interface ExternalReport {
  /** What a write of the benchmark is, if that needs an explanation. */
  readonly writes: string | null;
  /** A sentence on what an estimate assumes only for this database. */
  readonly assumption: string | null;
  /** Explains the columns `received after` and `replayed after`; null if the server does not report these times. */
  readonly stages: string | null;
  /** The name of the rows whose commits have the present settings of the server (`ExternalDatabase.levels`); null if there are none. */
  readonly level: string | null;
  /** What its administrators often do not expect and the values of a run do not show, in sentences. It gets the recorded settings. */
  readonly surprises: (settings: Settings) => readonly string[];
}

/** What advice and reports need of a database. */
export interface MeasuredDescriptor {
  readonly traits: StoreTraits;
  readonly advice: SettingTexts;
  readonly report: ExternalReport;
}

export interface DatabaseDescriptor extends MeasuredDescriptor {
  readonly program: ServerProgram;
  readonly url: UrlForm;
}
