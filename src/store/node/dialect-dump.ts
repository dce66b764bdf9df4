/**
 * Writes all data of a node in the form of a lab's API. If the lab's leader also returns the data of its followers, they are requested from
 * them. The text is written while the data are read, so that they need not fit into memory.
 */

import { Client, errors } from 'undici';
import type { Ms } from '../../lib/units.ts';
import { type Piece, renderPieces, type Texts } from '../api/labs/template.ts';
import type { KvRecord } from '../core/record.ts';
import type { DumpView } from './store/store.ts';

/** A request to a follower for its data. */
export interface DumpRequest {
  /** The follower's address. */
  readonly url: string;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  /** Longest time without data from the follower. */
  readonly timeoutMs: Ms;
}

export interface FollowerDump extends DumpRequest {
  /** Why the follower's data are not available; null if they are. */
  readonly error: Error | null;
}

/** Number of characters that are written at once. */
const CHUNK = 64 * 1024;

export async function* dumpText(
  pieces: readonly Piece[],
  texts: Texts,
  view: DumpView,
  followers: readonly FollowerDump[],
): AsyncIterable<string> {
  for (const piece of pieces) {
    const name = typeof piece === 'string' ? null : piece.name;
    if (name === 'data') yield* objectText(view, ({ value }) => `${value}`);
    else if (name === 'entries') yield* objectText(view, ({ value, version }) => `{"value":${value},"version":${version.seq}}`);
    else if (name === 'replicas') yield* followersText(followers);
    else yield renderPieces([piece], texts);
  }
}

function* objectText(view: DumpView, textOf: (row: KvRecord) => string): Iterable<string> {
  let text = '{';
  let comma = '';
  for (const row of view.rows()) {
    text += `${comma}${JSON.stringify(row.key)}:${textOf(row)}`;
    comma = ',';
    if (text.length < CHUNK) continue;
    yield text;
    text = '';
  }
  yield `${text}}`;
}

/**
 * Requests the dump of each follower, to know which of them respond before the first byte of the response is written.
 * They are asked at the same time, so that all that are down cost only one timeout.
 */
export function fetchFollowerDumps(requests: readonly DumpRequest[]): Promise<FollowerDump[]> {
  return Promise.all(
    requests.map(async (request) => {
      const answer = await ask('HEAD', request);
      return { ...request, error: answer instanceof Error ? answer : null };
    }),
  );
}

/** Reads the followers one after the other, because a node closes a connection whose data are not read. */
async function* followersText(followers: readonly FollowerDump[]): AsyncIterable<string> {
  let before = '{';
  for (const follower of followers) {
    yield `${before}${JSON.stringify(follower.url)}:`;
    before = ',';
    const answer = follower.error ?? (await ask('GET', follower));
    if (answer instanceof Error) yield JSON.stringify({ error: answer.message });
    // If a follower fails now, the whole response is broken off, because a part of its data has already been sent.
    else yield* answer;
  }
  yield before === '{' ? '{}' : '}';
}

/** Returns the follower's data as a stream, or an Error. */
async function ask(method: 'GET' | 'HEAD', { url, path, headers, timeoutMs }: DumpRequest): Promise<AsyncIterable<string> | Error> {
  const client = new Client(url, { connectTimeout: timeoutMs, headersTimeout: timeoutMs, bodyTimeout: timeoutMs });
  try {
    const { statusCode, headers: got, body } = await client.request({ method, path, headers, reset: true });
    const type = got['content-type'];
    if (statusCode !== 200 || !/^application\/json\b/.test(`${type}`)) {
      body.on('error', () => undefined);
      throw new Error(`expected its data as JSON, got status ${statusCode} and ${type}: give every node the same DIALECT`);
    }
    // This waits for the end of the response.
    void client.close();
    return body.setEncoding('utf8');
  } catch (error) {
    await client.destroy();
    const isLate = error instanceof errors.HeadersTimeoutError || error instanceof errors.ConnectTimeoutError;
    return isLate ? new Error(`expected an answer within ${timeoutMs} ms, got none`) : (error as Error);
  }
}
