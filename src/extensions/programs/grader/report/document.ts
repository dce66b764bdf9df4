/** The results as data: the document that is printed as JSON, and from which the Markdown page is made. */

import { formatDistribution } from '../../../../lib/distribution.ts';
import { list } from '../../../../lib/text.ts';
import type { Mapping } from '../../../../store/api/labs/dialect.ts';
import { type LabExchange, type RequestRow, requestRow } from '../../labs/api/exchange.ts';
import type { ComposeStart } from '../../labs/submission/plan.ts';
import type { Check, CheckVerdict, Figures } from '../harness/check.ts';
import type { SystemUnderTest } from '../harness/system-under-test.ts';
import type { CheckResult } from '../run-checks.ts';

/** The JSON document, with members in snake_case. */
export interface GradeReport {
  /** The submission's directory, or the leader's URL. */
  readonly name: string;
  readonly leader: string;
  readonly followers: readonly string[];
  readonly follower_names: readonly string[];
  readonly quorum: number | null;
  readonly delay: string | null;
  /** The environment variables by which quorum and delays were set for the checks. */
  readonly variables?: readonly string[];
  /** With which values the leader was started for the checks, and which ones it refused, in sentences. */
  readonly settings?: readonly string[];
  /** What the course's task asks of a Compose file, and was not found in this one. */
  readonly lacks?: readonly string[];
  /** What the assignment asks for and kvctl does not grade, in sentences. */
  readonly for_teacher?: readonly string[];
  /** What is different from the previous result of this submission; absent for the first one. */
  readonly changes?: Changes;
  /** How the author of a submission starts it, for commands that repeat a failure. */
  readonly compose?: ComposeStart;
  /** ISO 8601. */
  readonly started_at: string;
  readonly seconds: number;
  /** What the times depend on besides the servers: versions of kvctl and Node.js, operating system, processors, memory. */
  readonly environment: Readonly<Record<string, string>>;
  /** Results of the checks for what the course's task asks for. They alone decide the exit code. */
  readonly task: Counts;
  /** Results of the checks that go beyond the task. */
  readonly beyond: Counts;
  /** The failed check of the task to look at first; null if none failed. */
  readonly begin_with: string | null;
  /** Checks of the task come first. Within each part failed checks come first, and causes before their consequences. */
  readonly checks: readonly CheckRow[];
  /** How the servers were called, in the form of a mapping file. */
  readonly mapping: Mapping;
}

/** The checks, by their ids, that had another verdict the last time when they were not unknown. */
export interface Changes {
  /** When the previous result was made, in ISO 8601. */
  readonly since: string;
  readonly fixed: readonly string[];
  readonly broken: readonly string[];
}

export interface Counts {
  readonly passed: number;
  readonly failed: number;
  readonly unknown: number;
  /** Checks of optional features that these servers lack. They are not included in the other counts. */
  readonly not_applicable?: number;
}

export interface CheckRow extends Pick<Check, 'id' | 'part' | 'title' | 'about'> {
  readonly verdict: CheckVerdict;
  readonly why: string;
  /** Another failed check whose mistake explains this failure; null if there is none. */
  readonly follows_from: string | null;
  /** Where to look for the mistake in the code, in one sentence; only for failures. */
  readonly usual_cause?: string;
  /** False for a check of an optional feature that these servers lack. */
  readonly applies?: boolean;
  /** True if only the times of the requests show the failure. */
  readonly is_timed?: boolean;
  /** True if something outside of the submission prevented the check, so that the next run may decide it. */
  readonly is_prevented?: boolean;
  readonly expected?: string;
  readonly seconds: number;
  readonly evidence: Evidence;
}

export interface Evidence {
  readonly requests: readonly RequestRow[];
  readonly figures: readonly Figures[];
  /** What a program printed, and the node that it ran in; without one it is the test of the submission. */
  readonly output?: string;
  readonly output_of?: string;
  /** What repeats the failure if these requests alone do so only by chance. */
  readonly race?: { readonly writes: number; readonly gap_ms: number; readonly is_deleted: boolean };
  /** How many writes were sent at the same time, if the times of a single one do not show the failure. */
  readonly overlapping_writes?: number;
}

export interface RunFacts {
  readonly name: string;
  /** Maps the temporary addresses of this run to those that the servers have when their owner starts them. */
  readonly addresses: ReadonlyMap<string, string>;
  readonly environment: Readonly<Record<string, string>>;
  readonly lacks?: readonly string[];
  readonly settings?: readonly string[];
  readonly notGraded?: readonly string[];
  readonly compose?: ComposeStart;
}

const PART_ORDER: readonly Check['part'][] = ['task', 'files', 'beyond'];
const VERDICT_ORDER: readonly CheckVerdict[] = ['fail', 'unknown', 'pass'];

