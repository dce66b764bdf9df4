/** Offers --leader to a command whose cluster is unknown or stopped. */
import { KvctlError } from '../lib/errors.ts';
import type { Context } from './context.ts';

export function explainNoCluster(error: KvctlError, { isLocal }: Context): KvctlError {
  if (isLocal || error.isDiagnosed) return error;
  const isUnknown = error.code === 'no_cluster';
  const message = `${error.message}${isUnknown ? ', or' : '; or'} connect to a running one with --leader URL`;
  return new KvctlError(error.code, isUnknown ? message : { message, finding: error.finding, next: error.next }, error.detail, error);
}
