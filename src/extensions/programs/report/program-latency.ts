/**
 * Explains the latencies of the user's own program. The analysis has compared them with the usual ways in which a leader sends a write to
 * its followers (`fanOut`). If one way fits, the sentences name it; otherwise they list possible causes.
 *
 * A `LabCurve` is the program's mean latency by quorum, with the `delays` of its followers and the way that fits. It also has the `single`
 * writes.
 */

import { hadBusyMachine } from '../../../bench/analysis/rows/row-reliability.ts';
import type { Row } from '../../../bench/analysis/schemas/result-schema.ts';
import { ms, msRange, quorums } from '../../../bench/report/format.ts';
import { expectedKth } from '../../../bench/stats/order-statistic.ts';
import { capitalised, count, list, visible } from '../../../lib/text.ts';
import { constantHoldersOf, detectQueueing, type FanOut, type FanOutStrategy, holdersOf, MIN_ROWS } from '../analysis/infer-fan-out.ts';
import { farFromModel, type LabCurve, MIN_WRITES } from '../analysis/program-curve.ts';

/** Means that differ by at most this fraction show no rise. */
const MAX_FLAT_DIFFERENCE = 0.1;
const QUEUE = 'writes wait for a lock or a free thread';
const BUSY = 'this machine was busy';

const WAYS: Readonly<Record<FanOutStrategy, (followers: number) => string>> = {
  quorum: () => 'waits for as many followers as its quorum says',
  'one fewer': () => 'counts itself, and waits for one follower fewer than its quorum says',
  all: (followers) => `waits for all ${followers} followers, whatever its quorum is`,
  none: () => 'responds before a follower has stored the write',
  'same followers': () => 'always waits for the same followers, and not for the fastest ones',
  'one first': () => 'waits for one follower before it sends the write to the others',
  'in turn': () => 'sends a write to one follower after the other',
  'all in turn': (followers) => `sends a write to one follower after the other, and waits for all ${followers}`,
};

/** Returns a phrase like `a leader that waits for all 5 followers`; null if no way fits. */
export function leaderThatFits({ fanOut, delays }: LabCurve): string | null {
  if (fanOut === null) return null;
  return `a leader that ${fanOut.isQueued ? 'handles one write at a time, and ' : ''}${WAYS[fanOut.way](delays.length)}`;
}

/** Says how long a write takes. `rows` have a mean, and there is at least one. */
export function latencySentence(rows: readonly Row[], curve: LabCurve): string {
  const sorted = rows.toSorted((a, b) => a.quorum - b.quorum);
  const means = sorted.map(({ avg_latency_ms: meanMs }) => meanMs ?? 0);
  const way = curve.fanOut?.way;
  const [least, most] = [Math.min(...means), Math.max(...means)];
  const ignoresQuorum = way === 'all' || way === 'all in turn' || way === 'none';
  const areNearlyEqual = least >= (1 - MAX_FLAT_DIFFERENCE) * most;
  // The sentence names the two ends only if the latency rises from the lowest quorum to the highest. Otherwise it gives a range.
  const rises = !ignoresQuorum && !areNearlyEqual && means[0] === least && means.at(-1) === most;
  const at = (index: number): string => `${ms(means.at(index) ?? 0)} at quorum ${sorted.at(index)?.quorum}`;
  const takes = rises ? `${at(0)} and ${at(-1)}` : `${msRange(means)} at ${quorumsOf(sorted)}`;
  const leader = leaderThatFits(curve);
  return `A write takes ${takes}${leader === null ? '' : `: this fits ${leader}`}.`;
}

/**
 * Returns what the single writes showed, and then any advice on the way of sending that fits them. If no way fits, it gives the possible
 * causes, or says that the way is unknown.
 */
export function explainProgramLatency(curve: LabCurve): string[] {
  const { fanOut } = curve;
  return [
    ...explainQueueing(curve),
    ...explainEarlyAcks(curve),
    ...(fanOut === null ? explainPossibleCauses(curve) : adviceOn(curve, fanOut)),
    ...busyCaveat(curve),
  ];
}

/** A busy machine can add any time to a load, and so imitate every strategy that is slower than a correct leader. */
function busyCaveat({ fanOut, means }: LabCurve): string[] {
  const isSlow = fanOut !== null && (fanOut.isQueued || !['quorum', 'one fewer', 'none'].includes(fanOut.way));
  if (!isSlow || !means.some((row) => row.isBusy)) return [];
  return [`${capitalised(BUSY)}, which can make a leader look slower than it is. To be sure, run it again on an idle machine.`];
}

