/**
 * A node and its caller prove to each other that they know the cluster's token, without sending it; see ../INTERNALS.md.
 *
 * The caller sends a random challenge. The node answers with a number that it has drawn at its start, and with a hash of both,
 * its name and the token. From that number and the token, the caller derives what it sends instead of the token. Only this
 * process accepts it, so it is useless to a program that gets the port later.
 */
import { createHmac, randomBytes } from 'node:crypto';
import { parseJson } from '../../lib/text.ts';
import { PROTOCOL } from '../api/protocol.ts';

export const PROOF_PATH = '/proof';
const SCHEME = 'kvctl';
const CHALLENGE = /^[0-9a-f]{32}$/;

/** What a node without a token answers: it accepts every request, so the caller must not send one. */
export const NO_TOKEN = JSON.stringify({ proof: null, protocol: PROTOCOL });

export function saysNoToken(answer: string): boolean {
  return (parseJson(answer) as { readonly proof?: unknown } | null | undefined)?.proof === null;
}

/** Returns true if the answer claims to come from this node, or from a node without a token, which does not give its name. */
export function isAnswerOfNode(answer: string, node: string | null): boolean {
  return saysNoToken(answer) || (parseJson(answer) as { readonly node?: unknown } | null | undefined)?.node === node;
}

/** The side of the node. */
export class Prover {
  readonly #token: string;
  readonly #start = newChallenge();
  /** The header Authorization of callers that know the token. */
  readonly authorization: string;

  constructor(token: string) {
    this.#token = token;
    this.authorization = authorizationFor(token, this.#start);
  }

  /** Returns the answer as JSON text; null if the challenge is invalid. `node` is the name of the node that is asked. */
  answer(challenge: string, node: string): string | null {
    if (!CHALLENGE.test(challenge)) return null;
    return JSON.stringify({ node, start: this.#start, proof: proofOf(this.#token, challenge, this.#start, node), protocol: PROTOCOL });
  }
}

/** Returns 128 random bits. */
export function newChallenge(): string {
  return randomBytes(16).toString('hex');
}

/**
 * Checks the answer of a node. Returns the header Authorization for requests to its process; null if it has another token or
 * name.
 * @param node null accepts any node
 */
export function checkProof(token: string, challenge: string, node: string | null, answer: string): string | null {
  const given = (parseJson(answer) ?? {}) as Readonly<Record<'node' | 'start' | 'proof', unknown>>;
  if (typeof given.node !== 'string' || typeof given.start !== 'string' || typeof given.proof !== 'string') return null;
  if (node !== null && given.node !== node) return null;
  // Each challenge is used once, so the time that this takes reveals nothing about the next proof.
  return given.proof === proofOf(token, challenge, given.start, given.node) ? authorizationFor(token, given.start) : null;
}

function proofOf(token: string, challenge: string, start: string, node: string): string {
  return hmac(token, ['node', challenge, start, node]);
}

function authorizationFor(token: string, start: string): string {
  return `${SCHEME} ${hmac(token, ['caller', start])}`;
}

function hmac(token: string, parts: readonly string[]): string {
  return createHmac('sha256', token).update(JSON.stringify(parts)).digest('hex');
}
