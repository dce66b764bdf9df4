/**
 * `kvctl check`: grades an implementation of the course's lab from outside. It is given as a directory with a Compose file, or as servers
 * that are already running.
 */

import { resolve } from 'node:path';
import { type Command, Option } from 'commander';
import { packageRoot } from '#entry';
import type { Context } from '../../../../cli/context.ts';
import { exitCodes } from '../../../../cli/exit-codes.ts';
import { durationOption, examples, integer, parsedBy, path, someOf, usage } from '../../../../cli/options/parsers.ts';
import type { ProgressOutput, ProgressText } from '../../../../io/progress.ts';
import { parseDistribution } from '../../../../lib/distribution.ts';
import { EXIT } from '../../../../lib/errors.ts';
import { visible } from '../../../../lib/text.ts';
import { blameOf, gradingErrorOf } from '../../labs/grading-error.ts';
import { collectPeers, parseNodeName, refuseServerOptions, runningServers, type ServerFlags } from '../../options/external-servers.ts';
import { CHECKS } from '../checks/all.ts';
import { type GradeOptions, gradeServers, gradeSubmission } from '../grade-submission.ts';
import { holdsPages, nameOf, namesOf, Pages } from '../report/course-pages.ts';
import type { GradeReport } from '../report/document.ts';
import { errorPage, gradePage } from '../report/markdown.ts';
import { type Outcome, StoredResults } from '../report/stored-results.ts';
import { chosenChecks } from '../run-checks.ts';
import { fingerprintOf, samePrograms } from '../submission/duplicates.ts';
import { serverSourcesIn } from '../submission/server-sources.ts';
import { checksHelp, showList } from './list.ts';
import { printServersMapping, printSubmissionMapping } from './print-mapping.ts';
import { type Graded, showAll, showReport } from './view.ts';

interface CheckOptions extends Omit<GradeOptions, 'checks'>, ServerFlags {
  readonly only?: readonly string[];
  readonly pages?: string;
  readonly printMapping?: boolean;
  readonly list?: boolean;
  readonly again?: boolean;
  readonly strict?: boolean;
}

const OTHER_FOLLOWERS = new Option(
  '--other-followers <n>',
  'with --leader URL: number of followers that --follower does not name',
).argParser(integer(0));
const DEFAULT_TIMEOUT_MS = 10_000;
const DEFAULT_PAGES = 'check-pages';

export function describe(command: Command): void {
  command
    .argument('[dir...]', 'submissions: directories with a Compose file (default: the current one)')
    .option('--trust', 'run a Compose file without restrictions')
    .option('--pages <dir>', `write a page of Markdown for each submission (default with several: ${DEFAULT_PAGES})`, path)
    .option('--list', 'list the checks; with -o md as a page for students')
    .option('--again', 'with several: also grade what has not changed since it was graded')
    .option('--only <ids>', 'run only these checks, a comma list', someOf(CHECKS.map(({ id }) => id)))
    .option('--mapping <file>', "what kvctl does not detect (default: the directory's kvctl-mapping.yaml)", path)
    .option('--print-mapping', 'print a draft of the mapping file')
    .option('--delay <delays>', 'the configured delays of the servers in ms, for example 0-100', parsedBy(parseDistribution))
    .option('--strict', 'also exit with 5 if the Compose file lacks a required part')
    .option('--durable', 'also check that data survive a restart of all nodes')
    .addOption(durationOption('--timeout <duration>', 'timeout of a request', DEFAULT_TIMEOUT_MS))
    .option('--follower <url>', 'with --leader URL: followers, for example URL,name=URL', collectPeers)
    .option('--quorum <k>', 'with --leader URL: the write quorum that the servers were started with', integer(0))
    .addOption(OTHER_FOLLOWERS)
    .option('--stop-cmd <command>', 'with --leader URL: shell command that stops a node, for example "docker stop {node}"')
    .option('--start-cmd <command>', 'shell command that starts it again, for example "docker start {node}"')
    .option('--leader-name <name>', "what stands for the leader's {node} (default: host:port)", parsedBy(parseNodeName))
    .addHelpText(
      'after',
      examples(
        'kvctl check',
        'kvctl check */',
        'kvctl check --leader http://127.0.0.1:8000 \\\n    --follower n2=http://127.0.0.1:8001,n3=http://127.0.0.1:8002 \\\n' +
          '    --quorum 1 --delay 0-1000 \\\n' +
          '    --stop-cmd "docker stop {node}" --start-cmd "docker start {node}"',
      ) +
        `\n\n${checksHelp()}\n` +
        '\nOn servers that were already running, a few hundred keys with the prefix check remain.' +
        `\n${exitCodes({ 0: 'no required check failed or is unknown', 1: 'something could not be graded', 3: 'only required checks count', 5: 'a required check is unknown, or with --strict, the Compose file lacks a required part' })}`,
    );
}

