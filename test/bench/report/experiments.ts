/** The simulated experiments of the golden files about sentences, and the options that describe them. */

import { expect } from 'vitest';
import { z } from 'zod';
import { addSweepTradeoffs } from '../../../src/bench/analysis/quorums/add-tradeoffs.ts';
import type { BenchResult, Row } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { recommendationLines } from '../../../src/bench/report/explain/recommendation.ts';
import { headlineOf } from '../../../src/bench/report/report.ts';
import type { StoreName } from '../../../src/store/api/store.ts';
import { list, number, text } from '../../support/datadriven/command.ts';
import { defined, numbers, pairs } from '../../support/datadriven/values.ts';
import { type Lab, type MadeBench, makeSweep } from './bench-fixture.ts';
import { NOTHING } from './run-fixture.ts';

export const maybe = number.optional();

/** Without options, an experiment is the course lab of bench-fixture.ts. */
export const EXPERIMENT = {
  followers: maybe,
  quorums: numbers.optional(),
  delay: text.optional(),
  store: z.enum(['sqlite', 'memory', 'postgres', 'redis', 'etcd', 'mariadb', 'mysql']).optional(),
  writes: maybe,
  concurrency: maybe,
  keys: maybe,
  seed: maybe,
  loss: maybe,
  rate: maybe,
  readShare: maybe,
  overheadMs: maybe,
  dropped: maybe,
  timeoutMs: maybe,
  down: list.optional(),
  /** `4:0.1` lets a tenth of the writes of quorum 4 fail. */
  fail: pairs(number, number).optional(),
  /** The number of followers that the leader really waits for. */
  waitsFor: z.union([z.literal('k-1'), number]).optional(),
  busy: pairs(z.enum(['generator', 'leader']), number).optional(),
  /** Replaces the measured means, by quorum. `interval` is half the width of their intervals. */
  means: numbers.optional(),
  interval: number.default(0),
  /** Another parameter than the quorum, and its values with semicolons between them. */
  by: z.enum(['delay', 'loss', 'followers', 'concurrency', 'rate', 'value_bytes']).optional(),
  values: text.optional(),
  /** The zone of each node. */
  zones: list.optional(),
};

export type Experiment = z.output<z.ZodObject<typeof EXPERIMENT>>;

export const NO_TEXT = '(no text)';

export function labOf({ fail, waitsFor, busy, means, interval, ...options }: Experiment): Lab {
  const failing = new Map(fail);
  const changesOf = ({ quorum }: Row): Partial<Row> => {
    const mean = means?.[quorum - 1];
    return mean === undefined ? {} : { avg_latency_ms: mean, ci95_ms: [mean - interval, mean + interval] };
  };
  return {
    ...defined(options),
    // Only an existing database can be MySQL, and its run has the same form.
    store: (options.store ?? 'sqlite') as StoreName,
    busy: Object.fromEntries(busy ?? []),
    waitsFor: (quorum) => (waitsFor === 'k-1' ? Math.max(0, quorum - 1) : (waitsFor ?? quorum)),
    failShare: (quorum) => failing.get(quorum) ?? 0,
    override: changesOf,
  };
}

/** Many cases are about the same experiment. */
const made = new Map<string, MadeBench>();

export function sweepOf(options: Experiment): MadeBench {
  const name = JSON.stringify(options);
  const sweep = made.get(name) ?? simulated(options);
  made.set(name, sweep);
  return sweep;
}

function simulated(options: Experiment): MadeBench {
  const lab = { ...labOf(options), hasRowLocks: true };
  const { by: parameter = 'quorum', quorums = [1, 2, 3, 4, 5] } = options;
  if ((options.by === undefined) !== (options.values === undefined)) throw new Error('by= and values= belong together');
  const each = (value: string): Lab =>
    parameter === 'quorum' ? { ...lab, quorums: [Number(value)] } : { ...lab, [parameter]: parameter === 'delay' ? value : Number(value) };
  const sweep = makeSweep({ ...lab, parameter, values: options.values?.split(';') ?? quorums.map(String), each });
  return { ...sweep, result: inZones(sweep, options.zones) };
}

/** Returns the result of a cluster whose nodes are in these zones. */
function inZones({ result, samples }: MadeBench, zones: readonly string[] | undefined): BenchResult {
  if (zones === undefined) return result;
  const { answer: _, cluster, ...others } = result;
  const nodes = cluster.nodes.map((node, i) => ({ ...node, zone: zones[i] }));
  return addSweepTradeoffs(
    { ...others, cluster: { ...cluster, nodes } },
    Map.groupBy(samples, ({ row }) => row),
  );
}

export function benchHeadline(options: Experiment): string {
  const { result } = sweepOf(options);
  const { text: finding, reason } = headlineOf({ ...NOTHING, kind: 'bench', sweeps: [result] });
  const advice = recommendationLines(result);
  const [, quorum] = /^Recommended: quorum (\d+)/.exec(advice[0] ?? '') ?? [];
  if (options.down !== undefined) expect(advice.join(' '), 'a follower is down already').not.toMatch(/^Recommended.*survive/);
  if (quorum !== undefined) {
    const row = result.results.find((each) => each.quorum === Number(quorum));
    expect(row?.successes, 'writes succeeded at the recommended quorum').toBeGreaterThan(0);
  }
  return [finding, reason, ...advice].filter((line) => line !== '').join('\n');
}