function explainQueueing(curve: LabCurve): string[] {
  const found = detectQueueing(curve);
  if (found === null) return [];
  const { quorum, singleMs, loadedMs } = found;
  const finding = `At quorum ${quorum}, a write takes ${ms(singleMs)} alone and ${ms(loadedMs)} under the load.`;
  // Without a way that fits, `explainPossibleCauses` follows. If a queue fits, `leaderThatFits` has already named the cause.
  if (curve.fanOut === null || curve.fanOut.isQueued) return [finding];
  return [finding, `Possible causes: ${QUEUE}; ${BUSY}.`];
}

function explainEarlyAcks({ single }: LabCurve): string[] {
  if (single === null) return [];
  const holders = holdersOf(single);
  const early = holders.filter((followers) => followers.length < single.quorum).length;
  if (early === 0) return [];
  const where = single.quorum === 1 ? 'no follower' : `fewer than ${single.quorum} followers`;
  const writes = `${early} of ${holders.length} single writes ${early === 1 ? 'was' : 'were'}`;
  return [`At quorum ${single.quorum}, ${writes} on ${where} right after the acknowledgement.`];
}

function adviceOn(curve: LabCurve, { way }: FanOut): string[] {
  const { delays, means } = curve;
  const lowest = Math.min(...means.map(({ quorum }) => quorum));
  const wouldTake = `quorum ${lowest} would take about ${ms(expectedKth(delays, lowest))}`;
  switch (way) {
    case 'quorum':
    case 'one fewer':
      return [];
    case 'none':
      return ['If the leader fails then, an acknowledged write can be lost.'];
    case 'all':
      return [`If it responded after ${count(lowest, 'acknowledgement')}, ${wouldTake}.`];
    case 'same followers':
      return [
        ...explainConstantHolders(curve),
        `If the leader counted the acknowledgements of all followers as they arrive, ${wouldTake}.`,
      ];
    case 'one first':
      return [...explainConstantHolders(curve), `If the leader sent a write to all followers at once, ${wouldTake}.`];
    case 'in turn':
      return [`If it sent a write to all followers at once, ${wouldTake}.`];
    case 'all in turn':
      return [`If it sent a write to all followers at once and responded at the quorum, ${wouldTake}.`];
  }
}

/**
 * Names the followers that had each of the single test writes right after its acknowledgement. That shows a preference of the leader only
 * if the quorum is below the number of followers (`delays` has one entry for each), and if these followers alone form a quorum.
 */
function explainConstantHolders({ single, delays }: LabCurve): string[] {
  const always = constantHoldersOf(single);
  if (single === null || single.quorum >= delays.length) return [];
  const formsQuorum = always.length >= single.quorum;
  if (!formsQuorum) return [];
  const names = always.length === delays.length ? `all ${always.length} followers` : list(always.map(visible));
  return [`At quorum ${single.quorum}, ${names} had each of ${holdersOf(single).length} single writes right after its acknowledgement.`];
}

function explainPossibleCauses(curve: LabCurve): string[] {
  const above = farFromModel(curve, 'above');
  const below = farFromModel(curve, 'below');
  if (above.length === 0 && below.length === 0) return [explainUnknownStrategy(curve)];

  const prefersSomeFollowers = explainConstantHolders(curve).length > 0 && constantHoldersOf(curve.single).length < curve.delays.length;
  const slower = [
    ...(prefersSomeFollowers ? ['the leader always waits for the same followers'] : []),
    'the leader waits for more followers than its quorum',
    'it does not send to all followers at once',
    QUEUE,
    'the program itself is slow',
    ...(above.some(hadBusyMachine) ? [BUSY] : []),
  ];
  const faster = ['the leader responds before its quorum is reached', 'its delays are shorter than kvctl assumes'];
  const sentences: string[] = [];
  if (above.length > 0) sentences.push(...explainConstantHolders(curve), distanceText(curve, above, 'more', slower));
  if (below.length > 0) sentences.push(distanceText(curve, below, 'less', faster));
  return sentences;
}

function distanceText({ delays }: LabCurve, rows: readonly Row[], side: 'more' | 'less', causes: readonly string[]): string {
  const distances = rows.map(({ quorum, avg_latency_ms: meanMs }) => Math.abs((meanMs ?? 0) - expectedKth(delays, quorum)));
  const distance = `at ${quorumsOf(rows)}, a write takes ${msRange(distances)} ${side} than the delays predict`;
  return `${capitalised(distance)}. Possible causes: ${causes.join('; ')}.`;
}

function explainUnknownStrategy({ delays, rows }: LabCurve): string {
  const unknown = 'How the leader sends is unknown';
  if (delays.length === 0) return `${unknown}, because the delays are unknown: give them with --delay.`;
  if (rows.length >= MIN_ROWS) return `${unknown}: the run does not single out one of the usual ways.`;
  return `${unknown}: that needs reliable means of ${MIN_ROWS} quorums, with at least ${MIN_WRITES} writes each.`;
}

function quorumsOf(rows: readonly Row[]): string {
  return quorums(rows.map(({ quorum }) => quorum));
}
