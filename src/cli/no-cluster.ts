/** Offers the containers of the Compose file, and --leader, to a command whose cluster is unknown or stopped. */
import { containerProgram } from '../cluster/drivers/compose/program.ts';
import { KvctlError } from '../lib/errors.ts';
import { mayHaveContainers } from './compose-target.ts';
import type { Context } from './context.ts';

export function explainNoCluster(error: KvctlError, context: Context): KvctlError {
  if (context.isLocal || error.isDiagnosed) return error;
  const isUnknown = error.code === 'no_cluster';
  const program = mayHaveContainers(context) ? containerProgram() : null;
  const containers = program === null ? [] : [`start the containers of the Compose file with \`${program} compose up -d\``];
  const message = [error.message, ...containers, 'connect to a running one with --leader URL'].join(isUnknown ? ', or ' : '; or ');
  return new KvctlError(error.code, isUnknown ? message : { message, finding: error.finding, next: error.next }, error.detail, error);
}
