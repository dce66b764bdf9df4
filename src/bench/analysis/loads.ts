/**
 * The model of a run. `summary.json` keeps the rows, the comparisons of the replicas and the timelines in separate lists. `withLoads`
 * joins them into loads, which the verdict, the report and `compare` read.
 *
 * A load is one row of a sweep. A split load has a sweep to itself, with a row for each segment between two changes of its settings.
 */
import type { ParityRow } from '../../cluster/model/parity-schema.ts';
import {
  type BenchResult,
  INTERRUPTED,
  type LoadFacts,
  type LossCount,
  type Row,
  type RowValues,
  type RunResult,
  type StepResult,
  type Timeline,
} from './schemas/result-schema.ts';

export interface Load extends LoadFacts {
  readonly sweep: BenchResult;
  readonly rows: readonly [Row, ...Row[]];
  /** Has what is measured once, at the end of a load: the lost writes, the dropped requests and the parity. */
  readonly lastRow: Row;
  readonly firstLeader: string;
  /** The replicas when the last write was acknowledged, and after they had time to catch up. */
  readonly atLastAck: readonly ParityRow[];
  readonly settled: readonly ParityRow[];
  /** False if the next step began without a wait for the followers. `settled` is then empty. */
  readonly hasFinalComparison: boolean;
  /** True if Ctrl-C ended the load, or the wait for its followers. */
  readonly isInterrupted: boolean;
  /** The steps of its `after`. */
  readonly after: readonly StepResult[];
  /** Its phases and outages; undefined if nothing happened during the load. */
  readonly timeline: Timeline | undefined;
  /** In a series, each row of a split load counts as a load. The last one can also lose the acknowledged writes of the others. */
  readonly earlierWrites?: number;
}

/** A result with its loads, in the order in which they ran. Only the result is stored. */
export type Run<Result = RunResult> = Result & {
  readonly loads: readonly Load[];
  /** Present if it stands for a series (report/loads/series-run.ts). */
  readonly runs?: readonly Run[];
};

type Recorded = Pick<RunResult, 'sweeps' | 'parity' | 'steps' | 'timelines'>;

export function withLoads<Result extends Recorded>(result: Result): Run<Result> {
  const loads = result.sweeps.flatMap((sweep) => {
    const [first, ...others] = sweep.results;
    if (sweep.is_split && first !== undefined) return buildLoad([first, ...others], sweep, result);
    return sweep.results.map((row) => buildLoad([row], sweep, result));
  });
  return { ...result, loads };
}

function buildLoad(rows: Load['rows'], sweep: BenchResult, { parity, steps, timelines }: Recorded): Load {
  const [first] = rows;
  const { name } = first.load;
  const comparisons = parity.filter(({ step }) => step === name);
  return {
    ...first.load,
    sweep,
    rows,
    lastRow: rows.at(-1) ?? first,
    firstLeader: first.leaders?.[0] ?? sweep.cluster.leader,
    atLastAck: comparisons.find(({ moment }) => moment === 'last ack')?.rows ?? [],
    settled: comparisons.find(({ moment }) => moment === 'settled')?.rows ?? [],
    hasFinalComparison: first.parity_method === undefined || first.parity_method.waited_ms !== undefined,
    isInterrupted: steps.some(({ step, detail }) => step === name && detail === INTERRUPTED),
    after: steps.filter(({ after_row: row }) => row === name),
    timeline: timelines?.find(({ load }) => load === name),
  };
}

/** Returns true if the load had planned actions, or a new leader. */
export function isDisturbed(load: LoadFacts): boolean {
  return load.has_actions || load.has_new_leader;
}

type Counted = 'requests' | 'successes' | 'fails' | 'unreplicated' | 'replication_unacked';

export function totalOf(rows: readonly Row[], field: Counted): number {
  return rows.reduce((sum, row) => sum + (row[field] ?? 0), 0);
}

/**
 * Returns how many of a load's own writes were lost, from its last row; undefined if they were not counted. A row without `lost_writes`
 * has only the number `lost`. If that is above 0, it is a lower bound, because a later write of a key may have hidden further losses.
 */
export function lostIn({ lost, lost_writes: losses }: RowValues): LossCount | undefined {
  if (losses !== undefined) return losses.own;
  return lost === undefined ? undefined : { lost, is_exact: lost === 0 };
}

/**
 * Returns the metric `lost` of a load, from its last row: all its lost writes, whichever step or row has lost them. Undefined if they were
 * not counted.
 */
export function allLostOf({ lost, lost_writes: losses }: RowValues): LossCount | undefined {
  if (lost === undefined) return undefined;
  return { lost, is_exact: losses === undefined ? lost === 0 : losses.own.is_exact && losses.later.is_exact };
}

/** Returns how many writes an application would have seen succeed. kvctl counts the unreplicated ones as failed, but they can be lost. */
export function reportedSuccesses(rows: readonly Row[]): number {
  return totalOf(rows, 'successes') + totalOf(rows, 'unreplicated');
}

export function hasLost({ lastRow }: Load): boolean {
  return (lostIn(lastRow)?.lost ?? 0) > 0;
}
