/** Chooses the latency tables with which the result of a run begins, in the terminal and in its report. */
import { count } from '../../lib/text.ts';
import type { BenchResult, RunResult } from '../measure/result-schema.ts';
import { benchTable, enginesTable, rowsTable } from './bench-tables.ts';
import { comparedSweeps, findingOf, isAboutGaps, situationsTable } from './situations.ts';
import { amountText, paceText } from './sweep.ts';
import type { TitledTable } from './table.ts';
import { tradeoffTable } from './tradeoff-tables.ts';

/** Returns none if the run has no load. `hasIntervals` adds the confidence intervals to a table of quorums. */
export function latencyTables(result: RunResult, hasIntervals: boolean): readonly TitledTable[] {
  const engines = enginesTable(result);
  if (engines !== null) return [{ title: 'Latency: mean of each store', table: engines }];
  const compared = comparedSweeps(result);
  const measured = result.sweeps.filter((sweep) => sweep.results.length > 0 && !compared.includes(sweep));
  const ofQuorums = measured.filter((sweep) => hasQuorumTable(result, sweep));
  const others = measured.filter((sweep) => !ofQuorums.includes(sweep));
  const situations = isAboutGaps(compared) ? 'Failover: longest time without a successful write' : 'Latency: mean of each load';
  return [
    ...(compared.length === 0 ? [] : [{ title: situations, table: situationsTable(result, compared) }]),
    ...ofQuorums.flatMap((sweep) =>
      sweep.answer === undefined ? [] : [{ title: titleOf(result, sweep), table: tradeoffTable(sweep.answer, sweep, hasIntervals) }],
    ),
    ...(others.length > 1
      ? [{ title: `Latency: ${count(others.length, 'load')}`, table: rowsTable(others, result.marks) }]
      : others.map((sweep) => ({ title: titleOf(result, sweep), table: benchTable(sweep, result.marks) }))),
  ];
}

/** Returns true if `latencyTables` shows what each quorum of the sweep costs and protects. A fault would make that misleading. */
export function hasQuorumTable(result: RunResult, sweep: BenchResult): boolean {
  const isAlone = enginesTable(result) === null && !comparedSweeps(result).includes(sweep);
  return isAlone && sweep.answer !== undefined && (result.kind === 'bench' || findingOf(result, sweep) === null);
}

function titleOf({ sweeps }: RunResult, sweep: BenchResult): string {
  const { parameter } = sweep.sweep;
  const parts = [
    ...(parameter === 'writes' ? [] : [amountText(sweep)]),
    ...(parameter === 'rate' || parameter === 'concurrency' ? [] : [paceText(sweep.workload)]),
    ...(parameter === 'keys' ? [] : [`on ${count(sweep.workload.keys, 'key')}`]),
  ];
  return `Latency${sweeps.length > 1 ? ` of ${sweep.name}` : ''}: ${parts.join(', ')}`;
}
