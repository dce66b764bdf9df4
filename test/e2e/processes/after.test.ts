/** The quickest sweep whose rows have faults, which a step `undo` ends before the next row. after.slow.test.ts has the others. */
import { test } from 'vitest';
import { expectSafeQuorum } from '../safe-quorum.ts';

test('on memory, each row meets the crash of `after`', () => expectSafeQuorum(['--set', 'cluster.store=memory']));
