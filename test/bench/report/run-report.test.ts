import { describe, expect, test } from 'vitest';
import type { RunResult } from '../../../src/bench/measure/result.ts';
import { requestRows, runRecords, runRows } from '../../../src/bench/report/csv.ts';
import { chartsOf, documentOf } from '../../../src/bench/report/document.ts';
import { explainRun, explainStale, explainSweep } from '../../../src/bench/report/explain/run.ts';
import { reportFiles, reportHtml, reportMarkdown } from '../../../src/bench/report/files.ts';
import { headlineOf } from '../../../src/bench/report/headline.ts';
import type { ReportInput } from '../../../src/bench/report/input.ts';
import { parityMatrix } from '../../../src/bench/report/run-tables.ts';
import { splitTable } from '../../../src/bench/report/table.ts';
import { toCsv } from '../../../src/lib/csv.ts';
import { lookOf, makeBenchRun, makeRun, makeStale, markOf, quorumSweep, RUNS, type Story, singleLoad, stepOf } from './run-fixture.ts';

const htmlOf = (input: ReportInput): string => reportHtml(documentOf(input), input, new Map());
const pageOf = (story: Story): string => htmlOf(makeRun(story).input);
const markdownOf = (input: ReportInput, isWide = false): string => reportMarkdown(documentOf(input), isWide);
const EVIL = `</script><script>alert(1)</script><img src=x onerror=alert(1)>"'&|\u2028`;

describe.each(Object.entries(RUNS))('%s', (_, story) => {
  test('page, Markdown and CSV are complete, without an invalid number, and made of whole sentences', () => {
    const { input, result } = makeRun(story);
    const texts = [htmlOf(input), markdownOf(input), toCsv(runRows(input.result)), toCsv(runRecords(input.result))];
    for (const text of texts) expect(text.replaceAll(/"[^"]*null[^"]*"|:null/g, '')).not.toMatch(/NaN|undefined|Infinity|\bnull\b/);
    expect(requestRows(input.requests)).toHaveLength(input.requests.length);
    expect(runRecords(result).filter(({ kind }) => kind === 'mark')).toHaveLength(result.marks.length);
    const sentences = [
      ...explainRun(result),
      ...result.sweeps.flatMap((sweep) => explainSweep(result, sweep)),
      ...result.stale_reads.flatMap(explainStale),
    ];
    for (const text of sentences) expect(text).toMatch(/^\P{Ll}.*[.]$/u);
    expect(Object.values(headlineOf(result)).join('\n')).not.toMatch(/^ | {2}| $/m);
  });
});

