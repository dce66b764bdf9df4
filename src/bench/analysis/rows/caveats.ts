/**
 * The caveats of a row, each as a code with data. Decisions read only the codes. The sentence of each caveat is made here once, and stored
 * in `reasons` of the row, in the same order.
 */
import { z } from 'zod';
import type { Document } from '../../../lib/document.ts';
import { formatMs } from '../../../lib/units.ts';

const nodes = z.array(z.string());

export const caveatSchema = z.discriminatedUnion('code', [
  z.object({
    code: z.enum([
      'no_writes',
      'failed_writes',
      'dropped_requests',
      'generator_stalled',
      'machine_busy',
      'generator_busy',
      'leader_busy',
      'interrupted',
      'above_curve',
      'quorum_unconfirmed',
      'network_changed',
    ]),
  }),
  /** `is_queued` is present if several clients kept the leader or the load generator busy. */
  z.object({ code: z.literal('short_delays'), is_queued: z.literal(true).optional() }),
  z.object({ code: z.literal('quorum_changed'), from: z.number(), to: z.number() }),
  z.object({ code: z.enum(['followers_returned', 'followers_left', 'leader_changed']), nodes }),
  /** `processors` is the CPU limit of the container. */
  z.object({ code: z.literal('throttled'), processors: z.number() }),
  /** `command` measures the same cluster without syncs; absent for a database. */
  z.object({ code: z.literal('slow_disk'), command: z.string().optional() }),
  /** A fault was done `late_ms` after the last response. */
  z.object({ code: z.literal('late_fault'), action: z.string(), late_ms: z.number() }),
  /** A reason of which only the sentence is known. */
  z.object({ code: z.literal('recorded'), text: z.string() }),
]);

export type Caveat = Document<z.infer<typeof caveatSchema>>;

export interface Reliability {
  readonly verdict: 'ok' | 'inconclusive';
  readonly reasons: readonly string[];
  readonly caveats: readonly Caveat[];
}

/** Returns the fields of a row that has these caveats. */
export function reliabilityOf(caveats: readonly Caveat[]): Reliability {
  return { verdict: caveats.length === 0 ? 'ok' : 'inconclusive', reasons: caveats.map(describeCaveat), caveats };
}

/** Removes the caveat `failed_writes` from a row, and updates its verdict and reasons. */
export function withoutFailureCaveat<Row extends Reliability>(row: Row): Row {
  return withCaveatsWhere(row, ({ code }) => code !== 'failed_writes');
}

export function withCaveatsWhere<Row extends Reliability>(row: Row, isKept: (caveat: Caveat) => boolean): Row {
  const kept = row.caveats.filter(isKept);
  return kept.length === row.caveats.length ? row : { ...row, ...reliabilityOf(kept) };
}

/** Returns the stored sentences of the caveats that `isWanted` accepts. */
export function reasonsWhere({ reasons, caveats }: Omit<Reliability, 'verdict'>, isWanted: (caveat: Caveat) => boolean): string[] {
  return caveats.flatMap((caveat, index) => (isWanted(caveat) ? (reasons[index] ?? []) : []));
}

/** The finding and the advice for a machine that is too slow for the load. An earlier one may be the cause of the later ones. */
const OVERLOADS = {
  generator_stalled: ['the load generator did not run for more than a second, as when the machine sleeps', 'run it again'],
  machine_busy: ['other programs kept the processors busy, which may have slowed the requests', 'run it again on an idle machine'],
  short_delays: ['the overhead of a write is more than a fifth of the simulated wait for followers', 'use longer delays'],
  leader_busy: ['the leader was busy more than 80 % of the time, so writes may have queued', 'reduce the load'],
  generator_busy: [
    'the load generator was busy more than 80 % of the time, so the latencies may include time spent in kvctl',
    'reduce the load',
  ],
} as const;
const QUEUED = 'the clients saturate the processors, so the latency includes their queue: use fewer clients, or longer delays';

/**
 * Returns a function that gives the sentences to show for one of these rows. One overload often causes others, so the user gets advice
 * only for the first kind (in the order of `OVERLOAD_CODES`) that any row has. A row without that kind names its own first kind,
 * without advice.
 */
