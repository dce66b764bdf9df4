/** The headline, the optional columns and the first plot of a scenario follow from the figures that differ between its rows. */
import { expect, test } from 'vitest';
import { addAwayFollowers } from '../../../src/bench/analysis/followers/away-followers.ts';
import type { LoadLosses, Mark, Parameter, Row } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { chartsOf } from '../../../src/bench/report/document.ts';
import { screenMarkdown } from '../../../src/bench/report/formats/markdown.ts';
import { documentOf } from '../../../src/bench/report/report.ts';
import { type Lab, makeSweep, type SweptLab } from './bench-fixture.ts';
import { makeBenchRun, makeRun, makeStale, markOf, quorumSweep, type Story, singleLoad } from './run-fixture.ts';

interface Shown {
  readonly headline: string;
  readonly screen: string;
  readonly plot: string;
  /** The specification of the plot, as JSON. */
  readonly drawn: string;
  readonly files: readonly string[];
  /** By name: the specification of each chart, as JSON. */
  readonly charts: ReadonlyMap<string, string>;
}

function shown(story: Story): Shown {
  const { input } = makeRun({ expectations: [], ...story });
  const document = documentOf({ ...input, result: addAwayFollowers(input.result) });
  const charts = chartsOf(document);
  return {
    headline: `${document.headline.text} ${document.headline.reason}`.trim(),
    screen: screenMarkdown(document, false),
    plot: charts[0]?.name ?? '',
    drawn: JSON.stringify(charts[0]?.spec),
    files: charts.map(({ name }) => name),
    charts: new Map(charts.map(({ name, spec }) => [name, JSON.stringify(spec)])),
  };
}

/** Each write takes 100 ms and a little overhead, unless `each` says otherwise. */
function sweep(
  parameter: Parameter,
  values: readonly (number | string)[],
  each: (value: string) => Lab = () => ({}),
  more: Partial<SweptLab> = {},
): SweptLab {
  const base = { followers: 2, delay: '100', writes: 60 };
  return {
    ...base,
    name: 'sweep',
    parameter,
    values: values.map(String),
    each: (value) => ({ ...base, quorums: [1], ...each(value) }),
    ...more,
  };
}

function withLag(lagMs: (row: Row) => number): Pick<Lab, 'override'> {
  return { override: (row) => ({ lag: [{ node: 'n3', max_ms: lagMs(row), has_gaps: false }] }) };
}

/** Gives the rows these means, each with a 95 % interval of this half width. */
function withMeans(means: Readonly<Record<string, number>>, halfMs: number, overheadMs = 1): Pick<Lab, 'override'> {
  return {
    override: ({ value }) => {
      const mean = means[value] as number;
      return { avg_latency_ms: mean, ci95_ms: [mean - halfMs, mean + halfMs], overhead_ms: { mean: overheadMs, p99: overheadMs } };
    },
  };
}

test('more clients raise the throughput, and leave the latency as it is', () => {
  const { headline, plot, drawn, files } = shown({
    sweeps: [sweep('concurrency', [10, 1, 5], (value) => ({ concurrency: Number(value) }))],
  });
  expect(headline).toMatch(
    /^The throughput rises from 9\.\d+ writes\/s at concurrency 1 to 9\d\.\d writes\/s at concurrency 10\. The mean latency (?:stays between|is) 10\d ms/,
  );
  expect(plot).toBe('changes-by-concurrency');
  expect(drawn).toContain('Throughput and latency by concurrency');
  expect(files).toEqual(expect.arrayContaining(['latency-vs-concurrency', 'throughput']));
  expect(new Set(files).size).toBe(files.length);
});

test('the throughput of a fixed number of clients only mirrors the latency', () => {
  const { headline, plot } = shown({ sweeps: [sweep('delay', [50, 500], (delay) => ({ delay }))] });
  expect(headline).toMatch(/^The mean latency rises from 5\d\.\d ms at delay 50 ms to 50\d ms at delay 500 ms\.$/);
  expect(plot).toBe('latency-vs-delay');
});

test('a lag that differs gets the headline, a column and a panel; an equal one gets none of them', () => {
  const lossSweep = (highMs: number) =>
    sweep(
      'loss',
      [0, 0.5],
      undefined,
      withLag(({ value }) => (value === '0' ? 110 : highMs)),
    );
  const differing = shown({ sweeps: [lossSweep(2500)] });
  expect(differing.headline).toMatch(/^The greatest lag rises from 110 ms at loss 0 to 2\.5 s at loss 0\.5\. The mean latency /);
  expect(differing.screen).toContain('| max lag |');
  expect(differing.drawn).toContain('Lag and latency by loss');
  const equal = shown({ sweeps: [lossSweep(150)] });
  expect(equal.headline).toBe('The mean latency is 102 ms in both loads.');
  expect(equal.screen + equal.drawn).not.toMatch(/\blag\b/i);
});

