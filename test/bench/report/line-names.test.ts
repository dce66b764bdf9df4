/** A plot says which line, bar or cell is which, and draws no line across a missing value. */
import { describe, expect, test } from 'vitest';
import { rowMetric } from '../../../src/bench/analysis/metrics/row-metrics.ts';
import type { Parameter } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { type Chart, SIZES } from '../../../src/bench/report/charts/chart.ts';
import { lineNames } from '../../../src/bench/report/charts/line-names.ts';
import { plot } from '../../../src/bench/report/charts/plot.ts';
import type { Point } from '../../../src/bench/report/charts/point.ts';
import { chartsOf } from '../../../src/bench/report/document.ts';
import { documentOf } from '../../../src/bench/report/report.ts';
import type { SweptLab } from './bench-fixture.ts';
import { dataOf, titleText, valuesOf } from './chart-checks.ts';
import { makeRun, quorumSweep } from './run-fixture.ts';

const REPLAY = 'settings.recovery_min_apply_delay';

/** Returns the first chart of a step that sweeps the quorum for each value of a parameter. */
function chartOf(
  metrics: string[],
  parameter: Parameter,
  values: readonly string[],
  more: (value: string) => Partial<SweptLab> = () => ({}),
) {
  const labs = values.map((value) =>
    quorumSweep({ followers: 3, writes: 10, name: `sweep x=${value}`, values: ['1', '2', '3'], ...more(value) }),
  );
  const { input, result } = makeRun({ expectations: [], sweeps: labs });
  const sweeps = result.sweeps.map((each, index) => ({ ...each, sweep: { ...each.sweep, fixed: { [parameter]: values[index]! } } }));
  return chartsOf(documentOf({ ...input, result: { ...result, sweeps, metrics } }))[0]!;
}

const textsOf = (chart: Chart): unknown[] => valuesOf(chart.spec, 'text').map(({ text }) => text);

describe('names', () => {
  const line = (step: string, quorum: string, delay: string) => ({ label: `${step} ${quorum} ${delay}`, step, swept: { quorum, delay } });

  test.each([
    ['one parameter', [line('a', '1', '50'), line('a', '1', '1s')], { names: ['50', '1000'], title: 'delay, ms' }],
    ['two parameters', [line('a', '1', '50'), line('a', '2', '70')], { names: ['a 1 50', 'a 2 70'] }],
    ['a parameter and the step', [line('a', '1', '50'), line('b', '1', '70')], { names: ['a 1 50', 'b 1 70'] }],
    ['their engine', [{ label: 'kvctl' }, { label: 'Redis' }], { names: ['kvctl', 'Redis'] }],
  ])('of lines that differ in %s', (_, lines, names) => {
    expect(lineNames(lines)).toEqual(names);
  });

  test('of lines are whole values, below the name of their parameter', () => {
    const texts = textsOf(chartOf(['median'], REPLAY, ['0', '200ms']));
    expect(texts).toEqual(['recovery_min_apply_delay', expect.stringMatching(/^0: /), expect.stringMatching(/^200ms: /)]);
  });

  test('of bars are whole values, in a legend below the plot with the name of their parameter', () => {
    const spec = JSON.stringify(chartOf(['n'], REPLAY, ['0', '200ms']).spec);
    expect(spec).toMatch(/"domain":\["0","200ms"\].*"orient":"bottom".*"title":"recovery_min_apply_delay"/);
  });

  test('of single loads are values on the axis of their parameter', () => {
    const chart = chartOf(['median'], REPLAY, ['0', '200ms'], () => ({ values: ['1'] }));
    expect(dataOf(chart).map(({ x }) => x)).toEqual(['0', '200ms']);
    expect(JSON.stringify(chart.spec)).toContain('"title":["recovery_min_apply_delay"]');
  });
});

test.each([3, 9, 30])('with %i lines, each bar of a group has a colour of its own, which is that of the legend', (size) => {
  const curve = (line: string, measure: string, role: Point['role']): Point => ({ line, measure, role, x: 'a', found: { value: 1 } });
  const ofLine = (line: string): Point[] => [curve(line, 'mean', 'main'), curve(line, 'p90', 'minor'), curve(line, 'p99', 'minor')];
  const points = [...Array.from({ length: size }, (_, index) => ofLine(`${index}`)).flat(), curve('', 'model', 'model')];
  const spec = plot({ title: '', subtitle: [], metric: rowMetric('mean'), xAxis: { title: '' }, points }).draw(SIZES.file);
  const colors = dataOf({ spec }).map(({ color }) => color);
  expect(new Set(colors).size).toBe(points.length);
  expect(JSON.stringify(spec)).toContain(`"range":${JSON.stringify(colors)}`);
  expect(JSON.stringify(spec)).toMatch(/"mark":\{"type":"bar","size":[\d.]+,"xOffset"/);
});

test('no curve has a segment across a row without a value, and a point that is left alone stays visible', () => {
  const sweeps = [quorumSweep({ followers: 4, writes: 10, values: ['1', '2', '3', '4'], failShare: (quorum) => Number(quorum === 2) })];
  const [chart] = chartsOf(documentOf(makeRun({ sweeps }).input));
  const curves = Map.groupBy(
    dataOf(chart!).filter(({ y }) => y !== null),
    ({ measure }) => measure,
  );
  expect([...curves.keys()]).toEqual(['mean', 'median', 'p95', 'p99', 'model']);
  for (const curve of curves.values())
    expect(curve.map(({ x, piece, isAlone }) => `${x} in ${piece}${isAlone ? ' alone' : ''}`)).toEqual([
      '1 in 0 alone',
      '3 in 1',
      '4 in 1',
    ]);
  expect(JSON.stringify(chart!.spec)).toContain('{"field":"piece","type":"nominal"}');
});

test('a grid names both parameters, shows a loss as a percentage, and has a text in each cell', () => {
  const chart = chartOf(['failed'], 'loss', ['0', '0.3'], (loss) =>
    loss === '0' ? { values: ['1', '2'] } : { failShare: (k) => Number(k === 3) },
  );
  expect(titleText(chart)).toBe('Failed writes by loss and write quorum');
  expect(dataOf(chart).map(({ name, x, text }) => `${name} at ${x}: ${text}`)).toEqual([
    ...['0 % at 1: 0 of 10', '0 % at 2: 0 of 10'],
    ...['30 % at 1: 0 of 10', '30 % at 2: 0 of 10', '30 % at 3: 10 of 10'],
    '0 % at 3: -',
  ]);
});
