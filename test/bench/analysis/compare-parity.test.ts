import { expect, test } from 'vitest';
import { compareParity } from '../../../src/bench/analysis/compare/parity.ts';
import type { RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { parityComparisonSentence, parityComparisonTable } from '../../../src/bench/report/comparison.ts';
import type { ParityRow } from '../../../src/cluster/model/parity-schema.ts';
import { parityRow } from '../../support/parity-row.ts';

/** Returns a run whose followers lag at each last acknowledgement, and end in these states at quorums 1, 2, … */
function runOf(...ends: readonly (readonly ParityRow['status'][])[]): Pick<RunResult, 'parity'> {
  const parity = ends.flatMap((statuses, index) => {
    const step = `quorum=${index + 1}`;
    return [
      { step, moment: 'last ack' as const, at_ms: 0, rows: statuses.map(() => parityRow({ status: 'lag' })) },
      { step, moment: 'settled' as const, at_ms: 1, rows: statuses.map((status) => parityRow({ status })) },
    ];
  });
  return { parity };
}

const IN_SYNC = runOf(['match', 'match'], ['match', 'match']);

test('two runs whose followers are in sync get a sentence and no table', () => {
  const changes = compareParity([IN_SYNC], [IN_SYNC]);
  expect(parityComparisonSentence(changes)).toBe('In both runs, all followers were in sync with the leader after each load.');
  expect(parityComparisonTable(changes)).toBeNull();
});

test('followers that differ are counted for each row that both runs have', () => {
  const changes = compareParity(
    [runOf(['mismatch', 'lag'], ['match', 'match'], ['lag'])],
    [runOf(['match', 'lag'], ['match', 'mismatch'])],
  );
  expect(parityComparisonTable(changes)?.rows).toEqual([
    ['quorum=1', '0 of 2', '1 of 2'],
    ['quorum=2', '2 of 2', '1 of 2'],
  ]);
  expect(parityComparisonSentence(changes)).toBe(
    'Followers were not in sync with the leader after the load in run a at quorum=1, and in run b at every row.',
  );
});

test('a follower that could not be read is neither in sync nor different', () => {
  const changes = compareParity([runOf(['match', 'unreachable'], ['unknown'])], [IN_SYNC]);
  expect(parityComparisonTable(changes)?.rows.map(([, a]) => a)).toEqual(['1 of 1 (1 other not read)', 'not compared']);
  expect(parityComparisonSentence(changes)).toBeNull();
});
