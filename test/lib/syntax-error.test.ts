import { expect, test } from 'vitest';
import { withErrorLine } from '../../src/lib/syntax-error.ts';

/** Returns the place that is reported for a record which begins in line 100 of its file. */
function reportedPlace(text: string): string | undefined {
  try {
    JSON.parse(text);
  } catch (error) {
    return withErrorLine({ text, line: 100 }, (error as Error).message).split(':')[0];
  }
  return undefined;
}

/** Returns an indented object with one member per line. */
function indented(...members: readonly string[]): string {
  return ['{', ...members.map((member) => `  ${member}`), '}'].join('\n');
}

test.each([
  ['a missing comma', indented('"first": 1,', '"second": 2', '"third": 3'), 'line 103'],
  ['a comma before the end', indented('"first": 1,', '"second": 2,'), 'line 103'],
  ['a word without quotes', indented('"first": 1,', '"second": oops,', '"third": 3'), 'line 102'],
  ['an error in a record of one line', '{"a": oops}', 'line 100'],
])('%s is reported in its line', (_name, text, place) => {
  expect(reportedPlace(text)).toBe(place);
});

test('if the text that the parser quotes occurs twice, all lines of the record are named', () => {
  const members = ['"a": "1234567890 oops 1234567890",', '"b": 1234567890 oops 1234567890'];
  const record = { text: indented(...members), line: 100 };
  const message = `Unexpected token 'o', ..."234567890 oops 12345"... is not valid JSON`;
  expect(withErrorLine(record, message)).toMatch(/^lines 100 to 103: /);
});
