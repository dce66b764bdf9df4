/** The results of `kvctl check` as text, tables and documents. */

import { stripVTControlCharacters } from 'node:util';
import type { CommandResult, Output } from '../../../../cli/output/output.ts';
import { markdownRows } from '../../../../lib/markdown.ts';
import { list, markdownText, oneLine, visible } from '../../../../lib/text.ts';
import { formatMs } from '../../../../lib/units.ts';
import { outcomeOf, preparationOf, type RequestRow } from '../../labs/api/exchange.ts';
import { PART_TITLES } from '../harness/check.ts';
import { type CheckRow, type Counts, changesText, countsText, type GradeReport } from '../report/document.ts';
import { FILES_COST_NOTHING, gradePage, NO_POINTS_LOST, remarksOf } from '../report/markdown.ts';
import { commandsOf, groupConcurrentWrites } from '../report/reproduce.ts';

const SHOWN_REQUESTS = 3;
const SHOWN_LINES = 10;
/** The checks that cost no points have columns of their own. */
const FILE_CHECKS = [
  { id: 'integration-test', heading: 'test' },
  { id: 'analysis', heading: 'analysis' },
];
const STYLE = { pass: 'green', fail: 'red', unknown: 'yellow' } as const;
const INDENT = '         ';

export function showReport(out: Output, report: GradeReport): CommandResult {
  return {
    table: () => forPeople(out, report),
    json: report,
    rows: report.checks.map(({ id, part, title, verdict, why, seconds }) => ({ id, part, title, verdict, why, seconds })),
    md: () => gradePage(report),
  };
}

/** One of several submissions that were graded together. */
export interface Graded {
  readonly name: string;
  /** Null if the submission could not be graded; then `errorMessage` has the reason. */
  readonly report: GradeReport | null;
  readonly errorMessage: string | null;
  /** Whose fault that is, it seems; null if it was graded, or if the run was interrupted before. */
  readonly blame: string | null;
}

export function showAll(out: Output, graded: readonly Graded[]): CommandResult {
  const files = FILE_CHECKS.filter(({ id }) => graded.some(({ report }) => report?.checks.some((check) => check.id === id)));
  const resultOf = (report: GradeReport, id: string) => {
    const verdict = report.checks.find((check) => check.id === id)?.verdict ?? 'unknown';
    return verdict === 'unknown' ? '?' : verdict;
  };
  const hasChanges = graded.some(({ report }) => changesOf(report) !== '');
  const errorText = ({ errorMessage, blame }: Graded) =>
    `${reasonOf(errorMessage ?? '')}${blame === null ? '' : ` (the fault of ${blame}, it seems)`}`;
  const cells = graded.map((each) => {
    const { name, report } = each;
    const changes = hasChanges ? [changesOf(report)] : [];
    if (report === null) return [name, '-', '-', ...files.map(() => '-'), ...changes, out.paint('red', errorText(each))];
    const results = files.map(({ id }) => resultOf(report, id));
    return [name, shareOf(report.task), shareOf(report.beyond), ...results, ...changes, report.begin_with ?? ''];
  });
  const headings = ['submission', 'required', 'additional', ...files.map(({ heading }) => heading)];
  const last = [...(hasChanges ? ['since the last time'] : []), 'begin with'];
  return {
    table: () => out.table([...headings.map((each) => (/required|additional/.test(each) ? `>${each}` : each)), ...last], cells),
    md: () =>
      courseText(
        [...headings, ...last],
        cells.map((row) => row.map(stripVTControlCharacters)),
        graded,
      ),
    json: { submissions: graded.map(({ name, report, errorMessage, blame }) => report ?? { name, trouble: errorMessage, fault: blame }) },
    isForSpreadsheets: true,
    rows: graded.map(toCsvRow),
  };
}