test.each([
  [{ 1: 100, 2: 108, 3: 104 }, 1, 1, 'stays between 100 ms and 108 ms in the 3 loads.'],
  [{ 1: 100, 2: 130, 3: 140 }, 30, 1, 'varies between 100 ms and 140 ms in the 3 loads, which may be noise.'],
  [{ 1: 100, 2: 130, 3: 170 }, 5, 1, 'rises from 100 ms at 1 key to 170 ms at 3 keys.'],
  [{ 1: 117, 2: 108, 3: 100 }, 1, 1, 'falls from 117 ms at 1 key to 100 ms at 3 keys.'],
  [{ 1: 100, 2: 130, 3: 140 }, 5, 1, 'is 100 ms at 1 key, and 130 to 140 ms at 2 and 3 keys.'],
  [{ 1: 140, 2: 143, 3: 100 }, 5, 1, 'is 140 to 143 ms at 1 and 2 keys, and 100 ms at 3 keys.'],
  [{ 1: 100, 2: 300, 3: 140 }, 5, 1, 'is 100 ms at 1 key, 300 ms at 2 keys, and 140 ms at 3 keys.'],
  [{ 1: 5, 2: 6, 3: 8 }, 0.1, 8, 'varies between 5.00 ms and 8.00 ms in the 3 loads, which may be noise.'],
])('of the means %o ± %d ms, with an overhead of %d ms, the latency %s', (means, halfMs, overheadMs, text) => {
  const { headline } = shown({ sweeps: [sweep('keys', [1, 2, 3], undefined, withMeans(means, halfMs, overheadMs))] });
  expect(headline).toBe(`The mean latency ${text}`);
});

test('of three figures that differ, the headline names two, and the table has all', () => {
  const each = (value: string): Lab => ({ concurrency: Number(value), delay: value === '1' ? '100' : '200' });
  const { headline, screen } = shown({
    sweeps: [
      sweep(
        'concurrency',
        [1, 10],
        each,
        withLag(({ value }) => 100 * Number(value)),
      ),
    ],
  });
  expect(headline).toMatch(/^The throughput rises .*\. The mean latency rises [^.]*\.$/);
  expect(screen).toContain('| max lag |');
});

test('clients that read more make more requests', () => {
  const { headline, screen } = shown({ sweeps: [sweep('read_share', [0.1, 0.8], (value) => ({ readShare: Number(value) }))] });
  expect(headline).toMatch(
    /^The throughput rises from [\d.]+ requests\/s at read fraction 0\.1 to \d+ requests\/s at read fraction 0\.8\./,
  );
  expect(screen).toContain('| requests/s |');
});

test('loads that differ in their clients and in their reads keep the column of the writes per second', () => {
  const { screen } = shown({ sweeps: [singleLoad('a', { concurrency: 1 }), singleLoad('b', { concurrency: 5, readShare: 0.5 })] });
  expect(screen).toContain('| writes/s |');
});

test('two loads that differ in two conditions are both named', () => {
  const sweeps = [singleLoad('before', { delay: '100' }), singleLoad('after', { delay: '800', keys: 50 })];
  const { headline, plot } = shown({ sweeps });
  expect(headline).toMatch(/^The mean latency rises from 10\d ms in "before" to 80\d ms in "after"\.$/);
  expect(plot).toBe('latency-by-load');
});

test.each<[string, string[], Lab, string]>([
  ['one event', ['kill n6'], { down: ['n6'] }, ' after "kill n6"'],
  ['two events', ['kill n6', 'kill n5'], { down: ['n5', 'n6'] }, ''],
  ['an event and more clients', ['kill n6'], { down: ['n6'], concurrency: 11 }, ''],
])('a change between two loads that differ in %s', (_, events, conditions, ending) => {
  const delay = '100,n4=800,n5=800';
  const sweeps = [singleLoad('before', { delay }), singleLoad('after', { delay, ...conditions })];
  const atMs = makeRun({ sweeps }).result.sweeps[0]!.results[0]!.ended_ms + 1;
  const { headline } = shown({ sweeps, marks: events.map((text) => markOf('kill', text, atMs, 1e9)) });
  expect(headline).toContain(`The mean latency rises from 102 ms in "before" to 802 ms in "after"${ending}.`);
});

