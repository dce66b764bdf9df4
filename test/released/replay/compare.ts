/** Compares the facts of today's build with those that the releases showed. Today's build may show more. */
import { RELEASED } from '../commits.ts';
import { type Case, type CaseFile, parseStep } from './cases.ts';
import { isMeasured } from './facts.ts';
import type { Recording } from './recordings.ts';

export interface RecordedFact {
  /** `FILE CASE: STEP` */
  readonly place: string;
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

export function recordedFacts(file: CaseFile, { id, steps }: Case, recording: Recording): RecordedFact[] {
  return steps.flatMap(({ text }, step) => {
    const place = `${file.name} ${id}: ${text}`;
    return [...recording].flatMap(([release, facts]) => (facts[step] ?? []).map((fact) => ({ place, step, release, fact })));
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

function isBelowEmpty(fact: string, today: readonly string[]): boolean {
  // The whole output is no member.
  const members = today.filter((each) => !/^(?:stdout|body) : /.test(each));
  return members.flatMap(startsWhenFilled).some((start) => fact.startsWith(start));
}
