/**
 * Detects a cluster that runs although the container engine lists none of its containers. Docker and Podman, each DOCKER_HOST, and each
 * user of Podman have their own containers, but they all publish ports on this machine.
 *
 * A node *proves* that it has the cluster's token by responding correctly to a random challenge, so the token itself is never sent.
 *
 * Invariant: only a proof of the cluster's token counts, because another cluster may have the ports of one that is gone.
 */
import getStream from 'get-stream';
import { sendRequest } from '../../../io/http.ts';
import { sameProcess } from '../../../io/process.ts';
import { checkProof, newChallenge, PROOF_PATH } from '../../../store/handshake/proof.ts';
import { traitsOf } from '../../../traits/traits.ts';
import type { ClusterState, NodeState } from '../../state/cluster-state.ts';

const RESPONSE_TIMEOUT_MS = 5_000;
/** Many times the length of a status. */
const MAX_RESPONSE_LENGTH = 1024 * 1024;

export async function hasRespondingNode(state: ClusterState): Promise<boolean> {
  const results = await Promise.all(state.nodes.map((node) => responds(state, node)));
  return results.includes(true);
}

async function responds({ token, spec, gateway }: ClusterState, { id, url }: NodeState): Promise<boolean> {
  const challenge = newChallenge();
  const proof = await read(url, `${PROOF_PATH}?challenge=${challenge}&node=${id}`);
  if (proof === null || checkProof(token, challenge, id, proof) === null) return false;
  if (!traitsOf(spec.store).hasGateway) return true;
  // For a database, the proof is not enough. A cluster that was made from a copy of this one has the same token, so the gateway of this
  // cluster's state file must still run. A gateway also gives the proof if its server is gone, so the node must return its status, too.
  const isOwnGateway = gateway !== undefined && sameProcess(gateway) !== null;
  return isOwnGateway && (await read(url, '/status')) !== null;
}

/** Returns the body of a successful response, or else null. */
async function read(url: string, path: string): Promise<string | null> {
  try {
    const request = { method: 'GET', path, headers: {}, agent: { http: false }, timeout: { request: RESPONSE_TIMEOUT_MS } } as const;
    const { statusCode, body } = await sendRequest(url, request);
    const text = await getStream(body, { maxBuffer: MAX_RESPONSE_LENGTH });
    return statusCode === 200 ? text : null;
  } catch {
    return null;
  }
}
