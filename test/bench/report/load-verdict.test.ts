/** The last line of a run whose rows have caveats. */
import { expect, test } from 'vitest';
import { reliabilityOf } from '../../../src/bench/analysis/caveats.ts';
import { loadVerdict } from '../../../src/bench/report/kinds/loads.ts';
import { makeBenchRun } from './run-fixture.ts';

test.each([
  ['bench', [5, 9], '2 means are not reliable; the reason is below the latency table'],
  ['bench', [null, 9], '2 rows are not reliable; the reason is below the latency table'],
  ['run', [5, 9], '2 means are not reliable; to accept that, add `accept_inconclusive: true`'],
] as const)('%s with the means %j says: %s', (kind, means, text) => {
  const { result } = makeBenchRun({ quorums: [1, 2] });
  const sweeps = result.sweeps.map((sweep) => ({
    ...sweep,
    results: sweep.results.map((row, i) => ({ ...row, avg_latency_ms: means[i] ?? null, ...reliabilityOf([{ code: 'network_changed' }]) })),
  }));
  expect(loadVerdict({ ...result, kind, verdict: 'inconclusive', sweeps })?.text).toBe(`inconclusive: ${text}`);
});
