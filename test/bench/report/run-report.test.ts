import { describe, expect, test } from 'vitest';
import { reliabilityOf } from '../../../src/bench/analysis/rows/caveats.ts';
import { chartsOf } from '../../../src/bench/report/document.ts';
import { explainDetails, explainSteps } from '../../../src/bench/report/explain/run.ts';
import { requestRows, runRecords, runRows } from '../../../src/bench/report/exports/csv.ts';
import { reportFiles, reportHtml } from '../../../src/bench/report/files.ts';
import { reportMarkdown } from '../../../src/bench/report/formats/markdown.ts';
import type { ReportInput } from '../../../src/bench/report/input.ts';
import { documentOf, headlineOf } from '../../../src/bench/report/report.ts';
import { parityStepsTable } from '../../../src/bench/report/tables/parity-table.ts';
import { splitTable } from '../../../src/bench/report/tables/table.ts';
import { toCsv } from '../../../src/lib/csv.ts';
import { eventOf, lookOf, makeBenchRun, makeRun, makeStale, quorumSweep, RUNS, type Story, singleLoad, stepOf } from './run-fixture.ts';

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
    const sentences = [headlineOf(result).text, ...explainSteps(result), ...result.sweeps.flatMap((sweep) => explainDetails(sweep))];
    for (const text of sentences) expect(text).toMatch(/^\P{Ll}.*[.]$/u);
    expect(`${headlineOf(result).text}\n${headlineOf(result).reason}`).not.toMatch(/^ | {2}| $/m);
  });
});

test('the table of expectations tells one that a slow machine missed from one that is not met', () => {
  const missed = { step: 'load', threshold: 'mean<5', got: 9, is_met: false };
  const expectations = [{ ...missed, got: 4, is_met: true }, missed, { ...missed, is_inconclusive: true as const }];
  const { input, result } = makeRun({});
  const rows = markdownOf({ ...input, result: { ...result, expectations } }, true).matchAll(/mean\\?<5 +\| +\d \| (.*?) +\|/g);
  expect([...rows].map(([, verdict]) => verdict)).toEqual(['met', 'not met', 'inconclusive']);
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
      marks: [eventOf(EVIL, EVIL, 1, 2)],
      steps: [stepOf(EVIL, EVIL, 0, 1, { title: EVIL, detail: EVIL, status: 'failed' })],
      parity: [lookOf(EVIL, 'looked', 1, [{ node: EVIL, status: 'mismatch', stale: 1, keys: [EVIL] }])],
      expectations: [{ step: EVIL, threshold: EVIL, got: EVIL, is_met: false }],
    });
    const html = htmlOf({ ...input, environment: { [EVIL]: EVIL }, command: EVIL });
    expect(html).not.toMatch(/<img|<\/?script/);
  });

  test('names no database that did not run', () => {
    for (const { input } of [makeBenchRun(), makeRun()])
      expect(markdownOf(input, true)).not.toMatch(/PostgreSQL|Redis|MariaDB|MySQL|etcd|MongoDB/);
  });

  test('marks what a reader must not miss, and not the threshold that only begins with the same word', () => {
    const html = pageOf({
      expectations: [{ step: 'all', threshold: 'failed==0', got: 2, is_met: false }],
      parity: [
        lookOf('sweep-1 quorum=1', 'last ack', 1, [
          { status: 'lag', missing: 2 },
          { status: 'lag', stale: 4 },
        ]),
        lookOf('sweep-1 quorum=1', 'settled', 2, ['match', { status: 'mismatch', stale: 3 }]),
      ],
    });
    expect(html).toContain('<td data-label="verdict" class="bad">not met</td>');
    expect(html).toContain('<td data-label="n3" class="number bad">4→3</td>');
    expect(html).toContain('<td data-label="expected">failed==0</td>');
    expect(html).toContain('<td data-label="n2" class="number">2</td>');
  });
});

describe('tables', () => {
  test('a wide table is split below each other with its first column in front of each part, and loses no column', () => {
    const table = parityStepsTable(makeRun({ parity: [lookOf('check', 'looked', 1, Array(12).fill('unreachable'))] }).result)!.table;
    const parts = splitTable(table, 79, 3);
    expect(parts.length).toBeGreaterThan(2);
    expect(parts.flatMap(({ columns }) => columns.slice(1))).toEqual(table.columns.slice(1));
    for (const { columns, rows } of parts) {
      expect(columns[0]?.heading).toBe('step');
      expect(rows.map(([step]) => step)).toEqual(['check']);
    }
    expect(splitTable(table, 1, 3)).toHaveLength(13);
  });
});

