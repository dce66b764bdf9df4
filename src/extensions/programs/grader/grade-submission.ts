/**
 * Grades a student's key-value store, given as running servers or as a submission: a directory with a Compose file. The phases are:
 * 1. Build and start the submission.
 * 2. Detect its HTTP API, its followers, and the variables that set its quorum and delays.
 * 3. Find a read that shows what a follower stores itself, because some followers forward reads to the leader.
 * 4. Run the checks, and repeat those without a clear result with longer delays.
 * 5. Remove the submission's containers.
 *
 * For running servers, only the API is detected, and only phase 3 and the first run of the checks follow.
 */

import { resolve } from 'node:path';
import { environmentOf } from '../../../io/installation.ts';
import type { ProgressOutput, ProgressText } from '../../../io/progress.ts';
import { type Distribution, formatDistribution } from '../../../lib/distribution.ts';
import { KvctlError } from '../../../lib/errors.ts';
import { fail, ok } from '../../../lib/result.ts';
import { verifyLocalReads, type WithoutLeader } from '../labs/api/local-reads.ts';
import { readMapping } from '../labs/api/mapping-file.ts';
import { describeMapping } from '../labs/api/recognise-api.ts';
import { type CallOptions, describesFollowers, givenCalls, type KnownCalls, learnCalls, textsIn } from '../labs/api/resolve-mapping.ts';
import { lackingIn } from '../labs/compose/services.ts';
import { rewordForAuthor } from '../labs/grading-error.ts';
import { repeatAfterSuspension } from '../labs/repeat-after-suspension.ts';
import type { RunningServers } from '../labs/servers.ts';
import { confirmSettings } from '../labs/submission/confirm-settings.ts';
import { discoverApi } from '../labs/submission/discover-api.ts';
import { remarksOn } from '../labs/submission/findings.ts';
import { leaderSettings, type SubmittedSettings } from '../labs/submission/leader-settings.ts';
import type { SubmissionOptions } from '../labs/submission/plan.ts';
import type { SourceFile } from '../labs/submission/source-settings.ts';
import { Submission } from '../labs/submission/submission.ts';
import { probeServers } from './harness/calibrate.ts';
import { type Check, unknown } from './harness/check.ts';
import type { GradedServers, HandedIn } from './harness/graded-servers.ts';
import { SystemUnderTest } from './harness/system-under-test.ts';
import { nameOf } from './report/course-pages.ts';
import { type GradeReport, inSeconds, type RunFacts, reportOf, settingsSentences } from './report/document.ts';
import { startCommand } from './report/reproduce.ts';
import { type CheckResult, Grader } from './run-checks.ts';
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
export async function gradeSubmission(root: string, options: GradeOptions, run: GradingRun, name = nameOf(root)): Promise<GradeReport> {
  const { out, signal } = run;
  const startMs = performance.now();
  const opening = await submissionOptions(options, signal);
  const report = await withSubmission(root, opening, out, async (submission) => {
    const { addresses, plan } = submission;
    const files = handedIn(resolve(root), submission);
    const { settings, serversWith, choices } = await discoverServers(submission, { root, files }, options, run);
    const servers = serversWith(settings);
    const subject = new SystemUnderTest(servers, servers.control, signal);
    const first = await runChecks(subject, options.checks, out);
    const retried = await retryUnclearChecks(first, settings, serversWith, run);
    const limits = (await submission.limitsReached()).map((line) => `${line}.`);
    const remarks = [...remarksOn(plan.findings), ...choices, ...settingsSentences(subject), ...retried.remarks, ...limits];
    const tables = files.tables.map((table) => table.name);
    const notGraded = forTeacher(submittedFiles(root), tables, submission, retried.results);
    const facts = {
      name,
      addresses,
      environment: environmentOf(),
      lacks: lackingIn(plan.nodes, plan.settings),
      settings: remarks,
      notGraded,
      compose: submission.startFor(subject.peers),
    };
    return reportOf(retried.results, subject, facts);
  });
  return { ...report, seconds: inSeconds(performance.now() - startMs) };
}

