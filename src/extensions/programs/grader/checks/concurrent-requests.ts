import type { LabExchange } from '../../labs/api/exchange.ts';
import type { LabNode } from '../../labs/servers.ts';
import { type Check, type CheckFinding, failed, pass, unclear, unknown } from '../harness/check.ts';
import { blockedReads } from '../harness/idle-client.ts';
import type { SystemUnderTest } from '../harness/system-under-test.ts';
import { readsMissing } from '../harness/unreadable-followers.ts';
import { type WatchedWrite, watchWrite } from '../harness/watch-write.ts';
import { judgeOverlap } from '../inference/overlap.ts';
import { type AnsweredWrite, isAnswered } from '../inference/timed-write.ts';

const SECONDS = 2;
const KEYS = 4;
const WRITERS = 6;
const READERS = 6;
/** How many times two writes are sent at the same moment. */
const PAIRS = 16;
const HANG_MS = 2_000;

export const CONCURRENT_REQUESTS: Check = {
  id: 'concurrent-requests',
  part: 'task',
  title: 'Concurrent reads and writes all get a response',
  about:
    'A server that holds a lock while it waits for followers blocks all other clients, ' +
    'and two locks taken in different orders cause a deadlock.',
  needs: ['writes'],
  run: async ({ subject, probe }) => {
    await subject.useQuorum(subject.followers.length);
    const keys = subject.newKeys('mixed', KEYS);
    const mixed = await mixedLoad(subject, (index) => keys[index % KEYS] as string);
    if (mixed.bad.length > 0) return judgeFailures(subject, mixed);
    const answered = `${mixed.count} reads and writes at the same time were all answered`;
    const blocked = await blockedReads(subject);
    if (blocked.length > 0) {
      const names = blocked.map(({ node }) => node).join(', ');
      return failed(
        'one connection',
        `${names} did not answer while another client had a connection open, and did after it was closed: ` +
          'one connection is served at a time. ' +
          'To see it, open a connection with `nc HOST PORT`, send nothing, and read in another terminal.',
        blocked,
      );
    }
    const noReads = readsMissing(probe.unreadable, subject.followers);
    if (noReads !== null) return unknown(`${answered}. Whether one write waits for another: ${noReads}`);
    subject.onDetail('sending writes at the same moment');
    const pairs: WatchedWrite[][] = [];
    for (let index = 0; index < PAIRS; index++) pairs.push(await Promise.all([watchWrite(subject), watchWrite(subject)]));
    const refused = pairs.flat().filter((write) => !isAnswered(write));
    if (refused.length > 0) return failed(null, `${refused.length} of ${2 * PAIRS} writes, two at a time, failed.`, refused);
    switch (judgeOverlap(pairs as (WatchedWrite & AnsweredWrite)[][], subject.pace.marginMs)) {
      case 'together':
        return pass(`${answered}, and of two writes at the same moment the second does not wait for the first.`);
      case 'one-at-a-time':
        return failed(
          'one write',
          `Of two writes at the same moment no follower had the second before the first was answered, in ${PAIRS} of ${PAIRS} attempts: ` +
            'the leader takes one at a time.',
          (pairs.at(-1) ?? []).flatMap(({ reply, reads }) => [reply, ...reads.flatMap(({ first }) => first ?? [])]),
        );
      case 'unclear':
        return unclear(`${answered}, but kvctl could not determine whether one write waits for another.`, subject);
    }
  },
};

interface MixedLoad {
  readonly count: number;
  readonly bad: readonly LabExchange[];
  readonly writes: readonly { readonly key: string; readonly reply: LabExchange }[];
}

async function judgeFailures(subject: SystemUnderTest, { count, bad, writes }: MixedLoad): Promise<CheckFinding> {
  const load = `Of ${count} reads and writes at the same time`;
  const silent = bad.filter(({ status }) => status === null);
  if (silent.length > 0) {
    const { timeoutMs } = subject.target;
    // A connection that is closed at once does not point to a lock.
    const hangs = silent.some(({ sentMs, endMs }) => endMs - sentMs >= Math.min(HANG_MS, timeoutMs / 2));
    return failed(
      hangs ? 'held lock' : null,
      `${load} ${silent.length} were never answered (a request may take ${timeoutMs / 1000} s).`,
      bad,
    );
  }
  const finding = `${load} ${bad.length} failed.`;
  const groups = bad.map((exchange) => overlappingWrites(exchange, writes));
  const needsSameKey =
    groups.every(({ length }) => length > 1) && (await mixedLoad(subject, () => subject.newKey('mixed'))).bad.length === 0;
  if (!needsSameKey) return failed(null, finding, bad);
  return failed(
    'overtaken write',
    `${finding} Each was a write that overlapped another one of the same key. With different keys, none failed.`,
    groups[0] ?? [],
  );
}

/** Returns this write and those of its key that overlapped it, in the order of sending; none for a read. */
function overlappingWrites(exchange: LabExchange, writes: MixedLoad['writes']): LabExchange[] {
  const key = writes.find(({ reply }) => reply === exchange)?.key;
  return writes
    .flatMap((write) => (write.key === key ? write.reply : []))
    .filter(({ sentMs, endMs }) => sentMs < exchange.endMs && endMs > exchange.sentMs)
    .sort((a, b) => a.sentMs - b.sentMs);
}

/** Writes and reads at the same time, at the leader and at every follower. Ends at the first request that fails. */
async function mixedLoad(subject: SystemUnderTest, keyOf: (index: number) => string): Promise<MixedLoad> {
  const { api, leader, followers } = subject;
  const writes: MixedLoad['writes'][number][] = [];
  const endMs = performance.now() + SECONDS * 1000;
  const bad: LabExchange[] = [];
  let count = 0;
  const worker = async (request: (key: string) => Promise<LabExchange>, from: number) => {
    for (let index = from; performance.now() < endMs && bad.length === 0; index++) {
      const exchange = await request(keyOf(index));
      count += 1;
      if (exchange.status === null || exchange.status >= 500) bad.push(exchange);
      // A short pause, as between the requests of a real client: requests without a pause
      // could starve a slow server, which is not its mistake.
      await subject.pause(1);
    }
  };
  const reader = (peer: LabNode) => (key: string) => api.read(peer, key);
  const writer = async (key: string) => {
    const reply = await api.write(leader, key, subject.newValue());
    writes.push({ key, reply });
    return reply;
  };
  await Promise.all([
    ...Array.from({ length: WRITERS }, (_, index) => worker(writer, index)),
    ...Array.from({ length: READERS }, (_, index) => worker(reader(leader), index)),
    ...followers.map((peer, index) => worker(reader(peer), index)),
  ]);
  return { count, bad, writes };
}
