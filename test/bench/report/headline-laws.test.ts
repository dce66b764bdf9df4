/** What the headline of a random scenario must say, whatever the file asks for, and however many parameters it sweeps. */
import { expect, test } from 'vitest';
import type { Row, RunResult, Timeline } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { headlineOf } from '../../../src/bench/report/report.ts';
import { Prng } from '../../../src/lib/prng.ts';
import { makeRun, quorumSweep } from './run-fixture.ts';

const CLAIM = 'It works.';
const METRICS = [undefined, ['mean'], ['lost'], ['gap'], ['failed'], ['failed_share'], ['reads_failed'], ['rate', 'lost'], ['parity']];
const NONE = { lost: 0, is_exact: true };
const ROUNDS = 300;

/** A sweep of two quorums for each of these delays. */
function sweepOf(delays: readonly string[]): RunResult {
  const sweeps = delays.map((delay) => quorumSweep({ name: `grid delay=${delay}`, values: ['1', '2'], delay, writes: 10, readShare: 0.5 }));
  const { result } = makeRun({ expectations: [], sweeps });
  const fixed = (index: number) => (delays.length > 1 ? { fixed: { delay: delays[index]! } } : {});
  return { ...result, sweeps: result.sweeps.map((each, index) => ({ ...each, sweep: { ...each.sweep, ...fixed(index) } })) };
}

function outageIn({ row, quorum }: Row, isOver: boolean): Timeline {
  const counts = { quorum, leader: 'n1', down: [], writes: 5, failed: 0, mean_ms: 1, p95_ms: 1, reads: 0, reads_failed: 0 };
  const phases = [
    { ...counts, from_ms: 0, done_ms: 0, events: [] },
    { ...counts, from_ms: 100, done_ms: 100, events: [{ kind: 'pause', text: 'pause n1' }] },
  ];
  return { load: row, ended_ms: 1000, phases, outages: [{ from_ms: 100, ms: 777, began_in: 1, ended_in: isOver ? 1 : null }] };
}

/** Gives some rows lost writes, failed requests or an outage, and returns what the headline must then match. */
function draw(base: RunResult, random: Prng): { result: RunResult; ofLosses: RegExp[]; ofFailures: RegExp[] } {
  const happens = (): boolean => random.next() < 0.15;
  const timelines: Timeline[] = [];
  const damaged = (row: Row): Row => {
    const [own, later, fails, failedReads] = [happens(), happens(), happens(), happens()].map(Number) as [number, number, number, number];
    const isOver = random.next() < 0.5;
    const hasOutage = happens();
    if (hasOutage) timelines.push(outageIn(row, isOver));
    return {
      ...row,
      ...(hasOutage && { gap: { ms: 777, at_ms: 100, is_over: isOver } }),
      fails,
      successes: row.requests - fails,
      reads: { ...row.reads!, fails: failedReads, successes: row.reads!.requests - failedReads },
      lost: own,
      lost_writes: { own: { lost: own, is_exact: !happens() }, later: { ...NONE, lost: later }, of_earlier_rows: NONE },
    };
  };
  const sweeps = base.sweeps.map((sweep) => ({ ...sweep, results: sweep.results.map(damaged) }));
  const rows = sweeps.flatMap(({ results }) => results);
  const lost = rows.reduce((sum, row) => sum + row.lost_writes!.own.lost + row.lost_writes!.later.lost, 0);
  const metrics = METRICS[Math.floor(random.next() * METRICS.length)];
  const result = {
    ...base,
    sweeps,
    timelines,
    lost_writes: { acknowledged: 40, lost, is_exact: true, after: ['kill n1'] },
    ...(metrics && { metrics }),
    ...(random.next() < 0.3 && { shows: CLAIM }),
  };
  const ofFailures = [
    rows.some(({ fails }) => fails) && /Failed writes: .*[1-9]\d*(?: of | %)|writes? failed in/,
    rows.some(({ reads }) => reads?.fails) && /Failed reads: .*[1-9]\d* of |reads? failed in/,
    timelines.length > 0 && /777 ms|did not resume|to the end/,
  ];
  return {
    result,
    ofLosses: lost > 0 ? [/^Lost: .*[1-9]\d* of \d+ writes|^\d+ of 40 .* lost/] : [],
    ofFailures: ofFailures.filter((each) => each !== false),
  };
}

test.each([
  ['one swept parameter', ['100']],
  ['two swept parameters', ['100', '200']],
])('with %s, the headline names lost writes, and failures unless it has the claim', (_, delays) => {
  const base = sweepOf(delays);
  const random = new Prng(1);
  for (let round = 0; round < ROUNDS; round++) {
    const { result, ofLosses, ofFailures } = draw(base, random);
    const { text, reason } = headlineOf(result);
    const headline = `${text} ${reason}`;
    for (const pattern of [...ofLosses, ...(headline.includes(CLAIM) ? [] : ofFailures)])
      expect(headline, `round ${round}, metrics ${result.metrics}`).toMatch(pattern);
  }
});
