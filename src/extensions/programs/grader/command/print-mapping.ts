/** `kvctl check --print-mapping`: prints a mapping file with what was detected, and with candidates for the rest. */
import type { Context } from '../../../../cli/context.ts';
import { EXIT, KvctlError } from '../../../../lib/errors.ts';
import type { Mapping } from '../../../../store/api/labs/dialect.ts';
import { callsIn } from '../../labs/api/mapping-file.ts';
import { givenCalls, resolveApi, textsIn } from '../../labs/api/resolve-mapping.ts';
import { pathsIn } from '../../labs/api/source-paths.ts';
import { withoutAdvice } from '../../labs/grading-error.ts';
import type { RunningServers } from '../../labs/servers.ts';
import { callsDraft, composeDraft } from '../../labs/submission/draft.ts';
import { readSubmission } from '../../labs/submission/plan.ts';
import { type GradeOptions, submissionOptions, withSubmission } from '../grade-submission.ts';

/** Throws only if the Compose file or the mapping file cannot be read. */
export async function printSubmissionMapping(context: Context, root: string, options: GradeOptions): Promise<number> {
  const { out, signal } = context;
  const opening = await submissionOptions(options, signal);
  const { findings } = await readSubmission(root, opening);
  const texts = textsIn(root);
  const given = { calls: callsIn(findings.mapping?.parts ?? {}), timeout: options.timeout };
  const detection = withSubmission(root, opening, out, (submission) => resolveApi(submission, given, texts, signal));
  return printDraft(context, detection, (detected) => composeDraft(findings) + callsDraft(detected ?? given.calls, pathsIn(texts)));
}

export async function printServersMapping(context: Context, servers: RunningServers, options: GradeOptions): Promise<number> {
  const given = await givenCalls(options, context.signal);
  const detection = resolveApi(servers, given, [], context.signal);
  return printDraft(context, detection, (detected) => callsDraft(detected ?? given.calls ?? {}, []));
}

/** Prints the draft even if the detection fails. The exit code is then that of the error, so that a script does not use the draft. */
async function printDraft(
  { out, signal }: Context,
  detection: Promise<{ readonly mapping: Mapping }>,
  draftOf: (detected: Mapping | null) => string,
): Promise<number> {
  const print = (text: string) => out.result({ table: () => text, json: { mapping: text }, content: 'data' });
  try {
    const { mapping } = await detection;
    print(draftOf(mapping));
    return EXIT.ok;
  } catch (error) {
    if (signal.aborted || !(error instanceof KvctlError)) throw error;
    const isForMapping = error.detail.is_unrecognised === true;
    print(draftOf(null));
    out.warn(`the draft is incomplete: ${isForMapping ? withoutAdvice(error) : error.message}`);
    return error.exitCode;
  }
}
