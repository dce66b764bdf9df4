/** Random input for parsers: valid samples with a part removed or inserted, and long repetitions that make a slow parser time out. */
import * as fc from 'fast-check';

const PIECES = [...'{}[]()"\'\\:;,#=<>.-+%*&!|/ \t\n\r0a', '\u0000', '\ufeff', 'é', '1e999', 'null', '__proto__', '1.', '0 ', 'a:', ', '];
/** A parser that needs quadratic time takes about a minute for so many characters. */
const LONG = 200_000;

/** @param longest the length of the long insertions, for parsers that refuse longer input unread */
export function damagedText(samples: readonly string[], longest = LONG): fc.Arbitrary<string> {
  const piece = fc.constantFrom(...PIECES);
  const insertion = fc.oneof(
    { weight: 6, arbitrary: fc.array(piece, { maxLength: 3 }).map((pieces) => pieces.join('')) },
    { weight: 1, arbitrary: fc.string({ unit: 'binary' }) },
    { weight: 1, arbitrary: piece.map((text) => text.repeat(longest / text.length)) },
  );
  return fc
    .constantFrom(...samples)
    .chain((sample) =>
      fc
        .tuple(fc.noBias(fc.nat(sample.length)), fc.nat(12), insertion)
        .map(([at, removed, inserted]) => sample.slice(0, at) + inserted + sample.slice(at + removed)),
    );
}
