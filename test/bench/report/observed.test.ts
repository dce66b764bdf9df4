/** The sentences and notes around the table of a scenario state only what the run has observed. */
import { expect, test } from 'vitest';
import { addAwayFollowers } from '../../../src/bench/analysis/followers/away-followers.ts';
import type { RunEvent, RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { addTimelines } from '../../../src/bench/analysis/timeline.ts';
import { documentOf, headlineOf } from '../../../src/bench/report/report.ts';
import { Output } from '../../../src/cli/output/output.ts';
import { documentText } from '../../../src/cli/views/document.ts';
import type { Sample } from '../../../src/store/client/sample.ts';
import { parityRow } from '../../support/parity-row.ts';
import { recorder } from '../../support/recorder.ts';
import type { Lab } from './bench-fixture.ts';
import { eventOf, makeRun, quorumSweep } from './run-fixture.ts';

interface Story {
  /** The texts of the events of each load, by their times in ms. */
  readonly events: Readonly<Record<number, string>>;
  /** Returns what differs from a successful request of 25 ms that was due at this time. */
  readonly request?: (dueMs: number, sample: Sample) => Partial<Sample>;
  readonly rows?: number;
  readonly lab?: Lab;
}

/** Each load sends 20 requests per second for 6 s. */
function runOf({ events, request = () => ({}), rows = 1, lab }: Story): RunResult {
  const base = { followers: 2, quorums: [1], delay: '24', rate: 20, writes: 120, ...lab };
  const values = Array.from({ length: rows }, (_, index) => `${index + 1}`);
  const run = makeRun({ sweeps: [{ ...base, name: 'load', parameter: 'keys', values, each: () => base }], expectations: [] });
  const results = run.result.sweeps.flatMap((sweep) => sweep.results);
  const marks = results.flatMap(({ began_ms: beganMs, ended_ms: endedMs }) =>
    Object.entries(events).map(([atMs, text]): RunEvent => {
      const [kind = '', node = ''] = text.split(' ');
      const isFault = kind === 'kill' || kind === 'pause';
      return { ...eventOf(kind, text, beganMs + Number(atMs)), nodes: [node], until_ms: isFault ? endedMs + 1 : null };
    }),
  );
  const samples = run.samples.map((each) => {
    const usual = { ...each, endMs: each.intendedMs + 25, floorMs: 24 };
    return { ...usual, ...request(each.intendedMs, usual) };
  });
  return addTimelines(
    { ...run.result, marks },
    Map.groupBy(samples, ({ row }) => row),
  );
}

function headline(result: RunResult): string {
  const { text, reason } = headlineOf(result);
  return `${text} ${reason}`.trim();
}

function screen(result: RunResult, { width = 80, isWide = false } = {}): string {
  const streams = { stdout: recorder(width).stream, stderr: process.stderr, env: {} };
  const out = new Output({ format: 'table', color: 'never', isQuiet: false, isWide }, streams);
  return documentText(out, documentOf({ ...makeRun().input, result: addAwayFollowers(result), requests: [] }), []);
}

function taking(latencyMs: number, dueMs: number): Partial<Sample> {
  return { endMs: dueMs + latencyMs, floorMs: latencyMs - 1 };
}

function failing(endMs: number): Partial<Sample> {
  return { endMs, ok: false, error: 'quorum_not_met', version: null, floorMs: null };
}

test('a sweep with actions has a line for each row, and its phases with --wide', () => {
  const result = runOf({ events: { 2000: 'network delay 300' }, request: (dueMs) => taking(dueMs < 2000 ? 25 : 300, dueMs), rows: 2 });
  expect(screen(result)).not.toContain('+2.0 s');
  expect(screen(result, { isWide: true, width: 200 }).match(/^ {2}\+2\.0 s network delay 300 .* 300 +300 +300 /gm)).toHaveLength(2);
});

test.each([
  ['n2=1000,n3=1070', true],
  ['n2=100,n3=104', true],
  ['n2=100,n3=100', false],
  ['n2=0-400,n3=0-400', true],
])('with the delays %s, quorums 1 and 2 differ alike in the headline and in the table: %s', (delay, differs) => {
  const lab = (quorum: string): Lab => ({ followers: 2, delay, quorums: [Number(quorum)] });
  const asSweep = [quorumSweep({ followers: 2, delay, values: ['1', '2'], each: lab })];
  const { result } = makeRun({ sweeps: asSweep, expectations: [] });
  expect([headline(result).includes(' rises '), / \+[\d.]+$/m.test(screen(result))]).toEqual([differs, differs]);
});

test('on a database, a phase whose mean is mostly overhead is marked, and has no increase', () => {
  const request = (dueMs: number): Partial<Sample> => ({ endMs: dueMs + (dueMs < 2000 ? 140 : 100), floorMs: null });
  const result = runOf({ events: { 2000: 'kill n3' }, request, lab: { store: 'redis', delay: '50' } });
  expect(result.timelines?.[0]?.phases.map((phase) => phase.is_unreliable)).toEqual([true, true]);
  expect(screen(result, { width: 200 })).toMatch(/kill n3 .* 100\?/);
  expect(screen(result, { width: 200 })).not.toContain('increase');
});

test('on PostgreSQL, the waits for one row do not mark a phase', () => {
  // Each write holds the lock for 101 ms, and one is due every 50 ms.
  const request = (_: number, { index }: Sample): Partial<Sample> => ({ key: 'hot', endMs: 101 * (index + 1), floorMs: null });
  const result = runOf({ events: { 2000: 'kill n3' }, request, lab: { store: 'postgres', delay: '100' } });
  expect(result.timelines?.[0]).toMatchObject({ overhead_ms: expect.closeTo(1) });
});

test('failures that the next event has caused are explained in every phase, and only they', () => {
  const events = { 1000: 'kill n3', 3000: 'kill n2' };
  const note = 'even if a later event hit it';
  expect(screen(runOf({ events, request: (dueMs) => (dueMs >= 2900 ? failing(Math.max(3010, dueMs + 1)) : {}) }))).toContain(note);
  expect(screen(runOf({ events, request: (dueMs) => (dueMs === 500 ? failing(501) : {}) }))).not.toContain(note);
});

test('failures after a short wait mark the mean, and are not called timeouts', () => {
  const text = screen(runOf({ events: { 1000: 'kill n3' }, request: (dueMs) => (dueMs % 500 === 0 ? failing(dueMs + 79) : {}) }));
  expect(text).toMatch(/25\.0\?.*leaves out writes that waited longer/s);
  expect(text).not.toMatch(/timed out/);
});

test('an outage that lasts to the end has no length, which would include the last timeouts', () => {
  const text = screen(runOf({ events: { 3000: 'kill n2' }, request: (dueMs) => (dueMs >= 3000 ? failing(dueMs + 5000) : {}) }));
  expect(text).toMatch(/kill n2 .* to the end/);
});

test('the table says where the reads went', () => {
  expect(screen(runOf({ events: { 1000: 'kill n1' }, lab: { readShare: 0.5 } }))).toContain('50 % reads at the leader');
  expect(screen(runOf({ events: { 1000: 'kill n1' } }))).not.toContain('reads');
});

test('a narrow terminal leaves out the note on the lag together with its column', () => {
  const result = runOf({ events: { 1000: 'kill n3' } });
  const lag = { node: 'n3', max_ms: 0, has_gaps: false, poll_ms: 100 } as const;
  const timelines = result.timelines?.map((each) => ({ ...each, phases: each.phases.map((phase) => ({ ...phase, lag })) }));
  const shown = [80, 30].map((width) => screen({ ...result, timelines }, { width }).match(/≥0 ms/g)?.length ?? 0);
  expect(shown).toEqual([3, 0]);
});

const CRASH = runOf({ events: { 1000: 'kill n3' } });
const PARITY_TABLE = 'Parity: keys that were out of date';

test('a scenario with faults has its parity in one line, and the table with --wide', () => {
  expect(screen(CRASH)).toContain('\n\nParity: all followers matched the leader after the load.\n\n');
  expect(screen(CRASH)).not.toContain(PARITY_TABLE);
  expect(screen(CRASH, { isWide: true })).toContain(PARITY_TABLE);
});

function withLaggingFollower(result: RunResult, cutOff: number): RunResult {
  const rows = [parityRow({ node: 'n2' }), parityRow({ node: 'n3', status: 'lag', stale: 10 })];
  const sweeps = result.sweeps.map((sweep) => ({ ...sweep, results: sweep.results.map((row) => ({ ...row, cut_off: cutOff })) }));
  return { ...result, sweeps, parity: result.parity.map((comparison) => ({ ...comparison, rows })) };
}

test.each<[string, RunResult]>([
  ['it has no fault', runOf({ events: { 1000: 'network delay 24' } })],
  ['a follower did not catch up', withLaggingFollower(CRASH, 0)],
  [
    'it has a parity step',
    { ...CRASH, steps: [{ step: 'parity', kind: 'parity', title: '', status: 'done', detail: '' } as RunResult['steps'][0]] },
  ],
  ['it sweeps the quorum without actions', makeRun({ marks: [{ ...eventOf('kill', 'kill n6', 0), until_ms: 100 }] }).result],
])('a scenario keeps its parity table if %s', (_, result) => {
  expect(screen(result)).toContain(PARITY_TABLE);
});

test('a follower that is cut off is not "never" in sync, but another one that lags is', () => {
  expect(screen(withLaggingFollower(CRASH, 1))).toMatch(/ cut off$/m);
  expect(screen(withLaggingFollower(CRASH, 0))).toMatch(/ never \(waited/);
});
