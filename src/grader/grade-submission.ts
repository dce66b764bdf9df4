/**
 * Grades servers, or a submission that is started for it. Afterwards a submission is removed.
 */
import { resolve } from 'node:path';
import { environmentOf } from '../io/installation.ts';
import type { ProgressOutput, ProgressText } from '../io/progress.ts';
import { type CallOptions, callsOf, findCalls, readAs, textsIn } from '../labs/api/resolve-mapping.ts';
import { followersAmong } from '../labs/api/verify-api.ts';
import { lackingIn } from '../labs/compose/services.ts';
import { inItsWords } from '../labs/grading-error.ts';
import type { RunningServers } from '../labs/servers.ts';
import { leaderSettings, type SubmittedSettings } from '../labs/submission/leader-settings.ts';
import type { SourceFile } from '../labs/submission/source-settings.ts';
import { Submission } from '../labs/submission/submission.ts';
import { type Distribution, formatDistribution } from '../lib/distribution.ts';
import { KvctlError } from '../lib/errors.ts';
import type { Mapping } from '../store/api/labs/dialect.ts';
import { probeServers } from './harness/calibrate.ts';
import { type Check, unknown } from './harness/check.ts';
import type { GradedServers, HandedIn } from './harness/graded-servers.ts';
import { SystemUnderTest } from './harness/system-under-test.ts';
import { verifyLocalReads } from './harness/verify-local-reads.ts';
import { nameOf } from './report/course-pages.ts';
import { type GradeReport, type RunFacts, reportOf, settingsSentences } from './report/document.ts';
import { startCommand } from './report/reproduce.ts';
import { type CheckResult, Grader, lastOutput } from './run-checks.ts';
import { handedIn } from './submission/deliverables.ts';
import { submittedFiles } from './submission/generated-files.ts';
import { forTeacher } from './submission/manual-review.ts';

export interface GradeOptions extends CallOptions {
  readonly checks: readonly Check[];
  /** The delays that the servers were started with, if that cannot be determined. */
  readonly delay?: Distribution;
  /** True if data are promised to survive a restart of all nodes. */
  readonly durable?: boolean;
  readonly trust?: boolean;
}

/** Where a grading reports its progress, and what interrupts it. */
interface GradingRun {
  readonly out: ProgressOutput;
  readonly signal: AbortSignal;
}

/** The servers to grade. Their API is found out later. */
export type ExaminedServers = Pick<RunFacts, 'name' | 'addresses'> & RunningServers;

/** Grades a submission. Throws the errors of `Submission`, and `usage` if the API of its servers is not recognised. */
export function gradeSubmission(root: string, options: GradeOptions, run: GradingRun, name = nameOf(root)): Promise<GradeReport> {
  const { out, signal } = run;
  return withSubmission(root, options, run, async (submission) => {
    const { addresses, plan } = submission;
    const files = handedIn(resolve(root), submission);
    const { settings, servers } = await submittedServers(submission, { root, files }, options, run);
    const subject = new SystemUnderTest(servers(settings), servers(settings).control, signal);
    const first = await examine(subject, options.checks, out);
    const again = await lookAgain(first, settings, servers, run);
    const limits = (await submission.limitsReached()).map((line) => `${line}.`);
    const remarks = [...settingsSentences(subject), ...again.remarks, ...limits];
    const tables = files.tables.map((table) => table.name);
    const notGraded = forTeacher(submittedFiles(root), tables, submission, again.results);
    const facts = {
      name,
      addresses,
      environment: environmentOf(),
      lacks: lackingIn(plan.nodes, plan.settings),
      settings: remarks,
      notGraded,
      compose: submission.startFor(subject.peers),
    };
    return reportOf(again.results, subject, facts);
  });
}

/** The servers of a submission, as its leader runs with these settings. */
type ServersWith = (settings: SubmittedSettings) => GradedServers & Pick<ExaminedServers, 'control'>;

/** Finds out how the servers of a submission are called, which ones follow, and how quorum and delays are set. */
async function submittedServers(
  submission: Submission,
  { root, files }: { readonly root: string; readonly files: HandedIn },
  options: GradeOptions,
  run: GradingRun,
): Promise<{ readonly settings: SubmittedSettings; readonly servers: ServersWith }> {
  const { leader, unlisted, plan } = submission;
  const { out, signal } = run;
  const texts = textsIn(root);
  const calls = await findCalls(submission, options, texts, run).catch(async (error: unknown) => {
    if (!(error instanceof KvctlError)) throw error;
    throw await (error.code === 'unreachable' ? submission.whyUnreachable(error) : withLog(error, submission));
  });
  const { mapping } = calls;
  const candidates = unlisted.map((peer) => readAs(mapping, peer));
  const more = await followersAmong({ leader, followers: candidates, mapping, timeoutMs: options.timeout }, signal);
  const followers = [...calls.followers, ...more];
  const settings = await out.step('finding out how quorum and delays are set', () =>
    leaderSettings(submission, followers, mapping, signal),
  );
  const known = {
    ...calls,
    timeoutMs: options.timeout,
    leader,
    followers,
    quorum: submission.settings.quorum?.value ?? null,
    guessed: submission.settings.guessed,
    hasFile: true,
    // One that gets no writes may be none, or be slow to get them.
    unwatched: more.length < unlisted.length ? null : plan.nodes.unwatched,
    doubt: plan.nodes.doubt,
    isDurable: options.durable ?? plan.keepsData,
    handedIn: files,
  };
  const withSettings = ({ withLongerDelays: _, delay, ...set }: SubmittedSettings) => ({
    ...known,
    ...set,
    delay: delay ?? options.delay ?? null,
  });
  const witnesses = await findWitnesses(withSettings(settings), options.mapping === undefined ? texts : null, run);
  return { settings, servers: (set) => ({ ...withSettings(set), ...witnesses }) };
}

