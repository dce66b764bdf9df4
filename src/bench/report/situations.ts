/**
 * The results of the loads of a scenario, each with its situation: which nodes were down, whose disk was slow. Several sweeps of
 * the quorum share a table, with a row per situation and a column per quorum.
 */

import { TRAITS } from '../../cluster/model/action.ts';
import { capitalised, count, list } from '../../lib/text.ts';
import { reasonsWhere } from '../analysis/caveats.ts';
import type { BenchResult, Mark, QuorumResult, RunResult } from '../analysis/result-schema.ts';
import { explainFailover, failedNodes } from './explain/failover.ts';
import { explainCaveatsOfSweeps } from './explain/load.ts';
import { ms, msRange } from './format.ts';
import { type Facts, factsOf, NEARLY_EQUAL } from './sweep-analysis.ts';
import { CAVEAT_MARK, type ColumnDefinition, type Table, tableOf } from './table.ts';

export interface Situation {
  /**
   * - `late`: a fault came after the last write
   * - `failover`: the leader was lost
   * - `limits`: writes succeeded only at some quorums
   * - `situation`: latencies under a fault
   * - `changes`: latencies of a load whose settings changed
   * - `disturbed`: a single load during which something else happened
   */
  readonly kind: 'late' | 'failover' | 'limits' | 'situation' | 'changes' | 'disturbed';
  readonly text: string;
  /** Why writes did not continue at some quorums. */
  readonly reasons: readonly string[];
}

/** Returns null for a load without faults, about which other sentences say more. */
export function findingOf({ marks }: RunResult, sweep: BenchResult): Situation | null {
  const facts = factsOf(sweep);
  const { rows, isQuorumSweep, name } = facts;
  const failover = explainFailover(facts, marks);
  if (failover !== null) {
    const [text, ...reasons] = failover;
    return { kind: 'failover', text, reasons };
  }
  const [late] = rows.flatMap((row) => reasonsWhere(row, ({ code }) => code === 'late_fault'));
  if (late !== undefined) return { kind: 'late', text: `${capitalised(late)}.`, reasons: [] };
  const situation = situationOf(sweep, marks);
  const begin = situation === '' ? '' : `With ${situation}, `;
  const [failed, passed] = [rows.filter(hasFailed), rows.filter((row) => row.successes > 0)];
  if (isQuorumSweep && failed.length > 0 && passed.length > 0) {
    return { kind: 'limits', text: capitalised(`${begin}writes succeed at ${name(passed)} and fail at ${name(failed)}.`), reasons: [] };
  }
  if (isQuorumSweep && rows.length > 1 && begin !== '' && passed.length > 0) {
    return { kind: 'situation', text: `${begin}a write takes ${latenciesText(facts)}.`, reasons: [] };
  }
  if (sweep.sweep.parameter === 'from' && passed.length > 0)
    return { kind: 'changes', text: capitalised(`${begin}${changesText(rows, marks)}.`), reasons: [] };
  const [only] = rows;
  const acts = only === undefined ? [] : marks.filter(({ at_ms: at }) => only.began_ms <= at && at <= only.ended_ms);
  if (rows.length !== 1 || only === undefined || (acts.length === 0 && begin === '')) return null;
  const what = acts.length === 0 ? begin : `In the load with ${list([...new Set(acts.map(({ text }) => `"${text}"`))])}, `;
  return { kind: 'disturbed', text: `${what}${outcomeText(only)}.`, reasons: [] };
}

function hasFailed({ successes, requests }: QuorumResult): boolean {
  return successes === 0 && requests > 0;
}

function outcomeText({ successes, requests, fails, avg_latency_ms: mean, quorum }: QuorumResult): string {
  const all = fails === 0 ? `all ${count(requests, 'write')}` : `${successes} of ${count(requests, 'write')}`;
  return `${all} succeeded at quorum ${quorum}${mean === null ? '' : `, in ${ms(mean)} on average`}`;
}

function changesText(rows: readonly QuorumResult[], marks: readonly Mark[]): string {
  const parts = rows.map(({ began_ms: began, avg_latency_ms: mean }, i) => {
    const change = marks.findLast(({ kind, at_ms: at }) => (kind === 'quorum' || kind === 'network') && at <= began);
    return `${mean === null ? 'failed' : `took ${ms(mean)}`} ${i === 0 ? 'at first' : `after "${change?.text ?? 'a change'}"`}`;
  });
  return `writes ${list(parts)}`;
}

function latenciesText({ measured, name }: Facts): string {
  const means = measured.map(({ avg_latency_ms: mean }) => mean);
  const isSame = Math.max(...means) - Math.min(...means) <= NEARLY_EQUAL * Math.max(...means);
  if (isSame) return `${msRange(means)} at every quorum`;
  return list(measured.map((row) => `${ms(row.avg_latency_ms)} at ${name([row])}`));
}

