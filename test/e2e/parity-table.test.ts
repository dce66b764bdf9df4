/**
 * Computes the parity table of real sweeps again from samples.ndjson and trace.ndjson, and compares every cell with the terminal and with
 * summary.md. The computation shares no code with kvctl: it replays all events in the order of their times.
 */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import { MEASURED, NODE } from '../cli/kvctl.ts';
import { killAtExit } from '../support/kill-at-exit.ts';
import { homeOfTest } from './home-per-test.ts';

interface SampleLine {
  readonly row: string;
  readonly quorum: number;
  readonly key: string;
  readonly version: string;
}

interface TraceLine {
  readonly row: string;
  readonly version: string;
  readonly admittedAtMs: number;
  readonly acknowledgedMs: number;
  readonly followers: Readonly<Record<string, { readonly delayMs: number; readonly ackedMs: number }>>;
}

interface ExpectedRow {
  readonly cells: readonly string[];
  readonly inSyncAfterMs: number;
}

const NANOSECONDS_PER_MS = 1e6;

function linesOf<Line>(folder: string, file: string): Line[] {
  const text = readFileSync(join(folder, file), 'utf8');
  return text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
}

/** Replays one load: each follower keeps the highest version of each key that it has acknowledged. */
function replay(samples: readonly SampleLine[], trace: readonly TraceLine[]): ExpectedRow {
  const keyOf = new Map(samples.map(({ version, key }) => [version, key]));
  const nanoseconds = (write: TraceLine, afterMs: number): number => Math.round((write.admittedAtMs + afterMs) * NANOSECONDS_PER_MS);
  const events = trace.flatMap((write) => {
    const change = { key: keyOf.get(write.version) as string, seq: Number(write.version.split('.')[1]) };
    const ofFollowers = Object.entries(write.followers).map(([node, { ackedMs }]) => ({
      ...change,
      node,
      at: nanoseconds(write, ackedMs),
    }));
    return [{ ...change, node: 'client', at: nanoseconds(write, write.acknowledgedMs) }, ...ofFollowers];
  });
  const dataAt = (node: string, at: number): Map<string, number> => {
    const data = new Map<string, number>();
    for (const event of events)
      if (event.node === node && event.at <= at) data.set(event.key, Math.max(data.get(event.key) ?? 0, event.seq));
    return data;
  };
  const lastAck = Math.max(...events.filter(({ node }) => node === 'client').map(({ at }) => at));
  const acknowledged = dataAt('client', lastAck);
  const followers = Object.keys(trace[0]?.followers ?? {});
  // One nanosecond covers the rounding of two sums for the same instant.
  const lackedAt = (at: number): number[] =>
    followers.map((node) => {
      const data = dataAt(node, at + 1);
      return [...acknowledged].filter(([key, seq]) => data.get(key) !== seq).length;
    });
  const lacked = lackedAt(lastAck);
  const laterTimes = [lastAck, ...events.map(({ at }) => at).filter((at) => at > lastAck)].sort((a, b) => a - b);
  const inSyncAt = laterTimes.find((at) => lackedAt(at).every((keys) => keys === 0)) as number;
  const inSync = `${lacked.filter((keys) => keys === 0).length} of ${followers.length}`;
  return {
    cells: [`${samples[0]?.quorum}`, ...lacked.map((keys) => (keys === 0 ? '✓' : `${keys}`)), inSync],
    inSyncAfterMs: (inSyncAt - lastAck) / NANOSECONDS_PER_MS,
  };
}

/** Returns the cells of the rows below the title "Parity", from the terminal or from Markdown. */
function printedRows(text: string): string[][] {
  const lines = text.slice(text.indexOf('Parity: keys that a follower lacked when the last write was acknowledged')).split('\n');
  const table = lines.slice(
    0,
    lines.findIndex((line) => line.startsWith('After each quorum')),
  );
  const rows = table.map((line) => line.split(/ {2,}| ?\| ?/).filter((cell) => cell !== ''));
  return rows.filter(([first = '']) => /^\d+$/.test(first));
}

function keepProcessorBusy(): void {
  // It ends by itself if the test is killed.
  const child = killAtExit(spawn(NODE, ['-e', 'for (const end = Date.now() + 120000; Date.now() < end; );'], { stdio: 'ignore' }));
  onTestFinished(() => void child.kill('SIGKILL'));
}

const sweeps = fc.sample(
  fc.record({
    seed: fc.integer({ min: 1, max: 1e6 }),
    followers: fc.integer({ min: 3, max: 5 }),
    delay: fc.constantFrom('0-200', '20-120', 'exponential:40', 'lognormal:30,0.8', '0-60,n3=150', '40'),
    keys: fc.integer({ min: 3, max: 20 }),
    concurrency: fc.integer({ min: 5, max: 20 }),
  }),
  { numRuns: 4, unbiased: true },
);

test.each(sweeps.map((sweep, index) => ({ ...sweep, busy: 2 * (index % 2) })))(
  'every cell agrees with the raw data: seed $seed, $followers followers, delay $delay, $busy busy processes',
  async ({ busy, ...options }) => {
    const home = homeOfTest();
    const folder = join(home.path, 'run');
    for (let started = 0; started < busy; started++) keepProcessorBusy();
    const words = Object.entries(options).flatMap(([name, value]) => [`--${name}`, `${value}`]);
    const { exitCode, stdout, stderr } = await home.kvctl(['bench', ...words, '--writes', '30', '--out', folder]);
    expect(MEASURED, stderr).toContain(exitCode);

    const trace = linesOf<TraceLine>(folder, 'trace.ndjson');
    const loads = Map.groupBy(linesOf<SampleLine>(folder, 'samples.ndjson'), ({ row }) => row);
    const expected = [...loads].map(([row, samples]) =>
      replay(
        samples,
        trace.filter((write) => write.row === row),
      ),
    );
    expect(expected).toHaveLength(options.followers);
    // No follower can acknowledge a write before its delay is over, and the highest quorum waits for all of them.
    expect(trace.flatMap(({ followers }) => Object.values(followers)).filter(({ delayMs, ackedMs }) => ackedMs < delayMs)).toEqual([]);
    expect(expected.at(-1)?.cells.at(-1)).toBe(`${options.followers} of ${options.followers}`);

    for (const text of [stdout, readFileSync(join(folder, 'summary.md'), 'utf8')]) {
      const rows = printedRows(text);
      expect(rows.map((row) => row.slice(0, -1))).toEqual(expected.map(({ cells }) => cells));
      for (const [index, { inSyncAfterMs }] of expected.entries()) {
        const [value, unit] = (rows[index]?.at(-1) ?? '').split(' ');
        expect(Math.abs(Number(value) * (unit === 's' ? 1000 : 1) - inSyncAfterMs)).toBeLessThanOrEqual(0.005 * inSyncAfterMs + 0.001);
      }
    }
  },
);
