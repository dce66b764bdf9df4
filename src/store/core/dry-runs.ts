/**
 * Reports whether a promotion of this node would succeed. Each request has a pre-vote of its own.
 *
 * Invariant: a dry run only reads. It never starts, delays or ends an election or another dry run, on this node or on another one.
 */
import type { Ms } from '../../lib/units.ts';
import { Election, type ElectionParts } from './election.ts';
import type { ElectionOptions, PeerResponse, PromoteResult } from './message.ts';
import { refusalOfElection, summaryOfElection, timeoutOfElection } from './promote-result.ts';

interface DryRun {
  readonly election: Election;
  readonly timeoutMs: Ms;
  readonly deadlineAt: Ms;
  readonly respond: (result: PromoteResult) => void;
}

export class DryRuns {
  readonly #parts: Omit<ElectionParts, 'options'>;
  readonly #pending = new Set<DryRun>();

  constructor(parts: Omit<ElectionParts, 'options'>) {
    this.#parts = parts;
  }

  start(options: ElectionOptions, timeoutMs: Ms, respond: DryRun['respond']): void {
    const election = new Election({ ...this.#parts, options: { ...options, timeoutMs }, isDryRun: true });
    this.#pending.add({ election, timeoutMs, deadlineAt: this.#parts.host.now() + timeoutMs, respond });
  }

  turn(now: Ms): void {
    for (const dryRun of this.#pending) {
      const result = resultOf(dryRun, now);
      if (result === null) dryRun.election.turn(now);
      else this.#finish(dryRun, result);
    }
  }

  nextTimerDeadline(now: Ms): Ms {
    let at = Number.POSITIVE_INFINITY;
    for (const { election, deadlineAt } of this.#pending) at = Math.min(at, deadlineAt, election.nextTimerDeadline(now));
    return at;
  }

  onResponse(request: number, response: PeerResponse): void {
    for (const { election } of this.#pending) election.onResponse(request, response, this.#parts.host.now());
  }

  onFailure(request: number): void {
    for (const { election } of this.#pending) election.onFailure(request, this.#parts.host.now());
  }

  finishAll(result: PromoteResult): void {
    for (const dryRun of this.#pending) this.#finish(dryRun, result);
  }

  #finish(dryRun: DryRun, result: PromoteResult): void {
    this.#pending.delete(dryRun);
    dryRun.respond(result);
  }
}

/** Returns null while the pre-vote is undecided. */
function resultOf({ election, deadlineAt, timeoutMs }: DryRun, now: Ms): PromoteResult | null {
  const hasTimedOut = now >= deadlineAt;
  const preVote = election.preVoteResult(hasTimedOut);
  if (preVote.t === 'go') return { ok: true, isDryRun: true, ...summaryOfElection(election) };
  if (preVote.t === 'stuck') return refusalOfElection(election, preVote.obstacle);
  return hasTimedOut ? timeoutOfElection(election, timeoutMs) : null;
}
