/** Compares the table in test/failures.md with the numbers in the titles of the tests. */
import { filesLike, textOf } from './project-files.ts';

const TABLE = 'test/failures.md';

export function wrongFailureNumbers(): string[] {
  const rows = [...textOf(TABLE).matchAll(/^\| (\d+) \|.*$/gm)].map(([row, number]) => ({ number: Number(number), row }));
  const misplaced = rows.filter(({ number }, index) => number <= (rows[index - 1]?.number ?? 0));
  const listed = new Set(rows.flatMap(({ number, row }) => filesIn(row).map((file) => `failure ${number} in ${file}`)));
  const tests = filesLike('test/**/*.test.ts', 'test/**/testdata/*.txt', 'test/**/golden/**/*.txt');
  const titled = new Set(tests.flatMap((file) => numbersIn(file).map((number) => `failure ${number} in ${file}`)));
  return [
    ...misplaced.map(({ number }) => `${TABLE}: expected increasing numbers, but ${number} is not higher than the one before`),
    ...[...listed.difference(titled)].map((place) => `${TABLE}: lists ${place}, but no title there has this number`),
    ...[...titled.difference(listed)].map((place) => `${TABLE}: does not list ${place}`),
  ];
}

function filesIn(row: string): string[] {
  const lastCell = row.split(' | ').at(-1) ?? '';
  return lastCell.match(/(?<=`)test\/[^`]+(?=`)/g) ?? [];
}

/** The title of a golden test is its first line. */
function numbersIn(file: string): string[] {
  const text = textOf(file);
  const [firstLine = ''] = text.split('\n');
  const titles = file.endsWith('.txt') ? firstLine : text;
  return [...titles.matchAll(/\(failures? ([\d, ]+)\)/g)].flatMap(([, list = '']) => list.split(', '));
}
