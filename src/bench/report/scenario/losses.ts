/** Words the account of a scenario's acknowledged writes. */
import { capitalised, count, list } from '../../../lib/text.ts';
import type { RunResult } from '../../analysis/result-schema.ts';

/** The table of steps has all faults. */
const MAX_FAULTS = 5;

/** Returns a clause like `40 of 40 acknowledged writes were lost, after "kill n1"`; null unless a write is known to be lost. */
export function describeLosses({ lost_writes: account }: RunResult): string | null {
  if (account === undefined || account.lost === 0) return null;
  const { acknowledged, lost, is_exact: isExact, after } = account;
  const bound = isExact || lost === acknowledged ? '' : 'at least ';
  const loss = `${bound}${lost} of ${count(acknowledged, 'acknowledged write')} ${lost === 1 ? 'was' : 'were'} lost`;
  const faults = after.slice(0, MAX_FAULTS).map((fault) => `"${fault}"`);
  if (after.length > MAX_FAULTS) faults.push(count(after.length - MAX_FAULTS, 'more fault'));
  return faults.length === 0 ? loss : `${loss}, after ${list(faults)}`;
}

/** Returns the same as a sentence, or nothing. */
export function lossSentences(result: RunResult): string[] {
  const losses = describeLosses(result);
  return losses === null ? [] : [`${capitalised(losses)}.`];
}
