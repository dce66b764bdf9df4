/**
 * A session of the playground: a simulated cluster, and the actions on it with their times. The actions determine the whole run, so a user
 * can go back in time, and a link can contain a run (session-text.ts).
 *
 * A simulation cannot run backwards, so going back computes the past again. To keep that quick, three more clusters replay the same actions
 * 70, 140 and 210 s behind the present. To go back, the nearest of them becomes the present one. So going back takes no longer after an
 * hour than after a minute.
 */

import type { PageAction } from '../../../cluster/model/action.ts';
import type { Ms } from '../../../lib/units.ts';
import { type ActionOutcome, type Simulation, TimedCluster } from './timed-cluster.ts';

export interface SessionAction {
  readonly atMs: Ms;
  readonly action: PageAction;
}

/**
 * How many clusters trail the present one. Each step back uses one, and its replacement has to catch up from the beginning of
 * the run.
 */
const TRAILING_CLUSTERS = 3;

/** The distance between two clusters. A page lets its reader go back by a minute. */
const BEHIND_MS: Ms = 70_000;

/** The trailing clusters advance by at most this much at once. */
const PIECE_MS: Ms = 50;

/** A step is never longer, also if nothing happens. */
const STEP_MS: Ms = 1_000;

/** A cluster, and how many of the actions it has seen. */
interface Track {
  readonly cluster: TimedCluster;
  performedActions: number;
}

export class PlaygroundSession {
  readonly settings: Simulation;
  /**
   * Called when an observer polls the present cluster. The run alone decides these moments, so every replay observes the same. There is
   * also a poll before and after each action, so that the page sees what a kill destroys, and when it happens.
   */
  onPoll: () => void = () => undefined;
  onAcknowledged: TimedCluster['onAcknowledged'] = () => undefined;
  onReport: TimedCluster['onReport'] = () => undefined;
  /** The oldest first. Those later than `now` are done when their time comes. */
  actions: readonly SessionAction[];
  #present: Track;
  /** The clusters that replay the actions behind the present, the nearest first. */
  #trailing: readonly Track[] = [];

  constructor(settings: Simulation, actions: readonly SessionAction[] = []) {
    this.settings = settings;
    this.actions = actions;
    this.#present = this.#newTrack();
    this.#addTrailingTracks();
  }

  get cluster(): TimedCluster {
    return this.#present.cluster;
  }

  get now(): Ms {
    return this.cluster.now;
  }

  advanceTo(until: Ms): void {
    this.#advance(this.#present, until);
  }

  /** Lets time go by until a node has received a message or the next planned action is performed, but for at most `STEP_MS`. */
  step(): void {
    const until = Math.min(this.now + STEP_MS, this.actions[this.#present.performedActions]?.atMs ?? Number.POSITIVE_INFINITY);
    for (;;) {
      const event = this.cluster.next(until);
      if (event === null) return this.advanceTo(until);
      if (event.message) return;
    }
  }

  /** Advances the trailing clusters. It must be called regularly, and returns when `hasTime` returns false or nothing is left to do. */
  follow(hasTime: () => boolean): void {
    for (const [index, track] of this.#trailing.entries()) {
      const until = this.now - (index + 1) * BEHIND_MS;
      while (track.cluster.now < until) {
        if (!hasTime()) return;
        this.#advance(track, Math.min(until, track.cluster.now + PIECE_MS));
      }
    }
  }

  /** Performs the action now, and discards the actions that were planned for later. */
  act(action: PageAction, done: (outcome: ActionOutcome) => void): void {
    this.onPoll();
    this.actions = [...this.actions.slice(0, this.#present.performedActions), { atMs: this.now, action }];
    this.#present.performedActions = this.actions.length;
    this.cluster.act(action, done);
    this.onPoll();
  }

  /** Replaces the actions that were planned for later. Each time counts from now, and the earliest comes first. */
  plan(actions: readonly SessionAction[]): void {
    const { now } = this;
    this.actions = [
      ...this.actions.slice(0, this.#present.performedActions),
      ...actions.map(({ atMs, action }) => ({ atMs: Math.ceil(now) + atMs, action })),
    ];
  }

  /** Goes back to a moment at or before `atMs`. The caller then reaches `atMs` with `advanceTo`. */
  rewind(atMs: Ms): void {
    const [nearest, ...others] = this.#trailing.filter(({ cluster }) => cluster.now <= atMs);
    this.#present = nearest ?? this.#newTrack();
    this.#trailing = others;
    this.#addTrailingTracks();
  }

  #addTrailingTracks(): void {
    const missing = TRAILING_CLUSTERS - this.#trailing.length;
    this.#trailing = [...this.#trailing, ...Array.from({ length: missing }, () => this.#newTrack())];
  }

  #newTrack(): Track {
    const cluster = new TimedCluster(this.settings);
    cluster.onPoll = () => {
      if (cluster === this.cluster) this.onPoll();
    };
    cluster.onAcknowledged = (write) => {
      if (cluster === this.cluster) this.onAcknowledged(write);
    };
    cluster.onReport = (report) => {
      if (cluster === this.cluster) this.onReport(report);
    };
    return { cluster, performedActions: 0 };
  }

  #advance(track: Track, until: Ms): void {
    for (;;) {
      const next = this.actions[track.performedActions];
      const isDue = next !== undefined && next.atMs <= until;
      if (!isDue) break;
      track.cluster.advanceTo(next.atMs);
      if (track === this.#present) this.onPoll();
      track.performedActions += 1;
      track.cluster.act(next.action, () => undefined);
      if (track === this.#present) this.onPoll();
    }
    track.cluster.advanceTo(until);
  }
}