export function shownReasons(rows: readonly Reliability[]): (row: Reliability) => string[] {
  const advised = firstOverload(rows);
  const all = rows.flatMap(({ caveats }) => caveats);
  return (row) => {
    const reasons = row.caveats.map((caveat, index) => sharedLateFault(caveat, all) ?? row.reasons[index] ?? '');
    const shown = reasonsWhere({ ...row, reasons }, ({ code }) => code === advised || !isOverload(code));
    const ownOverload = firstOverload([row]);
    if (ownOverload === undefined || ownOverload === advised) return shown;
    // `throttled` comes first in `OVERLOAD_CODES`, so it is the advised kind whenever a row has it. This line only narrows the type.
    if (ownOverload === 'throttled') return shown;
    const [problem] = OVERLOADS[ownOverload];
    return [...shown, problem];
  };
}

/** A fault that is late by another time in each row is one reason. Returns one sentence for all these rows; null for any other caveat. */
function sharedLateFault(caveat: Caveat, all: readonly Caveat[]): string | null {
  if (caveat.code !== 'late_fault') return null;
  const timesMs = new Set(all.flatMap((each) => (each.code === 'late_fault' && each.action === caveat.action ? each.late_ms : [])));
  return timesMs.size > 1 ? lateFaultText(caveat.action, `up to ${formatMs(Math.max(...timesMs))}`) : null;
}

function lateFaultText(action: string, time: string): string {
  return `the load had ended ${time} before "${action}" was done, so it does not show the effect: use a longer load`;
}

type OverloadCode = 'throttled' | keyof typeof OVERLOADS;
const OVERLOAD_CODES = ['throttled', ...Object.keys(OVERLOADS)] as readonly OverloadCode[];

function isOverload(code: Caveat['code']): boolean {
  return OVERLOAD_CODES.some((overload) => overload === code);
}

/** Returns the first of `OVERLOAD_CODES` that any of the rows has. */
function firstOverload(rows: readonly Reliability[]): OverloadCode | undefined {
  const found = new Set(rows.flatMap(({ caveats }) => caveats.map(({ code }) => code)));
  return OVERLOAD_CODES.find((code) => found.has(code));
}

/** Says what is wrong and what to change. Rows with the same sentence share one note below a table. */
function describeCaveat(caveat: Caveat): string {
  switch (caveat.code) {
    case 'no_writes':
      return 'no write was made, so write latency was not measured';
    case 'failed_writes':
      return 'more than one write in a hundred failed, and the time that they waited is not in the mean';
    case 'dropped_requests':
      return 'the cluster does not keep up with the rate: requests were never sent, because too many waited for their answers';
    case 'interrupted':
      return 'the load was interrupted, so its slowest writes may be missing';
    case 'above_curve':
      return 'the mean is far above the curve that fits, and this machine was busy: close other programs and run again';
    case 'quorum_unconfirmed':
      return 'this quorum was requested, but the latencies do not show that it was in force';
    case 'network_changed':
      return 'the simulated network was changed meanwhile';
    case 'quorum_changed':
      return `the write quorum was changed meanwhile, from ${caveat.from} to ${caveat.to}`;
    case 'followers_returned':
      return `${caveat.nodes.join(', ')} came back meanwhile`;
    case 'followers_left':
      return `${caveat.nodes.join(', ')} went away meanwhile`;
    case 'leader_changed':
      return `another node took over meanwhile: ${caveat.nodes.join(', ')}`;
    case 'throttled':
      return `this container may use ${caveat.processors} of a CPU core, and often had to wait for more: raise its CPU limit, or use longer delays`;
    case 'slow_disk':
      return `the disk is slow, and every write waits for its fsync: ${caveat.command === undefined ? 'use longer delays, or set KVCTL_HOME to a faster disk' : `measure without it with \`${caveat.command}\``}`;
    case 'late_fault':
      return lateFaultText(caveat.action, formatMs(caveat.late_ms));
    case 'short_delays':
      return caveat.is_queued ? QUEUED : OVERLOADS.short_delays.join(': ');
    case 'recorded':
      return caveat.text;
    default:
      return OVERLOADS[caveat.code].join(': ');
  }
}