test('two single loads are not compared across a sweep', () => {
  const sweeps = [singleLoad('before', { delay: '100' }), sweep('keys', [1, 2]), singleLoad('after', { delay: '800' })];
  expect(shown({ sweeps }).headline).toBe('In "sweep", the mean latency is 102 ms in both loads.');
});

test('a sweep in which nothing differs does not take the headline from one in which something does', () => {
  const sweeps = [sweep('keys', [1, 2]), sweep('delay', [50, 500], (delay) => ({ delay }), { name: 'delays' })];
  expect(shown({ sweeps })).toMatchObject({
    headline: expect.stringMatching(/^In "delays", the mean latency rises/),
    plot: 'delays-latency-vs-delay',
  });
});

test('two steps that sweep the same parameter are compared with each other', () => {
  const step = (name: string, delay: string) => sweep('keys', [1, 2], () => ({ delay }), { name });
  const { headline, plot } = shown({ sweeps: [step('near', '100'), step('far', '800')] });
  expect(headline).toBe('At 1 key, the mean latency rises from 102 ms in "near" to 802 ms in "far". It also changes at 2 keys.');
  expect(plot).toBe('latency-by-keys');
});

test('failed writes come first, and their mean keeps its mark in the headline, the table and the plot', () => {
  const each = (delay: string): Lab => ({ delay, timeoutMs: 600 });
  const { headline, screen, drawn } = shown({ sweeps: [sweep('delay', ['100', '300-1500'], each)] });
  expect(headline).toMatch(
    /^The percentage of failed writes is 0 of 60 .*\. The mean latency is .*, and \d+ ms \(\?\) at delay 300-1500 ms\.$/,
  );
  expect(screen).toMatch(/\| 300-1500 \| 36 \| \d+\? \|/);
  expect(drawn).toMatch(/Failed writes and latency by delay.*"text":"\d+\?"/);
});

test('a plot with a line for each sweep marks the rows in which some writes failed', () => {
  const step = (name: string, failShare: number) =>
    sweep('quorum', [1, 2], (k) => ({ quorums: [Number(k)], failShare: () => failShare }), { name });
  expect(shown({ sweeps: [step('a', 0), step('b', 0.3)] }).drawn).toMatch(/× writes failed.*"text":"b: \d+ ms\?"/);
});

const FOR_EVER = { at_ms: 0, until_ms: 1e9 };

test.each<[Pick<Mark, 'kind' | 'nodes' | 'groups'> & Partial<Mark>, string]>([
  [{ kind: 'kill', nodes: ['n3'] }, ' (n3, down)'],
  [{ kind: 'pause', nodes: ['n3'] }, ' (n3, paused)'],
  [{ kind: 'kill', nodes: ['n2'] }, ''],
  [{ kind: 'kill', nodes: ['n3'], until_ms: 1 }, ''],
  [{ kind: 'partition', nodes: ['n3'], groups: ['n3'] }, ' (n3, cut off)'],
  [{ kind: 'partition', nodes: ['n1', 'n2'], groups: ['n1,n2'] }, ' (n3, cut off)'],
  [{ kind: 'partition', nodes: ['n1', 'n3'], groups: ['n1,n3'] }, ''],
  [{ kind: 'partition', nodes: ['n1', 'n3'], groups: ['n1', 'n3'] }, ' (n3, cut off)'],
  [{ kind: 'partition', nodes: ['n2', 'n3'], groups: ['n2', 'n3'] }, ''],
])('after %o, the lag of n3 is followed by "%s"', (fault, owner) => {
  const sweeps = [
    sweep(
      'keys',
      [1, 2],
      undefined,
      withLag(({ value }) => 2000 * Number(value)),
    ),
  ];
  const { headline, screen, drawn } = shown({ sweeps, marks: [{ text: fault.kind, ...FOR_EVER, ...fault }] });
  const note = /The lags of 2\.0 s and 4\.0 s are those of (n3), which was (.*)\./.exec(screen);
  expect(note === null ? '' : ` (${note[1]}, ${note[2]})`).toBe(owner);
  // The lag of a follower that is away in both rows grows with the time, and not with the keys.
  expect([headline.includes('to 4.0 s at 2 keys.'), /\blag\b/i.test(headline + drawn)]).toEqual([owner === '', owner === '']);
});

test('the lag of a follower that is down in only one row is only in the table, too', () => {
  const lags = withLag(({ value }) => (value === '1' ? 2000 : 100));
  const sweeps = [sweep('keys', [1, 2], undefined, lags)];
  const untilMs = makeRun({ sweeps }).result.sweeps[0]?.results[0]?.ended_ms as number;
  const { headline, screen } = shown({ sweeps, marks: [{ text: 'kill', kind: 'kill', nodes: ['n3'], at_ms: 0, until_ms: untilMs }] });
  expect(headline).not.toContain('lag');
  expect(screen).toContain('| 2.0 s |');
});

