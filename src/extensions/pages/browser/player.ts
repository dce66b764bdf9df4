/** Owns the simulated run that the playground shows, and moves its time: with the frames of the page, or at once to another moment. */

import type { Ms } from '../../../lib/units.ts';
import type { DashboardLine } from '../model/dashboard-protocol.ts';
import type { PlaygroundSession } from '../simulation/session.ts';
import type { StepResult } from './lesson-run.ts';
import type { PageEvent } from './state.ts';
import { WatchedSession } from './watched-session.ts';

export const RUN_NAME = 'playground';
/** Time between two snapshots of the cluster. The picture is delayed by this much, so that it already has the acks that have arrived. */
export const SNAPSHOT_INTERVAL_MS: Ms = 100;
/** In slow motion, a snapshot is taken after this many frames. */
const FRAMES_PER_SNAPSHOT = 6;
/** A past with this many messages is computed at once. One with more is computed in parts, with the progress shown in between. */
const MAX_BLOCKING_MESSAGES = 10_000;
/** To each follower, in addition to the writes. */
const HEARTBEATS_PER_SECOND = 2;
const COMPUTE_BUDGET_MS: Ms = 50;
/** How long the clusters that make it possible to go back are computed with each picture, at most. */
const REWIND_BUDGET_MS: Ms = 4;

export interface Destination {
  readonly session: PlaygroundSession;
  readonly toMs: Ms;
  /** True to pause time on arrival. */
  readonly isStill: boolean;
  /** Never called if another destination replaces this one first. */
  readonly onArrival?: () => void;
}

/** The run is computed up to a moment, and is not shown meanwhile. */
interface Travelling extends Destination {
  readonly kind: 'travelling';
  readonly fromMs: Ms;
}

/** A step of a lesson is shown, whose result is already known. */
interface InStep {
  readonly kind: 'step';
  readonly result: StepResult;
  readonly onEnd: () => void;
}

type Activity = { readonly kind: 'free' } | Travelling | InStep;

const FREE: Activity = { kind: 'free' };

export class Player {
  #listener: (event: PageEvent) => void = () => undefined;
  #current: WatchedSession | null = null;
  #activity: Activity = FREE;

  get session(): PlaygroundSession {
    return this.#run.session;
  }

  get #run(): WatchedSession {
    if (this.#current === null) throw new Error('no run was opened');
    return this.#current;
  }

  listen(listener: (event: PageEvent) => void): void {
    this.#listener = listener;
  }

  dispatch(event: PageEvent): void {
    this.#listener(event);
  }

  /** Shows another run, or another moment of this one, as soon as it is computed. */
  goTo(destination: Destination): void {
    this.#leaveStep();
    const { session } = destination;
    this.#current = new WatchedSession(session, RUN_NAME, (lines) => {
      if (this.#activity.kind !== 'travelling') this.#dispatchAll(lines);
    });
    const travel: Travelling = { ...destination, kind: 'travelling', fromMs: session.now };
    this.#activity = travel;
    this.dispatch({ kind: 'set', change: { computed: 0 } });
    this.#travel(travel);
  }

  /** Lets time run until the end of a step of a lesson. `onEnd` is also called if the step is left early. */
  playStep(result: StepResult, onEnd: () => void): void {
    this.#activity = { kind: 'step', result, onEnd };
    this.dispatch({ kind: 'follow' });
  }

  /** Jumps to the end of the step that is being shown, if there is one. */
  finishStep(): void {
    if (this.#activity.kind !== 'step') return;
    const { endMs, isPaused, responses } = this.#activity.result;
    this.session.advanceTo(endMs);
    this.showCluster();
    this.showReading();
    for (const response of responses) this.dispatch({ kind: 'answered', ...response });
    if (isPaused) this.pauseTime();
    this.#leaveStep();
  }

  /** Lets simulated time pass, and returns the newest time that can be shown. */
  advance(passedMs: Ms): Ms {
    const { session } = this;
    const activity = this.#activity;
    if (activity.kind === 'travelling') this.#travel(activity);
    else if (activity.kind === 'step' && session.now + passedMs >= activity.result.endMs) this.finishStep();
    else if (passedMs > 0) return this.#play(passedMs);
    else if (session.now > this.#run.lookedMs) this.showCluster();
    return session.now;
  }

  /** Advances, a little in each frame, the copies of the cluster from which a rewind starts. This continues while time is paused. */
  prepareRewinds(): void {
    requestAnimationFrame(() => this.prepareRewinds());
    const endMs = performance.now() + REWIND_BUDGET_MS;
    if (this.#activity.kind !== 'travelling') this.session.follow(() => performance.now() < endMs);
  }

  showCluster(): void {
    this.#dispatchAll(this.#run.look());
  }

  showReading(): void {
    this.dispatch({ kind: 'set', change: { reading: this.session.cluster.reading } });
  }

  pauseTime(): void {
    this.dispatch({ kind: 'hold', isStill: true, nowMs: this.session.now });
  }

  #play(passedMs: Ms): Ms {
    const { session } = this;
    session.advanceTo(session.now + passedMs);
    const intervalMs = Math.min(SNAPSHOT_INTERVAL_MS, FRAMES_PER_SNAPSHOT * passedMs);
    if (session.now - this.#run.lookedMs >= intervalMs) this.showCluster();
    return session.now - intervalMs - passedMs;
  }

  /** Computes as much of the way as one frame allows. */
  #travel({ fromMs, toMs, isStill, onArrival }: Travelling): void {
    const run = this.#run;
    const { settings, actions } = run.session;
    const rate = Math.max(settings.rate, ...actions.map(({ action }) => (action.kind === 'rate' ? action.rate : 0)));
    const isShort = ((toMs - fromMs) / 1_000) * settings.followers * (rate + HEARTBEATS_PER_SECOND) <= MAX_BLOCKING_MESSAGES;
    const endMs = isShort ? Number.POSITIVE_INFINITY : performance.now() + COMPUTE_BUDGET_MS;
    while (run.compute(toMs)) {
      if (performance.now() <= endMs) continue;
      const computed = (run.session.now - fromMs) / (toMs - fromMs);
      this.dispatch({ kind: 'set', change: { computed } });
      return;
    }
    this.#activity = FREE;
    run.look();
    this.dispatch({ kind: 'restart' });
    this.#dispatchAll(run.history());
    this.showReading();
    if (isStill) this.pauseTime();
    onArrival?.();
  }

  #leaveStep(): void {
    if (this.#activity.kind !== 'step') return;
    this.#activity.onEnd();
    this.#activity = FREE;
  }

  #dispatchAll(lines: readonly DashboardLine[]): void {
    for (const line of lines) this.dispatch(line);
  }
}