export async function run(context: Context, options: CheckOptions, directories: readonly string[] = []): Promise<number> {
  const { out, remote } = context;
  if (options.list === true) {
    out.result(showList(out));
    return EXIT.ok;
  }
  const roots = withoutPageDirectories(context, directories, options);
  if (remote === null) refuseServerOptions(options);
  else if (roots.length > 0) throw usage(`expected --leader URL or directories, got both: ${roots.join(' ')}`);
  const servers = remote === null ? null : { name: remote.url, addresses: new Map(), ...runningServers(options, remote) };
  const grading = { ...options, checks: chosenChecks(options.only ?? null) };
  const [root = '.'] = roots;
  if (options.printMapping === true && roots.length > 1) throw usage(`expected one directory beside --print-mapping, got ${roots.length}`);
  warnOfIgnoredOptions(context, options);
  if (remote === null && resolve(root) === packageRoot) out.note('this directory is kvctl itself, so its own nodes are graded');
  if (options.printMapping === true)
    return servers === null ? printSubmissionMapping(context, root, grading) : printServersMapping(context, servers, grading);
  if (roots.length > 1) return gradeAll(context, grading, roots);
  const pages = options.pages === undefined ? null : new Pages(options.pages);
  const report = await (servers === null ? gradeOne(root, grading, context, pages) : gradeServers(servers, grading, context));
  out.result(showReport(out, report));
  const pageWarning = pages?.write(report.name, gradePage(report)) ?? null;
  if (pageWarning !== null) out.warn(pageWarning);
  return exitCodeOf([report], options.strict);
}

/** A wildcard of the shell also matches the directory to which an earlier run wrote its pages. Throws `usage` if no other directory remains. */
function withoutPageDirectories({ out }: Context, directories: readonly string[], options: CheckOptions): readonly string[] {
  if (directories.length <= 1) return directories;
  const submissions: string[] = [];
  for (const directory of directories) {
    if (holdsPages(directory, options.pages ?? DEFAULT_PAGES))
      out.note(`not graded: ${visible(directory)} has the pages of an earlier run`);
    else submissions.push(directory);
  }
  if (submissions.length === 0) throw usage('expected directories with submissions, got only pages');
  return submissions;
}

/** Grades a submission, also if it has not changed, and compares it with the last time. If that fails, its page says why. */
async function gradeOne(root: string, grading: GradeOptions, context: Context, pages: Pages | null): Promise<GradeReport> {
  const results = new StoredResults(root, grading);
  try {
    const report = await gradeSubmission(root, grading, context);
    if (context.signal.aborted) return report;
    const added = results.add({ report });
    return 'report' in added ? added.report : report;
  } catch (error) {
    if (!context.signal.aborted) pages?.write(nameOf(root), errorPage(nameOf(root), gradingErrorOf(error), root));
    throw error;
  }
}

function warnOfIgnoredOptions({ out, remote }: Context, { trust, printMapping, pages, only, strict, durable }: CheckOptions): void {
  if (remote !== null && trust === true) out.warn('--trust is ignored, because --leader URL runs no Compose file');
  if (printMapping !== true) return;
  for (const [name, value] of Object.entries({ pages, only, strict, durable })) {
    if (value !== undefined) out.warn(`--${name} is ignored, because --print-mapping checks nothing`);
  }
}

/**
 * Grades several submissions one after the other, because each needs the whole machine for its timing. If one cannot be graded, the others
 * still are. What was graded before and has not changed since keeps its result.
 */
