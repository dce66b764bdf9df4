/**
 * The error of `put --from` for a file in which no row names the fields.
 *
 * Invariant: it suggests a command only for a row with a field that the user has named. Any other row may be an entry, even `id,42` or
 * `key,abc`, and a command that takes it for the header would lose it.
 */
import type { KvctlError } from '../../lib/errors.ts';
import { jsonStart } from '../../lib/text.ts';
import { usage } from '../options/parsers.ts';
import { type CsvRow, columnName, DELIMITER_NAMES, isComment, isEmpty, isTitle, lineCountOf } from './csv-header.ts';
import { adviseFields, describeMissingFields, expectedFields, type FieldOptions, fieldsOf, listFields, requiredNames } from './fields.ts';

const MAX_EXAMPLE_COLUMNS = 8;

/** @param rows the rows of `beginning`, as `firstRowsOf` returns them */
export function missingHeaderError(file: string, options: FieldOptions, beginning: string, rows: readonly CsvRow[]): KvctlError {
  const fields = fieldsOf(options);
  // JSON below a line of text has commas, too, but its first cell has quotes.
  const tableRows = rows.filter((row) => !isTitle(row) && !row.cells[0]?.includes('"'));
  const typedNames = [options.keyField, options.valueField].filter((name) => name !== undefined).map(columnName);
  const [firstRow] = tableRows;
  if (firstRow?.cells.some((cell) => typedNames.includes(columnName(cell)))) {
    const found = firstRow.cells.filter((cell) => cell !== '');
    return usage(`line ${firstRow.line}: ${describeMissingFields(fields, found)}${adviseFields(file, fields, found)}`);
  }
  const { 0: text, index } = /\S.*/.exec(beginning) as RegExpExecArray;
  const line = lineCountOf(beginning.slice(0, index));
  if (firstRow === undefined)
    return usage(`line ${line}: expected JSON like {"a": 1}, or CSV with a header like key,value, got ${jsonStart(text, 60)}`);
  const names = requiredNames(fields);
  const withoutHeader = `if the file has no header, add a first line that names the columns,\n${adviseHeader(rows, names)}`;
  const [missing, alsoMissing] = names.filter((name) => !firstRow.cells.map(columnName).includes(columnName(name)));
  if (names.length === 2 && alsoMissing === undefined) {
    // `--key-field` alone would make the whole row the value.
    const [part, option] = missing === fields.key ? ['key', '--key-field, and add --value-field value'] : ['value', '--value-field'];
    const finding = `line ${firstRow.line}: the field ${JSON.stringify(missing)} is missing among ${listFields(firstRow.cells)}`;
    return usage(`${finding}\nif this line is the header, name the column of the ${part} with\n${option}\n${withoutHeader}`);
  }
  return usage(
    [
      `line ${line}: expected a header with ${expectedFields(fields)}, got ${jsonStart(text)}`,
      withoutHeader,
      'if it has a header, name the columns of the key and the value with\n--key-field and --value-field; with only --key-field, the value is the whole row',
    ].join('\n'),
  );
}

/** Shows a header only if exactly one delimiter gives all rows the same width. In `lamp;1,5`, two of them do. */
function adviseHeader(rows: readonly CsvRow[], names: readonly string[]): string {
  const filled = rows.filter((row) => !isEmpty(row) && !isComment(row));
  const [row, other] = [...Map.groupBy(filled, ({ delimiter }) => delimiter).values()].flatMap(([first, ...rest]) =>
    first !== undefined && first.cells.length > 1 && rest.every(({ cells }) => cells.length === first.cells.length) ? [first] : [],
  );
  if (row === undefined || other !== undefined) return 'with the same separator as in its rows';
  const separated = `separated by ${DELIMITER_NAMES[row.delimiter]}`;
  if (row.cells.length > MAX_EXAMPLE_COLUMNS) return separated;
  return `${separated}, such as:\n  ${row.cells.map((_, index) => names[index] ?? `column${index + 1}`).join(row.delimiter)}`;
}
