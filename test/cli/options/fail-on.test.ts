import { expect, test } from 'vitest';
import { planExperiment } from '../../../src/bench/plan/command-plans.ts';
import { LAB_LOAD } from '../../../src/bench/plan/load.ts';
import { limitWarnings, parseRowLimit, withLimits } from '../../../src/cli/options/fail-on.ts';
import { parseSpec } from '../../../src/cluster/spec/spec.ts';

function limitOf(text: string, option: '--fail-on' | '--expect' = '--fail-on') {
  const limit = parseRowLimit(text, option);
  if (!limit.ok) throw new Error(limit.message);
  return limit.value;
}

test.each([
  ['p(95)>200', null, 'p(95)<=200'],
  ['p99.9>200', null, 'p(99.9)<=200'],
  ['mean{quorum=3}>20ms', 'quorum=3', 'mean<=20'],
  ['p(99) >= 1.5 ms', null, 'p(99) < 1.5'],
  ['failed>1%', null, 'failed_share<=0.01'],
  ['failed>0', null, 'failed<=0'],
  ['rate<50', null, 'rate>=50'],
  ['abs(mean-model)>20', null, 'abs(mean-model)<=20'],
  ['verdict==inconclusive', null, 'verdict!=inconclusive'],
])('--fail-on %j requires the opposite', (text, row, required) => {
  const limit = limitOf(text);
  expect([limit.row, limit.threshold.text]).toEqual([row, required]);
});

test.each(['middle>200', 'p(95)', 'mean>0,5', '{quorum=3}', ''])('--fail-on %j is refused with examples', (text) => {
  expect(parseRowLimit(text)).toMatchObject({ ok: false, message: expect.stringMatching(/^expected a limit like p\(95\) > 200, /) });
});

test('a limit applies to every row, or to the one that it names, and one for no row is a mistake', () => {
  const cluster = { kind: 'temporary', spec: parseSpec({ name: 'x' }) } as const;
  const plan = planExperiment({ cluster, quorums: [1, 3], seed: 1, delay: null, load: LAB_LOAD });
  if (!plan.ok) throw new Error(plan.message);
  const subjects = (text: string) => withLimits(plan.value, [limitOf(text)]).expectations.map(({ subject }) => subject);
  expect(subjects('mean>5')).toEqual(['quorum=1', 'quorum=3']);
  expect(subjects('mean{quorum=3}>5')).toEqual(['quorum=3']);
  expect(() => subjects('mean{quorum=2}>5')).toThrow('--fail-on: expected a row among quorum=1, quorum=3, got quorum=2');
});

test.each([
  ['p(95)<200', 'p(95)<200'],
  ['p95{quorum=3}<1.1s', 'p(95)<1100'],
  ['failed<0.7%', 'failed_share<0.007'],
  ['failed_share<5%', 'failed_share<0.05'],
  ['reads_failed<1%', 'reads_failed_share<0.01'],
  ['reads_stale{quorum=1} < 5 %', 'reads_stale_share<0.05'],
  ['reads_stale<5', 'reads_stale<5'],
  ['parity==match', 'parity==match'],
])('--expect %j requires what it says', (text, required) => {
  expect(limitOf(text, '--expect').threshold.text).toBe(required);
});

test.each(['p(95)<200', '200>mean', 'failed==0', 'failed<1%', 'rate>50', 'abs(mean-model)<20', 'parity==match'])(
  '%j lets bad writes pass with --fail-on, and is right with --expect',
  (text) => {
    const meant = `--fail-on '${text}' fails if the condition is true, so slow or failed writes pass. For the opposite, use --expect '${text}'`;
    expect(limitWarnings([limitOf(text), limitOf(text, '--expect')]).map((line) => line.replace(/["']/g, ''))).toEqual([
      meant.replaceAll("'", ''),
    ]);
  },
);

test.each(['p(95)>200', 'failed>0', 'failed!=0', 'rate<50', 'verdict==inconclusive'])(
  '%j is right with --fail-on, and reversed with --expect',
  (text) => {
    expect(limitWarnings([limitOf(text), limitOf(text, '--expect')])).toEqual([expect.stringMatching(/^--expect .* use --fail-on /)]);
  },
);

const FRACTION = 'because failed_share is a fraction from 0 to 1';

test.each([
  [
    '--expect',
    'failed_share<5',
    `no measured value can break the limit failed_share<5, ${FRACTION}: for a percentage, write failed_share<5%`,
  ],
  [
    '--fail-on',
    'failed_share>1',
    `no measured value can break the limit failed_share>1, ${FRACTION}: for a percentage, write failed_share>1%`,
  ],
  ['--expect', '5>failed_share', `no measured value can break the limit 5>failed_share, ${FRACTION}`],
  ['--expect', 'p(0.95)<500', 'p(0.95)<500 limits only the fastest 0.95 % of the writes: for 95 % of them, write p(95)'],
  ['--fail-on', 'p0.999>1s', 'p0.999>1s limits only the fastest 0.999 % of the writes: for 99.9 % of them, write p(99.9)'],
] as const)('%s %s gets a warning about its scale', (option, text, warning) => {
  expect(limitWarnings([limitOf(text, option)])).toEqual([warning]);
});

test.each(['failed_share<1', 'failed_share*100<5', 'failed<5', 'reads_stale<5', 'failed>=0', 'p(1)<500', 'verdict==ok'])(
  '--expect %s gets no warning',
  (text) => expect(limitWarnings([limitOf(text, '--expect')])).toEqual([]),
);
