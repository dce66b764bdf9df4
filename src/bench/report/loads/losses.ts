/**
 * Words how many acknowledged writes a scenario has lost, and in which loads.
 *
 * The last row of a load has three counts: the writes that the load lost while it ran (`own`, which `lostIn` returns), its writes that
 * `later` steps lost, and the writes `of_earlier_rows` that it destroyed. A count that is not exact is a lower bound.
 */
import { capitalised, count, list } from '../../../lib/text.ts';
import { lostIn } from '../../analysis/loads.ts';
import type { LossCount, RowValues, RunResult } from '../../analysis/schemas/result-schema.ts';
import { lostText } from '../format.ts';
import { type LabelledLoad, whereClause } from './labels.ts';

/** A sentence lists at most this many faults or loads. The tables have all of them. */
const MAX_LISTED = 5;

/** Returns a clause like `40 of 40 acknowledged writes were lost, after "kill n1"`; null unless a write is known to be lost. */
export function describeLosses({ lost_writes: losses }: RunResult): string | null {
  if (losses === undefined || losses.lost === 0) return null;
  const { acknowledged, lost, is_exact: isExact, after } = losses;
  // If all acknowledged writes are lost, no more can be, so even a lower bound is exact.
  const number = lostText({ lost, is_exact: isExact || lost === acknowledged });
  const loss = `${number} of ${count(acknowledged, 'acknowledged write')} ${lost === 1 ? 'was' : 'were'} lost`;
  const faults = after.map((fault) => `"${fault}"`);
  return faults.length === 0 ? loss : `${loss}, after ${shortList(faults, 'more fault')}`;
}

/**
 * Returns a sentence about the total, one about the loads that lost their own writes, and one about rows that destroyed writes of earlier
 * rows.
 */
export function lossSentences(result: RunResult, loads: readonly LabelledLoad[]): string[] {
  const total = describeLosses(result);
  const describeByLoad = (countIn: (row: RowValues) => LossCount | undefined): string[] =>
    loads.flatMap((load) => {
      const losses = countIn(load.lastRow);
      return losses?.lost ? lostText(losses) + whereClause(load) : [];
    });
  const lostInOwnLoad = describeByLoad(lostIn);
  const destroyed = describeByLoad((row) => row.lost_writes?.of_earlier_rows);
  const sentences = total === null ? [] : [`${capitalised(total)}.`];
  // With a single load, the total is enough. But a run of an older version has no total, and only the counts of its loads.
  const needsCountsByLoad = loads.length > 1 || total === null;
  if (lostInOwnLoad.length > 0 && needsCountsByLoad)
    sentences.push(`Writes lost during their own load: ${shortList(lostInOwnLoad, 'more load')}.`);
  if (destroyed.length > 0) sentences.push(`Writes of earlier rows that a row destroyed: ${shortList(destroyed, 'more row')}.`);
  return sentences;
}

/** Names the loads whose count is a lower bound of 0. A headline that listed only the proven losses would imply that these lost nothing. */
export function explainUnknownLosses(loads: readonly LabelledLoad[]): string[] {
  const unknown = loads.filter(({ lastRow }) => {
    const losses = lostIn(lastRow);
    return losses?.lost === 0 && !losses.is_exact;
  });
  if (unknown.length === 0) return [];
  if (loads.length === 1) return ['The run does not show whether writes were lost during the load.'];
  const places = unknown.map((load) => whereClause(load).trim());
  return [`The run does not show whether writes were lost ${shortList(places, 'more load')}.`];
}

/** Returns the writes of a load that it lost itself or that later steps lost; undefined if they were not counted. */
export function lostInAllSteps(lastRow: RowValues): LossCount | undefined {
  if (lastRow.lost_writes === undefined) return lostIn(lastRow);
  const { own: lostInOwnLoad, later } = lastRow.lost_writes;
  return { lost: lostInOwnLoad.lost + later.lost, is_exact: lostInOwnLoad.is_exact && later.is_exact };
}

function shortList(items: readonly string[], more: string): string {
  const others = items.length - MAX_LISTED;
  return list(others > 0 ? [...items.slice(0, MAX_LISTED), count(others, more)] : items);
}
