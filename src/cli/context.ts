/** What every verb gets from the command line. */
import type { RemoteAddress } from '../cluster/inspect/cluster-ref.ts';
import type { Output } from './output/output.ts';

export interface Context {
  /** The name of the cluster: that of -n, else KVCTL_NAME, else `default`. */
  readonly clusterName: string;
  /** The cluster elsewhere that --leader names. Null for a cluster of this machine, and always for verbs with `isLocal`. */
  readonly remote: RemoteAddress | null;
  readonly out: Output;
  /** Aborts on Ctrl-C and SIGTERM, and when the reader of stdout has gone. verb.ts says what a verb has to do then. */
  readonly signal: AbortSignal;
  /** Sets the message that is printed if Ctrl-C ends the verb at once. It says what may be left undone, and how to find out. */
  readonly setInterruptMessage: (text: string) => void;
  /** Says what a verb with `cleansUp` does after Ctrl-C, if that is not to restore the previous state. */
  readonly setCleanUpMessage: (text: string) => void;
  /** Hands SIGINT, SIGTERM and SIGHUP to a verb that runs another program. They then no longer abort `signal`. */
  readonly forwardSignals: (receiver: (signal: NodeJS.Signals) => void) => void;
  readonly stdin: NodeJS.ReadStream;
}
