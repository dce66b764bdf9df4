/**
 * Explains why followers of the user's own program stay different from its leader. A cause is named only if an experiment observed it
 * (testbed/cause-experiment.ts). Otherwise the possible causes are listed.
 *
 * The experiment writes keys in three ways. For each way, it stores the number of `keys`, and how many of them were `found` to be affected:
 * - `missing_spaced`: keys that were written once, one at a time, and that a follower lacks
 * - `missing_concurrent`: the same for keys that were written concurrently
 * - `reordered`: keys that were written twice, and whose final value a follower has replaced with the other one
 */

import type { Row } from '../../../bench/analysis/schemas/result-schema.ts';
import { ms } from '../../../bench/report/format.ts';
import { type ColumnDefinition, type Table, tableOf } from '../../../bench/report/tables/table.ts';
import type { LabResult } from '../../../extensions/programs/schema.ts';
import { capitalised, visible } from '../../../lib/text.ts';

type LabDifference = LabResult['differences'][number];
type StoredExperiment = NonNullable<LabResult['experiments']>[number];
type DifferenceFindings = Pick<LabResult, 'differences' | 'experiments'>;

interface MeasuredLoads {
  readonly followers: number;
  /** None if the latency was not measured. */
  readonly rows: readonly Row[];
}

/** Returns nothing if no follower stayed different. */
export function explainDifferences({ differences, experiments = [] }: DifferenceFindings, loads: MeasuredLoads): string[] {
  if (differences.length === 0) return [];
  const complete = experiments.filter(({ is_complete: isComplete }) => isComplete);
  const failedWriteCauses = differences.some(({ writes }) => writes.some(({ ok }) => !ok)) ? [FAILED_WRITE] : [];
  if (complete.length === 0)
    return [
      'The cause of the differences between the replicas is unknown.',
      possibleCausesText(['a write does not reach a follower', ...ORDER_CAUSES, ...failedWriteCauses]),
    ];
  const wasValueRead = differences.some(({ follower }) => follower !== null);
  return complete.flatMap((experiment, index) => {
    // Only the first experiment that found reordered writes gets the advice on them.
    const wasAdvised = complete.slice(0, index).some(({ reordered }) => reordered.found > 0);
    const causes = [...explainMissingWrites(experiment, loads, wasValueRead), ...explainReorderedWrites(experiment, !wasAdvised)];
    return causes.length > 0 ? causes : explainUnknownCause(experiment, failedWriteCauses);
  });
}

const FAILED_WRITE = 'a write that failed was stored on only some nodes';
const ORDER_CAUSES = [
  'a follower applies two writes of a key in another order than the leader',
  'a follower ignores the later write of a key',
];

/** Returns true if the experiment found acknowledged writes that a follower does not have. */
export function foundMissing({ missing_spaced: spaced, missing_concurrent: concurrent }: StoredExperiment): boolean {
  return spaced.found + concurrent.found > 0;
}

/** `wasValueRead` is true if a follower that differs has returned a value, so that kvctl reads it correctly. */
function explainMissingWrites(experiment: StoredExperiment, { followers, rows }: MeasuredLoads, wasValueRead: boolean): string[] {
  if (!foundMissing(experiment)) return [];
  const { quorum, missing_spaced: spaced, missing_concurrent: concurrent, waited_ms: waitedMs } = experiment;
  const [found, keys] = [spaced.found + concurrent.found, spaced.keys + concurrent.keys];
  const finding = atQuorum(
    quorum,
    `followers miss acknowledged writes: ${found} of ${keys} keys that were written only once ${found === 1 ? 'was' : 'were'} still ` +
      `missing on a follower after ${ms(waitedMs)}.`,
  );
  // A spaced write begins when the delay of the previous one is over. If it is missing, the order of messages cannot be the cause.
  const isOrderExcluded = spaced.found > 0 && experiment.are_delays_known;
  // At the highest quorum, the leader waits for every follower, and so cannot stop sending early. If writes are missing at a lower quorum
  // but not at the highest, that points to a leader that stops sending.
  const canStopEarly = quorum !== followers;
  const highestQuorumRow = rows.find((row) => row.quorum === followers);
  const wasInSyncAtHighestQuorum = highestQuorumRow !== undefined && endedInSync(highestQuorumRow);
  if (isOrderExcluded && canStopEarly && wasInSyncAtHighestQuorum)
    return [
      finding,
      `This fits a leader that stops sending a write when its quorum is reached, because the followers were in sync after quorum ${followers}.`,
    ];

  const causes: string[] = [];
  if (canStopEarly) causes.push('the leader stops sending a write when its quorum is reached');
  causes.push('the leader does not repeat a message that failed');
  causes.push(
    isOrderExcluded ? 'a follower discards the write' : 'a follower discards a write, for example if it arrives after a later one',
  );
  // If every key seems to be missing, and no follower has returned a value, kvctl may be reading the followers in the wrong way.
  if (found === keys && !wasValueRead) causes.push('a follower has another read than kvctl uses (see --mapping)');
  return [finding, possibleCausesText(causes)];
}

