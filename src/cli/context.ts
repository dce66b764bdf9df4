/** What every command gets from the command line. */
import type { Engines } from '../cluster/drivers/engines.ts';
import type { Cluster, RemoteAddress } from '../cluster/inspect/cluster-ref.ts';
import type { Output } from './output/output.ts';
import type { Services } from './services.ts';

export interface Context {
  /** The name of the cluster: that of -n, else KVCTL_NAME, else `default`. */
  readonly clusterName: string;
  /** The cluster elsewhere that --leader names. Null for a cluster of this machine, and always for commands with `isLocal`. */
  readonly remote: RemoteAddress | null;
  /** True if -n, --leader or one of their variables selects the cluster. */
  readonly isClusterNamed: boolean;
  /** True if `clusterName` comes from -n, and not from its variable. */
  readonly isNameTyped: boolean;
  /** True if the command must not call Docker only for a note. */
  readonly mustBeQuick: boolean;
  /** True if `remote` comes from --leader, and not from its variable, which a run on a temporary cluster ignores. */
  readonly isLeaderTyped: boolean;
  /** True if the command refuses --leader. */
  readonly isLocal: boolean;
  /** True if the command works on a running cluster of another protocol. */
  readonly acceptsAnyProtocol: boolean;
  /** The cluster that the command has selected, whose diagnosis can explain a failure. Null before that, and for a temporary cluster. */
  usedCluster: Cluster | null;
  readonly extensions: readonly Services[];
  readonly engines: Engines;
  readonly out: Output;
  /** Aborts on Ctrl-C and SIGTERM, and when the reader of stdout has gone. command.ts says what a command has to do then. */
  readonly signal: AbortSignal;
  /** Sets the message that is printed if Ctrl-C ends the command at once. It says what may be left undone, and how to find out. */
  readonly setInterruptMessage: (text: string) => void;
  /** Says what a command with `cleansUp` does after Ctrl-C, if that is not to restore the previous state. */
  readonly setCleanUpMessage: (text: string) => void;
  /** Hands SIGINT, SIGTERM and SIGHUP to a command that runs another program. They then no longer abort `signal`. */
  readonly forwardSignals: (receiver: (signal: NodeJS.Signals, isRepeat: boolean) => void) => void;
  readonly stdin: NodeJS.ReadStream;
}
