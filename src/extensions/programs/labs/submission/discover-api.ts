/** Finds out how the nodes of a submission that runs are called, and which services get the leader's writes. */
import { KvctlError } from '../../../../lib/errors.ts';
import type { Ms } from '../../../../lib/units.ts';
import { callsIn } from '../api/mapping-file.ts';
import { type KnownCalls, learnCalls, readAs } from '../api/resolve-mapping.ts';
import { followersAmong } from '../api/verify-api.ts';
import { lastOutput } from '../control.ts';
import { withoutAdvice } from '../grading-error.ts';
import { missingParts } from './findings.ts';
import type { SourceFile } from './source-settings.ts';
import type { Submission } from './submission.ts';

/** Throws `unreachable`, and `usage` if the API is not detected or an assumed leader is not confirmed. */
export async function discoverApi(
  submission: Submission,
  texts: readonly SourceFile[],
  timeoutMs: Ms,
  signal: AbortSignal,
): Promise<KnownCalls> {
  const { leader, unlisted, plan } = submission;
  const given = { calls: callsIn(plan.findings.mapping?.parts ?? {}), timeout: timeoutMs };
  const calls = await learnCalls(submission, given, texts, signal).catch(async (error: unknown) => {
    throw error instanceof KvctlError ? await explained(error, submission) : error;
  });
  const servers = { ...calls, leader, timeoutMs };
  const roles = unconfirmedLeader(submission);
  if (roles !== undefined) {
    const reached = await followersAmong(servers, signal);
    if (reached.length === 0) throw missingParts(plan.findings, { roles });
  }
  // Services that resemble the followers, but that the leader's variables do not list, count as followers if writes reach them.
  const candidates = unlisted.map((peer) => readAs(calls.mapping, peer));
  const more = await followersAmong({ ...servers, followers: candidates }, signal);
  return { ...calls, followers: [...calls.followers, ...more] };
}

/** Returns the reason for asking for the leader if no write reaches a follower; undefined if the leader is not assumed. */
function unconfirmedLeader({ plan }: Submission): string | undefined {
  const { leader, leaderAssumedFrom: variable } = plan.nodes;
  return variable && `${variable} names ${leader.name}, but no write confirmed that it is the leader`;
}

/** Adds the other missing parts and, after a server error, the end of the leader's log, which usually shows the exception. */
async function explained(error: KvctlError, submission: Submission): Promise<KvctlError> {
  if (error.code === 'unreachable') return submission.whyUnreachable(error);
  if (error.code !== 'usage') return error;
  const { control, leader, plan } = submission;
  const log = (error.detail.status ?? 0) < 500 ? '' : await lastOutput(control, leader);
  const api = withoutAdvice(error) + (log === '' ? '' : `\nThe last lines that ${leader.name} printed:\n${log}`);
  const roles = unconfirmedLeader(submission);
  return missingParts(plan.findings, { api, roles }, roles === undefined ? error.detail : {});
}
