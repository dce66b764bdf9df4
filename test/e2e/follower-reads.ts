/** Loads that read at followers, for every store. Their expected values follow from the delays, and from the recorded times of the actions. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { Row, RunResult } from '../../src/bench/analysis/schemas/result-schema.ts';
import type { Sample } from '../../src/store/client/sample.ts';
import { homeOfTest } from './home-per-test.ts';
import { IS_TIMED } from './scenario-result.ts';

export const READING = { rate: 60, keys: 2, read_share: 0.6, read_from: 'followers' };
/** The lag is observed at least this often, and a database's age is right within 200 ms. */
const RESOLUTION_MS = 500 + 200;
const STALL_MS = 300;

interface Finished {
  readonly result: RunResult;
  readonly rows: readonly Row[];
  linesOf<Line>(file: string): Line[];
}

export async function runSteps(cluster: object, steps: readonly object[], more: object = {}): Promise<Finished> {
  const home = homeOfTest();
  const file = join(home.path, 'reads.yaml');
  const folder = join(home.path, 'run');
  writeFileSync(file, JSON.stringify({ name: 'reads', accept_inconclusive: true, cluster, steps, ...more }));
  const { exitCode, stdout, stderr } = await home.kvctl(['run', file, '--initial-warmup', '0', '--no-report', '--out', folder, '--json']);
  expect([0, 99], stderr).toContain(exitCode);
  const result: RunResult = JSON.parse(stdout);
  const linesOf = <Line>(name: string): Line[] => JSON.parse(`[${readFileSync(join(folder, name), 'utf8').trim().split('\n')}]`);
  return { result, rows: result.sweeps.flatMap(({ results }) => results), linesOf };
}

/** A stall of the machine sends the overdue requests at once, which changes the percentage of stale reads. */
export function wasOnSchedule({ linesOf }: Finished, row: Row | undefined): boolean {
  const reads = linesOf<Sample & { row: string }>('samples.ndjson').filter((sample) => sample.row === row?.row && sample.op === 'get');
  return IS_TIMED || reads.every(({ intendedMs, endMs }) => endMs - intendedMs < STALL_MS);
}

export function atNode(row: Row | undefined, id: string) {
  return { ...row?.reads_by_node?.find(({ node }) => node === id), ...row?.lag?.find(({ node }) => node === id) };
}

/** A busy machine adds lag and gaps, so the upper limit is checked only on an idle one. */
export function expectLag(row: Row | undefined, id: string, expectedMs: number, { moreMs = 0 } = {}): void {
  const { max_ms: maxMs, has_gaps: hasGaps } = atNode(row, id);
  expect(maxMs).toBeGreaterThan(hasGaps && !IS_TIMED ? 0 : expectedMs - RESOLUTION_MS);
  if (IS_TIMED) expect(maxMs).toBeLessThan(expectedMs + 300 + moreMs);
}

export interface KnownResult {
  /** Why the result follows from the set-up. */
  readonly derivation: string;
  /** The last step is the measured load. */
  readonly steps: readonly object[];
  /** The least and the greatest percentage of stale reads, in percent. A random share has about three standard deviations on each side. */
  readonly stale?: readonly [number, number];
  /** True if the share follows from the times of the requests, and so holds only without a stall. */
  readonly needsSchedule?: true;
  /** The least and the greatest `lag_max`. The greatest is checked only on an idle machine, and the least only without gaps. */
  readonly lagMs?: readonly [number, number];
}

export function onlyReads(node: string, keys: number, more: object = {}): { load: object } {
  return { load: { rate: 200, duration: '200ms', read_share: 1, read_from: node, keys, ...more } };
}

/** Runs the set-ups one after the other on one cluster, because its start takes longer than most of them. */
export async function expectKnownResults(cluster: object, table: readonly KnownResult[]): Promise<void> {
  const allSteps = table.flatMap(({ steps }, index) => steps.with(-1, { ...steps.at(-1), name: `known-${index}` }));
  const run = await runSteps(cluster, allSteps);
  for (const [index, { derivation, stale, needsSchedule, lagMs }] of table.entries()) {
    const measured = run.rows.find(({ row }) => row === `known-${index}`) as Row;
    const { reads, lag = [] } = measured;
    const expectBetween = (value: number, least: number, most: number): void => {
      expect.soft(least <= value && value <= most, `${derivation}: expected ${least} to ${most}, got ${value}`).toBe(true);
    };
    const isStaleKnown = !needsSchedule || wasOnSchedule(run, measured);
    const isLagKnown = IS_TIMED || !lag.some(({ has_gaps: hasGaps }) => hasGaps);
    if (stale && isStaleKnown) expectBetween((100 * Number(reads?.stale)) / Number(reads?.successes), ...stale);
    if (lagMs && isLagKnown) expectBetween(Math.max(...lag.map(({ max_ms: ms }) => ms ?? 0)), lagMs[0], IS_TIMED ? lagMs[1] : Infinity);
  }
}