/** Adds the last lines of the leader's log to an error about a response of 500, because they have the exception. */
async function withLog(error: KvctlError, { control, leader }: Submission): Promise<KvctlError> {
  if (!/\b(answered|got) 5\d\d\b/.test(error.message)) return error;
  const log = await lastOutput(control, leader);
  const message = log === '' ? error.message : `${error.message}\nThe last lines that ${leader.name} printed:\n${log}`;
  return new KvctlError(error.code, message, error.detail, error);
}

/** Returns the followers with reads that show their own data, and the mapping with that read. */
async function findWitnesses(
  { control, ...servers }: GradedServers & Pick<ExaminedServers, 'control'>,
  texts: readonly SourceFile[] | null,
  { out, signal }: GradingRun,
): Promise<Pick<GradedServers, 'mapping' | 'followers' | 'asksLeader'>> {
  const subject = new SystemUnderTest(servers, control, signal);
  const found = await out.step('comparing the followers with the leader', () => verifyLocalReads(subject, texts));
  const followerRead = found.followers[0]?.read;
  return { ...found, mapping: followerRead === undefined ? servers.mapping : { ...servers.mapping, followerRead } };
}

/**
 * Makes the checks again that were unclear, with longer delays, because a course's table
 * should not depend on how busy the machine was. What is unclear again stays as it was.
 */
export async function lookAgain(
  first: readonly CheckResult[],
  { withLongerDelays }: SubmittedSettings,
  servers: ServersWith,
  { out, signal }: GradingRun,
): Promise<{ readonly results: readonly CheckResult[]; readonly remarks: readonly string[] }> {
  const unclear = first.filter(({ isUnclear }) => isUnclear === true);
  if (unclear.length === 0 || withLongerDelays === null || signal.aborted) return { results: first, remarks: [] };
  try {
    const longer = servers(await out.step('setting longer delays, because something was unclear', () => withLongerDelays()));
    const second = await examine(new SystemUnderTest(longer, longer.control, signal), unclear, out);
    const results = first.map((result) => second.find(({ id, verdict }) => id === result.id && verdict !== 'unknown') ?? result);
    const delay = longer.delay === null ? '' : ` with delays of ${formatDistribution(longer.delay)} ms`;
    return { results, remarks: [`What was unclear then was looked at again${delay}.`] };
  } catch (error) {
    if (!signal.aborted && !(error instanceof KvctlError)) throw error;
    return { results: first, remarks: [] };
  }
}

export function submissionMapping(root: string, options: GradeOptions, run: GradingRun): Promise<Mapping> {
  return withSubmission(root, options, run, async (submission) => {
    const { mapping } = await callsOf(submission, options, textsIn(root), run.signal);
    return mapping;
  });
}

/** Starts the submission for the duration of `work`, and removes it afterwards in any case. */
async function withSubmission<T>(
  root: string,
  { trust = false }: GradeOptions,
  { out, signal }: GradingRun,
  work: (submission: Submission) => Promise<T>,
): Promise<T> {
  let addresses: ReadonlyMap<string, string> = new Map();
  let command: string | undefined;
  const inWords = (error: unknown): never => {
    if (!(error instanceof KvctlError)) throw error;
    const { code, message, detail } = inItsWords(error, addresses);
    throw new KvctlError(code, message, { ...detail, ...(command === undefined ? {} : { command }) }, error);
  };
  const submission = await Submission.open(root, { isTrusted: trust, signal }).catch(inWords);
  command = startCommand(submission.plan.start);
  try {
    await out.step('building and starting the submission', (progress) => submission.up(progress.detail));
    addresses = submission.addresses;
    return await work(submission);
  } catch (error) {
    return inWords(error);
  } finally {
    // What was found, or why nothing was, matters more than that something may be left.
    await submission.down().catch((error: unknown) => {
      if (!(error instanceof KvctlError)) throw error;
      out.warn(`${nameOf(root)}: its containers may still be there: ${error.message}`);
    });
  }
}

export async function gradeServers(servers: ExaminedServers, options: GradeOptions, run: GradingRun): Promise<GradeReport> {
  const { name, addresses, control, ...known } = servers;
  const calls = await findCalls(servers, options, [], run);
  const called = { ...known, ...calls, timeoutMs: options.timeout };
  const subject = new SystemUnderTest({ ...called, ...(await findWitnesses({ ...called, control }, null, run)) }, control, run.signal);
  const results = await examine(subject, options.checks, run.out);
  return reportOf(results, subject, { name, addresses, environment: environmentOf() });
}

/** After an interrupt it returns the results so far. */
async function examine(subject: SystemUnderTest, checks: readonly Check[], out: ProgressOutput): Promise<readonly CheckResult[]> {
  const probe = await out.step('looking at the servers', () => probeServers(subject));
  const grader = new Grader(subject, probe);
  const results: CheckResult[] = [];
  const runAll = async ({ detail }: ProgressText) => {
    for (const [index, check] of checks.entries()) {
      const title = `${index + 1} of ${checks.length}: ${check.title}`;
      detail(title);
      subject.onDetail = (text) => detail(`${title} (${text})`);
      results.push(await grader.run(check));
    }
  };
  await out.step('checking', runAll).catch((error: unknown) => {
    if (!subject.signal.aborted) throw error;
  });
  return checks.map((check, index) => results[index] ?? { ...check, ...unknown('Not made: the run was interrupted.'), tookMs: 0 });
}