/** A submission that could not be graded has no report, and so empty cells. */
function toCsvRow({ name, report, errorMessage, blame }: Graded): Record<string, string | number | null> {
  const verdicts = Object.fromEntries((report?.checks ?? []).map(({ id, verdict }) => [id, verdict]));
  return {
    submission: name,
    task_passed: report?.task.passed ?? null,
    task_failed: report?.task.failed ?? null,
    beyond_passed: report?.beyond.passed ?? null,
    beyond_failed: report?.beyond.failed ?? null,
    begin_with: report?.begin_with ?? null,
    trouble: errorMessage === null ? null : oneLine(errorMessage),
    fault: blame,
    ...verdicts,
    task_unknown: report?.task.unknown ?? null,
    beyond_unknown: report?.beyond.unknown ?? null,
    fixed: report?.changes?.fixed.join(' ') ?? null,
    broken: report?.changes?.broken.join(' ') ?? null,
  };
}

/** Returns the page for the teacher: the table, and what kvctl does not grade of each submission. */
function courseText(headings: readonly string[], cells: readonly (readonly string[])[], graded: readonly Graded[]): string {
  const notes = graded.flatMap(({ name, report }) => {
    const lines = report?.for_teacher ?? [];
    return lines.length === 0 ? [] : [`### ${markdownText(name)}`, lines.map((line) => `- ${markdownText(line)}`).join('\n')];
  });
  return [
    '# Results',
    markdownRows(
      headings,
      cells.map((row) => row.map(markdownText)),
    ),
    ...(notes.length === 0 ? [] : ['## Not graded by kvctl', ...notes]),
  ].join('\n\n');
}

function changesOf(report: GradeReport | null): string {
  return report?.changes === undefined ? '' : changesText(report.changes);
}

const NAMES_REASON = /error|exception|cannot|not found|no such|denied|refused|invalid/i;

/** Returns an error in one line: what happened and, of the output that follows, the line that has the reason. */
function reasonOf(errorMessage: string): string {
  // Compose begins each line of a log with the name of the container.
  const [first = '', ...rest] = errorMessage.split('\n').map((line) => line.replace(/^\s*([\w.-]+ +\| ?)?/, '').trim());
  const output = rest.filter((line) => line !== '');
  if (!first.endsWith(':') || output.length === 0) return oneLine(first);
  const isOutput = /It said:$/.test(first);
  const reason = isOutput ? (output.findLast((line) => NAMES_REASON.test(line)) ?? output.at(-1)) : output[0];
  return oneLine(`${first.replace(/\. It said:$/, ':')} ${reason}`);
}

function forPeople(out: Output, report: GradeReport): string {
  const { checks, task, beyond, begin_with: first, seconds } = report;
  const { for_teacher: notGraded = [] } = report;
  const part = (name: CheckRow['part']) =>
    blocks(
      out,
      checks.filter((check) => check.part === name),
    );
  const begin = checks.find(({ id }) => id === first);
  const remarks = remarksOf(report);
  const changes = changesOf(report);
  return [
    ...(changes === '' ? [] : [`${out.paint('bold', 'Since the last time')}, ${changes}`, '']),
    ...(remarks.length === 0 ? [] : [...remarks, '']),
    ...(task.passed + task.failed + task.unknown === 0
      ? []
      : [out.paint('bold', `${PART_TITLES.task}: ${countsText(task)}`), ...part('task'), '']),
    ...(checks.some((check) => check.part === 'files' && check.applies !== false)
      ? [`${out.paint('bold', `${PART_TITLES.files}.`)} ${FILES_COST_NOTHING}`, ...part('files'), '']
      : []),
    ...(beyond.passed + beyond.failed + beyond.unknown === 0
      ? []
      : [out.paint('bold', `${PART_TITLES.beyond}: ${countsText(beyond)}`), ...part('beyond'), '']),
    ...unpublishedPortsNote(report),
    ...(task.unknown + beyond.unknown === 0 ? [] : [NO_POINTS_LOST]),
    ...(notGraded.length === 0
      ? []
      : [out.paint('bold', 'Not graded, for the teacher:'), ...notGraded.map((line) => `  ${visible(line)}`), '']),
    ...(begin === undefined ? [] : [`${out.paint('bold', 'Begin with:')} ${begin.title} (${begin.id})`]),
    out.paint('dim', `took ${formatMs(seconds * 1000)}`),
  ].join('\n');
}

