/** Words the error of a single write that has missed its quorum: one cause, and one next step. */
import { diagnoseNodes } from '../../cluster/inspect/advice.ts';
import { type Cluster, storeOf } from '../../cluster/inspect/cluster-ref.ts';
import { traitsOf } from '../../databases/traits.ts';
import { KvctlError } from '../../lib/errors.ts';
import type { Plans } from '../../lib/next-step.ts';
import { capitalised } from '../../lib/text.ts';
import type { Ms } from '../../lib/units.ts';
import { findLongDelay } from '../long-delays.ts';

interface FailedWrite {
  /** The options `--quorum` and `--timeout`. */
  readonly quorum: number | undefined;
  readonly timeout: Ms | undefined;
  /** The command that shows what the key holds. */
  readonly read: string;
}

/** A node reports only that too few followers have confirmed the write. If the cluster shows why, that cause replaces its message. */
export async function explainMissedQuorum(error: KvctlError, cluster: Cluster, write: FailedWrite): Promise<KvctlError> {
  const errorWith = (message: string, next: Plans = []): KvctlError =>
    new KvctlError(error.code, { message, finding: error.finding, next, isDiagnosed: true }, error.detail, error);
  const { version } = error.detail;
  const failure = `${typeof version === 'string' ? `write ${version}` : 'the write'} was not acknowledged`;
  // The primary of some databases has committed the write before it waits for its replicas.
  const fate = traitsOf(storeOf(cluster)).hasGateway
    ? 'It is not undone, and may still reach the followers.'
    : 'It may still be committed.';
  const check = `\`${write.read}\``;

  const trouble = await diagnoseNodes(cluster, write.quorum);
  // A database that commits without its copies has a message of its own.
  if (trouble?.kind === 'too few' && !('unreplicated' in error.detail)) {
    const nextStep = trouble.advice === '' ? `Check with ${check}` : `${capitalised(trouble.advice)}, and then check with ${check}`;
    return errorWith(`${failure}: ${trouble.cause}\n${fate} ${nextStep}.`, trouble.next);
  }
  const lastLine = `${check} shows what the key holds`;
  if (trouble !== null && 'unreplicated' in error.detail)
    return errorWith(`${error.message}\n${trouble.finding}: ${trouble.advice}\n${lastLine}`, trouble.next);
  if (trouble !== null) return errorWith(`${failure}: ${trouble.cause}\n${trouble.advice}\n${lastLine}`, trouble.next);

  const longDelay = await findLongDelay(cluster, write);
  if (longDelay === null) return errorWith(`${error.message}\n${lastLine}`);
  return errorWith(`${failure}: ${longDelay.cause}\n${fate} Check with ${check}, and give the next write a longer --timeout.`);
}
