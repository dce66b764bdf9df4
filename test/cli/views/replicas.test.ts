import { expect, test } from 'vitest';
import type { Context } from '../../../src/cli/context.ts';
import { Output } from '../../../src/cli/output/output.ts';
import { renderParity } from '../../../src/cli/views/replicas.ts';
import type { ParityRow } from '../../../src/cluster/model/parity-schema.ts';
import { unreachableRow } from '../../../src/cluster/model/replica-diff.ts';

const context = { out: new Output({ format: 'table', color: 'never', isQuiet: false }, process) } as Context;

test.each<[Partial<ParityRow>[], string]>([
  [[{ compared_keys: 0, unverified_keys: 1 }], '1 of 1 follower is in sync with the leader (0 of 1 keys verified)'],
  [
    [{ compared_keys: 9 }, { compared_keys: 7, unverified_keys: 2 }],
    '2 of 2 followers are in sync with the leader (7 of 9 keys verified on n3)',
  ],
  [
    [{ status: 'mismatch', compared_keys: 7, unverified_keys: 2 }],
    '0 of 1 follower is in sync with the leader (7 keys compared and 2 unverified)',
  ],
])('the last line of parity counts the unverified keys of %j', (members, sentence) => {
  const rows = members.map(
    (own, index): ParityRow => ({ ...unreachableRow(`n${index + 2}`, ''), status: 'match', compared_by: 'rows', ...own }),
  );
  expect(renderParity(context, rows).split('\n').at(-1)).toBe(sentence);
});
