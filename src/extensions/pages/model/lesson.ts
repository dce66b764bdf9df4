/** A lesson as data, from a file of lessons/ or of a teacher. The page shows everything but the commands as plain text. */
export interface Lesson {
  /** By which a link names it. */
  readonly name: string;
  readonly title: string;
  /** The cluster that it begins with, as the first line of a run (src/extensions/pages/simulation/session-text.ts). */
  readonly cluster: string;
  readonly steps: readonly LessonStep[];
}

export interface LessonStep {
  readonly say: string;
  readonly ask: string;
  readonly answers: readonly string[];
  /** Number of the right answer; the first one is 1. */
  readonly right: number;
  /** Commands as src/extensions/pages/model/action-text.ts reads them. A node `leader` is the one that leads when the step begins. */
  readonly do: readonly string[];
  /** The playground pauses time this many ms after the last action has ended. */
  readonly pauseAfterMs?: number;
  readonly look: string;
}