/** Returns the faults that were in force during the whole sweep, like `n4 and n5 down`; empty if there were none. */
export function situationOf({ results, cluster }: BenchResult, marks: readonly Mark[]): string {
  const [first, last] = [results[0], results.at(-1)];
  if (first === undefined || last === undefined) return '';
  const faults = marks.filter(({ at_ms: at, until_ms: until }) => at <= first.began_ms && until !== null && until >= last.ended_ms);
  const named = (nodes: readonly string[]) => list(nodes.map((id) => (id === cluster.leader ? `the leader ${id}` : id)));
  const down = faults.filter(({ kind }) => TRAITS[kind as keyof typeof TRAITS]?.isSilent).flatMap(({ nodes }) => nodes);
  const others = faults
    .filter(({ kind }) => !TRAITS[kind as keyof typeof TRAITS]?.isSilent)
    .map(({ text, nodes, by }) => (by === undefined ? `"${text}" in force` : `the disk of ${named(nodes)} slower by ${by} ms`));
  const ids = [...new Set(down)].sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
  const who = ids.includes(cluster.leader) ? named(ids) : `${ids.length} of ${count(cluster.followers, 'follower')} (${named(ids)})`;
  return list([...(ids.length === 0 ? [] : [`${who} down`]), ...others]);
}

/** Returns the sweeps of the quorum that a reader compares; none if there are fewer than two. */
export function comparedSweeps({ sweeps }: RunResult): readonly BenchResult[] {
  const wide = sweeps.filter(({ sweep, results }) => sweep.parameter === 'quorum' && results.length > 1);
  return wide.length < 2 ? [] : wide;
}

/** True if the question is how soon writes continued, and not how long one took. */
export function isAboutGaps(sweeps: readonly BenchResult[]): boolean {
  return sweeps.some(({ results }) => results.some(({ leaders = [] }) => leaders.length > 1));
}

/** Returns what failed during the sweep, like `leader and n2`, or else its name in the scenario. */
export function situationName(sweep: BenchResult, marks: readonly Mark[]): string {
  return failedNodes(factsOf(sweep), marks) ?? sweep.name;
}

/**
 * Returns a row per sweep and a column per quorum: the mean latency or, after the loss of a leader, the longest time without a
 * successful write.
 */
export function situationsTable(result: RunResult, sweeps: readonly BenchResult[]): Table {
  const { marks } = result;
  const quorums = [...new Set(sweeps.flatMap(({ results }) => results.map(({ quorum }) => quorum)))].sort((a, b) => a - b);
  const isGap = isAboutGaps(sweeps);
  const nameOf = (sweep: BenchResult): string => (isGap ? situationName(sweep, marks) : sweep.name);
  const cellOf = (row: QuorumResult | undefined): string | null => {
    if (row === undefined) return null;
    if (hasFailed(row)) return 'all fail';
    if (!isGap) return row.avg_latency_ms === null ? null : `${ms(row.avg_latency_ms)}${row.verdict === 'ok' ? '' : CAVEAT_MARK}`;
    return row.gap == null ? null : `${row.gap.is_over ? '' : '>'}${ms(row.gap.ms)}`;
  };
  const columns: readonly ColumnDefinition<BenchResult>[] = [
    { heading: isGap ? 'failed' : 'load', value: nameOf },
    ...quorums.map(
      (quorum): ColumnDefinition<BenchResult> => ({
        heading: `quorum ${quorum}`,
        isNumber: true,
        isBrief: true,
        value: ({ results }) => cellOf(results.find((row) => row.quorum === quorum)),
      }),
    ),
  ];
  const situations = sweeps.flatMap((sweep) => {
    const text = situationOf(sweep, marks);
    return text === '' ? [] : [`${nameOf(sweep)}: with ${text}.`];
  });
  const reasons = sweeps.flatMap((sweep) => findingOf(result, sweep)?.reasons.map((text) => `${nameOf(sweep)}: ${text}`) ?? []);
  const hasOpenGap = sweeps.some(({ results }) => results.some(({ gap }) => gap?.is_over === false));
  return tableOf(columns, sweeps, [
    ...(isGap && hasOpenGap ? ['> the load ended before a write succeeded'] : []),
    ...situations,
    ...reasons,
    // Failed writes make a mean unreliable, but this table has no means if it is about gaps.
    ...(isGap ? [] : explainCaveatsOfSweeps(sweeps.map(factsOf)).map((note) => `${CAVEAT_MARK} ${note}`)),
  ]);
}
