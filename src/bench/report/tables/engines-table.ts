/**
 * The table of `bench` with several engines: the mean latency of each store, with one row per quorum.
 *
 * Each store has one sweep, whose rows are its quorums. A row with the verdict `inconclusive` has an unreliable mean.
 */

import { driveCacheCaveat } from '../../../databases/traits.ts';
import { capitalised } from '../../../lib/text.ts';
import { mayHaveStaleReads } from '../../analysis/rows/row-values.ts';
import type { BenchResult } from '../../analysis/schemas/result-schema.ts';
import { explainRowLocks } from '../explain/engine.ts';
import { explainCaveats, explainFailures } from '../explain/load.ts';
import { latencyCell } from '../format.ts';
import { stalePercentageCell } from '../metric-text.ts';
import { analyseSweep } from '../sweep-analysis.ts';
import { type ColumnDefinition, type TitledTable, tableOf } from './table.ts';

/** @param system the operating system on which they were measured */
export function enginesTable(sweeps: readonly BenchResult[], system?: string): TitledTable {
  const all = sweeps.map(analyseSweep);
  const rows = all.flatMap((facts) => facts.rows);
  const quorums = [...new Set(rows.map(({ quorum }) => quorum))].sort((a, b) => a - b);
  const columns: readonly ColumnDefinition<number>[] = [
    { heading: 'quorum', isNumber: true, value: (quorum) => `${quorum}` },
    ...all.map(({ rows: rowsOfStore, result: { name } }): ColumnDefinition<number> => {
      const rowAt = (quorum: number) => rowsOfStore.find((row) => row.quorum === quorum);
      return {
        heading: name,
        isNumber: true,
        value: (quorum) => latencyCell(rowAt(quorum)?.avg_latency_ms),
        isUnreliable: (quorum) => rowAt(quorum)?.verdict === 'inconclusive',
      };
    }),
    {
      heading: 'model',
      isNumber: true,
      priority: 'high',
      value: (quorum) => latencyCell(rows.find((row) => row.quorum === quorum && row.model_ms !== null)?.model_ms),
    },
    ...sweeps.filter(({ results }) => results.some(mayHaveStaleReads)).map(staleColumn),
  ];
  const notes: string[] = [];
  for (const facts of all) {
    const locks = explainRowLocks(facts);
    if (locks !== null) notes.push(locks);
    const failures = explainFailures(facts);
    if (failures !== null) notes.push(`${facts.result.name}: ${failures}`);
  }
  const stores = sweeps.map(({ cluster }) => cluster.store);
  const caveat = driveCacheCaveat(stores, system);
  if (caveat !== null) notes.push(`${capitalised(caveat)}.`);
  return { title: 'Latency in ms: mean of each store', table: tableOf(columns, quorums, [...explainCaveats(all), ...notes]) };
}

function staleColumn({ name, results }: BenchResult): ColumnDefinition<number> {
  const value = (quorum: number): string | null => {
    const reads = results.find((row) => row.quorum === quorum)?.reads;
    return reads == null ? null : stalePercentageCell(reads);
  };
  return { heading: `stale reads on ${name}`, isNumber: true, wrapAt: 11, value };
}