/** Returns the description of a submission's servers for the given quorum and delay settings of its leader. */
type ServersFactory = (settings: SubmittedSettings) => GradedServers & Pick<ExaminedServers, 'control'>;

/** Finds out how the servers of a submission are called, which ones follow, and how quorum and delays are set. `choices` are remarks. */
async function discoverServers(
  submission: Submission,
  { root, files }: { readonly root: string; readonly files: HandedIn },
  options: GradeOptions,
  run: GradingRun,
): Promise<{ readonly settings: SubmittedSettings; readonly serversWith: ServersFactory; readonly choices: readonly string[] }> {
  const { leader, unlisted, plan } = submission;
  const { out, signal } = run;
  const sourceFiles = textsIn(root);
  const api = await detectApi(out, () => discoverApi(submission, sourceFiles, options.timeout, signal));
  const { followers } = api;
  const servers = { ...api, leader, timeoutMs: options.timeout };
  const { confirmed, settings } = await out.step('finding out how quorum and delays are set', () =>
    repeatAfterSuspension(async () => {
      const found = await confirmSettings({ submission, servers, signal });
      return { confirmed: found, settings: await leaderSettings(submission, servers, signal, found.settings) };
    }),
  );
  const known = {
    ...servers,
    quorum: confirmed.settings.quorum?.value ?? null,
    guessed: confirmed.settings.guessed,
    unconfirmed: confirmed.unconfirmed,
    hasComposeFile: true,
    // A candidate that got no write may be no follower, or a slow one. The number of other followers is then unknown.
    otherFollowerCount: followers.length < submission.followers.length + unlisted.length ? null : plan.nodes.otherFollowerCount,
    whyQuorumUnclear: plan.nodes.whyQuorumUnclear,
    isDurable: options.durable ?? plan.keepsData,
    handedIn: files,
  };
  const withSettings = ({ withLongerDelays: _, delay, ...applied }: SubmittedSettings) => ({
    ...known,
    ...applied,
    delay: delay ?? options.delay ?? null,
  });
  const searchedFiles = describesFollowers(plan.findings.mapping?.parts ?? {}) ? null : sourceFiles;
  const locallyReadable = await findLocallyReadableFollowers(withSettings(settings), searchedFiles, run);
  return { settings, choices: confirmed.remarks, serversWith: (applied) => ({ ...withSettings(applied), ...locallyReadable }) };
}

async function detectApi(out: ProgressOutput, detect: () => Promise<KnownCalls>): Promise<KnownCalls> {
  const calls = await out.step('detecting the HTTP API of the servers', () => repeatAfterSuspension(detect));
  out.note(`Detected API: ${describeMapping(calls.mapping)}`);
  return calls;
}

/** Returns the followers with reads that show their own data, and the mapping with that read. */
async function findLocallyReadableFollowers(
  { control, ...servers }: GradedServers & Pick<ExaminedServers, 'control'>,
  sourceFiles: readonly SourceFile[] | null,
  { out, signal }: GradingRun,
): Promise<Pick<GradedServers, 'mapping' | 'followers' | 'asksLeader'>> {
  const subject = new SystemUnderTest(servers, control, signal);
  const withoutLeader: WithoutLeader = async (work) => {
    try {
      const working = subject.stop([subject.leader]).then(work);
      return ok(await working.finally(() => subject.revive([subject.leader])));
    } catch (error) {
      // Grading also continues if the leader does not start again, so that the checks report it.
      if (!(error instanceof KvctlError)) throw error;
      return fail(error.message);
    }
  };
  return out.step('comparing the followers with the leader', () =>
    repeatAfterSuspension(() => verifyLocalReads(servers, control === null ? null : withoutLeader, sourceFiles, signal)),
  );
}

/**
 * Repeats the checks whose timing was unclear with longer delays, because grades should not depend on how busy the machine was. A check
 * that is still undecided keeps its first result.
 */
