/** A slow machine must not let the reads of `read_after` pass as fresh. */
import { expect, test } from 'vitest';
import { countLateReads, tolerancesOf } from '../../../../src/bench/analysis/followers/late-reads.ts';
import { type Caveat, reliabilityOf } from '../../../../src/bench/analysis/rows/caveats.ts';
import type { Row } from '../../../../src/bench/analysis/schemas/result-schema.ts';
import { conclude } from '../../../../src/bench/analysis/verdict/run-verdict.ts';
import { mainBlocks } from '../../../../src/bench/report/document.ts';
import { documentOf } from '../../../../src/bench/report/report.ts';
import { type Distribution, parseDistribution } from '../../../../src/lib/distribution.ts';
import type { Sample } from '../../../../src/store/client/sample.ts';
import { makeRun, singleLoad } from '../../report/run-fixture.ts';

test.each([
  [{ lateMs: 20 }, 0],
  [{ lateMs: 21 }, 1],
  [{ lateMs: 21, isStale: true }, 0],
  [{ lateMs: 21, node: 'n1' }, 0],
  [{ lateMs: 21, afterMs: undefined }, undefined],
])('with a delay of 200 ms to n2, the read %j gives %s late reads', (read, late) => {
  const delays = new Map([['n2', (parseDistribution('200') as { value: Distribution }).value]]);
  expect(countLateReads([{ afterMs: 100, node: 'n2', isStale: false, ...read } as Sample], tolerancesOf(delays, 0))).toBe(late);
});

interface Reads {
  /** Undefined for the random reads of `read_share`. */
  readonly late?: number;
  readonly caveat?: Caveat;
  readonly stale?: number;
  readonly isAccepted?: boolean;
}

function judged({ late, caveat, stale = 0, isAccepted = false }: Reads, threshold: string) {
  const latencies = { avg_latency_ms: 1, median_latency_ms: 1, p95_latency_ms: 1, p99_latency_ms: 1 };
  const override = (): Partial<Row> => ({
    ...reliabilityOf(caveat === undefined ? [] : [caveat]),
    reads: { requests: 10, successes: 10, fails: 0, ...latencies, stale, ...(late !== undefined && { late }) },
  });
  const { input, result: stored } = makeRun({ expectations: [], sweeps: [singleLoad('one', { writes: 10, values: ['1'], override })] });
  const expectations = [{ step: `${stored.sweeps[0]?.results[0]?.row}`, threshold, got: stale, is_met: true }];
  const run = { ...stored, expectations, metrics: ['reads_stale_share'] };
  const result = { ...run, ...conclude(run, { isInterrupted: false, error: null }, { failures: true, inconclusive: isAccepted }) };
  const [table] = mainBlocks(documentOf({ ...input, result })).flatMap((block) => (block.kind === 'table' ? block.table : []));
  return { verdict: result.verdict, cell: table?.rows[0]?.[1], notes: table?.notes.join(' ') };
}

const BUSY = { code: 'machine_busy' } as const;

test.each<[Reads, string, string, string]>([
  [{ late: 0 }, 'reads_stale==0', '0 %', 'ok'],
  [{ late: 1 }, 'reads_stale==0', '0 %?', 'inconclusive'],
  [{ late: 1 }, 'reads_stale_share<0.5', '0 %?', 'inconclusive'],
  [{ late: 1, isAccepted: true }, 'reads_stale==0', '0 %?', 'ok'],
  [{ late: 1, stale: 5 }, 'reads_stale>0', '50 %?', 'ok'],
  [{ late: 1 }, 'failed==0', '0 %?', 'ok'],
  [{ late: 0, caveat: BUSY }, 'reads_stale==0', '0 %?', 'inconclusive'],
  [{ late: 0, caveat: { code: 'short_delays' } }, 'reads_stale==0', '0 %?', 'inconclusive'],
  [{ late: 0, caveat: BUSY, stale: 10 }, 'reads_stale_share==1', '100 %?', 'ok'],
  [{ caveat: BUSY }, 'reads_stale==0', '0 %', 'ok'],
])('the reads %j that meet %s show %s, and the verdict is %s', (reads, threshold, cell, verdict) => {
  expect(judged(reads, threshold)).toMatchObject({ cell, verdict });
});

test('a note names the cause of the mark', () => {
  expect(judged({ late: 1 }, 'failed==0').notes).toContain('Some reads left late');
  expect(judged({ late: 0, caveat: BUSY }, 'failed==0').notes).toContain('kept the processors busy');
});
