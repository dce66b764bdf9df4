/**
 * A session of the playground: a simulated cluster, and the actions on it with their times. The actions determine the whole run, so a user
 * can go back in time, and a link can contain a run (session-text.ts).
 *
 * A simulation cannot run backwards, so going back computes the past again. To keep that quick, three more clusters replay the same actions
 * 70, 140 and 210 s behind the present. To go back, the nearest of them becomes the present one. So going back takes no longer after an
 * hour than after a minute.
 */
import type { Ms } from '../../lib/units.ts';
import type { PageAction } from '../model/action.ts';
import { type ActionOutcome, type Simulation, TimedCluster } from './timed-cluster.ts';

export interface SessionAction {
  readonly atMs: Ms;
  readonly action: PageAction;
}

/**
 * How many clusters follow the present one. Each step back uses one, and its replacement has to catch up from the beginning of
 * the run.
 */
const FOLLOWING = 3;

/** The distance between two clusters. A page lets its reader go back by a minute. */
const BEHIND_MS: Ms = 70_000;

/** The following clusters advance by at most this much at once. */
const PIECE_MS: Ms = 50;

/** A step is never longer, also if nothing happens. */
const STEP_MS: Ms = 1_000;

/** A cluster, and how many of the actions it has seen. */
interface Track {
  readonly cluster: TimedCluster;
  done: number;
}

export class PlaygroundSession {
  readonly settings: Simulation;
  /** Called before each action on the present cluster, so that the page can read what the action will destroy, as a kill does. */
  onAction: () => void = () => undefined;
  /** The oldest first. Those later than `now` are done when their time comes. */
  actions: readonly SessionAction[];
  #present: Track;
  /** The foremost one comes first. */
  #following: readonly Track[] = [];

  constructor(settings: Simulation, actions: readonly SessionAction[] = []) {
    this.settings = settings;
    this.actions = actions;
    this.#present = this.#newTrack();
    this.#addFollowingTracks();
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

  /** Lets time go by until a node has received a message, or something is done. */
  step(): void {
    const until = Math.min(this.now + STEP_MS, this.actions[this.#present.done]?.atMs ?? Number.POSITIVE_INFINITY);
    for (let event = this.cluster.next(until); event?.message !== true; event = this.cluster.next(until)) {
      if (event === null) return this.advanceTo(until);
    }
  }

  /** Advances the following clusters. It must be called regularly, and returns when `hasTime` returns false or nothing is left to do. */
  follow(hasTime: () => boolean): void {
    for (const [index, track] of this.#following.entries()) {
      const until = this.now - (index + 1) * BEHIND_MS;
      while (track.cluster.now < until) {
        if (!hasTime()) return;
        this.#advance(track, Math.min(until, track.cluster.now + PIECE_MS));
      }
    }
  }

  /** Performs the action now, and discards the actions that were planned for later. */
  act(action: PageAction, done: (outcome: ActionOutcome) => void): void {
    this.onAction();
    this.actions = [...this.actions.slice(0, this.#present.done), { atMs: this.now, action }];
    this.#present.done = this.actions.length;
    this.cluster.act(action, done);
  }

  /** Replaces the actions that were planned for later. Each time counts from now, and the earliest comes first. */
  plan(actions: readonly SessionAction[]): void {
    const { now } = this;
    this.actions = [
      ...this.actions.slice(0, this.#present.done),
      ...actions.map(({ atMs, action }) => ({ atMs: Math.ceil(now) + atMs, action })),
    ];
  }

  /** Goes to a moment at or before `atMs`, from where `advanceTo` leads there. */
  rewind(atMs: Ms): void {
    const [nearest, ...others] = this.#following.filter(({ cluster }) => cluster.now <= atMs);
    this.#present = nearest ?? this.#newTrack();
    this.#following = others;
    this.#addFollowingTracks();
  }

  #addFollowingTracks(): void {
    const missing = FOLLOWING - this.#following.length;
    this.#following = [...this.#following, ...Array.from({ length: missing }, () => this.#newTrack())];
  }

  #newTrack(): Track {
    return { cluster: new TimedCluster(this.settings), done: 0 };
  }

  #advance(track: Track, until: Ms): void {
    for (let next = this.actions[track.done]; next !== undefined && next.atMs <= until; next = this.actions[track.done]) {
      track.cluster.advanceTo(next.atMs);
      if (track === this.#present) this.onAction();
      track.done += 1;
      track.cluster.act(next.action, () => undefined);
    }
    track.cluster.advanceTo(until);
  }
}
