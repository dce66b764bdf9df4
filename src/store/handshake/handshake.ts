/**
 * Verifies that a program knows the cluster's token before anything secret is sent to it. Any program may listen on the port of a
 * node that is down.
 *
 * A node proves it by `GET /proof` (proof.ts). For a released node without that call, the operating system must show that it was
 * started with the token. All of this uses the connection of the request, so no other program can take the port in between.
 */

import type { Socket } from 'node:net';
import { host } from '../../io/host/host.ts';
import { afterAwake } from '../../io/suspension.ts';
import { KvctlError } from '../../lib/errors.ts';
import { parseJson } from '../../lib/text.ts';
import type { Ms } from '../../lib/units.ts';
import { DIALECT_HEADER, NATIVE } from '../api/dialect-header.ts';
import { checkProof, NO_TOKEN, newChallenge, PROOF_PATH } from './proof.ts';

export interface ExpectedNode {
  readonly token: string;
  /** Base URL of the node. */
  readonly url: string;
  /** Name of the node; null if any node of the cluster may answer there. */
  readonly node: string | null;
  /** The header Host, if it is not that of the URL. */
  readonly host?: string | undefined;
  /** The process that answers, if it is not the one that a released node names in its status. */
  readonly pid?: number | null | undefined;
  /** Returns true if a released node may get the token without any proof. `isHere` is true if it answers from this machine. */
  readonly isTrusted: (isHere: boolean) => boolean;
  /** True if a node may say that it has no token. It then gets requests without any, and they must not be secret either. */
  readonly mayLackToken?: boolean;
  /** How long each answer may take. */
  readonly timeoutMs: Ms;
}

export interface VerifiedPeer {
  /**
   * The header Authorization for requests on this connection; null for a node without a token. It contains the token itself only
   * for a trusted program, or one that was started with it.
   */
  readonly authorization: string | null;
  /** True if the node has `GET /proof`. */
  readonly isProven: boolean;
}

/** The program did not show that it knows the token, so nothing secret was sent to it. */
export class UnverifiedPeerError extends Error {}

/** Longest answer in bytes, many times that of a status. */
const MAX_BYTES = 1024 * 1024;

/**
 * Uses a new connection, and leaves it as new. Throws a UnverifiedPeerError, `unauthorized`, or a connection error; the caller then
 * closes it.
 */
export async function handshake(socket: Socket, expected: ExpectedNode): Promise<VerifiedPeer> {
  const { token, url, node, pid = null, isTrusted } = expected;
  const isHere = isLocal(socket);
  const withToken: VerifiedPeer = { authorization: `Bearer ${token}`, isProven: false };
  const name = node ?? 'a node of the cluster';
  const challenge = newChallenge();
  const { status, body } = await ask(socket, `${PROOF_PATH}?challenge=${challenge}${node === null ? '' : `&node=${node}`}`, expected);
  if (status === 200) {
    if (expected.mayLackToken && body === NO_TOKEN) return { authorization: null, isProven: false };
    const authorization = checkProof(token, challenge, node, body);
    if (authorization !== null) return { authorization, isProven: true };
    // Then the token came from the user, too.
    if (expected.mayLackToken) throw new KvctlError('unauthorized', `expected the token of the cluster at ${url}, got another token`);
    throw new UnverifiedPeerError(`expected ${name} at ${url}, got a program that does not know the cluster's token`);
  }
  const { error, message } = (parseJson(body) ?? {}) as Readonly<Record<'error' | 'message', unknown>>;
  if (typeof error !== 'string' || typeof message !== 'string')
    throw new UnverifiedPeerError(`expected ${name} at ${url}, got another program`);
  if (error !== 'not_found') throw new UnverifiedPeerError(message);
  // What a released node says of itself is only a hint where to look.
  const told = isHere
    ? (parseJson((await ask(socket, '/status', expected)).body) as { readonly pid?: unknown } | null | undefined)?.pid
    : null;
  for (const candidate of [pid, told]) {
    if (isHere && typeof candidate === 'number' && (await host.isPeerStartedWith(`CLUSTER_TOKEN=${token}`, candidate, socket)))
      return withToken;
  }
  if (isTrusted(isHere)) return withToken;
  const why = "which cannot prove that it knows the cluster's token: start the node again with this kvctl";
  throw new UnverifiedPeerError(`expected ${name} at ${url}, got an older kvctl or another program, ${why}`);
}

/** Returns true if both ends of the connection are on this machine, and for a connection that was closed, which has no addresses. */
function isLocal({ remoteAddress = '127.0.0.1', localAddress }: Pick<Socket, 'remoteAddress' | 'localAddress'>): boolean {
  return remoteAddress === localAddress || /^(?:::ffff:)?127\./.test(remoteAddress);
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
