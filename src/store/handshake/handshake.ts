/**
 * Verifies that a program knows the cluster's token before anything secret is sent to it. Any program may listen on the port of a
 * node that is down.
 *
 * A node proves it by `GET /proof` (proof.ts). That uses the connection of the request, so no other program can take the port in between.
 */

import type { Socket } from 'node:net';
import { afterAwake } from '../../io/suspension.ts';
import { KvctlError } from '../../lib/errors.ts';
import { parseJson } from '../../lib/text.ts';
import type { Ms } from '../../lib/units.ts';
import { DIALECT_HEADER, NATIVE } from '../api/dialect-header.ts';
import { checkProof, isAnswerOfNode, newChallenge, PROOF_PATH, saysNoToken } from './proof.ts';

export interface ExpectedNode {
  readonly token: string;
  /** Base URL of the node. */
  readonly url: string;
  /** Name of the node; null if any node of the cluster may answer there. */
  readonly node: string | null;
  /** The header Host, if it is not that of the URL. */
  readonly host?: string | undefined;
  /** True if a node may say that it has no token. It then gets requests without any, and they must not be secret either. */
  readonly mayLackToken?: boolean;
  /** How long each answer may take. */
  readonly timeoutMs: Ms;
}

/** The program did not show that it knows the token, so nothing secret was sent to it. */
export class UnverifiedPeerError extends Error {}

/** The program responds like a node, but with another token or without one. */
export class OtherTokenError extends UnverifiedPeerError {}

/** Longest answer in bytes, many times that of a proof. */
const MAX_BYTES = 64 * 1024;

/**
 * Returns the header Authorization for requests on this connection, which does not contain the token; null for a node without a token.
 * Uses a new connection, and leaves it as new. Throws an UnverifiedPeerError, `unauthorized`, or a connection error; the caller then
 * closes it.
 */
export async function handshake(socket: Socket, expected: ExpectedNode): Promise<string | null> {
  const { token, url, node } = expected;
  const name = node ?? 'a node of the cluster';
  const challenge = newChallenge();
  const { status, body } = await ask(socket, `${PROOF_PATH}?challenge=${challenge}${node === null ? '' : `&node=${node}`}`, expected);
  if (status === 200) {
    if (expected.mayLackToken && saysNoToken(body)) return null;
    const authorization = checkProof(token, challenge, node, body);
    if (authorization !== null) return authorization;
    // Then the token came from the user, too.
    if (expected.mayLackToken) throw new KvctlError('unauthorized', `expected the token of the cluster at ${url}, got another token`);
    const message = `expected ${name} at ${url}, got a program that does not know the cluster's token`;
    throw isAnswerOfNode(body, node) ? new OtherTokenError(message) : new UnverifiedPeerError(message);
  }
  const { error, message } = (parseJson(body) ?? {}) as Readonly<Record<'error' | 'message', unknown>>;
  const isRefusalOfNode = typeof error === 'string' && error !== 'not_found' && typeof message === 'string';
  throw new UnverifiedPeerError(isRefusalOfNode ? message : `expected ${name} at ${url}, got another program`);
}

/** Sends a GET without anything secret. Throws if the response is not complete in time, or does not come from a node. */
function ask(socket: Socket, path: string, { url, host: hostHeader, timeoutMs }: ExpectedNode): Promise<{ status: number; body: string }> {
  return new Promise((resolve, reject) => {
    let bytes: Buffer = Buffer.alloc(0);
    const settle = (end: () => void) => {
      stopTimer();
      socket.off('readable', read).off('error', fail).off('close', close);
      end();
    };
    const fail = (error: Error) => settle(() => reject(error));
    const close = () => fail(new UnverifiedPeerError(`expected an answer from ${url}, got a connection that was closed`));
    const read = () => {
      for (let chunk: Buffer | null = socket.read(); chunk !== null; chunk = socket.read()) bytes = Buffer.concat([bytes, chunk]);
      const answer = parseResponse(bytes);
      if (answer === 'invalid' || bytes.length > MAX_BYTES)
        fail(new UnverifiedPeerError(`expected a kvctl node at ${url}, got another program`));
      else if (answer !== 'incomplete') settle(() => resolve(answer));
    };
    const stopTimer = afterAwake(timeoutMs, () => fail(new Error('no answer in time')));
    socket.on('readable', read).on('error', fail).on('close', close);
    socket.write(`GET ${path} HTTP/1.1\r\nhost: ${hostHeader ?? new URL(url).host}\r\n${DIALECT_HEADER}: ${NATIVE}\r\n\r\n`);
  });
}

/** Nodes always send the length of such a response. */
function parseResponse(bytes: Buffer): { status: number; body: string } | 'incomplete' | 'invalid' {
  const end = bytes.indexOf('\r\n\r\n');
  const head = bytes.toString('latin1', 0, end === -1 ? bytes.length : end);
  const [, status] = /^HTTP\/1\.1 (\d{3})/.exec(head) ?? [];
  if (end === -1) return head.length < 12 || status !== undefined ? 'incomplete' : 'invalid';
  const [, length] = /\r\ncontent-length: *(\d+)/i.exec(head) ?? [];
  if (status === undefined || length === undefined) return 'invalid';
  const [from, to] = [end + 4, end + 4 + Number(length)];
  if (bytes.length < to) return 'incomplete';
  return bytes.length > to ? 'invalid' : { status: Number(status), body: bytes.toString('utf8', from, to) };
}
