/** Scripts read `verdict` and `findings` of summary.json, so docs/exit-codes.md must list all their values. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { CONSEQUENCES } from '../../src/bench/analysis/verdict/decide.ts';
import { FINDING_KINDS, findingSchema } from '../../src/bench/analysis/verdict/finding.ts';
import { VERDICT_TONES } from '../../src/bench/report/verdict.ts';
import { exitCodeOf } from '../../src/bench/run-experiment.ts';

const PAGE = readFileSync(new URL('../../docs/exit-codes.md', import.meta.url), 'utf8');
const VERDICTS = Object.keys(VERDICT_TONES) as (keyof typeof VERDICT_TONES)[];

/** Returns the cells of the first table that begins with this heading. */
function tableRows(firstHeading: string): string[][] {
  const blocks = PAGE.replace(/^<!--.*\n/gm, '').split('\n\n');
  const table = blocks.find((block) => block.startsWith(`| ${firstHeading} |`)) ?? '';
  const lines = table.split('\n').slice(2);
  return lines.map((line) =>
    line
      .split('|')
      .slice(1, -1)
      .map((cell) => cell.trim()),
  );
}

/** Returns the first word in backticks of each part of a cell, where semicolons separate the parts. */
function namesIn(cell = ''): string[] {
  return cell.split(';').flatMap((part) => /`(\w+)`/.exec(part)?.[1] ?? []);
}

function exitCodeFor(verdict: (typeof VERDICTS)[number]): string {
  return `${exitCodeOf({ verdict }, null)}`;
}

test.each(VERDICTS)('the verdict %s stands beside its exit code', (verdict) => {
  const codes = tableRows('code').flatMap(([code, cell]) => (namesIn(cell).includes(verdict) ? code : []));
  expect(codes).toContain(exitCodeFor(verdict));
});

test('every kind of finding is listed in the order of severity, with its exit codes, its verdicts and the rules that accept it', () => {
  const rows = tableRows('`kind`');
  expect(rows.flatMap(([kind]) => namesIn(kind))).toEqual(FINDING_KINDS);
  for (const [index, kind] of FINDING_KINDS.entries()) {
    const [, , codesCell = '', verdictsCell, rulesCell] = rows[index] ?? [];
    const { verdict, inScenario, acceptedBy } = CONSEQUENCES[kind];
    const verdicts = inScenario === undefined ? [verdict] : [verdict, inScenario];
    expect(namesIn(verdictsCell), kind).toEqual(verdicts);
    expect(codesCell.match(/\d+/g), kind).toEqual(expect.arrayContaining(verdicts.map(exitCodeFor)));
    expect(namesIn(rulesCell), kind).toEqual(acceptedBy);
  }
});

test('every value of `accepted_by` is explained', () => {
  const explained = tableRows('rule').flatMap(([rule]) => namesIn(rule));
  expect(explained.toSorted()).toEqual(findingSchema.shape.accepted_by.unwrap().options.toSorted());
});
