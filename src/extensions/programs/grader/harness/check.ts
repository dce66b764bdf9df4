/**
 * The definition of a check: a question in a student's words, and the function that answers
 * it. checks/all.ts lists the checks, and run-checks.ts runs them.
 */

import type { Ms } from '../../../../lib/units.ts';
import type { LabExchange } from '../../labs/api/exchange.ts';
import type { ProbeResult } from './calibrate.ts';
import { CAUSES, type Cause } from './failure-hints.ts';
import type { Timing } from './measure-timing.ts';
import type { Outage } from './run-outage.ts';
import type { SystemUnderTest } from './system-under-test.ts';

/**
 * What a check needs. If it is missing, the verdict is unknown and says why.
 * - `copies`: plain writes reach every follower. Otherwise other differences between replicas prove nothing.
 * - `safe copies`: they do at one quorum (`ProbeResult.safeQuorum`).
 * - `all followers`: no unseen follower can make a quorum full.
 * - `reads`: every follower returns its values.
 */
export type Need = 'writes' | 'followers' | 'reads' | 'all followers' | 'two followers' | 'copies' | 'safe copies' | 'remove' | 'control';

/** The headings of the parts of `Check`, which are the same on every page and in every list. */
export const PART_TITLES = { task: 'Required by the assignment', files: 'Test and analysis', beyond: 'Additional checks' } as const;

export interface Check {
  /** Short name in kebab-case, for --only and JSON. */
  readonly id: string;
  /**
   * - `task`: what the course's task asks for. Only the leader accepts writes. It replicates them to all followers at the same
   *   time, each with its own delay. Requests are served concurrently, and a write succeeds when its quorum has acknowledged it.
   * - `files`: the test and the analysis, which are also part of the task. They cost no points, because kvctl may misread them.
   * - `beyond`: more than the task.
   */
  readonly part: 'task' | 'files' | 'beyond';
  /** What a correct implementation does. */
  readonly title: string;
  /** Why it matters. */
  readonly about: string;
  readonly needs: readonly Need[];
  /** True if the check is also made if a node does not agree with itself (`ProbeResult.split`). */
  readonly allowsSplit?: boolean;
  /** True if a failure depends on the timing of requests, so it cannot be reproduced by typing them. */
  readonly isTimed?: boolean;
  /** What the times of a correct leader look like; only with `isTimed`. */
  readonly expected?: string;
  readonly run: (context: CheckContext) => Promise<CheckFinding>;
}

/**
 * What checks work with: the servers, and measurements that several checks share. Each
 * measurement is made when a check first asks for it.
 */
export interface CheckContext {
  readonly subject: SystemUnderTest;
  readonly probe: ProbeResult;
  timing(): Promise<Timing>;
  /** True if a check has asked for `timing` already, so that it costs no time. */
  readonly isTimed: boolean;
  outage(): Promise<Outage>;
}

export type CheckVerdict = 'pass' | 'fail' | 'unknown';

/** A row of measured numbers, with members in snake_case. */
export type Figures = Readonly<Record<string, string | number | null>>;

export interface CheckFinding {
  readonly verdict: CheckVerdict;
  /** One or two sentences for a student: what was seen or, for `unknown`, what would be needed to find out. */
  readonly why: string;
  /** The usual cause of this failure in the code, in one sentence. */
  readonly cause?: string;
  /** The requests that show a failure, the most telling one first. */
  readonly requests: readonly LabExchange[];
  readonly figures: readonly Figures[];
  /** What to send to several new keys, if single requests show the failure only by chance. */
  readonly race?: Race;
  /** How many writes to send at the same time, if the times of a single one do not show the failure. */
  readonly overlappingWrites?: number;
  /** What a program of the submission printed, if that shows the failure. */
  readonly output?: string;
  /** The node that printed it; undefined for a test. */
  readonly outputOf?: string;
  /** Other checks that see the same mistake, by what was measured here. If one of them fails, this failure follows from it. */
  readonly followsFrom?: readonly string[];
  /** True if these servers lack what the check is about and need not have it, so that there is nothing to find out. */
  readonly isNotApplicable?: boolean;
  /** True if longer delays or a quieter machine may tell. */
  readonly isUnclear?: boolean;
  /** True if something outside of the submission prevented the check, such as a package index that cannot be reached. */
  readonly isPrevented?: boolean;
}

/** Requests for one key, a short time apart. Their messages to a follower are under way at the same time. */
export interface Race {
  readonly writes: number;
  readonly gapMs: Ms;
  /** True if a delete follows the writes. */
  readonly isDeleted: boolean;
}

/** More requests than these would hide what they are meant to show. */
const MAX_REQUESTS = 12;

export function pass(why: string, figures: readonly Figures[] = []): CheckFinding {
  return { verdict: 'pass', why, requests: [], figures };
}

/** A request, or what was learnt by one. */
type Evidence = LabExchange | { readonly reading: LabExchange } | { readonly reply: LabExchange };

/** `cause` is null if the evidence points to none. */
export function failed(cause: Cause | null, why: string, evidence: readonly Evidence[], figures: readonly Figures[] = []): CheckFinding {
  return {
    verdict: 'fail',
    why,
    ...(cause !== null && { cause: CAUSES[cause] }),
    requests: evidence.slice(0, MAX_REQUESTS).map(requestOf),
    figures,
  };
}

function requestOf(evidence: Evidence): LabExchange {
  if ('reading' in evidence) return evidence.reading;
  return 'reply' in evidence ? evidence.reply : evidence;
}

export function unknown(why: string, figures: readonly Figures[] = []): CheckFinding {
  return { verdict: 'unknown', why, requests: [], figures };
}

export function doesNotApply(why: string): CheckFinding {
  return { ...unknown(why), isNotApplicable: true };
}

/** Unknown because of the times, with what would help. */
export function unclear(why: string, { delayAdvice: advice }: SystemUnderTest, figures: readonly Figures[] = []): CheckFinding {
  return { ...unknown(`${why} ${advice}`, figures), isUnclear: true };
}

/** The reason given by every check that would compare followers with the leader if plain writes did not get lost. */
export const WRITES_GET_LOST = 'Not tested for the followers, because plain writes get lost on the way to them: see after-quorum.';
