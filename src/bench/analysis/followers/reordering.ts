/**
 * Computes from the leader's trace how often a message reached a follower after a newer one for the same key, and how many values would
 * be wrong in the end if a follower kept the value that arrived last.
 *
 * The order of arrival is taken from the follower's acknowledgements. Messages that it acknowledged together are ordered by the time at
 * which they were sent. Messages that were also sent together count as in order.
 */
import type { WriteTrace } from '../../../cluster/model/write-trace.ts';
import { measured, type Sample, sequenceOf } from '../../../store/client/sample.ts';
import type { Row } from '../schemas/result-schema.ts';
import { ROUNDING_MS } from './trace-parity.ts';

interface Message {
  readonly sequence: number;
  readonly sentAt: number;
  readonly ackedAt: number;
}

/**
 * Returns undefined unless the trace has every write of the load. A failed write has no version by which to find it there. Followers that
 * did not get every write as a message, for example because they were down, are left out.
 */
export function reorderingOf(samples: readonly Sample[], trace: readonly WriteTrace[]): Row['reordering'] {
  const traced = new Map(trace.map((write) => [write.version, write]));
  const writes = measured(samples, 'put').map((sample) => ({ sample, write: traced.get(sample.version ?? '') }));
  const total = { messages: 0, out_of_order: 0, values: 0, wrong_values: 0 };
  const writesPerKey = [...Map.groupBy(writes, ({ sample }) => sample.key).values()];
  for (const follower of Object.keys(trace[0]?.followers ?? {})) {
    const messagesPerKey = writesPerKey.map((ofKey) => ofKey.flatMap(({ sample, write }) => toMessage(sample, write, follower) ?? []));
    const messageCount = messagesPerKey.reduce((sum, { length }) => sum + length, 0);
    if (messageCount < writes.length) continue;
    for (const messages of messagesPerKey) {
      const isOvertaken = flagOvertaken(messages.sort(byArrival));
      total.messages += messages.length;
      total.out_of_order += isOvertaken.filter(Boolean).length;
      total.values += 1;
      // The value of the key would be wrong if its last message was not the newest.
      if (isOvertaken.at(-1)) total.wrong_values += 1;
    }
  }
  return total.messages === 0 ? undefined : total;
}

function toMessage(sample: Sample, write: WriteTrace | undefined, follower: string): Message | null {
  const { sentMs = null, ackedMs = null } = write?.followers[follower] ?? {};
  if (write?.admittedAtMs === undefined || sentMs === null || ackedMs === null) return null;
  return { sequence: sequenceOf(sample), sentAt: write.admittedAtMs + sentMs, ackedAt: write.admittedAtMs + ackedMs };
}

function byArrival(a: Message, b: Message): number {
  const difference = (ms: number): number => (Math.abs(ms) <= ROUNDING_MS ? 0 : ms);
  return difference(a.ackedAt - b.ackedAt) || difference(a.sentAt - b.sentAt) || a.sequence - b.sequence;
}

/** Returns for each message of one key whether a newer one arrived before it. */
function flagOvertaken(messages: readonly Message[]): boolean[] {
  let newest = Number.NEGATIVE_INFINITY;
  return messages.map(({ sequence }) => {
    newest = Math.max(newest, sequence);
    return sequence < newest;
  });
}
