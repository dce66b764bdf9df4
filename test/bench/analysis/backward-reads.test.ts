import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { backwardReads } from '../../../src/bench/analysis/followers/backward-reads.ts';

/** From the oldest to the newest. As texts or as decimals, they would have another order. */
const VERSIONS = [null, '1.2', '1.9', '1.10', '2.3'];

const read = fc
  .record({ key: fc.constantFrom('a', '__proto__'), version: fc.constantFrom(...VERSIONS), startMs: fc.nat(30), tookMs: fc.nat(8) })
  .map(({ tookMs, ...rest }) => ({ ...rest, endMs: rest.startMs + tookMs }));

test('the reads that go back in time are those that a comparison of all pairs finds', () => {
  const law = fc.property(fc.array(read, { maxLength: 40, size: 'max' }), (reads) => {
    const expected = reads.filter((later) =>
      reads.some(
        ({ key, version, endMs }) =>
          key === later.key && endMs < later.startMs && VERSIONS.indexOf(version) > VERSIONS.indexOf(later.version),
      ),
    );
    const found = backwardReads(reads);
    expect(reads.filter((each) => found.has(each))).toEqual(expected);
  });
  return fc.assert(law, { numRuns: 300 });
});
