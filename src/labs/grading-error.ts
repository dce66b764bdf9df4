/** The message for a submission that could not be graded, with the cause. Students must not lose marks because of the grader's network. */
import { existsSync, realpathSync } from 'node:fs';
import { resolve } from 'node:path';
import { USE_LOCAL_HINT } from '../cluster/drivers/compose/docker.ts';
import { KvctlError } from '../lib/errors.ts';

/**
 * Why a submission did not start: its images did not build, a program ended or did not answer, or it was still starting at the
 * end of the time. An error has it as `detail.start`.
 */
type FailedStart = 'build' | 'program' | 'slow';

const MACHINE = ['no_engine', 'io', 'interrupted'];
/** Docker and package managers say this if the machine lacks something or has another processor, or if the registry refuses. */
const NOT_THERE =
  /name resolution|no such host|could not resolve|getaddrinfo|network is unreachable|i\/o timeout|timed out|timeout exceeded|handshake|x509|connection (refused|reset)|no route to host|no space left|too ?many ?requests|cannot allocate memory|port is already allocated|external connectivity|ports are not available|bind host port|address pools|install Compose 2|no matching manifest|exec format error/i;
/** kvctl says so where it does not understand servers that may be right. */
const NOT_UNDERSTOOD = /--mapping|who is who/;

export function blameOf({ code, message, detail: { start } }: Pick<KvctlError, 'code' | 'message' | 'detail'>): string {
  if (code === 'internal') return 'kvctl, which has a bug here';
  if (start === 'slow') return 'the submission or this machine, which may be too slow for it';
  // After a failed start, the message has words of the submission's own program.
  if (MACHINE.includes(code) || (NOT_THERE.test(message) && start !== 'program')) return 'this machine or its network';
  return NOT_UNDERSTOOD.test(message) ? 'kvctl, which does not recognise it' : 'the submission';
}

export function failedStart(start: FailedStart, message: string, cause?: KvctlError): KvctlError {
  return new KvctlError('node_failed', message, { ...cause?.detail, start }, cause);
}

/** Returns an error with advice for the person who runs kvctl, which does not belong on a student's page. */
export function advised(code: KvctlError['code'], message: string, advice: string): KvctlError {
  return new KvctlError(code, `${message}${advice}`, { advice });
}

/** Returns the message for the author of the submission: without that advice, and with paths that begin in the submission's directory. */
export function forStudent({ message, detail }: KvctlError, root: string): string {
  const paths = [resolve(root), existsSync(root) ? realpathSync(root) : ''].filter((path) => path.length > 1);
  const own = message.replace(String(detail['advice'] ?? ''), '');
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
  let message = error.message.replace(`, or ${USE_LOCAL_HINT}`, '');
  for (const [ours, theirs] of addresses) message = message.replaceAll(new RegExp(`${RegExp.escape(ours)}(?!\\d)`, 'g'), theirs);
  return message === error.message ? error : new KvctlError(error.code, message, error.detail, error);
}
