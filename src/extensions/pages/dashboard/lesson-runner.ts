/** Runs a lesson on real processes. The position is kept here, so that a reloaded page and a second tab continue at the same step. */
import { z } from 'zod';
import type { PageAction } from '../../../cluster/model/action.ts';
import { KvctlError } from '../../../lib/errors.ts';
import { jsonStart } from '../../../lib/text.ts';
import { actionsOf } from '../model/action-text.ts';
import type { ActionResponse, LessonLine, LessonPosition, StepResponse } from '../model/dashboard-protocol.ts';
import type { Lesson } from '../model/lesson.ts';
import { nowMs } from './observer.ts';

interface LessonHooks {
  /** Returns the node that leads, or led last. */
  readonly lastLeader: () => string | null;
  readonly perform: (action: PageAction) => Promise<ActionResponse>;
  /** Receives the line after each change of the position. */
  readonly onLine: (line: LessonLine) => void;
}

/** Without `guess` it begins the step, and with `guess` it answers its question. */
const request = z.strictObject({ at: z.int().min(0), guess: z.int().min(1).optional() });

export class LessonRunner {
  readonly #lesson: Lesson | null;
  readonly #hooks: LessonHooks;
  #changedMs = nowMs();
  #position: LessonPosition = { at: 0, guess: null, isDone: false, results: {} };

  constructor(lesson: Lesson | null, hooks: LessonHooks) {
    this.#lesson = lesson;
    this.#hooks = hooks;
  }

  /** There is one even without a lesson, so that a tab that reconnects ends the lesson of an earlier dashboard. */
  get line(): LessonLine {
    return { kind: 'lesson', atMs: this.#changedMs, lesson: this.#lesson, ...(this.#lesson !== null && { position: this.#position }) };
  }

  /** Throws `bad_request`. A request that another tab has overtaken changes nothing, so no step runs twice. */
  async advance(body: unknown): Promise<readonly StepResponse[]> {
    const { at = -1, guess } = request.safeParse(body).data ?? {};
    const step = this.#lesson?.steps[at];
    if (step === undefined || (guess ?? 1) > step.answers.length)
      throw new KvctlError('bad_request', `expected a step of the lesson, like {"at": 0, "guess": 1}, got ${jsonStart(body, 200)}`);
    const before = this.#position;
    if (guess === undefined) {
      if (before.isDone && at === before.at + 1) this.#move({ at, guess: null, isDone: false });
      return [];
    }
    if (at !== before.at || before.guess !== null) return [];
    this.#move({ guess, results: { ...before.results, [at]: guess === step.right } });
    const responses: StepResponse[] = [];
    try {
      for (const action of actionsOf(step, this.#hooks.lastLeader() ?? 'leader')) {
        const answer = await this.#hooks.perform(action);
        responses.push({ action, answer });
        // The refusal may be the point of the step.
        if (!answer.ok && !answer.lacksOnlyLeader) break;
      }
    } finally {
      // Only a step that is done lets the next one begin.
      this.#move({ isDone: true });
    }
    return responses;
  }

  #move(change: Partial<LessonPosition>): void {
    this.#position = { ...this.#position, ...change };
    this.#changedMs = nowMs();
    this.#hooks.onLine(this.line);
  }
}
