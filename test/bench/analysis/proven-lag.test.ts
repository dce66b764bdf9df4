import { expect, test } from 'vitest';
import { greatestLag, lagBound, lagInPart, peakLags } from '../../../src/bench/analysis/followers/lag.ts';
import { type LagPoll, provenLag } from '../../../src/bench/analysis/followers/proven-lag.ts';

/** The second phase lies between two polls. */
const STARTS_MS = [0, 2_020, 2_060];
const POLLS_MS = [1_900, 2_000, 2_100, 2_200];

/** A write at 0 ms, which n2 confirms after 30 ms. */
function lagByPhase(lagOfN3: (atMs: number) => Omit<LagPoll, 'node' | 'atMs'>, coversLoad = true) {
  const polls = POLLS_MS.flatMap((atMs) => [
    { node: 'n2', atMs, lagMs: 0 },
    { node: 'n3', atMs, ...lagOfN3(atMs) },
  ]);
  const writes = [
    { node: 'n2', writtenMs: 0, confirmedMs: 30 },
    { node: 'n3', writtenMs: 0, confirmedMs: null },
  ];
  const samples = provenLag({ polls, pollMs: 100, missedByReads: [], traced: { writes, coversLoad }, writes: [], startsMs: STARTS_MS });
  return STARTS_MS.map((_, phase) => {
    const peak = greatestLag(peakLags(lagInPart(samples, STARTS_MS, phase)));
    return `${lagBound(peak) === null ? '' : '≥'}${peak?.max_ms}`;
  });
}

test('a follower that stays behind has its exact lag at the end of each phase, also in one without a poll', () => {
  expect(lagByPhase((atMs) => ({ lagMs: atMs }))).toEqual(['2019', '2059', '2200']);
});

test('the lag is a lower bound if the follower caught up between two polls without a confirmation', () => {
  expect(lagByPhase((atMs) => ({ lagMs: atMs <= 2_100 ? atMs : 0 }))).toEqual(['≥2019', '≥2059', '≥2100']);
});

test('the lag is a lower bound if the last poll shows only a later write as missing', () => {
  expect(lagByPhase((atMs) => ({ lagMs: atMs <= 2_100 ? atMs : 50 }))).toEqual(['≥2019', '≥2059', '≥2100']);
});

test('the lag is a lower bound if the trace lacks writes of the load', () => {
  expect(lagByPhase((atMs) => ({ lagMs: atMs }), false)).toEqual(['≥2019', '≥2059', '≥2200']);
});
