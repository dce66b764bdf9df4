/**
 * Lets an error that the state of a cluster has caused end with the cause and the next step of `kvctl status`. The code that throws such
 * an error gives no advice, and at most an `outline` of what the diagnosis cannot know. Its own message, which may quote a request or a
 * log, is shown only if the diagnosis has no explanation.
 */
import { type ErrorOutline, KvctlError, NOT_LEADING_ERRORS } from '../../lib/errors.ts';
import type { DiagnosisText } from '../model/diagnosis.ts';
import type { Cluster } from './cluster-ref.ts';
import { refreshCluster } from './project-cluster.ts';

/** Returns any other error as it is, and never throws. */
export async function withDiagnosis(error: KvctlError, cluster: Cluster): Promise<KvctlError> {
  if (error.isDiagnosed || whatLacks(error) === null) return error;
  const found = await explain(error, cluster).catch(() => null);
  if (found === null) return error;
  const { trouble, silentNode } = found;
  const { failure = failureOf(error, silentNode), cause = trouble.cause, afterwards } = error.outline ?? {};
  const finding = failure ? `${failure}: ${cause}` : cause;
  const message = [finding, trouble.advice, afterwards].filter(Boolean).join('\n');
  return new KvctlError(error.code, { message, finding, next: trouble.next, isDiagnosed: true }, error.detail, error);
}

/** Returns what the cluster may have lacked; null if the error has another cause. */
export function whatLacks({ code, detail, outline }: KvctlError): NonNullable<ErrorOutline['lacks']> | null {
  if (outline?.lacks !== undefined) return outline.lacks;
  if (code === 'quorum_not_met') return 'followers';
  const isUnansweredRequest = code === 'unreachable' && detail.method !== undefined;
  return isUnansweredRequest || NOT_LEADING_ERRORS.has(code) ? 'leader' : null;
}

/** A follower's refusal is kept, because the user may have named that node, which a new leader does not help. */
function failureOf({ code }: KvctlError, silentNode: string | null): string | null {
  if (code === 'not_leader') return 'a follower has refused the request';
  return silentNode && `${silentNode} did not respond`;
}

interface Explanation {
  readonly trouble: DiagnosisText;
  /** The node that has not responded to the request; null for another error, and if the cause says that itself. */
  readonly silentNode: string | null;
}

async function explain(error: KvctlError, given: Cluster): Promise<Explanation | null> {
  // Only a command that fails loads the diagnosis.
  const [{ diagnoseStatus }, { clusterStatus }] = await Promise.all([import('./advice.ts'), import('./status.ts')]);
  const cluster = await refreshCluster(given);
  const silentNode = error.code === 'unreachable' ? (cluster.nodes.find(({ url }) => url === error.detail.url)?.id ?? null) : null;
  if (error.code === 'unreachable' && silentNode === null) return null;
  const status = await clusterStatus(cluster);
  const trouble = await diagnoseStatus(cluster, status, error.outline?.write?.quorum);
  if (trouble === null) return null;
  // Without a leader, no follower stores a write either.
  const isExplained = trouble.kind === 'no leader' || (whatLacks(error) === 'followers' && trouble.kind !== 'connecting');
  // A missing leader does not explain why a follower is silent.
  const isFollowerSilent = silentNode !== null && status.last_leader !== null && silentNode !== status.last_leader;
  if (!isExplained || isFollowerSilent) return null;
  const isNamedByCause = status.nodes.some(({ node, state }) => node === silentNode && state === 'unreachable');
  return { trouble, silentNode: isNamedByCause ? null : silentNode };
}
