/** Offers the containers of the Compose file, and --leader, to a command whose cluster is unknown or stopped. */
import { composeUpCommand } from '../cluster/inspect/compose-cluster.ts';
import { workingDirectory } from '../io/working-directory.ts';
import { KvctlError } from '../lib/errors.ts';
import type { Context } from './context.ts';

export function explainNoCluster(error: KvctlError, context: Context): KvctlError {
  if (context.isLocal || error.isDiagnosed) return error;
  const isUnknown = error.code === 'no_cluster';
  const command = context.isClusterNamed ? null : composeUpCommand(workingDirectory());
  const containers = command === null ? [] : [`start the containers of the Compose file with \`${command}\``];
  const message = [error.message, ...containers, 'connect to a running one with --leader URL'].join(isUnknown ? ', or ' : '; or ');
  return new KvctlError(error.code, isUnknown ? message : { message, finding: error.finding, next: error.next }, error.detail, error);
}
