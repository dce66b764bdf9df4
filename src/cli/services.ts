/** What an extension provides to the commands of the core while they run. A command finds it in `context.extensions`. */
import type { AddedChecks } from '../cluster/doctor.ts';

export interface Services {
  /** Runs further checks for `kvctl doctor`. */
  readonly doctorChecks?: AddedChecks;
}
