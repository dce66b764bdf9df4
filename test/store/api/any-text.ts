import * as fc from 'fast-check';

/** Characters of each length in UTF-8. fast-check's own unit `binary` takes most of a second to prepare. */
export const character = fc
  .oneof(fc.nat(0x7f), fc.nat(0xd7ff), fc.integer({ min: 0xe000, max: 0x10ffff }))
  .map((code) => String.fromCodePoint(code));
