/**
 * The message for a submission that could not be graded, with the cause.
 *
 * Invariant: a submission is blamed only on evidence. A failure of Docker that does not point to its files or programs is the machine's.
 */
import { existsSync, realpathSync } from 'node:fs';
import { resolve } from 'node:path';
import { type ErrorDetail, KvctlError } from '../../../lib/errors.ts';

const CULPRITS = {
  bug: 'kvctl, which has a bug here',
  slow: 'the submission or this machine, which may be too slow for it',
  machine: 'this machine or its network',
  unrecognised: 'kvctl, which does not recognise it',
  submission: 'the submission',
} as const;

const MACHINE = ['no_engine', 'io', 'interrupted'];
/** Docker and package managers say this if the machine lacks something or has another processor, or if the registry refuses. */
const NOT_THERE =
  /name resolution|no such host|could not resolve|getaddrinfo E|network is unreachable|i\/o timeout|timed out|timeout exceeded|(tls|ssl)[ :]{1,3}handshake|handshake (failure|failed)|\bx509: |connection (refused|reset)|no route to host|no space left|toomanyrequests:|too many requests|cannot allocate memory|port is already allocated|external connectivity|ports are not available|bind host port|address pools|no matching manifest|exec format error|runc run failed: (?!.{0,80}exec: ")/i;
/** What BuildKit, the classic builder, Podman and Compose say about the files and programs of a submission. */
const OF_SUBMISSION: readonly RegExp[] = [
  // The Dockerfile is missing or malformed.
  /dockerfile parse error|unknown instruction|failed to read dockerfile: open |cannot locate specified dockerfile|dockerfile.{0,40} cannot be empty/i,
  /no build stage|file with no instructions|target stage .{1,200} could not be found|failed to reach build target|failed to process "|invalid containerPort/i,
  /parsing main Dockerfile: |reading multiple stages: |no stages to build|" in HEALTHCHECK/,
  /building at STEP ".{1,500}": [A-Z]{3,11} requires /,
  // A file or an image that it names does not exist.
  /": not found|(COPY|ADD) failed: (file not found|stat |no source|forbidden)|copier: stat|lstat \S{1,200}buildkit-mount/,
  /unable to prepare context: (path|.{0,60}Dockerfile path)|build path .{1,500} does not exist|mkdir.{1,500} not a directory/,
  /source metadata for \S{1,300} \S{1,300} not found|manifest unknown|manifest for \S{1,300} not found|pull access denied|invalid reference format/i,
  // A step of the build has run, and failed.
  /did not complete successfully: exit code|returned a non-zero code|executor failed running|while running runtime: exit status/,
  // The command, the user or a mount of a container does not fit its image.
  /container process.{0,60}exec: "|crun: executable file|no command specified|unable to find (user|group)|mount a directory onto a file|mount path must be absolute|needs to be an absolute path/i,
  // A service on which others depend has failed.
  /dependency failed to start|is unhealthy|didn't complete successfully|has no healthcheck configured|is missing a healthcheck/,
];
/** A compiler names the file and the line. What follows is the submission's own text, unless Go downloads a module there. */
const SOURCE_LINE = /\w\.(?:go|java|kt|rs|cs|c|cc|cpp|h|ts|js|py)[:(]\[?\d(?!.{0,500}\b(?:dial tcp|https:))/;
/** A program prints this if the network was down, or if it used a wrong address. */
const MAY_BE_TEMPORARY = /name resolution|could not resolve|timed out|too ?many ?requests/i;

type Trouble = Pick<KvctlError, 'code' | 'detail'>;

function culpritOf({ code, detail }: Trouble): keyof typeof CULPRITS {
  const { start, output = '' } = detail;
  if (code === 'internal') return 'bug';
  if (start === 'slow') return 'slow';
  const isNotThere = start !== 'program' && output.split('\n').some((line) => NOT_THERE.test(line) && !SOURCE_LINE.test(line));
  if (MACHINE.includes(code) || isNotThere || detail.needs_newer_compose) return 'machine';
  const isOfDocker = detail.output !== undefined && start !== 'program';
  const hasEvidence = detail.is_rejected === true || OF_SUBMISSION.some((pattern) => pattern.test(output));
  if (isOfDocker && !hasEvidence) return 'machine';
  return detail.is_unrecognised ? 'unrecognised' : 'submission';
}

export function blameOf(trouble: Trouble): string {
  return CULPRITS[culpritOf(trouble)];
}

/** Returns true if the same submission may be graded at the next attempt. */
export function isTemporary(trouble: Trouble): boolean {
  return MAY_BE_TEMPORARY.test(trouble.detail.output ?? '') || !['submission', 'unrecognised'].includes(culpritOf(trouble));
}

/** @param output what the build or the program printed */
export function failedStart(start: NonNullable<ErrorDetail['start']>, message: string, output = '', cause?: KvctlError): KvctlError {
  return new KvctlError('node_failed', message, { ...cause?.detail, start, output }, cause);
}

/** Returns an error with advice for the person who runs kvctl, which does not belong on a student's page. */
export function advised(code: KvctlError['code'], message: string, advice: string, detail: ErrorDetail = {}): KvctlError {
  return new KvctlError(code, `${message}${advice}`, { ...detail, advice });
}

export function withoutAdvice({ message, detail }: KvctlError): string {
  return message.replace(String(detail['advice'] ?? ''), '');
}

/** Returns the message for the author of the submission: without that advice, and with paths that begin in the submission's directory. */
export function forStudent(error: KvctlError, root: string): string {
  const paths = [resolve(root), existsSync(root) ? realpathSync(root) : ''].filter((path) => path.length > 1);
  const own = withoutAdvice(error);
  return paths.reduce((text, path) => text.replaceAll(`${path}/`, '').replaceAll(path, 'the directory'), own);
}

/** Returns what was thrown as an error that people can read. One that kvctl does not know is a bug of its own. */
export function gradingErrorOf(thrown: unknown): KvctlError {
  if (thrown instanceof KvctlError) return thrown;
  const message = thrown instanceof Error ? thrown.message : String(thrown);
  const advice = 'this is a bug in kvctl: please report it with what KVCTL_DEBUG=1 prints for this submission alone';
  return new KvctlError('internal', `unexpected error: ${message}\n${advice}`, {}, thrown);
}

/**
 * Returns the error in words that fit a submission: with the addresses that its author knows, and without advice for clusters of
 * kvctl's own.
 */
export function rewordForAuthor(error: KvctlError, addresses: ReadonlyMap<string, string>): KvctlError {
  let message = error.finding;
  for (const [ours, theirs] of addresses) message = message.replaceAll(new RegExp(`${RegExp.escape(ours)}(?!\\d)`, 'g'), theirs);
  return message === error.message ? error : new KvctlError(error.code, message, error.detail, error);
}
