/** Offers the containers of the Compose file, and --leader, to a command whose cluster is unknown or stopped. */
import { composeUpCommand } from '../cluster/inspect/compose-cluster.ts';
import { workingDirectory } from '../io/working-directory.ts';
import { KvctlError } from '../lib/errors.ts';
import { suggest } from '../lib/suggested-command.ts';
import type { Context } from './context.ts';

export async function explainNoCluster(error: KvctlError, context: Context, commandName: string): Promise<KvctlError> {
  if (context.isLocal || error.isDiagnosed) return error;
  const isUnknown = error.code === 'no_cluster';
  const command = context.isClusterNamed ? null : composeUpCommand(workingDirectory());
  const containers = command === null ? [] : [`start the containers of the Compose file with \`${command}\``];
  const offers = [error.message, ...containers, 'connect to a running one with --leader URL'].join(isUnknown ? ', or ' : '; or ');
  const message = commandName === 'parity' ? offers + (await parityOfLastRun()) : offers;
  return new KvctlError(error.code, isUnknown ? message : { message, finding: error.finding, next: error.next }, error.detail, error);
}

/** A new cluster would be empty, and so not the one that the user wants to compare after a benchmark. Returns a further line, or nothing. */
async function parityOfLastRun(): Promise<string> {
  const { hasLastRunComparedTemporaryCluster } = await import('../bench/run-folder/find-run.ts');
  if (!(await hasLastRunComparedTemporaryCluster())) return '';
  return `\nThe last run in this directory had a temporary cluster: ${suggest('report', '')} shows the parity of that run`;
}