test('a figure that only one row has is not called equal', () => {
  const each = (value: string): Lab => ({ readShare: Number(value), rate: 20 });
  expect(shown({ sweeps: [sweep('read_share', [0, 1], each)] }).headline).toMatch(/^The mean latency of a write is /);
});

test('the marks of failed writes keep their words at the left end of an axis, and have a legend', () => {
  const { charts } = shown({ sweeps: [sweep('delay', [100, 200], (delay) => ({ delay, failShare: () => 0.5 }))] });
  const drawn = charts.get('latency-vs-delay') ?? '';
  expect(drawn.match(/"text":"× \d+ failed"/g)).toHaveLength(2);
  expect(drawn).toContain('× writes failed');
  expect(charts.get('model')).toContain('× writes failed');
});

test('the mean of a load with actions is marked in the plot if it omits writes that timed out, and its first phase is not', () => {
  const late = sweep('delay', ['100', '300-1500'], (delay) => ({ delay, timeoutMs: 600 }));
  const rows = makeRun({ sweeps: [late] }).result.sweeps[0]?.results ?? [];
  const marks = rows.map(
    ({ began_ms: beganMs, ended_ms: endedMs }): Mark => ({
      text: 'pause n3',
      kind: 'pause',
      nodes: ['n3'],
      at_ms: beganMs + 1,
      until_ms: endedMs,
    }),
  );
  const { charts, screen } = shown({ sweeps: [late], marks });
  expect(screen).toMatch(/\| sweep \| 300-1500 \|.*\| \d+ \|\n/);
  expect(charts.get('latency-vs-delay')).toMatch(/"text":"mean \d+\?"/);
});

test('a benchmark of the size of the cluster follows the same rules', () => {
  const { input } = makeBenchRun();
  const { result } = makeSweep(sweep('followers', [2, 4], (value) => ({ followers: Number(value) }), { name: 'bench' }));
  const { headline } = documentOf({ ...input, result: { ...input.result, sweeps: [result], parity: [] } });
  expect(headline.text).toBe('The mean latency is 102 ms in both loads.');
});

test('the caption of several stores names the delay of each, and the store of kvctl', () => {
  const step = (name: string, lab: Lab) => sweep('quorum', [1, 2], (k) => ({ ...lab, quorums: [Number(k)] }), { name });
  const { drawn } = shown({ comparesEngines: true, sweeps: [step('kvctl', {}), step('Redis', { store: 'redis', delay: '50' })] });
  expect(drawn).toMatch(/delay 100 ms on kvctl.*delay 50 ms on Redis.*kvctl \(\w+\)/);
});

test('harmless stale reads take neither the headline nor the plot from a sweep, and harmful ones take both', () => {
  const sweeps = [sweep('delay', [50, 500], (delay) => ({ delay }))];
  const harmless = shown({ sweeps, staleReads: [makeStale({ quorum: 5 }).stale] });
  expect(harmless).toMatchObject({ headline: expect.stringMatching(/^In "sweep", the mean latency rises/), plot: 'latency-vs-delay' });
  const harmful = shown({ sweeps, staleReads: [makeStale().stale] });
  expect(harmful).toMatchObject({ headline: expect.stringMatching(/^In "stale-1", the percentage of stale/), plot: 'stale-1-stale-reads' });
});

test('the plot shows the sweep of the headline, and not the timeline of a harmless crash', () => {
  const sweeps = [quorumSweep({ values: ['1', '3'] }), singleLoad('crash')];
  const crash = makeRun({ sweeps }).result.sweeps[1]!.results[0]!;
  const kill = { kind: 'kill', text: 'kill n6', nodes: ['n6'], at_ms: crash.began_ms + 400, until_ms: crash.ended_ms };
  const { headline, plot, files } = shown({ sweeps, marks: [kill] });
  expect(headline).toMatch(/^The mean latency rises from .* at quorum 1 to .* at quorum 3/);
  expect(plot).toBe('latency-vs-quorum');
  expect(files).toContain('timeline');
});

test('a lone load with failed writes gets the plot, although a sweep has a chart', () => {
  const { headline, plot } = shown({ sweeps: [quorumSweep(), singleLoad('after', { writes: 10, failShare: () => 1 })] });
  expect([headline, plot]).toEqual(['In "after", 10 of 10 writes failed.', 'timeline']);
});

test('the reads of several rows of a stale-reads step are added up only with their time', () => {
  const staleReads = ['a', 'b'].map((name) => ({ ...makeStale({ name }).stale, step: 'reads' }));
  expect(shown({ sweeps: [], staleReads }).headline).toBe('190 of 240 reads were stale after 0 ms.');
});