/** Returns a note if a printed command calls a port that kvctl has chosen, because the Compose file publishes none for that service. */
function unpublishedPortsNote({ checks, compose }: GradeReport): string[] {
  const called = new Set(checks.flatMap((check) => (check.is_timed ? [] : shownRequests(check))).map(({ url }) => new URL(url).port));
  const needed = Object.entries(compose?.ports ?? {}).flatMap(([service, ports]) =>
    ports.filter((pair) => called.has(pair.replace(/:\d+$/, ''))).map((pair) => `${visible(service)} as ${pair}`),
  );
  if (needed.length === 0) return [];
  return [
    `The curl commands above use ports that your Compose file does not publish. Publish ${list(needed)}, ` +
      'or run the commands that `-o md` prints, which do that for you.',
    '',
  ];
}

function shownRequests({ verdict, follows_from: cause, evidence }: CheckRow): readonly RequestRow[] {
  return verdict === 'fail' && cause === null ? evidence.requests.slice(0, SHOWN_REQUESTS) : [];
}

/** Returns the checks: failed ones with their requests, unknown ones grouped by their reason, and passed ones on one line each. */
function blocks(out: Output, checks: readonly CheckRow[]): string[] {
  const byReason = Map.groupBy(checks, ({ verdict, why, id }) => (verdict === 'unknown' ? why : id));
  return [...byReason.values()].map((group) => {
    const [first] = group as [CheckRow];
    const { verdict, why, evidence, follows_from: cause, usual_cause: usual, applies = true, is_timed: isTimed = false } = first;
    const word = applies ? verdict : 'n/a';
    const titles = group
      .map(({ title, id }) => `${applies ? out.paint(STYLE[verdict], word) : word}${INDENT.slice(word.length)}${title} (${id})`)
      .join('\n');
    if (verdict === 'pass') return titles;
    const requests = shownRequests(first);
    return [
      titles,
      // The text contains words of the server, which could imitate verdicts on lines of their own.
      `${INDENT}${group.length > 1 ? `All ${group.length}: ` : ''}${visible(why)}`,
      ...(cause === null ? [] : [`${INDENT}This follows from ${cause}, it seems.`]),
      ...(usual === undefined || cause !== null ? [] : [`${INDENT}The usual cause: ${usual}`]),
      ...(evidence.output_of === undefined ? [] : [`${INDENT}The last lines that ${visible(evidence.output_of)} printed:`]),
      ...(evidence.output ?? '')
        .split('\n')
        .slice(-SHOWN_LINES)
        .filter((line) => line !== '')
        .map((line) => out.paint('dim', `${INDENT}${visible(line)}`)),
      ...(isTimed && requests.length > 0 ? [`${INDENT}Only the times show it. \`-o md\` prints a script that repeats them.`] : []),
      ...groupConcurrentWrites(requests)
        .flatMap((rows, index, groups) => [
          preparationOf(rows[0] as RequestRow, groups[index - 1]?.[0]),
          ...(isTimed ? [] : commandsOf(rows)),
          ...rows.map((row) => `  ${outcomeOf(row)}`),
        ])
        .filter((line) => line !== '')
        .map((line) => out.paint('dim', `${INDENT}${line}`)),
    ].join('\n');
  });
}

/** Returns `7/8` or, if one is unknown, `7/8, 1 ?`. Unknown results cost no points. */
function shareOf({ passed, failed, unknown }: Counts): string {
  return `${passed}/${passed + failed}${unknown === 0 ? '' : `, ${unknown} ?`}`;
}