test('the only step of stale reads has its table once, and names the followers that it read', () => {
  const markdown = markdownOf(makeRun({ sweeps: [], staleReads: [{ ...makeStale().stale, nodes: ['n3'] }] }).input);
  expect(markdown.match(/\| after the ack/g)).toHaveLength(1);
  expect(markdown).toContain('Read at n3.');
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

test('several sweeps of the quorum, and several steps of stale reads, have chart files whose names do not depend on the results', () => {
  const sweeps = ['a', 'b'].map((name) => quorumSweep({ name, values: ['1', '2'] }));
  const staleReads = [makeStale({ name: 'once', afterMs: [0] }).stale, makeStale({ name: 'twice', afterMs: [0, 200] }).stale];
  const names = chartsOf(documentOf(makeRun({ sweeps, staleReads }).input)).map(({ name }) => name);
  expect(names).toEqual(expect.arrayContaining(['latency-vs-quorum', 'share-vs-after', 'twice-stale-reads']));
  expect(names).toEqual([...new Set(names)]);
});

test('the description of a chart of several sweeps names unreliable means, and rows in which every write failed', () => {
  const values = ['1', '2'];
  const sweeps = [
    quorumSweep({ name: 'a', values, override: ({ quorum }) => reliabilityOf(quorum === 1 ? [{ code: 'machine_busy' }] : []) }),
    quorumSweep({ name: 'b', values, failShare: (quorum) => quorum - 1 }),
  ];
  const [latency, failed] = chartsOf(documentOf(makeRun({ sweeps }).input));
  expect(`${latency?.alt} ${failed?.alt}`).toMatch(
    /: a \d+ ms\? at 1 and \d+ ms at 2; b \d+ ms at 1\. Failed writes: a 0 % at 1 and 0 % at 2; b 0 % at 1 and 100 % at 2\./,
  );
});

test('the page and the Markdown begin with the tables of latency and parity, outside of any closed section', () => {
  const { input } = makeBenchRun();
  const titles = /Latency in ms: 100 writes per quorum.*Parity: keys that were out of date/s;
  expect(htmlOf(input).split('<details')[0]).toMatch(titles);
  expect(markdownOf(input).split('## Model')[0]).toMatch(titles);
});

test('the download link holds the result', () => {
  const input = makeBenchRun().input;
  const [, encoded] = /<a download="kvctl-run\.json" href="data:application\/json;charset=utf-8,([^"]*)"/.exec(htmlOf(input))!;
  expect(JSON.parse(decodeURIComponent(encoded!))).toEqual({ result: input.result, environment: input.environment });
});

test('a sweep with actions has its chart and its timelines, and a title that holds for all rows', () => {
  const sweeps = [quorumSweep({ parameter: 'rate', values: ['10', '20'], each: (rate) => ({ rate: Number(rate), readShare: 0.5 }) })];
  const marks = makeRun({ sweeps }).result.sweeps[0]!.results.map((row) => eventOf('heal', 'heal all', row.began_ms + 2000));
  const { input } = makeRun({ sweeps, marks });
  expect(
    chartsOf(documentOf(input))
      .map(({ name }) => name)
      .slice(0, 5),
  ).toEqual(['changes-by-rate', 'rate-vs-rate', 'timeline', 'time', 'overview']);
  expect(/^## .*/m.exec(markdownOf(input))?.[0]).toBe(
    '## Latency in ms: 100 writes per row, on 10 keys, 50 % reads at the leader, quorum 3, 5 followers, delay 0-1000 ms, sqlite',
  );
});

test('the main plot has one line of conditions, and the same digits as the table and the headline', () => {
  const { input } = makeBenchRun({ quorums: [1, 5], override: ({ quorum }) => ({ avg_latency_ms: quorum === 1 ? 91.46 : 1318.2 }) });
  const document = documentOf(input);
  const { spec } = chartsOf(document)[0]!;
  const text = 'The mean latency rises from 91.5 ms at quorum 1 to 1318 ms at quorum 5';
  expect(document.headline.text).toBe(`${text}.`);
  expect(spec['title']).toEqual({ text: [text], subtitle: [expect.any(String), 'error bars: 95 % interval of the mean'] });
  expect(JSON.stringify(spec['layer'])).toMatch(/"mean 1318".*"91\.5"/);
  expect(markdownOf(input)).toMatch(/\| 1 \| 91\.5 \|.*\n\| 5 \| 1318 \|/);
});

