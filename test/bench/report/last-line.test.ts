import { expect, test } from 'vitest';
import type { ExpectationResult, RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { conclude } from '../../../src/bench/analysis/verdict/run-verdict.ts';
import { headlineOf } from '../../../src/bench/report/report.ts';
import { verdictLine } from '../../../src/bench/report/verdict.ts';
import { makeBenchRun } from './run-fixture.ts';

/** Returns a scenario with a step for each check, like `get answer==ok missed`. */
function runWith(checks: readonly string[], more: Partial<RunResult> = {}): RunResult {
  const parsed = checks.map((check, index) => {
    const [kind = '', threshold = '', missed] = check.split(' ');
    return { step: `${kind}-${index}`, kind, threshold, isMet: missed === undefined };
  });
  const steps = parsed.map(({ step, kind, isMet }) => {
    return { step, kind, title: kind, status: isMet ? ('done' as const) : ('failed' as const), began_ms: 0, ended_ms: 1, detail: 'x' };
  });
  const checked = parsed.filter(({ threshold }) => threshold !== '');
  const expectations = checked.map(({ step, threshold, isMet }): ExpectationResult => ({ step, threshold, got: 'x', is_met: isMet }));
  const measured = { ...makeBenchRun({ quorums: [1] }).result, kind: 'run' as const, sweeps: [], parity: [], steps, expectations, ...more };
  return { ...measured, ...conclude(measured, { isInterrupted: false, error: null }, { failures: true, inconclusive: false }) };
}

test.each([
  [['put answer==ok', 'get answer==ok'], 'ok: all writes were acknowledged and each `get` returned a value'],
  [['wait up==2', 'parity parity==match'], 'ok: each `wait` ended in time and the replicas came into sync'],
  [['parity parity==match', 'get answer==ok'], 'ok: each `get` returned a value and the replicas came into sync'],
  [['parity parity==match', 'put answer==ok'], 'ok: all writes were acknowledged'],
  [['put answer==ok', 'parity parity==match', 'partition'], 'ok: all writes were acknowledged'],
  [['parity parity==match', 'kill', 'restart', 'parity parity==match'], 'ok: the replicas came into sync'],
  [['put answer==ok', 'get value==1'], 'ok: the expectation is met'],
  [['put answer==ok missed', 'get value==1'], 'not as expected: 1 step failed'],
  [['put answer==ok missed', 'get value==1 missed', 'get value==2'], 'not as expected: 2 steps failed'],
])('the checks %j end with "%s"', (checks, line) => {
  expect(verdictLine(runWith(checks)).text).toBe(line);
});

test.each([
  [0, true, 'ok: all writes were acknowledged; no acknowledged write was lost', 'The scenario ran to its end.'],
  [0, false, 'ok: all writes were acknowledged', 'The run does not show whether writes were lost.'],
  [2, false, 'ok: the run has no expectations', 'At least 2 of 3 acknowledged writes were lost, after "kill n1".'],
  [3, false, 'ok: the run has no expectations', '3 of 3 acknowledged writes were lost, after "kill n1".'],
])('with %d lost writes, exactly: %s, the last line is "%s"', (lost, isExact, line, headline) => {
  const result = runWith(['put answer==ok'], { lost_writes: { acknowledged: 3, lost, is_exact: isExact, after: ['kill n1'] } });
  expect([verdictLine(result).text, headlineOf(result).text]).toEqual([line, headline]);
});

test('lost writes follow a failed step in the headline', () => {
  const result = runWith(['get answer==ok missed'], { lost_writes: { acknowledged: 3, lost: 1, is_exact: true, after: [] } });
  expect(headlineOf(result)).toMatchObject({ text: 'A step failed: get-0 (x).', reason: '1 of 3 acknowledged writes was lost.' });
});
