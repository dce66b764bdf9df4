import { test } from 'vitest';
import { parseLimit } from '../../../src/bench/analysis/compare/limits.ts';
import { parseQuorums } from '../../../src/bench/plan/command-plans.ts';
import { parseEngines } from '../../../src/cli/options/engine.ts';
import { parseRowLimit } from '../../../src/cli/options/fail-on.ts';
import { selectNodes } from '../../../src/cluster/spec/selector.ts';
import { parseDelays } from '../../../src/lib/delay-plan.ts';
import { parseOrigin } from '../../../src/lib/origin.ts';
import type { Result } from '../../../src/lib/result.ts';
import { parseDuration } from '../../../src/lib/units.ts';
import { parseZones } from '../../../src/lib/zones.ts';
import { expectValueOrMessage } from '../../support/any-text.ts';

test.each<[string, (text: string) => Result<unknown>, readonly string[]]>([
  ['--delay', parseDelays, ['0-1000,n2=5ms,n3=lognormal:20,0.5', 'pareto:1,2']],
  ['--duration', parseDuration, ['1m30s', '2 min 5.5 s']],
  ['--zones', parseZones, ['n1=a,n2=a,n3=b']],
  ['--quorums', parseQuorums, ['1-3,5']],
  ['--engine', parseEngines, ['kvctl,postgres']],
  ['--leader', parseOrigin, ['http://127.0.0.1:8000']],
  ['bench --fail-on', parseRowLimit, ['p95{quorum=3}>200ms', 'failed>1%', 'abs(mean-model)>20']],
  ['bench --expect', (text) => parseRowLimit(text, '--expect'), ['p(99.9)<1.5s']],
  ['compare --fail-on', parseLimit, ['p(95){quorum=3}>10%']],
  ['nodes', (text) => selectNodes(text, ['n1', 'n2'], 'n1'), ['n2,leader']],
])('%s', async (_, parse, samples) => {
  await expectValueOrMessage(parse, samples);
});
