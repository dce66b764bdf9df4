import { stripVTControlCharacters } from 'node:util';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { layOutTable, padTable } from '../../../src/cli/output/table.ts';
import { painter, sanitize, visibleCell } from '../../../src/cli/output/terminal.ts';

const plain = painter(false);
const paint = painter(true);

test('no text is cut, in any script, and colours do not change the layout', async () => {
  const text = fc.string({
    unit: fc.oneof(fc.string({ unit: 'grapheme', maxLength: 1 }), fc.constantFrom('ส', 'ั', '日', '👩‍👧', '\u001b[31m')),
  });
  await fc.assert(
    fc.property(fc.array(text, { minLength: 1, maxLength: 4 }), (texts) => {
      const linesWith = (style: (text: string) => string) =>
        layOutTable(
          ['text', 'end'],
          texts.map((text) => [style(text), '|']),
          plain,
        ).map(sanitize);
      const lines = linesWith((text) => text);
      for (const [row, text] of texts.entries()) expect(lines[row + 1]).toContain(visibleCell(text));
      expect(linesWith((text) => paint('red', text)).map((line) => stripVTControlCharacters(line))).toEqual(lines);
    }),
  );
});

test('a value of a megabyte is shown whole', () => {
  const value = '日本'.repeat(170_000);
  expect(layOutTable(['key', 'value'], [['a', value]], plain)).toEqual(['key  value', `a    ${value}`]);
});

test('the last of thousands of rows widens the columns of the first', () => {
  const rows = [...Array.from({ length: 2_500 }, () => ['a', 1]), ['the longest', 1_000]];
  const lines = layOutTable(['key', '>n'], rows, plain);
  expect(lines).toHaveLength(2_502);
  expect([lines[0], lines[1], lines.at(-1)]).toEqual(['key             n', 'a               1', 'the longest  1000']);
});

test('a later page keeps the widths of the earlier one', () => {
  const { widths } = padTable(['key', 'n'], [['日本語', 1]], plain);
  expect(padTable(['key', 'n'], [['a', 2]], plain, widths).lines).toEqual(['key     n', 'a       2']);
});

test('padding gives the lines that the library gives', async () => {
  const text = fc.string({ unit: fc.constantFrom(...'a 1é日😀\n'), maxLength: 6 });
  const cell = fc.oneof(
    text,
    fc.integer(),
    fc.constant(null),
    text.map((each) => paint('red', each)),
  );
  await fc.assert(
    fc.property(fc.array(fc.tuple(cell, cell, cell), { maxLength: 4 }), (rows) => {
      const columns = ['key', '>n', 'end'];
      expect(padTable(columns, rows, paint).lines).toEqual(layOutTable(columns, rows, paint));
    }),
  );
});

test('a large value does not widen the other rows of a list', () => {
  const large = 'v'.repeat(100_000);
  const { lines } = padTable(
    ['value', 'version'],
    [
      [large, '1.1'],
      ['a', '1.2'],
    ],
    plain,
  );
  expect(lines).toEqual(['value  version', `${large}  1.1`, 'a      1.2']);
});
