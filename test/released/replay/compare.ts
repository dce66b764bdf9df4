/** Compares the facts of today's build with those that the releases showed. Today's build may show more. */
import { RELEASED } from '../commits.ts';
import { type Case, type CaseFile, parseStep } from './cases.ts';
import { isMeasured } from './facts.ts';
import type { Recording } from './recordings.ts';

export interface RecordedFact {
  /** `FILE CASE: STEP` */
  readonly place: string;
  /** `FILE CASE: COMMENT`, with the comment above the case; null without one. */
  readonly caseName: string | null;
  /** The index of the step in its case. */
  readonly step: number;
  readonly release: string;
  readonly fact: string;
}

/** A fact is unknown if today's step ended otherwise, or if it did not measure the member. */
type State = 'holds' | 'differs' | 'unknown';

export interface ComparedFact extends RecordedFact {
  readonly state: State;
  /** All of today's facts of the step. */
  readonly today: readonly string[];
}

export function recordedFacts(file: CaseFile, { id, comment, steps }: Case, recording: Recording): RecordedFact[] {
  const caseName = comment === undefined ? null : `${file.name} ${id}: ${comment}`;
  return steps.flatMap(({ text }, step) => {
    const place = `${file.name} ${id}: ${text}`;
    return [...recording].flatMap(([release, facts]) => (facts[step] ?? []).map((fact) => ({ place, caseName, step, release, fact })));
  });
}

export const isEnding = (fact: string): boolean => /^(?:exit|status|refused) /.test(fact);

export function compareCase(file: CaseFile, each: Case, recording: Recording, facts: readonly string[][]): ComparedFact[] {
  const measured = each.steps.map(({ text }) => isMeasured(parseStep(text)));
  return recordedFacts(file, each, recording).map((recorded) => {
    const { step, release, fact } = recorded;
    const today = facts[step] ?? [];
    const stateOf = (): State => {
      if (fact.startsWith('refused ')) return stateOfRefusal(recorded, today);
      const ending = recording.get(release)?.[step]?.find(isEnding);
      if (ending !== today.find(isEnding)) return fact === ending ? 'differs' : 'unknown';
      if (holds(fact, today)) return 'holds';
      return measured[step] && isBelowEmpty(fact, today) ? 'unknown' : 'differs';
    };
    return { ...recorded, state: stateOf(), today };
  });
}

/** Invalid input may become valid. Until then, it keeps the code of the newest release. An older one may just have lacked an option. */
function stateOfRefusal({ release, fact }: RecordedFact, today: readonly string[]): State {
  if (today.includes(fact)) return 'holds';
  const stillFails = today.some((each) => /^(?:refused |exit 1$|status 500)/.test(each));
  return stillFails && release === RELEASED.at(-1) ? 'differs' : 'unknown';
}

/** What may follow the path of a member that was null or empty. */
const FILLED: Readonly<Record<string, readonly string[]>> = { null: [': ', '.', '[]'], '[]': ['[]'], '{}': ['.'] };

/** Returns how the facts of this member begin once it has content. There are none unless it is null or empty. */
function startsWhenFilled(fact: string): string[] {
  const [, path, empty = ''] = /^(.*): (null|\[\]|\{\})$/.exec(fact) ?? [];
  return FILLED[empty]?.map((rest) => path + rest) ?? [];
}

function holds(fact: string, today: readonly string[]): boolean {
  if (today.includes(fact)) return true;
  const starts = /^\S+ begins with /.test(fact) ? [`${fact},`] : startsWhenFilled(fact);
  return starts.some((start) => today.some((each) => each.startsWith(start)));
}

/** The members of a measurement or a status that have content in one run, and are null or empty in the next. All others keep theirs. */
const MAY_BE_EMPTY = [
  // Only a follower that lags, or a row that is not reliable, has these.
  ...['keys', 'reasons', 'replica', 'thin', 'overlaps'],
  // These depend on the spread of the latencies, and on the other programs of the machine.
  ...['ci95_ms', 'waited_for', 'waits_for', 'others_busy'],
  // A busy leader may not report the lag in time.
  ...['lagMs', 'lag[].max_ms'],
  // A message may still be on its way.
  ...['sentMs', 'ackedMs', 'sent_ms', 'acked_ms'],
];
/** The timing of a fault decides whether requests fail, and whether the leader and its trace are there in the end. */
const MAY_BE_EMPTY_AFTER_FAULT = [
  ...['error', 'outages', 'events', 'ended_in', 'mean_ms'],
  ...['replication_ms', 'leader_busy', 'settle_ms', 'read_after_ms', 'acknowledgedMs'],
  // Of the history of chaos.
  ...['value', 'orders'],
];

function isBelowEmpty(fact: string, today: readonly string[]): boolean {
  const hadFault = today.some((each) => each.endsWith('.marks[].until_ms: number'));
  const names = hadFault ? [...MAY_BE_EMPTY, ...MAY_BE_EMPTY_AFTER_FAULT] : MAY_BE_EMPTY;
  const members = today.filter((each) => names.some((name) => each.includes(`.${name}: `)));
  return members.flatMap(startsWhenFilled).some((start) => fact.startsWith(start));
}
