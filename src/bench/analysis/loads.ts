/** The loads of a run. A load is one row, unless a change of its settings has split it into several. */
import type { BenchResult, QuorumResult, RunResult } from './result-schema.ts';

export interface MeasuredLoad {
  /** The name of its step, which is the subject of its expectations. */
  readonly name: string;
  readonly sweep: BenchResult;
  readonly rows: readonly [QuorumResult, ...QuorumResult[]];
}

/** Returns the loads in the order in which they ran. */
export function loadsOf({ sweeps }: Pick<RunResult, 'sweeps'>): MeasuredLoad[] {
  return sweeps.flatMap((sweep): MeasuredLoad[] => {
    const [first, ...others] = sweep.results;
    if (first !== undefined && sweep.sweep.parameter === 'from') return [{ name: sweep.name, sweep, rows: [first, ...others] }];
    return sweep.results.map((row) => ({ name: row.row, sweep, rows: [row] }));
  });
}

export function totalOf(rows: readonly QuorumResult[], member: 'requests' | 'successes' | 'fails'): number {
  return rows.reduce((sum, row) => sum + row[member], 0);
}

/** Returns a lower bound of the acknowledged writes that were lost; undefined if they were not counted. */
export function lostIn({ rows }: MeasuredLoad): number | undefined {
  return rows.at(-1)?.lost;
}
