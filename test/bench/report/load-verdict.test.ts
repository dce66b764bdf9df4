/** The last line of a run whose rows have caveats. */
import { expect, test } from 'vitest';
import { conclude } from '../../../src/bench/analysis/verdict/run-verdict.ts';
import { loadVerdict } from '../../../src/bench/report/verdict.ts';
import { makeBenchRun } from './run-fixture.ts';

const LIMIT = { step: 'quorum=1', threshold: 'failed==0', got: 0, is_met: true };

test.each([
  ['bench', [], 'inconclusive: the latencies that are marked ? are not reliable'],
  ['bench', [LIMIT], 'ok: the expectation is met'],
  ['run', [LIMIT], 'ok: the expectation is met'],
  [
    'run',
    [{ ...LIMIT, threshold: 'mean>3' }],
    'inconclusive: the expectation is met, but the latencies that are marked ? are not reliable; to accept that, add `accept_inconclusive: true`',
  ],
] as const)('%s with the expectations %j says: %s', (kind, expectations, text) => {
  const measured = { ...makeBenchRun({ quorums: [1, 2], busy: { generator: 0.9 } }).result, kind, expectations };
  const conclusion = conclude(measured, { isInterrupted: false, error: null }, { failures: kind === 'run', inconclusive: false });
  expect(loadVerdict({ ...measured, ...conclusion })?.text).toBe(text);
});
