/** Plays a lesson as the page does, on a cluster whose time is virtual: the page's own state, and the sentences and figures that follow from it. */

import { Session } from '../../../src/cluster/simulation/session.ts';
import type { ActionOutcome, TimedCluster } from '../../../src/cluster/simulation/timed-cluster.ts';
import type { Ms } from '../../../src/lib/units.ts';
import { actionsOf } from '../../../src/pages/browser/lesson.ts';
import { type Shown, shownOf } from '../../../src/pages/browser/shown.ts';
import { FIRST_STATE, type State, step } from '../../../src/pages/browser/state.ts';
import { WatchedSession } from '../../../src/pages/browser/watched-session.ts';
import { clusterOf } from '../../../src/pages/lesson-files.ts';
import type { Lesson } from '../../../src/store/api/lesson.ts';

const LOOK_MS: Ms = 250;

export class Player {
  readonly #lesson: Lesson;
  readonly #run: WatchedSession;
  #state: State = FIRST_STATE;
  #at = 0;

  /** Begins the lesson, and waits as long as a reader of the first text. */
  constructor(lesson: Lesson) {
    this.#lesson = lesson;
    this.#run = new WatchedSession(new Session(clusterOf(lesson)), 'lesson', (lines) => this.#tell(lines));
    this.pass(8_000);
  }

  get cluster(): TimedCluster {
    return this.#run.session.cluster;
  }

  get shown(): Shown {
    return shownOf(this.#state, this.cluster.now, 'simulated');
  }

  /** What the page says above its picture. */
  get headline(): string {
    const { finding, reason } = this.shown.headline;
    return `${finding} ${reason}`;
  }

  /** Returns the mean time of a write with this quorum, as the page has measured it. */
  cost(quorum: number): Ms {
    return this.shown.costs[quorum]?.measuredMs ?? Number.NaN;
  }

  pass(ms: Ms): void {
    const { session } = this.#run;
    for (const until = session.now + ms; session.now < until; ) {
      session.advanceTo(Math.min(until, session.now + LOOK_MS));
      this.#tell(this.#run.look());
    }
  }

  /** Does the next step of the lesson, each action when the one before is done, and looks at it for this long. Fails if something is refused. */
  next(lookMs: Ms): void {
    const lessonStep = this.#lesson.steps[this.#at++];
    if (lessonStep === undefined) throw new Error(`expected another step in ${this.#lesson.name}`);
    const { leader, lastLeader } = this.shown.cluster ?? {};
    for (const action of actionsOf(lessonStep, leader ?? lastLeader ?? '')) {
      let outcome = null as ActionOutcome | null;
      this.#run.session.act(action, (told) => {
        outcome = told;
      });
      while (outcome === null) this.pass(LOOK_MS);
      if (!outcome.ok) throw new Error(`${JSON.stringify(action)} was refused: ${outcome.message}`);
    }
    this.pass(lookMs);
  }

  #tell(lines: Parameters<ConstructorParameters<typeof WatchedSession>[2] & object>[0]): void {
    for (const line of lines) this.#state = step(this.#state, line);
  }
}
