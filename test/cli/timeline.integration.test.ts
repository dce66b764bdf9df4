/** The timelines of a real run show what its raw files say. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { RunResult } from '../../src/bench/analysis/schemas/result-schema.ts';
import type { WriteTrace } from '../../src/cluster/model/write-trace.ts';
import { stripsOf, valuesOf } from '../bench/report/chart-checks.ts';
import { homeOfTest } from '../e2e/home-per-test.ts';
import { runHere } from './here.ts';

const SCENARIO = `name: drawn
metrics: [lag_max]
cluster: { followers: 2, quorum: 0, store: memory, delay: 20 }
accept_inconclusive: true
steps:
  - load: { rate: 40, duration: 2s }
    during: [{ at: 200ms, partition: n3 }, { at: 1200ms, heal: all }]
  - kill: n2
  - restart: n2
`;

interface Corner {
  readonly s: number;
  readonly ms: number;
  readonly name: string;
  readonly isSample: boolean;
}

test('each bar of a fault is an event of the result, and each fall of a lag is a confirmation of the trace', async () => {
  const home = homeOfTest();
  const [file, folder] = [join(home.path, 'drawn.yaml'), join(home.path, 'run')];
  writeFileSync(file, SCENARIO);
  const ran = await runHere(home, ['run', file, '--out', folder, '--initial-warmup', '0']);
  expect(ran.exitCode, ran.stderr).toBe(0);
  const read = (name: string): string => readFileSync(join(folder, name), 'utf8');
  const linesOf = <Line>(name: string): Line[] => JSON.parse(`[${read(name).trim().replaceAll('\n', ',')}]`);
  const firstStripOf = (name: string): object => stripsOf({ spec: JSON.parse(read(`charts/${name}.vl.json`)) })[0]!;

  const { marks }: RunResult = JSON.parse(read('summary.json'));
  const bars = valuesOf(firstStripOf('time'), 'rect').filter(({ event, s, to }) => event !== undefined && to !== s);
  const faults = marks.filter(({ until_ms: untilMs }) => untilMs !== null);
  expect(faults.map(({ text }) => text)).toEqual(['partition n3', 'kill n2']);
  expect(bars).toMatchObject(faults.map((fault) => ({ event: fault.text, s: fault.began_ms! / 1000, to: fault.until_ms! / 1000 })));
  expect(bars[1]!['to']).toBe(marks.find(({ kind }) => kind === 'restart')!.at_ms / 1000);

  const trace = linesOf<WriteTrace>('trace.ndjson');
  const sentMs = new Map(linesOf<{ version: string; startMs: number }>('samples.ndjson').map((each) => [each.version, each.startMs]));
  const offsetMs = Math.max(...trace.map(({ version, admittedAtMs }) => sentMs.get(version)! - admittedAtMs!));
  const corners = (valuesOf(firstStripOf('timeline'), 'line') as unknown as Corner[]).filter(({ name }) => name.startsWith('n3'));
  const falls = corners.filter(({ isSample }) => !isSample);
  const tops = falls.filter((_, index) => index % 2 === 0);
  for (const [index, top] of tops.entries()) {
    expect(falls[2 * index + 1]).toMatchObject({ s: top.s, ms: expect.toSatisfy((ms) => ms < top.ms) });
    // A fall follows a poll that was dated after its confirmation.
    const pollMs = 1000 * corners.findLast(({ isSample, s }) => isSample && s <= top.s)!.s;
    const isItsConfirmation = ({ admittedAtMs, followers }: WriteTrace): boolean => {
      const ackedMs = followers['n3']?.ackedMs ?? Number.NaN;
      return Math.abs(ackedMs - top.ms) <= 1 && Math.abs(Math.max(pollMs, admittedAtMs! + offsetMs + ackedMs) - 1000 * top.s) <= 1;
    };
    expect(trace.some(isItsConfirmation), JSON.stringify(top)).toBe(true);
  }
  // The backlog of the partition is one of these falls.
  expect(Math.max(...tops.map(({ ms }) => ms))).toBeCloseTo(Math.max(...corners.map(({ ms }) => ms)), -1);
});