test('a harmless stale-reads step does not take the headline from two single loads', () => {
  const sweeps = [singleLoad('near', { delay: '100' }), singleLoad('far', { delay: '600' })];
  expect(shown({ sweeps, staleReads: [makeStale({ quorum: 5 }).stale] }).headline).toMatch(/^The mean latency rises/);
});

test('the chart of what changed keeps its file if the headline is about another step, or leaves out a lag', () => {
  const clients = sweep('concurrency', [1, 10], (value) => ({ concurrency: Number(value) }));
  expect(shown({ sweeps: [clients], staleReads: [makeStale().stale] }).files).toContain('changes-by-concurrency');
  const sweeps = [
    sweep(
      'keys',
      [1, 2],
      undefined,
      withLag(({ value }) => (value === '1' ? 2000 : 100)),
    ),
  ];
  const untilMs = makeRun({ sweeps }).result.sweeps[0]?.results[0]?.ended_ms as number;
  const marks = [{ text: 'kill', kind: 'kill', nodes: ['n3'], at_ms: 0, until_ms: untilMs }];
  expect(shown({ sweeps, marks }).files).toContain('changes-by-keys');
});

test.each([
  ['bars', ['sweep']],
  ['lines', ['first', 'second']],
])('a lower bound of lost writes is "at least" in a chart with %s', (_kind, names) => {
  const none = { lost: 0, is_exact: true };
  const override = ({ value }: Row) => ({
    lost_writes: { own: { lost: value === '1' ? 0 : 40, is_exact: false }, later: none, of_earlier_rows: none },
  });
  const { charts } = shown({ sweeps: names.map((name) => sweep('keys', [1, 5], undefined, { name, override })) });
  const drawn = [...charts.values()].filter((spec) => spec.includes('Lost acknowledged writes')).join();
  expect(drawn).toContain('≥40');
  expect(drawn).not.toMatch(/(> ?|more than )4?0|ended first/);
});

test('each steady sweep and the single loads have their chart of the changes, whatever they measured', () => {
  const sweeps = [
    singleLoad('a'),
    sweep('delay', [50, 500], (delay) => ({ delay }), { name: 'delays' }),
    sweep('value_bytes', [16, 64], undefined, { name: 'sizes' }),
    quorumSweep({ name: 'quorums', values: ['1', '2'], failShare: () => 0.5 }),
    singleLoad('b'),
  ];
  const changes = shown({ sweeps }).files.filter((name) => name.startsWith('changes-by-'));
  expect(changes).toEqual(['changes-by-load', 'changes-by-delay', 'changes-by-value-bytes']);
});

const NONE_LOST = { lost: 0, is_exact: true };

/** Returns a run with these losses in its rows, by their swept values or by the names of their loads. */
function shownWithLosses(sweeps: readonly SweptLab[], losses: Readonly<Record<string, Partial<LoadLosses>>>): Shown {
  const override = ({ value, row }: Row) => {
    const own = losses[value] ?? losses[row.split(' ')[0]!];
    return { lost_writes: { own: NONE_LOST, later: NONE_LOST, of_earlier_rows: NONE_LOST, ...own } };
  };
  return shown({ sweeps: sweeps.map((each) => ({ ...each, override })) });
}

test('a loss is followed by what avoiding it costs', () => {
  const { headline } = shownWithLosses([quorumSweep({ values: ['0', '1'] })], { 0: { own: { lost: 2, is_exact: true } } });
  expect(headline).toMatch(
    /^Lost: 2 of 100 writes at quorum 0, none at quorum 1\. The mean latency rises from 1\.\d+ ms at quorum 0 to \d+ ms at quorum 1\.$/,
  );
});

test('a row whose loss is unknown does not read as one without a loss', () => {
  const losses = { 2: { own: { lost: 0, is_exact: false } }, 5000: { own: { lost: 9, is_exact: true } } };
  const { headline } = shownWithLosses([sweep('keys', [2, 50, 5000])], losses);
  expect(headline).toContain('Lost: an unknown number at 2 keys, none at 50 keys, 9 of 60 writes at 5000 keys. The mean');
});

test('the plot of single loads shows the writes that a later step has lost', () => {
  const { plot, drawn } = shownWithLosses([singleLoad('a'), singleLoad('b')], { b: { later: { lost: 30, is_exact: true } } });
  expect(plot).toBe('changes-by-load');
  expect(drawn).toMatch(/Lost acknowledged writes.*"text":"a: 0".*"text":"b: 30"/);
});