/** Returns true if all writes of the row succeeded, and all followers caught up afterwards. `settle_ms` is null if they never did. */
function endedInSync(row: Row): boolean {
  return row.fails === 0 && row.successes > 0 && row.settle_ms !== null;
}

function explainReorderedWrites({ quorum, reordered: { found, keys } }: StoredExperiment, addsAdvice: boolean): string[] {
  if (found === 0) return [];
  const finding = atQuorum(
    quorum,
    `followers apply writes in another order than the leader: for ${found} of ${keys} keys that were written twice, a follower had the ` +
      'leader’s final value and then replaced it.',
  );
  return [finding, ...(addsAdvice ? ['If the leader numbers its writes, a follower can ignore an older one.'] : [])];
}

function explainUnknownCause(
  { quorum, missing_spaced: spaced, missing_concurrent: concurrent }: StoredExperiment,
  otherCauses: readonly string[],
): string[] {
  const keys = spaced.keys + concurrent.keys;
  const evidence = keys === 0 ? '' : `: none of ${keys} keys that were written only once was missing on a follower`;
  return [
    atQuorum(quorum, `the cause of the differences is unknown${evidence}.`),
    possibleCausesText([...ORDER_CAUSES, 'a few writes do not reach a follower', ...otherCauses]),
  ];
}

function possibleCausesText(causes: readonly string[]): string {
  return `Possible causes: ${causes.join('; ')}.`;
}

function atQuorum(quorum: number | null, sentence: string): string {
  return quorum === null ? capitalised(sentence) : `At quorum ${quorum}, ${sentence}`;
}

export interface DifferenceExample {
  readonly sentence: string;
  /** The last writes of the key. */
  readonly table: Table;
}

/** Describes the first key that stayed different on a follower; null if there is none. */
export function exampleOfDifference({ differences: [first] }: Pick<LabResult, 'differences'>): DifferenceExample | null {
  if (first === undefined) return null;
  const { row, node, key, leader, follower, writes } = first;
  const has = (value: string | null): string => (value === null ? 'does not have it' : `has "${withoutPadding(value)}"`);
  // The name of a row, such as `quorum=2`, becomes `after quorum 2`.
  const when = row === '' ? '' : ` after ${row.replace('=', ' ')}`;
  const sentence = `Example${when}, key ${visible(key)}: the leader ${has(leader)}, and ${visible(node)} ${has(follower)}.`;
  return { sentence, table: tableOf(WRITE_COLUMNS, writes) };
}

/** Values of a load are padded to their size. */
function withoutPadding(value: string): string {
  return visible(value.replace(/^-+(?=.)/, ''));
}

const WRITE_COLUMNS: readonly ColumnDefinition<LabDifference['writes'][number]>[] = [
  { heading: 'value', value: ({ value }) => withoutPadding(value) },
  { heading: 'sent after', unit: 'ms', isNumber: true, value: ({ sent_ms: sent }) => sent },
  { heading: 'response after', unit: 'ms', isNumber: true, value: ({ answered_ms: answered }) => answered },
  { heading: 'result', value: ({ ok }) => (ok ? 'acknowledged' : 'failed') },
];
