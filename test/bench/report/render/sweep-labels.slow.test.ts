/** Draws sweeps of every parameter, and reads their labels from the SVG. */
import { expect, test } from 'vitest';
import type { Chart } from '../../../../src/bench/report/charts/chart.ts';
import { chartsOf } from '../../../../src/bench/report/document.ts';
import { renderSvg } from '../../../../src/bench/report/render/chart.ts';
import { documentOf } from '../../../../src/bench/report/report.ts';
import { SWEEP_PARAMETERS, type SweepParameter } from '../../../../src/bench/scenario/schema.ts';
import { Prng } from '../../../../src/lib/prng.ts';
import { FIRST_SEED } from '../../../support/seeds.ts';
import { type Lab, makeSweep, type SweptLab } from '../bench-fixture.ts';
import { makeRun, quorumSweep, sweepCharts } from '../run-fixture.ts';
import { labelProblems, labelsOf } from './svg-labels.ts';

const STORES = ['sqlite', 'memory', 'postgres', 'mariadb', 'redis', 'etcd'];
const WRITES = 12;

const between = (prng: Prng, least: number, most: number): number => least + Math.floor(prng.next() * (most - least + 1));
const oneOf = <Item>(prng: Prng, items: readonly Item[]): Item => items[between(prng, 0, items.length - 1)]!;

/** Returns ascending whole numbers: evenly spaced, growing by a factor, or in clusters. */
function numbersOf(prng: Prng, size: number, first: number): number[] {
  const step = oneOf(prng, [1, 5, 250]);
  const next = oneOf(prng, [
    (last: number) => last + step,
    (last: number) => Math.ceil(last * 1e6 ** (1 / (size + 3))) + 1,
    (last: number) => last + oneOf(prng, [1, 1, 10, 1000]),
  ]);
  const numbers = [first];
  while (numbers.length < size) numbers.push(next(numbers.at(-1)!));
  return numbers;
}

const DELAYS: readonly ((ms: number) => string)[] = [
  (ms) => `${ms}`,
  (ms) => (ms % 2 === 0 ? `${ms}ms` : `${ms / 1000}s`),
  (ms) => `0-${ms}`,
  (ms) => `lognormal:${ms + 1},0.5`,
  (ms) => `n2=10,n3=10,n4=10,n5=10,n6=${ms}`,
];

function valuesOf(parameter: SweepParameter, size: number, prng: Prng): string[] {
  if (parameter === 'store') return STORES.slice(0, size);
  if (parameter === 'quorum' || parameter === 'followers') return Array.from({ length: size }, (_, index) => `${index + 1}`);
  if (parameter === 'failover') return numbersOf(prng, size, 200).map((ms) => `${ms}ms`);
  const numbers = numbersOf(prng, size, ['delay', 'loss', 'read_share', 'value_bytes'].includes(parameter) ? 0 : 1);
  if (parameter === 'delay') return numbers.map(oneOf(prng, DELAYS));
  const divisor = parameter === 'loss' || parameter === 'read_share' ? 10 ** `${numbers.at(-1)}`.length : 1;
  return numbers.map((number) => `${number / divisor}`);
}

/** The rows have equal or very different latencies, and in some sweeps they fail. */
function sweepOf(parameter: SweepParameter, size: number, prng: Prng): SweptLab {
  const values = valuesOf(parameter, size, prng);
  const followers = parameter === 'quorum' || parameter === 'followers' ? size : 5;
  const delays = oneOf(prng, [['50'], ['1', '2', '900'], ['0-10', '0-100', '0-1000']]);
  const failShares = oneOf(prng, [[0], [0, 0, 0.3, 1]]);
  const each = (value: string): Lab => {
    const failShare = oneOf(prng, failShares);
    return {
      writes: WRITES,
      followers: parameter === 'followers' ? Number(value) : followers,
      quorums: [parameter === 'quorum' ? Number(value) : 1],
      delay: parameter === 'delay' ? value : oneOf(prng, delays),
      failShare: () => failShare,
    };
  };
  return { parameter, values, followers, each };
}

async function problemsOf(pictures: readonly Pick<Chart, 'name' | 'spec'>[]): Promise<string[]> {
  const problems: string[] = [];
  for (const { name, spec } of pictures) problems.push(...labelProblems(await renderSvg(spec)).map((problem) => `${name}: ${problem}`));
  return problems;
}

/** All settings are drawn alike, so one of kvctl's store and one of a database stand for them. */
const PARAMETERS: readonly SweepParameter[] = [
  ...SWEEP_PARAMETERS.filter((parameter) => !parameter.startsWith('settings.')),
  'settings.QUORUM_TIMEOUT_MS',
  'settings.recovery_min_apply_delay',
];

