/**
 * Looks for the reason why followers of the user's own program stay different from its leader. The times at a client do not show it, so
 * this makes three kinds of writes, to new keys:
 *
 * - Spaced writes begin when the write before has arrived or its delay is over. If one is missing, no other write has interfered.
 * - Concurrent writes have a key each. If one is missing, no other write of its key has replaced it.
 * - Pairs of writes share a key, and the followers are read meanwhile. A follower that shows the leader's final value and ends with the
 *   other one has applied them in another order than the leader.
 */

import type { LabResult } from '../../../extensions/programs/schema.ts';
import { sleep, until } from '../../../io/wait.ts';
import { Api, shows } from '../labs/api/client.ts';
import type { Lab } from '../labs/lab.ts';
import type { LabNode } from '../labs/servers.ts';
import { textOf } from './compare-replicas.ts';
import { settle } from './settle.ts';
import { freshPrefix, LabWriter } from './writes.ts';

export type CauseExperiment = NonNullable<LabResult['experiments']>[number];

const SPACED_WRITES = 5;
const CONCURRENT_WRITES = 40;
const PAIRS = 10;
/** The number of pairs that are written together. With more, a slow machine reads each key too seldom to see its first value. */
const PAIRS_AT_A_TIME = 2;
export const EXPERIMENT_WRITES = SPACED_WRITES + CONCURRENT_WRITES + 2 * PAIRS;
const CLIENTS = 10;
/** How long a message may take in addition to its delay, and how long if the delays are unknown. */
const TRANSIT_MS = 250;
const UNKNOWN_DELAY_MS = 1_000;
const POLL_MS = 10;

/** `quorum` is the one in force; null if it is unknown. Throws if it is interrupted. */
export async function findCause(lab: Lab, quorum: number | null, signal: AbortSignal): Promise<CauseExperiment> {
  const { followers } = lab.servers;
  const writer = new LabWriter(lab, signal);
  const api = new Api(lab.servers, signal);
  const prefix = freshPrefix();
  const keysOf = (name: string, length: number): string[] => Array.from({ length }, (_, index) => `${prefix}${name}${index}`);
  const spaced = keysOf('spaced', SPACED_WRITES);
  const concurrent = keysOf('once', CONCURRENT_WRITES);
  const paired = keysOf('twice', PAIRS);
  const arrivalMs = (lab.delay === null ? UNKNOWN_DELAY_MS : lab.longestDelayMs) + TRANSIT_MS;

  for (const key of spaced) {
    await writer.write({ key, value: key });
    const hasArrived = async (): Promise<boolean> => {
      const reads = await Promise.all(followers.map((node) => api.read(node, key)));
      return reads.every((read) => shows(read, key));
    };
    await until(hasArrived, { withinMs: arrivalMs, everyMs: TRANSIT_MS / 2, signal });
  }
  const once = concurrent.map((key) => ({ key, value: key }));
  await writer.writeAll(once, CLIENTS);
  const seen = new Set<string>();
  for (let first = 0; first < PAIRS; first += PAIRS_AT_A_TIME) {
    const keys = paired.slice(first, first + PAIRS_AT_A_TIME);
    const twice = keys.flatMap((key) => ['a', 'b'].map((suffix) => ({ key, value: `${key}${suffix}` })));
    const writing = writer.writeAll(twice, twice.length).then(() => sleep(arrivalMs, signal));
    for (const each of await valuesSeen(api, followers, keys, writing)) seen.add(each);
  }

  // `settle` compares the followers with the leader until they are in sync or stop changing. `settled` is the last comparison.
  const { settled, differences, method } = await settle(lab, writer.writes, signal);
  signal.throwIfAborted();
  const failed = new Set(writer.writes.filter(({ ok }) => !ok).map(({ key }) => key));
  const countKeys = (keys: readonly string[], isFound: (difference: (typeof differences)[number]) => boolean) => {
    const acknowledged = keys.filter((key) => !failed.has(key));
    const found = acknowledged.filter((key) => differences.some((difference) => difference.key === key && isFound(difference)));
    return { keys: acknowledged.length, found: found.length };
  };
  return {
    quorum,
    writes: writer.writes.length,
    is_complete: settled.every(({ status }) => status === 'match' || status === 'mismatch'),
    are_delays_known: lab.delay !== null,
    waited_ms: method?.waited_ms ?? 0,
    missing_spaced: countKeys(spaced, ({ kind }) => kind === 'missing'),
    missing_concurrent: countKeys(concurrent, ({ kind }) => kind === 'missing'),
    reordered: countKeys(paired, ({ node, key, kind, values: [leader] }) => kind === 'stale' && seen.has(sighting(node, key, leader))),
  };
}

/** Reads the keys at the followers again and again until `writing` ends, and returns the sightings. Throws what `writing` throws. */
async function valuesSeen(api: Api, followers: readonly LabNode[], keys: readonly string[], writing: Promise<void>): Promise<Set<string>> {
  const seen = new Set<string>();
  let isWriting = true;
  const watch = async (node: LabNode): Promise<void> => {
    while (isWriting) {
      for (const key of keys) seen.add(sighting(node.name, key, textOf(await api.read(node, key))));
      await sleep(POLL_MS);
    }
  };
  const written = writing.finally(() => {
    isWriting = false;
  });
  await Promise.all([written, ...followers.map(watch)]);
  return seen;
}

/** A *sighting* says that a node has shown a value of a key. It is a string, so that a set can hold it. */
function sighting(node: string, key: string, value: string | null): string {
  return JSON.stringify([node, key, value]);
}