async function gradeAll(
  { out, signal }: Context,
  grading: GradeOptions & Pick<CheckOptions, 'strict' | 'pages' | 'again'>,
  roots: readonly string[],
): Promise<number> {
  const { strict, pages: directory = DEFAULT_PAGES, again = false } = grading;
  const pages = new Pages(directory);
  const names = namesOf(roots);
  const graded: Graded[] = [];
  const pageWarnings: string[] = [];
  let unchangedCount = 0;
  const writePage = (name: string, text: string, isNew: boolean) => {
    try {
      const line = isNew ? pages.write(name, text) : pages.keep(name, text);
      if (line !== null) pageWarnings.push(line);
    } catch (error) {
      // If a page cannot be written, the grading continues.
      pageWarnings.push(`${name} has no page: ${gradingErrorOf(error).message}`);
    }
  };
  const steps = roots.map((root, index) => ({
    title: visible(root),
    run: async (progress: ProgressText) => {
      const name = names[index] as string;
      const results = new StoredResults(root, grading);
      // The stored outcome is reused if the submission has not changed since.
      const cached = again ? null : results.same;
      const outcome = cached ?? results.add(await tryGrade(root, name, grading, { out: singleLineProgress(progress, out), signal }));
      const isNew = cached === null;
      if (!isNew) unchangedCount += 1;
      const unchangedNote = isNew ? '' : ' (not changed since it was graded)';
      if ('report' in outcome) {
        const report = { ...outcome.report, name };
        writePage(name, gradePage(report), isNew);
        graded.push({ name, report, errorMessage: null, blame: null });
        progress.title(`${visible(root)}: ${report.task.failed === 0 ? 'passed' : `begin with ${report.begin_with}`}${unchangedNote}`);
      } else {
        const { trouble: gradingError } = outcome;
        writePage(name, errorPage(name, gradingError, root), isNew);
        graded.push({ name, report: null, errorMessage: gradingError.message, blame: blameOf(gradingError) });
        progress.title(`${visible(root)}: could not be graded${unchangedNote}`);
      }
    },
  }));
  await out.steps(steps).catch((error: unknown) => {
    if (!signal.aborted) throw error;
  });
  // After an interrupt, the submissions that were not graded get a row too.
  const interrupted = names
    .slice(graded.length)
    .map((name) => ({ name, report: null, errorMessage: 'not graded: the run was interrupted', blame: null }));
  graded.push(...interrupted);
  out.result(showAll(out, graded));
  for (const line of pageWarnings) out.warn(line);
  const programs = roots.map((root, index) => ({ name: names[index] as string, fingerprint: fingerprintOf(serverSourcesIn(root)) }));
  for (const same of samePrograms(programs)) out.note(`the same program, apart from comments and white space: ${same.join(', ')}`);
  if (unchangedCount > 0)
    out.note(`${unchangedCount} of ${roots.length} have not changed since they were graded. To grade them, too, say --again`);
  if (signal.aborted) out.note('the same command continues with those that are not graded yet');
  out.note(`a page for each is in ${directory}, with the whole output of what could not be graded`);
  const reports = graded.flatMap(({ report }) => report ?? []);
  return reports.length < graded.length ? EXIT.error : exitCodeOf(reports, strict);
}

/** Grades a submission of a course. Throws only after an interrupt. */
async function tryGrade(root: string, name: string, grading: GradeOptions, run: Parameters<typeof gradeSubmission>[2]): Promise<Outcome> {
  try {
    const report = await gradeSubmission(root, grading, run, name);
    // After an interrupt the report is incomplete, and must not be stored.
    run.signal.throwIfAborted();
    return { report };
  } catch (error) {
    if (run.signal.aborted) throw error;
    return { trouble: gradingErrorOf(error) };
  }
}

/** An unknown check does not count as a failure, but makes the result inconclusive. */
export function exitCodeOf(reports: readonly Pick<GradeReport, 'task' | 'lacks'>[], isStrict = false): number {
  if (reports.some(({ task }) => task.failed > 0)) return EXIT.violation;
  const isConclusive = reports.every(({ task, lacks = [] }) => task.unknown === 0 && (!isStrict || lacks.length === 0));
  return isConclusive ? EXIT.ok : EXIT.inconclusive;
}

/** Shows the progress of one submission on a single line, for a list of several. */
function singleLineProgress(progress: ProgressText, out: ProgressOutput): ProgressOutput {
  const step: ProgressOutput['step'] = (title, work) => {
    progress.detail(title);
    return work({ detail: (text) => progress.detail(`${title}: ${text}`), title() {} });
  };
  return { step, note() {}, warn: (text) => out.warn(text) };
}
