/** Compares every cell of the first screen of real runs, in the terminal and in summary.md, with what recomputed-load.ts computes. */
import { spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import { stringify } from 'yaml';
import type { RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { MEASURED, NODE } from '../../cli/kvctl.ts';
import { killAtExit } from '../../support/kill-at-exit.ts';
import { homeOfTest } from '../home-per-test.ts';
import { type Cells, type Load, latencyCells, parityCells, raceOf, type SampleLine, type TraceLine } from '../recomputed-load.ts';

function loadsOf(folder: string): Load[] {
  const read = (file: string): string => readFileSync(join(folder, file), 'utf8');
  const linesOf = <Line>(file: string): Line[] =>
    read(file)
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
  const { marks, sweeps }: RunResult = JSON.parse(read('summary.json'));
  const trace = linesOf<TraceLine>('trace.ndjson');
  return [...Map.groupBy(linesOf<SampleLine>('samples.ndjson'), ({ row }) => row)].map(([name, samples]) => {
    const beganMs = sweeps[0]?.results.find(({ row }) => row === name)?.began_ms ?? Number.NaN;
    const kills = marks
      .filter(({ kind }) => kind === 'kill')
      .flatMap(({ nodes, at_ms }) => nodes.map((id) => [id, at_ms - beganMs] as const));
    return { samples, trace: trace.filter(({ row }) => row === name), kills: new Map(kills) };
  });
}

/** Returns the rows of the table below a title, from the terminal or from Markdown, with their cells by heading. */
function printedRows(text: string, title: string): Record<string, string>[] {
  const lines = text.slice(text.search(new RegExp(`^(## )?${title}`, 'm'))).split('\n');
  const cellsOf = (line: string): string[] => line.split(/ {2,}| ?\| ?/).filter((cell) => cell !== '');
  const [headings = [], ...others] = lines
    .slice(1)
    .map(cellsOf)
    .filter((cells) => cells.length > 0 && !cells[0]?.startsWith('---'));
  const rows = others.slice(
    0,
    others.findIndex(({ length }) => length !== headings.length),
  );
  return rows.map((cells) => Object.fromEntries(headings.map((heading, index) => [heading, cells[index] as string])));
}

function expectCells(printed: readonly Record<string, string>[], expected: readonly Cells[]): void {
  expect(printed).toHaveLength(expected.length);
  for (const [index, row] of printed.entries())
    for (const [heading, cell] of Object.entries(row)) {
      const wanted = expected[index]?.[heading];
      const place = `"${heading}" of row ${index + 1}, printed as ${cell}`;
      if (typeof wanted !== 'number') expect(cell.replace('\\', ''), place).toBe(wanted);
      else {
        const [, digits = '', decimals = '', unit] = /^(\d+(?:\.(\d+))?)(?: (m?s))?[\\*?]*$/.exec(cell) ?? [];
        const scale = unit === 's' ? 1000 : 1;
        expect(Math.abs(Number.parseFloat(digits) * scale - wanted), place).toBeLessThanOrEqual(
          0.501 * scale * 10 ** -decimals.length + 0.001,
        );
      }
    }
}

/** Runs a command, and checks its two tables and its race. Returns the loads and what was printed. */
async function checkedRun(words: readonly string[], scenario?: object): Promise<{ loads: Load[]; stdout: string; folder: string }> {
  const home = homeOfTest();
  const [folder, file] = [join(home.path, 'run'), join(home.path, 'scenario.yaml')];
  if (scenario !== undefined) writeFileSync(file, stringify({ name: 'faults', ...scenario }));
  const { exitCode, stdout, stderr } = await home.kvctl([...words, ...(scenario === undefined ? [] : [file]), '--out', folder]);
  expect(MEASURED, stderr).toContain(exitCode);
  const loads = loadsOf(folder);
  const markdown = readFileSync(join(folder, 'summary.md'), 'utf8');
  const races = loads.map(raceOf).filter(({ messages }) => messages > 0);
  const sum = (figure: keyof (typeof races)[number]): string => races.reduce((all, race) => all + race[figure], 0).toLocaleString('en-US');
  for (const text of [stdout, markdown]) {
    // A scenario has further columns and lines, which random-scenarios.slow.test.ts checks.
    if (scenario === undefined) {
      const latencies = printedRows(text, 'Latency in ms');
      expect(Object.keys(latencies[0] ?? {}).join()).toBe('quorum,mean,median,p95,p99,writes/s,copies,followers that may be down');
      expectCells(latencies, loads.map(latencyCells));
    }
    // The terminal has one line instead if the load had a fault.
    if (text === stdout && /^Parity: .* matched the leader/m.test(text)) continue;
    expectCells(printedRows(text, 'Parity: keys that were out of date at the last acknowledgement'), loads.map(parityCells));
  }
  const [, late = '0'] = /so (\S+) of \S+ messages reached/.exec(markdown) ?? [];
  const [, wrong = '0', values = sum('values')] = /and (\S+) of (\S+) values would have ended wrong/.exec(markdown) ?? [];
  expect([late, wrong, values]).toEqual([sum('late'), sum('wrong'), sum('values')]);
  expect(readFileSync(join(home.path, /^plot\s+(\S+)$/m.exec(stdout)?.[1] ?? ''), 'latin1').slice(1, 4)).toBe('PNG');
  if (sum('late') !== '0') {
    const printed = printedRows(
      markdown.replace(/^(?:Each message has|Without versions,) .*$/gm, ''),
      'Messages that arrived out of order',
    );
    const cells = printed.map(({ quorum: _, ...row }) => Object.values(row).map((cell) => Number(cell.replace(',', ''))));
    expect(cells).toEqual(races.map(Object.values));
  }
  return { loads, stdout, folder };
}

function keepProcessorBusy(): void {
  // It ends by itself if the test is killed.
  const child = killAtExit(spawn(NODE, ['-e', 'for (const end = Date.now() + 120000; Date.now() < end; );'], { stdio: 'ignore' }));
  onTestFinished(() => void child.kill('SIGKILL'));
}

const seeds = fc.integer({ min: 1, max: 1e6 });
const sweeps = await fc.sample(
  fc.noBias(
    fc.record({
      seed: seeds,
      followers: fc.integer({ min: 3, max: 5 }),
      delay: fc.constantFrom('0-200', '20-120', 'exponential:40', 'lognormal:30,0.8', '0-60,n3=150', '40'),
      keys: fc.integer({ min: 3, max: 20 }),
      concurrency: fc.integer({ min: 5, max: 20 }),
    }),
  ),
  { numRuns: 2 },
);
const [seed] = await fc.sample(fc.noBias(seeds), { numRuns: 1 });

test.each(sweeps.map((sweep, index) => ({ ...sweep, busy: index })))(
  'every cell agrees with the raw data: seed $seed, $followers followers, delay $delay, $busy busy processes',
  async ({ busy, ...options }) => {
    for (let started = 0; started < busy; started++) keepProcessorBusy();
    const words = Object.entries(options).flatMap(([name, value]) => [`--${name}`, `${value}`]);
    const { loads } = await checkedRun(['bench', ...words, '--writes', '30']);
    expect(loads).toHaveLength(options.followers);
    // No follower can acknowledge a write before its delay is over, and the highest quorum waits for all of them.
    const acks = loads.flatMap(({ trace }) => trace.flatMap(({ followers }) => Object.values(followers)));
    expect(acks.filter(({ delayMs, ackedMs }) => (ackedMs ?? 0) < delayMs)).toEqual([]);
    expect(parityCells(loads.at(-1) as Load)['in sync']).toBe(`${options.followers} of ${options.followers}`);
  },
);

test(`with two dead followers, the CSV and the JSON subtract them from those that may be down (seed ${seed})`, async () => {
  const steps = [{ kill: ['n4', 'n5'] }, { sweep: { quorum: '1-3' }, load: { writes: 20, concurrency: 20, keys: 2 } }];
  const { stdout, folder } = await checkedRun(['run'], { seed, cluster: { followers: 4, delay: '0-400' }, steps });
  const [heading = [], ...rows] = readFileSync(join(folder, 'summary.csv'), 'utf8')
    .trim()
    .split('\n')
    .map((line) => line.replace(/"[^"]*"/g, '').split(','));
  const { sweeps: stored }: RunResult = JSON.parse(readFileSync(join(folder, 'summary.json'), 'utf8'));
  expect(rows.map((row) => row[heading.indexOf('may_be_away')])).toEqual(['1', '0', '0']);
  expect(stored[0]?.answer?.quorums.map((each) => each.may_be_away)).toEqual([1, 0, 0]);
  expect(stored[0]?.results[2]?.conditions).toMatchObject({ quorum: '3', followers: '4', down: 'n4 and n5', delay: '0-400', loss: null });
  expect(stdout).toContain('In the end the reachable followers matched: followers get every write, and ignore older versions.');
});

test(`a follower that is killed during the load is down at the last acknowledgement, and not in the race (seed ${seed})`, async () => {
  const steps = [{ load: { duration: '1500ms', keys: 3 }, during: [{ at: '200ms', kill: 'n4' }] }];
  await checkedRun(['run'], { seed, cluster: { followers: 3, quorum: 2, delay: '0-150' }, steps });
});

test(`a follower that is killed after the last acknowledgement was in sync at that moment (seed ${seed})`, async () => {
  const steps = [{ load: { duration: '5s', concurrency: 2 }, during: [{ at: '4s', kill: 'n4' }] }];
  const cluster = { followers: 3, quorum: 3, delay: '0-50' };
  const { stdout, folder } = await checkedRun(['run'], { seed, cluster, steps });
  expect(stdout).toContain('\nParity: the reachable followers matched the leader after the load.\n');
  expect(readFileSync(join(folder, 'summary.md'), 'utf8')).toContain('| 3 | ✓ | ✓ | ✓→down | 3 of 3 |');
});
