/** The option `--failover`: how long a leader may be silent before another node takes over. It sets FAILOVER_MS of the nodes. */
import { Option } from 'commander';
import { fail, ok, type Result } from '../../lib/result.ts';
import { parseDuration } from '../../lib/units.ts';
import { expectedOfSetting } from '../../store/api/settings.ts';
import { ELECTION_TIMEOUT_MS } from '../../traits/database-settings.ts';
import { parsedBy } from './parsers.ts';

const OFF = 'off';

export function failoverOption({ acceptsEtcd = false } = {}): Option {
  const ofEtcd = acceptsEtcd ? `; etcd: ${ELECTION_TIMEOUT_MS.default / 1000}s` : '';
  return new Option(
    '--failover <duration>',
    `replace a leader that is silent for this long, for example 1s (default: ${OFF}${ofEtcd})`,
  ).argParser(parsedBy(parseFailover));
}

export function failoverSetting(failoverMs: number | undefined): Readonly<Record<string, string>> {
  return failoverMs === undefined ? {} : { FAILOVER_MS: `${failoverMs}` };
}

/** Parses a duration, or `off`. */
function parseFailover(text: string): Result<number> {
  if (text === OFF || text === '0') return ok(0);
  const parsed = parseDuration(text);
  if (!parsed.ok) return fail(`${parsed.message}, or ${OFF}`);
  const expected = expectedOfSetting('FAILOVER_MS', `${parsed.value}`);
  return expected === null ? parsed : fail(`expected from 100ms to 10m, or ${OFF}, got ${JSON.stringify(text)}`);
}