test.each(PARAMETERS)('in sweeps of %s, no label overlaps another, is cut off, or is repeated', async (parameter) => {
  const prng = new Prng(FIRST_SEED).fork(parameter);
  for (const size of [between(prng, 2, 8), between(prng, 9, 30)]) {
    const lab = sweepOf(parameter, size, prng);
    const charts = chartsOf(documentOf(makeRun({ sweeps: [{ ...lab, name: 'sweep' }] }).input));
    // The overview has every panel, and the terminal names one of the others.
    const main = charts.filter(({ name }) => /^(overview|latency-vs-|changes-by-)/.test(name));
    expect(main.length).toBeGreaterThanOrEqual(2);
    const narrow = main.flatMap(({ onPage = [] }) => onPage);
    expect(await problemsOf([...main, oneOf(prng, narrow)]), lab.values.join(' ')).toEqual([]);
  }
});

test('the check finds labels that overlap, are cut off, or are repeated', () => {
  const tick = (x: number, text: string) => `<text transform="translate(${x},20)" font-size="10px">${text}</text>`;
  const ticks = [tick(0, '10'), tick(5, '20'), tick(40, '10'), tick(95, '30')];
  const svg = `<svg viewBox="0 0 100 50"><g class="role-axis-label">${ticks.join('')}</g></svg>`;
  expect(labelProblems(svg)).toEqual(['"20" overlaps "10"', '"10" is repeated', '"30" is cut off']);
});

async function mainSvgOf(values: readonly string[]): Promise<string> {
  const { result } = makeSweep({ parameter: 'delay', values, each: (delay) => ({ delay, writes: WRITES }) });
  return renderSvg(sweepCharts(result, [])[0]!.spec);
}

function horizontalLabels(svg: string): string[] {
  const ticks = labelsOf(svg).filter(({ axis }) => axis !== null);
  const lowest = ticks.reduce((a, b) => (a.corners[2]![1] > b.corners[2]![1] ? a : b));
  return ticks.filter(({ axis }) => axis === lowest.axis).map(({ text }) => text);
}

test.each([
  ['0 1 5 10 50 100 1000', '0 1 5 10 50 100 1,000', '; logarithmic axis'],
  ['1 2 1000 1001', '1 2 1,000 1,001', '; not to scale'],
  ['100ms 1s 10ms', '10 100 1,000', '; logarithmic axis'],
  ['0 0.5 1 2', '0 0.5 1 2', ''],
  ['1 5 10 15 20 25', '1 5 10 15 20 25', ''],
  ['0-1s 0-10ms', '0-1000 0-10', ''],
])('the delays %s are shown as %s%s', async (values, labels, remark) => {
  const svg = await mainSvgOf(values.split(' '));
  expect(horizontalLabels(svg).join(' ')).toBe(labels);
  expect(svg).toContain(`>simulated delay of replication, ms${remark}<`);
  expect(svg).not.toMatch(/\dm?s ms/);
});

test.each([2, 30])('%i lines whose long names differ at their ends get distinct labels', async (size) => {
  const sweeps = Array.from({ length: size }, (_, index) =>
    quorumSweep({ name: `with-the-slow-follower-in-the-far-region-${index}`, values: ['1', '2'], writes: WRITES }),
  );
  const situations = chartsOf(documentOf(makeRun({ sweeps }).input)).find(({ name }) => name === 'latency-vs-quorum')!;
  const names = labelsOf(await renderSvg(situations.spec)).flatMap(({ text }) => /^(with.*): /.exec(text)?.[1] ?? []);
  expect(new Set(names).size).toBe(size);
  expect(await problemsOf([situations, situations.onPage!])).toEqual([]);
});

test.each([
  ['end apart', (quorum: string, index: number) => `${(index + 1) * Number(quorum) * 50}`],
  ['meet at their ends', (quorum: string, index: number) => (quorum === '1' ? `${100 * (index + 1)}` : '20')],
  ['fall to their ends', (quorum: string, index: number) => `${quorum === '1' ? 900 : 60 * (index + 1)}`],
])('a long title of the names of lines that %s overlaps no label, and does not widen the chart', async (_, delayOf) => {
  const labs = [0, 1, 2].map((index) => {
    const each = (quorum: string): Lab => ({ writes: WRITES, quorums: [Number(quorum)], delay: delayOf(quorum, index) });
    return quorumSweep({ name: `sweep x=${index}`, values: ['1', '2'], each });
  });
  const { input, result } = makeRun({ sweeps: labs });
  const fixedAt = (index: number) => ({ 'settings.rpl_semi_sync_master_timeout': `${index + 1}s` });
  const sweeps = result.sweeps.map((each, index) => ({ ...each, sweep: { ...each.sweep, fixed: fixedAt(index) } }));
  const [chart] = chartsOf(documentOf({ ...input, result: { ...result, sweeps, metrics: ['median'] } }));
  expect(await problemsOf([chart!, chart!.large!, chart!.onPage!])).toEqual([]);
  const svg = await renderSvg(chart!.large!.spec);
  expect(labelsOf(svg).filter(({ text }) => text === 'rpl_semi_sync_master_timeout')).toHaveLength(1);
  expect(Number(/ width="(\d+)"/.exec(svg)?.[1])).toBeLessThan(620);
});
