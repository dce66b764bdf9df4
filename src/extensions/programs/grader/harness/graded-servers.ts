/** The servers to grade, with what was handed in besides them. */
import type { LabServers, ProgramRun } from '../../labs/servers.ts';
import type { TestPlan } from '../submission/integration-test.ts';
import type { LatencyTable } from '../submission/latency-table.ts';

export interface GradedServers extends LabServers {
  /** The files of a submission; absent for servers that were already running. */
  readonly handedIn?: HandedIn;
  /** True if the followers answer reads by asking the leader, it seems, so that what they store cannot be observed. */
  readonly asksLeader?: boolean;
}

/** What a submission contains besides its servers. */
export interface HandedIn {
  readonly tables: readonly LatencyTable[];
  /** Paths of pictures, and of programs that may draw them. */
  readonly plots: readonly string[];
  /** Folders of runs of kvctl. Their files are neither in `tables` nor in `plots`. */
  readonly runs: readonly string[];
  readonly test: TestPlan;
  /** Restarts the nodes with the settings of their file, without data, and runs the test. Only for a plan with something to run. */
  runTest(): Promise<ProgramRun>;
}
