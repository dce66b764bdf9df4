/**
 * Decides from the headers alone who may call this node; see INTERNALS.md, "Proof of the token".
 *
 * Requests of administrators and other nodes need the cluster's token. In addition, the header Host must name this node. Otherwise any web
 * page could call it from a visitor's browser, by letting its own domain point to 127.0.0.1 (DNS rebinding). Checking `Origin` or the token
 * is not enough, because reads lack that header, and the clients of lab assignments have no token.
 */

import { createHash, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { KvctlError } from '../../lib/errors.ts';
import { quorumCurl, tokenExpression } from '../api/curl.ts';
import type { Member } from '../core/record.ts';
import { NO_TOKEN, type Prover } from '../handshake/proof.ts';
import type { NodeConfig } from './config.ts';

export interface Authorize {
  /** Throws `unauthorized` unless `accepts` returns true. */
  (request: IncomingMessage): void;
  accepts(request: IncomingMessage): boolean;
}

/** Longest part of a host name that is shown in an error message. */
const MAX_SHOWN = 253;

/** Returns the header Authorization with the usual spelling of `Bearer`, which may have any case (RFC 9110, 11.1). */
export function normalizeBearer(authorization: string): string {
  return authorization.replace(/^bearer /i, 'Bearer ');
}

/**
 * Returns a function that throws `unauthorized` if a request has neither the token nor what callers derive from it
 * (store/handshake/proof.ts). Without a token, every request is allowed.
 * @param cluster the name of the cluster if `kvctl up` started it, for the advice in the error
 */
export function authorizer(token: string | null, prover: Prover | null = null, cluster: string | null = null): Authorize {
  const accepted = [`Bearer ${token}`, ...(prover === null ? [] : [prover.authorization])].map(digest);
  const accepts = ({ headers: { authorization } }: IncomingMessage): boolean => {
    if (token === null || authorization === undefined) return token === null;
    const hash = digest(normalizeBearer(authorization));
    return accepted.some((expected) => timingSafeEqual(hash, expected));
  };
  const authorize = (request: IncomingMessage): void => {
    if (accepts(request)) return;
    const got = request.headers.authorization === undefined ? 'no Authorization header' : 'another token';
    const finding = `expected the cluster token as a bearer token, got ${got}`;
    throw new KvctlError('unauthorized', { finding, message: `${finding}. ${adviceFor(request, cluster)}` });
  };
  return Object.assign(authorize, { accepts });
}

const LOOPBACK_NAMES = ['localhost', '127.0.0.1', '[::1]'];

/**
 * Throws `unauthorized` for a POST of another site's page without the token. Of the methods that change something, a browser sends only
 * POST without asking the server first. A page on loopback is the user's own, such as that of a test.
 */
export function refuseForeignPost(request: IncomingMessage, { accepts }: Authorize): void {
  const { origin, host } = request.headers;
  if (request.method !== 'POST' || origin === undefined || accepts(request)) return;
  const site = URL.parse(origin);
  if (site !== null && (site.host === host || LOOPBACK_NAMES.includes(site.hostname))) return;
  const page = JSON.stringify(origin.slice(0, MAX_SHOWN));
  throw new KvctlError(
    'unauthorized',
    `a POST from the web page ${page} needs the cluster token: send the token, or omit the header Origin`,
  );
}

/** Says how the owner of the cluster gets the token. The caller may be anybody, so the text contains no secret. */
function adviceFor({ url = '', method, headers, socket }: IncomingMessage, cluster: string | null): string {
  if (!/^\/admin\/quorum(\?|$)/.test(url)) return `In a shell, the token is ${tokenExpression(cluster)}`;
  // Only characters without a meaning to a shell are repeated.
  const host = /^[\w.-]+(:\d+)?$/.test(headers.host ?? '') ? headers.host : `127.0.0.1:${socket.localPort}`;
  const line = quorumCurl(`http://${host}`, cluster, 'GET');
  // The body has not been read, so the advice cannot repeat the quorum that the caller has asked for.
  return method === 'POST' ? `To send the token, add your options -H and -d to this: ${line}` : `To read the quorum, run: ${line}`;
}

/** Returns the response to `GET /proof`; `prover` is null for a node without a token. */
export function proofFor(prover: Prover | null, challenge: string, name: string): string {
  const answer = prover === null ? NO_TOKEN : prover.answer(challenge, name);
  if (answer !== null) return answer;
  throw new KvctlError('bad_request', `expected challenge to be 32 hexadecimal digits, got ${JSON.stringify(challenge)}`);
}

/**
 * Returns an error if the node may not be called by this name, otherwise null. A
 * request without the header Host is allowed, because browsers always send one.
 */
export type CheckHost = (host: string | undefined) => KvctlError | null;

/**
 * Names that no public web page can have: names without a dot, names below .internal (such as host.docker.internal), and IP addresses.
 * Several Host headers arrive as one, separated by commas, and do not match.
 */
const PRIVATE = String.raw`[^.,]*|[^,]*\.internal|[\d.]+|\[[^\],]*\]`;

/** @param members returns the nodes of the cluster, which a node may learn from its leader */
export function hostChecker(
  { publicUrl, publicUrls, members: configured, allowedHosts }: Pick<NodeConfig, 'publicUrl' | 'publicUrls' | 'members' | 'allowedHosts'>,
  members: () => readonly Member[] = () => configured,
): CheckHost {
  const namesOf = (nodes: readonly Member[]): RegExp => {
    const urls = [publicUrl, ...publicUrls.values(), ...configured.map(({ url }) => url), ...nodes.map(({ url }) => url)];
    const given = new Set([...urls.map((url) => URL.parse(url)?.hostname ?? ''), ...allowedHosts]);
    const names = [...given].map((name) => RegExp.escape(name.replace(/\.$/, ''))).join('|');
    return new RegExp(`^(?:${PRIVATE}|${names})\\.?(?::\\d*)?$`, 'i');
  };
  let nodes = members();
  let known = namesOf(nodes);
  return (host) => {
    if (!host || known.test(host)) return null;
    if (nodes !== members()) {
      nodes = members();
      known = namesOf(nodes);
      if (known.test(host)) return null;
    }
    const name = host.slice(0, MAX_SHOWN).replace(/:\d*$/, '');
    const advice = `if that is a name of this node, start it with ALLOWED_HOSTS=${name}`;
    return new KvctlError('wrong_host', `the host ${JSON.stringify(name)} is not allowed: ${advice}`, { host: name });
  };
}

/** Returns a hash of the text. Hashes have the same length, so comparing them does not reveal the length of the token. */
function digest(text: string): Buffer {
  return createHash('sha256').update(text).digest();
}
