/**
 * Finds followers that have no read endpoint, or refuse reads. What such a follower stores cannot be observed, so a missing value proves
 * nothing.
 */
import { type LabExchange, wordsOf } from '../../labs/api/exchange.ts';
import type { LabNode } from '../../labs/servers.ts';
import type { SystemUnderTest } from './system-under-test.ts';

export interface Unreadable {
  readonly peer: LabNode;
  /** What the follower answers to a read, in words that continue a sentence. */
  readonly why: string;
}

/** Statuses of a server that does not serve this request, whatever it stores (RFC 9110). */
const REFUSALS = [401, 403, 405, 406, 421, 501, 503];

/**
 * Returns the followers that seem to return no values. A follower that has shown one is not among them, whatever it answers here: some
 * servers answer an unknown key as they answer an unknown path.
 */
export async function seeminglyUnreadable(subject: SystemUnderTest, followers: readonly LabNode[]): Promise<readonly Unreadable[]> {
  const found = await Promise.all(followers.map(async (peer) => ({ peer, why: await whyUnreadable(subject, peer) })));
  return found.flatMap(({ peer, why }) => (why === null ? [] : [{ peer, why }]));
}

/** Returns why checks that read followers are not made, or null if all followers can be read. */
export function readsMissing(unreadable: readonly Unreadable[], followers: readonly LabNode[]): string | null {
  const [first] = unreadable;
  if (first === undefined) return null;
  const who =
    unreadable.length === followers.length
      ? 'the followers have'
      : `${unreadable.map(({ peer }) => peer.name).join(', ')} ${unreadable.length === 1 ? 'has' : 'have'}`;
  return `Not tested: ${who} no read endpoint that kvctl can use (${first.peer.name} ${first.why}). What they store cannot be observed.`;
}

async function whyUnreadable(subject: SystemUnderTest, peer: LabNode): Promise<string | null> {
  const { api } = subject;
  const read = await api.read(peer, subject.newKey('never'));
  const { status, method, url } = read;
  const { pathname, search } = new URL(url);
  if (status === null) return null;
  const said = `answers ${status} to ${method} ${pathname}`;
  if ((status >= 300 && status < 400) || REFUSALS.includes(status)) return said;
  if (status !== 404) return null;
  const nowhere = `/${subject.newKey('nowhere')}/${subject.newKey('nowhere')}`;
  const ask = (verb: 'GET' | 'OPTIONS', target: string) => api.send(peer, { method: verb, target, body: null });
  if (isSame(read, await ask('GET', nowhere))) {
    // Most frameworks answer OPTIONS with 200 or 405 for a path that exists.
    const [here, there] = await Promise.all([ask('OPTIONS', pathname + search), ask('OPTIONS', nowhere)]);
    if (isSame(here, there)) return `${said}, as to a path that does not exist`;
  }
  // A program that handles this path at the leader only may have a text of its own for the others.
  const atLeader = await api.read(subject.leader, subject.newKey('never'));
  return isSame(read, atLeader) ? null : `${said} with "${wordsOf(read)}", and the leader answers otherwise for a key without a value`;
}

/** Compares two responses, apart from the path and numbers such as times in them. */
function isSame(one: LabExchange, other: LabExchange): boolean {
  return one.status === other.status && formOf(one) === formOf(other);
}

function formOf({ url, answer }: LabExchange): string {
  const { pathname, search } = new URL(url);
  const texts = [pathname + search, pathname, decodeURIComponent(pathname)];
  const form = texts.reduce((text, part) => text.replaceAll(part, '{path}'), answer);
  return form.replace(/leader|follower|master|primary|replica|secondary/gi, '{role}').replace(/\d+/g, '0');
}