export async function retryUnclearChecks(
  first: readonly CheckResult[],
  { withLongerDelays }: SubmittedSettings,
  serversWith: ServersFactory,
  { out, signal }: GradingRun,
): Promise<{ readonly results: readonly CheckResult[]; readonly remarks: readonly string[] }> {
  const unclear = first.filter(({ isUnclear }) => isUnclear === true);
  if (unclear.length === 0 || withLongerDelays === null || signal.aborted) return { results: first, remarks: [] };
  try {
    const longerSettings = await out.step('setting longer delays, to repeat the checks that could not decide', () => withLongerDelays());
    const longer = serversWith(longerSettings);
    const second = await runChecks(new SystemUnderTest(longer, longer.control, signal), unclear, out);
    const results = first.map((result) => second.find(({ id, verdict }) => id === result.id && verdict !== 'unknown') ?? result);
    const delay = longer.delay === null ? '' : ` with delays of ${formatDistribution(longer.delay)} ms`;
    return { results, remarks: [`What was unclear then was looked at again${delay}.`] };
  } catch (error) {
    if (!signal.aborted && !(error instanceof KvctlError)) throw error;
    return { results: first, remarks: [] };
  }
}

/** Reads the file of --mapping. */
export async function submissionOptions({ trust = false, mapping: file }: GradeOptions, signal: AbortSignal): Promise<SubmissionOptions> {
  const mapping = file === undefined ? null : await readMapping(file, signal);
  return { isTrusted: trust, mapping, signal };
}

/** Starts the submission for the duration of `work`, and removes it afterwards in any case. */
export async function withSubmission<T>(
  root: string,
  options: SubmissionOptions,
  out: ProgressOutput,
  work: (submission: Submission) => Promise<T>,
): Promise<T> {
  let addresses: ReadonlyMap<string, string> = new Map();
  let command: string | undefined;
  // Errors get the addresses that the author knows, and the command that starts the submission, as soon as these are known.
  const rethrowForAuthor = (error: unknown): never => {
    if (!(error instanceof KvctlError)) throw error;
    const { code, message, detail } = rewordForAuthor(error, addresses);
    throw new KvctlError(code, message, { ...detail, ...(command === undefined ? {} : { command }) }, error);
  };
  const submission = await Submission.open(root, options).catch(rethrowForAuthor);
  command = startCommand(submission.plan.start);
  try {
    await out.step('building and starting the submission', (progress) => submission.up(progress.detail));
    addresses = submission.addresses;
    return await work(submission);
  } catch (error) {
    return rethrowForAuthor(error);
  } finally {
    // A failed cleanup is only a warning, so that it does not replace the report or the original error.
    await submission.down().catch((error: unknown) => {
      if (!(error instanceof KvctlError)) throw error;
      out.warn(`${nameOf(root)}: its containers may still be there: ${error.message}`);
    });
  }
}

export async function gradeServers(servers: ExaminedServers, options: GradeOptions, run: GradingRun): Promise<GradeReport> {
  const { name, addresses, control, ...known } = servers;
  const startMs = performance.now();
  const given = await givenCalls(options, run.signal);
  const api = await detectApi(run.out, () => learnCalls(servers, given, [], run.signal));
  const withApi = { ...known, ...api, timeoutMs: options.timeout };
  const locallyReadable = await findLocallyReadableFollowers({ ...withApi, control }, null, run);
  const subject = new SystemUnderTest({ ...withApi, ...locallyReadable }, control, run.signal);
  const results = await runChecks(subject, options.checks, run.out);
  const report = reportOf(results, subject, { name, addresses, environment: environmentOf(), settings: given.remarks });
  return { ...report, seconds: inSeconds(performance.now() - startMs) };
}

/** Returns a result for every check. After an interrupt, those that did not run are `unknown`. */
async function runChecks(subject: SystemUnderTest, checks: readonly Check[], out: ProgressOutput): Promise<readonly CheckResult[]> {
  const probe = await out.step('looking at the servers', () => repeatAfterSuspension(() => probeServers(subject)));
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