describe('the page', () => {
  test('forbids every request and every script, and makes none', () => {
    const html = pageOf({});
    expect(html).toContain(`content="default-src 'none'; style-src 'unsafe-inline'; img-src data:; form-action 'none'; base-uri 'none'"`);
    expect(html).not.toMatch(/@import|url\((?!#)/);
    const addresses = [...html.matchAll(/\b(?:src|href|action|data|poster|xlink:href)="([^"]*)"/g)].map(([, address]) => address);
    expect(addresses.every((address) => address?.startsWith('data:'))).toBe(true);
    expect(html).not.toContain('<script');
  });

  test('names, keys and details from outside stay text', () => {
    const { input } = makeRun({
      scenario: EVIL,
      why: EVIL,
      sweeps: [singleLoad(EVIL)],
      staleReads: [makeStale({ name: EVIL }).stale],
      marks: [markOf(EVIL, EVIL, 1, 2)],
      steps: [stepOf(EVIL, EVIL, 0, 1, { title: EVIL, detail: EVIL, status: 'failed' })],
      parity: [lookOf(EVIL, 'looked', 1, [{ node: EVIL, status: 'mismatch', stale: 1, keys: [EVIL] }])],
      expectations: [{ step: EVIL, threshold: EVIL, got: EVIL, is_met: false }],
    });
    const html = htmlOf({ ...input, environment: { [EVIL]: EVIL }, command: EVIL });
    expect(html).not.toMatch(/<img|<\/?script/);
  });

  test('says once what every quorum means', () => {
    const html = pageOf({ sweeps: [quorumSweep({ name: 'a' }), quorumSweep({ name: 'b' }), singleLoad('c')] });
    expect(html.match(/Durability: an acknowledged write/g)).toHaveLength(1);
    expect(html.match(/The same replicas in other databases/g)).toHaveLength(1);
  });

  test('marks what a reader must not miss, and not the threshold that only begins with the same word', () => {
    const html = pageOf({
      expectations: [{ step: 'all', threshold: 'failed==0', got: 2, is_met: false }],
      parity: [
        lookOf('p', 'looked', 1, [
          { status: 'lag', missing: 2 },
          { status: 'mismatch', stale: 3 },
        ]),
      ],
    });
    expect(html).toContain('<td data-label="verdict" class="bad">not met</td>');
    expect(html).toContain('<td data-label="p" class="bad">mismatch (3)</td>');
    expect(html).toContain('<td data-label="expected">failed==0</td>');
    expect(html).toContain('<td data-label="p">lag (2)</td>');
  });
});

describe('tables', () => {
  test('replicas are rows and looks are columns, in the order of the nodes’ numbers', () => {
    const { result } = makeRun({
      parity: [
        lookOf('q', 'last ack', 1, [
          { node: 'n10', status: 'lag', missing: 1, stale: 2 },
          { node: 'n2', status: 'unreachable' },
        ]),
        lookOf('parity', 'looked', 2, [{ node: 'n2', status: 'mismatch', corrupt: 1 }]),
      ],
    });
    const { columns, rows } = parityMatrix(result);
    expect(columns.map(({ heading, unit }) => `${heading} ${unit}`.trim())).toEqual(['replica', 'q last ack', 'parity']);
    expect(rows).toEqual([
      ['n2', 'unreachable', 'mismatch (1)'],
      ['n10', 'lag (3)', '-'],
    ]);
  });

  test('a wide table is split below each other with its first column in front of each part, and loses no column', () => {
    const looks = Array.from({ length: 12 }, (_, i) => lookOf(`quorum=${i}`, 'settled', i));
    const table = parityMatrix(makeRun({ parity: looks }).result);
    const parts = splitTable(table, 79, 3);
    expect(parts.length).toBeGreaterThan(2);
    expect(parts.flatMap(({ columns }) => columns.slice(1))).toEqual(table.columns.slice(1));
    for (const { columns, rows } of parts) {
      expect(columns[0]?.heading).toBe('replica');
      expect(rows.map(([node]) => node)).toEqual(['n2', 'n3', 'n4', 'n5', 'n6']);
    }
    expect(splitTable(table, 1, 3)).toHaveLength(12);
  });
});

describe('sentences', () => {
  const expected = (...met: boolean[]) =>
    makeRun({ expectations: met.map((is_met, i) => ({ step: `s${i}`, threshold: 'mean<1', got: 2, is_met })) }).result;
  const verdictOf = (result: RunResult) => explainRun(result)[0];

  test('the verdict comes first, with the first three that were not met', () => {
    expect(verdictOf(expected(true, true))).toBe('All 2 expectations are met.');
    expect(verdictOf(expected(true, false))).toBe('1 of 2 expectations is not met: s1 mean<1, which got 2.');
    expect(verdictOf(expected(false, false, false, false))).toMatch(
      /^4 of 4 expectations are not met: s0 .*; s1 .*; s2 .*\. The others are in the table\.$/,
    );
    expect(verdictOf(expected())).toContain('expects nothing in particular');
  });

  test('stale reads are explained by the quorum, and held against the model', () => {
    const say = (story: Parameters<typeof makeStale>[0]) => explainStale(makeStale(story).stale);
    expect(say({})[1]).toContain('1 follower of 5 has it');
    expect(say({})[2]).toMatch(/at most \d\.\d percentage points from the measured one, everywhere within its 95 % interval\.$/);
    expect(say({ quorum: 5 })[1]).toContain('only when each of them has it');
    const { stale } = makeStale();
    for (const model of [0.01, 0.99]) {
      const points = stale.points.map((point) => (point.after_ms === 100 ? { ...point, model } : point));
      expect(explainStale({ ...stale, points })[2]).toContain('outside of its 95 % interval 100 ms after the ack');
    }
  });
});

test('Markdown keeps text from outside text', () => {
  const { input } = makeRun({ why: '[x](y) <b>', steps: [stepOf('a|b', 'put', 0, 1)] });
  const text = markdownOf({ ...input, environment: { os: '[x](y)' }, command: 'kvctl bench `x`' });
  expect(text).toContain('`` kvctl bench `x` ``');
  expect(text).toContain('\\[x\\](y) \\<b\\>');
  expect(text).toContain('| a\\|b |');
  expect(text).toContain('(charts/overview.svg)');
});

test('the bundle names every file of a report once', () => {
  const { input } = makeRun({ sweeps: [quorumSweep({ name: 'a' }), quorumSweep({ name: 'b' })] });
  const document = documentOf(input);
  const files = reportFiles(document, input, new Map(chartsOf(document).map(({ name }) => [name, '<svg ></svg>'])), false);
  expect(new Set(files.map(({ file }) => file)).size).toBe(files.length);
  expect(files.map(({ file }) => file)).toEqual(
    expect.arrayContaining(['summary.csv', 'summary.md', 'requests.csv', 'charts/time.vl.json', 'charts/b-overview.svg', 'report.html']),
  );
});

test('replicas have a table only if one of them does not match', () => {
  const { result, ...input } = makeBenchRun().input;
  const [sweep] = result.sweeps;
  const parity = sweep!.parity.map((row, i) => (i === 0 ? { ...row, status: 'lag' as const } : row));
  expect(htmlOf({ ...input, result })).not.toContain('<h2>Replicas</h2>');
  expect(htmlOf({ ...input, result: { ...result, sweeps: [{ ...sweep!, parity }] } })).toContain('<h2>Replicas</h2>');
});

test('the download link holds the result', () => {
  const input = makeBenchRun().input;
  const [, encoded] = /<a download="kvctl-run\.json" href="data:application\/json;charset=utf-8,([^"]*)"/.exec(htmlOf(input))!;
  expect(JSON.parse(decodeURIComponent(encoded!))).toEqual({ result: input.result, environment: input.environment });
});
