/** Prints the results as a page of Markdown: what was graded and how, every verdict with its reason, and the evidence for what failed. */

import type { KvctlError } from '../../../../lib/errors.ts';
import { markdownRows } from '../../../../lib/markdown.ts';
import { markdownText, visibleLines } from '../../../../lib/text.ts';
import { formatMs } from '../../../../lib/units.ts';
import { mappingText } from '../../labs/api/mapping-file.ts';
import { blameOf, forStudent } from '../../labs/grading-error.ts';
import { type Figures, PART_TITLES } from '../harness/check.ts';
import { codeBlock } from './code-block.ts';
import { type CheckRow, countsText, type GradeReport } from './document.ts';
import { aboutCommands, repeatRace, repeatRequests, repeatTimes } from './reproduce.ts';

/** How much evidence is shown for each failed check. An example that has begun is shown to its end. */
const SHOWN_REQUESTS = 4;
/** A write, and a read of each follower. */
const SHOWN_TIMES = 8;
const SHOWN_FIGURES = 6;

export function gradePage(report: GradeReport): string {
  const { name, leader, followers, started_at: startedAt, seconds, environment, quorum, delay, checks, task, beyond } = report;
  const facts: readonly (readonly [string, string])[] = [
    ['date', startedAt],
    ['leader', leader],
    ['followers', followers.join(', ') || 'none'],
    ['quorum', quorum === null ? 'not given' : `${quorum}`],
    ['delays', delay === null ? 'not given' : `${delay} ms`],
    ...(report.variables === undefined ? [] : [['set for the checks', report.variables.join(', ')] as const]),
    ['took', formatMs(seconds * 1000)],
    ...Object.entries(environment),
  ];
  const failures = checks.filter(({ verdict }) => verdict === 'fail');
  const begin = checks.find(({ id }) => id === report.begin_with);
  return [
    `# ${markdownText(name)}`,
    `**${PART_TITLES.task}: ${countsText(task)}.** ${PART_TITLES.beyond}: ${countsText(beyond)}.`,
    ...changesParagraph(report),
    ...(begin === undefined ? [] : [`Begin with: ${markdownText(begin.title)}.`]),
    ...remarksOf(report).map(markdownText),
    ...(task.unknown + beyond.unknown === 0 ? [] : [NO_POINTS_LOST]),
    ...partOf(checks, 'task'),
    ...partOf(checks, 'files', FILES_COST_NOTHING),
    ...partOf(checks, 'beyond'),
    ...(failures.length === 0 ? [] : aboutCommands(report)),
    ...failures.map((row) => section(row, report)),
    '## How the servers were called',
    'kvctl sent its requests in this form. `{key}` and `{value}` stand for a key and its value.',
    codeBlock(mappingText(report.mapping), 'yaml'),
    '## Circumstances',
    facts.map(([fact, value]) => `- ${fact}: ${markdownText(value)}`).join('\n'),
    '',
  ].join('\n\n');
}

/** Says what is different from the previous version of the submission, by the titles of the checks. */
function changesParagraph({ changes, checks }: GradeReport): string[] {
  if (changes === undefined) return [];
  const titlesOf = (ids: readonly string[]) => checks.filter(({ id }) => ids.includes(id)).map(({ title }) => `- ${markdownText(title)}`);
  const partOfChanges = (heading: string, ids: readonly string[]) =>
    ids.length === 0 ? [] : [`**${heading} since ${changes.since.slice(0, 10)}:**`, titlesOf(ids).join('\n')];
  return [...partOfChanges('Fixed', changes.fixed), ...partOfChanges('Failing', changes.broken)];
}

/** Returns what has to be known before the verdicts are read: what the file lacks, and with which values the leader was started. */
export function remarksOf({ lacks = [], settings = [] }: GradeReport): string[] {
  return [
    ...(lacks.length === 0 ? [] : [`The assignment also asks for what kvctl does not find in the Compose file: ${lacks.join('; ')}.`]),
    ...(settings.length === 0 ? [] : [settings.join(' ')]),
  ];
}

/** Printed where a check has the result unknown. */
export const NO_POINTS_LOST = 'An unknown result costs no points: it says what kvctl could not observe.';

/** Printed with the results for the test and the analysis. */
export const FILES_COST_NOTHING = 'These results cost no points.';

/** Returns the page of a submission that could not be graded. `root` is its directory. */
export function errorPage(name: string, trouble: KvctlError, root: string): string {
  return [
    `# ${markdownText(name)}`,
    `**It could not be graded.** That is the fault of ${markdownText(blameOf(trouble))}, it seems.`,
    codeBlock(visibleLines(forStudent(trouble, root)), 'text'),
    ...(trouble.detail['start'] === undefined
      ? []
      : [
          'To repeat it, run this in the directory of the Compose file:',
          codeBlock(String(trouble.detail['command'] ?? 'docker compose up --build'), 'sh'),
        ]),
    '',
  ].join('\n\n');
}

const VERDICTS = { pass: 'pass', fail: '**fail**', unknown: 'unknown' } as const;

function partOf(checks: readonly CheckRow[], part: CheckRow['part'], ...remarks: readonly string[]): string[] {
  const rows = checks.filter((check) => check.part === part);
  // Servers that were already running have no files.
  if (rows.every(({ applies }) => part === 'files' && applies === false)) return [];
  const reasonOf = ({ why, follows_from: cause }: CheckRow) =>
    markdownText(cause === null ? why : `${why} This follows from ${cause}, it seems.`);
  return [
    `## ${PART_TITLES[part]}`,
    ...remarks,
    markdownRows(
      ['check', 'verdict', 'why'],
      rows.map((row) => [markdownText(row.title), row.applies === false ? 'does not apply' : VERDICTS[row.verdict], reasonOf(row)]),
    ),
  ];
}

function section(row: CheckRow, report: GradeReport): string {
  const { id, title, about, usual_cause: cause, evidence } = row;
  return [
    `## ${markdownText(title)} (${id})`,
    markdownText(about),
    // This text is Markdown.
    ...(cause === undefined ? [] : [`**The usual cause:** ${cause}`]),
    ...(evidence.figures.length === 0 ? [] : [figuresTable(evidence.figures.slice(0, SHOWN_FIGURES))]),
    ...(evidence.output_of === undefined ? [] : [`The last lines that ${markdownText(evidence.output_of)} printed:`]),
    ...(evidence.output === undefined ? [] : [codeBlock(visibleLines(evidence.output), 'text')]),
    ...commandsFor(row, report),
  ].join('\n\n');
}

/** Returns the commands that show the failure again. */
function commandsFor({ evidence, is_timed: isTimed = false, expected = '' }: CheckRow, report: GradeReport): string[] {
  const { requests, race } = evidence;
  if (race !== undefined) return repeatRace(requests, report, race);
  if (isTimed) return repeatTimes(requests.slice(0, SHOWN_TIMES), report, expected, evidence.overlapping_writes);
  const next = requests.findIndex(({ method }, index) => index >= SHOWN_REQUESTS && method !== 'GET');
  return repeatRequests(next === -1 ? requests : requests.slice(0, next), report);
}

function figuresTable(rows: readonly Figures[]): string {
  const columns = [...new Set(rows.flatMap((row) => Object.keys(row)))];
  return markdownRows(
    columns.map(markdownText),
    rows.map((row) => columns.map((column) => markdownText(`${row[column] ?? '-'}`))),
  );
}
