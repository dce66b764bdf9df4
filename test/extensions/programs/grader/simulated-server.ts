/**
 * Simulates a leader, its followers and the observer that polls them, and returns timed writes as `kvctl check` would measure them,
 * thousands per second. One mistake can be switched on, and processes stall as they do on a busy machine.
 */
import type { TimedWrite } from '../../../../src/extensions/programs/grader/inference/timed-write.ts';
import type { ArrivalWindow } from '../../../../src/extensions/programs/labs/api/watch-arrivals.ts';
import { type Distribution, quantileOf } from '../../../../src/lib/distribution.ts';
import type { Prng } from '../../../../src/lib/prng.ts';

export type Mistake =
  | 'none'
  | 'waits for all'
  | 'waits for one more'
  | 'waits in list order'
  | 'waits for random followers'
  | 'counts itself'
  | 'one by one'
  | 'one by one, early return'
  | 'shared delay'
  | 'fixed delays'
  | 'cancelled at the quorum'
  | 'delays the ack'
  | 'acks before the delay'
  | 'ignores the switch'
  | 'answers late'
  | 'answers first';

export interface Machine {
  /** Time between two reads of the same follower. */
  readonly pollMs: number;
  /** Average time that a message takes; exponentially distributed. */
  readonly messageMs: number;
  /** The share of time in which a process cannot run, and how long that lasts on average. */
  readonly stallShare: number;
  readonly stallMs: number;
  /** True if all processes stall at the same time, because they share one processor. */
  readonly isShared?: boolean;
}

export const QUIET: Machine = { pollMs: 4, messageMs: 0.4, stallShare: 0, stallMs: 1 };
export const BUSY: Machine = { pollMs: 5, messageMs: 1.5, stallShare: 0.15, stallMs: 15 };
/** A slow interpreter, for which reads cost as much as writes. */
export const SLOW: Machine = { pollMs: 8, messageMs: 3, stallShare: 0.1, stallMs: 8 };

/** Every read takes the servers 4 ms of computing, so each of five followers is read every 20 ms. */
export const SLOW_READS: Machine = { pollMs: 20, messageMs: 2, stallShare: 0.1, stallMs: 8 };

export interface SimulatedServer {
  readonly mistake: Mistake;
  readonly followers: number;
  readonly delay: Distribution;
  readonly machine: Machine;
}

/** The quorum that stays in force if the server ignores changes. */
const STUCK_QUORUM = 2;
const WATCHED_DELAYS = 4;
const LATE_MS = 100;

export function timedWrite(server: SimulatedServer, quorum: number, prng: Prng): TimedWrite {
  const { mistake, followers, delay, machine } = server;
  const draws = Array.from({ length: followers }, (_, index) =>
    quantileOf(delay, mistake === 'fixed delays' ? (index + 0.5) / followers : prng.next()),
  );
  const longest = Math.max(...draws, quantileOf(delay, 0.999));
  const endMs = WATCHED_DELAYS * longest * (mistake.startsWith('one by one') ? followers : 1) + 100;
  const all = machine.isShared === true ? new Stalls(machine, endMs, prng) : null;
  const process = () => all ?? new Stalls(machine, endMs, prng);
  const [leader, observer] = [process(), process()];
  const each = draws.map(process);
  const message = () => -machine.messageMs * Math.log(1 - prng.next());
  const admitted = leader.wait(message());

  const arrivals: number[] = [];
  const acks: number[] = [];
  let free = admitted;
  for (const [index, stalls] of each.entries()) {
    const own = mistake === 'shared delay' ? (draws[0] as number) : (draws[index] as number);
    const begins = mistake.startsWith('one by one') ? free : admitted;
    const sent = leader.wait(mistake === 'delays the ack' || mistake === 'acks before the delay' ? begins : begins + own);
    const got = stalls.wait(sent + message());
    arrivals.push(mistake === 'acks before the delay' ? stalls.wait(got + own) : got);
    const acked = stalls.wait(mistake === 'delays the ack' ? got + own : got);
    free = leader.wait(acked + message());
    acks.push(free);
  }
  const from = mistake === 'waits for random followers' ? Math.floor(prng.next() * followers) : 0;
  const awaited = mistake === 'waits in list order' || mistake === 'waits for random followers' ? quorum : followers;
  const inOrder = [...acks, ...acks].slice(from, from + awaited).sort((a, b) => a - b);
  const need = mistake === 'ignores the switch' ? Math.min(STUCK_QUORUM, followers) : quorum;
  const counted = {
    'waits for all': followers,
    'one by one': followers,
    'waits for one more': Math.min(followers, need + 1),
    'counts itself': need - 1,
    'answers first': 0,
  }[mistake as string];
  const last = counted ?? need;
  const enough = last === 0 ? admitted : (inOrder[last - 1] as number);
  const pauseMs = mistake === 'answers late' ? LATE_MS : 0;
  const answerMs = observer.wait(leader.wait(leader.wait(enough) + pauseMs) + message());
  const isLost = (index: number) => mistake === 'cancelled at the quorum' && (arrivals[index] as number) > leader.wait(enough);
  const seen = arrivals.map((at, index) =>
    watch({ arrivesAt: isLost(index) ? Infinity : at, answerMs, endMs, follower: each[index] as Stalls, observer, machine, message, prng }),
  );
  return { quorum, answerMs, arrivals: seen };
}

interface Watch {
  readonly arrivesAt: number;
  readonly answerMs: number;
  readonly endMs: number;
  readonly follower: Stalls;
  readonly observer: Stalls;
  readonly machine: Machine;
  readonly message: () => number;
  readonly prng: Prng;
}

/** Polls one follower, with an additional read as soon as the write is answered. */
function watch({ arrivesAt, answerMs, endMs, follower, observer, machine, message, prng }: Watch): ArrivalWindow {
  let afterMs = 0;
  for (let at = observer.wait(prng.next() * machine.pollMs); at < endMs; ) {
    const served = follower.wait(at + message());
    const received = observer.wait(served + message());
    if (served >= arrivesAt) return { afterMs, byMs: received };
    afterMs = at;
    const next = at + machine.pollMs;
    at = observer.wait(Math.max(received, at < answerMs && answerMs < next ? answerMs : next));
  }
  return { afterMs, byMs: Infinity };
}

/** The times at which a process cannot run. */
class Stalls {
  readonly #intervals: (readonly [from: number, to: number])[] = [];

  constructor({ stallShare, stallMs }: Machine, endMs: number, prng: Prng) {
    if (stallShare === 0) return;
    const exponential = (mean: number) => -mean * Math.log(1 - prng.next());
    const runMs = (stallMs * (1 - stallShare)) / stallShare;
    for (let at = exponential(runMs); at < endMs; ) {
      const to = at + exponential(stallMs);
      this.#intervals.push([at, to]);
      at = to + exponential(runMs);
    }
  }

  /** Returns when the process can do what is due at this time. */
  wait(at: number): number {
    const stall = this.#intervals.find(([from, to]) => from <= at && at < to);
    return stall === undefined ? at : stall[1];
  }
}

/** Returns what would be measured of a server whose quorum can be changed: `each` writes at every quorum, and `atLast` at the highest. */
export function measured(server: SimulatedServer, prng: Prng, each = 24, atLast = 40): TimedWrite[] {
  return Array.from({ length: server.followers }, (_, index) => index + 1).flatMap((quorum) =>
    Array.from({ length: quorum === server.followers ? atLast : each }, () => timedWrite(server, quorum, prng)),
  );
}
