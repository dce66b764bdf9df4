/** Plans the rows of `bench --database` from what kvctl has found on the server, and says how each is measured. */

import { expectedLoadMs, type LoadOptions } from '../../../../bench/plan/load.ts';
import type { ExperimentPlan, MeasureStep } from '../../../../bench/plan/plan.ts';
import { DEFAULT_WARM_UP_WRITES } from '../../../../bench/plan/warm-up.ts';
import type { Ms } from '../../../../lib/units.ts';
import type { FoundDatabase } from '../existing.ts';
import { levelNameOf } from '../level-name.ts';

/**
 * How a row is measured.
 * - `single`: one write at a time, with the time until each replica has stored it
 * - `forecast`: computed from the writes of the first row
 * - `observed`: a write ends when the server reports enough replicas
 * - `waited`: the server itself waits
 * - `level`: commits with the server's own settings, for example at a level of PostgreSQL's `synchronous_commit`
 */
export type MeasuringMethod = 'single' | 'forecast' | 'observed' | 'waited' | 'level';

export interface DatabaseStep extends MeasureStep {
  readonly method: MeasuringMethod;
}

export interface DatabasePlan extends ExperimentPlan {
  readonly steps: readonly DatabaseStep[];
  /** Each load has new connections, so these writes come before each one. */
  readonly initialWarmUp: number;
  /** The clients that were asked for. The load has only one if the quorums are computed from single writes. */
  readonly writers: number;
}

interface DatabasePlanOptions {
  readonly found: FoundDatabase;
  readonly rows: readonly { readonly quorum: number; readonly method: MeasuringMethod }[];
  /** Levels of `synchronous_commit` to measure as well. */
  readonly levels: readonly string[];
  readonly load: LoadOptions;
  readonly seed: number;
  readonly initialWarmUp?: number | undefined;
}

/** The duration of a write that estimates assume. */
const WRITE_MS: Ms = 20;

export function planDatabase({ found, rows, levels, load: wanted, seed, initialWarmUp }: DatabasePlanOptions): DatabasePlan {
  // If the first row makes one write at a time, so do the others, because all rows of a table have the same load.
  const load = rows[0]?.method === 'single' ? { ...wanted, concurrency: 1 } : wanted;
  const expectedMs = expectedLoadMs(load, WRITE_MS);
  const common = { kind: 'measure', load, set: { quorum: null, network: null }, during: [], modelMs: 0 } as const;
  const quorumSteps = rows.map(({ quorum, method }): DatabaseStep => {
    const step = `quorum=${quorum}`;
    const label = `quorum ${quorum}`;
    const title = method === 'forecast' ? `${label}, estimated from the same writes` : label;
    return {
      ...common,
      step,
      title,
      label,
      method,
      sweep: 0,
      value: `${quorum}`,
      quorum,
      expectedMs: method === 'forecast' ? 0 : expectedMs,
    };
  });
  // The rows of the levels have a table of their own, so they belong to no sweep.
  const levelSteps = levels.map((level): DatabaseStep => {
    const step = `${levelNameOf(found.engine)}=${level}`;
    return { ...common, step, title: step, label: step, method: 'level', sweep: null, value: level, quorum: 0, expectedMs };
  });
  const steps = [...quorumSteps, ...levelSteps];
  return {
    kind: 'bench',
    name: 'bench',
    why: '',
    testbed: { kind: 'database' },
    seed,
    delay: null,
    writers: wanted.concurrency,
    initialWarmUp: initialWarmUp ?? DEFAULT_WARM_UP_WRITES.existingDatabase,
    sweeps: [{ name: 'bench', parameter: 'quorum', store: found.engine, values: rows.map(({ quorum }) => `${quorum}`), load }],
    steps,
    expectations: [],
    accepted: { failures: false, inconclusive: false },
    expectedMs: steps.reduce((sum, step) => sum + step.expectedMs, 0),
  };
}

export function isOneByOne({ concurrency, rate, readShare }: LoadOptions): boolean {
  return concurrency === 1 && rate === null && readShare === 0;
}

/** Returns where the latencies of a quorum come from: from writes that really wait for it, from the times of the replicas, or nowhere. */
export function latencyBasisOf({ alwaysWaits, untimed, topology, replicas }: FoundDatabase, quorum: number): 'commits' | 'lags' | 'none' {
  const present = topology?.present;
  // Without a setting of the server, each write really waits for its quorum: in Redis the one that it names, and in etcd a majority.
  if (present === undefined) return 'commits';
  // If the server makes every write wait, only its present setting can be measured.
  if (alwaysWaits) {
    const isPresentSetting = quorum === present.quorum && replicas.every(({ id }) => present.replicas.includes(id));
    return isPresentSetting ? 'commits' : 'none';
  }
  // Otherwise kvctl's commits wait for no replica, which is quorum 0. Higher quorums need the times of the replicas.
  if (quorum === 0) return 'commits';
  return untimed === undefined ? 'lags' : 'none';
}

/** The number of single writes that are followed to each replica before a load of several at a time. */
export const OBSERVED_WRITES = 50;

/**
 * Returns true if the step begins with `OBSERVED_WRITES` single writes, provided that the server reports when replicas have them. They
 * measure the lag of each replica, which is possible only without concurrent writes, and so not during the load of the step.
 */
export function forecastsFromLag({ method, quorum }: DatabaseStep): boolean {
  return quorum === 0 && (method === 'observed' || method === 'waited');
}
