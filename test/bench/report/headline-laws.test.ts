/**
 * Laws of the headline, on random runs whose truth is known. In each run, exactly one event, step or swept value raises the latency, and
 * all others change nothing.
 */
import { expect, test } from 'vitest';
import type { Mark, RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { addTimelines } from '../../../src/bench/analysis/timeline.ts';
import type { ReportDocument } from '../../../src/bench/report/document.ts';
import { documentOf, headlineOf } from '../../../src/bench/report/report.ts';
import { Output } from '../../../src/cli/output/output.ts';
import { documentText } from '../../../src/cli/views/document.ts';
import { Prng } from '../../../src/lib/prng.ts';
import type { Sample } from '../../../src/store/client/sample.ts';
import { recorder } from '../../support/recorder.ts';
import { FIRST_SEED, fewOrAll } from '../../support/seeds.ts';
import type { Lab, SweptLab } from './bench-fixture.ts';
import { type MadeRun, makeRun, markOf, singleLoad } from './run-fixture.ts';

const RUNS = fewOrAll(40, 400);
/** The manual states this rate of false differences. */
const CHANCE = 1 / 20;

interface DrawnRun {
  readonly run: MadeRun;
  /** The event, the step or the swept value that raises the latency. */
  readonly cause: string;
  /** Returns the events, steps or swept values to which a headline attributes a difference. */
  readonly findNamed: (headline: string) => string[];
}

function pick<Item>(prng: Prng, items: readonly Item[]): Item {
  return items[prng.int(items.length)]!;
}

/** Small factors are too small to be found, and large ones must be. */
function drawFactor(prng: Prng): number {
  return pick(prng, [1.05, 1.5, 3, 6, 6]);
}

/** Each load has a seed of its own, so that equal loads differ by chance. */
function drawLab(prng: Prng, factor: number): Lab {
  return { followers: 1, quorums: [1], delay: `${Math.round(50 * factor)}-${Math.round(150 * factor)}`, writes: 30, seed: prng.int(1e6) };
}

function matchesOf(pattern: RegExp): (headline: string) => string[] {
  return (headline) => [...headline.matchAll(pattern)].map(([, name]) => name!);
}

/** One to four rows have the same two to four events. Some of these sweeps are too long for the table to show their phases. */
function drawPhases(prng: Prng): DrawnRun {
  const events = Array.from({ length: 2 + prng.int(3) }, (_, index) => `kill n${index + 3}`);
  const cause = pick(prng, events);
  const factor = drawFactor(prng);
  const phaseMs = 2000;
  const values = Array.from({ length: 1 + prng.int(4) }, (_, index) => `${index + 1}`);
  const writes = 20 * (events.length + 1);
  // The delay of 400 ms only keeps the rows apart in time. Each write gets its latency below.
  const each = (): Lab => ({ followers: 1, quorums: [1], delay: '400', rate: 10, writes });
  const run = makeRun({ sweeps: [{ name: 'sweep', parameter: 'keys', values, each }], expectations: [] });
  const rows = run.result.sweeps.flatMap(({ results }) => results);
  const marks = rows.flatMap((row) => events.map((text, index) => markOf('kill', text, row.began_ms + (index + 1) * phaseMs)));
  const slowFromMs = (events.indexOf(cause) + 1) * phaseMs;
  const withLatency = (sample: Sample): Sample => {
    const latencyMs = (20 + 40 * prng.next()) * (sample.intendedMs >= slowFromMs ? factor : 1);
    return { ...sample, endMs: sample.startMs + latencyMs, floorMs: latencyMs - 1 };
  };
  const samples = new Map(rows.map(({ row }) => [row, run.samples.filter((sample) => sample.row === row).map(withLatency)]));
  const result: RunResult = addTimelines({ ...run.result, marks }, samples);
  return { run: { ...run, result, input: { ...run.input, result } }, cause, findNamed: matchesOf(/ms after "([^"]+)"/g) };
}

/** Three to six loads, with an event before each but the first. */
function drawLoads(prng: Prng): DrawnRun {
  const names = Array.from({ length: 3 + prng.int(4) }, (_, index) => `load-${index}`);
  const firstSlow = 1 + prng.int(names.length - 1);
  const factor = drawFactor(prng);
  // The loads get their seeds and delays only in their writes, so that they differ in no condition.
  const sweeps = names.map((name, index): SweptLab => {
    const lab = drawLab(prng, index >= firstSlow ? factor : 1);
    return { ...singleLoad(name), values: ['1'], each: () => lab, override: () => ({ conditions: { quorum: '1' } }) };
  });
  const rows = makeRun({ sweeps }).result.sweeps.flatMap(({ results }) => results);
  const marks = rows.slice(1).map((row, index): Mark => markOf('kill', `kill before ${names[index + 1]}`, row.began_ms - 100));
  const findNamed = matchesOf(/(?:to [\d.]+ ms in "|after "kill before )([^"]+)"/g);
  return { run: makeRun({ sweeps, marks, expectations: [] }), cause: names[firstSlow]!, findNamed };
}

/** Three to five rows, of which one is slow. In half of the runs, a second parameter has no effect. */
function drawSweep(prng: Prng): DrawnRun {
  const values = Array.from({ length: 3 + prng.int(3) }, (_, index) => `${index + 2}`);
  const cause = pick(prng, values);
  const factor = drawFactor(prng);
  const sweepNamed = (name: string): SweptLab => {
    const labs = new Map(values.map((value) => [value, drawLab(prng, value === cause ? factor : 1)]));
    return { name, parameter: 'keys', values, each: (value) => labs.get(value)! };
  };
  const losses = pick(prng, [[], ['0.1', '0.2']]);
  const names = losses.length === 0 ? ['sweep'] : losses.map((loss) => `sweep loss=${loss}`);
  const run = makeRun({ sweeps: names.map(sweepNamed), expectations: [] });
  const sweeps = run.result.sweeps.map((each, index) => {
    const loss = losses[index];
    return loss === undefined ? each : { ...each, sweep: { ...each.sweep, fixed: { loss } } };
  });
  const result = { ...run.result, sweeps };
  return { run: { ...run, result, input: { ...run.input, result } }, cause, findNamed: findSlowestRows };
}

/** Returns the swept values that a sentence gives the highest latency, and `loss` if a sentence compares the losses. */
function findSlowestRows(headline: string): string[] {
  if (/ms at loss/.test(headline)) return ['loss'];
  const levels = [...headline.matchAll(/([\d.]+) ms at (\d(?:(?:,| and) \d)*) keys/g)];
  const [, , rows = ''] = levels.toSorted((a, b) => Number(b[1]) - Number(a[1]))[0] ?? [];
  return rows.match(/\d/g) ?? [];
}

const DRAWS = { event: drawPhases, step: drawLoads, 'swept value': drawSweep };

test.each(Object.entries(DRAWS))('the headline names the one %s that changes the latency, or none', (name, draw) => {
  const prng = new Prng(FIRST_SEED).fork(name);
  const wrong: string[] = [];
  let found = 0;
  for (let round = 0; round < RUNS; round++) {
    const { run, cause, findNamed } = draw(prng);
    const { text, reason } = headlineOf(run.result);
    const named = findNamed(`${text} ${reason}`);
    if (named.some((each) => each !== cause)) wrong.push(`${cause}: ${text} ${reason}`);
    else if (named.length > 0) found++;
  }
  expect(wrong.length, wrong.join('\n')).toBeLessThanOrEqual(CHANCE * RUNS);
  // A headline that never names anything would pass, too.
  expect(found).toBeGreaterThan(RUNS / 5);
});

/** Loads that differ in many conditions, so that their table is too wide for the terminal. */
function drawWideTable(prng: Prng): Pick<DrawnRun, 'run'> {
  const drawWideLab = (): Lab => ({
    ...drawLab(prng, pick(prng, [1, 6])),
    concurrency: pick(prng, [1, 10]),
    keys: pick(prng, [10, 1000]),
    readShare: pick(prng, [0, 0.5]),
  });
  const override: Lab['override'] = () => ({ lag: [{ node: 'n2', max_ms: pick(prng, [120, 2500]), has_gaps: false }] });
  const labs = [drawWideLab(), drawWideLab(), drawWideLab()];
  const ofSingleLoads = labs.map(
    (lab, index): SweptLab => ({ ...singleLoad(`a-load-with-a-long-name-${index}`), each: () => lab, override }),
  );
  const ofSweep: SweptLab = {
    name: 'sweep',
    parameter: 'concurrency',
    values: ['1', '2', '3'],
    each: (value) => labs[Number(value) - 1]!,
    override,
  };
  return { run: makeRun({ sweeps: pick(prng, [ofSingleLoads, [ofSweep]]), expectations: [] }) };
}

const NARROW_OUTPUT = new Output(
  { format: 'table', color: 'never', isQuiet: false },
  { stdout: recorder(80).stream, stderr: process.stderr, env: {} },
);

/** Returns the numbers of a headline that have a unit, with the lower ends of ranges like `100 to 120 ms`. */
function valuesIn({ headline }: ReportDocument): string[] {
  const measured = `${headline.text} ${headline.reason}`.matchAll(/(?:([\d.]+) to )?([\d.]+) (?:m?s|%|writes\/s|requests\/s)\b/g);
  return [...measured].flatMap(([, from, value]) => (from === undefined ? [value!] : [from, value!]));
}

/** Returns the numbers in the rows of the first table, as a terminal of 80 columns prints it, and in the phases to which its note points. */
function printedCells(document: ReportDocument): string[] {
  const [printed = ''] = documentText(NARROW_OUTPUT, document, []).split('\n\n');
  const rows = printed.split('\n').filter((line) => line.includes('  '));
  const phases = document.sections.flatMap(({ blocks }) => blocks).find((block) => block.kind === 'table' && block.title === 'Phases');
  if (phases?.kind === 'table' && printed.includes('The phases of ')) rows.push(...phases.table.rows.flat());
  return rows.flatMap((row) => row.match(/[\d.]+/g) ?? []);
}

/** A column of rates has the decimals of its greatest value, so a cell can be the rounded value. */
function isCellOf(value: string, cell: string): boolean {
  const decimals = cell.split('.')[1]?.length ?? 0;
  return Math.abs(Number(value) - Number(cell)) <= 0.55 * 10 ** -decimals;
}

test.each(Object.entries({ ...DRAWS, 'wide table': drawWideTable }))(
  'each value of the headline is in the printed table: %s',
  (name, draw) => {
    const prng = new Prng(FIRST_SEED).fork(name);
    for (let round = 0; round < RUNS / 4; round++) {
      const document = documentOf(draw(prng).run.input);
      const cells = printedCells(document);
      const values = valuesIn(document);
      const missing = values.filter((value) => !cells.some((cell) => isCellOf(value, cell)));
      expect(values).not.toEqual([]);
      expect(missing, documentText(NARROW_OUTPUT, document, [])).toEqual([]);
    }
  },
);
