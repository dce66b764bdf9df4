/** Every parser of an option's value ends with a value or a message, for damaged and for very long text. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parseLimit } from '../../../src/bench/analysis/compare/limits.ts';
import { parseQuorums } from '../../../src/bench/plan/command-plans.ts';
import { parseEngines } from '../../../src/cli/options/engine.ts';
import { parseRowLimit } from '../../../src/cli/options/fail-on.ts';
import { selectNodes } from '../../../src/cluster/spec/selector.ts';
import { parseAction } from '../../../src/extensions/pages/model/action-text.ts';
import { parsePeers } from '../../../src/extensions/programs/options/external-servers.ts';
import { parseDelays } from '../../../src/lib/delay-plan.ts';
import { parseOrigin } from '../../../src/lib/origin.ts';
import type { Result } from '../../../src/lib/result.ts';
import { parseDuration } from '../../../src/lib/units.ts';
import { parseZones } from '../../../src/lib/zones.ts';
import { parseAddress } from '../../../src/traits/address.ts';
import { damagedText } from '../../support/damaged-text.ts';

/** Linux allows 128 KiB for one argument. */
const LONGEST_ARGUMENT = 131_000;

test.each<[string, (text: string) => Result<unknown>, readonly string[]]>([
  ['--delay', parseDelays, ['0-1000,n2=5ms,n3=lognormal:20,0.5', 'pareto:1,2']],
  ['--duration', parseDuration, ['1m30s', '2 min 5.5 s']],
  ['--zones', parseZones, ['n1=a,n2=a,n3=b']],
  ['--quorums', parseQuorums, ['1-3,5']],
  ['--engine', parseEngines, ['kvctl,postgres']],
  ['--leader', parseOrigin, ['http://127.0.0.1:8000']],
  ['--follower', parsePeers, ['http://127.0.0.1:1,b=http://127.0.0.1:2']],
  ['--database', parseAddress, ['postgres://bench@127.0.0.1:5432/test', 'redis://127.0.0.1']],
  ['bench --fail-on', parseRowLimit, ['p95{quorum=3}>200ms', 'failed>1%', 'abs(mean-model)>20']],
  ['bench --expect', (text) => parseRowLimit(text, '--expect'), ['p(99.9)<1.5s']],
  ['compare --fail-on', parseLimit, ['p(95){quorum=3}>10%']],
  ['nodes', (text) => selectNodes(text, ['n1', 'n2'], 'n1'), ['n2,leader']],
  ['an action of the playground', parseAction, ['kill n2', 'quorum 2']],
])('%s', async (_, parse, samples) => {
  expect(samples.filter((sample) => !parse(sample).ok)).toEqual([]);
  await fc.assert(
    fc.property(damagedText(samples, LONGEST_ARGUMENT), (text) => {
      const parsed = parse(text);
      if (parsed.ok)
        expect(String(JSON.stringify(parsed.value, (_, value) => (Number.isNaN(value) ? 'NaN' : value)))).not.toContain('"NaN"');
      else expect(parsed.message).toMatch(/expected|takes a limit/);
    }),
  );
});
