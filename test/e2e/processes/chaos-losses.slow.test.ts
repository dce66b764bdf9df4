/** Compares the lost writes that `chaos` counts with those that the logs of its nodes show. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { ChaosResult, RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { runHere } from '../../cli/here.ts';
import { requireEngine } from '../../support/require.ts';
import { home, homePerTest } from '../home-per-test.ts';

homePerTest();

const SEEDS = Array.from({ length: process.env['KVCTL_TEST_ALL_SEEDS'] ? 20 : 2 }, (_, index) => index + 1);

/** A line of the history or of a node's log. */
interface Line {
  readonly type?: string;
  readonly f?: string;
  readonly key?: string;
  readonly version?: string;
  readonly msg?: string;
  readonly epoch?: number;
  readonly head?: number;
  readonly rolled_back?: string;
  readonly instead?: string | null;
}

const folder = (): string => join(home.path, 'run');

function linesOf(file: string): Line[] {
  const lines = readFileSync(join(folder(), file), 'utf8').split('\n');
  return lines.filter((line) => line.startsWith('{')).map((line) => JSON.parse(line));
}

function lostInLogs(): number {
  const logs = readdirSync(join(folder(), 'logs')).flatMap((name) => linesOf(join('logs', name)));
  const partsOf = (version?: string | null): number[] => (version ?? '0.0').split('.').map(Number);
  const rankOf = (version?: string | null): number => partsOf(version).reduce((epoch, seq) => epoch * 1e6 + seq);
  const acknowledged = linesOf('history.ndjson').filter((line) => line.type === 'ok' && line.f !== 'read');
  const isLost = ({ key, version }: Line): boolean => {
    const [epoch = 0, seq = 0] = partsOf(version);
    const rollbacks = logs.filter((line) => line.key === key && rankOf(version) <= rankOf(line.rolled_back));
    const isReplacedByOlder = rollbacks.some(({ instead }) => rankOf(instead) < rankOf(version));
    const isAfterBeginning = logs.some(({ msg, epoch: opened = 0, head = 0 }) => msg === 'open' && opened > epoch && head < seq);
    const isNumberReused = acknowledged.map((other) => partsOf(other.version)).some(([later = 0, own = 0]) => later > epoch && own <= seq);
    return isReplacedByOlder || (rollbacks.length > 0 && isAfterBeginning) || isNumberReused;
  };
  return acknowledged.filter(isLost).length;
}

async function chaos(options: string): Promise<{ exitCode: number | null; result: RunResult; losses: ChaosResult['lost_writes'] }> {
  const { exitCode } = await runHere(home, ['chaos', '--faults', 'promote', ...options.split(' '), '--out', folder()]);
  const result: RunResult = JSON.parse(readFileSync(join(folder(), 'summary.json'), 'utf8'));
  return { exitCode, result, losses: result.chaos?.lost_writes };
}

test.each(SEEDS)('with unsafe promotions, the count of seed %i is that of the logs', async (seed) => {
  const { exitCode, result, losses } = await chaos(`--for 8s --followers 4 --quorum 1 --gather none --delay 0-600 --seed ${seed}`);
  const { lost = 0, acknowledged, is_exact: isExact } = losses ?? {};
  // The logs also say where each epoch began, which can decide a write that the count leaves open.
  expect(lost).toBe(isExact ? lostInLogs() : Math.min(lost, lostInLogs()));
  expect([exitCode, result.reason]).toEqual([3, expect.stringContaining(`${lost} of ${acknowledged} acknowledged`)]);
});

test.each(SEEDS)('with safe promotions, seed %i loses no write', async (seed) => {
  const { losses } = await chaos(`--for 5s --followers 4 --quorum 1 --gather all --delay 0-600 --seed ${seed}`);
  expect([losses?.lost, losses?.is_exact, lostInLogs()]).toEqual([0, true, 0]);
});

test('the lost writes of a database are counted by its snapshots', async (ctx) => {
  requireEngine(ctx, 'redis');
  const { exitCode, losses } = await chaos('--engine redis --for 8s --followers 2 --quorum 0 --delay 1000 --seed 1');
  expect(losses?.lost).toBeGreaterThan(0);
  expect(exitCode).toBe(3);
});
