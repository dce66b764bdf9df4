/**
 * What the report of a scenario says about loads with actions. In the body of `run`, a row of a sweep is a line of characters, one for
 * each write of an open loop with ten writes per second: `.` succeeds after 10 ms, `x` fails after 10 ms, and `w` waits for the next `.`.
 * `s` succeeds after a simulated delay of 1.5 s, and `o` after 10 ms that are mostly overhead. `t` times out after 5 s.
 * `u` fails as unreplicated.
 * The indented lines below it are its events, each with its time in ms. With `busy`, other programs have kept the machine busy.
 */
import { z } from 'zod';
import type { Row, RunEvent, RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { addTimelines } from '../../../src/bench/analysis/timeline.ts';
import { conclude } from '../../../src/bench/analysis/verdict/run-verdict.ts';
import { chartsOf, mainBlocks } from '../../../src/bench/report/document.ts';
import { markdownTable } from '../../../src/bench/report/formats/markdown.ts';
import { documentOf } from '../../../src/bench/report/report.ts';
import { headingOf, type Table } from '../../../src/bench/report/tables/table.ts';
import { rawInput } from '../../../src/bench/run-folder/write-report.ts';
import type { Sample } from '../../../src/store/client/sample.ts';
import { command, flag } from '../../support/datadriven/command.ts';
import { goldenTests } from '../../support/datadriven/golden-tests.ts';
import { numbers } from '../../support/datadriven/values.ts';
import { loadFacts } from './bench-fixture.ts';
import { makeRun, quorumSweep } from './run-fixture.ts';

const ROW_MS = 100_000;

function samplesOf(writes: string, template: Sample): Sample[] {
  return [...writes].map((sign, index) => {
    const endMs = 100 * (sign === 'w' ? writes.indexOf('.', index) : index) + ({ s: 1500, t: 5000 }[sign] ?? 10);
    const floorMs = { s: 1499, o: 1 }[sign] ?? 9;
    const outcome = 'xtu'.includes(sign) ? { ok: false, error: 'unreachable', version: null } : {};
    const kind = sign === 'u' ? ({ error: 'quorum_not_met', isUnreplicated: true } as const) : {};
    return { ...template, index, intendedMs: 100 * index, startMs: 100 * index, endMs, floorMs, ...outcome, ...kind };
  });
}

/** An action takes 150 ms, or 5 s with the word `slowly`. `isOld` leaves out when it began, as older versions did. */
function eventOf(line: string, beganMs: number, isOld: boolean): RunEvent {
  const [time, ...words] = line.trim().split(' ');
  const [kind = '', operand = ''] = words;
  const atMs = beganMs + Number(time);
  if (operand === 'took') return { kind: 'takeover', text: words.join(' '), nodes: [kind], at_ms: atMs, until_ms: null };
  const operands = { ...(kind === 'quorum' && { quorum: Number(operand) }), ...(words.includes('force') && { is_forced: true }) };
  const times = {
    at_ms: atMs + (words.includes('slowly') ? 5000 : 150),
    until_ms: ['kill', 'pause'].includes(kind) ? beganMs + ROW_MS - 1 : null,
  };
  return { kind, text: words.join(' '), nodes: operand.split(','), ...operands, ...times, ...(isOld ? {} : { began_ms: atMs }) };
}

function marksOf(lines: readonly string[], beganMs: number, isOld: boolean): RunEvent[] {
  const marks = lines.map((line) => eventOf(line, beganMs, isOld));
  return marks.map((mark, index) => {
    const repairs = marks.slice(index).filter(({ kind }) => kind === 'restart' || kind === 'resume');
    const repair = repairs.find(({ nodes }) => ['all', `${mark.nodes}`].includes(`${nodes}`));
    return mark.until_ms === null || repair === undefined ? mark : { ...mark, until_ms: repair.at_ms };
  });
}

/** Keeps the columns that the drawn writes decide. The other values of a row are those of the fixture. */
function timedColumns({ columns, rows }: Table): Table {
  const unrelated = ['median', 'p95', 'p99', 'writes/s', 'increase', 'max lag', 'lag of', 'done s', 'leader'];
  const isKept = (_: unknown, index: number): boolean => !unrelated.includes(headingOf(columns[index]!));
  return { columns: columns.filter(isKept), rows: rows.map((cells) => cells.filter(isKept)), notes: [] };
}

const run = command({
  options: { lost: numbers.default([]), old: flag, busy: flag, expect: z.string().optional() },
  body: 'required',
  run: ({ lost, old, busy, expect, body }) => {
    const rows = body.split(/\n(?=\S)/).map((text) => text.split('\n'));
    const made = makeRun({ sweeps: [quorumSweep({ name: 'load', values: rows.map((_, i) => `${i + 1}`), followers: 3, delay: '0-20' })] });
    const sweep = made.result.sweeps[0]!;
    const samples = new Map(sweep.results.map(({ row }, i) => [row, samplesOf(rows[i]![0]!, made.samples[0]!)]));
    const marks = rows.flatMap(([, ...events], i) => marksOf(events, i * ROW_MS, old));
    const results = sweep.results.map((row, i): Row => {
      const own = samples.get(row.row)!;
      const fails = own.filter(({ ok }) => !ok).length;
      const leaders = ['n1', ...rows[i]!.flatMap((line) => /n\d(?= took)|(?<=promote )n\d/.exec(line) ?? [])];
      const counts = { requests: own.length, fails, successes: own.length - fails, errors: fails === 0 ? {} : { unreachable: fails } };
      const caveats = [...(fails === 0 ? [] : ['failed_writes' as const]), ...(busy ? ['machine_busy' as const] : [])].map((code) => ({
        code,
      }));
      const times = { began_ms: i * ROW_MS, ended_ms: i * ROW_MS + own.at(-1)!.endMs, avg_latency_ms: 10 };
      return {
        ...row,
        ...counts,
        ...times,
        caveats,
        reasons: caveats.map(String),
        verdict: 'ok',
        unreplicated: own.filter(({ isUnreplicated }) => isUnreplicated).length,
        leaders,
        load: loadFacts(row.row, leaders),
        lost: lost[i] ?? 0,
        lost_unprotected: marks.some((mark) => mark.is_forced) ? (lost[i] ?? 0) : 0,
      };
    });
    const expectations = expect === undefined ? [] : results.map(({ row }) => ({ step: row, threshold: expect, got: 1, is_met: true }));
    const { timelines: _, ...recorded } = { ...made.result, sweeps: [{ ...sweep, results }], marks, expectations, parity: [], steps: [] };
    const conclusion = conclude(recorded, { isInterrupted: false, error: null }, { failures: true, inconclusive: false });
    const result: RunResult = addTimelines({ ...recorded, ...conclusion }, samples);
    const document = documentOf({ ...made.input, result, ...rawInput(result, samples) });
    const blocks = [...mainBlocks(document), ...document.sections.flatMap((section) => section.blocks)];
    // The first table has the phases of a single load. Those of a sweep are in a table of their own.
    const tables = blocks
      .filter((block) => rows.length > 1 || !('title' in block && block.title?.startsWith('Phases')))
      .flatMap((block) =>
        block.kind === 'table' && /^(Latency in|Phases|Outages)/.test(block.title) ? [markdownTable(timedColumns(block.table), true)] : [],
      );
    const advice = blocks.flatMap((block) =>
      block.kind === 'table' ? block.table.notes.filter((note) => /^(To expect|During|The phases)/.test(note)) : [],
    );
    const { headline, verdict } = document;
    const sentences = `${headline.text} ${headline.reason}`.trim().split(/(?<=\.) (?=[A-Z\d])/);
    const charts = chartsOf(document).map(({ name }) => name);
    return [...tables, ...sentences, ...advice, verdict?.text ?? 'ok', `charts: ${charts.join(', ')}`].join('\n');
  },
});

goldenTests(import.meta, () => ({ commands: { run } }));
