/** What holds for all charts. chart-points.test.ts compares their points with the results. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { withLoads } from '../../../src/bench/analysis/loads.ts';
import { STALE_SHARE } from '../../../src/bench/analysis/metrics/step-metrics.ts';
import type { RunEvent, StaleReads } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { assignLanes, type Span } from '../../../src/bench/report/charts/event-lanes.ts';
import { spreadLabels } from '../../../src/bench/report/charts/labels.ts';
import { staleCurvesChart } from '../../../src/bench/report/charts/stale-charts.ts';
import { thinOut } from '../../../src/bench/report/charts/thin-out.ts';
import { timeChart } from '../../../src/bench/report/loads/timelines.ts';
import { CHARTS, chartsOfLab } from './chart-cases.ts';
import { expectNamed, expectSelfContained, expectValid, stripsOf, titleText, valuesOf } from './chart-checks.ts';
import { eventOf, makeRun, makeStale, quorumSweep, type Story, singleLoad, stepOf } from './run-fixture.ts';

test.each(CHARTS)(
  '%s: every chart is a valid vega-lite specification with its data inside, a name, a title and a description',
  (_, chartsOfCase) => {
    const charts = chartsOfCase();
    for (const chart of charts) {
      expectValid(chart);
      expectSelfContained(chart);
    }
    expectNamed(charts);
  },
);

test('a long list of delays takes a second line of small print, and does not widen the picture', () => {
  const delay = 'n2=0.5,n3=lognormal:100,0.5,n4=lognormal:120,0.5,n5=lognormal:350,0.5,n6=lognormal:800,0.5';
  for (const { spec } of chartsOfLab({ delay })) {
    const { subtitle } = spec['title'] as { subtitle: string | string[] };
    for (const line of [subtitle].flat()) expect(line.length).toBeLessThan(135);
    expect([subtitle].flat().join(' ')).toContain('n6=lognormal:800,0.5 ms · sqlite');
  }
});

describe('labels', () => {
  const positions = fc.array(fc.double({ min: 0, max: 100, noNaN: true }), { minLength: 1, maxLength: 12 });

  test('keep their order and their distance, and stay within the axis', async () => {
    await fc.assert(
      fc.property(positions, (values) => {
        const gap = 5;
        const placed = spreadLabels(values, gap, 100);
        const order = values.map((value, i) => ({ value, at: placed[i]! })).sort((a, b) => a.value - b.value || a.at - b.at);
        for (let i = 1; i < order.length; i++) expect(order[i]!.at - order[i - 1]!.at).toBeGreaterThanOrEqual(gap - 1e-9);
        expect(Math.min(...placed)).toBeGreaterThanOrEqual(-1e-9);
        expect(Math.max(...placed)).toBeLessThanOrEqual(100 + 1e-9);
      }),
    );
  });

  test('stay at their points where there is room, and part evenly where there is none', () => {
    expect(spreadLabels([10, 50, 90], 5, 100)).toEqual([10, 50, 90]);
    expect(spreadLabels([50, 50], 10, 100)).toEqual([45, 55]);
    expect(spreadLabels([100, 99], 10, 100)).toEqual([100, 90]);
  });
});

describe('the time chart', () => {
  const timeOf = (story: Story) => {
    const { result, input } = makeRun(story);
    return timeChart(withLoads(result), input.requests)!;
  };

  test('says how many failed, and draws a fault from the beginning of its action until its repair is done', () => {
    const down = singleLoad('load', { failShare: () => 1, writes: 10 });
    const marks: RunEvent[] = [
      { ...eventOf('kill', 'kill n6', 700, 3000), began_ms: 200 },
      { ...eventOf('restart', 'restart n6', 3000), began_ms: 2000 },
    ];
    const { spec } = timeOf({ sweeps: [down, singleLoad('up')], marks });
    expect(spec['title']).toMatchObject({ text: ['10 of 110 writes failed'] });
    expect(JSON.stringify(spec)).toContain('{"s":0.2,"to":3,');
  });

  test('names each kind of fault if the marks are too many for their whole texts', () => {
    const kills = Array.from({ length: 10 }, (_, i) => eventOf('kill', `kill n${i}`, 100 + i, 900));
    const marks = [
      ...kills,
      eventOf('pause', 'pause n6', 200, 500),
      eventOf('resume', 'resume n6', 500),
      eventOf('restart', 'restart n2', 700),
    ];
    const labels = valuesOf(stripsOf(timeOf({ sweeps: [singleLoad('up')], marks }))[0]!, 'text').map(({ text }) => text);
    expect(new Set(labels)).toEqual(new Set(['', 'kill', 'pause', 'n6', 'restart', 'n2', 'up quorum=3']));
  });

  test('names each load by its row, however short it is, and has no band for what prepares a row', () => {
    const steps = ['undo', 'cluster', 'wait'].map((kind, index) => stepOf(kind, kind, 100_000 * (index + 1), 100_000 * (index + 2)));
    const strip = stripsOf(timeOf({ sweeps: [quorumSweep({ name: 'sweep', writes: 10 })], steps }))[0]!;
    const labels = valuesOf(strip, 'text');
    expect(labels.map(({ text }) => text)).toEqual([...[1, 2, 3, 4, 5].map((quorum) => `sweep quorum=${quorum}`), 'wait']);
    expect(new Set(labels.map(({ top }) => top)).size).toBe(6);
    expect(valuesOf(strip, 'rect')).toHaveLength(6);
  });

  test('says when its axis is logarithmic', () => {
    const { result, input } = makeRun({ sweeps: [singleLoad('load')] });
    const withOutlier = input.requests.with(0, { ...input.requests[0]!, latency_ms: 100_000 });
    expect(JSON.stringify(timeChart(withLoads(result), withOutlier))).toContain('Latency of each write, ms; logarithmic axis');
    expect(JSON.stringify(timeChart(withLoads(result), input.requests))).not.toContain('logarithmic');
  });

  test('ten thousand requests are thinned, no outlier is lost, and the picture says so', () => {
    const { result, input } = makeRun({ sweeps: [singleLoad('load', { writes: 10_000, concurrency: 50, delay: '0-100' })] });
    const outlier = { ...input.requests[5_000]!, latency_ms: 400 };
    const { spec } = timeChart(withLoads(result), input.requests.with(5_000, outlier))!;
    const shown = valuesOf(stripsOf({ spec })[0]!, 'point');
    expect(shown.length).toBeGreaterThan(500);
    expect(shown.length).toBeLessThanOrEqual(2_500);
    expect(shown).toContainEqual(expect.objectContaining({ s: outlier.at_ms / 1000, ms: 400 }));
    expect((spec['title'] as { subtitle: string[] }).subtitle.join(' ')).toContain('Of points that cover each other, one is drawn');
  });
});

describe('lanes', () => {
  const span = fc.record({
    from: fc.integer({ min: 0, max: 800 }),
    lasts: fc.integer({ min: 0, max: 400 }),
    labelWidth: fc.integer({ min: 5, max: 150 }),
  });
  const spans = fc
    .array(span, { maxLength: 60 })
    .map((all): Span[] =>
      all.map(({ from, lasts, labelWidth }) => ({ from, to: from + lasts, labelWidth })).sort((a, b) => a.from - b.from),
    );

  test('keep bars and labels of one lane apart, and labels within the plot', async () => {
    await fc.assert(
      fc.property(spans, (all) => {
        const placed = assignLanes(all, 800, 8);
        const extents = all.map((each, i) => ({
          lane: placed[i]!.lane,
          from: Math.min(each.from, placed[i]!.labelFrom),
          to: Math.max(each.to, placed[i]!.labelFrom + each.labelWidth),
        }));
        for (const [i, one] of extents.entries()) {
          if (one.lane === null) continue;
          expect(placed[i]!.labelFrom).toBeGreaterThanOrEqual(0);
          expect(placed[i]!.labelFrom + all[i]!.labelWidth).toBeLessThanOrEqual(Math.max(800, all[i]!.from));
          for (const other of extents.slice(i + 1)) {
            if (other.lane === one.lane) expect(Math.max(one.from, other.from)).toBeGreaterThan(Math.min(one.to, other.to));
          }
        }
      }),
    );
  });

  test('are as few as can be, and what has none is told', () => {
    const at = (from: number): Span => ({ from, to: from, labelWidth: 20 });
    expect(assignLanes([at(0), at(100), at(200)], 800, 5).map(({ lane }) => lane)).toEqual([0, 0, 0]);
    expect(assignLanes([at(0), at(1), at(2)], 800, 2).map(({ lane }) => lane)).toEqual([0, 1, null]);
  });
});

describe('thinning', () => {
  const points = fc.array(fc.tuple(fc.double({ min: 0, max: 800, noNaN: true }), fc.double({ min: 0, max: 300, noNaN: true })), {
    minLength: 1,
    maxLength: 400,
  });

  test('drops only what lies near to what is drawn, and is the same every time', async () => {
    await fc.assert(
      fc.property(points, (all) => {
        const kept = thinOut(all, (point) => point, 50);
        expect(thinOut(all, (point) => point, 50)).toEqual(kept);
        for (const [x, y] of all) {
          const nearest = Math.min(...kept.map(([a, b]) => Math.hypot(a - x, b - y)));
          // The limit is the diagonal of the coarsest cell, plus those of the finer cells before it.
          expect(nearest).toBeLessThan(2 * 48 * Math.SQRT2);
        }
      }),
    );
  });
});

test('the title of stale reads is the finding', () => {
  const titleOf = (reads: StaleReads) => titleText(staleCurvesChart('', [{ reads, label: '' }], { metric: STALE_SHARE, cluster: '' })!);
  expect(titleOf(makeStale({ quorum: 5 }).stale)).toBe('No read at a follower missed the write');
  expect(titleOf(makeStale({ afterMs: [0, 10] }).stale)).toMatch(/right after its ack, and still \d+ % after 10\.0 ms$/);
});

test('an unreplicated write is told apart from another failed write', () => {
  const { result, input } = makeRun();
  const failed = { ...input.requests[0]!, ok: false };
  const chart = timeChart(withLoads(result), [
    { ...failed, at_ms: 1000 },
    { ...failed, at_ms: 2000, isUnreplicated: true },
  ])!;
  expect(valuesOf(stripsOf(chart)[0]!, 'point')).toMatchObject([
    { s: 1, series: 'failed' },
    { s: 2, series: 'unreplicated' },
  ]);
  expect(chart.alt).toContain('All 2 writes failed, 1 of them unreplicated');
});

test('the description of a chart with a single failed write does not speak of all writes', () => {
  const { result, input } = makeRun();
  const { alt } = timeChart(withLoads(result), [{ ...input.requests[0]!, ok: false, isUnreplicated: true }])!;
  expect(alt).toContain('The write failed, unreplicated');
});
