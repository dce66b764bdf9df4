/**
 * Read quorums and reads that go back in time, on a cluster whose result is known: n4 is cut off, so exactly two of three followers have
 * each write.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'csv-parse/sync';
import { expect } from 'vitest';
import type { RunResult } from '../../src/bench/analysis/schemas/result-schema.ts';
import type { Sample } from '../../src/store/client/sample.ts';
import { homeOfTest } from './home-per-test.ts';

const LOAD = { rate: 50, duration: '2s', keys: 2, read_share: 0.8 };

export async function expectReadQuorums(store: string): Promise<void> {
  const home = homeOfTest();
  const steps = [
    { partition: 'n4' },
    { name: 'single', sweep: { read_from: ['followers', 'n4', 'n2', 'leader'] }, load: LOAD },
    { name: 'quorum', load: { ...LOAD, read_from: 'followers', read_quorum: 2 } },
    { 'stale-reads': { writes: 30, read_quorum: '1-2', after: ['0ms'] } },
    { kill: 'n4' },
    { name: 'dead', load: { ...LOAD, read_from: 'followers', read_quorum: 3 } },
  ];
  const scenario = {
    name: 's',
    cluster: { store, followers: 3, quorum: 2, delay: 0 },
    steps,
    expect: { dead: ['reads_failed>0'], 'single read_from=n2': ['reads_backwards==0'] },
  };
  writeFileSync(join(home.path, 's.yaml'), JSON.stringify(scenario));
  const { exitCode, stdout, stderr } = await home.kvctl('run s.yaml --initial-warmup 2 --no-report --out run --json'.split(' '));
  expect(exitCode, stderr).toBe(0);
  const { sweeps, stale_reads: staleSteps }: RunResult = JSON.parse(stdout);
  const lines = readFileSync(join(home.path, 'run', 'samples.ndjson'), 'utf8')
    .trim()
    .split('\n');
  const reads = lines.map((line): Sample & { row: string } => JSON.parse(line)).filter(({ op }) => op === 'get');
  const rows = sweeps.flatMap(({ results }) => results);
  const [atFollowers, atN4, atN2, atLeader, atTwo, atDead] = rows.map((row) => row.reads);

  const order = ({ version }: Sample): number => Number(version?.split('.')[1] ?? -1);
  const own = reads.filter(({ row }) => row === rows[0]?.row);
  const backwards = own.filter((read) =>
    own.some((other) => other.key === read.key && other.endMs < read.startMs && order(other) > order(read)),
  );
  expect(backwards).not.toEqual([]);
  expect(atFollowers?.backwards).toBe(backwards.length);
  expect([atN4, atN2, atLeader]).toMatchObject(Array(3).fill({ fails: 0, backwards: 0 }));
  expect(atN4?.stale).toBeGreaterThan(0);

  expect(atTwo).toMatchObject({ requests: atFollowers?.requests, fails: 0, stale: 0 });
  expect(new Set(reads.filter(({ row }) => row === 'quorum').map(({ node }) => node))).toEqual(new Set(['n2', 'n3']));
  expect(staleSteps.map(({ points: [point] }) => [point?.reads, point?.stale])).toEqual([
    [30, 10],
    [30, 0],
  ]);
  expect(atDead).toMatchObject({ successes: 0, fails: atFollowers?.requests });

  const screen = (await home.kvctl(['report', 'run', '--wide'])).stdout.replace(/ +/g, ' ');
  expect(screen).toMatch(new RegExp(`time\\nsingle .* ${backwards.length}\\n`));
  expect(screen).toMatch(/quorum read quorum reads stale share model\n 2 1 30 10 33 % .*\n 2 2 30 0 0 % /);
  expect(readdirSync(join(home.path, 'run', 'charts'))).toContain('share-vs-read_quorum.png');
  const table: Record<string, string>[] = parse(readFileSync(join(home.path, 'run', 'summary.csv')), { columns: true });
  expect(table[0]?.['reads_backwards']).toBe(`${backwards.length}`);
  expect(table.slice(-2).map((row) => row['read_quorum'])).toEqual(['1', '2']);
}
