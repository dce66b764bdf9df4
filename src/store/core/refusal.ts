/** Why a node does not serve a client, and which node can. A refused request had no effect, so that the client can send it again. */
import type { NodeId, WriteFailure } from './message.ts';
import type { Status, Wait } from './status.ts';
import { formatVersion, type Version } from './version.ts';

/** Another node, and where clients reach it. The names are those of the HTTP API. Both are null if no other node is known. */
export interface RedirectAddress {
  readonly leader: NodeId | null;
  readonly leader_url: string | null;
}

/** Returns the response of a node that cannot accept writes or serve committed reads. */
export function refusalOf(nodeId: NodeId, status: Status, { leader, leader_url: url }: RedirectAddress, wait: Wait | null): WriteFailure {
  const { role, storageFailure, waitingFor, failover } = status;
  if (storageFailure !== null) return { ok: false, code: 'storage_failed', message: waitingFor ?? '', detail: {} };
  if (role === 'leader') {
    const sentence = (why = waitingFor): string => `${nodeId} has not opened its epoch: ${why}`;
    const text = { message: sentence(), finding: sentence(wait?.finding), next: wait?.next ?? [] };
    return { ok: false, code: 'not_open', ...text, detail: { waiting_for: waitingFor } };
  }
  const missingMs = failover?.missingMs ?? null;
  const silent = missingMs === null ? '' : `, which it has not heard for ${Math.round(missingMs)} ms: another node may lead soon`;
  const hint = leader === null ? ', and knows no leader yet' : `; ask ${leader} at ${url}${silent}`;
  return { ok: false, code: 'not_leader', message: `${nodeId} is a follower${hint}`, detail: { leader, leader_url: url } };
}

/** Returns the response of a leader that is shutting down. */
export function refusalWhileDraining(nodeId: NodeId, successor: RedirectAddress): WriteFailure {
  const { leader, leader_url: url } = successor;
  const hint = leader === null ? '' : `; ask ${leader} at ${url}, which leads next`;
  const message = `${nodeId} is shutting down and takes no new writes${hint}`;
  return { ok: false, code: 'draining', message, detail: leader === null ? {} : { ...successor } };
}

/**
 * Returns the response to a write that expected another version of its key.
 * @param found the version of the key; ZERO if the key has no value
 * @param isPending true if that version still waits for its quorum
 */
export function refusalOfVersion(
  { key, ifVersion }: { readonly key: string; readonly ifVersion: Version },
  found: Version,
  isPending: boolean,
): WriteFailure {
  const [expected, version] = [ifVersion, found].map((each) => (each.epoch === 0 ? null : formatVersion(each)));
  const wish = expected === null ? 'without a value' : `at version ${expected}`;
  const state = version === null ? 'it has no value' : `it is at ${version}`;
  const pending = isPending ? ', which waits for its quorum, and which reads show after that' : '';
  const advice = 'nothing was written. Read the key again before you retry';
  const message = `expected ${JSON.stringify(key)} ${wish}, but ${state}${pending}: ${advice}`;
  return { ok: false, code: 'version_differs', message, detail: { key, expected, version, is_pending: isPending } };
}
