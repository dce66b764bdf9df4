import { describe, expect, test } from 'vitest';
import { type DurabilityTrial, durabilityOf, durabilityRow } from '../../../src/bench/analysis/durability.ts';
import type { Distribution } from '../../../src/lib/distribution.ts';
import { makeDurabilityRun, makeTrials } from '../report/durability-fixture.ts';

const DELAYS: readonly Distribution[] = new Array(5).fill({ kind: 'uniform', min: 0, max: 500 });
const row = (quorum: number, trials: readonly DurabilityTrial[]) => durabilityRow(quorum, trials, DELAYS);
const first = (trials: DurabilityTrial[], way: string, change: Partial<DurabilityTrial>) => {
  const index = trials.findIndex((trial) => trial.way === way);
  return trials.map((trial, i) => (i === index ? { ...trial, ...change } : trial));
};

describe('a row', () => {
  test('has latency of both ways, the model, and losses of each way beside what is expected', () => {
    expect(row(2, makeTrials(2))).toEqual({
      quorum: 2,
      writes: 40,
      avg_latency_ms: expect.closeTo(166.667 + 2 + 0.95, 2),
      ci95_ms: [expect.any(Number), expect.any(Number)],
      model_ms: expect.closeTo((500 * 2) / 6, 9),
      held_by: 2,
      alone: { trials: 20, lost: 12, share: 0.6, ci95: [expect.any(Number), expect.any(Number)], expected: 0.6, is_expected: true },
      safe: { trials: 20, lost: 0, refused: 0, share: 0, ci95: [0, expect.any(Number)], expected: 0, is_expected: true },
      verdict: 'ok',
      reasons: [],
    });
  });

  test('of quorum 0 is lost in an unsafe promotion, and a safe one is refused', () => {
    expect(row(0, makeTrials(0))).toMatchObject({
      alone: { lost: 20, share: 1 },
      safe: { trials: 0, share: null, refused: 20 },
      verdict: 'ok',
    });
  });

  test('in which a safe promotion lost one write is a violation that names it', () => {
    const { verdict, reasons } = row(3, first(makeTrials(3), 'safe', { fate: 'lost', promoted: 'n4', version: '7.9' }));
    expect([verdict, reasons]).toEqual(['violation', ['n4 was promoted safely and lost the acknowledged write 7.9 of "quorum-3-safe-0"']]);
  });

  test('in which a follower lost what all followers acknowledged is a violation, also alone', () => {
    expect(row(5, first(makeTrials(5), 'alone', { fate: 'lost' })).reasons[0]).toMatch(
      /^n\d lost the write 1.1 of "quorum-5-alone-0", which it had ack/,
    );
    expect(row(4, first(makeTrials(4), 'alone', { fate: 'lost' })).verdict).toBe('ok');
  });

  test('in which a leader came back without its own write is a violation', () => {
    const { reasons } = row(0, first(makeTrials(0), 'safe', { is_back: false }));
    expect(reasons).toEqual([expect.stringContaining('the leader lost its own acknowledged write 1.1')]);
  });

  test('cannot be trusted where more followers hold a write than were waited for', () => {
    const trials = makeTrials(1).map((trial) => ({ ...trial, held_by: ['n2', 'n3'] }));
    expect(row(1, trials)).toMatchObject({
      verdict: 'inconclusive',
      reasons: [expect.stringContaining('2.0 followers held a write on average, not 1')],
    });
  });

  test('says so where chance explains a loss badly, and is inconclusive where not at all', () => {
    const losing = (quorum: number, lost: number) =>
      row(
        quorum,
        makeTrials(quorum).map((trial) => (trial.way === 'alone' ? { ...trial, fate: trial.trial < lost ? 'lost' : 'kept' } : trial)),
      );
    // 4 of 20 are expected. The 95 % interval of 9 of 20 begins at 0.258, that of 8 at 0.219, and that of 7 at 0.181.
    expect(losing(4, 7).alone.is_expected).toBe(true);
    expect(losing(4, 9)).toMatchObject({ alone: { is_expected: false }, verdict: 'ok' });
    expect(losing(4, 16)).toMatchObject({ verdict: 'inconclusive', reasons: ['16 of 20 lost is far from the expected 20 %'] });
  });
});

test('each follower has the delay that was its own, whatever the leader’s was', () => {
  const { result, trials } = makeDurabilityRun({ quorums: [5, 0, 2] });
  const { results } = durabilityOf(trials, 20, { ...result.cluster, delay: '10,n1=99,n2=40' });
  expect(results.map(({ model_ms: model }) => model)).toEqual([40, 0, 10].map((ms) => expect.closeTo(ms, 6)));
});
