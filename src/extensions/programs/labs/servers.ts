/** Describes servers that are not made by kvctl: their addresses, their API, and what their owner says about them. */

import type { Distribution } from '../../../lib/distribution.ts';
import type { Result } from '../../../lib/result.ts';
import type { Ms } from '../../../lib/units.ts';
import type { DialectCall, Mapping } from '../../../store/api/labs/dialect.ts';

export interface LabNode {
  /** The name of the node in --stop-cmd and in reports: `name` of `name=URL`, else host:port. */
  readonly name: string;
  /** `http://host:port`, without a path. */
  readonly url: string;
  /** Nodes with the same one can only be stopped together. By default each node can be stopped alone. */
  readonly container?: string;
  /** How this node is read, if not as the mapping says. */
  readonly read?: DialectCall;
  /** Other addresses of this node that may speak HTTP. */
  readonly otherUrls?: readonly string[];
}

export interface LabServers {
  readonly mapping: Mapping;
  /** The successful answers to a read of a missing key, with `{key}` for the key. By default, the status or the mapping decides. */
  readonly absent?: ReadonlySet<string>;
  readonly leader: LabNode;
  readonly followers: readonly LabNode[];
  /** The write quorum with which the servers were started; null if it is not known. */
  readonly quorum: number | null;
  /** The delays with which they were started, the same distribution for all followers; null if it is not known. */
  readonly delay: Distribution | null;
  /** The delays that were in force before this run set others; they still are if its variables change nothing. */
  readonly ownDelay?: Distribution | null;
  /** The environment variables by which this run sets the quorum (the first) and the delays (the others). */
  readonly variables?: readonly string[];
  /** The values of those for the delays. */
  readonly delayValues?: Readonly<Record<string, string>>;
  /** Delays for `NodeControl.setDelays` whose minimum is not 0. */
  readonly raisedMinimum?: { readonly minMs: Ms; readonly maxMs: Ms; readonly values: Readonly<Record<string, string>> };
  /** Those of `variables` that the program only seems to read, so that no submission is accused for not obeying them. */
  readonly guessed?: readonly string[];
  /** For each setting whose variable is unknown although there are candidates: which these are, and how to name the right one. */
  readonly unconfirmed?: { readonly quorum: string | null; readonly delay: string | null };
  /** True if quorum and delays are told by a Compose file, and not by options. */
  readonly hasComposeFile?: boolean;
  /** How many followers the leader has besides `followers`; null if it is not known. Any of them may make a quorum full, unseen. */
  readonly otherFollowerCount?: number | null;
  /** The reason why it is unknown which followers count for the quorum; null if all do. */
  readonly whyQuorumUnclear?: string | null;
  /** The delays that are in force if a unit that was measured is the other one after all. */
  readonly delayInOtherUnit?: Distribution | null;
  /** What kvctl wanted to set, and the leader refused, one sentence each. */
  readonly refusals?: readonly string[];
  /** True if the data should survive a restart of all nodes. */
  readonly isDurable: boolean;
  /** After this time a request counts as unanswered. */
  readonly timeoutMs: Ms;
}

/** What is needed to call them. */
export type Servers = Pick<LabServers, 'leader' | 'followers' | 'mapping' | 'absent' | 'timeoutMs'>;

export interface ProgramRun {
  /** null if the program did not end in time. */
  readonly exitCode: number | null;
  /** The last lines that it printed. */
  readonly output: string;
  readonly seconds: number;
}

/** Servers that run already. Their API is found out later. */
export interface RunningServers extends Omit<LabServers, 'mapping' | 'timeoutMs'> {
  /** null if they cannot be stopped. */
  readonly control: NodeControl | null;
}

/** Stops and starts nodes, by the user's commands or by Compose. */
export interface NodeControl {
  /** Returns when the command has ended, which may be before the node is down. Throws a KvctlError with the command's output. */
  stop(nodes: readonly LabNode[]): Promise<void>;
  start(nodes: readonly LabNode[]): Promise<void>;
  /**
   * Restarts all nodes without their data, with this write quorum or the nearest one that the leader takes, and returns that quorum.
   * Absent if that is not possible.
   */
  readonly setQuorum?: (quorum: number) => Promise<number>;
  /** Restarts them likewise, with this quorum and these variables for the delays. Fails if a program ends. */
  readonly setDelays?: (values: Readonly<Record<string, string>>, quorum: number) => Promise<Result<null>>;
  /** Returns the last lines that this node printed. Absent if its output cannot be read. */
  readonly outputOf?: (node: LabNode, lines: number) => Promise<string>;
  /** Returns which limits of kvctl the nodes have reached, one line each. Absent if kvctl sets none. */
  readonly limitsReached?: () => Promise<readonly string[]>;
}
