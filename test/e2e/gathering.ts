/** At quorum 1, only n1 and n2 have the writes when n1 fails, and n3 is promoted. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { RunResult } from '../../src/bench/analysis/schemas/result-schema.ts';
import { freePorts } from '../cluster/sandbox.ts';
import { homeOfTest } from './home-per-test.ts';

export async function expectLossOnlyWithoutGathering(store: string): Promise<void> {
  const home = homeOfTest();
  const run = async (gather: 'all' | 'none') => {
    const after = [{ kill: 'leader' }, { heal: 'all' }, { promote: { node: 'n3', force: true, gather } }];
    const steps = [{ partition: 'n3' }, { load: { writes: 10, keys: 100_000 }, after }];
    const cluster = { store, followers: 2, quorum: 1, delay: 10 };
    writeFileSync(join(home.path, 's.yaml'), JSON.stringify({ name: 's', metrics: ['lost'], cluster, steps }));
    const options = ['--initial-warmup', '0', '--no-report', '--out', gather, '--port', `${await freePorts(12)}`];
    const { stdout, stderr } = await home.kvctl(['run', 's.yaml', ...options]);
    const result: RunResult = JSON.parse(readFileSync(join(home.path, gather, 'summary.json'), 'utf8'));
    const promotion = result.marks.find(({ kind }) => kind === 'promote');
    const detail = result.steps.find(({ title }) => title.startsWith('promote'))?.detail ?? '';
    expect(detail.includes('agreed'), detail + stderr).toBe(store === 'sqlite');
    return { lost: result.lost_writes?.lost, from: promotion?.gathered_from, screen: stdout.replaceAll(/\s+/g, ' ') };
  };
  expect(await run('all')).toEqual({ lost: 0, from: ['n2'], screen: expect.stringContaining('n3 first took writes from n2') });
  expect(await run('none')).toEqual({ lost: 10, from: undefined, screen: expect.not.stringContaining('first took') });
}