// The fastest of five delays of 0 to 1000 ms has a mean of 166.7 ms. For 100 writes, 2.5 standard errors are 35.2 ms.
test.each([
  [203, 'Quorum 1 drew long delays by chance: the model expects 167 ms. Try --runs 5.'],
  [201, undefined],
  [132, undefined],
  [130, 'Quorum 1 drew short delays by chance: the model expects 167 ms. Try --runs 5.'],
])('drawn delays of %d ms get a line only beyond 2.5 standard errors', (drawn, line) => {
  const { input } = makeBenchRun({ quorums: [1], override: () => ({ floor_ms: drawn }) });
  expect(/Quorum 1 drew.*/.exec(markdownOf(input))?.[0]).toBe(line);
});

test('the sweep of a scenario has that line too', () => {
  const { input, result } = makeRun({ sweeps: [quorumSweep({ values: ['1', '2'] })] });
  const sweeps = result.sweeps.map((sweep) => ({ ...sweep, results: sweep.results.map((row) => ({ ...row, floor_ms: 300 })) }));
  const line = 'Quorum 1 drew long delays by chance: the model expects 167 ms. Try --runs 5.';
  expect(markdownOf({ ...input, result: { ...result, sweeps } })).toContain(line);
});

test.each([quorumSweep, (lab: object) => singleLoad('', lab)])(
  'a chart that compares steps names the delays in which they differ',
  (step) => {
    const { input } = makeRun({ sweeps: [step({ name: 'near', delay: '0-110' }), step({ name: 'far', delay: '0-370' })] });
    const [first] = chartsOf(documentOf(input));
    expect([(first!.spec['title'] as { subtitle: string | string[] }).subtitle].flat().join(' ')).toContain(
      '; delay 0-110 ms in "near"; delay 0-370 ms in "far"',
    );
  },
);

test('the column of a new metric follows those of reads, of later sweeps and of stale reads', () => {
  const keys = quorumSweep({ name: 'keys', parameter: 'keys', values: ['1'], each: () => ({ readShare: 0.5 }) });
  const { result } = makeRun({ sweeps: [singleLoad('writes'), keys], staleReads: [makeStale().stale] });
  const [header] = toCsv(runRows(result)).split('\n');
  expect(header).toMatch(/,may_be_away,began_ms,ended_ms,keys,reads_requests,.*,model_share,unreplicated\b/);
});

test('a timeline draws at most ten loads, and says so', () => {
  const values = Array.from({ length: 12 }, (_, index) => `${index + 1}`);
  const sweeps = [quorumSweep({ parameter: 'keys', values, each: (keys) => ({ keys: Number(keys), writes: 10 }) })];
  const { input } = makeRun({ sweeps, marks: [{ kind: 'kill', text: 'kill n6', nodes: ['n6'], at_ms: 400, until_ms: 500 }] });
  const timeline = chartsOf(documentOf(input)).find(({ name }) => name === 'timeline');
  expect(timeline?.spec['vconcat']).toHaveLength(10);
  expect(JSON.stringify(timeline?.spec['title'])).toContain('Only 10 of 12 loads are drawn.');
});

test('a sweep with stale reads has their percentage of each row in its headline, in its first table, and in a chart', () => {
  // Quorum 1 has fewer stale reads, but a greater share.
  const countsAt = (quorum: number) =>
    quorum === 1 ? { requests: 20, successes: 20, stale: 10 } : { requests: 200, successes: 200, stale: 20 };
  const { input } = makeBenchRun({
    quorums: [1, 3],
    readShare: 0.5,
    override: (row) => ({ reads: { ...row.reads!, ...countsAt(row.quorum) } }),
  });
  const document = documentOf(input);
  expect(document.headline.reason).toBe('Stale reads: 50 % at quorum 1, 10 % at quorum 3.');
  expect(/^\| 1 \|.*/m.exec(markdownOf(input))?.[0]).toContain('| 50 % |');
  expect(chartsOf(document)[1]).toMatchObject({ name: 'reads_stale_share-vs-quorum', alt: 'Stale reads: 50 % at 1 and 10 % at 3.' });
  expect(chartsOf(document)[0]?.name).toBe('latency-vs-quorum');
});
