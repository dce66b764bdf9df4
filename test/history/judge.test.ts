import { describe, expect, test } from 'vitest';
import { judgeHistory } from '../../src/history/judge.ts';
import { judgeLinearizability } from '../../src/history/linearizability.ts';
import { Prng } from '../../src/lib/prng.ts';
import { cas, historyOf, operation, randomHistory } from './histories.ts';

describe('a history that is right says why', () => {
  const random = new Prng(4);
  const shape = { operations: 12, clients: 3, reads: 0.5, cas: 0.2, unknown: 0.2 };
  const short = Array.from({ length: 25 }, (_, i) => randomHistory(shape, random, `short ${i}`));

  test('an order of its operations gives every answer, each between its call and its end; of few and short keys', () => {
    const long = randomHistory({ ...shape, operations: 31 }, random, 'long');
    const { verdict, orders } = judgeHistory(historyOf([...long, ...short.flat()]));
    expect({ verdict, keys: orders.map(({ key }) => key) }).toEqual({
      verdict: 'ok',
      keys: short.slice(0, 20).map((_, i) => `short ${i}`),
    });
    for (const { order, operations } of orders) {
      const taken = order.map((i) => operations[i]!);
      expect(operations.filter((each) => !taken.includes(each) && each.outcome === 'ok')).toEqual([]);
      let held = 'null';
      let latestCall = 0;
      for (const { f, outcome, from, value, call, end } of taken) {
        latestCall = Math.max(latestCall, call);
        expect(end ?? Number.POSITIVE_INFINITY).toBeGreaterThan(latestCall);
        if (f === 'read') expect(value).toBe(held);
        else if (f === 'cas') expect(from === held).toBe(outcome !== 'fail');
        if (f !== 'read' && outcome !== 'fail') held = value;
      }
    }
  });

  test('also with the zones checker alone, but not without a check for linearizability', () => {
    const history = historyOf(randomHistory({ operations: 12, clients: 3, reads: 0.5 }, random));
    expect(judgeHistory(history, { only: ['zones'] }).orders).toHaveLength(1);
    expect(judgeHistory(history, { only: ['monotonic-reads'] })).toMatchObject({ verdict: 'ok', orders: [] });
  });
});

describe('a judgement', () => {
  const random = new Prng(3);
  const keys = ['a', 'b', 'c'].map((key) => randomHistory({ operations: 300, clients: 5, reads: 0.5, cas: 0.2, values: 9 }, random, key));
  const hard = randomHistory({ operations: 4000, clients: 60, reads: 0.3, cas: 0.3, unknown: 0.3, wrong: 0.01, values: 4 }, random, 'hard');

  test('counts operations and keys, and has a row per judge', () => {
    const judgement = judgeHistory(historyOf(keys.flat()));
    expect(judgement).toMatchObject({ verdict: 'ok', why: 'every key is linearizable', ops: 900, keys: 3, time_unit: 'position' });
    expect(judgement.judges.map(({ judge: name, verdict }) => [name, verdict])).toEqual([
      ['linearizability', 'ok'],
      ['zones', 'not_applicable'],
      ['read-your-writes', 'ok'],
      ['monotonic-reads', 'ok'],
      ['acknowledged-writes', expect.any(String)],
      ['definite-errors', 'ok'],
    ]);
  });

  test('is unknown where time runs out for one key, which it names, and the other keys are judged', () => {
    const judgement = judgeHistory(historyOf([...keys.flat(), ...hard]), { shouldStop: () => true });
    expect(judgement.verdict).toBe('unknown');
    expect(judgement.why).toMatch(/^linearizability of 1 of the keys is not decided: not decided in the time given \(\d+ steps/);
    expect(judgement.undecided.map(({ judge: name, key }) => [name, key])).toEqual([['linearizability', 'hard']]);
    expect(judgement.judges[0]?.keys).toEqual({ ok: 3, violation: 0, unknown: 1, not_applicable: 0 });
  });

  test('is ok if a key needs more steps than the first round of the search has', () => {
    const history = historyOf(randomHistory({ operations: 3000, clients: 30, reads: 0.3, cas: 0.3, values: 4 }, new Prng(1)));
    expect(judgeLinearizability(history.operations, { maxSteps: 2 ** 18 })).toMatchObject({ limit: 'steps' });
    expect(judgeHistory(history, { only: ['linearizability'] }).verdict).toBe('ok');
  });

  test('is a violation also if a cas was refused, which leaves the search few shortcuts', () => {
    const stale = randomHistory({ operations: 600, clients: 30, reads: 0.5, wrong: 0.004 }, new Prng(1));
    const end = Math.max(...stale.map((each) => each.end));
    const refused = operation({ ...cas(9001, 9002, 'fail'), error: null }, end + 1, end + 2);
    let polls = 0;
    const judgement = judgeHistory(historyOf([...stale, refused]), { only: ['linearizability'], shouldStop: () => ++polls > 300 });
    expect(judgement.verdict).toBe('violation');
  });

  test('is ok if zones decide what the search could not', () => {
    const simple = randomHistory({ operations: 5000, clients: 5, reads: 0.5 }, random);
    expect(judgeHistory(historyOf(simple), { shouldStop: () => true }).verdict).toBe('ok');
    expect(judgeHistory(historyOf(simple), { shouldStop: () => true, only: ['linearizability'] }).verdict).toBe('unknown');
  });

  test('is unknown of an empty history, and of one in which nothing was read', () => {
    expect(judgeHistory(historyOf([]))).toMatchObject({
      verdict: 'unknown',
      why: 'the history is empty',
      judges: Array(6).fill({ why: 'the history is empty' }),
    });
    const blind = randomHistory({ operations: 30, clients: 3, reads: 0 }, random);
    expect(judgeHistory(historyOf(blind))).toMatchObject({ verdict: 'unknown', why: 'the history has no read to check' });
  });

  test('asks only the judges that were named', () => {
    const judgement = judgeHistory(historyOf(keys.flat()), { only: ['monotonic-reads', 'zones'] });
    expect(judgement.judges.map((row) => row.judge)).toEqual(['zones', 'monotonic-reads']);
    // Only the zones were asked, and they cannot judge a cas.
    expect(judgement).toMatchObject({ verdict: 'unknown', why: 'linearizability of 3 of the keys is not decided: there is a cas' });
    expect(judgeHistory(historyOf(keys.flat()), { only: [] })).toMatchObject({ verdict: 'unknown', why: 'no check was selected' });
  });
});
