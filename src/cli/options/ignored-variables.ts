/** The variables of the lab assignment configure the Compose file. A cluster that kvctl starts takes options instead. */
import { suggest } from '../../lib/suggested-command.ts';
import { list } from '../../lib/text.ts';
import type { Output } from '../output/output.ts';

const DELAY_VARIABLES = ['MIN_DELAY_MS', 'MAX_DELAY_MS', 'MIN_DELAY', 'MAX_DELAY', 'DELAY'];

export function warnOfIgnoredVariables(out: Output, command: 'up' | 'bench'): void {
  const warn = (names: readonly string[], option: string): void => {
    const ignored = names.filter((name) => process.env[name]);
    if (ignored.length > 0) out.warn(`${list(ignored)} ${ignored.length === 1 ? 'is' : 'are'} ignored: use ${option}`);
  };
  const quorumOption = command === 'up' ? '--quorum' : '--quorums';
  warn(['WRITE_QUORUM'], `${quorumOption} ${wholeNumberIn('WRITE_QUORUM') ?? 'N'}`);
  const maxMs = wholeNumberIn('MAX_DELAY_MS');
  warn(DELAY_VARIABLES, maxMs === undefined ? '--delay MIN-MAX, in ms' : `--delay ${wholeNumberIn('MIN_DELAY_MS') ?? 0}-${maxMs}`);
  const setLevel = `--set LOG_LEVEL=${/^[a-z]{1,9}$/.exec(process.env['LOG_LEVEL'] ?? '')?.[0] ?? 'LEVEL'}`;
  warn(['LOG_LEVEL'], command === 'up' ? setLevel : `a cluster of ${suggest(`up ${setLevel}`)}`);
}

function wholeNumberIn(variable: string): string | undefined {
  return /^\d{1,9}$/.exec(process.env[variable] ?? '')?.[0];
}
