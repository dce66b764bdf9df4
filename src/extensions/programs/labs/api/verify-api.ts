/**
 * Learns how these servers answer a read of a key with a value, and of one without, before anything is judged.
 *
 * Invariant: servers that pass here have the HTTP API of the mapping. Otherwise a wrong mapping would look like servers that lose
 * writes.
 */
import type { KvctlError } from '../../../../lib/errors.ts';
import { callText } from '../../../../store/api/labs/call.ts';
import { advised } from '../grading-error.ts';
import type { LabNode, Servers } from '../servers.ts';
import { Api, freshText, type LabRead, type Reply, shows, withoutKey } from './client.ts';
import { wordsOf } from './exchange.ts';
import { DESCRIBE_API } from './recognise-api.ts';

/** How long a leader may say that it is not ready (RFC 9110: 503), in ms. */
const READY_MS = 20_000;
/** How long a value may take until it is shown, in ms. */
const SHOWN_MS = 3_000;
/** How long a follower may take to get a write with the delays of its own file, in ms. */
const FOLLOWS_MS = 10_000;
const PAUSE_MS = 100;

/** Returns those of these nodes that get a write of the leader, by which they are its followers. */
export async function followersAmong(
  { leader, followers: candidates, mapping, timeoutMs }: Servers,
  signal: AbortSignal,
): Promise<readonly LabNode[]> {
  if (candidates.length === 0) return [];
  const api = new Api({ mapping, timeoutMs }, signal);
  const text = freshText('follower');
  await api.write(leader, text, text);
  const pollOptions = { withinMs: FOLLOWS_MS, everyMs: PAUSE_MS, signal };
  const readings = await Promise.all(candidates.map((peer) => api.readUntil(peer, text, (reading) => shows(reading, text), pollOptions)));
  return candidates.filter((_, index) => shows(readings[index] as LabRead, text));
}

/**
 * Returns the answers of successful reads for keys that have no value, as `LabServers` has them. Throws `usage`, with the answer, if
 * the mapping does not fit. `isTried` says that its calls have been seen to work, so that a failure now is the server's.
 */
export async function verifyMapping(
  { leader, followers, mapping, timeoutMs }: Servers,
  isTried: boolean,
  signal: AbortSignal,
): Promise<ReadonlySet<string>> {
  const api = new Api({ mapping, timeoutMs }, signal);
  const [key, value, never] = [freshText('key'), freshText('value'), freshText('never')];
  const ready = { withinMs: READY_MS, everyMs: PAUSE_MS, signal };
  const shown = { withinMs: SHOWN_MS, everyMs: PAUSE_MS, signal };
  const reply = await api.writeOnceReady(leader, key, value, ready);
  if (!isTried && reply.status !== null && reply.status >= 400 && reply.status < 500) throw misfit('write', 'success', reply);
  if (reply.outcome === 'success') {
    const seen = (reading: LabRead) => shows(reading, value);
    const atLeader = await api.readUntil(leader, key, seen, shown);
    const isAnswered = atLeader.status !== null && atLeader.status < 500;
    if (isAnswered && !seen(atLeader) && (!isTried || atLeader.answer.includes(value)))
      throw misfit('read', `"${value}", which was just written,`, atLeader);
    // Whether a follower gets the value is for the checks to find out; here it matters that they will see it.
    const others = await Promise.all(followers.map((peer) => api.readUntil(peer, key, ({ answer }) => answer.includes(value), shown)));
    const unread = others.find((reading) => !seen(reading) && reading.answer.includes(value));
    if (unread !== undefined) throw misfit('read', `"${value}" where the leader has it`, unread);
  }
  const answers = await Promise.all([leader, ...followers].map((peer) => api.read(peer, never)));
  const same = answers.find((reading) => shows(reading, value));
  if (same !== undefined) throw misfit('read', 'nothing for a key that was never written', same);
  return new Set(answers.filter(({ outcome }) => outcome === 'value').map(({ answer }) => withoutKey(answer, never)));

  function misfit(call: 'write' | 'read', expected: string, { node, method, url, status, answer }: Reply | LabRead): KvctlError {
    const { pathname, search } = new URL(url);
    const got = status === null ? `no answer (${answer})` : `${status}: ${wordsOf({ answer })}`;
    return advised(
      'usage',
      `expected ${expected} from ${node} for ${method} ${pathname}${search}, got ${got}. ` +
        `kvctl used the call ${callText(mapping[call])}, and checked nothing`,
      DESCRIBE_API,
      { is_unrecognised: true, ...(status !== null && { status }) },
    );
  }
}