export function reportOf(results: readonly CheckResult[], { target, originMs }: SystemUnderTest, facts: RunFacts): GradeReport {
  const { name, addresses, environment, lacks = [], settings = [], notGraded = [], compose } = facts;
  const authorUrl = (url: string) => addresses.get(url) ?? url;
  const toRequestRow = (exchange: LabExchange): RequestRow => {
    const row = requestRow(exchange, originMs);
    const { origin } = new URL(row.url);
    return { ...row, url: authorUrl(origin) + row.url.slice(origin.length) };
  };
  const failedIds = results.filter(({ verdict }) => verdict === 'fail').map(({ id }) => id);
  const checks = results.map((result) => toCheckRow(result, failedIds, toRequestRow)).toSorted(compareChecks);
  return {
    name,
    leader: authorUrl(target.leader.url),
    followers: target.followers.map(({ url }) => authorUrl(url)),
    follower_names: target.followers.map(({ name }) => name),
    quorum: target.quorum,
    delay: target.delay === null ? null : formatDistribution(target.delay),
    ...(target.variables === undefined || target.variables.length === 0 ? {} : { variables: target.variables }),
    ...(settings.length === 0 ? {} : { settings }),
    ...(lacks.length === 0 ? {} : { lacks }),
    ...(notGraded.length === 0 ? {} : { for_teacher: notGraded }),
    ...(compose === undefined ? {} : { compose }),
    started_at: new Date(performance.timeOrigin + originMs).toISOString(),
    seconds: inSeconds(performance.now() - originMs),
    environment,
    task: countsOf(checks, 'task'),
    beyond: countsOf(checks, 'beyond'),
    begin_with: checks.find(({ part, verdict }) => part === 'task' && verdict === 'fail')?.id ?? null,
    checks,
    mapping: target.mapping,
  };
}

/** The stored results leave out each field that does not apply. */
function toCheckRow(result: CheckResult, failedIds: readonly string[], toRequestRow: (exchange: LabExchange) => RequestRow): CheckRow {
  const { id, part, title, about, followsFrom = [], verdict, why, cause, expected } = result;
  const hasFailed = verdict === 'fail';
  const failedCause = hasFailed ? followsFrom.find((other) => failedIds.includes(other)) : undefined;
  return {
    id,
    part,
    title,
    about,
    verdict,
    why,
    follows_from: failedCause ?? null,
    ...(cause !== undefined && { usual_cause: cause }),
    ...(result.isNotApplicable && { applies: false }),
    ...(result.isTimed && hasFailed && { is_timed: true }),
    ...(result.isPrevented && verdict === 'unknown' && { is_prevented: true }),
    ...(expected !== undefined && hasFailed && { expected }),
    seconds: inSeconds(result.tookMs),
    evidence: toEvidence(result, result.requests.map(toRequestRow)),
  };
}

function toEvidence({ figures, output, outputOf, race, overlappingWrites }: CheckResult, requests: readonly RequestRow[]): Evidence {
  return {
    requests,
    figures,
    ...(output !== undefined && { output }),
    ...(outputOf !== undefined && { output_of: outputOf }),
    ...(race !== undefined && { race: { writes: race.writes, gap_ms: race.gapMs, is_deleted: race.isDeleted } }),
    ...(overlappingWrites !== undefined && { overlapping_writes: overlappingWrites }),
  };
}

/** Orders by part, then by verdict with inapplicable checks last, and then causes before their consequences. */
function compareChecks(a: CheckRow, b: CheckRow): number {
  const partRank = ({ part }: CheckRow) => PART_ORDER.indexOf(part);
  const verdictRank = ({ verdict, applies = true }: CheckRow) => (applies ? VERDICT_ORDER.indexOf(verdict) : VERDICT_ORDER.length);
  const causeRank = ({ follows_from: cause }: CheckRow) => (cause === null ? 0 : 1);
  return partRank(a) - partRank(b) || verdictRank(a) - verdictRank(b) || causeRank(a) - causeRank(b);
}

function countsOf(checks: readonly CheckRow[], part: CheckRow['part']): Counts {
  const partChecks = checks.filter((check) => check.part === part);
  const applicable = partChecks.filter(({ applies }) => applies !== false);
  const count = (wanted: CheckVerdict) => applicable.filter(({ verdict }) => verdict === wanted).length;
  const notApplicable = partChecks.length - applicable.length;
  return {
    passed: count('pass'),
    failed: count('fail'),
    unknown: count('unknown'),
    ...(notApplicable === 0 ? {} : { not_applicable: notApplicable }),
  };
}

/** Returns for example `7 of 8 passed, 1 failed`. With other results there is no total, because they cost no points. */
export function countsText({ passed, failed, unknown, not_applicable: notApplicable = 0 }: Counts): string {
  const total = unknown + notApplicable === 0 ? ` of ${passed + failed}` : '';
  const parts = [
    passed + failed === 0 ? '' : `${passed}${total} passed`,
    failed === 0 ? '' : `${failed} failed`,
    unknown === 0 ? '' : `${unknown} unknown`,
    notApplicable === 0 ? '' : `${notApplicable} ${notApplicable === 1 ? 'does' : 'do'} not apply`,
  ];
  return parts.filter(Boolean).join(', ') || 'none';
}

/** Returns for example `fixed: at-quorum; now failing: parity`, and an empty text if nothing is different. */
export function changesText({ fixed, broken }: Pick<Changes, 'fixed' | 'broken'>): string {
  const parts = [fixed.length === 0 ? '' : `fixed: ${fixed.join(', ')}`, broken.length === 0 ? '' : `now failing: ${broken.join(', ')}`];
  return parts.filter(Boolean).join('; ');
}

/** Lists the values that kvctl started the leader with, because the student's file does not contain them. */
export function settingsSentences({ target, quorumsSet }: SystemUnderTest): string[] {
  // The first variable sets the quorum, and the others set the delays.
  const { variables: [quorum, ...delays] = [], delay, refusals = [] } = target;
  const values = [
    ...(quorum === undefined || quorumsSet.size === 0 ? [] : [`${quorum} ${list([...quorumsSet].sort((a, b) => a - b).map(String))}`]),
    ...(delays.length === 0 || delay === null ? [] : [`delays of ${formatDistribution(delay)} ms (${delays.join(', ')})`]),
  ];
  return [...(values.length === 0 ? [] : [`For the checks the leader was started with ${values.join(', and with ')}.`]), ...refusals];
}

export function inSeconds(ms: number): number {
  return Math.round(ms) / 1000;
}
