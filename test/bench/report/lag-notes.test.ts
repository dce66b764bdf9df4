import { expect, test } from 'vitest';
import { lagCellNotes } from '../../../src/bench/report/tables/metric-notes.ts';

test('a lag of ≥0 ms is explained, and an exact or a longer lag is not', () => {
  const polled = { node: 'n2', max_ms: 0, has_gaps: false, poll_ms: 100 };
  expect(lagCellNotes([polled])).toEqual([{ column: 'max lag', text: expect.stringContaining('≥0 ms means that no poll saw a lag') }]);
  expect(lagCellNotes([{ ...polled, max_ms: 40 }])).toEqual([]);
  expect(lagCellNotes([{ node: 'n2', max_ms: 0, has_gaps: false }])).toEqual([]);
});
