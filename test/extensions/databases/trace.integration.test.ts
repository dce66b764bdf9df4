/** The trace of a gateway, with a clock that the test sets. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { EPOCH_SIZE } from '../../../src/extensions/databases/engines/engine.ts';
import { GatewayTrace } from '../../../src/extensions/databases/engines/gateway/trace.ts';
import { until } from '../../cluster/sandbox.ts';

test('a write appears when it has ended and the followers that acknowledged it were seen with it, after all that began earlier', async () => {
  const clock = vi.spyOn(performance, 'now').mockReturnValue(0);
  onTestFinished(() => clock.mockRestore());
  const trace = new GatewayTrace();
  const heads = [0, 0];
  const asked = new Set<number>();
  const headOf = async (index: number) => asked.add(index) && (heads[index] as number);
  const begin = (need: number) =>
    trace.begin(need, () => [5, 20].map((delayMs, at) => ({ id: `n${at + 2}`, delayMs, head: () => headOf(at) })));
  const see = (ms: number, index: number, head: number) => {
    clock.mockReturnValue(ms);
    heads[index] = head;
    asked.clear();
    return until('the follower is asked', () => asked.has(index));
  };
  const sample = (ms: number, since = 0, stride = 1) => {
    clock.mockReturnValue(ms);
    return trace.sample(since, stride).map(({ version, at_ms, stored_ms, ended, ended_ms, followers }) => {
      const acks = Object.values(followers).map(({ acked_ms }) => `${acked_ms}`);
      return `${version} at ${at_ms}: stored ${stored_ms}, ${ended} ${ended_ms}, acked ${acks}`;
    });
  };

  begin(1)(1, true);
  expect(sample(100), 'nothing is traced before a reader asks').toEqual([]);
  const first = begin(1);
  clock.mockReturnValue(110);
  begin(2)(3, false);
  begin(0)(null, false);
  expect(sample(120)).toEqual([]);
  clock.mockReturnValue(130);
  first(2, true);
  expect(sample(629)).toEqual([]);
  expect(sample(630)).toEqual(['1.2 at 100: stored 30, ok 30, acked null,null', '1.3 at 110: stored 0, quorum_not_met 0, acked null,null']);
  await see(640, 0, 3);
  await see(650, 1, 2);
  expect(sample(650)).toEqual(['1.2 at 100: stored 25, ok 30, acked 30,550', '1.3 at 110: stored 0, quorum_not_met 0, acked 530,null']);
  expect([sample(650, 2), sample(650, 0, 3)].flat().map((text) => text.slice(0, 3))).toEqual(['1.3', '1.3']);

  // A follower with a write of the next epoch may have given up 1.3.
  const later = begin(1);
  await see(680, 1, EPOCH_SIZE + 4);
  clock.mockReturnValue(700);
  later(EPOCH_SIZE + 4, true);
  expect(sample(700, 2)).toEqual(['1.3 at 110: stored 0, quorum_not_met 0, acked 530,null', '2.4 at 650: stored 10, ok 50, acked null,30']);
  heads[0] = EPOCH_SIZE + 4;
  expect(sample(10_130).map((text) => text.slice(0, 3))).toEqual(['2.4']);
  expect(sample(10_700)).toEqual([]);
});
